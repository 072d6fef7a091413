/* Destroys keys for ever: one key, a partition, the cluster, or the data of this node.
 *
 * The change removes the records, including deleted ones that could be restored. It also writes the
 * record that makes all nodes remove deleted data from their disks (raft-glue/replica.h). The
 * request is answered when they have done so, with a report of what remains (life/zeroize.h). A
 * partition's objects are sealed with a key that is removed with its record, so jobs/sweep.h can
 * remove them afterwards. */
#include <string.h>

#include "base/explain.h"
#include "hsm/formats.h"
#include "hsm/named_return.h"
#include "hsm/object.h"
#include "node/admin/admin.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/audit/event.h"
#include "node/control/control.h"
#include "node/control/trash_index.h"
#include "node/life/zeroize.h"
#include "node/object/bury.h"
#include "node/object/parts.h"
#include "raft-glue/replica.h"
#include "wire/frame.h"
#include "wire/detail.h"
#include "wire/key_rights.h"

/* The most objects in the trash that one change deletes. A partition's other objects there cannot
 * be opened without its record, and the sweep removes them. */
#define TRASH_DELETES_MAX 24u

/* ---- a key ---- */

struct trash_places {
    const uint8_t *partition;
    const uint8_t *object; /* NULL: all objects of the partition */
    struct change_list *list;
    unsigned count;
    struct bytes value; /* of the first record that visit_destroyed() has found */
};

static bool is_place(const struct trash_places *places, struct bytes key)
{
    struct record_trash trash;

    return record_key_is_trash(key, &trash) && trash.object != NULL &&
           memcmp(trash.partition, places->partition, PARTITION_ID_SIZE) == 0 &&
           (places->object == NULL || memcmp(trash.object, places->object, OBJECT_ID_SIZE) == 0);
}

static bool visit_trash(void *data, const struct store_record *record)
{
    struct trash_places *places = data;

    if (is_place(places, record->key)) {
        change_compare(places->list, TXN_AT_REVISION, record->key, record->mod_revision);
        change_delete(places->list, record->key);
        places->count++;
    }
    return places->count < TRASH_DELETES_MAX;
}

/* The audit trail takes the names of what was destroyed from the response. @object and @partition
 * are NULL unless they are known. */
static QH_RESULT name_destroyed(Quadhsm__KeptInfoList *list, ProtobufCBinaryData key,
                                const struct object *object,
                                const struct directory_partition *partition)
{
    Quadhsm__KeptInfo *info = list != NULL ? admin_items_add(list, NULL) : NULL;

    if (info == NULL) {
        return QH_ENOMEM;
    }
    info->object = wire_bytes(wire_span(key));
    if (partition != NULL) {
        info->label = wire_string(partition->name);
    }
    if (info->object.data == NULL || info->label == NULL) {
        return QH_ENOMEM;
    }
    return object != NULL ? admin_item_describe(info, object) : QH_OK;
}

/* Older builds gave the id of a version to several keys, and only their values tell them apart. A
 * key whose record is damaged must be removable. */
static QH_RESULT check_one_key(const struct edits *edits, const uint8_t *id,
                               const char **ret_detail)
{
    const struct directory_partition *partition = edits->context.partition;
    struct record_key key = record_key_object(partition->id, id);
    struct store_record record;
    HSM_OBJECT_SCOPED struct object *first = NULL;
    SCOPED(trash_index_close) struct trash_index trash;
    size_t position = 0;
    enum qh_err err = trash_index_open(&trash, edits->store, partition->id);

    if (err == QH_OK && store_get(edits->store, record_key_bytes(&key), &record)) {
        err = object_context_salvage(&edits->context, id, record.value, true, &first);
    }
    while (err == QH_OK && trash_index_next(&trash, id, &position, &record)) {
        struct object *other = NULL;

        err = object_context_salvage(&edits->context, id, record.value, true, &other);
        if (first == NULL) {
            first = other;
            continue;
        }
        if (other != NULL && !named_is_head(first) &&
            !named_return_is_same(partition->id_key, first, other)) {
            *ret_detail =
                "this key stays, because an older node gave its object id to another key "
                "as well: purge the destroyed one first, after undeleting it if you need it";
            err = QH_EREFUSED;
        }
        object_free(other);
    }
    return err;
}

