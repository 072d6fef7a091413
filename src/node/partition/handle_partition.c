/* Creates, deletes and lists partitions.
 *
 * Deleting a partition removes its record, which holds the wrapped key. From that revision on, its
 * objects cannot be opened. The leader removes them afterwards (jobs/sweep.h). If the owner
 * wants deleted partitions to be kept for a while, the record is moved aside instead, and the
 * objects stay until its time is over (control/trash.h). */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/explain.h"
#include "hsm/rules.h"
#include "node/admin/admin.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/partition/partition_info.h"
#include "node/change/room.h"
#include "node/control/trash.h"
#include "node/login/role_record.h"
#include "wire/frame.h"

#define SERIAL_LENGTH 16u

/* ---- create ---- */

static QH_RESULT put_partition(const struct keyring *keyring,
                               const struct directory_partition *partition,
                               struct change_list *list)
{
    struct record_key key = record_key_partition(partition->id);
    Qhrec__Partition message;
    SECRET_SCOPED struct secret *secret = NULL; /* Users of the key open it from the record. */
    SCOPED(buffer_free) struct buffer wrapped = {0};
    enum qh_err err = keyring_partition_new(keyring, partition->id, &secret, &wrapped);

    qhrec__partition__init(&message);
    if (err != QH_OK) {
        return err;
    }
    message.id = (ProtobufCBinaryData){PARTITION_ID_SIZE, (uint8_t *)(uintptr_t)partition->id};
    message.name = (char *)(uintptr_t)partition->name;
    message.serial = (char *)(uintptr_t)partition->serial;
    message.wrapped_key = (ProtobufCBinaryData){wrapped.size, wrapped.base};
    message.tries = partition->tries;
    message.tries_total = partition->tries_total;
    message.claimable = partition->claimable;
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        (void)rule_set(rule, &message.base, rule_value(rule, &partition->rules));
    }
    return change_put_record(list, keyring, &key, NULL, &message.base);
}

static enum qh_err build_create(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    const struct directory *directory = view_directory(view);
    const char *name = request->message->partition_create->name;
    const Quadhsm__PartitionCreate *message = request->message->partition_create;
    struct directory_partition partition = {
        .tries = LOGINS_TRIES, .tries_total = LOGINS_TRIES_TOTAL, .claimable = message->claimable};
    Quadhsm__PartitionInfoList *answer;
    enum qh_err err;

    if (directory_partition_by_name(directory, name) != NULL) {
        *ret_detail = "there is a partition of this name: choose another one";
        return QH_EEXIST;
    }
    if (!rules_read(&message->base, &partition.rules)) {
        return QH_EINVAL;
    }
    err = room_for_partition(directory, store, list, ret_detail);
    if (err != QH_OK) {
        return err;
    }
    randombytes_buf(partition.id, sizeof partition.id);
    (void)snprintf(partition.name, sizeof partition.name, "%s", name);
    (void)sodium_bin2hex(partition.serial, sizeof partition.serial, partition.id,
                         SERIAL_LENGTH / 2);
    err = put_partition(view_keyring(view), &partition, list);
    if (err == QH_OK) {
        err = role_record_touch_settings(view_keyring(view), store, list);
    }
    if (err == QH_OK) {
        answer = partition_info_begin(request, 1);
        err = answer != NULL ? partition_info_add(answer, request->node->view, &partition)
                             : QH_ENOMEM;
    }
    return err;
}

static void handle_partition_create(struct request *request)
{
    if (!admin_name_valid(request->message->partition_create->name)) {
        request_answer(request, QH_EINVAL, admin_name_rule);
        return;
    }
    change_run(request, build_create);
}

/* ---- delete ---- */

/* A key pair counts as one key. The view lacks objects that are damaged or not indexed yet, and
 * only the @objects of the store are counted then. */
static QH_RESULT refuse_delete(struct request *request, const uint8_t id[PARTITION_ID_SIZE],
                               uint64_t objects)
{
    const struct view *view = request->node->view;
    uint64_t keys = view_object_count(view, id) == objects ? view_key_count(view, id) : 0;
    char count[80];

    if (keys == 0 || keys == objects) {
        (void)snprintf(count, sizeof count, "%" PRIu64 " %s%s", objects,
                       keys > 0 ? "key" : "object", objects == 1 ? "" : "s");
    } else {
        (void)snprintf(count, sizeof count, "%" PRIu64 " key%s (%" PRIu64 " objects)", keys,
                       keys == 1 ? "" : "s", objects);
    }
    request->response->detail = wire_string(
        explain_text("it has %s, which would be lost: empty it first, or use --force", count));
    request->response->error = QH_EREFUSED;
    return request->response->detail != NULL ? QH_OK : QH_ENOMEM;
}

/* Move the partition's record to the trash. The partition's objects stay in place. */
static QH_RESULT move_to_trash(const struct store *store, uint64_t until_unix_s,
                               const uint8_t id[PARTITION_ID_SIZE], struct bytes value,
                               struct change_list *list)
{
    struct record_key in_trash = record_key_deleted(until_unix_s, id);

