/* Judges whether the cluster has room for a change. See room.h. */
#include "node/change/room.h"

#include <inttypes.h>
#include <sodium.h>

#include "base/cryptoki.h"
#include "base/explain.h"
#include "base/text.h"
#include "node/control/change_list_private.h"
#include "node/control/reserve.h"
#include "node/request/descriptor.h"
#include "node/request/node.h"
#include "wire/detail.h"

#define FIXED_VALUE_SIZE 8u /* a flag, a number or a date */
#define REMEDY \
    "destroy keys and then empty the trash with `quadhsm trash purge --all`, or zeroize them"

enum need {
    GROWS,   /* the need of every operation without a row */
    UPKEEP,  /* It replaces a small record, and a program can repeat it. */
    WAY_OUT, /* It restricts or removes, or officers need it for that or for larger nodes. */
    FOLLOWS, /* It only undoes a change that was paid for. */
};

#define OP(name) [QUADHSM__REQUEST__OP_##name]
/* clang-format off */
static const enum need needs[DESCRIPTORS_MAX] = {
    /* Keys and partitions. An undelete only moves a record. */
    OP(DESTROY) = WAY_OUT,          OP(ZEROIZE) = WAY_OUT,          OP(KEPT_RESTORE) = WAY_OUT,
    OP(PARTITION_DELETE) = WAY_OUT, OP(PARTITION_INIT) = WAY_OUT,   OP(PARTITION_POLICY) = WAY_OUT,
    OP(PARTITION_RULES) = WAY_OUT,
    /* Access. */
    OP(CLIENT_REVOKE) = WAY_OUT,    OP(CLIENT_ACCESS) = WAY_OUT,    OP(CLIENT_REISSUE) = WAY_OUT,
    OP(ROLE_INIT) = WAY_OUT,        OP(ROLE_UNLOCK) = WAY_OUT,      OP(PASSWORD_RESET) = WAY_OUT,
    OP(USER_SET) = WAY_OUT,         OP(USER_REMOVE) = WAY_OUT,      OP(USER_UNLOCK) = WAY_OUT,
    OP(PROGRAM_SET) = WAY_OUT,      OP(RIGHTS_SET) = WAY_OUT,       OP(GATEWAY_REASSIGN) = WAY_OUT,
    OP(ISSUER_REMOVE) = WAY_OUT,    OP(CREDENTIAL_REMOVE) = WAY_OUT, OP(MONITOR_SET) = WAY_OUT,
    OP(GRACE_END) = WAY_OUT,        OP(APPROVAL_SIGN) = WAY_OUT,    OP(APPROVAL_POLICY) = WAY_OUT,
    /* The cluster and its nodes. */
    OP(STOLEN_ADD) = WAY_OUT,       OP(STOLEN_FORGIVE) = WAY_OUT,   OP(SECRETS_HANDED_OUT) = WAY_OUT,
    OP(CLUSTER_LIMITS) = WAY_OUT,   OP(CLUSTER_FREEZE) = WAY_OUT,   OP(BACKUP_SETTINGS) = WAY_OUT,
    OP(CLUSTER_REPAIR) = WAY_OUT,   OP(CLUSTER_PREFER) = WAY_OUT,   OP(UNLOCK_POLICY) = WAY_OUT,
    OP(NODE_INIT) = WAY_OUT,        OP(TOKEN_CREATE) = WAY_OUT,     OP(JOIN) = WAY_OUT,
    OP(NODE_JOIN) = WAY_OUT,        OP(NODE_REMOVE) = WAY_OUT,      OP(NODE_REPLACE) = WAY_OUT,
    OP(NODE_DRAIN) = WAY_OUT,       OP(NODE_PROMOTE) = WAY_OUT,     OP(NODE_DEMOTE) = WAY_OUT,
    OP(NODE_ANNOUNCE) = WAY_OUT,    OP(ANNOUNCE) = WAY_OUT,         OP(NODE_RENEW) = WAY_OUT,
    OP(FORMAT_POLICY) = WAY_OUT,

    OP(CLIENT_RENEW) = UPKEEP,      OP(ISSUER_REFRESH) = UPKEEP,    OP(APPROVAL_ASK) = UPKEEP,
    OP(ROLE_PASSWD) = UPKEEP,       OP(USER_PASSWD) = UPKEEP,       OP(AUDIT_EXPORTED) = UPKEEP,
    OP(BACKUP_DONE) = UPKEEP,       OP(BACKUP_COPIED) = UPKEEP,     OP(EXPOSURE_ACKNOWLEDGE) = UPKEEP,
    OP(REMOVAL_ADD) = UPKEEP,

    /* The right PIN clears the count of wrong ones. */
    OP(LOGIN) = FOLLOWS,            OP(USER_LOGIN) = FOLLOWS,
};
/* clang-format on */

uint64_t room_store_size(const struct store *store)
{
    return store_snapshot_size(store_record_count(store), store_data_size(store));
}

