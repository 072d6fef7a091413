/* Decides which transactions a frozen cluster refuses. See freeze.h. */
#include "node/control/freeze.h"

#include "hsm/record_kinds.h"
#include "hsm/reseal/custody.h"
#include "node/control/change_list_private.h"
#include "node/request/node.h"
#include "wire/detail.h"

static bool is_passing(struct bytes key)
{
    const struct record_kind *kind = record_kinds_find(key);

    return kind != NULL && kind->freeze == FREEZE_ALLOWS;
}

static bool is_lasting(const struct change_list *list)
{
    for (unsigned i = 0; i < list->count; i++) {
        const struct change_item *item = &list->items[i];

        if (item->step != CHANGE_COMPARE && !item->same_content &&
            !is_passing(buffer_bytes(item->key))) {
            return true;
        }
    }
    return false;
}

/* A secret that is not handed out may be lost, and new keys must not depend on it. */
static bool replaces_pending(const struct directory *directory, const Quadhsm__Request *message)
{
    const Quadhsm__UnlockPolicy *policy;

    if (message->op_case == QUADHSM__REQUEST__OP_BACKUP_SETTINGS) {
        return directory->recovery_custody != CUSTODY(HANDED_OUT) &&
               message->backup_settings->keep_case == QUADHSM__BACKUP_SETTINGS__KEEP__NOT_SET;
    }
    policy = message->unlock_policy;
    return directory->shares_custody != CUSTODY(HANDED_OUT) && policy->share_key.len > 0 &&
           policy->members != (directory->unlock_by_member
                                   ? QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_DENY
                                   : QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_ALLOW);
}

/* To lift the freeze, an officer needs a password and an administrator's client. The answer to a
 * theft must not wait either. */
static bool cannot_wait(const struct request *request)
{
    const Quadhsm__Request *message = request->message;
    const struct directory_client *client;

    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_PASSWORD_RESET:
    case QUADHSM__REQUEST__OP_GRACE_END:
    case QUADHSM__REQUEST__OP_EXPOSURE_ACKNOWLEDGE:
    case QUADHSM__REQUEST__OP_STOLEN_ADD:
    case QUADHSM__REQUEST__OP_STOLEN_FORGIVE:
    case QUADHSM__REQUEST__OP_SECRETS_HANDED_OUT:
        return true;
    case QUADHSM__REQUEST__OP_BACKUP_SETTINGS:
    case QUADHSM__REQUEST__OP_UNLOCK_POLICY:
        return replaces_pending(view_directory(request->node->view), message);
    case QUADHSM__REQUEST__OP_CLIENT_ENROLL:
        return message->client_enroll->admin;
    case QUADHSM__REQUEST__OP_CLIENT_REISSUE:
        client = directory_client_by_name(view_directory(request->node->view),
                                          message->client_reissue->name);
        return client != NULL && client->admin;
    default:
        return false;
    }
}

/* Logins need an issuer's new keys, and after a restore its refresher sends them again. */
static bool is_repeated(const struct request *request)
{
    return request != NULL && request->message->op_case == QUADHSM__REQUEST__OP_ISSUER_REFRESH;
}

uint64_t freeze_revision(const struct store *store)
{
    struct record_key key = record_key_freeze();
    struct store_record record;

    return store_get(store, record_key_bytes(&key), &record) ? record.mod_revision : 0;
}

QH_RESULT freeze_check(const struct store *store, const char **ret_detail)
{
    if (freeze_revision(store) == 0) {
        return QH_OK;
    }
    *ret_detail = detail_mark(DETAIL_REASON_FROZEN,
                              "the cluster is frozen, so the change was not made; keys stay "
                              "usable; try again after `quadhsm cluster freeze --off`");
    return QH_EREFUSED;
}

QH_RESULT freeze_gate(const struct request *request, const struct store *store,
                      struct change_list *list, const char **ret_detail)
{
    struct record_key key = record_key_freeze();
    struct store_record record;

    if (!is_lasting(list) || is_repeated(request)) {
        return QH_OK;
    }
    change_compare_unchanged(list, store, &key);
    if (request == NULL || !cannot_wait(request)) {
        return freeze_check(store, ret_detail);
    }
    if (store_get(store, record_key_bytes(&key), &record)) {
        change_put(list, record.key, record.value);
    }
    return QH_OK;
}
