/* Handles the operations that do not change the store: Ping, Random, and the use of a key. */
#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#include "base/clock.h"
#include "base/explain.h"
#include "base/host.h"
#include "base/resolver.h"
#include "base/version.h"
#include "crypto/mech/mech.h"
#include "hsm/object.h"
#include "hsm/revision_proof.h"
#include "node/change/approval_use.h"
#include "node/disk/quorum_contact.h"
#include "node/jobs/soundness.h"
#include "node/object/key_use.h"
#include "node/object/object_context.h"
#include "node/object/resolve.h"
#include "node/object/shapes.h"
#include "node/object/slot_list.h"
#include "node/object/use_batch.h"
#include "node/request/limited.h"
#include "node/request/node.h"
#include "node/request/rates.h"
#include "node/request/request.h"
#include "node/request/service_queue.h"
#include "node/request/workers.h"
#include "node/view/view_named.h"
#include "wire/frame.h"

/* Above this data size, even a cheap mechanism takes as long as an RSA signature. */
#define USE_INLINE_SIZE_MAX 65536u
#define USE_INLINE_DES3_SIZE_MAX 4096u /* the same for Triple DES */

/* ---- Ping. */

static void give_load(const struct node *node, Quadhsm__Pong *pong)
{
    struct workers *workers = node->workers;
    struct backlog_load load = workers_load(workers);

    service_queue_add_load(&load);
    pong->queued = workers_queued(workers);
    pong->workers = workers_threads(workers);
    pong->load = wire_message_new(&quadhsm__load__descriptor);
    if (pong->load != NULL) {
        pong->load->pending = load.pending;
        pong->load->wait_ms = load.wait_ms;
        pong->load->stalled_ms = load.stalled_ms;
        pong->load->changes_held = atomic_load(&node->changes_held);
    }
}

static void fill_pong(const struct node *node, Quadhsm__Pong *pong)
{
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t seen_ms = atomic_load(&node->leader_seen_ms);
    uint64_t age_ms = quorum_contact_age_ms(node);
    char *name = wire_string(node->config->node);
    char *region = wire_string(node->config->region);

    if (name != NULL) {
        pong->node = name;
    }
    if (region != NULL) {
        pong->region = region;
    }
    pong->readiness = (Quadhsm__Readiness)atomic_load(&node->readiness);
    pong->generation = atomic_load(&node->generation);
    pong->start = node->start;
    pong->unix_ms = node_unix_ms(node);
    pong->has_leader = atomic_load(&node->has_leader) && !node_is_stalled(node);
    pong->view_age_ms = now_ms > seen_ms ? now_ms - seen_ms : 0;
    pong->heard_ms_ago = age_ms != 0 ? age_ms : 1; /* 0 means an older node */
    if (node->workers != NULL) {
        give_load(node, pong);
    }
}

/* A revision proof shows the revision that a client has seen at another node, or here before a
 * restart. Remember the highest such revision. Call this inside view_enter(). */
static void take_revision_proof(struct node *node, ProtobufCBinaryData base)
{
    const struct keyring *keyring = view_keyring(node->view);
    uint64_t known = atomic_load(&node->seen_revision);
    struct revision_proof proof;

    if (base.len == 0 || keyring == NULL ||
        revision_proof_read(keyring, wire_span(base), &proof) != QH_OK ||
        proof.generation != atomic_load(&node->generation)) {
        return;
    }
    while (proof.revision > known &&
           !atomic_compare_exchange_weak(&node->seen_revision, &known, proof.revision)) {
    }
}

/* Call this inside view_enter(). */
static void give_revision_proof(const struct node *node, Quadhsm__Pong *pong)
{
    const struct keyring *keyring = view_keyring(node->view);
    struct revision_proof proof = {.generation = atomic_load(&node->generation),
                                   .revision = view_revision(node->view)};
    uint8_t base[REVISION_PROOF_SIZE];

    if (keyring != NULL && proof.revision > 0) {
        revision_proof_write(keyring, &proof, base);
        pong->receipt = wire_bytes((struct bytes){base, sizeof base});
    }
}