static QH_RESULT remove_key(struct request *request, struct edits *edits, ProtobufCBinaryData id,
                            struct change_list *list, const char **ret_detail)
{
    const uint8_t *partition = request->message->partition.data;
    const struct object *object = edits_get(edits, id.data);
    struct record_key key = record_key_object(partition, id.data);
    struct trash_places places = {.partition = partition, .object = id.data, .list = list};
    struct store_record record;
    bool found = store_get(edits->store, record_key_bytes(&key), &record);
    enum qh_err err = check_one_key(edits, id.data, ret_detail);

    if (err == QH_OK && found) {
        err = parts_remove(edits, id.data, ret_detail);
    }
    if (err != QH_OK) {
        return err;
    }
    record_scan(edits->store, record_prefix("k"), visit_trash, &places);
    if (!found && places.count == 0) {
        *ret_detail = "the partition has no such key, nor is one kept to be restored";
        return QH_ENOTFOUND;
    }
    if (places.count == TRASH_DELETES_MAX) {
        return explain_limit(ret_detail,
                             "nothing was destroyed, because the trash has %u or more records with "
                             "this id: remove them with `quadhsm trash purge KEY` first",
                             TRASH_DELETES_MAX);
    }
    /* The partition officer sees the record in the trash, but not the key. */
    if (places.count > 0 && object != NULL && object->is_private &&
        object_context_is_officer(request)) {
        *ret_detail = "nothing was destroyed, because the key is in use again: zeroize it as co";
        return QH_EREFUSED;
    }
    bury_zeroized(&edits->context, edits->store, id.data, list);
    return name_destroyed(request->response->kept, id, object, NULL);
}

static enum qh_err build_key(struct request *request, const struct store *store,
                             struct change_list *list, const char **ret_detail)
{
    const Quadhsm__Zeroize *zeroize = request->message->zeroize;
    const ProtobufCBinaryData *ids = zeroize->n_pair > 0 ? zeroize->pair : &zeroize->key;
    size_t count = zeroize->n_pair > 0 ? zeroize->n_pair : 1;
    struct object_context context;
    struct edits edits;
    enum qh_err err = object_context_open(request, &context);

    if (err != QH_OK) {
        return err;
    }
    edits_init(&edits, request, &context, store);
    err = admin_items_begin(request, count) != NULL ? QH_OK : QH_ENOMEM;
    if (err == QH_OK && zeroize->n_pair > 0) {
        err = view_require(request->node->view, FEATURE_BOUND_APPROVALS, ret_detail);
    }
    for (size_t i = 0; err == QH_OK && i < count; i++) {
        err = remove_key(request, &edits, ids[i], list, ret_detail);
    }
    if (err == QH_OK) {
        err = edits_commit(&edits, list);
    }
    edits_close(&edits);
    change_put(list, replica_compact_key(), (struct bytes){NULL, 0});
    return err;
}

/* ---- a partition ----
 *
 * The request names the partition in its key field. With the partition field, a repeated request
 * would be refused, because the partition no longer exists. */

static enum qh_err build_partition(struct request *request, const struct store *store,
                                   struct change_list *list, const char **ret_detail)
{
    const uint8_t *id = request->message->zeroize->key.data;
    const struct directory_partition *partition =
        directory_partition(view_directory(request->node->view), id);
    struct record_key key = record_key_partition(id);
    struct record_key returning = record_key_returning(id);
    struct trash_places places = {.partition = id, .list = list};
    struct store_record record;