static bool writes_object(const struct change_list *list)
{
    for (unsigned i = 0; i < list->count; i++) {
        struct bytes key = buffer_bytes(list->items[i].key);

        if (list->items[i].step == CHANGE_PUT && key.size > 2 && key.base[0] == 'o' &&
            key.base[1] == '/') {
            return true;
        }
    }
    return false;
}

/* The owner can always stop a key, end it, or move it back from the trash. Each may write other
 * objects of its name. */
static bool is_always_allowed(const Quadhsm__Request *message)
{
    bool is_set = message->op_case == QUADHSM__REQUEST__OP_SET_ATTRIBUTES;
    bool stops = false;

    for (size_t i = 0; is_set && i < message->set_attributes->n_template_; i++) {
        uint64_t type = message->set_attributes->template_[i]->type;
        bool is_stop = type == CKA_QUADHSM_STATE || type == CKA_QUADHSM_DISABLED;

        stops = stops || is_stop;
        /* KMIP's Revoke is conditional, keeps its reason in a tag, and may drop a date. */
        is_set = is_stop || type == CKA_QUADHSM_IF_REVISION || type == CKA_QUADHSM_TAGS ||
                 type == CKA_END_DATE;
    }
    return (is_set && stops) || message->op_case == QUADHSM__REQUEST__OP_DESTROY ||
           message->op_case == QUADHSM__REQUEST__OP_ZEROIZE ||
           message->op_case == QUADHSM__REQUEST__OP_KEPT_RESTORE;
}

/* ---- the disks ---- */

/* Each attribute exists once, so values of a fixed size cannot make an object grow for long. */
static enum need need_of_attributes(const Quadhsm__Request *message)
{
    bool fixed = true, enables = false;

    for (size_t i = 0; i < message->set_attributes->n_template_; i++) {
        const Quadhsm__Attribute *attribute = message->set_attributes->template_[i];

        fixed = fixed && attribute->value.len <= FIXED_VALUE_SIZE;
        enables = enables || (attribute->type == CKA_QUADHSM_DISABLED &&
                              sodium_is_zero(attribute->value.data, attribute->value.len));
    }
    if (is_always_allowed(message) && !enables) {
        return WAY_OUT;
    }
    return fixed || is_always_allowed(message) ? UPKEEP : GROWS;
}

static enum need need_of_operation(const Quadhsm__Request *message)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_SET_ATTRIBUTES:
        return need_of_attributes(message);
    case QUADHSM__REQUEST__OP_CLIENT_ENROLL:
        return message->client_enroll->admin ? WAY_OUT : GROWS;
    default:
        return needs[message->op_case];
    }
}

static bool writes_only_approvals(const struct change_list *list)
{
    for (unsigned i = 0; i < list->count; i++) {
        struct bytes key = buffer_bytes(list->items[i].key);

        if (list->items[i].step != CHANGE_COMPARE && !text_begins(key, "q/") &&
            !text_begins(key, "b/")) {
            return false;
        }
    }
    return true;
}

static enum need need_of(const struct request *request, const struct change_list *list)
{
    enum need need = need_of_operation(request->message);

    /* Such a change records a refusal: it counts a wrong PIN, or proposes an approval. */
    if (request->response->error != QH_OK) {
        return UPKEEP;
    }
    /* A use of a key is subtracted from an approval, which allows only so many. */
    return need == GROWS && writes_only_approvals(list) ? FOLLOWS : need;
}

bool room_is_way_out(const Quadhsm__Request *message)
{
    return need_of_operation(message) == WAY_OUT;
}

bool room_is_small_upkeep(const Quadhsm__Request *message)
{
    enum need need = need_of_operation(message);

    return need == FOLLOWS ||
           (need == UPKEEP && message->op_case == QUADHSM__REQUEST__OP_SET_ATTRIBUTES);
}

static size_t size_of(const struct change_list *list)
{
    size_t size = 0;

    for (unsigned i = 0; i < list->count; i++) {
        size += list->items[i].key.size + list->items[i].value.size;
    }
    return size;
}

/* The trash gets a copy of each destroyed object, so destroying a large store fills the log. */
static size_t size_for_trash(const struct change_list *list)
{
    size_t size = 0;

    for (unsigned i = 0; i < list->count; i++) {
        size += text_begins(buffer_bytes(list->items[i].key), "k/") ? list->items[i].value.size : 0;
    }
    return size;
}

static QH_RESULT refuse_growth(const struct request *request, const char **ret_detail)
{
    return reserve_refuse(request->node, "changes that grow the store", REMEDY, ret_detail);
}

static QH_RESULT refuse_upkeep(const struct request *request, const char **ret_detail)
{
    if (request->response->error == QH_EPIN || request->response->error == QH_EPINLOCKED) {
        *ret_detail = detail_mark(DETAIL_REASON_PIN_WRONG, DETAIL_PIN_WRONG);
        return QH_ENOQUORUM;
    }
    return reserve_refuse(request->node, "changes that neither restrict nor remove", REMEDY,
                          ret_detail);
}

