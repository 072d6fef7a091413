/* Makes backups, changes their settings, and restores single records to the cluster that a backup
 * came from. */
#include <string.h>

#include "crypto/recovery.h"
#include "hsm/formats.h"
#include "node/admin/admin.h"
#include "node/admin/handlers.h"
#include "node/control/control.h"
#include "node/control/control_backup.h"
#include "node/control/control_wait.h"
#include "node/control/kept.h"
#include "node/control/room.h"
#include "node/request/node.h"
#include "wire/frame.h"

/* ---- making a backup ---- */

static void read_page(struct request *request)
{
    request_run_on(request, REQUEST_CONTROL, control_backup_read);
}

/* A backup contains everything that was committed when it began, unless the caller accepts this
 * node's local state. */
void handle_backup_read(struct request *request)
{
    const Quadhsm__BackupRead *read = request->message->backup_read;
    int readiness = atomic_load(&request->node->readiness);

    if (request->origin == REQUEST_FROM_CLIENT && !request->admin) {
        request_answer(request, QH_EPERM, "only for clients that are enrolled as administrators");
    } else if (readiness == QUADHSM__READINESS__READINESS_STARTING) {
        request_answer(request, QH_EBUSY,
                       "the node is still reading its log: try again in a moment");
    } else if (read->page > 0 || read->local || readiness != QUADHSM__READINESS__READINESS_READY) {
        read_page(request);
    } else if (control_is_alone(request->node)) {
        request_answer(request, QH_ENOQUORUM, "no majority of the nodes answers");
    } else {
        control_wait(request, 0, true, read_page);
    }
}

/* ---- settings ---- */

static QH_RESULT change_key(const Quadhsm__BackupSettings *message, Qhrec__Settings *settings,
                            const char **ret_detail)
{
    struct bytes key = {message->key.data, message->key.len};
    struct bytes old = {settings->backup_key.data, settings->backup_key.len};

    if (old.size > 0 && !message->replace && bytes_compare(key, old) != 0) {
        *ret_detail = "the cluster has a recovery key already. With --replace, new backups open "
                      "only with the new secret, and older ones still need the older secret";
        return QH_EEXIST;
    }
    wire_allocator.free(wire_allocator.allocator_data, settings->backup_key.data);
    settings->backup_key = wire_bytes(key);
    return settings->backup_key.len == key.size ? QH_OK : QH_ENOMEM;
}

static enum qh_err build_settings(struct request *request, const struct store *store,
                                  struct change_list *list, const char **ret_detail)
{
    const Quadhsm__BackupSettings *message = request->message->backup_settings;
    const struct keyring *keyring = view_keyring(request->node->view);
    bool keeps = message->keep_case == QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S;
    struct record_key key = record_key_settings();
    struct store_record record;
    ProtobufCMessage *loaded;
    Qhrec__Settings *settings;
    enum qh_err err;

    if (keeps && message->keep_s > 0 && formats_writable(view_directory(request->node->view)) < 2) {
        *ret_detail =
            "nodes of the first release would remove what is kept: upgrade all nodes first "
            "(quadhsm cluster status names those that are older)";
        return QH_EUNSUPPORTED;
    }
    err = record_load(keyring, store, &key, &qhrec__settings__descriptor, &loaded, &record);
    if (err != QH_OK) {
        return err;
    }
    settings = (Qhrec__Settings *)loaded;
    if (message->key.len > 0) {
        err = change_key(message, settings, ret_detail);
    }
    if (keeps) {
        settings->keep_s = message->keep_s;
    }
    if (err == QH_OK) {
        err = change_put_record(list, keyring, &key, &record, loaded);
    }
    wire_message_free(loaded);
    return err;
}

void handle_backup_settings(struct request *request)
{
    change_run(request, build_settings);
}

/* ---- restoring records ---- */

struct restoring { /* the state of one restore request; inside view_enter() */
    struct request *request;
    const struct store *store;
    struct change_list *list;
    const char **ret_detail;
    Quadhsm__KeptInfoList *answer;
};

