/* Deleted partitions and keys that can still be restored: lists them, restores them, or removes
 * them early. */
#include <string.h>

#include "base/text.h"
#include "crypto/recovery/recovery.h"
#include "hsm/named.h"
#include "hsm/named_return.h"
#include "node/admin/admin.h"
#include "node/approval/phrase.h"
#include "node/change/room.h"
#include "node/control/control.h"
#include "node/control/trash.h"
#include "node/login/credential_return.h"
#include "node/object/resolve.h"
#include "node/request/limited.h"
#include "node/trash/bring_back.h"
#include "raft-glue/replica.h"
#include "wire/frame.h"
#include "wire/kept.h"
#include "wire/detail.h"

#define LIST_MAX 200u            /* in one answer */
#define LIST_SIZE_MAX 262144u    /* bytes of items per answer; the last item may exceed it */
#define VISITS_MAX 2000u         /* records examined for one answer */
#define RESTORE_SIZE_MAX 110000u /* bytes of values per change; the last value may exceed it */
#define DESCRIBED_MAX 58000u /* bytes of labels and ids per change, whose answer is one record */
#define ITEM_SIZE_MAX 512u   /* bytes of the rest of a returned item, with its names */

/* ---- list; control thread, inside view_enter() ---- */

struct listing {
    const struct request *request;
    const struct store *store;
    const struct directory_partition *partition; /* NULL: deleted partitions are listed */
    Quadhsm__KeptInfoList *list;
    unsigned visits;
    size_t size;            /* of the listed objects, as they are sent */
    struct record_key last; /* the last record examined */
    bool more;
    enum qh_err err;
    const char *refusal;
};

static Quadhsm__KeptInfo *add_info(struct listing *listing, const struct record_trash *trash)
{
    Quadhsm__KeptInfo *info = admin_items_add(listing->list, trash->partition);

    if (info == NULL) {
        listing->err = QH_ENOMEM;
        return NULL;
    }
    info->until_unix_s = trash->until_unix_s;
    return info;
}

/* A partition whose record does not open is listed without a name. Its id suffices to remove it. */
static void add_partition(struct listing *listing, const struct record_trash *trash,
                          const struct store_record *record)
{
    struct record_key key = record_key_partition(trash->partition);
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    Quadhsm__KeptInfo *info = add_info(listing, trash);

    if (info == NULL) {
        return;
    }
    info->object_count = record_count(listing->store, record_prefix_objects(trash->partition));
    if (record_open(control_keyring(listing->request->node->control), record_key_bytes(&key),
                    record->value, &qhrec__partition__descriptor, &message) == QH_OK) {
        info->name = wire_string(((const Qhrec__Partition *)message)->name);
    }
}

static QH_RESULT add_other_id(const struct object_context *context, const uint8_t *own_id,
                              struct bytes sealed, Quadhsm__KeptInfo *info)
{
    uint8_t id[OBJECT_ID_SIZE];
    HSM_OBJECT_SCOPED struct object *key = NULL;
    enum qh_err err = object_context_salvage(context, own_id, sealed, true, &key);

    if (key == NULL) {
        return err;
    }
    named_return_id(context->partition->id_key, key, id);
    info->other_id = wire_bytes((struct bytes){id, sizeof id});
    return info->other_id.data != NULL ? QH_OK : QH_ENOMEM;
}

static void refuse_if_named(struct listing *listing, const uint8_t *id, const struct object *object,
                            const struct key_rights *rights)
{
    const struct request *request = listing->request;
    const struct keyref_object described = resolve_describe(id, object);
    struct keyref ref;

    keyref_read_bytes(wire_span(request->message->kept_list->key), &ref);
    ref.own_folder = text_bytes(rights->folder);
    if (ref.text.size > 0 && keyref_hits(&ref, &described) != 0) {
        listing->err = limited_require(request, object, LIMITED_ANY_USE, &listing->refusal);
    }
}

