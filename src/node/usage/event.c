/* Makes events of uses from answered requests. */
#include "node/usage/event.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <sodium.h>
#include <string.h>

#include "base/text.h"
#include "node/audit/details.h"
#include "node/audit/event.h"
#include "node/request/descriptor.h"
#include "node/request/node.h"
#include "node/request/used_keys.h"
#include "wire/detail.h"
#include "wire/frame.h"
#include "wire/operation.h"

/* Return true for a transient error. The request was neither done nor forbidden, so it may succeed
 * later or at another node. */
static bool is_passing(enum qh_err err)
{
    switch ((int)err) {
    case QH_EBUSY:
    case QH_ECANCELED:
    case QH_ECLOCK:
    case QH_ECONFLICT:
    case QH_ELOCKED:
    case QH_ENOMEM:
    case QH_ENOQUORUM:
    case QH_ESTALE:
    case QH_ESYSTEM:
    case QH_ETIMEOUT:
    case QH_EUNINITIALIZED:
    case QH_EUNKNOWN:
    case QH_EVERSION:
        return true;
    default:
        return false;
    }
}

/* An answer that only tells how much room the output needs is no use of a key. */
static bool tells_size(const Quadhsm__Response *response)
{
    return response->result_case == QUADHSM__RESPONSE__RESULT_OUTPUT && response->output->size > 0;
}

/* A MAC often stands in for short secret data, such as a card number, which its hash would give
 * away. An unknown mechanism may be meant as one. */
static bool may_be_mac(uint64_t mechanism)
{
    const struct mech_info *info = mech_find(mechanism);

    return info == NULL || mech_takes(info, CKK_GENERIC_SECRET) || mech_takes(info, CKK_AES) ||
           mech_takes(info, CKK_DES3);
}

static void describe_use(const struct request *request, const Quadhsm__Use *message,
                         struct use *use)
{
    const Quadhsm__Response *response = request->response;

    use->operation = operation_use_name(message->kind);
    use->key = message->ref;
    use->mechanism = message->mechanism->type;
    if (message->kind == QUADHSM__USE_KIND__USE_DECRYPT ||
        (message->kind != QUADHSM__USE_KIND__USE_ENCRYPT && !may_be_mac(use->mechanism))) {
        use->digested = &message->data;
    } else if (message->kind == QUADHSM__USE_KIND__USE_VERIFY) {
        use->digested = &message->signature;
    } else if (response->result_case == QUADHSM__RESPONSE__RESULT_OUTPUT) {
        use->digested = &response->output->data;
    }
}

static bool describe_long(const struct request *request, struct use *use)
{
    const Quadhsm__UseLong *message = request->message->use_long;
    const Quadhsm__Response *response = request->response;
    const Quadhsm__UsePart *part = response->use_part;

    describe_use(request, message->use, use);
    use->digested = NULL; /* the node never has all the data */
    use->long_size = message->size;
    if (response->error != QH_OK) {
        return true;
    }
    if (response->result_case != QUADHSM__RESPONSE__RESULT_USE_PART || request->stream_recorded) {
        return false;
    }
    /* The end of the first pass is a result, because it tells that the tag of GCM is right. */
    use->only_if_all = part->next != QUADHSM__USE_NEXT__USE_NEXT_NONE;
    return !use->only_if_all || part->data.len > 0 ||
           part->next == QUADHSM__USE_NEXT__USE_NEXT_PASS;
}

static void describe_wrap(const struct request *request, struct use *use)
{
    const Quadhsm__Wrap *message = request->message->wrap;

    use->operation = "wrap";
    use->key = message->wrapping;
    use->second = message->key;
    use->mechanism = message->mechanism->type;
    if (request->response->result_case == QUADHSM__RESPONSE__RESULT_OUTPUT) {
        use->digested = &request->response->output->data;
    }
}

/* Return true if the request failed or made a session object. A new token object is a change of the
 * store, which has its own audit event. */
static bool made_session_object(const Quadhsm__Response *response)
{
    if (response->error == QH_OK &&
        response->result_case == QUADHSM__RESPONSE__RESULT_ENCAPSULATED) {
        return response->encapsulated->object->ref->session.len > 0;
    }
    return response->error != QH_OK ||
           (response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS &&
            response->objects->n_objects > 0 &&
            response->objects->objects[0]->ref->session.len > 0);
}

/* These operations use no mechanism. Their handlers note the stored keys that they reveal. */
static bool describe_revealed(const struct request *request, struct use *use)
{
    const Quadhsm__Request *message = request->message;

    if (request->used_keys == NULL) {
        return false;
    }
    use->only_if_all = true;
    if (message->op_case == QUADHSM__REQUEST__OP_COPY) {
        use->operation = "copy";
        use->key = message->copy->ref;
        return made_session_object(request->response);
    }
    if (message->op_case == QUADHSM__REQUEST__OP_SET_ATTRIBUTES) {
        use->operation = "set_attributes";
        use->key = message->set_attributes->ref;
        return use->key->session.len > 0;
    }
    use->operation = "read_value";
    return request->response->error == QH_OK;
}

