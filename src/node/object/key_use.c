/* Finds the keys of requests, and opens those that pass the gate. */
#include "node/object/key_use.h"

#include "base/clock.h"
#include "crypto/key/curve.h"
#include "hsm/formats.h"
#include "node/control/wear.h"
#include "crypto/mech/iv.h"
#include "node/control/zero_iv.h"
#include "node/object/key_gate.h"
#include "node/object/object_context.h"
#include "node/request/node.h"
#include "node/request/used_keys.h"
#include "node/view/keycache.h"
#include "wire/frame.h"

/* A node with an older OpenSSL stores post-quantum keys, and cannot use them. Clients ask another
 * node after QH_EVERSION. */
static enum qh_err explain_unsupported(const struct request *request, enum qh_err err)
{
    if (err != QH_EUNSUPPORTED) {
        return err;
    }
    request_explain(request,
                    "this node needs OpenSSL 3.5 to use post-quantum keys, which Debian 13 has: "
                    "ask another node, or upgrade this one");
    return QH_EVERSION;
}

/* The event of a Use finds an ordinary token key by itself, so that counted uses cost nothing
 * here. */
static QH_RESULT note_key(struct request *request, const Quadhsm__ObjectRef *ref,
                          const struct object *object, const struct key_wish *wanted)
{
    Quadhsm__Request__OpCase op_case = request->message->op_case;
    enum qh_err err;

    if ((op_case == QUADHSM__REQUEST__OP_USE || op_case == QUADHSM__REQUEST__OP_USE_LONG) &&
        !object_was_token(object)) {
        return QH_OK;
    }
    err = used_keys_add(request, ref, object);
    if (request->used_keys != NULL) {
        request->used_keys->mechanism = wanted->params->type;
    }
    return err;
}

static QH_RESULT pass_gate(const struct request *request,
                           const struct directory_partition *partition, const struct object *object,
                           const struct key_wish *wanted)
{
    const char *why = NULL;
    enum qh_err err = key_gate(request, partition, object, wanted, &why);

    if (why != NULL) {
        request_explain(request, why);
    }
    /* Only the first part of an operation has a context ticket. */
    if (err == QH_OK && (wanted->use == OBJECT_ENCRYPT || wanted->use == OBJECT_WRAP) &&
        wanted->params->type == CKM_AES_GCM && wanted->context_ticket != NULL) {
        wear_count(partition->id, object);
    }
    return err;
}

/* The partition and object that a request names. The pointers are valid until view_leave(). */
struct target {
    const struct directory_partition *partition;
    const struct view_object *stored; /* NULL: a session object */
};

/* Call this inside view_enter(). The partition may have been deleted since the request was
 * authorized. */
static QH_RESULT find_target(const struct request *request, const Quadhsm__ObjectRef *ref,
                             struct target *ret_target)
{
    const struct view *view = request->node->view;
    const uint8_t *partition_id = request->message->partition.data;
    struct target target = {0};

    if (view_keyring(view) == NULL) {
        return QH_ELOCKED;
    }
    target.partition = directory_partition(view_directory(view), partition_id);
    if (target.partition == NULL) {
        return QH_ENOTFOUND;
    }
    if (ref->session.len == 0) {
        target.stored = view_object(view, partition_id, ref->id.data);
        if (target.stored == NULL) {
            return QH_ENOTFOUND;
        }
    }
    *ret_target = target;
    return QH_OK;
}

/* Only opening a session object shows its attributes, and sets *ret_key. A stored key is opened
 * after the gate. */
static QH_RESULT read_target(const struct request *request, const Quadhsm__ObjectRef *ref,
                             const struct target *target, struct key **ret_key,
                             const struct object **ret_object)
{
    if (target->stored == NULL) {
        const struct former_scope scope = object_context_scope(request, target->partition);

        return keycache_get_session(keycache_mine(), &scope, wire_span(ref->session),
                                    clock_monotonic_ms(), ret_key, ret_object);
    }
    *ret_object = target->stored->object;
    return QH_OK;
}

QH_RESULT key_use_open(struct request *request, const Quadhsm__ObjectRef *ref, enum object_use use,
                       const struct mech_params *params, const ProtobufCBinaryData *context_ticket,
                       struct key **ret_key, const struct object **ret_object)
{
    struct key_wish wanted = {.use = use, .params = params, .context_ticket = context_ticket};
    const struct view *view = request->node->view;
    const struct object *object = NULL;
    struct key *key = NULL;
    struct target target;
    enum qh_err err = find_target(request, ref, &target);

