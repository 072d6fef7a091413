/* Plans a recovery: whether the majority is really lost, and which survivor becomes the cluster.
 *
 * The best survivor restarts as a cluster of its own, in a new generation. The other survivors
 * serve the applications until it is unlocked, because only an unlocked node can prove to them that
 * they are left out. They then join it anew, as `deploy replace` would let them. */
#include <inttypes.h>
#include <string.h>

#include "cli/deploy/plan.h"

static bool answers(const struct deploy_seen *seen)
{
    return deploy_seen_member(seen) && deploy_seen_answers(seen);
}

json_t *deploy_plan_others(const struct deploy_plan *plan)
{
    const struct facts *facts = &plan->world->cluster.facts;
    json_t *others = json_array();

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        deploy_names_set(others, plan->config->hosts[i].name, !DEPLOY_HAS(plan->kept, i));
    }
    for (unsigned i = 0; i < facts->node_count; i++) {
        if (deploy_world_index(plan->config, facts->nodes[i].name) == plan->config->host_count) {
            deploy_names_set(others, facts->nodes[i].name, true);
        }
    }
    return others;
}

static bool has_majority(const struct deploy_plan *plan)
{
    return 2 * plan->world->cluster.answering > plan->world->cluster.voters;
}

/* ---- the best survivor ---- */

/* Does the deploy file unlock the node in another way, and can the node change to that now? */
static bool can_rekey(const struct deploy_seen *seen)
{
    return seen->edits.other_unlock && seen->edits.config != SEEN_CONFIG_FOREIGN &&
           seen->state != HOST_LOCKED && seen->state != HOST_STARTING;
}

/* Raft's rule for the newer log, within the newest generation and among nodes with sound records.
 * Between equal logs, a node in maintenance loses, and so does the only one that serves clients. */
static bool is_better(const struct deploy_seen *one, const struct deploy_seen *other)
{
    const uint64_t ranks[][2] = {
        {one->generation, other->generation},
        {!one->survivor.differs, !other->survivor.differs},
        {one->survivor.last_term, other->survivor.last_term},
        {one->survivor.last_index, other->survivor.last_index},
        {!one->survivor.key_lost, !other->survivor.key_lost},
        {can_rekey(one), can_rekey(other)},
        {one->state != HOST_DRAINED, other->state != HOST_DRAINED},
        {!deploy_seen_serves(one), !deploy_seen_serves(other)},
        {node_kind_votes(one->kind), node_kind_votes(other->kind)},
    };

    for (size_t i = 0; i < sizeof ranks / sizeof ranks[0]; i++) {
        if (ranks[i][0] != ranks[i][1]) {
            return ranks[i][0] > ranks[i][1];
        }
    }
    return false;
}

/* A node that has not finished joining has the generation 0, and perhaps only a part of the keys.
 */
static bool has_keys(const struct deploy_config *config, const struct deploy_seen *seen,
                     unsigned index)
{
    return node_kind_has_master_key(config->hosts[index].kind) && seen[index].generation != 0;
}

/* Returns host_count if no kept host has keys. */
static unsigned find_best(const struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    const struct deploy_seen *seen = plan->world->nodes;
    unsigned best = config->host_count;

    for (unsigned i = 0; i < config->host_count; i++) {
        if (DEPLOY_HAS(plan->kept, i) && has_keys(config, seen, i) &&
            (best == config->host_count || is_better(&seen[i], &seen[best]))) {
            best = i;
        }
    }
    return best;
}

/* ---- is the majority lost? ---- */

/* Does the cluster have a majority only because a recovery has left all other nodes out? */
static bool is_recovered(const struct deploy_plan *plan)
{
    const struct facts *facts = &plan->world->cluster.facts;
    JSON_SCOPED json_t *others = deploy_plan_others(plan);
    bool any = false;

    for (unsigned i = 0; i < facts->node_count; i++) {
        if (deploy_names_has(others, facts->nodes[i].name) && !facts->nodes[i].left_out) {
            return false;
        }
        any |= facts->nodes[i].left_out;
    }
    return any && has_majority(plan);
}