/* A login that has ended fails to renew itself, which is no attempt to log in. */
static bool is_login(const Quadhsm__Request *message)
{
    return message->op_case == QUADHSM__REQUEST__OP_USER_LOGIN ||
           (message->op_case == QUADHSM__REQUEST__OP_LOGIN &&
            (message->ticket.len == 0 || message->login->pin.len > 0));
}

/* A right is missing, or a label hides the name that the request has looked up. */
static bool is_out_of_reach(const struct request *request)
{
    return request->response->error == QH_EPOLICY &&
           (request->response->reason == DETAIL_REASON_RIGHT_MISSING ||
            request->message->op_case == QUADHSM__REQUEST__OP_RESOLVE);
}

/* A change that waits for an approval, and a wrong PIN or signature, have their events in the
 * cluster's trail. A key out of reach counts like a refused use, also if a search has met it. */
static bool describe_refusal(const struct request *request, struct use *ret_use)
{
    const Quadhsm__Request *message = request->message;
    const struct operation *operation = operation_find(message->op_case);
    uint32_t err = request->response->error;
    bool of_client = request->origin == REQUEST_FROM_CLIENT;
    bool changes = operation->access == OPERATION_CHANGES &&
                   (request->has_partition || of_client) && err != QH_EAPPROVAL && err != QH_EPIN;

    *ret_use = (struct use){
        .operation = operation->name,
        .only_if_all = !is_out_of_reach(request),
        .refused_change = changes,
        .of_stranger = message->op_case == QUADHSM__REQUEST__OP_CREDENTIAL_LOGIN ||
                       (changes && !request->has_partition) ||
                       (of_client && is_login(message) && err != QH_EPIN && err != QH_ESIGNATURE)};
    return err != QH_OK && (changes || ret_use->of_stranger || is_out_of_reach(request));
}

bool usage_event_describe(const struct request *request, struct use *ret_use)
{
    const Quadhsm__Request *message = request->message;
    struct use use = {0};
    bool is_use = true;

    /* The cluster's trail has a wrong PIN only if a majority has counted it. */
    if (request->wrong_pin && request->response != NULL &&
        is_passing((enum qh_err)request->response->error)) {
        *ret_use = (struct use){.operation = operation_find(message->op_case)->name,
                                .of_stranger = true,
                                .error = QH_EPIN};
        return true;
    }
    /* Without a name the client is unknown, and its request may have any form. */
    if (request->client_name[0] == '\0' || request->response == NULL ||
        is_passing((enum qh_err)request->response->error) || tells_size(request->response)) {
        return false;
    }
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_USE:
        describe_use(request, message->use, &use);
        break;
    case QUADHSM__REQUEST__OP_USE_LONG:
        is_use = describe_long(request, &use);
        break;
    case QUADHSM__REQUEST__OP_WRAP:
        describe_wrap(request, &use);
        break;
    case QUADHSM__REQUEST__OP_HAND_OUT:
        use = (struct use){.operation = "hand_out", .key = message->hand_out->key};
        break;
    case QUADHSM__REQUEST__OP_UNWRAP:
        use = (struct use){.operation = "unwrap",
                           .key = message->unwrap->unwrapping,
                           .mechanism = message->unwrap->mechanism->type,
                           .digested = &message->unwrap->wrapped};
        is_use = made_session_object(request->response);
        break;
    case QUADHSM__REQUEST__OP_DERIVE:
        use = (struct use){.operation = "derive",
                           .key = message->derive->base_key,
                           .second = message->derive->mechanism->salt_key,
                           .mechanism = message->derive->mechanism->type};
        is_use = made_session_object(request->response);
        break;
    case QUADHSM__REQUEST__OP_ENCAPSULATE:
        use = (struct use){.operation = "encapsulate",
                           .key = message->encapsulate->key,
                           .mechanism = message->encapsulate->mechanism->type};
        is_use = made_session_object(request->response);
        break;
    case QUADHSM__REQUEST__OP_DECAPSULATE:
        use = (struct use){.operation = "decapsulate",
                           .key = message->decapsulate->key,
                           .mechanism = message->decapsulate->mechanism->type,
                           .digested = &message->decapsulate->ciphertext};
        is_use = made_session_object(request->response);
        break;
    case QUADHSM__REQUEST__OP_COPY:
    case QUADHSM__REQUEST__OP_SET_ATTRIBUTES:
    case QUADHSM__REQUEST__OP_FIND:
    case QUADHSM__REQUEST__OP_RESOLVE:
        is_use = describe_revealed(request, &use);
        break;
    default:
        is_use = false;
    }
    *ret_use = use;
    return is_use || describe_refusal(request, ret_use);
}

