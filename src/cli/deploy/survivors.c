/* Judges the survivors of a lost majority. See survivors.h. */
#include "cli/deploy/survivors.h"

#include <inttypes.h>
#include <string.h>

#include "cli/deploy/node_plan.h"

static bool is_kept(const struct deploy_survivors *survivors, unsigned index)
{
    return (survivors->kept & DEPLOY_HOST(index)) != 0;
}

static bool answers(const struct deploy_seen *seen)
{
    return deploy_seen_member(seen) && seen->state[0] != '\0';
}

static const json_t *find_node(const struct deploy_survivors *survivors, const char *name)
{
    return deploy_json_find(json_object_get(survivors->status, "nodes"), "node", name);
}

json_t *deploy_survivors_others(const struct deploy_survivors *survivors,
                                const struct deploy_config *config)
{
    const json_t *nodes = json_object_get(survivors->status, "nodes");
    JSON_SCOPED json_t *described = json_array();
    json_t *others = json_array();

    for (unsigned i = 0; i < config->host_count; i++) {
        (void)json_array_append_new(described, json_string(config->hosts[i].name));
        if (!is_kept(survivors, i)) {
            (void)json_array_append_new(others, json_string(config->hosts[i].name));
        }
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const char *name = cli_json_field_text(json_array_get(nodes, i), "node");

        if (!deploy_json_has(described, name)) {
            (void)json_array_append_new(others, json_string(name));
        }
    }
    return others;
}

/* ---- the best survivor ---- */