/* The file's roles count only if no node says who votes. */
static bool has_majority_on_disks(const struct deploy_plan *plan, uint64_t generation)
{
    unsigned voters = plan->world->cluster.voters, described = 0, present = 0;

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        const struct facts_node *node = deploy_world_node(plan->world, i);
        bool votes =
            voters > 0 ? node != NULL && node->voter : node_kind_votes(plan->config->hosts[i].kind);

        described += votes;
        present += votes && plan->world->nodes[i].generation == generation;
    }
    return present * 2 > (voters > 0 ? voters : described);
}

/* The operator cannot confirm that a node is off while this command sees it run. */
static void check_others(struct deploy_plan *plan)
{
    const struct facts *facts = &plan->world->cluster.facts;
    JSON_SCOPED json_t *others = deploy_plan_others(plan);
    const char *name;

    for (size_t i = 0; (name = deploy_names_at(others, i)) != NULL; i++) {
        int at = facts_find(facts, name);
        unsigned index = deploy_world_index(plan->config, name);
        bool runs =
            (at >= 0 && (facts->nodes[at].connected || facts->nodes[at].state == FACTS_READY)) ||
            (index < plan->config->host_count && (answers(&plan->world->nodes[index]) ||
                                                  plan->world->nodes[index].state == HOST_SILENT));

        if (runs && (at < 0 || !facts->nodes[at].left_out)) {
            CONFLICT(plan, "%s still runs: stop it, or keep it too, for which ssh must reach it",
                     name);
        }
    }
}

static void check_majority(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;

    if (has_majority(plan)) {
        CONFLICT(plan,
                 "the cluster has a majority, %u of %u voters: rebuild lost hosts with `quadhsm "
                 "deploy replace FILE HOST`",
                 plan->world->cluster.answering, plan->world->cluster.voters);
    }
    for (unsigned i = 0; plan->conflicts.count == 0 && i < config->host_count; i++) {
        if (answers(&plan->world->nodes[i]) && !plan->world->nodes[i].alone) {
            CONFLICT(plan,
                     "%s hears a majority: unlock the nodes if they are locked, and see `quadhsm "
                     "deploy status FILE`",
                     config->hosts[i].name);
        }
    }
}

/* All survivors must be of one cluster, and no host may have a later recovery of it. */
static void check_data(struct deploy_plan *plan, unsigned best)
{
    const struct deploy_config *config = plan->config;

    for (unsigned i = 0; i < config->host_count; i++) {
        const struct deploy_seen *seen = &plan->world->nodes[i];
        const char *name = config->hosts[i].name;
        bool same_cluster =
            seen->origin == plan->world->nodes[best].origin &&
            (seen->cluster[0] == '\0' || strcmp(seen->cluster, config->cluster) == 0);

        if (DEPLOY_HAS(plan->kept, i) && seen->has_data &&
            (!same_cluster || (answers(seen) && strcmp(seen->node, name) != 0))) {
            CONFLICT(plan, "%s has the data of another node or cluster: correct the file", name);
        } else if (same_cluster && has_keys(config, plan->world->nodes, i) &&
                   seen->generation > plan->world->nodes[best].generation) {
            CONFLICT(
                plan,
                "%s was recovered or restored later than %s: keep that host, or move its data away",
                name, config->hosts[best].name);
        }
    }
}

/* ---- the steps ---- */

/* Only the logs of running nodes can be compared. */
static void plan_starts(struct deploy_plan *plan, unsigned best)
{
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        const struct deploy_seen *seen = &plan->world->nodes[i];
        const char *name = plan->config->hosts[i].name;

        if (!DEPLOY_HAS(plan->kept, i) || !has_keys(plan->config, plan->world->nodes, i) ||
            seen->generation < plan->world->nodes[best].generation) {
            continue;
        }
        if (seen->state == HOST_SILENT) {
            CONFLICT(plan, "%s runs, but `quadhsm node status` there fails: mend that", name);
        } else if (!answers(seen)) {
            deploy_plan_add(plan, STEP_START_OLD, i);
        } else if (!seen->survivor.known) {
            CONFLICT(plan,
                     "%s runs a build that cannot say whether it would be unlocked again: follow "
                     "the steps by hand in disasters.md",
                     name);
        }
    }
}