/* Authorization names the client only at a node that serves it. Without the list, the client sends
 * Slots, and learns the reason from that answer. Call this inside view_enter(). */
static void give_slots(const struct request *request, Quadhsm__Pong *pong)
{
    const struct directory_client *client =
        directory_client(view_directory(request->node->view), request->fingerprint);

    if (request->client_name[0] == '\0' || client == NULL || client->monitor) {
        return;
    }
    pong->slots = wire_message_new(&quadhsm__slot_list__descriptor);
    if (pong->slots != NULL && slot_list_fill(request, pong->slots) != QH_OK) {
        wire_message_free(&pong->slots->base);
        pong->slots = NULL;
    }
}

/* Tell where this node has found the nodes whose names lag behind. */
static void give_moved(const struct directory *directory, Quadhsm__Pong *pong)
{
    for (unsigned i = 0; i < directory->node_count; i++) {
        struct resolver_answer answer;
        char text[SOCKET_ADDRESS_TEXT_ROOM];
        Quadhsm__Endpoint *moved;

        if (!host_is_name(directory->nodes[i].client_host)) {
            continue;
        }
        resolver_peek(directory->nodes[i].client_host, 0, &answer);
        moved = answer.named < answer.count ? request_append_message(&pong->moved, &pong->n_moved,
                                                                     &quadhsm__endpoint__descriptor)
                                            : NULL;
        if (moved != NULL) {
            socket_address_text(&answer.addresses[answer.named], text);
            moved->node = wire_string(directory->nodes[i].name);
            moved->host = wire_string(text);
        }
    }
}

/* Clients leave the older nodes as soon as one node reports a newer generation. During a reseal
 * the restored node may wait for its passphrase or shares, and the frozen old nodes have the same
 * keys, so they must go on serving until then. Call this inside view_enter(). */
static bool hides_generation(const struct view *view)
{
    return view_keyring(view) == NULL && view_directory(view)->frozen;
}

