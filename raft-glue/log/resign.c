/* Decides whether another voter would be a better leader. */
#include "raft-glue/log/resign.h"

struct voters {
    unsigned all, sound, in_time; /* These include the leader. */
    unsigned unserved;            /* They are sound, but late, or their proposals do not arrive. */
};

void resign_init(struct resign *resign, struct failover *failover, const struct progress *progress,
                 struct resign_ops ops)
{
    *resign = (struct resign){.failover = failover, .progress = progress, .ops = ops};
}

/* A voter confirms nothing while it installs a snapshot, and the next leader would begin again. */
static bool is_in_time(const struct resign *resign, raft_id server)
{
    const struct failover *failover = resign->failover;
    uint64_t waited_ms = progress_waited_ms(resign->progress, server);

    return waited_ms < resign->progress->limit_ms ||
           (members_gets_snapshot(failover->raft, server) &&
            waited_ms < failover->raft->install_snapshot_timeout);
}

static bool is_served(const struct resign *resign, const struct raft_server *server)
{
    return server->id == resign->failover->raft->id ||
           (is_in_time(resign, server->id) && resign->ops.reaches_leader(resign->ops.data, server));
}

/* A voter that this leader serves is probably behind the same bad path. */
static bool is_no_better(void *data, const struct raft_server *server)
{
    const struct resign *resign = data;
    const struct failover_ops *ops = &resign->failover->ops;

    return is_served(resign, server) || ops->must_not_lead(ops->data, server);
}

static struct voters count_voters(const struct resign *resign)
{
    const struct raft *raft = resign->failover->raft;
    struct voters voters = {0};

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];

        if (server->role == RAFT_VOTER) {
            bool sound = resign->ops.is_sound(resign->ops.data, server);

            voters.all++;
            voters.sound += sound;
            voters.in_time += is_in_time(resign, server->id);
            voters.unserved += sound && !is_served(resign, server);
        }
    }
    return voters;
}

static uint64_t lasted_ms(const struct resign *resign, bool lasts, uint64_t before_ms)
{
    return lasts ? before_ms + resign->progress->step_ms : 0;
}

static enum resign_cause judge_leader(struct resign *resign)
{
    struct failover *failover = resign->failover;
    const struct raft *raft = failover->raft;
    const struct raft_server *self = members_find(raft, raft->id);
    bool judged =
        raft->state == RAFT_LEADER && self != NULL && resign->ops.is_sound(resign->ops.data, self);
    struct voters voters = judged ? count_voters(resign) : (struct voters){0};
    bool blamed =
        voters.all > 2 && voters.in_time <= voters.all / 2 && voters.sound > voters.all / 2;
    bool unreached = voters.unserved > voters.all / 2 && !progress_has_backlog(resign->progress);

    resign->blamed_ms = lasted_ms(resign, blamed, resign->blamed_ms);
    resign->unreached_ms = lasted_ms(resign, unreached, resign->unreached_ms);
    /* A voter that has just come back is still late, and gets an election time-out to answer. */
    if (resign->blamed_ms >= (uint64_t)raft->election_timeout << resign->count) {
        guard_step_down(failover->guard, 0);
        return raft->state != RAFT_LEADER ? RESIGN_NO_COMMITS : RESIGN_NONE;
    }
    if (resign->unreached_ms >= (uint64_t)resign->progress->limit_ms << resign->count) {
        raft_id heir = failover_heir(failover, is_no_better, resign);

        if (heir != 0 && failover_hand_over(failover, heir)) {
            resign->unreached_ms = 0;
            return RESIGN_NO_PROPOSALS;
        }
    }
    return RESIGN_NONE;
}

enum resign_cause resign_tick(struct resign *resign, bool leader_works, uint64_t now_ms)
{
    struct failover *failover = resign->failover;
    enum resign_cause cause = judge_leader(resign);

    resign->calm_ms = lasted_ms(
        resign, leader_works && cause == RESIGN_NONE && resign->unreached_ms == 0, resign->calm_ms);
    if (cause != RESIGN_NONE && resign->count < RESIGN_DOUBLINGS_MAX) {
        resign->count++;
    } else if (resign->calm_ms >= RESIGN_CALM_MS) {
        resign->count = 0;
    }
    if (cause != RESIGN_NONE || (resign->count > 0 && failover->guard->role.leader != 0)) {
        failover_hold_back(failover, now_ms + (uint64_t)RESIGN_HOLD_TIMEOUTS *
                                                  failover->raft->election_timeout);
    }
    return cause;
}