/* The recovered node may be lost before the other survivors have joined it. Their old data is then
 * the best that is left. */
static void plan_old_data(struct deploy_plan *plan)
{
    check_majority(plan);
    check_others(plan);
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        if (DEPLOY_HAS(plan->kept, i) && plan->world->nodes[i].has_old_data &&
            node_kind_has_master_key(plan->config->hosts[i].kind)) {
            deploy_plan_add(plan, STEP_TAKE_BACK, i);
        }
    }
    if (plan->count == 0) {
        CONFLICT(plan, "ssh reaches no kept host that has keys: correct --keep. If all such hosts "
                       "are lost, run `quadhsm deploy restore FILE`");
    }
}

bool deploy_plan_needs_shares(const struct deploy_plan *plan)
{
    return (deploy_plan_has(plan, STEP_RECOVER) || deploy_plan_has(plan, STEP_UNLOCK)) &&
           !deploy_plan_has(plan, STEP_KEY_FILE) &&
           !plan->world->nodes[plan->first].survivor.has_key_file;
}

/* An owner who has lost the shares writes a key file for the survivor into the deploy file. */
static void plan_recovery(const struct deploy_seen *seen, unsigned best, struct deploy_plan *plan)
{
    const struct deploy_host *host = &plan->config->hosts[best];

    if (host->unlock.method == CONFIG_UNLOCK_FILE && can_rekey(seen)) {
        deploy_plan_add(plan, STEP_KEY_FILE, best);
        NOTE(plan, "if the shares are lost, make new ones afterwards with `quadhsm cluster "
                   "unlock-shares --replace --need M --of N --out DIR`");
    } else if (seen->survivor.key_lost) {
        CONFLICT(plan,
                 "%s would not start again, because its key file is missing or was changed: put "
                 "the file back. If it is lost, make a backup, and run `quadhsm node rekey` there",
                 host->name);
    } else if (seen->survivor.has_key_file && seen->edits.unlock.method != CONFIG_UNLOCK_FILE) {
        CONFLICT(plan,
                 "%s runs with a key file, but its node.yaml names none: put that section back",
                 host->name);
    }
    deploy_plan_add(plan, STEP_RECOVER, best);
    if (deploy_plan_needs_shares(plan) && seen->survivor.shares[0] == '\0') {
        CONFLICT(plan,
                 "%s would stay locked, because the cluster has no shares: follow the steps by "
                 "hand in disasters.md",
                 host->name);
    }
}

/* Only a witness, or a node with damaged records, can be ahead of the best survivor. */
static bool is_ahead(const struct deploy_seen *seen, const struct deploy_seen *best)
{
    const struct deploy_survivor *log = &seen->survivor, *chosen = &best->survivor;

    return seen->generation == best->generation &&
           (log->last_term != chosen->last_term ? log->last_term > chosen->last_term
                                                : log->last_index > chosen->last_index);
}

