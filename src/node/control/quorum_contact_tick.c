/* Keeps the time of this node's last contact with a majority. */
#include "node/control/quorum_contact_tick.h"

#include "base/clock.h"
#include "node/control/control_private.h"
#include "node/control/wait.h"
#include "node/disk/quorum_contact.h"

struct contact_state {
    struct quorum_contact contact;
    uint64_t barrier; /* number of the barrier that confirms the contact */
};

/* A witness has no keys to use, and nothing can be stale before the first records exist. */
static bool needs_no_contact(const struct control *control)
{
    return !node_kind_serves(control->node->config->kind) || control->founding;
}

void quorum_contact_started(struct control *control)
{
    struct contact_state *state = job_state(control, &quorum_contact_job);
    const struct node_config *config = control->node->config;
    char boot[QUORUM_CONTACT_BOOT_ROOM];

    if (!node_kind_serves(config->kind)) {
        return;
    }
    quorum_contact_read_boot(boot);
    quorum_contact_open(&state->contact, config->data, boot, QUORUM_CONTACT_GAP_MS,
                        clock_boottime_ms());
    state->contact.loop = control->loop;
    atomic_store(&control->node->quorum_contact_ms, state->contact.at_ms);
}

static void run(struct job *job)
{
    struct contact_state *state = job->state;
    struct control *control = job->control;
    struct replica_status status;
    uint64_t now_ms = clock_boottime_ms();

    if (needs_no_contact(control)) {
        return;
    }
    control_own_status(control, &status);
    /* A withdrawn node applies nothing, so only a sole voter still has all that is committed. It
     * can store no barrier, and needs none. */
    if (status.withdrawn && control_is_sole_voter(control)) {
        state->barrier = 0;
        (void)quorum_contact_interrupted(&state->contact, now_ms, status.leader);
    } else if (status.withdrawn) {
        status.leader = 0;
    }
    if (quorum_contact_interrupted(&state->contact, now_ms, status.leader) && status.leader != 0) {
        state->barrier = control_wait_begin_barrier(control);
    }
    if (status.leader != 0 && control_wait_barrier_done(control, state->barrier)) {
        uint64_t doubt_ms = replica_leader_doubt_ms(control->replica);
        uint64_t sure_ms = now_ms > doubt_ms ? now_ms - doubt_ms : 0;
        uint64_t told = replica_lag(control->replica).leader_commit;

        /* Behind a slow link, the leader has committed entries that are not in this log yet. */
        quorum_contact_follow(&state->contact, sure_ms,
                              told > status.last_index ? told : status.last_index,
                              status.applied_index);
        atomic_store(&control->node->quorum_contact_ms, state->contact.at_ms);
    }
}

const struct job_type quorum_contact_job = {.state_size = sizeof(struct contact_state), .run = run};