static void add_object(struct listing *listing, const struct record_trash *trash,
                       const struct store_record *record)
{
    const struct object_context context = object_context_of(listing->request, listing->partition);
    const struct key_rights *rights = limited_rights(listing->request);
    HSM_OBJECT_SCOPED struct object *object = NULL;
    Quadhsm__KeptInfo *info;
    bool opens =
        object_context_unseal(&context, trash->object, record->value, false, &object) == QH_OK;

    if (rights != NULL && !(opens && limited_sees(rights, object))) {
        if (opens) {
            refuse_if_named(listing, trash->object, object, rights);
        }
        return;
    }
    info = add_info(listing, trash);
    if (info == NULL) {
        return;
    }
    info->object = wire_bytes((struct bytes){trash->object, OBJECT_ID_SIZE});
    if (!opens) {
        return;
    }
    info->destroyed_revision = record->mod_revision;
    listing->err = admin_item_describe(info, object);
    if (listing->err == QH_OK && named_part(object) != KEY_NAME_PARTS) {
        listing->err = add_other_id(&context, trash->object, record->value, info);
    }
    listing->size += listing->err == QH_OK ? protobuf_c_message_get_packed_size(&info->base) : 0;
}

static bool visit_trash(void *data, const struct store_record *record)
{
    struct listing *listing = data;
    struct record_trash trash;

    if (listing->visits == VISITS_MAX || listing->list->n_kept == LIST_MAX ||
        listing->size >= LIST_SIZE_MAX) {
        listing->more = true;
        return false;
    }
    listing->visits++;
    if (!record_key_is_trash(record->key, &trash)) {
        return true;
    }
    memcpy(listing->last.base, record->key.base, record->key.size);
    listing->last.size = record->key.size;
    if (listing->partition == NULL) {
        add_partition(listing, &trash, record);
    } else if (memcmp(trash.partition, listing->partition->id, PARTITION_ID_SIZE) == 0) {
        add_object(listing, &trash, record);
    }
    return listing->err == QH_OK;
}

static QH_RESULT list_trash(struct request *request, struct listing *listing)
{
    const ProtobufCBinaryData *after = &request->message->kept_list->after;
    struct record_key prefix = record_prefix(listing->partition != NULL ? "k" : "d");

    store_scan(listing->store, record_key_bytes(&prefix), wire_span(*after), visit_trash, listing);
    /* request_answer() keeps the detail only in a response without a result. */
    if (listing->refusal != NULL && request_reset_response(request) == QH_OK) {
        request_explain(request, listing->refusal);
    } else if (listing->more) {
        listing->list->next = wire_bytes(record_key_bytes(&listing->last));
    }
    return listing->err;
}

static QH_RESULT fill_list(struct request *request)
{
    const struct directory *directory = view_directory(request->node->view);
    const ProtobufCBinaryData *id = &request->message->partition;
    struct listing listing = {.request = request, .store = control_store(request->node->control)};
    uint8_t key_id[RECOVERY_ID_SIZE];

    listing.list = admin_items_begin(request, LIST_MAX);
    if (listing.list == NULL) {
        return QH_ENOMEM;
    }
    listing.list->with_names = true;
    listing.list->keep_s = trash_keep_s(directory);
    if (directory->has_backup_key) {
        recovery_id(directory->backup_key, key_id);
        listing.list->backup_key_id = wire_bytes((struct bytes){key_id, sizeof key_id});
    }
    if (id->len > 0) {
        listing.partition = directory_partition(directory, id->data);
        if (listing.partition == NULL) {
            return QH_ENOTFOUND;
        }
    }
    /* Listing keys needs a login, and listing partitions needs an administrator. */
    if (id->len > 0 ? request->ticket.role == HSM_ROLE_NONE : !request->admin) {
        return QH_OK;
    }
    return list_trash(request, &listing);
}

/* ---- restore ---- */

struct restoring { /* the state of one restore request; inside view_enter() */
    struct request *request;
    const struct store *store;
    struct change_list *list;
    const char **ret_detail;
    struct record_key trash; /* the item's place under d/ or k/ */
    struct store_record record;
    Quadhsm__KeptInfoList *answer;
    struct bring_back *back; /* NULL unless objects are restored */
    size_t described;        /* bytes that the labels and ids so far take in the answer */
    bool stops;              /* The next item is left to a request of its own. */
};

