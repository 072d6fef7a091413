/* Finds, checks and opens the keys of requests. */
#include "node/object/key_use.h"

#include <string.h>

#include "base/clock.h"
#include "hsm/formats.h"
#include "hsm/rules_judge.h"
#include "node/change/approval_use.h"
#include "node/object/object_context.h"
#include "node/object/use_name.h"
#include "node/request/node.h"
#include "node/request/used_keys.h"
#include "node/view/keycache.h"
#include "node/view/view_named.h"
#include "wire/frame.h"

static bool is_user(enum hsm_role role)
{
    return role == HSM_ROLE_CO || role == HSM_ROLE_CU;
}

/* Check that the client gave its PIN for this operation. The error is always QH_ENOLOGIN, because
 * QH_ETICKET would end the login that the request came with. */
static QH_RESULT check_context(const struct request *request,
                               const ProtobufCBinaryData *context_ticket)
{
    const struct view *view = request->node->view;
    struct ticket ticket;

    if (context_ticket->len == 0) {
        object_context_explain(request, "this key needs the PIN again before each use");
        return QH_ENOLOGIN;
    }
    if (ticket_open(view_keyring(view), view_directory(view), wire_span(*context_ticket),
                    request->fingerprint, node_unix_ms(request->node), &ticket) != QH_OK ||
        !ticket.context || !is_user(ticket.role) ||
        memcmp(ticket.partition, request->message->partition.data, PARTITION_ID_SIZE) != 0) {
        return QH_ENOLOGIN;
    }
    return QH_OK;
}

/* The requested use of a key. */
struct wanted {
    enum object_use use;
    const struct mech_params *params;
    const ProtobufCBinaryData *context_ticket; /* NULL: checked when the operation began */
};

/* A node with an older OpenSSL stores post-quantum keys, and cannot use them. Clients ask another
 * node after QH_EVERSION. */
static enum qh_err explain_unsupported(const struct request *request, enum qh_err err)
{
    if (err != QH_EUNSUPPORTED) {
        return err;
    }
    object_context_explain(
        request, "this node needs OpenSSL 3.5 to use post-quantum keys, which Debian 13 has: "
                 "ask another node, or upgrade this one");
    return QH_EVERSION;
}

/* Return the data to be signed or encrypted if the request has all of it, or else empty bytes. */
static struct bytes data_of(const struct request *request)
{
    const Quadhsm__Request *message = request->message;

    return message->op_case == QUADHSM__REQUEST__OP_USE ? wire_span(message->use->data)
                                                        : (struct bytes){NULL, 0};
}

static QH_RESULT check_rules(const struct request *request,
                             const struct directory_partition *partition,
                             const struct object *object, const struct wanted *wanted)
{
    const char *why = NULL;
    enum qh_err err = rules_judge_use(&partition->rules, object, wanted->use, wanted->params,
                                      data_of(request), &why);

    if (err != QH_OK) {
        object_context_explain(request, why);
    }
    return err;
}

static QH_RESULT check_use(const struct request *request,
                           const struct directory_partition *partition, const struct object *object,
                           const struct wanted *wanted)
{
    enum qh_err err = object_may(object, wanted->use, wanted->params);

    if (err == QH_OK && object_is_weak(object) && !partition->rules.legacy) {
        err = QH_EPOLICY;
    }
    if (err == QH_EPOLICY) {
        object_context_explain(request, object_context_weak);
    } else if (err == QH_EKEYSIZE) {
        object_context_explain(
            request, "it is too weak for anything new: it only decrypts, unwraps and verifies");
    }
    return err == QH_OK ? check_rules(request, partition, object, wanted) : err;
}

/* An officer trusts a secret key to wrap others because it cannot open what it has wrapped. A key
 * with the same bytes must not do so either. */
static bool betrays_trust(const struct object *origin, enum object_use use)
{
    return origin->object_class == CKO_SECRET_KEY && object_flag(origin, CKA_TRUSTED) &&
           ((use == OBJECT_DECRYPT && !object_flag(origin, CKA_DECRYPT)) ||
            (use == OBJECT_UNWRAP && !object_flag(origin, CKA_UNWRAP)));
}

