/* Counts what each caller holds of a resource. See share.h. */
#include "gateway/core/share.h"

#include <stdlib.h>

#include "base/assert.h"

struct share_holder {
    struct share_holder *next;
    uint64_t caller, held;
};

static struct share_holder **place_of(struct share *share, uint64_t caller)
{
    struct share_holder **place = &share->buckets[caller % SHARE_BUCKETS];

    while (*place != NULL && (*place)->caller != caller) {
        place = &(*place)->next;
    }
    return place;
}

uint64_t share_held(struct share *share, uint64_t caller)
{
    const struct share_holder *holder = *place_of(share, caller);

    return holder != NULL ? holder->held : 0;
}

QH_RESULT share_take(struct share *share, uint64_t caller, uint64_t amount)
{
    struct share_holder **place = place_of(share, caller);
    uint64_t held = *place != NULL ? (*place)->held : 0;

    if (amount == 0) {
        return QH_OK;
    }
    if (share->used + amount + held + amount > share->capacity) {
        return QH_EBUSY;
    }
    if (*place == NULL && (*place = calloc(1, sizeof **place)) == NULL) {
        return QH_ENOMEM;
    }
    (*place)->caller = caller;
    (*place)->held += amount;
    share->used += amount;
    return QH_OK;
}

void share_give(struct share *share, uint64_t caller, uint64_t amount)
{
    struct share_holder **place = place_of(share, caller);
    struct share_holder *holder = *place;

    if (amount == 0) {
        return;
    }
    QH_ASSERT(holder != NULL);
    QH_ASSERT(holder->held >= amount);
    share->used -= amount;
    holder->held -= amount;
    if (holder->held == 0) {
        *place = holder->next;
        free(holder);
    }
}
