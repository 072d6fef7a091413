/* Logs events of the membership, each once: a member is lost or reachable again, its disk stalls,
 * fails or recovers, and a node has joined, was removed or has replaced another one. Every node
 * with a vote does this for itself. */
#include "node/jobs/jobs.h"

#include <string.h>

#include "base/distance.h"
#include "base/log.h"
#include "hsm/restored.h"
#include "node/control/left_out.h"
#include "node/control/observe.h"

/* A broken connection is usually restored within this time. */
#define SETTLED_MS 3000u
#define SETTLED_ROUND_TRIPS 12u /* a new member gets its answer, starts and connects */

struct member {
    uint64_t id;
    char name[NODE_NAME_LENGTH_MAX + 1];
    bool joined, voter;
    bool reachable;          /* the state that was last logged */
    const struct news *disk; /* the trouble of its disk that was last logged, or NULL */
    uint64_t differs_ms;     /* since when the real state differs from @reachable, or 0 */
};

struct events {
    bool told_generation;
    bool known; /* @members is the membership as of the last check */
    unsigned count;
    struct member members[NODES_MAX];
    /* Names of nodes that were removed since this node started. The oldest is overwritten. */
    char removed[NODES_MAX][NODE_NAME_LENGTH_MAX + 1];
    unsigned removed_next;
};

/* ---- reachable or lost ---- */

/* What the log says when a member goes into a state, or comes out of it. */
struct news {
    enum log_level level;
    enum log_event event;
    const char *what;
    const char *advice; /* empty, or it begins with a semicolon */
};

static const struct news lost = {LOG_LEVEL_WARNING, LOG_EVENT_MEMBER_LOST,
                                 "a member does not answer",
                                 "; start that node, or see why it cannot be reached"};
static const struct news found = {LOG_LEVEL_INFO, LOG_EVENT_MEMBER_REACHABLE,
                                  "a member answers again", ""};
static const struct news stalled = {LOG_LEVEL_WARNING, LOG_EVENT_DISK_STALLED,
                                    "the disk of a member has stalled",
                                    "; check the disk of that node"};
static const struct news unwritable = {LOG_LEVEL_WARNING, LOG_EVENT_DISK_FULL,
                                       "a member cannot write to its disk",
                                       "; `quadhsm cluster status` names the cause"};
static const struct news works = {LOG_LEVEL_INFO, LOG_EVENT_DISK_RECOVERED,
                                  "the disk of a member works again", ""};

/* Returns false without memory. */
static bool tell_member(const struct job *job, const struct member *member, const struct news *news)
{
    MEMORY_SCOPED struct observation *observation = NULL;
    const struct outlook *outlook;

    if (observe_now(job->node, &observation) != QH_OK) {
        return false;
    }
    outlook = &observation->verdict.outlook;
    log_event(news->level, news->event,
              LOG_FIELDS(LOG_TEXT("peer", member->name), LOG_NUMBER("voters", outlook->voters),
                         LOG_NUMBER("answering", outlook->answering),
                         LOG_NUMBER("can_lose", outlook->spare)),
              "%s: peer=%s voters=%u answering=%u can_lose=%u%s", news->what, member->name,
              outlook->voters, outlook->answering, outlook->spare, news->advice);
    return true;
}

static void look_at_member(const struct job *job, const struct replica_status *status,
                           struct member *member)
{
    uint64_t now_ms = job->now_ms;

    /* A node that cannot write may have no connections for that reason. */
    if (replica_hears(control_replica(job->control), member->id) == member->reachable ||
        (member->reachable && status->disk.fault != DISK_FAULT_NONE)) {
        member->differs_ms = 0;
    } else if (member->differs_ms == 0) {
        member->differs_ms = now_ms;
    } else if (now_ms - member->differs_ms >=
                   distance_limit_ms(SETTLED_MS, SETTLED_ROUND_TRIPS, status->round_trip_ms) &&
               tell_member(job, member, member->reachable ? &lost : &found)) {
        member->differs_ms = 0;
        member->reachable = !member->reachable;
    }
}

/* ---- a disk that stalls or takes no writes ---- */

static void look_at_disk(const struct job *job, const struct replica_peer_status *peer,
                         struct member *member)
{
    const struct news *trouble = peer->condition.disk.fault != DISK_FAULT_NONE ? &unwritable
                                 : peer->condition.disk_wait_ms > 0            ? &stalled
                                                                               : NULL;

    if (peer->condition_known && replica_hears(control_replica(job->control), peer->id) &&
        trouble != member->disk && tell_member(job, member, trouble != NULL ? trouble : &works)) {
        member->disk = trouble;
    }
}

/* ---- joined, removed or replaced ---- */