/* ---- packing ---- */

static const struct object *find_object(const struct request *request,
                                        const Quadhsm__ObjectRef *ref)
{
    const struct used_key *noted = used_keys_first(request, ref);
    const uint8_t *id = noted != NULL                   ? noted->object
                        : ref->id.len == OBJECT_ID_SIZE ? ref->id.data
                                                        : NULL;
    const struct view_object *found =
        id != NULL ? view_object(request->node->view, request->message->partition.data, id) : NULL;

    return found != NULL ? found->object : NULL;
}

/* A session object without an origin stays unnamed, because it belongs to the application. */
static void fill_object(const struct request *request, const Quadhsm__ObjectRef *ref,
                        Quadhsm__AuditObject *object)
{
    const struct used_key *noted = used_keys_first(request, ref);
    const struct object *found;

    if (noted != NULL) {
        audit_object_used(noted, object);
        return;
    }
    found = find_object(request, ref);
    quadhsm__audit_object__init(object);
    object->object = ref->id;
    if (found != NULL) {
        audit_object_name(found, object);
    }
}

#define EVENT_OBJECTS_MAX (2u + USED_KEYS_MAX)

static void fill_asked(const struct request *request, Quadhsm__AuditEvent *event,
                       Quadhsm__AuditObject *room)
{
    const struct descriptor_audit *audit = &descriptor_of(request)->audit;
    ProtobufCBinaryData ids[DESCRIPTOR_OBJECTS_MAX] = {{0}};
    Quadhsm__ObjectRef ref = QUADHSM__OBJECT_REF__INIT;

    if (audit->objects != NULL) {
        audit->objects(request->message, ids);
    }
    for (unsigned i = 0; i < DESCRIPTOR_OBJECTS_MAX && ids[i].len == OBJECT_ID_SIZE; i++) {
        ref.id = ids[i];
        fill_object(request, &ref, &room[i]);
        event->objects[event->n_objects++] = &room[i];
    }
}

/* event->objects has room for EVENT_OBJECTS_MAX, like @room. */
static void fill_objects(const struct request *request, const struct use *use,
                         Quadhsm__AuditEvent *event, Quadhsm__AuditObject *room)
{
    const Quadhsm__ObjectRef *refs[] = {use->key, use->second};

    for (unsigned i = 0; i < 2 && refs[i] != NULL; i++) {
        fill_object(request, refs[i], &room[i]);
        event->objects[event->n_objects++] = &room[i];
    }
    if (use->refused_change && request->has_partition) {
        fill_asked(request, event, room);
    }
    audit_event_add_used(event, room, request);
}

static bool is_session_copy(const struct request *request, const Quadhsm__ObjectRef *ref)
{
    return ref != NULL && ref->session.len > 0 && used_keys_first(request, ref) != NULL;
}

static bool has_session_copy(const struct request *request, const struct use *use)
{
    return is_session_copy(request, use->key) || is_session_copy(request, use->second);
}

static void fill_details(const struct request *request, const struct use *use, bool counted,
                         char details[AUDIT_DETAILS_LENGTH_MAX + 1])
{
    const Quadhsm__Request *message = request->message;
    const size_t room = AUDIT_DETAILS_LENGTH_MAX + 1;

    details[0] = '\0';
    if (counted ||
        (message->op_case == QUADHSM__REQUEST__OP_USER_PASSWD && request->user_name[0] == '\0')) {
        /* The uses of one kind differ in all of this. An unknown name may be a mistyped password.
         */
    } else if (use->key == NULL && is_out_of_reach(request)) {
        const char *detail = request->response->detail, *advice = strrchr(detail, ':');

        (void)text_append(details, room, "%.*s", (int)(advice != NULL ? advice - detail : -1),
                          detail);
    } else if (use->refused_change) {
        audit_request_details(message, details);
    } else if (use->of_stranger) {
        (void)text_append(details, room, "%.*s", (int)strcspn(request->response->detail, ";"),
                          request->response->detail);
    } else if (use->long_size > 0) {
        (void)text_append(details, room, "size=%" PRIu64, use->long_size);
    } else if (message->op_case == QUADHSM__REQUEST__OP_USE && use->key == NULL) {
        (void)text_append(details, room, "name=\"%.*s\"", (int)message->use->name.len,
                          (const char *)message->use->name.data);
    }
    if (has_session_copy(request, use)) {
        (void)text_join(details, room, ", ", "session_copy=yes");
    }
}

