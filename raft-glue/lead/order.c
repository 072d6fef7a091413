/* Sorts the members into classes. */
#include "raft-glue/lead/order.h"

static bool is_unable(const struct lead_member *member)
{
    return !member->heard || member->late || member->catching_up || member->isolated ||
           member->refuses || member->unwritable || member->ended;
}

enum lead_class lead_class(const struct lead_member *member)
{
    bool leads = member->leads;

    if (member->doubtful || (!leads && is_unable(member))) {
        return LEAD_UNABLE;
    }
    if (member->outlier) {
        return LEAD_OUTLIER;
    }
    if (member->witness || member->locked) {
        return LEAD_STAND_IN;
    }
    if (!leads && member->stalled) {
        return LEAD_STALLED;
    }
    if (member->leaving) {
        return LEAD_LEAVING;
    }
    if (member->drained || member->space >= DISK_SPACE_SHORT) {
        return LEAD_DRAINED;
    }
    return !leads && (member->held_back || member->space == DISK_SPACE_LOW) ? LEAD_SHAKY
                                                                            : LEAD_GOOD;
}

bool lead_comes_before(const struct lead_member *a, const struct lead_member *b)
{
    if (lead_class(a) != lead_class(b)) {
        return lead_class(a) < lead_class(b);
    }
    return a->region != b->region ? a->region < b->region : a < b;
}

bool lead_could_append(const struct lead_member *member)
{
    return !member->witness && !member->locked && !member->outlier && !member->doubtful;
}

bool lead_has_own_fault(const struct lead_member *member)
{
    return member->doubtful || member->stalled || member->refuses;
}

bool lead_stores(const struct lead_member *member)
{
    return member->heard && !lead_has_own_fault(member) && !member->late;
}

bool lead_may_take_over(const struct lead_member *member)
{
    return lead_class(member) <= LEAD_LEAVING;
}

bool lead_is_fit(const struct lead_member *member)
{
    struct lead_member as_data_node = *member;

    as_data_node.witness = false;
    as_data_node.leads = false;
    return lead_class(&as_data_node) <= LEAD_SHAKY && member->space == DISK_SPACE_ENOUGH &&
           !member->cut;
}
