/* Restores a partition, its named users, its issuers and its objects to the cluster that a backup
 * came from. The records arrive sealed as the cluster wrote them, and none replaces an existing
 * one. */
#include <string.h>

#include "base/explain.h"
#include "base/text.h"
#include "crypto/key/pq_set.h"
#include "hsm/directory_credential.h"
#include "hsm/formats.h"
#include "hsm/named.h"
#include "node/admin/admin.h"
#include "node/approval/phrase.h"
#include "node/change/room.h"
#include "node/control/freeze.h"
#include "node/control/trash.h"
#include "node/login/credential_return.h"
#include "node/trash/bring_back.h"
#include "wire/frame.h"
#include "wire/detail.h"
#include "wire/kept.h"

struct restoring { /* the state of one restore request; inside view_enter() */
    struct request *request;
    const struct store *store;
    struct change_list *list;
    const char **ret_detail;
    Quadhsm__KeptInfoList *answer;
    const uint8_t *partition; /* the id in the request's first record, if that is a partition's */
    uint64_t generation;      /* of this partition after the change */
    unsigned users_added, issuers_added;
    bool names_change;
    struct bring_back back;
    bool has_objects; /* @back is open */
};

/* Add the record @key as the backup has it, or as @message if that has @changed. */
static QH_RESULT put_new(const struct restoring *restoring, struct record_key key,
                         struct bytes value, const ProtobufCMessage *message, bool changed)
{
    if (changed) {
        return change_put_record(restoring->list, view_keyring(restoring->request->node->view),
                                 &key, NULL, message);
    }
    change_compare(restoring->list, TXN_ABSENT, record_key_bytes(&key), 0);
    change_put(restoring->list, record_key_bytes(&key), value);
    return QH_OK;
}

/* ---- the partition ---- */

/* The sweep removes the objects and users of a deleted partition some time after its record. */
static bool has_remains(const struct restoring *restoring, const uint8_t id[PARTITION_ID_SIZE])
{
    const struct directory *directory = view_directory(restoring->request->node->view);

    for (unsigned i = 0; i < directory->user_count; i++) {
        if (!hsm_role_is_of_cluster(directory->users[i].role) &&
            memcmp(directory->users[i].partition, id, PARTITION_ID_SIZE) == 0) {
            return true;
        }
    }
    for (unsigned i = 0; i < directory->issuer_count; i++) {
        if (memcmp(directory->issuers[i].partition, id, PARTITION_ID_SIZE) == 0) {
            return true;
        }
    }
    return record_count(restoring->store, record_prefix_objects(id)) > 0 ||
           trash_has_objects(restoring->store, id);
}