/* Delete the record in the trash. For a partition that is not restored, sweep.h then removes the
 * objects. */
static void forget(struct restoring *restoring)
{
    change_compare(restoring->list, TXN_AT_REVISION, record_key_bytes(&restoring->trash),
                   restoring->record.mod_revision);
    change_delete(restoring->list, record_key_bytes(&restoring->trash));
}

/* An object that is there already must not keep the rest of its name in the trash, unless its
 * @record there is the stricter one. */
static bool may_drop(const struct restoring *restoring, const struct object *record,
                     const uint8_t *id)
{
    struct amendment stricter = {.object = edits_get(&restoring->back->edits, id)};

    if (stricter.object != NULL && named_is_head(record)) {
        return object_flag(record, CKA_QUADHSM_DISABLED) <=
                   object_flag(stricter.object, CKA_QUADHSM_DISABLED) &&
               object_ulong(record, CKA_QUADHSM_MIN_DECRYPT_VERSION, 0) <=
                   object_ulong(stricter.object, CKA_QUADHSM_MIN_DECRYPT_VERSION, 0);
    }
    if (stricter.object != NULL && named_part(record) != KEY_NAME_PARTS) {
        named_return_restrict(&stricter, record);
    }
    return named_name(record).size > 0 && stricter.count == 0;
}

/* The record of a key under a spare name stays, so that the key can move to its own name later. */
static QH_RESULT restore_object(struct restoring *restoring, const Quadhsm__KeptItem *item)
{
    const struct object_context *context = &restoring->back->edits.context;
    Quadhsm__KeptInfoList *answer = restoring->answer;
    struct brought_back result = {.was_there = false};
    HSM_OBJECT_SCOPED struct object *object = NULL;
    enum qh_err err =
        object_context_unseal(context, item->id.data, restoring->record.value, false, &object);

    if (err != QH_OK) {
        *restoring->ret_detail = "its record is damaged: purge it, and restore it from a backup";
        return err;
    }
    restoring->described +=
        ITEM_SIZE_MAX + object_bytes(object, CKA_LABEL).size + object_bytes(object, CKA_ID).size;
    err = bring_back_object(restoring->back, object, restoring->record.value, &result);
    /* The caller learns which key it is, because only the first item of a request is refused. */
    if (err == QH_OK && result.was_there && !may_drop(restoring, object, result.id)) {
        restoring->stops = answer->n_kept > 0;
        if (restoring->stops) {
            return QH_OK;
        }
        *restoring->ret_detail = detail_mark(DETAIL_REASON_KEY_PRESENT, KEPT_IN_USE);
        return QH_EEXIST;
    }
    if (err == QH_OK) {
        err = bring_back_answer(restoring->back, object, &result, answer);
    }
    if (err == QH_OK) {
        answer->kept[answer->n_kept - 1]->until_unix_s = item->until_unix_s;
    }
    if (err == QH_OK && !result.is_displaced) {
        forget(restoring);
    }
    return err;
}

/* Put the partition's record back, under a new name if the request has one. */
static QH_RESULT put_partition(struct restoring *restoring, const struct record_key *key)
{
    const struct view *view = restoring->request->node->view;
    const struct keyring *keyring = view_keyring(view);
    char *rename = restoring->request->message->kept_restore->rename;
    SCOPED(buffer_free) struct buffer value = {NULL, 0};
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    Qhrec__Partition renamed;
    enum qh_err err = record_open(keyring, record_key_bytes(key), restoring->record.value,
                                  &qhrec__partition__descriptor, &message);

    if (err != QH_OK) {
        *restoring->ret_detail = "its record is damaged: restore it from a backup";
        return err;
    }
    renamed = *(Qhrec__Partition *)message; /* The message keeps its own name. */
    renamed.name = rename[0] != '\0' ? rename : renamed.name;
    if (directory_partition_by_name(view_directory(view), renamed.name) != NULL) {
        *restoring->ret_detail =
            "there is a partition of this name: give the restored one another name with --name";
        err = QH_EEXIST;
    } else if (rename[0] != '\0') {
        err = record_seal(keyring, key, restoring->record.value, &renamed.base, &value);
    }
    if (err == QH_OK) {
        change_compare(restoring->list, TXN_ABSENT, record_key_bytes(key), 0);
        change_put(restoring->list, record_key_bytes(key),
                   value.size > 0 ? buffer_bytes(value) : restoring->record.value);
        err = bring_back_renew_warning(restoring->request, restoring->store, restoring->list);
    }
    return err;
}

