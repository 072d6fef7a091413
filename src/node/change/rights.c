/* Ties a change to its caller's rights. See rights.h. */
#include "node/change/rights.h"

#include <sodium.h>

#include "node/control/change_list_private.h"
#include "node/request/node.h"

#define RECORDS_MAX 4u /* the client, the partition, the user and the settings */

QH_RESULT rights_check(const struct request *request, const char **ret_detail)
{
    return request->authorize_again != NULL ? request->authorize_again(request, ret_detail) : QH_OK;
}

static size_t list_records(const struct request *request, struct record_key ret_keys[RECORDS_MAX])
{
    size_t count = 0;

    if (request->origin == REQUEST_FROM_CLIENT) {
        ret_keys[count++] = record_key_client(request->client);
    }
    if (request->has_partition) {
        ret_keys[count++] = record_key_partition(request->message->partition.data);
    }
    if (!sodium_is_zero(request->ticket.user, USER_ID_SIZE)) {
        ret_keys[count++] = record_key_user(request->ticket.user);
    }
    if (hsm_role_is_of_cluster(request->ticket.role)) {
        ret_keys[count++] = record_key_settings();
    }
    return count;
}

/* Returns false if the list lacks the compare, and has no room for it. */
static bool compare_once(struct change_list *list, const struct store *store,
                         const struct record_key *key)
{
    unsigned compares = 1; /* of txn_build_once() */

    for (unsigned i = 0; i < list->count; i++) {
        const struct change_item *item = &list->items[i];

        if (item->step != CHANGE_COMPARE) {
            continue;
        }
        if (item->kind == TXN_AT_REVISION &&
            bytes_compare(buffer_bytes(item->key), record_key_bytes(key)) == 0) {
            return true;
        }
        compares++;
    }
    if (compares >= STORE_COMPARES_MAX) {
        return false;
    }
    change_compare_unchanged(list, store, key);
    return true;
}

bool rights_compare(const struct request *request, struct change_list *list)
{
    struct record_key keys[RECORDS_MAX];
    size_t count = request->authorize_again != NULL ? list_records(request, keys) : 0;

    for (size_t i = 0; i < count; i++) {
        if (!compare_once(list, control_store(request->node->control), &keys[i])) {
            return false;
        }
    }
    return true;
}