    if (err != QH_OK) {
        return err;
    }
    err = read_target(request, ref, &target, &key, &object);
    if (err == QH_OK) {
        err = note_key(request, ref, object, &wanted);
    }
    if (err == QH_OK) {
        err = pass_gate(request, target.partition, object, &wanted);
    }
    if (err == QH_OK && target.stored != NULL) {
        err = keycache_get(keycache_mine(), view_keyring(view), target.partition, target.stored,
                           clock_monotonic_ms(), &key);
    }
    if (err == QH_OK) {
        *ret_key = key;
        *ret_object = object;
    }
    return explain_unsupported(request, err);
}

/* The first clients send a Wrap without their room, once for the size and once for the result. Only
 * the equal results show that these requests are one use. */
static struct bytes identity_of(const struct request *request)
{
    const Quadhsm__Request *message = request->message;

    if (message->op_case == QUADHSM__REQUEST__OP_WRAP &&
        message->wrap->buffer_case != QUADHSM__WRAP__BUFFER_ROOM) {
        return wire_span(request->response->output->data);
    }
    return wire_span(message->request_id);
}

void key_use_encrypted(const struct request *request, const Quadhsm__ObjectRef *ref,
                       const struct mech_params *params)
{
    const struct object *object;
    struct target target;
    struct key *key;

    if (!mech_uses_zero_iv(params)) {
        return;
    }
    VIEW_SCOPED;
    if (find_target(request, ref, &target) == QH_OK &&
        read_target(request, ref, &target, &key, &object) == QH_OK) {
        zero_iv_note(request->node->view, target.partition->id, object, identity_of(request));
    }
}

/* The only member of a cluster does not wait for the format to be raised. So a node that was
 * restored from an older backup never answers with the legacy substitutes. */
void key_use_choose_rejection(const struct request *request, struct mech_params *params)
{
    const struct directory *directory = view_directory(request->node->view);

    params->legacy_rejection =
        directory->node_count != 1 && !formats_allow(directory, FEATURE_CFRG_REJECTION);
}

static QH_RESULT open_material(const struct request *request, const struct object_context *context,
                               const Quadhsm__ObjectRef *ref, struct key_value *value)
{
    struct target target;
    enum qh_err err = find_target(request, ref, &target);

    if (err != QH_OK) {
        return err;
    }
    if (target.stored == NULL) {
        return object_context_session(request, context, ref, &value->object);
    }
    err = object_context_may_read(request, target.stored->object->is_private);
    if (err != QH_OK) {
        return err;
    }
    return object_context_unseal(context, target.stored->id, target.stored->sealed, true,
                                 &value->object);
}

static QH_RESULT open_value(struct request *request, const Quadhsm__ObjectRef *ref,
                            const struct key_wish *wish, struct key_value *ret_value)
{
    struct key_value value = {.object = NULL};
    struct object_context context;
    enum qh_err err = object_context_open(request, &context);

    if (err == QH_OK) {
        err = open_material(request, &context, ref, &value);
    }
    if (err == QH_OK) {
        err = object_context_trace(request, ref, &value.object);
    }
    if (err == QH_OK) {
        err = pass_gate(request, context.partition, value.object, wish);
    }
    if (err != QH_OK) {
        object_free(value.object);
        return err;
    }
    if (value.object->material != NULL) {
        value.bytes = (struct bytes){secret_view(value.object->material),
                                     secret_size(value.object->material)};
    }
    *ret_value = value;
    return QH_OK;
}

QH_RESULT key_use_value(struct request *request, const Quadhsm__ObjectRef *ref, enum object_use use,
                        const struct mech_params *params, struct key_value *ret_value)
{
    return open_value(request, ref, &(struct key_wish){.use = use, .params = params}, ret_value);
}

QH_RESULT key_use_export(struct request *request, const Quadhsm__ObjectRef *ref,
                         const struct object *wrapping, const struct mech_params *params,
                         struct key_value *ret_value)
{
    const struct key_wish wish = {.use = OBJECT_EXPORT, .params = params, .wrapping = wrapping};

    return open_value(request, ref, &wish, ret_value);
}

enum key_name_part key_use_part(const struct object *key, CK_MECHANISM_TYPE type, bool is_public)
{
    const struct mech_info *info = mech_find(type);

    if (info != NULL && (info->flags & CKF_SIGN) != 0 && mech_takes(info, CKK_GENERIC_SECRET) &&
        (key->key_type == CKK_AES || !mech_takes(info, key->key_type))) {
        return KEY_NAME_HMAC;
    }
    return key->object_class == CKO_PRIVATE_KEY && is_public ? KEY_NAME_PUBLIC : KEY_NAME_KEY;
}