static QH_RESULT put_partition(struct restoring *restoring, const struct record_key *key,
                               Qhrec__Partition *partition, struct bytes value)
{
    const struct directory *directory = view_directory(restoring->request->node->view);
    bool incomplete = restoring->request->message->record_restore->begins &&
                      formats_allow(directory, FEATURE_INCOMPLETE);
    bool changed = partition->claimable || partition->incomplete != incomplete;
    Quadhsm__KeptInfo *info;
    enum qh_err err;

    if (directory_partition_by_name(directory, partition->name) != NULL) {
        *restoring->ret_detail =
            "there is another partition of this name: delete that partition first";
        return QH_EEXIST;
    }
    if (trash_has_partition(restoring->store, key->base + 2)) {
        *restoring->ret_detail =
            "the partition was deleted and is kept: run quadhsm trash restore-partition NAME, or "
            "remove it with quadhsm trash purge-partition NAME";
        return QH_EEXIST;
    }
    if (partition->rules != NULL && partition->rules->unique_labels &&
        formats_require(directory, FEATURE_UNIQUE_LABELS, restoring->ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    err = room_for_partition(directory, restoring->store, restoring->list, restoring->ret_detail);
    if (err != QH_OK) {
        return err;
    }
    if (has_remains(restoring, key->base + 2)) {
        /* The sweep waits for the end of a freeze, so trying again would not help. */
        if (freeze_check(restoring->store, restoring->ret_detail) != QH_OK) {
            return QH_EREFUSED;
        }
        *restoring->ret_detail = "the cluster is still removing the keys and users of the deleted "
                                 "partition: try again in a minute";
        return QH_EBUSY;
    }
    info = admin_items_add(restoring->answer, key->base + 2);
    if (info == NULL) {
        return QH_ENOMEM;
    }
    info->name = wire_string(partition->name);
    restoring->generation = partition->generation;
    restoring->names_change = true;
    /* The partition may have had an officer and keys since then, so it is not offered again. */
    partition->claimable = false;
    partition->incomplete = incomplete;
    return put_new(restoring, *key, value, &partition->base, changed);
}

/* Open the partition to its applications. */
static QH_RESULT end_restore(struct restoring *restoring, const struct record_key *key)
{
    const struct control *control = restoring->request->node->control;
    Quadhsm__KeptInfo *info = admin_items_add(restoring->answer, key->base + 2);
    MESSAGE_SCOPED Qhrec__Partition *partition = NULL;
    enum qh_err err =
        info != NULL ? control_load_record(control, key, &qhrec__partition__descriptor, &partition)
                     : QH_ENOMEM;

    if (err != QH_OK) {
        return err;
    }
    info->name = wire_string(partition->name); /* for the audit event */
    partition->incomplete = false;
    return change_update_record(restoring->list, control, key, &partition->base);
}

/* An existing partition takes nothing from the backup's record. */
static QH_RESULT restore_partition(struct restoring *restoring, struct bytes key_bytes,
                                   struct bytes value)
{
    struct record_key key = record_key_partition(key_bytes.base + 2);
    const struct directory_partition *present =
        directory_partition(view_directory(restoring->request->node->view), key_bytes.base + 2);
    bool ends = restoring->request->message->record_restore->ends;
    struct store_record record;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err;

    if (restoring->partition != NULL || restoring->has_objects) {
        *restoring->ret_detail = "a request has one partition, and its record comes first";
        return QH_EINVAL;
    }
    restoring->partition = key_bytes.base + 2;
    if (store_get(restoring->store, key_bytes, &record)) {
        restoring->generation = present != NULL ? present->generation : 0;
        return ends && present != NULL && present->incomplete ? end_restore(restoring, &key)
                                                              : QH_OK;
    }
    if (ends) { /* Otherwise it would come back without its keys. */
        *restoring->ret_detail = "the partition was deleted while its keys were being restored";
        return QH_ENOTFOUND;
    }
    err = record_open(view_keyring(restoring->request->node->view), key_bytes, value,
                      &qhrec__partition__descriptor, &message);
    if (err != QH_OK) {
        *restoring->ret_detail = "the record does not belong to this cluster, or is damaged";
        return err;
    }
    return put_partition(restoring, &key, (Qhrec__Partition *)message, value);
}

/* ---- named users ---- */

/* Returns true if the user exists. The change then depends on that. */
static bool hold_user(struct restoring *restoring, const uint8_t *id)
{
    struct record_key key = record_key_user(id);
    struct store_record record;

    if (!store_get(restoring->store, record_key_bytes(&key), &record)) {
        return false;
    }
    change_compare(restoring->list, TXN_AT_REVISION, record_key_bytes(&key), record.mod_revision);
    return true;
}

/* The answer names the users that the partition has afterwards. It omits a user whose name another
 * one has now, or who has ended because the partition was initialized. */
static QH_RESULT put_user(struct restoring *restoring, Qhrec__User *user, struct bytes key,
                          struct bytes value)
{
    const struct directory *directory = view_directory(restoring->request->node->view);
    enum hsm_role role = (enum hsm_role)user->auth->role;
    const struct directory_user *namesake =
        directory_user_by_name(directory, role, restoring->partition, user->name);
    Quadhsm__KeptInfo *info;
    bool added = false;
    enum qh_err err = QH_OK;

    if (role != HSM_ROLE_PO && user->generation != restoring->generation) {
        return QH_OK;
    }
    if (!hold_user(restoring, key.base + 2)) {
        if (namesake != NULL && hold_user(restoring, namesake->id)) {
            return QH_OK;
        }
        if (directory->user_count + ++restoring->users_added > USERS_MAX) {
            return explain_limit(restoring->ret_detail,
                                 "the cluster has the maximum number of users, %u, which cannot be "
                                 "raised: remove some first",
                                 USERS_MAX);
        }
        err = put_new(restoring, record_key_user(key.base + 2), value, &user->base,
                      credential_return_user(restoring->request, user, false));
        restoring->names_change = added = true;
    }
    info = admin_items_add(restoring->answer, restoring->partition);
    if (info == NULL) {
        return QH_ENOMEM;
    }
    if (added) { /* for the audit event */
        info->name = wire_string(user->name);
    }
    info->id = wire_bytes((struct bytes){key.base + 2, USER_ID_SIZE});
    return info->id.data != NULL ? err : QH_ENOMEM;
}

/* Users of the cluster's roles have no partition, so an officer who was removed cannot come back
 * this way. */
static QH_RESULT restore_user(struct restoring *restoring, struct bytes key, struct bytes value)
{
    const struct view *view = restoring->request->node->view;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    Qhrec__User *user;
    enum qh_err err;

    if (!view_allows(view, FEATURE_USERS)) {
        *restoring->ret_detail = detail_mark(
            DETAIL_REASON_UPGRADE_NEEDED,
            formats_advise(view_directory(view),
                           "all nodes must run the new version before users can be restored: "
                           "quadhsm cluster status names those that do not"));
        return QH_EUNSUPPORTED;
    }
    err = record_open(view_keyring(view), key, value, &qhrec__user__descriptor, &message);
    if (err != QH_OK) {
        *restoring->ret_detail = "the user does not belong to this cluster, or is damaged";
        return err;
    }
    user = (Qhrec__User *)message;
    if (restoring->partition == NULL || user->auth == NULL ||
        bytes_compare(wire_span(user->partition),
                      (struct bytes){restoring->partition, PARTITION_ID_SIZE}) != 0) {
        *restoring->ret_detail = "a user can be restored only together with the user's partition";
        return QH_EINVAL;
    }
    if (user->rights != NULL) {
        err = view_require(view, FEATURE_RIGHTS, restoring->ret_detail);
    }
    return err == QH_OK ? put_user(restoring, user, key, value) : err;
}

/* ---- issuers ---- */

/* While no issuer named the refresher, one officer could renew that client for another key. The
 * issuer therefore gets the id of no client, as if its refresher had been revoked. */
static QH_RESULT put_without_refresher(const struct restoring *restoring, Qhrec__Issuer issuer,
                                       const uint8_t id[ISSUER_ID_SIZE], struct bytes value)
{
    static const uint8_t nobody[CLIENT_ID_SIZE];
    bool refreshed = issuer.refresher.len > 0;

    issuer.refresher = wire_lend((struct bytes){nobody, sizeof nobody});
    return put_new(restoring, record_key_issuer(id), value, &issuer.base, refreshed);
}

/* The answer is like that for a user. It omits an issuer whose name another one has now. */
static QH_RESULT put_issuer(struct restoring *restoring, const Qhrec__Issuer *issuer,
                            const uint8_t id[ISSUER_ID_SIZE], struct bytes value)
{
    const struct directory *directory = view_directory(restoring->request->node->view);
    const struct directory_issuer *present =
        directory_issuer_by_name(directory, restoring->partition, issuer->name);
    Quadhsm__KeptInfo *info;
    enum qh_err err;

    if (present != NULL && memcmp(present->id, id, ISSUER_ID_SIZE) != 0) {
        return QH_OK;
    }
    info = admin_items_add(restoring->answer, restoring->partition);
    if (info == NULL) {
        return QH_ENOMEM;
    }
    info->id = wire_bytes((struct bytes){id, ISSUER_ID_SIZE});
    info->name = wire_string(present == NULL ? issuer->name : "");
    if (info->id.data == NULL || info->name == NULL) {
        return QH_ENOMEM;
    }
    if (present != NULL) {
        return QH_OK;
    }
    restoring->names_change = true;
    err = room_for_issuers(directory, ++restoring->issuers_added, restoring->ret_detail);
    return err == QH_OK ? put_without_refresher(restoring, *issuer, id, value) : err;
}

static QH_RESULT restore_issuer(struct restoring *restoring, struct bytes key, struct bytes value)
{
    const struct view *view = restoring->request->node->view;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    const Qhrec__Issuer *issuer;
    enum qh_err err = view_require(view, FEATURE_ISSUERS, restoring->ret_detail);

    if (err != QH_OK) {
        return err;
    }
    err = record_open(view_keyring(view), key, value, &qhrec__issuer__descriptor, &message);
    if (err != QH_OK) {
        *restoring->ret_detail = "the issuer does not belong to this cluster, or is damaged";
        return err;
    }
    issuer = (const Qhrec__Issuer *)message;
    if (restoring->partition == NULL ||
        bytes_compare(wire_span(issuer->partition),
                      (struct bytes){restoring->partition, PARTITION_ID_SIZE}) != 0) {
        *restoring->ret_detail = "an issuer can be restored only together with its partition";
        return QH_EINVAL;
    }
    return put_issuer(restoring, issuer, key.base + 2, value);
}

/* ---- objects ---- */

static bool is_in_folders(const Quadhsm__RecordRestore *restore, const struct object *object)
{
    for (size_t i = 0; i < restore->n_folders; i++) {
        if (text_equals(object_bytes(object, CKA_QUADHSM_FOLDER), restore->folders[i])) {
            return true;
        }
    }
    return restore->n_folders == 0;
}

static bool is_asked_for(const Quadhsm__RecordRestore *restore, const struct object *object,
                         const uint8_t *own_id)
{
    const struct attribute *id = object_attribute(object, CKA_ID);
    struct bytes own = {own_id, OBJECT_ID_SIZE};
    struct bytes wanted = text_bytes(restore->label);

    if (restore->n_ids == 0 && wanted.size == 0) {
        return true;
    }
    if (!is_in_folders(restore, object)) {
        return false;
    }
    /* A name stands for all its versions, without which old data would stay closed. */
    if (wanted.size > 0 && (bytes_compare(object_bytes(object, CKA_LABEL), wanted) == 0 ||
                            bytes_compare(named_name(object), wanted) == 0)) {
        return true;
    }
    for (size_t i = 0; i < restore->n_ids; i++) {
        struct bytes one = {restore->ids[i].data, restore->ids[i].len};

        if (bytes_compare(one, own) == 0 || (id != NULL && bytes_compare(id->value, one) == 0)) {
            return true;
        }
    }
    return false;
}

static QH_RESULT put_object(struct restoring *restoring, const struct object *object,
                            struct bytes value)
{
    const struct directory *directory = view_directory(restoring->request->node->view);
    struct brought_back result;
    enum qh_err err = bring_back_object(&restoring->back, object, value, &result);

    if (err != QH_OK || result.was_there) {
        return err;
    }
    /* A cluster that was restored from an older backup may be behind the one that made this key. */
    if (object_format(object) > formats_writable(directory) ||
        (object->was_compact && !formats_allow(directory, FEATURE_COMPACT_OBJECTS))) {
        *restoring->ret_detail = detail_mark(
            DETAIL_REASON_UPGRADE_NEEDED,
            formats_advise(directory,
                           "all nodes must run the new version before this key can be restored: "
                           "quadhsm cluster status names those that do not"));
        return QH_EUNSUPPORTED;
    }
    /* Without a hold, a key may return before the nodes can use it. */
    if (directory->hold.held && pq_set_is_type(object->key_type) &&
        formats_require_post_quantum(directory, restoring->ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    return bring_back_answer(&restoring->back, object, &result, restoring->answer);
}

static QH_RESULT open_partition(struct restoring *restoring, const uint8_t id[PARTITION_ID_SIZE])
{
    const struct directory_partition *partition =
        directory_partition(view_directory(restoring->request->node->view), id);

    if (partition == NULL) {
        *restoring->ret_detail = "the key's partition does not exist: restore the partition first";
        return QH_ENOTFOUND;
    }
    if (partition->returning) {
        *restoring->ret_detail =
            detail_mark(DETAIL_REASON_PARTITION_RESTORING,
                        "the partition's keys are still being restored: try again later");
        return QH_EBUSY;
    }
    if ((restoring->partition != NULL &&
         memcmp(restoring->partition, id, PARTITION_ID_SIZE) != 0) ||
        (restoring->has_objects && restoring->back.edits.context.partition != partition)) {
        *restoring->ret_detail = "a request has the records of one partition";
        return QH_EINVAL;
    }
    if (restoring->has_objects) {
        return QH_OK;
    }
    restoring->has_objects = true;
    return bring_back_open(&restoring->back, restoring->request, partition, restoring->store, true,
                           restoring->ret_detail);
}

static QH_RESULT restore_object(struct restoring *restoring, struct bytes key, struct bytes value)
{
    const struct object_context *context = &restoring->back.edits.context;
    const uint8_t *partition, *id;
    HSM_OBJECT_SCOPED struct object *object = NULL;
    enum qh_err err;

    if (!record_key_is_object(key, &partition, &id)) {
        *restoring->ret_detail =
            "only partitions, their users and their objects can be restored one by one";
        return QH_EINVAL;
    }
    err = open_partition(restoring, partition);
    if (err != QH_OK) {
        return err;
    }
    err = object_context_unseal(context, id, value, false, &object);
    if (err != QH_OK) {
        *restoring->ret_detail = "the key does not belong to this partition, or is damaged";
        return err;
    }
    if (is_asked_for(restoring->request->message->record_restore, object, id)) {
        err = put_object(restoring, object, value);
    }
    return err;
}

/* ---- the change ---- */

/* Refuse the restore if the partition would be too full, or is deleted concurrently. A partition
 * that is itself being restored gets its objects from later requests. */
static QH_RESULT finish(const struct restoring *restoring)
{
    struct request *request = restoring->request;
    const struct directory_partition *partition =
        restoring->partition != NULL
            ? directory_partition(view_directory(request->node->view), restoring->partition)
            : NULL;

    if (restoring->has_objects) {
        return bring_back_commit(&restoring->back, request, restoring->list);
    }
    return partition != NULL
               ? room_for_objects(request, restoring->store, partition, 0, restoring->list)
               : QH_OK;
}

static enum qh_err build_record_restore(struct request *request, const struct store *store,
                                        struct change_list *list, const char **ret_detail)
{
    const Quadhsm__RecordRestore *restore = request->message->record_restore;
    struct restoring restoring = {
        .request = request, .store = store, .list = list, .ret_detail = ret_detail};
    enum qh_err err = QH_OK;

    restoring.answer = admin_items_begin(request, restore->n_records);
    if (restoring.answer == NULL) {
        return QH_ENOMEM;
    }
    for (size_t i = 0; err == QH_OK && i < restore->n_records; i++) {
        struct bytes key = {restore->records[i]->key.data, restore->records[i]->key.len};
        struct bytes value = {restore->records[i]->value.data, restore->records[i]->value.len};

        if (record_key_is_of(key, 'p', PARTITION_ID_SIZE)) {
            err = restore_partition(&restoring, key, value);
        } else if (record_key_is_of(key, 'w', USER_ID_SIZE)) {
            err = restore_user(&restoring, key, value);
        } else if (record_key_is_of(key, 't', ISSUER_ID_SIZE)) {
            err = restore_issuer(&restoring, key, value);
        } else {
            err = restore_object(&restoring, key, value);
        }
    }
    if (err == QH_OK && (restoring.names_change || restoring.back.exposes)) {
        err = bring_back_renew_warning(request, store, list);
    }
    if (err == QH_OK) {
        err = finish(&restoring);
    }
    if (restoring.has_objects) {
        bring_back_close(&restoring.back);
    }
    return err;
}

static void handle_record_restore(struct request *request)
{
    change_run_contended(request, build_record_restore);
}

/* All records must belong to one partition: p/<partition> or o/<partition>/<object>. The handler
 * has checked that users and issuers belong to the partition before them. */
static bool is_of_one_partition(const Quadhsm__RecordRestore *restore)
{
    const uint8_t *first = restore->n_records > 0 ? restore->records[0]->key.data : NULL;

    for (size_t i = 0; i < restore->n_records; i++) {
        const uint8_t *key = restore->records[i]->key.data;

        if (((key[0] != 'w' && key[0] != 't') || first[0] != 'p') &&
            memcmp(key + 2, first + 2, PARTITION_ID_SIZE) != 0) {
            return false;
        }
    }
    return first != NULL;
}

static bool has_only_objects(const Quadhsm__RecordRestore *restore)
{
    for (size_t i = 0; i < restore->n_records; i++) {
        if (restore->records[i]->key.data[0] != 'o') {
            return false;
        }
    }
    return true;
}

static void say_wanted(struct draft *draft, const Quadhsm__RecordRestore *restore)
{
    SAY(draft, "the objects with ");
    if (restore->label[0] != '\0') {
        SAY(draft, formats_allow(draft->directory, FEATURE_LIFECYCLE) ? "the label or name "
                                                                      : "the label ");
        approval_text_name(draft->text, restore->label);
    }
    for (size_t i = 0; i < restore->n_ids; i++) {
        SAY(draft, i > 0 || restore->label[0] != '\0' ? " or the id " : "the id ");
        approval_text_hex(draft->text, wire_span(restore->ids[i]));
    }
    for (size_t i = 0; i < restore->n_folders; i++) {
        SAY(draft, i > 0 ? " or " : ", only ");
        if (restore->folders[i][0] != '\0') {
            SAY(draft, "in the folder ");
            approval_text_name(draft->text, restore->folders[i]);
        } else {
            SAY(draft, "outside all folders");
        }
    }
    if (restore->n_folders > 0) {
        SAY(draft, ",");
    } else if (formats_allow(draft->directory, FEATURE_EXACT_APPROVALS)) {
        SAY(draft, ", in any folder or none,");
    }
}

/* The sentence is the same for all requests of one restore, although the first one may bring the
 * partition back. It leaves the records out, because the cluster itself has sealed them. */
static void sentence_record_restore(struct draft *draft)
{
    const Quadhsm__RecordRestore *restore = draft->message->record_restore;
    bool whole = restore->label[0] == '\0' && restore->n_ids == 0;
    const uint8_t *id;

    if (!whole && !has_only_objects(restore)) {
        draft->err = QH_EINVAL;
        draft->detail = "an approval for keys does not restore their partition or its users: "
                        "restore the partition without naming a key";
        return;
    }
    if (!is_of_one_partition(restore)) {
        draft->err = QH_EINVAL;
        draft->detail =
            "an approval is for the records of one partition: restore one partition at a time";
        return;
    }
    id = restore->records[0]->key.data + 2;
    SAY(draft, "restore from any backup of this cluster, where they are missing, ");
    if (!whole) {
        say_wanted(draft, restore);
        SAY(draft, " in ");
    }
    if (directory_partition(draft->directory, id) != NULL) {
        phrase_partition(draft, id);
    } else {
        phrase_partition_sealed(draft, id, wire_span(restore->records[0]->value));
    }
    if (whole) {
        SAY(draft, " with the PINs and rules of that time, its users, and all its objects");
    }
    if (whole && formats_allow(draft->directory, FEATURE_ISSUERS)) {
        SAY(draft, "; issuers of JWTs come back without their refreshers");
    }
    SAY(draft, "; a key can lack marks and restrictions that it got after the backup");
}

static bool has_key_for_folders(const void *message)
{
    const Quadhsm__RecordRestore *restore = message;

    return restore->n_folders == 0 || restore->n_ids > 0 || restore->label[0] != '\0';
}

#define LIMIT_LIST(max)                                                                            \
    BETWEEN(0, max, QH_ELIMIT,                                                                     \
            "one request restores at most %u records, and names at most %u ids", STORE_WRITES_MAX, \
            SHAPE_FIND_LIMIT_MAX)
#define LIMIT_RECORD(min, max)                                                         \
    BETWEEN(min, max, QH_ELIMIT, "a record has at most %u bytes, and its key 1 to %u", \
            STORE_VALUE_SIZE_MAX, STORE_KEY_SIZE_MAX)

static const struct shape_row record_shape[] = {
    FIELD(BackupRecord, key, LIMIT_RECORD(1, STORE_KEY_SIZE_MAX)),
    FIELD(BackupRecord, value, LIMIT_RECORD(0, STORE_VALUE_SIZE_MAX)),
    {.kind = SHAPE_KIND_END},
};

const struct descriptor descriptor_record_restore = {
    .shape = SHAPE(
        SHAPE_COUNT(RecordRestore, records, LIMIT_LIST(STORE_WRITES_MAX)),
        SHAPE_COUNT(RecordRestore, ids, LIMIT_LIST(SHAPE_FIND_LIMIT_MAX)),
        SHAPE_EACH_MESSAGE(RecordRestore, records, record_shape),
        SHAPE_EACH(RecordRestore, ids,
                   AT_MOST(ATTRIBUTE_SIZE_MAX, QH_ELIMIT, "an id has at most %u bytes")),
        FIELD(RecordRestore, label,
              AT_MOST(ATTRIBUTE_SIZE_MAX, QH_ELIMIT, "a label has at most %u bytes")),
        SHAPE_COUNT(RecordRestore, folders,
                    AT_MOST(KEPT_FOLDERS_MAX, QH_ELIMIT, "a restore names at most %u folders")),
        SHAPE_EACH(RecordRestore, folders,
                   AT_MOST(KEY_NAME_FOLDER_SIZE_MAX, QH_EINVAL, "a folder has at most %u bytes")),
        SHAPE_RULE(has_key_for_folders, "folders go with a label or with ids")),
    .handle = handle_record_restore,
    .sentence = {sentence_record_restore, .fields = "ids label folders",
                 .varying = "records begins ends"},
};