static QH_RESULT judge_disks(const struct request *request, const struct change_list *list,
                             const char **ret_detail)
{
    if (list->count == 0 || reserve_level(request->node) < DISK_SPACE_SHORT) {
        return QH_OK;
    }
    switch (need_of(request, list)) {
    case GROWS:
        return refuse_growth(request, ret_detail);
    case UPKEEP:
        return reserve_take_upkeep(request->node, size_of(list))
                   ? QH_OK
                   : refuse_upkeep(request, ret_detail);
    case WAY_OUT:
        if (!reserve_take_trash(request->node, size_for_trash(list))) {
            return reserve_refuse(request->node, "more copies for the trash",
                                  "use `quadhsm zeroize`, which makes no copies", ret_detail);
        }
        reserve_refund(request);
        break;
    case FOLLOWS:
        break;
    }
    return QH_OK;
}

bool room_is_lacking(const struct request *request)
{
    return reserve_level(request->node) >= DISK_SPACE_SHORT &&
           need_of_operation(request->message) == GROWS;
}

QH_RESULT room_precheck(const struct request *request, const char **ret_detail)
{
    return room_is_lacking(request) ? refuse_growth(request, ret_detail) : QH_OK;
}

/* ---- the limits ---- */

QH_RESULT room_gate(const struct request *request, const struct store *store,
                    const struct change_list *list, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);

    /* The limit is 0 if the settings are damaged. */
    if (directory->store_size_max == 0 || room_store_size(store) < directory->store_size_max ||
        is_always_allowed(request->message) || !writes_object(list)) {
        return judge_disks(request, list, ret_detail);
    }
    return explain_limit(ret_detail,
                         "the store has reached its limit of size, %u MiB: delete keys or "
                         "partitions and purge the deleted ones%s",
                         (unsigned)(directory->store_size_max >> 20),
                         directory->store_size_max >> 20 < STORE_SIZE_MAX_MIB
                             ? ", or raise the limit with quadhsm cluster limits --store-mib N"
                             : "; the limit cannot be raised further");
}

QH_RESULT room_for_partition(const struct directory *directory, const struct store *store,
                             struct change_list *list, const char **ret_detail)
{
    struct record_key prefix = record_prefix("p");

    if (record_count(store, prefix) < directory->partitions_max) {
        change_compare(list, TXN_FEWER_THAN, record_key_bytes(&prefix), directory->partitions_max);
        return QH_OK;
    }
    return explain_limit(
        ret_detail, "the cluster has the maximum number of partitions, %u%s",
        (unsigned)directory->partitions_max,
        directory->partitions_max < PARTITIONS_MAX
            ? ": raise it with quadhsm cluster limits --partitions N, or delete a partition"
            : ", and quadhsm cluster limits cannot raise it further: delete a partition first");
}

/* request_answer() keeps the detail only in a response without a result. */
static QH_RESULT refuse_full(struct request *request, const struct directory_partition *partition,
                             uint64_t present, uint64_t count)
{
    bool by_rule = partition->rules.objects_max > 0;
    const char *text;
    enum qh_err err = explain_limit(
        &text,
        "the partition is full: %s %" PRIu32 " objects, it has %" PRIu64
        ", and this would add %" PRIu64 ": destroy some%s",
        by_rule ? "its rule \"objects\" allows" : "it can have",
        by_rule ? partition->rules.objects_max : OBJECTS_MAX, present, count,
        by_rule ? ", or let the security officer raise the limit with quadhsm partition "
                  "rules NAME --objects COUNT"
                : "");

    if (request_reset_response(request) == QH_OK) {
        request_explain(request, text);
    }
    return err;
}

QH_RESULT room_for_objects(struct request *request, const struct store *store,
                           const struct directory_partition *partition, uint64_t count,
                           struct change_list *list)
{
    struct record_key key = record_key_partition(partition->id);
    struct record_key prefix = record_prefix_objects(partition->id);
    uint64_t most = partition->rules.objects_max > 0 ? partition->rules.objects_max : OBJECTS_MAX;
    uint64_t present = record_count(store, prefix);
    struct store_record record;

    if (!store_get(store, record_key_bytes(&key), &record)) {
        return QH_ENOTFOUND;
    }
    if (count > 0 && present + count > most) {
        return refuse_full(request, partition, present, count);
    }
    change_compare(list, TXN_AT_REVISION, record_key_bytes(&key), record.mod_revision);
    if (count > 0) {
        change_compare(list, TXN_FEWER_THAN, record_key_bytes(&prefix), most - count + 1);
    }
    return QH_OK;
}

QH_RESULT room_for_issuers(const struct directory *directory, unsigned count,
                           const char **ret_detail)
{
    if (directory->issuer_count + count <= ISSUERS_MAX) {
        return QH_OK;
    }
    return explain_limit(ret_detail,
                         "the cluster has the maximum number of issuers, %u: remove one first, "
                         "with quadhsm issuer remove NAME",
                         ISSUERS_MAX);
}