/* Does the deploy file unlock the node in another way, and can the node change to that now? */
static bool can_rekey(const struct deploy_seen *seen)
{
    return seen->edits.other_unlock && seen->edits.config != SEEN_CONFIG_FOREIGN &&
           strcmp(seen->state, "locked") != 0 && strcmp(seen->state, "starting") != 0;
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
        {strcmp(one->state, "drained") != 0, strcmp(other->state, "drained") != 0},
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
static unsigned find_best(const struct deploy_survivors *survivors,
                          const struct deploy_config *config)
{
    const struct deploy_seen *seen = survivors->seen;
    unsigned best = config->host_count;

    for (unsigned i = 0; i < config->host_count; i++) {
        if (is_kept(survivors, i) && has_keys(config, seen, i) &&
            (best == config->host_count || is_better(&seen[i], &seen[best]))) {
            best = i;
        }
    }
    return best;
}

/* ---- is the majority lost? ---- */

/* Does the cluster have a majority only because a recovery has left all other nodes out? */
static bool is_recovered(const struct deploy_survivors *survivors,
                         const struct deploy_config *config)
{
    JSON_SCOPED json_t *others = deploy_survivors_others(survivors, config);
    size_t left_out = 0;

    for (size_t i = 0; i < json_array_size(others); i++) {
        const json_t *node = find_node(survivors, json_string_value(json_array_get(others, i)));

        if (node != NULL && strcmp(cli_json_field_text(node, "state"), "left out") != 0) {
            return false;
        }
        left_out += node != NULL;
    }
    return left_out > 0 && deploy_has_quorum(survivors->status);
}

/* The file's roles count only if no node says who votes. */
static bool has_majority_on_disks(const struct deploy_survivors *survivors,
                                  const struct deploy_config *config, uint64_t generation)
{
    long long voters = cli_json_field(survivors->status, "voters"), described = 0, present = 0;

    for (unsigned i = 0; i < config->host_count; i++) {
        const json_t *node = find_node(survivors, config->hosts[i].name);
        bool votes = voters > 0 ? json_is_true(json_object_get(node, "voter"))
                                : node_kind_votes(config->hosts[i].kind);

        described += votes;
        present += votes && survivors->seen[i].generation == generation;
    }
    return present * 2 > (voters > 0 ? voters : described);
}

static void check_majority(const struct deploy_survivors *survivors, struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;

    if (deploy_has_quorum(survivors->status)) {
        CONFLICT(plan,
                 "the cluster has a majority, %lld of %lld voters: rebuild lost hosts with "
                 "`quadhsm deploy replace`",
                 cli_json_field(survivors->status, "voters_alive"),
                 cli_json_field(survivors->status, "voters"));
    }
    for (unsigned i = 0; plan->conflict_count == 0 && i < config->host_count; i++) {
        if (answers(&survivors->seen[i]) && !survivors->seen[i].alone) {
            CONFLICT(plan,
                     "%s hears a majority: unlock the nodes if they are locked, and see `quadhsm "
                     "deploy status`",
                     config->hosts[i].name);
        }
    }
}

/* The operator cannot confirm that a node is off while this command sees it run. */
static void check_others(const struct deploy_survivors *survivors, struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    JSON_SCOPED json_t *others = deploy_survivors_others(survivors, config);

    for (size_t i = 0; i < json_array_size(others); i++) {
        const char *name = json_string_value(json_array_get(others, i));
        const json_t *node = find_node(survivors, name);
        const char *state = cli_json_field_text(node, "state");
        bool runs = json_is_true(json_object_get(node, "connected")) || strcmp(state, "ready") == 0;

        for (unsigned k = 0; k < config->host_count; k++) {
            runs |= strcmp(config->hosts[k].name, name) == 0 &&
                    (answers(&survivors->seen[k]) || survivors->seen[k].silent);
        }
        if (runs && strcmp(state, "left out") != 0) {
            CONFLICT(plan, "%s still runs: stop it, or keep it too, for which ssh must reach it",
                     name);
        }
    }
}

/* All survivors must be of one cluster, and no host may have a later recovery of it. */
static void check_data(const struct deploy_survivors *survivors, unsigned best,
                       struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;

    for (unsigned i = 0; i < config->host_count; i++) {
        const struct deploy_seen *seen = &survivors->seen[i];
        const char *name = config->hosts[i].name;
        bool same_cluster =
            seen->origin == survivors->seen[best].origin &&
            (seen->cluster[0] == '\0' || strcmp(seen->cluster, config->cluster) == 0);

        if (is_kept(survivors, i) && seen->has_data &&
            (!same_cluster || (answers(seen) && strcmp(seen->node, name) != 0))) {
            CONFLICT(plan, "%s has the data of another node or cluster: correct the file", name);
        } else if (same_cluster && has_keys(config, survivors->seen, i) &&
                   seen->generation > survivors->seen[best].generation) {
            CONFLICT(
                plan,
                "%s was recovered or restored later than %s: keep that host, or move its data away",
                name, config->hosts[best].name);
        }
    }
}

/* ---- the steps ---- */

/* Only the logs of running nodes can be compared. */
static void plan_starts(const struct deploy_survivors *survivors, unsigned best,
                        struct deploy_plan *plan)
{
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        const struct deploy_seen *seen = &survivors->seen[i];
        const char *name = plan->config->hosts[i].name;

        if (!is_kept(survivors, i) || !has_keys(plan->config, survivors->seen, i) ||
            seen->generation < survivors->seen[best].generation) {
            continue;
        }
        if (seen->silent) {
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
static void plan_old_data(const struct deploy_survivors *survivors, struct deploy_plan *plan)
{
    check_majority(survivors, plan);
    check_others(survivors, plan);
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        if (is_kept(survivors, i) && survivors->seen[i].has_old_data &&
            node_kind_has_master_key(plan->config->hosts[i].kind)) {
            deploy_plan_add(plan, STEP_TAKE_BACK, i);
        }
    }
    if (plan->count == 0) {
        CONFLICT(plan, "ssh reaches no kept host that has keys: correct --keep. If all such hosts "
                       "are lost, run `quadhsm deploy restore`");
    }
}

bool deploy_survivors_need_shares(const struct deploy_seen *best, const struct deploy_plan *plan)
{
    return strcmp(best->survivor.unlock, "file") != 0 &&
           deploy_plan_hosts(plan, STEP_KEY_FILE) == 0 &&
           (deploy_plan_hosts(plan, STEP_RECOVER) | deploy_plan_hosts(plan, STEP_UNLOCK)) != 0;
}

/* An owner who has lost the shares writes a key file for the survivor into the deploy file. */
static void plan_recovery(const struct deploy_seen *seen, unsigned best, struct deploy_plan *plan)
{
    const struct deploy_host *host = &plan->config->hosts[best];

    if (host->unlock.method == CONFIG_UNLOCK_FILE && can_rekey(seen)) {
        deploy_plan_add(plan, STEP_KEY_FILE, best);
        NOTE(plan, "if the shares are lost, make new ones afterwards with `quadhsm cluster "
                   "unlock-shares --replace`");
    } else if (seen->survivor.key_lost) {
        CONFLICT(plan,
                 "%s would not start again, because its key file is missing or was changed: put "
                 "the file back. If it is lost, make a backup, and run `quadhsm node rekey` there",
                 host->name);
    } else if (strcmp(seen->survivor.unlock, "file") == 0 &&
               seen->edits.unlock.method != CONFIG_UNLOCK_FILE) {
        CONFLICT(plan,
                 "%s runs with a key file, but its node.yaml names none: put that section back",
                 host->name);
    }
    deploy_plan_add(plan, STEP_RECOVER, best);
    if (deploy_survivors_need_shares(seen, plan) && seen->survivor.shares[0] == '\0') {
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

static void note_logs(const struct deploy_survivors *survivors, unsigned best,
                      struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    const char *chosen = config->hosts[best].name, *serving = NULL;

    for (unsigned i = 0; i < config->host_count; i++) {
        const struct deploy_seen *seen = &survivors->seen[i];
        const char *name = config->hosts[i].name;

        if (is_kept(survivors, i) && seen->survivor.known) {
            NOTE(plan, "the log of %s ends with entry %" PRIu64 " of term %" PRIu64 "%s", name,
                 seen->survivor.last_index, seen->survivor.last_term,
                 seen->survivor.differs ? ", and its records are damaged" : "");
        }
        if (is_kept(survivors, i) && is_ahead(seen, &survivors->seen[best])) {
            NOTE(plan,
                 "%s has later changes than %s, which may be acknowledged ones. A RECOVERY LOSES "
                 "THEM, because it cannot use that log. Only the return of a majority keeps them",
                 name, chosen);
        }
        if (is_kept(survivors, i) && i != best && answers(seen) &&
            seen->kind == NODE_KIND_REPLICA) {
            NOTE(plan, "%s stays a replica: `quadhsm node promote %s` gives it a vote", name, name);
        }
        serving = i != best && is_kept(survivors, i) && deploy_seen_serves(seen) ? name : serving;
    }
    if (has_majority_on_disks(survivors, config, survivors->seen[best].generation)) {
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

unsigned deploy_survivors_plan(const struct deploy_survivors *survivors, struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    const struct deploy_seen *seen = survivors->seen;
    unsigned best = find_best(survivors, config);

    if (best == config->host_count) {
        plan_old_data(survivors, plan);
        return best;
    }
    check_data(survivors, best, plan);
    if (answers(&seen[best]) && seen[best].survivor.recovered) {
        if (!deploy_seen_serves(&seen[best]) && seen[best].survivor.known) {
            deploy_plan_add(plan, STEP_UNLOCK, best);
        }
        return best;
    }
    if (is_recovered(survivors, config)) {
        return best;
    }
    check_majority(survivors, plan);
    if (plan->conflict_count > 0) {
        return best;
    }
    check_others(survivors, plan);
    plan_starts(survivors, best, plan);
    if (plan->conflict_count > 0 || plan->count > 0) {
        return best;
    }
    plan_recovery(&seen[best], best, plan);
    for (unsigned i = 0; i < config->host_count; i++) {
        if (is_kept(survivors, i) && i != best) {
            deploy_node_plan_foresee(&seen[i], i, STEP_REPLACE, plan);
        }
    }
    note_logs(survivors, best, plan);
    return best;
}