    if (record_count(store, record_prefix("d")) >= TRASH_PARTITIONS_MAX) {
        return explain_limit(NULL,
                             "%u deleted partitions are kept, which is the limit: remove one for "
                             "good with quadhsm trash purge-partition NAME",
                             TRASH_PARTITIONS_MAX);
    }
    change_put(list, record_key_bytes(&in_trash), value);
    return QH_OK;
}

/* A refusal writes nothing, so the response is sent as it is. The error is not QH_EBUSY, because
 * clients take that for an overloaded node and ask the next node. */
static QH_RESULT delete_partition(struct request *request, const struct store *store,
                                  const uint8_t id[PARTITION_ID_SIZE], struct change_list *list)
{
    struct record_key key = record_key_partition(id);
    struct record_key objects = record_prefix_objects(id);
    uint64_t count = record_count(store, objects);
    uint64_t until_unix_s = trash_until_unix_s(request->node);
    struct store_record record;

    if (!store_get(store, record_key_bytes(&key), &record)) {
        return QH_ENOTFOUND;
    }
    if (!request->message->partition_delete->force) {
        if (count > 0) {
            return refuse_delete(request, id, count);
        }
        change_compare(list, TXN_FEWER_THAN, record_key_bytes(&objects), 1);
    }
    change_compare(list, TXN_AT_REVISION, record_key_bytes(&key), record.mod_revision);
    change_delete(list, record_key_bytes(&key));
    for (uint32_t role = HSM_ROLE_PO; role <= HSM_ROLE_CU; role++) {
        struct record_key logins = record_key_logins(id, role);

        change_delete(list, record_key_bytes(&logins));
    }
    return until_unix_s > 0 ? move_to_trash(store, until_unix_s, id, record.value, list) : QH_OK;
}

static enum qh_err build_delete(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const struct directory_partition *partition = directory_partition_by_name(
        view_directory(request->node->view), request->message->partition_delete->name);
    enum qh_err err =
        partition != NULL ? delete_partition(request, store, partition->id, list) : QH_ENOTFOUND;

    if (err == QH_ENOTFOUND) {
        *ret_detail = "there is no partition of this name: see quadhsm partition list";
    } else if (err == QH_ELIMIT) {
        *ret_detail = explain_take_limit();
    }
    return err;
}

/* ---- list ---- */

static QH_RESULT fill_partitions(struct request *request)
{
    const struct view *view = request->node->view;
    const struct directory *directory = view_directory(view);
    const char *name = request->message->partition_list->name;
    Quadhsm__PartitionInfoList *list;
    enum qh_err err;

    if (name[0] != '\0' && directory_partition_by_name(directory, name) == NULL) {
        request_explain(request, "there is no partition of this name");
        return QH_ENOTFOUND;
    }
    list = partition_info_begin(request, directory->partition_count);
    err = list != NULL ? QH_OK : QH_ENOMEM;
    for (unsigned i = 0; err == QH_OK && i < directory->partition_count; i++) {
        if (name[0] == '\0' || strcmp(name, directory->partitions[i].name) == 0) {
            err = partition_info_add(list, view, &directory->partitions[i]);
        }
    }
    return err;
}

/* ---- the descriptors ---- */

static void sentence_partition_create(struct draft *draft)
{
    const Quadhsm__PartitionCreate *create = draft->message->partition_create;
    struct rules rules = {0};
    uint32_t value;

    if (!rules_read(&create->base, &rules)) {
        phrase_unknown(draft);
    }
    SAY(draft, "create the partition ");
    approval_text_name(draft->text, create->name);
    SAY(draft, create->claimable ? ", which any of its clients can claim, with " : " with ");
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (rule_get(rule, &create->base, &value)) {
            phrase_clause(draft);
            SAY(draft, "%s ", rule->option);
            phrase_rule_value(draft, rule, &rules);
        }
    }
}

static void sentence_partition_delete(struct draft *draft)
{
    const Quadhsm__PartitionDelete *message = draft->message->partition_delete;

    SAY(draft, "delete ");
    phrase_partition_named(draft, message->name);
    SAY(draft, message->force ? " with all its keys and other objects" : " if it is empty");
    phrase_kept(draft);
}

static struct judgment judge_partition_delete(const struct trial *trial)
{
    const struct directory_partition *partition =
        directory_partition_by_name(trial->directory, trial->message->partition_delete->name);

    return partition != NULL ? judge_loss(trial, partition->id, true) : trial->worst;
}

static enum qh_err check_rules(const Quadhsm__Request *message, const char **ret_detail)
{
    return rules_check(&message->partition_create->base, ret_detail);
}

const struct descriptor descriptor_partition_create = {
    .shape = SHAPE(FIELD(PartitionCreate, name, LIMIT_NAME), SHAPE_CHECK(check_rules)),
    .handle = handle_partition_create,
    .sentence = {sentence_partition_create, .fields = "name claimable", .in_table = phrase_is_rule},
};

const struct descriptor descriptor_partition_delete = {
    .shape = SHAPE(FIELD(PartitionDelete, name, LIMIT_NAME)),
    .build = build_delete,
    .judge = judge_partition_delete,
    .sentence = {sentence_partition_delete, .fields = "name force"},
};

const struct descriptor descriptor_partition_list = {
    .shape = SHAPE(FIELD(PartitionList, name, LIMIT_NAME)),
    .read = fill_partitions,
};