/* ---- costs ---- */

#define QUICK_MODULUS_SIZE_MAX 512u /* the public operation of RSA-4096 takes about 100 us */
#define SESSION_SIZE_STEP 32u

/* Returns NULL for a session object or an unknown key. Call this inside view_enter(). */
static const struct object *find_stored(const struct request *request,
                                        const Quadhsm__ObjectRef *ref)
{
    struct target target;

    return find_target(request, ref, &target) == QH_OK && target.stored != NULL
               ? target.stored->object
               : NULL;
}

static bool is_slow_key(const struct object *key)
{
    switch (key->key_type) {
    case CKK_RSA:
        return object_bytes(key, CKA_MODULUS).size > QUICK_MODULUS_SIZE_MAX;
    case CKK_EC:
    case CKK_EC_EDWARDS:
    case CKK_EC_MONTGOMERY:
        return !curve_is_quick(key->key_type, object_bytes(key, CKA_EC_PARAMS));
    default:
        return false;
    }
}

/* A session object is not opened to find its curve. With ECDSA and ECDH it counts as slow, which
 * costs at most the wait for a worker. */
bool key_use_is_slow(const struct request *request, const Quadhsm__ObjectRef *ref,
                     const struct mech_info *info)
{
    const struct object *key;

    /* Even verifying a post-quantum signature is slow. */
    if (info->key_type != CKK_EC && info->key_type != CKK_EC_EDWARDS && info->key_type != CKK_RSA) {
        return info->key_type == CKK_SLH_DSA || info->key_type == CKK_ML_DSA;
    }
    if (ref->session.len > 0) {
        return info->key_type == CKK_EC;
    }
    VIEW_SCOPED;
    key = find_stored(request, ref);
    return key != NULL && is_slow_key(key);
}

/* One step of FNV-1a. */
static uint32_t mix(uint32_t hash, uint64_t value)
{
    return (hash ^ (uint32_t)value) * 16777619u;
}

uint32_t key_use_cost_class(const struct request *request, const Quadhsm__ObjectRef *ref,
                            const struct mech_info *info, bool secret_half)
{
    uint32_t hash = mix(mix(2166136261u, info->type), secret_half);
    const struct object *key;
    struct bytes curve;

    VIEW_SCOPED;
    key = find_stored(request, ref);
    if (key == NULL) {
        return mix(hash, ref->session.len / SESSION_SIZE_STEP); /* it grows with the key */
    }
    curve = object_bytes(key, CKA_EC_PARAMS);
    for (size_t i = 0; i < curve.size; i++) {
        hash = mix(hash, curve.base[i]);
    }
    hash = mix(hash, object_bytes(key, CKA_MODULUS).size);
    return mix(hash, object_ulong(key, CKA_PARAMETER_SET, 0));
}

/* ---- mechanisms from messages ---- */

const struct mech_message_use mech_message_uses[] = {
    [QUADHSM__USE_KIND__USE_SIGN] = {OBJECT_SIGN, CKF_SIGN},
    [QUADHSM__USE_KIND__USE_VERIFY] = {OBJECT_VERIFY, CKF_VERIFY},
    [QUADHSM__USE_KIND__USE_ENCRYPT] = {OBJECT_ENCRYPT, CKF_ENCRYPT},
    [QUADHSM__USE_KIND__USE_DECRYPT] = {OBJECT_DECRYPT, CKF_DECRYPT},
};

struct mech_params mech_message_params(const Quadhsm__Mechanism *mechanism)
{
    struct mech_params params = {
        .type = mechanism->type,
        .hash = mechanism->hash,
        .mgf = mechanism->mgf,
        .salt_size = mechanism->salt_size,
        .iv = wire_span(mechanism->iv),
        .aad = wire_span(mechanism->aad),
        .label = wire_span(mechanism->label),
        .tag_bits = mechanism->tag_bits,
        .counter_bits = mechanism->counter_bits,
        .key_bits = mechanism->key_bits,
        .kdf = mechanism->kdf,
        .public_data = wire_span(mechanism->public_data),
        .shared_data = wire_span(mechanism->shared_data),
        .extract = mechanism->extract,
        .expand = mechanism->expand,
        .own_iv_size = mechanism->long_node_iv ? MECH_LONG_OWN_IV_SIZE
                       : mechanism->node_iv    ? MECH_OWN_IV_SIZE
                                               : 0,
        .salt = wire_span(mechanism->salt),
        .info = wire_span(mechanism->info),
    };

    if (mech_takes_context(params.type)) {
        params.context = wire_span(mechanism->context);
        params.hedge = mechanism->hedge;
    }
    return params;
}
