/* Judges the new starts of known peers. */
#include "raft-glue/base/rivals.h"

static struct rival *find_or_add(struct rivals *rivals, uint64_t nonce, uint64_t now_ms)
{
    struct rival *rival = &rivals->all[rivals->next];

    for (unsigned i = 0; i < NODES_MAX; i++) {
        if (rivals->all[i].nonce == nonce) {
            return &rivals->all[i];
        }
    }
    rivals->next = (rivals->next + 1) % NODES_MAX;
    *rival = (struct rival){.nonce = nonce, .search_ms = now_ms, .report_ms = now_ms};
    return rival;
}

enum rivals_verdict rivals_judge(struct rivals *rivals, uint64_t nonce,
                                 const struct rivals_incumbent *incumbent, uint64_t now_ms)
{
    struct rival *rival = find_or_add(rivals, nonce, now_ms);

    if (incumbent->heard && incumbent->report_ms >= rival->report_ms + RIVALS_REPORT_GAP_MS) {
        rival->report_ms = incumbent->report_ms;
        rival->reports++;
    }
    if (rival->reports >= RIVALS_REPORTS) {
        return RIVALS_DUPLICATE;
    }
    if (incumbent->displaced && !incumbent->heard) {
        return RIVALS_SUCCESSOR;
    }
    if (incumbent->connected) {
        rival->search_ms = now_ms;
        return RIVALS_UNDECIDED;
    }
    return incumbent->ended || now_ms >= rival->search_ms + RIVALS_SEARCH_MS ? RIVALS_SUCCESSOR
                                                                             : RIVALS_UNDECIDED;
}
