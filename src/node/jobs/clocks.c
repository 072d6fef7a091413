/* Compares the nodes' clocks. */
#include "node/jobs/clocks.h"

#include <inttypes.h>

#include "base/clocks.h"
#include "base/log.h"

#define INTERVAL_MS 1000u

static void tell_peer(struct control *control, const struct replica_peer_status *peer,
                      unsigned place)
{
    bool differs = peer->clock_known && !clocks_agree(peer->clock_ms);

    if (differs == control->clocks.differs[place] || (!differs && !peer->clock_known)) {
        return;
    }
    control->clocks.differs[place] = differs;
    if (differs) {
        log_event(LOG_LEVEL_WARNING, LOG_EVENT_CLOCK_APART,
                  LOG_FIELDS(LOG_TEXT("peer", peer->name), LOG_NUMBER("ahead_ms", peer->clock_ms)),
                  "the clocks of two nodes differ: that of %s is %" PRId64
                  " s %s this node's; set the "
                  "wrong one, for example with NTP",
                  peer->name, (peer->clock_ms < 0 ? -peer->clock_ms : peer->clock_ms) / 1000,
                  peer->clock_ms < 0 ? "behind" : "ahead of");
    } else {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_CLOCK_RIGHT, LOG_FIELDS(LOG_TEXT("peer", peer->name)),
                  "the clock of %s agrees with this node's again", peer->name);
    }
}

static void judge_own(struct control *control, int64_t error_ms)
{
    bool wrong = error_ms != 0;

    atomic_store(&control->node->clock_error_ms, error_ms);
    if (wrong != control->clocks.wrong) {
        control->clocks.wrong = wrong;
        if (wrong) {
            log_event(LOG_LEVEL_WARNING, LOG_EVENT_CLOCK_APART,
                      LOG_FIELDS(LOG_NUMBER("behind_ms", error_ms)),
                      "this node's clock is wrong by %" PRId64
                      " s: most other nodes agree on another "
                      "time, which is used for logins meanwhile; set it, for example with NTP",
                      error_ms / 1000);
        } else {
            log_event(LOG_LEVEL_INFO, LOG_EVENT_CLOCK_RIGHT, NULL,
                      "this node's clock is right again");
        }
    }
}

void control_clocks_tick(struct control *control, uint64_t now_ms)
{
    struct replica_status status;
    int64_t ahead[NODES_MAX];
    unsigned count = 0;

    if (now_ms < control->clocks.next_ms) {
        return;
    }
    control->clocks.next_ms = now_ms + INTERVAL_MS;
    replica_status(control->replica, &status);
    for (unsigned i = 0; i < status.peer_count; i++) {
        tell_peer(control, &status.peers[i], i);
        if (status.peers[i].clock_known) {
            ahead[count++] = status.peers[i].clock_ms;
        }
    }
    judge_own(control, clocks_error(ahead, count));
}
