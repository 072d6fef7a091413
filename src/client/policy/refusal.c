/* Tracks which nodes have refused a ticket. */
#include "client/policy/refusal.h"

#include <stdio.h>
#include <string.h>

bool refusal_is(enum qh_err err)
{
    return err == QH_ETICKET || err == QH_ECLOCK;
}

void refusal_note(struct refusal *refusal, const char *node, enum qh_err err)
{
    if (err == QH_ENOQUORUM || err == QH_ENOTLEADER || err == QH_EUNKNOWN) {
        refusal->accepted = true; /* nodes look at the ticket before they propose a change */
    }
    if (!refusal_is(err)) {
        return;
    }
    refusal->ended = refusal->ended || err == QH_ETICKET;
    if (refusal->node[0] == '\0') {
        (void)snprintf(refusal->node, sizeof refusal->node, "%s", node);
    } else if (strcmp(refusal->node, node) != 0) {
        refusal->twice = true;
    }
}

bool refusal_pending(const struct refusal *refusal)
{
    return refusal->ended && !refusal->accepted;
}

bool refusal_agreed(const struct refusal *refusal, enum qh_err err)
{
    return err == QH_ETICKET && refusal->twice && !refusal->accepted;
}

bool refusal_final(const struct refusal *refusal, bool sole)
{
    bool refused = refusal->node[0] != '\0' && !refusal->accepted;

    return refused && (refusal->ended || refusal->twice || sole);
}