static QH_RESULT restore_partition(struct restoring *restoring, const uint8_t *id)
{
    struct record_key key = record_key_partition(id);
    struct record_key mark = record_key_returning(id);
    enum qh_err err = room_for_partition(view_directory(restoring->request->node->view),
                                         restoring->store, restoring->list, restoring->ret_detail);

    if (err == QH_OK) {
        err = put_partition(restoring, &key);
    }
    if (err == QH_OK) {
        err =
            credential_return_partition(restoring->request, restoring->store, id, restoring->list);
    }
    if (err == QH_OK) {
        forget(restoring);
        if (record_count(restoring->store, record_prefix_objects(id)) > 0) {
            change_put(restoring->list, record_key_bytes(&mark), (struct bytes){NULL, 0});
        }
    }
    return err;
}

/* The answer describes the item as the list does, and the audit event takes its names from there.
 */
static QH_RESULT answer_item(struct restoring *restoring, const Quadhsm__KeptItem *item)
{
    const struct request *request = restoring->request;
    Quadhsm__KeptInfoList *answer = restoring->answer;
    const ProtobufCBinaryData *owner = &request->message->partition;
    struct listing listing = {.request = request, .store = restoring->store, .list = answer};
    struct record_trash trash = {item->until_unix_s, item->id.data, NULL};
    Quadhsm__KeptInfo *info;

    if (owner->len > 0) {
        trash = (struct record_trash){item->until_unix_s, owner->data, item->id.data};
        listing.partition = directory_partition(view_directory(request->node->view), owner->data);
        if (listing.partition == NULL) {
            return QH_ENOTFOUND;
        }
        add_object(&listing, &trash, &restoring->record);
        restoring->described += listing.size;
        return listing.err;
    }
    add_partition(&listing, &trash, &restoring->record);
    if (listing.err != QH_OK) {
        return listing.err;
    }
    info = answer->kept[answer->n_kept - 1];
    info->object = wire_bytes(wire_span(item->id));
    return info->object.data != NULL ? QH_OK : QH_ENOMEM;
}

static QH_RESULT restore_item(struct restoring *restoring, const Quadhsm__KeptItem *item)
{
    const Quadhsm__Request *message = restoring->request->message;
    bool is_object = message->partition.len > 0;
    enum qh_err err = QH_OK;

    restoring->trash =
        is_object ? record_key_destroyed(item->until_unix_s, message->partition.data, item->id.data)
                  : record_key_deleted(item->until_unix_s, item->id.data);
    if (!store_get(restoring->store, record_key_bytes(&restoring->trash), &restoring->record)) {
        *restoring->ret_detail =
            "it cannot be restored: the period for which it was kept may be over";
        return QH_ENOTFOUND;
    }
    restoring->stops = restoring->answer->n_kept > 0 &&
                       restoring->described + restoring->record.value.size > DESCRIBED_MAX;
    if (restoring->stops || restoring->back != NULL) {
        return restoring->stops ? QH_OK : restore_object(restoring, item);
    }
    if (message->kept_restore->discard) {
        forget(restoring);
    } else {
        err = restore_partition(restoring, item->id.data);
    }
    return err == QH_OK ? answer_item(restoring, item) : err;
}

/* The caller repeats the request for the items that do not fit into this change. Each item also
 * takes a place in the transaction for its record in the trash. */