static void handle_ping(struct request *request)
{
    struct node *node = request->node;
    Quadhsm__Pong *pong = request_result(request->response, QUADHSM__RESPONSE__RESULT_PONG);

    if (pong == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    fill_pong(node, pong);
    pong->version = wire_string(version_text());
    if (node->view != NULL) {
        view_enter();
        pong->endpoints_revision = view_directory(node->view)->nodes_revision;
        pong->frozen = view_directory(node->view)->frozen;
        if (hides_generation(node->view)) {
            pong->generation = 0;
        }
        take_revision_proof(node, request->message->ping->receipt);
        give_revision_proof(node, pong);
        if (request->message->ping->with_slots) {
            give_slots(request, pong);
        }
        give_moved(view_directory(node->view), pong);
        view_leave();
    }
    request_answer(request, QH_OK, NULL);
}

/* ---- Random. */

static void handle_random(struct request *request)
{
    size_t size = request->message->random->size;
    Quadhsm__Output *output;
    enum qh_err err = request_output(request, size, &output);

    if (err == QH_OK) {
        randombytes_buf(output->data.data, size);
        output->data.len = size;
    }
    request_answer(request, err, NULL);
}

/* ---- Use by name. ---- */

/* Turns a Use by name into a Use of one key. */

static enum key_name_part part_for(const Quadhsm__Use *use, const struct object *key)
{
    bool is_public =
        use->kind == QUADHSM__USE_KIND__USE_VERIFY || use->kind == QUADHSM__USE_KIND__USE_ENCRYPT;

    return key_use_part(key, use->mechanism->type, is_public);
}

static QH_RESULT explain_missing(const char *name, uint64_t version, enum key_name_part part,
                                 const char **ret_detail)
{
    static const char *const remedies[] = {
        [KEY_NAME_PUBLIC] =
            "has no public key: import it with quadhsm key import --name NAME --version N",
        [KEY_NAME_HMAC] = "has no HMAC key: run quadhsm key set NAME --hmac on, and rotate the key",
    };

    *ret_detail = explain_text("version %" PRIu64 " of %s %s", version, name, remedies[part]);
    return QH_EKEYTYPE;
}

static QH_RESULT find_key(const struct request *request, const struct object_context *context,
                          const struct view_object *head, const struct view_object **ret_key,
                          const char **ret_detail)
{
    const Quadhsm__Use *use = request->message->use;
    const struct view *view = request->node->view;
    const struct view_object *key;
    enum key_name_part part;
    uint64_t version;
    char name[NAMED_FULL_NAME_ROOM] = "";

    memcpy(name, use->name.data, use->name.len); /* shape_check() has seen its size */
    if (head == NULL) {
        *ret_detail = object_context_no_name(name);
        return QH_ENOTFOUND;
    }
    version = use->version > 0 ? use->version : named_version(head->object);
    key = view_named_part(view, context->partition->id,
                          (struct named_place){head->object, version, KEY_NAME_KEY});
    if (key == NULL) {
        *ret_detail = explain_text("%s has no version %" PRIu64 ": quadhsm key versions lists its "
                                   "versions, and quadhsm trash list the destroyed ones",
                                   name, version);
        return QH_ENOTFOUND;
    }
    part = part_for(use, key->object);
    if (part != KEY_NAME_KEY) {
        key = view_named_part(view, context->partition->id, named_beside(key->object, part));
    }
    *ret_key = key;
    return key != NULL ? QH_OK : explain_missing(name, version, part, ret_detail);
}

/* A user without a right on a name does not learn which of its versions are missing. */
static QH_RESULT hide_versions(const struct request *request, const struct view_object *head,
                               enum qh_err err, const char **ret_detail)
{
    return head != NULL &&
                   limited_require(request, head->object, LIMITED_ANY_USE, ret_detail) != QH_OK
               ? QH_EPOLICY
               : err;
}

/* The request owns the ref, because a message of wire_unpack_whole() frees no field that was added
 * to it. */
static void set_ref(struct request *request, const uint8_t id[OBJECT_ID_SIZE])
{
    memcpy(request->named_id, id, sizeof request->named_id);
    quadhsm__object_ref__init(&request->named);
    request->named.id = wire_lend((struct bytes){request->named_id, sizeof request->named_id});
    request->message->use->ref = &request->named;
}

/* Give the request's Use the ref of the key that it means. Approvals, batches and the audit trail
 * then see an ordinary use. Enters the view.
 * Errors: QH_ENOLOGIN, QH_EPERM, QH_ENOTFOUND, QH_EKEYTYPE, QH_EPOLICY, QH_ELOCKED; *ret_detail. */
static QH_RESULT use_name_resolve(struct request *request, const char **ret_detail)
{
    const struct view_object *head = NULL, *key = NULL;
    struct object_context context;
    enum qh_err err = object_context_may_read(request, true);

    if (err != QH_OK) {
        *ret_detail = "only co and cu use keys by name: log in as one of them";
        return err;
    }
    VIEW_SCOPED;
    err = object_context_open(request, &context);
    if (err == QH_OK) {
        err = resolve_name(request, context.partition, wire_span(request->message->use->name),
                           &head, ret_detail);
    }
    if (err != QH_OK) {
        return err;
    }
    err = find_key(request, &context, head, &key, ret_detail);
    if (err == QH_OK) {
        set_ref(request, key->id);
    } else {
        err = hide_versions(request, head, err, ret_detail);
    }
    return err;
}

static bool wraps(const struct object *key)
{
    return object_flag(key, CKA_WRAP) || object_flag(key, CKA_UNWRAP);
}

/* One half of a pair opens what the other has wrapped, so the flags of both count. */
static void describe_cipher(const struct request *request, const struct object *key,
                            Quadhsm__VersionUsed *version)
{
    const struct view_object *other = NULL;

    if (key->key_type == CKK_AES) {
        version->bits = 8u * (uint32_t)object_ulong(key, CKA_VALUE_LEN, 0);
    } else if (key->key_type == CKK_RSA) {
        version->bits = 8u * (uint32_t)object_bytes(key, CKA_MODULUS).size;
        other = view_named_part(request->node->view, request->message->partition.data,
                                named_beside(key, key->object_class == CKO_PUBLIC_KEY
                                                      ? KEY_NAME_KEY
                                                      : KEY_NAME_PUBLIC));
    }
    version->wraps = wraps(key) || (other != NULL && wraps(other->object));
}

/* Describe the version of @key for the answer. Errors: QH_ENOMEM. Owns: wire_message_free(). */
static QH_RESULT use_name_describe(const struct request *request, const struct object *key,
                                   Quadhsm__VersionUsed **ret_version)
{
    const Quadhsm__Use *use = request->message->use;
    Quadhsm__VersionUsed *version = wire_message_new(&quadhsm__version_used__descriptor);

    if (version == NULL) {
        return QH_ENOMEM;
    }
    version->version = (uint32_t)named_version(key);
    version->created_unix_s = object_ulong(key, CKA_QUADHSM_CREATED_AT, 0);
    if (use->kind == QUADHSM__USE_KIND__USE_ENCRYPT ||
        use->kind == QUADHSM__USE_KIND__USE_DECRYPT) {
        describe_cipher(request, key, version);
    }
    version->id = wire_bytes(wire_span(use->ref->id));
    if (version->id.len == 0) {
        wire_message_free(&version->base);
        return QH_ENOMEM;
    }
    *ret_version = version;
    return QH_OK;
}

/* ---- Use of a key. */

/* The open key of a request, and for a use by name its version. */
struct opened {
    struct key *key;
    Quadhsm__VersionUsed *version; /* owned until the answer takes it */
};

static QH_RESULT begin_output(struct request *request, struct opened *opened, size_t room,
                              Quadhsm__Output **ret_output)
{
    enum qh_err err = request_output(request, room, ret_output);

    if (err == QH_OK) {
        (*ret_output)->version = opened->version;
        opened->version = NULL;
    }
    return err;
}

static QH_RESULT verify(struct request *request, struct opened *opened,
                        const struct mech_params *params)
{
    const Quadhsm__Use *use = request->message->use;
    Quadhsm__Output *output;
    enum qh_err err =
        mech_verify(opened->key, params, wire_span(use->data), wire_span(use->signature));

    return err == QH_OK && opened->version != NULL ? begin_output(request, opened, 0, &output)
                                                   : err;
}

/* The most bytes that signing, encrypting or decrypting can give. */
static size_t output_room(const Quadhsm__Use *use, const struct key *key,
                          const struct mech_params *params)
{
    return use->kind == QUADHSM__USE_KIND__USE_SIGN ? mech_signature_size(key, params)
                                                    : mech_output_size(key, params, use->data.len);
}

/* Sign, encrypt or decrypt. The request is answered now, or later when its batch runs. */
static void produce(struct request *request, struct opened *opened,
                    const struct mech_params *params)
{
    const Quadhsm__Use *use = request->message->use;
    struct bytes data = {use->data.data, use->data.len};
    Quadhsm__Output *output = NULL;
    struct key *key = opened->key;
    size_t room = output_room(use, key, params);
    const char *why = NULL;
    enum qh_err err = begin_output(request, opened, room, &output);

    if (err == QH_OK && use_batch_add(request, key, params, output, room)) {
        return;
    }
    if (err == QH_OK) {
        switch ((int)use->kind) {
        case QUADHSM__USE_KIND__USE_SIGN:
            err = mech_sign(key, params, data, output->data.data, room, &output->data.len);
            break;
        case QUADHSM__USE_KIND__USE_ENCRYPT:
            err = mech_encrypt(key, params, data, output->data.data, room, &output->data.len);
            break;
        default:
            err = mech_decrypt(key, params, data, output->data.data, room, &output->data.len);
        }
    }
    if (err == QH_OK && use->kind == QUADHSM__USE_KIND__USE_ENCRYPT && !use->size_query) {
        key_use_encrypted(request, use->ref, params);
    }
    err = soundness_blame(err, &why);
    request_answer(request, err, why);
}

static QH_RESULT open_key(struct request *request, struct mech_params *params,
                          struct opened *opened)
{
    const Quadhsm__Use *use = request->message->use;
    const struct object *object;
    enum qh_err err;

    /* The view is left before the key is used, because readers delay the release of old view
     * data. */
    VIEW_SCOPED;
    key_use_choose_rejection(request, params);
    err = key_use_open(request, use->ref, mech_message_uses[use->kind].use, params,
                       &use->context_ticket, &opened->key, &object);
    if (err == QH_OK && use->name.len > 0) {
        err = use_name_describe(request, object, &opened->version);
    }
    return err;
}

static void run_use(struct request *request);

/* Each approved use is a change. Many of them would outlast the request's time, and be spent with
 * nobody to get the results. So the client sends such an item again by itself, and only that
 * request counts. */
static void hand_back(struct request *item)
{
    rates_take_back(item->message->partition.data, clock_monotonic_ms());
    item->uncounted = true;
    request_forbid_repeat(item);
    request_answer(item, QH_EAPPROVAL, NULL);
}

/* Run the other checks first, so that no approved use is spent on a request that would fail. */
static void ask_officers(struct request *request, struct mech_params *params, struct opened *opened)
{
    const Quadhsm__Use *use = request->message->use;
    enum qh_err err;

    request->approved = true;
    err = open_key(request, params, opened);
    request->approved = false;
    if (err != QH_OK) {
        request_answer(request, err, NULL);
    } else if (use->size_query && output_room(use, opened->key, params) > 0) {
        object_context_answer_size(request, output_room(use, opened->key, params));
    } else if (request->whole != NULL) {
        hand_back(request);
    } else {
        approval_use_take(request, use->ref, false, run_use);
    }
}

static void run_use(struct request *request)
{
    const Quadhsm__Use *use = request->message->use;
    struct mech_params params = mech_message_params(use->mechanism);
    struct opened opened = {NULL, NULL};
    enum qh_err err = open_key(request, &params, &opened);

    if (err == QH_EAPPROVAL) {
        ask_officers(request, &params, &opened);
    } else if (err == QH_OK && use->kind != QUADHSM__USE_KIND__USE_VERIFY) {
        produce(request, &opened, &params);
    } else {
        request_answer(request, err == QH_OK ? verify(request, &opened, &params) : err, NULL);
    }
    if (opened.version != NULL) {
        wire_message_free(&opened.version->base);
    }
}

static bool is_large(const Quadhsm__Use *use, const struct mech_info *info)
{
    return use->data.len >
           (info->key_type == CKK_DES3 ? USE_INLINE_DES3_SIZE_MAX : USE_INLINE_SIZE_MAX);
}

static void handle_use(struct request *request)
{
    const Quadhsm__Use *use = request->message->use;
    const struct mech_info *info = mech_find(use->mechanism->type);
    bool secret_half =
        use->kind == QUADHSM__USE_KIND__USE_SIGN || use->kind == QUADHSM__USE_KIND__USE_DECRYPT;
    const char *detail = NULL;
    enum qh_err err = info != NULL ? QH_OK : QH_EMECHANISM;

    if (err == QH_OK && use->name.len > 0) {
        err = use_name_resolve(request, &detail);
    }
    if (err != QH_OK) {
        request_answer(request, err, detail);
    } else if ((info->cost != MECH_CHEAP && secret_half) || is_large(use, info) ||
               key_use_is_slow(request, use->ref, info)) {
        request->cost_class = key_use_cost_class(request, use->ref, info, secret_half);
        request->gathers =
            info->key_type == CKK_RSA && secret_half && use_batch_used(request->node->config);
        request_run_on(request, REQUEST_WORKER, run_use);
    } else {
        run_use(request);
    }
}

/* ---- the descriptors ---- */

const struct descriptor descriptor_ping = {
    .shape = SHAPE(FIELD(Ping, receipt, LIMIT_FRAME)),
    .handle = handle_ping,
};

const struct descriptor descriptor_random = {
    .shape = SHAPE(FIELD(Random, size,
                         BETWEEN(1, RANDOM_SIZE_MAX, QH_ELIMIT,
                                 "one request gives 1 to %u random bytes", RANDOM_SIZE_MAX))),
    .handle = handle_random,
};

const struct descriptor descriptor_use = {.shape = shapes_use, .rated = true, .handle = handle_use};