static void fill_once(const struct request *request, const struct use *use,
                      Quadhsm__AuditEvent *event, uint8_t digest[32])
{
    event->unix_ms = node_unix_ms(request->node);
    event->request = request->message->request_id;
    if (use->digested != NULL && EVP_Digest(use->digested->data, use->digested->len, digest, NULL,
                                            EVP_sha256(), NULL) == 1) {
        event->digest = (ProtobufCBinaryData){32, digest};
    }
}

QH_RESULT usage_event_pack(const struct request *request, const struct use *use,
                           const struct directory_partition *partition, bool counted, uint8_t *base,
                           size_t room, size_t *ret_size)
{
    Quadhsm__AuditObject objects[EVENT_OBJECTS_MAX], *list[EVENT_OBJECTS_MAX];
    Quadhsm__AuditEvent event;
    uint8_t digest[32];
    char details[AUDIT_DETAILS_LENGTH_MAX + 1];
    size_t size;

    quadhsm__audit_event__init(&event);
    event.operation = wire_borrow(use->operation);
    audit_event_set_asker(&event, request, !counted);
    event.error = use->error != 0 ? use->error : event.error;
    if (partition->name[0] != '\0') {
        event.partition = wire_lend((struct bytes){partition->id, PARTITION_ID_SIZE});
    }
    event.partition_name = wire_borrow(partition->name);
    event.mechanism = use->mechanism;
    event.objects = list;
    fill_objects(request, use, &event, objects);
    audit_event_fit_format(&event, request->node->view);
    fill_details(request, use, counted, details);
    event.details = details;
    if (!counted) {
        fill_once(request, use, &event, digest);
    }
    size = quadhsm__audit_event__get_packed_size(&event);
    /* Many origins with long names must not keep a use out of the log. */
    for (size_t i = event.n_objects; size > room && i-- > 0;) {
        list[i]->name.len = 0;
        size = quadhsm__audit_event__get_packed_size(&event);
    }
    if (size > room) {
        return QH_EROOM;
    }
    *ret_size = quadhsm__audit_event__pack(&event, base);
    return QH_OK;
}

/* Uses count as one kind only if their events would name the same keys. */
static void hash_keys(const struct request *request, const struct use *use,
                      uint8_t hash[OBJECT_ID_SIZE])
{
    const struct used_keys *keys = request->used_keys;
    uint8_t data[1 + (1 + USED_KEYS_MAX) * OBJECT_ID_SIZE];
    struct bytes_writer writer;

    bytes_writer_init(&writer, data, sizeof data);
    bytes_write_u8(&writer, has_session_copy(request, use));
    bytes_write_span(&writer, hash, OBJECT_ID_SIZE);
    for (unsigned i = 0; i < keys->count; i++) {
        bytes_write_span(&writer, keys->list[i].object, OBJECT_ID_SIZE);
    }
    (void)crypto_generichash(hash, OBJECT_ID_SIZE, data, writer.size, NULL, 0);
}

void usage_event_kind(const struct request *request, const struct use *use,
                      const struct directory_partition *partition, struct usage_kind *ret_kind)
{
    memset(ret_kind, 0, sizeof *ret_kind);
    memcpy(ret_kind->partition, partition->id, sizeof ret_kind->partition);
    if (use->key != NULL && use->key->id.len == sizeof ret_kind->object) {
        memcpy(ret_kind->object, use->key->id.data, sizeof ret_kind->object);
    }
    if (request->used_keys != NULL) {
        hash_keys(request, use, ret_kind->object);
    }
    memcpy(ret_kind->client, request->client, sizeof ret_kind->client);
    memcpy(ret_kind->user, request->ticket.user, sizeof ret_kind->user);
    ret_kind->mechanism = use->mechanism;
    ret_kind->role = audit_event_role(request);
    ret_kind->error = use->error != 0 ? use->error : request->response->error;
    memcpy(&ret_kind->operation, use->operation,
           strnlen(use->operation, sizeof ret_kind->operation));
    if (use->refused_change) {
        ret_kind->mechanism = request->message->op_case; /* their names begin alike */
    }
    if (use->of_stranger) { /* without a ticket, only the name tells users apart */
        (void)crypto_generichash(ret_kind->user, sizeof ret_kind->user,
                                 (const uint8_t *)request->user_name, strlen(request->user_name),
                                 NULL, 0);
    }
}

bool usage_event_public_key(const struct request *request, const struct use *use,
                            uint8_t ret_hash[32])
{
    const struct object *object = find_object(request, use->key);
    const struct attribute *info =
        object != NULL ? object_attribute(object, CKA_PUBLIC_KEY_INFO) : NULL;

    return info != NULL && info->value.size > 0 &&
           EVP_Digest(info->value.base, info->value.size, ret_hash, NULL, EVP_sha256(), NULL) == 1;
}
