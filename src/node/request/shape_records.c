/* Checks requests about what the store holds: partitions, backups, the trash and audit events. */
#include <string.h>

#include "base/explain.h"
#include "hsm/rules.h"
#include "node/request/shape_private.h"

#define BACKUP_ID_SIZE 16u
#define BACKUP_KEY_SIZE 32u
#define KEEP_S_MAX 31536000u /* a year */

static QH_RESULT check_partition_init(const Quadhsm__PartitionInit *init, const char **ret_detail)
{
    enum qh_err err = shape_check_name(init->label, ret_detail);

    return err == QH_OK && init->pin.len > PIN_SIZE_MAX ? QH_EPIN : err;
}

/* Check a request that names a partition and sets rules. */
static QH_RESULT check_named_rules(const char *name, const ProtobufCMessage *message,
                                   const char **ret_detail)
{
    enum qh_err err = shape_check_name(name, ret_detail);

    return err == QH_OK ? rules_check(message, ret_detail) : err;
}

static QH_RESULT check_rules(const Quadhsm__PartitionRules *message, const char **ret_detail)
{
    if (message->rules != NULL && message->revision == 0) {
        return shape_fail(QH_EINVAL,
                          "rules need the revision of the partition that they were made from",
                          ret_detail);
    }
    return rules_check(&message->base, ret_detail);
}