static QH_RESULT restore_items(struct restoring *restoring)
{
    const Quadhsm__KeptRestore *restore = restoring->request->message->kept_restore;
    const struct bring_back *back = restoring->back;
    enum qh_err err = QH_OK;
    size_t size = 0;

    for (size_t i = 0;
         err == QH_OK && !restoring->stops && i < restore->n_items && size < RESTORE_SIZE_MAX &&
         (back == NULL || i + back->edits.count + BRING_BACK_EDITS_MAX <= EDITS_MAX);
         i++) {
        err = restore_item(restoring, restore->items[i]);
        size += restoring->record.value.size;
    }
    return err;
}

/* The objects stay in the trash if the partition would be too full, or is deleted concurrently. */
static QH_RESULT change_objects(struct restoring restoring)
{
    struct request *request = restoring.request;
    const struct directory_partition *partition =
        directory_partition(view_directory(request->node->view), request->message->partition.data);
    struct bring_back back;
    enum qh_err err;

    if (partition == NULL) {
        return QH_ENOTFOUND;
    }
    if (request->message->kept_restore->discard) {
        err = restore_items(&restoring);
        return err == QH_OK
                   ? room_for_objects(request, restoring.store, partition, 0, restoring.list)
                   : err;
    }
    restoring.back = &back;
    err = bring_back_open(&back, request, partition, restoring.store, false, restoring.ret_detail);
    if (err == QH_OK) {
        err = restore_items(&restoring);
    }
    if (err == QH_OK) {
        err = bring_back_commit(&back, request, restoring.list);
    }
    if (err == QH_OK && back.exposes) {
        err = bring_back_renew_warning(request, restoring.store, restoring.list);
    }
    bring_back_close(&back);
    return err;
}

static enum qh_err build_restore(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    const Quadhsm__KeptRestore *restore = request->message->kept_restore;
    struct restoring restoring = {.request = request,
                                  .store = store,
                                  .list = list,
                                  .ret_detail = ret_detail,
                                  .answer = admin_items_begin(request, restore->n_items)};
    enum qh_err err = restoring.answer != NULL ? QH_OK : QH_ENOMEM;

    if (err == QH_OK) {
        err = request->message->partition.len > 0 ? change_objects(restoring)
                                                  : restore_items(&restoring);
    }
    /* The compact record erases discarded data from the disks. Older nodes do not know it. */
    if (err == QH_OK && restore->discard && view_allows(request->node->view, FEATURE_COMPACTION)) {
        change_put(list, replica_compact_key(), (struct bytes){NULL, 0});
    }
    return err;
}

static void handle_trash_restore(struct request *request)
{
    const Quadhsm__KeptRestore *restore = request->message->kept_restore;

    if (request->message->partition.len == 0 &&
        (request->ticket.role != HSM_ROLE_SO || !request->admin)) {
        request_answer(request, QH_EPERM, "the security officer restores partitions");
    } else if (restore->rename[0] != '\0' && !admin_name_valid(restore->rename)) {
        request_answer(request, QH_EINVAL, admin_name_rule);
    } else {
        change_run_contended(request, build_restore);
    }
}

/* ---- the descriptors ---- */

/* Something can be in the trash more than once, so the end of its period is a part of its name. */
static void say_item(struct draft *draft, const Quadhsm__KeptItem *item)
{
    const ProtobufCBinaryData *partition = &draft->message->partition;
    struct record_key key =
        partition->len > 0
            ? record_key_destroyed(item->until_unix_s, partition->data, item->id.data)
            : record_key_deleted(item->until_unix_s, item->id.data);
    struct store_record record = {.value = {NULL, 0}};

    /* The handler may have stopped before this item. An earlier request may have taken a listed
     * one, which then has only its id. */
    if (!store_get(draft->store, record_key_bytes(&key), &record) && !draft->whole_command) {
        draft->err = QH_ENOTFOUND;
        draft->detail = "it cannot be restored: the period for which it was kept may be over";
        return;
    }
    phrase_clause(draft);
    if (partition->len > 0) {
        phrase_sealed(draft, item->id.data, record.value);
    } else {
        phrase_partition_sealed(draft, item->id.data, record.value);
        SAY(draft, " with all its keys and other objects");
    }
    SAY(draft, ", kept until ");
    approval_text_time(draft->text, item->until_unix_s);
}