static Quadhsm__KeptInfo *add_answer(struct restoring *restoring, const uint8_t *partition)
{
    Quadhsm__KeptInfo *info = wire_zalloc(sizeof *info);

    if (info != NULL) {
        quadhsm__kept_info__init(info);
        restoring->answer->kept[restoring->answer->n_kept++] = info;
        info->partition = wire_bytes((struct bytes){partition, PARTITION_ID_SIZE});
    }
    return info;
}

static QH_RESULT put_partition(struct restoring *restoring, const struct record_key *key,
                               const Qhrec__Partition *partition, struct bytes value)
{
    const struct directory *directory = view_directory(restoring->request->node->view);
    struct record_key objects = record_prefix_objects(key->base + 2);
    struct record_key mark = record_key_returning(key->base + 2);
    Quadhsm__KeptInfo *info;

    if (directory_partition_by_name(directory, partition->name) != NULL) {
        *restoring->ret_detail =
            "there is another partition of this name: delete that partition first";
        return QH_EEXIST;
    }
    if (kept_has_partition(restoring->store, key->base + 2)) {
        *restoring->ret_detail = "the partition was deleted and is kept: run quadhsm partition "
                                 "undelete, or remove it with quadhsm partition purge";
        return QH_EEXIST;
    }
    if (room_for_partition(directory, restoring->store, restoring->list, restoring->ret_detail) !=
        QH_OK) {
        return QH_ELIMIT;
    }
    change_compare(restoring->list, TXN_ABSENT, record_key_bytes(key), 0);
    change_put(restoring->list, record_key_bytes(key), value);
    if (store_count_prefix(restoring->store, record_key_bytes(&objects)) > 0) {
        /* The partition was just deleted and still has objects. The mark brings them back. */
        change_put(restoring->list, record_key_bytes(&mark), (struct bytes){NULL, 0});
    }
    info = add_answer(restoring, key->base + 2);
    if (info == NULL) {
        return QH_ENOMEM;
    }
    info->name = wire_string(partition->name);
    return admin_touch_names(view_keyring(restoring->request->node->view), restoring->store,
                             restoring->list);
}

/* An existing partition is left unchanged. */
static QH_RESULT restore_partition(struct restoring *restoring, struct bytes key_bytes,
                                   struct bytes value)
{
    struct record_key key = record_key_partition(key_bytes.base + 2);
    struct store_record record;
    ProtobufCMessage *message;
    enum qh_err err;

    if (store_get(restoring->store, key_bytes, &record)) {
        return QH_OK;
    }
    err = record_open(view_keyring(restoring->request->node->view), key_bytes, value,
                      &qhrec__partition__descriptor, &message);
    if (err != QH_OK) {
        *restoring->ret_detail = "the record does not belong to this cluster, or is damaged";
        return err;
    }
    err = put_partition(restoring, &key, (const Qhrec__Partition *)message, value);
    wire_message_free(message);
    return err;
}