static QH_RESULT check_origins(const struct request *request,
                               const struct directory_partition *partition,
                               const struct object *object, enum object_use use)
{
    const char *why = NULL;
    struct origins origins;
    enum qh_err err = QH_OK;

    object_origins(object, &origins);
    for (unsigned i = 0; err == QH_OK && i < origins.count; i++) {
        const struct view_object *found =
            view_object(request->node->view, partition->id, origins.list[i].id);

        if (found != NULL && betrays_trust(found->object, use)) {
            why = "it holds the bytes of a trusted key that may not do this: use another key";
            err = QH_EKEYUSE;
        } else if (found != NULL) {
            err = rules_judge_origin(&partition->rules, found->object, use, &why);
        }
    }
    if (err != QH_OK) {
        object_context_explain(request, why);
    }
    return err;
}

/* The event of a Use finds an ordinary token key by itself, so that counted uses cost nothing
 * here. */
static QH_RESULT note_key(struct request *request, const Quadhsm__ObjectRef *ref,
                          const struct object *object, const struct wanted *wanted)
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

static QH_RESULT check_state(const struct request *request,
                             const struct directory_partition *partition,
                             const struct object *object, enum object_use use)
{
    const Quadhsm__Request *message = request->message;
    bool was_newest = message->op_case == QUADHSM__REQUEST__OP_USE &&
                      use_name_is_given(message->use) && message->use->version == 0;
    const char *why = NULL;
    enum qh_err err = view_named_may(request->node->view, partition, object, use, was_newest,
                                     node_unix_ms(request->node) / 1000u, &why);

    if (err != QH_OK) {
        object_context_explain(request, why);
    }
    return err;
}