static void sentence_kept_restore(struct draft *draft)
{
    const Quadhsm__KeptRestore *restore = draft->message->kept_restore;

    SAY(draft, restore->discard ? "purge for good, from the trash" : "restore from the trash");
    if (draft->message->partition.len > 0) {
        SAY(draft, " of ");
        phrase_partition(draft, draft->message->partition.data);
    }
    SAY(draft, ": ");
    if (draft->whole_command && restore->n_listed > 0) {
        /* The objects leave the trash one request after the other, so their descriptions cannot be
         * bound. The list is, and the gate excludes records that are newer than the approval. */
        draft->bound_length = draft->text->length;
        for (size_t i = 0; i < restore->n_listed; i++) {
            say_item(draft, restore->listed[i]);
        }
        return;
    }
    if (draft->whole_command) {
        SAY(draft, "all objects that were destroyed before this approval was asked for");
        return;
    }
    for (size_t i = 0; i < restore->n_items; i++) {
        say_item(draft, restore->items[i]);
    }
    if (restore->rename[0] != '\0' && !restore->discard && draft->message->partition.len == 0) {
        SAY(draft, ", under the new name ");
        approval_text_name(draft->text, restore->rename);
    }
}

#define WRONG_COUNT "one partition or 1 to 20 keys are restored at a time"

static enum qh_err check_one_partition(const Quadhsm__Request *message, const char **ret_detail)
{
    return message->partition.len > 0 || message->kept_restore->n_items == 1
               ? QH_OK
               : shape_fail(QH_EINVAL, WRONG_COUNT, ret_detail);
}

static bool is_listed(const Quadhsm__KeptRestore *restore, const Quadhsm__KeptItem *item)
{
    for (size_t i = 0; i < restore->n_listed; i++) {
        if (restore->listed[i]->until_unix_s == item->until_unix_s &&
            bytes_compare(wire_span(restore->listed[i]->id), wire_span(item->id)) == 0) {
            return true;
        }
    }
    return false;
}

static enum qh_err check_listed(const Quadhsm__Request *message, const char **ret_detail)
{
    const Quadhsm__KeptRestore *restore = message->kept_restore;

    for (size_t i = 0; restore->n_listed > 0 && i < restore->n_items; i++) {
        if (message->partition.len == 0 || !is_listed(restore, restore->items[i])) {
            return shape_fail(QH_EINVAL, "a list is of objects, and has all items of its request",
                              ret_detail);
        }
    }
    return QH_OK;
}

static const struct shape_row item_shape[] = {
    FIELD(KeptItem, id, EXACTLY(OBJECT_ID_SIZE, "an id has %u bytes")),
    {.kind = SHAPE_KIND_END},
};

const struct descriptor descriptor_kept_list = {
    .shape = SHAPE(FIELD(KeptList, after, AT_MOST(STORE_KEY_SIZE_MAX, QH_EINVAL, NULL)),
                   FIELD(KeptList, key, LIMIT_FRAME)),
    .rated = true,
    .read_store = fill_list,
};

const struct descriptor descriptor_kept_restore = {
    .shape =
        SHAPE(SHAPE_COUNT(KeptRestore, items, BETWEEN(1, TRASH_ITEMS_MAX, QH_EINVAL, WRONG_COUNT)),
              SHAPE_CHECK(check_one_partition), SHAPE_EACH_MESSAGE(KeptRestore, items, item_shape),
              SHAPE_COUNT(KeptRestore, listed,
                          AT_MOST(KEPT_LISTED_MAX, QH_ELIMIT, "a list has at most %u objects")),
              SHAPE_EACH_MESSAGE(KeptRestore, listed, item_shape), SHAPE_CHECK(check_listed),
              FIELD(KeptRestore, rename,
                    AT_MOST(PARTITION_NAME_LENGTH_MAX, QH_EINVAL,
                            "a partition's name has 1 to %u bytes"))),
    .handle = handle_trash_restore,
    .sentence = {sentence_kept_restore, .fields = "discard rename listed", .varying = "items"},
};
