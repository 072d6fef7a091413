/* The gate for changes that a partition's rule so-reset forbids. See duties.h. */
#include "node/change/duties.h"

#include <sodium.h>

#include "crypto/recovery/recovery.h"
#include "hsm/formats.h"
#include "hsm/reseal/custody.h"
#include "node/control/change_list_private.h"
#include "node/request/node.h"
#include "wire/frame.h"

#define PO_LIFTS \
    "let po run `quadhsm partition rules NAME --role po --so-reset allow`, or repeat this with "

static const char no_reset[] = "the partition's rule so-reset keeps the security officer from "
                               "changing its PINs and users: " PO_LIFTS "--recovery FILE";
static const char no_lifting[] =
    "the security officer alone cannot lift the rule so-reset: " PO_LIFTS "--recovery FILE";
static const char no_other_secret[] =
    "a partition has the rule so-reset, which a new recovery secret would get around: " PO_LIFTS
    "--recovery FILE, the present secret";
static const char no_other_secret_yet[] =
    "a partition in `quadhsm trash list-partitions` has the rule so-reset, which a new recovery "
    "secret "
    "would get around: purge it, undelete it so that its po can lift the rule, or repeat this with "
    "--recovery FILE, the present secret";
static const char no_old_pins[] =
    "the partition had the rule so-reset when it was deleted, so its old PINs come back only with "
    "the present recovery secret: repeat this with an up-to-date quadhsm and --present-recovery "
    "FILE";

struct judging {
    const struct request *request;
    const struct store *store;
    const struct directory *directory;
    struct change_list *list;
    bool restricted; /* the security officer asks, without the recovery secret */
    const struct directory_partition *compared;
    const char **ret_detail;
};

static QH_RESULT refuse(const struct judging *judging, enum qh_err err, const char *detail)
{
    *judging->ret_detail = detail;
    return err;
}

/* Owns: wire_message_free(). */
static QH_RESULT open_written(const struct judging *judging, const struct change_item *item,
                              const ProtobufCMessageDescriptor *type,
                              ProtobufCMessage **ret_message)
{
    return record_open(view_keyring(judging->request->node->view), buffer_bytes(item->key),
                       buffer_bytes(item->value), type, ret_message);
}

static bool is_protected(const struct directory_partition *partition)
{
    return partition != NULL && partition->rules.so_reset != QUADHSM__SO_RESET__RESET_ALLOW;
}

static bool was_protected(const struct store *store, const uint8_t id[PARTITION_ID_SIZE])
{
    struct record_key mark = record_key_protected(id);
    struct store_record record;

    return store_get(store, record_key_bytes(&mark), &record);
}

/* ---- partitions ---- */

/* Each change of a PIN raises the epoch of its role. */
static bool changes_a_pin(const struct directory_partition *before, const Qhrec__Partition *after)
{
    for (size_t i = 0; i < after->n_roles; i++) {
        const Qhrec__RoleAuth *auth = after->roles[i];

        if (auth->role >= HSM_ROLES || auth->epoch != before->roles[auth->role].epoch) {
            return true;
        }
    }
    return false;
}

/* The rule must leave two ways to the partition: its officer and the recovery secret. */
static QH_RESULT judge_setting(const struct judging *judging,
                               const struct directory_partition *partition)
{
    if (!judging->directory->has_backup_key) {
        return refuse(judging, QH_EREFUSED,
                      "the cluster has no recovery secret, so with this rule nobody could replace "
                      "a lost PIN of po: first make one with `quadhsm backup secret --out FILE`");
    }
    if (partition->roles[HSM_ROLE_PO].verifier[0] == '\0' &&
        !directory_role_has_users(judging->directory, partition->id, HSM_ROLE_PO)) {
        return refuse(judging, QH_EREFUSED,
                      "the partition has no officer yet: first give it one with `quadhsm role init "
                      "--role po` or `quadhsm user add NAME --role po`");
    }
    return QH_OK;
}