    if (!store_get(store, record_key_bytes(&key), &record)) {
        *ret_detail = detail_mark(DETAIL_REASON_PARTITION_GONE,
                                  "there is no such partition; `quadhsm trash purge-partition "
                                  "NAME` removes a deleted one");
        return QH_ENOTFOUND;
    }
    change_compare(list, TXN_AT_REVISION, record_key_bytes(&key), record.mod_revision);
    change_delete(list, record_key_bytes(&key));
    change_delete(list, record_key_bytes(&returning));
    for (uint32_t role = HSM_ROLE_PO; role <= HSM_ROLE_CU; role++) {
        struct record_key logins = record_key_logins(id, role);

        change_delete(list, record_key_bytes(&logins));
    }
    record_scan(store, record_prefix("k"), visit_trash, &places);
    change_put(list, replica_compact_key(), (struct bytes){NULL, 0});
    return name_destroyed(admin_items_begin(request, 1), request->message->zeroize->key, NULL,
                          partition);
}

/* ---- the cluster ---- */

static enum qh_err build_cluster(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    SECRET_SCOPED struct secret *ca_key = NULL;
    uint8_t value[SIGNER_SIGNATURE_SIZE_MAX];
    Qhrec__Authority *authority;
    size_t size = 0;
    enum qh_err err =
        admin_load_authority(view_keyring(request->node->view), store, &authority, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    err = secret_from(authority->key.data, authority->key.len, &ca_key);
    wire_message_free(&authority->base);
    if (err == QH_OK) {
        err = zeroize_order_make(request->node->control, ca_key, value, &size);
    }
    if (err == QH_OK) {
        change_put(list, zeroize_order_key(), (struct bytes){value, size});
    }
    return err;
}

/* ---- the requests ---- */

static const char *explain_format(const struct view *view)
{
    VIEW_SCOPED;

    return formats_advise(view_directory(view),
                          "a node runs an older version, which would keep the keys on its disk: "
                          "`quadhsm cluster status` names it");
}

static void handle_zeroize(struct request *request)
{
    const Quadhsm__Zeroize *zeroize = request->message->zeroize;
    bool in_partition = request->message->partition.len > 0;

    if (!view_allows(request->node->view, FEATURE_ZEROIZE)) {
        request_answer(request, QH_EUNSUPPORTED, explain_format(request->node->view));
    } else if (in_partition && request->ticket.role == HSM_ROLE_SO) {
        request_answer(request, QH_EPERM, "log in to the partition as co or po to zeroize a key");
    } else if (in_partition) {
        change_run_then(request, build_key, zeroize_wait);
    } else if (request->ticket.role != HSM_ROLE_SO || !request->admin) {
        request_answer(request, QH_EPERM,
                       "the security officer zeroizes partitions and the cluster");
    } else {
        change_run_then(request, zeroize->cluster ? build_cluster : build_partition, zeroize_wait);
    }
}

/* This runs on the control thread. Any caller that can open the control socket is authorized. */
static void handle_node_zeroize(struct request *request)
{
    const struct control *control = request->node->control;

    if (!request->message->node_zeroize->confirmed) {
        request_answer(request, QH_EREFUSED, "it is not confirmed: nothing was destroyed");
        return;
    }
    if (control_replica(control) != NULL && control_keyring(control) != NULL) {
        audit_event_note(request);
    }
    zeroize_node(request);
}

/* ---- the descriptors ---- */

static bool visit_destroyed(void *data, const struct store_record *record)
{
    struct trash_places *search = data;

    if (is_place(search, record->key)) {
        search->value = record->value;
    }
    return search->value.size == 0;
}

/* The object may be in the trash, or in a restored partition that the view has not loaded yet. */
static void say_zeroized(struct draft *draft, ProtobufCBinaryData id)
{
    struct trash_places search = {.partition = draft->message->partition.data, .object = id.data};
    struct record_key key = record_key_object(search.partition, id.data);
    struct store_record record;

    if (store_get(draft->store, record_key_bytes(&key), &record)) {
        search.value = record.value;
    } else {
        record_scan(draft->store, record_prefix("k"), visit_destroyed, &search);
    }
    phrase_sealed(draft, id.data, search.value);
}

static void sentence_zeroize(struct draft *draft)
{
    const Quadhsm__Zeroize *zeroize = draft->message->zeroize;

    SAY(draft, "zeroize ");
    if (draft->message->partition.len > 0) {
        say_zeroized(draft, zeroize->n_pair > 0 ? zeroize->pair[0] : zeroize->key);
        if (zeroize->n_pair > 0) {
            SAY(draft, " and ");
            say_zeroized(draft, zeroize->pair[1]);
        }
        phrase_place(draft);
    } else if (zeroize->cluster) {
        SAY(draft, "the whole cluster with all its partitions and keys");
    } else {
        phrase_partition(draft, zeroize->key.data);
        SAY(draft, " with all its keys and other objects");
    }
    SAY(draft, ", for good");
}

/* Zeroizing also takes the records that the object has in the trash. */
static bool zeroizes_marked(const struct trial *trial, const uint8_t *id)
{
    const uint8_t *partition = trial->message->partition.data;
    SCOPED(trash_index_close) struct trash_index trash;
    struct store_record record;
    bool marked =
        trash_index_open(&trash, trial->store, partition) != QH_OK || judge_is_marked(trial, id);
    size_t position = 0;

    while (!marked && trash_index_next(&trash, id, &position, &record)) {
        marked = judge_is_sealed_marked(trial, partition, id, record.value);
    }
    return marked;
}

static struct judgment judge_zeroize(const struct trial *trial)
{
    const Quadhsm__Zeroize *zeroize = trial->message->zeroize;
    struct judgment verdict;

    if (trial->message->partition.len > 0) {
        bool marked = zeroize->n_pair > 0 ? zeroizes_marked(trial, zeroize->pair[0].data) ||
                                                zeroizes_marked(trial, zeroize->pair[1].data)
                                          : zeroizes_marked(trial, zeroize->key.data);

        return marked ? judge_loses_marked : judge_loses;
    }
    if (!zeroize->cluster) {
        return judge_loss(trial, zeroize->key.data, true);
    }
    verdict = judge_loss(trial, NULL, true);
    verdict.effects |= EFFECT_TRAIL;
    return verdict;
}

static void audit_zeroize(const Quadhsm__Request *message, ProtobufCBinaryData ret_ids[])
{
    ret_ids[0] = message->zeroize->key;
    for (size_t i = 0; i < message->zeroize->n_pair; i++) {
        ret_ids[i] = message->zeroize->pair[i];
    }
}

#define WRONG_PAIR "name two different keys and their partition"

static enum qh_err check_target(const Quadhsm__Request *message, const char **ret_detail)
{
    const Quadhsm__Zeroize *zeroize = message->zeroize;
    bool has_partition = message->partition.len > 0, has_key = zeroize->key.len > 0;

    if (zeroize->n_pair > 0) {
        return has_partition && !has_key && !zeroize->cluster &&
                       memcmp(zeroize->pair[0].data, zeroize->pair[1].data, OBJECT_ID_SIZE) != 0
                   ? QH_OK
                   : shape_fail(QH_EINVAL, WRONG_PAIR, ret_detail);
    }
    if (zeroize->cluster ? has_key || has_partition : !has_key) {
        *ret_detail = "name a key and its partition, a partition alone, or the cluster";
        return QH_EINVAL;
    }
    return QH_OK;
}

const struct descriptor descriptor_zeroize = {
    .shape = SHAPE(
        SHAPE_COUNT(Zeroize, pair, EMPTY_OR(DESCRIPTOR_OBJECTS_MAX, WRONG_PAIR)),
        SHAPE_EACH(Zeroize, pair, EXACTLY(OBJECT_ID_SIZE, WRONG_PAIR)), SHAPE_CHECK(check_target),
        FIELD(Zeroize, key, EMPTY_OR(OBJECT_ID_SIZE, "the id of a key or partition has %u bytes"))),
    .key_rights = KEY_RIGHT_MANAGE,
    .handle = handle_zeroize,
    .judge = judge_zeroize,
    .sentence = {sentence_zeroize, .fields = "key pair cluster"},
    .audit.objects = audit_zeroize,
};

const struct descriptor descriptor_node_zeroize = {.handle = handle_node_zeroize};