static bool is_asked_for(const Quadhsm__RecordRestore *restore, const struct object *object,
                         const uint8_t *object_id)
{
    const struct attribute *label = object_attribute(object, CKA_LABEL);
    const struct attribute *id = object_attribute(object, CKA_ID);
    struct bytes own = {object_id, OBJECT_ID_SIZE};
    struct bytes wanted = {(const uint8_t *)restore->label, strlen(restore->label)};

    if (restore->n_ids == 0 && wanted.size == 0) {
        return true;
    }
    if (wanted.size > 0 && label != NULL && bytes_compare(label->value, wanted) == 0) {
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
                            const uint8_t *partition, const uint8_t *id, struct bytes value)
{
    struct record_key key = record_key_object(partition, id);
    unsigned format = formats_writable(view_directory(restoring->request->node->view));
    const struct attribute *label = object_attribute(object, CKA_LABEL);
    Quadhsm__KeptInfo *info = add_answer(restoring, partition);
    char *text;

    if (info == NULL) {
        return QH_ENOMEM;
    }
    /* A cluster that was restored from an older backup may be behind the one that made this key. */
    if (object_format(object) > format ||
        (object->was_compact && object_form_for(format) != OBJECT_COMPACT)) {
        *restoring->ret_detail =
            "all nodes must run the new version before this key can be restored: "
            "quadhsm cluster status names those that do not";
        return QH_EUNSUPPORTED;
    }
    info->object = wire_bytes((struct bytes){id, OBJECT_ID_SIZE});
    info->object_class = object->object_class;
    if (label != NULL && label->value.size > 0) {
        text = wire_zalloc(label->value.size + 1);
        if (text == NULL) {
            return QH_ENOMEM;
        }
        memcpy(text, label->value.base, label->value.size);
        info->label = text;
    }
    change_compare(restoring->list, TXN_ABSENT, record_key_bytes(&key), 0);
    change_put(restoring->list, record_key_bytes(&key), value);
    return QH_OK;
}

static QH_RESULT restore_object(struct restoring *restoring, struct bytes key, struct bytes value)
{
    const struct view *view = restoring->request->node->view;
    const struct directory_partition *partition;
    const uint8_t *partition_id, *id;
    struct store_record record;
    struct object *object;
    enum qh_err err;

    if (!record_key_is_object(key, &partition_id, &id)) {
        *restoring->ret_detail = "only partitions and their objects can be restored one by one";
        return QH_EINVAL;
    }
    partition = directory_partition(view_directory(view), partition_id);
    if (partition == NULL) {
        *restoring->ret_detail = "the key's partition does not exist: restore the partition first";
        return QH_ENOTFOUND;
    }
    if (store_get(restoring->store, key, &record)) {
        return QH_OK;
    }
    err = object_open(partition->key, keyring_cluster(view_keyring(view)), partition_id, id, value,
                      false, &object);
    if (err != QH_OK) {
        *restoring->ret_detail = "the key does not belong to this partition, or is damaged";
        return err;
    }
    if (is_asked_for(restoring->request->message->record_restore, object, id)) {
        err = put_object(restoring, object, partition_id, id, value);
    }
    object_free(object);
    return err;
}

/* Refuse the restore if the partition would be too full, or is deleted concurrently. */
static QH_RESULT compare_partition(struct restoring *restoring, const uint8_t *id)
{
    struct record_key key = record_key_partition(id);
    struct record_key objects = record_prefix_objects(id);
    size_t count = restoring->answer->n_kept;
    struct store_record record;

    if (!store_get(restoring->store, record_key_bytes(&key), &record)) {
        return QH_OK; /* the partition itself is being restored */
    }
    if (store_count_prefix(restoring->store, record_key_bytes(&objects)) + count > OBJECTS_MAX) {
        *restoring->ret_detail = "the partition is full";
        return QH_ELIMIT;
    }
    change_compare(restoring->list, TXN_AT_REVISION, record_key_bytes(&key), record.mod_revision);
    return QH_OK;
}

static enum qh_err build_record_restore(struct request *request, const struct store *store,
                                        struct change_list *list, const char **ret_detail)
{
    const Quadhsm__RecordRestore *restore = request->message->record_restore;
    struct restoring restoring = {request, store, list, ret_detail, NULL};
    enum qh_err err = QH_OK;

    restoring.answer = request_result(request->response, QUADHSM__RESPONSE__RESULT_KEPT);
    if (restoring.answer == NULL) {
        return QH_ENOMEM;
    }
    restoring.answer->kept = wire_zalloc((restore->n_records + 1) * sizeof(Quadhsm__KeptInfo *));
    if (restoring.answer->kept == NULL) {
        return QH_ENOMEM;
    }
    for (size_t i = 0; err == QH_OK && i < restore->n_records; i++) {
        struct bytes key = {restore->records[i]->key.data, restore->records[i]->key.len};
        struct bytes value = {restore->records[i]->value.data, restore->records[i]->value.len};
        bool partition =
            key.size == 2 + PARTITION_ID_SIZE && key.base[0] == 'p' && key.base[1] == '/';

        err = partition ? restore_partition(&restoring, key, value)
                        : restore_object(&restoring, key, value);
    }
    if (err == QH_OK && restoring.answer->n_kept > 0) {
        err = compare_partition(&restoring, restoring.answer->kept[0]->partition.data);
    }
    return err;
}

void handle_record_restore(struct request *request)
{
    change_run(request, build_record_restore);
}