/* The trash has the newest record of a partition, so only a record from elsewhere can be older. */
static QH_RESULT judge_return(const struct judging *judging, const uint8_t *id)
{
    struct record_key mark = record_key_protected(id);

    if (!was_protected(judging->store, id)) {
        return QH_OK;
    }
    if (judging->restricted &&
        judging->request->message->op_case != QUADHSM__REQUEST__OP_KEPT_RESTORE) {
        return refuse(judging, QH_EPERM, no_old_pins);
    }
    change_delete(judging->list, record_key_bytes(&mark));
    return QH_OK;
}

static QH_RESULT judge_record(const struct judging *judging, const uint8_t *id,
                              const Qhrec__Partition *after)
{
    const struct directory_partition *before = directory_partition(judging->directory, id);
    bool protects =
        after->rules != NULL && after->rules->so_reset != QUADHSM__SO_RESET__RESET_ALLOW;
    /* Repeating the present PIN raises no epoch, but another answer would confirm a guess. */
    bool inits = judging->request->message->op_case == QUADHSM__REQUEST__OP_ROLE_INIT;

    if (protects &&
        formats_require(judging->directory, FEATURE_SO_RESET, judging->ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    if (before == NULL) {
        return judge_return(judging, id);
    }
    if (!is_protected(before)) {
        return protects ? judge_setting(judging, before) : QH_OK;
    }
    if (judging->restricted && !protects) {
        return refuse(judging, QH_EPERM, no_lifting);
    }
    return judging->restricted && (inits || changes_a_pin(before, after))
               ? refuse(judging, QH_EPERM, no_reset)
               : QH_OK;
}

static QH_RESULT judge_partition(const struct judging *judging, const struct change_item *item)
{
    const uint8_t *id = item->key.base + 2;
    struct record_key mark = record_key_protected(id);
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err;

    if (item->step == CHANGE_DELETE) {
        if (is_protected(directory_partition(judging->directory, id))) {
            change_put(judging->list, record_key_bytes(&mark), (struct bytes){NULL, 0});
        }
        return QH_OK;
    }
    err = open_written(judging, item, &qhrec__partition__descriptor, &message);
    return err == QH_OK ? judge_record(judging, id, (const Qhrec__Partition *)message) : err;
}

/* ---- users ---- */

/* The partition must not get the rule before the change is applied. */
static QH_RESULT judge_user_of(struct judging *judging, const uint8_t id[PARTITION_ID_SIZE])
{
    const struct directory_partition *partition = directory_partition(judging->directory, id);
    struct record_key key = record_key_partition(id);

    if (is_protected(partition)) {
        return refuse(judging, QH_EPERM, no_reset);
    }
    if (partition != NULL && partition != judging->compared) {
        change_compare_unchanged(judging->list, judging->store, &key);
        judging->compared = partition;
    }
    return QH_OK;
}

static QH_RESULT judge_user(struct judging *judging, const struct change_item *item)
{
    const struct directory_user *before = directory_user(judging->directory, item->key.base + 2);
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    const Qhrec__User *after;
    enum qh_err err;

    if (before != NULL || item->step == CHANGE_DELETE) {
        return before != NULL ? judge_user_of(judging, before->partition) : QH_OK;
    }
    err = open_written(judging, item, &qhrec__user__descriptor, &message);
    if (err != QH_OK) {
        return err;
    }
    after = (const Qhrec__User *)message;
    if (after->partition.len == PARTITION_ID_SIZE) {
        err = judge_user_of(judging, after->partition.data);
    }
    return err;
}

/* The security officer writes an issuer only by a restore, which revives its credentials. */
static QH_RESULT judge_issuer(struct judging *judging, const struct change_item *item)
{
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err = open_written(judging, item, &qhrec__issuer__descriptor, &message);

    return err == QH_OK ? judge_user_of(judging, ((const Qhrec__Issuer *)message)->partition.data)
                        : err;
}

/* ---- the recovery secret ---- */

struct search {
    const struct store *store;
    bool found;
};

static bool visit_deleted(void *data, const struct store_record *record)
{
    struct search *search = data;
    struct record_trash trash;

    search->found =
        record_key_is_trash(record->key, &trash) && was_protected(search->store, trash.partition);
    return !search->found;
}

/* Returns NULL if no partition stands in the way of a new recovery secret. */
static const char *why_secret_stays(const struct judging *judging)
{
    struct search search = {.store = judging->store};

    for (unsigned i = 0; i < judging->directory->partition_count; i++) {
        if (is_protected(&judging->directory->partitions[i])) {
            return no_other_secret;
        }
    }
    record_scan(judging->store, record_prefix("d"), visit_deleted, &search);
    return search.found ? no_other_secret_yet : NULL;
}

/* A change that sets the rule also writes the settings, so it cannot overtake this one. */
static QH_RESULT judge_settings(const struct judging *judging, const struct change_item *item)
{
    const struct directory *directory = judging->directory;
    struct bytes before = {directory->backup_key, sizeof directory->backup_key};
    const char *why = directory->has_backup_key && directory->recovery_custody != CUSTODY(RESEALED)
                          ? why_secret_stays(judging)
                          : NULL;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err;

    if (why == NULL) {
        return QH_OK;
    }
    err = open_written(judging, item, &qhrec__settings__descriptor, &message);
    if (err != QH_OK) {
        return err;
    }
    if (bytes_compare(wire_span(((const Qhrec__Settings *)message)->backup_key), before) != 0) {
        err = refuse(judging, QH_EPERM, why);
    }
    return err;
}

QH_RESULT duties_check_recovery(const struct directory *directory, const struct secret *secret,
                                const char **ret_detail)
{
    uint8_t public[RECOVERY_PUBLIC_SIZE];

    if (!directory->has_backup_key) {
        *ret_detail = "the cluster has no recovery secret: leave --recovery out";
        return QH_EREFUSED;
    }
    recovery_public(secret, public);
    if (sodium_memcmp(public, directory->backup_key, sizeof public) != 0) {
        *ret_detail = "this is not the cluster's present recovery secret: quadhsm backup show "
                      "names the right one";
        return QH_EPERM;
    }
    return QH_OK;
}

static QH_RESULT check_sent(const struct judging *judging)
{
    const ProtobufCBinaryData *sent = &judging->request->message->recovery;
    SECRET_SCOPED struct secret *secret = NULL;
    enum qh_err err = secret_from(sent->data, sent->len, &secret);

    return err == QH_OK ? duties_check_recovery(judging->directory, secret, judging->ret_detail)
                        : err;
}

/* ---- the gate ---- */

static QH_RESULT judge_write(struct judging *judging, const struct change_item *item)
{
    struct record_key settings = record_key_settings();
    struct bytes key = buffer_bytes(item->key);

    if (record_key_is_of(key, 'p', PARTITION_ID_SIZE)) {
        return judge_partition(judging, item);
    }
    if (judging->restricted && record_key_is_of(key, 'w', USER_ID_SIZE)) {
        return judge_user(judging, item);
    }
    if (judging->restricted && record_key_is_of(key, 't', ISSUER_ID_SIZE)) {
        return judge_issuer(judging, item);
    }
    if (judging->restricted && bytes_compare(key, record_key_bytes(&settings)) == 0) {
        return judge_settings(judging, item);
    }
    return QH_OK;
}

QH_RESULT duties_gate(const struct request *request, const struct store *store,
                      struct change_list *list, const char **ret_detail)
{
    bool has_secret = request->message->recovery.len > 0;
    struct judging judging = {.request = request,
                              .store = store,
                              .directory = view_directory(request->node->view),
                              .list = list,
                              .restricted = request->ticket.role == HSM_ROLE_SO && !has_secret,
                              .ret_detail = ret_detail};
    enum qh_err err = has_secret ? check_sent(&judging) : QH_OK;

    for (unsigned i = 0, count = list->count; err == QH_OK && i < count; i++) {
        struct change_item item = list->items[i]; /* the items move when the list grows */

        if (item.step != CHANGE_COMPARE) {
            err = judge_write(&judging, &item);
        }
    }
    return err;
}
