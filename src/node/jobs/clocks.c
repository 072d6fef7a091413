/* Compares the nodes' clocks. The lifetimes of logins and tokens are judged by the time that most
 * nodes agree on, so that a single wrong clock ends nothing too early or too late. With only two
 * clocks there is no way to tell which one is right, so each node uses its own, and the difference
 * is reported.
 *
 * Thread: control, except node_unix_ms(). */
#include "node/jobs/jobs.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/clocks.h"
#include "base/log.h"
#include "node/control/shared_time.h"

/* The time is also not shared for a moment after a step or a start. */
#define PAUSE_TOLD_RUNS 10u

struct clocks {              /* as last logged */
    bool differs[NODES_MAX]; /* by the peer's index in the membership */
    bool wrong;              /* this node's own clock */
    unsigned paused_runs;    /* in a row, in which this node led without a shared time */
    int64_t booted_ms;       /* the wall clock minus the monotonic one, which a step changes */
};

static void tell_peer(struct clocks *clocks, const struct replica_peer_status *peer, unsigned place)
{
    bool differs = peer->clock_known && !clocks_agree(peer->clock_ms);

    if (differs == clocks->differs[place] || (!differs && !peer->clock_known)) {
        return;
    }
    clocks->differs[place] = differs;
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

static void judge_own(struct clocks *clocks, struct node *node, int64_t error_ms)
{
    bool wrong = error_ms != 0;

    atomic_store(&node->clock_error_ms, error_ms);
    if (wrong != clocks->wrong) {
        clocks->wrong = wrong;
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

static void tell_pause(struct clocks *clocks, const struct job *job)
{
    uint64_t unix_ms;

    if (!control_is_leader(job->control) || shared_time_now(job->node, &unix_ms)) {
        clocks->paused_runs = 0;
    } else if (++clocks->paused_runs == PAUSE_TOLD_RUNS) {
        log_warning("most voters share no time with this leader, so nothing expires and no key is "
                    "rotated on schedule: set their clocks, for example with NTP");
    }
}

static void run(struct job *job)
{
    int64_t ahead[NODES_MAX];
    unsigned count = 0, agreeing = 0; /* both with this node */
    struct clocks *clocks = job->state;
    int64_t booted_ms = (int64_t)(clock_unix_ms() - clock_monotonic_ms());
    struct replica_status status;

    control_status(job->control, &status);
    for (unsigned i = 0; i < status.peer_count; i++) {
        tell_peer(clocks, &status.peers[i], i);
        if (status.peers[i].clock_known) {
            ahead[count++] = status.peers[i].clock_ms;
            agreeing += clocks_agree(status.peers[i].clock_ms) ? 1 : 0;
        }
    }
    /* A node that is cut off keeps its correction until its clock is set, or a peer agrees. */
    if (count > 2 || agreeing > 1 || !clocks_agree(booted_ms - clocks->booted_ms)) {
        judge_own(clocks, job->node, clocks_error(ahead, count));
        clocks->booted_ms = booted_ms;
    }
    tell_pause(clocks, job);
}

const struct job_type clocks_job = {
    .every_ms = 1000, .state_size = sizeof(struct clocks), .run = run};