static struct member *find_member(struct events *events, uint64_t id)
{
    for (unsigned i = 0; i < events->count; i++) {
        if (events->members[i].id == id) {
            return &events->members[i];
        }
    }
    return NULL;
}

/* Return true if a node with this name was removed, and forget the name. */
static bool take_removed(struct events *events, const char *name)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        if (strcmp(events->removed[i], name) == 0) {
            events->removed[i][0] = '\0';
            return true;
        }
    }
    return false;
}

static void tell_joined(struct events *events, const char *name)
{
    if (take_removed(events, name)) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_NODE_REPLACED, LOG_FIELDS(LOG_TEXT("peer", name)),
                  "a node was replaced: peer=%s", name);
    } else {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_NODE_JOINED, LOG_FIELDS(LOG_TEXT("peer", name)),
                  "a node joined: peer=%s", name);
    }
}

static void forget_removed(struct events *events, const struct replica_status *status)
{
    for (unsigned i = 0; i < events->count;) {
        struct member *member = &events->members[i];

        if (replica_status_peer(status, member->id) != NULL) {
            i++;
            continue;
        }
        log_event(LOG_LEVEL_INFO, LOG_EVENT_NODE_REMOVED,
                  LOG_FIELDS(LOG_TEXT("peer", member->name)), "a node was removed: peer=%s",
                  member->name);
        memcpy(events->removed[events->removed_next++ % NODES_MAX], member->name,
               sizeof member->name);
        *member = events->members[--events->count];
    }
}

static bool has_joined(const struct replica_peer_status *peer)
{
    return peer->voter || peer->standby;
}

static void look_at_role(struct events *events, struct member *member,
                         const struct replica_peer_status *peer)
{
    if (events->known && !member->joined) {
        tell_joined(events, member->name);
    } else if (events->known && peer->voter != member->voter) {
        log_info("a node has %s: peer=%s", peer->voter ? "got a vote" : "lost its vote",
                 member->name);
    }
    member->joined = true;
    member->voter = peer->voter;
}

/* The leader also adds the nodes that a recovery has left out, but they do not join. */
static void add_members(const struct job *job, const struct replica_status *status)
{
    struct events *events = job->state;

    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct replica_peer_status *peer = &status->peers[i];
        struct member *member = find_member(events, peer->id);

        if (peer->id == status->id ||
            (member == NULL && left_out_seems(job->control, peer->id, status->generation))) {
            continue;
        }
        if (member == NULL && events->count < NODES_MAX) {
            member = &events->members[events->count++];
            *member = (struct member){.id = peer->id, .reachable = true};
            memcpy(member->name, peer->name, sizeof member->name);
        }
        if (member != NULL && has_joined(peer)) {
            look_at_role(events, member, peer);
        }
    }
}

/* ---- recovered or restored ---- */

/* After a recovery or a restore, the cluster has only this node until others join. `quadhsm cluster
 * recover` adds 1 to the generation. `quadhsm backup restore` continues with a multiple of
 * RESTORED_GENERATIONS. */
static void tell_generation(const struct replica_status *status)
{
    unsigned long long generation = status->generation;
    bool restored = generation % RESTORED_GENERATIONS == 0;
    unsigned members = 0;

    for (unsigned i = 0; i < status->peer_count; i++) {
        members += has_joined(&status->peers[i]) ? 1u : 0u;
    }
    if (generation > 1 && members == 1) {
        log_event(LOG_LEVEL_WARNING,
                  restored ? LOG_EVENT_CLUSTER_RESTORED : LOG_EVENT_CLUSTER_RECOVERED,
                  LOG_FIELDS(LOG_NUMBER("generation", generation)),
                  "the cluster was %s and has only this node: generation=%llu; let other nodes "
                  "join before this one is also lost",
                  restored ? "restored from a backup" : "recovered", generation);
    }
}

/* ---- the job ---- */

static void run(struct job *job)
{
    struct events *events = job->state;
    struct replica_status status;
    const struct replica_peer_status *self;

    control_status(job->control, &status);
    self = replica_status_peer(&status, status.id);
    if (self == NULL || !has_joined(self)) { /* a joining node is still learning the membership */
        events->known = false;
        events->count = 0;
        return;
    }
    if (!events->told_generation) {
        events->told_generation = true;
        tell_generation(&status);
    }
    forget_removed(events, &status);
    add_members(job, &status);
    events->known = true;
    for (unsigned i = 0; i < events->count; i++) {
        const struct replica_peer_status *peer =
            replica_status_peer(&status, events->members[i].id);

        /* A replica that loses the voters would report all other replicas as lost. */
        if (peer != NULL && !peer->unlinked) {
            look_at_member(job, &status, &events->members[i]);
            look_at_disk(job, peer, &events->members[i]);
        }
    }
}

const struct job_type events_job = {
    .every_ms = 500, .state_size = sizeof(struct events), .run = run};