static void note_logs(struct deploy_plan *plan, unsigned best)
{
    const struct deploy_config *config = plan->config;
    const char *chosen = config->hosts[best].name, *serving = NULL, *doubtful = NULL;

    for (unsigned i = 0; i < config->host_count; i++) {
        const struct deploy_seen *seen = &plan->world->nodes[i];
        const char *name = config->hosts[i].name;

        if (DEPLOY_HAS(plan->kept, i) && seen->survivor.known) {
            NOTE(plan, "the log of %s ends with entry %" PRIu64 " of term %" PRIu64 "%s", name,
                 seen->survivor.last_index, seen->survivor.last_term,
                 seen->survivor.differs ? ", and its records are damaged" : "");
        }
        if (DEPLOY_HAS(plan->kept, i) && is_ahead(seen, &plan->world->nodes[best])) {
            NOTE(plan,
                 "%s has later changes than %s, which may be acknowledged ones. A RECOVERY LOSES "
                 "THEM, because it cannot use that log. Only the return of a majority keeps them",
                 name, chosen);
        }
        if (DEPLOY_HAS(plan->kept, i) && i != best && answers(seen) &&
            seen->kind == NODE_KIND_REPLICA) {
            NOTE(plan, "%s stays a replica: `quadhsm node promote %s` gives it a vote", name, name);
        }
        serving =
            i != best && DEPLOY_HAS(plan->kept, i) && deploy_seen_serves(seen) ? name : serving;
        doubtful = deploy_world_is_doubtful(plan->world, i) ? name : doubtful;
    }
    if (doubtful != NULL) {
        NOTE(plan, "%s is doubtful: recover only if `quadhsm status` advises that", doubtful);
    } else if (has_majority_on_disks(plan, plan->world->nodes[best].generation)) {
        NOTE(plan, "the hosts that ssh reaches have the data of a majority. If their nodes can "
                   "start and reach each other, let them, and do not recover");
    }
    if (serving != NULL) {
        NOTE(plan,
             "%s keeps serving while %s restarts, except partitions that are past their "
             "max-staleness",
             serving, chosen);
    } else {
        NOTE(plan,
             "applications can use no key while %s restarts, because no other survivor serves them",
             chosen);
    }
}

/* Starting a survivor needs no consent, because it loses nothing. */
bool deploy_plan_survivors(struct deploy_plan *plan)
{
    unsigned best = find_best(plan);
    const struct deploy_seen *seen =
        &plan->world->nodes[best < plan->config->host_count ? best : 0];

    if (plan->goal->recovered && has_majority(plan)) {
        return true;
    }
    if (best == plan->config->host_count) {
        plan_old_data(plan);
        plan->unasked = true;
        return false;
    }
    plan->first = best;
    check_data(plan, best);
    if (answers(seen) && seen->survivor.recovered && !deploy_seen_serves(seen) &&
        seen->survivor.known && !plan->goal->recovered) {
        deploy_plan_add(plan, STEP_UNLOCK, best);
    }
    if (plan->goal->recovered || (answers(seen) && seen->survivor.recovered) ||
        is_recovered(plan)) {
        return true;
    }
    check_majority(plan);
    if (plan->conflicts.count == 0) {
        check_others(plan);
        plan_starts(plan, best);
    }
    plan->unasked = plan->count > 0;
    if (plan->conflicts.count == 0 && plan->count == 0) {
        plan_recovery(seen, best, plan);
        note_logs(plan, best);
    }
    return false;
}

void deploy_plan_recover(struct deploy_plan *plan)
{
    uint64_t named = deploy_world_nodes(plan->config, plan->goal->names, true);
    bool recovered;

    plan->kept = named & deploy_world_select(plan->world, deploy_seen_reached);
    if (plan->kept == 0) {
        (void)deploy_plan_check_reached(plan, named);
        return;
    }
    recovered = deploy_plan_survivors(plan);
    if (plan->unasked || plan->conflicts.count > 0) {
        return;
    }
    if (recovered && plan->count == 0 && !plan->world->local.has_client) {
        deploy_plan_refuse(plan, EXIT_FAILED,
                           "run this again with the --config of an administrator. If all are lost, "
                           "enroll one at the recovered node, as disasters.md says",
                           "the cluster is recovered, but no node can join without an "
                           "administrator's client.yaml");
    } else if (recovered && plan->count == 0 && plan->world->cluster.quorum) {
        deploy_plan_rebuild(plan, plan->kept, 0);
    } else {
        plan->partial = true;
        plan->absent = ~DEPLOY_HOST(plan->first);
        deploy_plan_foresee_joins(plan, plan->kept & plan->absent, STEP_REPLACE);
    }
}
