/* The gate for changes that would break an invariant. */
#include "node/change/invariants_gate.h"

#include "base/explain.h"
#include "hsm/invariants.h"
#include "node/control/change_list_private.h"

QH_RESULT invariants_gate(const struct keyring *keyring, const struct store *store,
                          struct change_list *list, const char **ret_detail)
{
    struct txn_write writes[STORE_WRITES_MAX];
    struct invariants_compares compares;
    enum invariants_breach breach;
    unsigned count = 0;
    enum qh_err err;

    for (unsigned i = 0; i < list->count; i++) {
        const struct change_item *item = &list->items[i];

        if (item->step == CHANGE_COMPARE) {
            continue;
        }
        if (count == STORE_WRITES_MAX) {
            return explain_limit(NULL, "a change writes at most %u records: ask for less at once",
                                 STORE_WRITES_MAX);
        }
        writes[count++] =
            (struct txn_write){.kind = item->step == CHANGE_PUT ? TXN_PUT : TXN_DELETE,
                               .key = buffer_bytes(item->key),
                               .value = buffer_bytes(item->value)};
    }
    err = invariants_judge(keyring, store, writes, count, &compares, &breach);
    if (err == QH_EREFUSED) {
        *ret_detail = invariants_rule(breach)->refusal;
    }
    for (unsigned i = 0; err == QH_OK && i < compares.count; i++) {
        change_compare(list, compares.list[i].kind, record_key_bytes(&compares.list[i].key),
                       compares.list[i].argument);
    }
    return err;
}