static QH_RESULT check_settings(const Quadhsm__BackupSettings *settings, const char **ret_detail)
{
    bool keeps = settings->keep_case == QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S;

    if (settings->key.len != 0 && settings->key.len != BACKUP_KEY_SIZE) {
        return shape_fail(QH_EINVAL, "the public half of a recovery secret has 32 bytes",
                          ret_detail);
    }
    if (keeps && settings->keep_s > KEEP_S_MAX) {
        return explain_limit(
            ret_detail, "what is deleted can be kept for at most a year (%u seconds)", KEEP_S_MAX);
    }
    if (settings->key.len == 0 && !keeps) {
        return shape_fail(QH_EINVAL, "the request names nothing to change", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_restore(const Quadhsm__RecordRestore *restore, const char **ret_detail)
{
    if (restore->n_records > STORE_WRITES_MAX || restore->n_ids > SHAPE_FIND_LIMIT_MAX) {
        return explain_limit(ret_detail,
                             "one request restores at most %u records, and names at most %u ids",
                             STORE_WRITES_MAX, SHAPE_FIND_LIMIT_MAX);
    }
    for (size_t i = 0; i < restore->n_records; i++) {
        const Quadhsm__BackupRecord *record = restore->records[i];

        if (record->key.len == 0 || record->key.len > STORE_KEY_SIZE_MAX ||
            record->value.len > STORE_VALUE_SIZE_MAX) {
            return explain_limit(ret_detail, "a record has at most %u bytes, and its key 1 to %u",
                                 STORE_VALUE_SIZE_MAX, STORE_KEY_SIZE_MAX);
        }
    }
    for (size_t i = 0; i < restore->n_ids; i++) {
        if (restore->ids[i].len > ATTRIBUTE_SIZE_MAX) {
            return explain_limit(ret_detail, "an id has at most %u bytes", ATTRIBUTE_SIZE_MAX);
        }
    }
    return strnlen(restore->label, ATTRIBUTE_SIZE_MAX + 1) <= ATTRIBUTE_SIZE_MAX
               ? QH_OK
               : explain_limit(ret_detail, "a label has at most %u bytes", ATTRIBUTE_SIZE_MAX);
}

static QH_RESULT check_trash_restore(const Quadhsm__Request *message, const char **ret_detail)
{
    const Quadhsm__KeptRestore *restore = message->kept_restore;
    size_t items_max = message->partition.len > 0 ? TRASH_ITEMS_MAX : 1;

    if (restore->n_items == 0 || restore->n_items > items_max) {
        return shape_fail(QH_EINVAL, "one partition or 1 to 20 keys are restored at a time",
                          ret_detail);
    }
    for (size_t i = 0; i < restore->n_items; i++) {
        if (restore->items[i]->id.len != OBJECT_ID_SIZE) {
            return shape_fail(QH_EINVAL, "an id has 16 bytes", ret_detail);
        }
    }
    return strnlen(restore->rename, PARTITION_NAME_LENGTH_MAX + 1) <= PARTITION_NAME_LENGTH_MAX
               ? QH_OK
               : shape_fail(QH_EINVAL, "a partition's name has 1 to 32 bytes", ret_detail);
}

static bool is_pair(const Quadhsm__Zeroize *zeroize)
{
    return zeroize->n_pair == 2 && zeroize->key.len == 0 && !zeroize->cluster &&
           zeroize->pair[0].len == OBJECT_ID_SIZE && zeroize->pair[1].len == OBJECT_ID_SIZE &&
           memcmp(zeroize->pair[0].data, zeroize->pair[1].data, OBJECT_ID_SIZE) != 0;
}

static QH_RESULT check_zeroize(const Quadhsm__Request *message, const char **ret_detail)
{
    const Quadhsm__Zeroize *zeroize = message->zeroize;

    if (zeroize->n_pair > 0) {
        return is_pair(zeroize) && message->partition.len > 0
                   ? QH_OK
                   : shape_fail(QH_EINVAL, "name two different keys and their partition",
                                ret_detail);
    }
    if (zeroize->key.len != 0 && zeroize->key.len != OBJECT_ID_SIZE) {
        return shape_fail(QH_EINVAL, "the id of a key or partition has 16 bytes", ret_detail);
    }
    if (zeroize->cluster ? zeroize->key.len > 0 || message->partition.len > 0
                         : zeroize->key.len == 0) {
        return shape_fail(QH_EINVAL,
                          "name a key and its partition, a partition alone, or the cluster",
                          ret_detail);
    }
    return QH_OK;
}

QH_RESULT shape_check_records(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_PARTITION_CREATE:
        return check_named_rules(message->partition_create->name, &message->partition_create->base,
                                 ret_detail);
    case QUADHSM__REQUEST__OP_PARTITION_POLICY:
        return check_named_rules(message->partition_policy->name, &message->partition_policy->base,
                                 ret_detail);
    case QUADHSM__REQUEST__OP_PARTITION_RULES:
        return check_rules(message->partition_rules, ret_detail);
    case QUADHSM__REQUEST__OP_PARTITION_INIT:
        return check_partition_init(message->partition_init, ret_detail);
    case QUADHSM__REQUEST__OP_PARTITION_DELETE:
        return shape_check_name(message->partition_delete->name, ret_detail);
    case QUADHSM__REQUEST__OP_PARTITION_LIST:
        return shape_check_name(message->partition_list->name, ret_detail);
    case QUADHSM__REQUEST__OP_BACKUP_READ:
        return message->backup_read->backup.len == BACKUP_ID_SIZE
                   ? QH_OK
                   : shape_fail(QH_EINVAL, "a backup's id has 16 bytes", ret_detail);
    case QUADHSM__REQUEST__OP_BACKUP_SETTINGS:
        return check_settings(message->backup_settings, ret_detail);
    case QUADHSM__REQUEST__OP_RECORD_RESTORE:
        return check_restore(message->record_restore, ret_detail);
    case QUADHSM__REQUEST__OP_KEPT_LIST:
        return message->kept_list->after.len <= STORE_KEY_SIZE_MAX ? QH_OK : QH_EINVAL;
    case QUADHSM__REQUEST__OP_KEPT_RESTORE:
        return check_trash_restore(message, ret_detail);
    case QUADHSM__REQUEST__OP_ZEROIZE:
        return check_zeroize(message, ret_detail);
    case QUADHSM__REQUEST__OP_BACKUP_DONE:
    case QUADHSM__REQUEST__OP_AUDIT_READ:
    case QUADHSM__REQUEST__OP_AUDIT_EXPORTED:
    case QUADHSM__REQUEST__OP_USES_READ:
        return QH_OK;
    default:
        return QH_EUNSUPPORTED;
    }
}