static QH_RESULT check_object(const struct request *request,
                              const struct directory_partition *partition,
                              const struct object *object, const struct wanted *wanted)
{
    enum qh_err err;

    if (object->is_private && !is_user(request->ticket.role)) {
        return QH_ENOLOGIN;
    }
    if (wanted->context_ticket != NULL && object_flag(object, CKA_ALWAYS_AUTHENTICATE)) {
        err = check_context(request, wanted->context_ticket);
        if (err != QH_OK) {
            return err;
        }
    }
    err = check_state(request, partition, object, wanted->use);
    if (err != QH_OK) {
        return err;
    }
    if (approval_use_needed(request, object)) {
        return QH_EAPPROVAL;
    }
    err = check_use(request, partition, object, wanted);
    return err == QH_OK ? check_origins(request, partition, object, wanted->use) : err;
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

static QH_RESULT open_session(struct request *request, const struct target *target,
                              const Quadhsm__ObjectRef *ref, const struct wanted *wanted,
                              struct key **ret_key, const struct object **ret_object)
{
    const struct object *object;
    struct key *key;
    enum qh_err err =
        keycache_get_session(keycache_mine(), view_keyring(request->node->view), target->partition,
                             wire_span(ref->session), clock_monotonic_ms(), &key, &object);

    if (err == QH_OK) {
        err = note_key(request, ref, object, wanted);
    }
    if (err == QH_OK) {
        err = check_object(request, target->partition, object, wanted);
    }
    if (err == QH_OK) {
        *ret_key = key;
        *ret_object = object;
    }
    return explain_unsupported(request, err);
}

QH_RESULT key_use_open(struct request *request, const Quadhsm__ObjectRef *ref, enum object_use use,
                       const struct mech_params *params, const ProtobufCBinaryData *context_ticket,
                       struct key **ret_key, const struct object **ret_object)
{
    struct wanted wanted = {use, params, context_ticket};
    struct target target;
    enum qh_err err = find_target(request, ref, &target);

    if (err != QH_OK) {
        return err;
    }
    if (target.stored == NULL) {
        return open_session(request, &target, ref, &wanted, ret_key, ret_object);
    }
    err = note_key(request, ref, target.stored->object, &wanted);
    if (err == QH_OK) {
        err = check_object(request, target.partition, target.stored->object, &wanted);
    }
    if (err == QH_OK) {
        err = keycache_get(keycache_mine(), view_keyring(request->node->view), target.partition,
                           target.stored, clock_monotonic_ms(), ret_key);
    }
    if (err == QH_OK) {
        *ret_object = target.stored->object;
    }
    return explain_unsupported(request, err);
}

/* The only member of a cluster does not wait for the format to be raised. So a node that was
 * restored from an older backup never answers with the legacy substitutes. */
void key_use_choose_rejection(const struct request *request, struct mech_params *params)
{
    const struct directory *directory = view_directory(request->node->view);

    params->legacy_rejection =
        directory->node_count != 1 && !formats_allow(directory, FEATURE_CFRG_REJECTION);
}

static QH_RESULT open_material(const struct request *request, const Quadhsm__ObjectRef *ref,
                               struct object **ret_object)
{
    struct object_context context;
    struct target target;
    enum qh_err err = object_context_open(request, &context);

    if (err == QH_OK) {
        err = find_target(request, ref, &target);
    }
    if (err != QH_OK) {
        return err;
    }
    if (target.stored == NULL) {
        return object_context_session(request, &context, ref, ret_object);
    }
    err = object_context_may_read(request, target.stored->object->is_private);
    if (err != QH_OK) {
        return err;
    }
    return object_open(context.partition->key, context.cluster, context.partition->id,
                       target.stored->id, target.stored->sealed, true, ret_object);
}

static QH_RESULT open_traced(struct request *request, const Quadhsm__ObjectRef *ref,
                             enum object_use use, struct object **ret_object)
{
    const struct directory_partition *partition =
        directory_partition(view_directory(request->node->view), request->message->partition.data);
    struct object *object = NULL;
    enum qh_err err = partition != NULL ? open_material(request, ref, &object) : QH_ENOTFOUND;

    if (err == QH_OK) {
        err = object_context_trace(request, ref, &object);
    }
    if (err == QH_OK && use == OBJECT_HAND_OUT && !object_flag(object, CKA_QUADHSM_HAND_OUT)) {
        err = QH_EUNEXTRACTABLE;
    }
    if (err == QH_OK) {
        err = check_state(request, partition, object, use);
    }
    if (err != QH_OK) {
        object_free(object);
        return err;
    }
    *ret_object = object;
    return QH_OK;
}

/* The bytes of a key can decrypt, so they stay inside while the key may not. */
QH_RESULT key_use_material(struct request *request, const Quadhsm__ObjectRef *ref,
                           struct object **ret_object)
{
    return open_traced(request, ref, OBJECT_DECRYPT, ret_object);
}

QH_RESULT key_use_to_hand_out(struct request *request, const Quadhsm__ObjectRef *ref,
                              struct object **ret_object)
{
    return open_traced(request, ref, OBJECT_HAND_OUT, ret_object);
}

/* OpenSSL has a fast implementation of P-256. The other curves take ten times as long. */
static bool is_slow_curve(const struct object *object)
{
    static const uint8_t p256[] = {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
    const struct attribute *params = object_attribute(object, CKA_EC_PARAMS);

    return object->key_type == CKK_EC && (params == NULL || params->value.size != sizeof p256 ||
                                          memcmp(params->value.base, p256, sizeof p256) != 0);
}

/* An EC session object is not opened to find its curve. It counts as slow, which costs at most the
 * wait for a worker. */
bool key_use_is_slow(const struct request *request, const Quadhsm__ObjectRef *ref,
                     const struct mech_info *info)
{
    struct target target;
    bool slow;

    /* Verifying a signature of SLH-DSA takes up to some milliseconds. */
    if (info->key_type != CKK_EC) {
        return info->key_type == CKK_SLH_DSA;
    }
    view_enter();
    slow = find_target(request, ref, &target) == QH_OK &&
           (target.stored == NULL || is_slow_curve(target.stored->object));
    view_leave();
    return slow;
}
