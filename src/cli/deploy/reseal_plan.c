/* Plans `reseal`.
 *
 *   majority -> remove the stolen -> second node -> freeze -> last backup -> reseal it
 *            -> wipe one node, and restore there -> trust it -> move the others -> thaw -> clients
 *
 * The new authority in the job tells the resealed hosts from the others. Until one of them exists,
 * any machine can begin again at the last backup. Afterwards, any can go on without a file. */
#include <string.h>

#include "cli/deploy/plan.h"

#define REPEAT_S 86400u /* For this long after its end, the same reseal is a mere repetition. */

static uint64_t reached(const struct deploy_plan *plan)
{
    return plan->rebuilt & deploy_world_select(plan->world, deploy_seen_reached);
}

static uint64_t serving(const struct deploy_plan *plan, uint64_t generation)
{
    uint64_t hosts = deploy_world_select(plan->world, deploy_seen_serves);

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        hosts &= plan->world->nodes[i].generation >= generation ? UINT64_MAX : ~DEPLOY_HOST(i);
    }
    return hosts;
}

/* Officers may have forgiven a host that an earlier run has named by mistake. */
static bool is_named(const struct deploy_plan *plan, const char *name)
{
    const struct stolen_host *host = stolen_named(&plan->world->stolen, name, false);

    return deploy_names_has(plan->goal->names, name) ||
           (plan->continues && deploy_names_has(plan->world->job.hosts, name) &&
            (host == NULL || !host->forgiven));
}

static bool is_stolen(const struct deploy_plan *plan, const char *name)
{
    const struct stolen_host *host = stolen_named(&plan->world->stolen, name, false);

    return host != NULL && !host->forgiven;
}

bool deploy_plan_covers(const struct deploy_plan *plan)
{
    const struct deploy_job *job = &plan->world->job;
    const struct deploy_goal *goal = plan->goal;

    return deploy_names_cover(job->revoked, goal->revoked) &&
           deploy_names_cover(job->hosts, goal->names) &&
           (goal->source == NULL || job->earlier != 0) && (!goal->theft || job->theft != 0);
}

/* The list knows only when a theft was recorded. A reseal after a theft covers each host that has
 * not got its master key. */
const char *deploy_plan_later_theft(const struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;
    const struct deploy_job *job = &world->job;

    for (const struct stolen_host *host = world->stolen.hosts;
         job->kind == DEPLOY_RESEAL && host < world->stolen.hosts + world->stolen.count; host++) {
        bool meanwhile = host->since_unix_s > job->began_unix_s &&
                         (job->ended_unix_s == 0 || host->since_unix_s <= job->ended_unix_s);
        bool has_key = deploy_names_has(job->done, host->name) ||
                       facts_find(&world->cluster.facts, host->name) >= 0;

        if (!host->gateway && !host->forgiven && meanwhile && (job->theft == 0 || has_key)) {
            return host->name;
        }
    }
    return NULL;
}

/* ---- checks before the first wipe ---- */

/* The node gets its configuration from the file, so the file must have all of it. */
static void check_configuration(const char *name, const struct deploy_edits *edits,
                                struct deploy_plan *plan)
{
    if (edits->config == SEEN_CONFIG_FOREIGN) {
        CONFLICT(plan,
                 "%s: its configuration was edited by hand; `quadhsm deploy plan FILE` says how to "
                 "adopt it. Or reseal by hand",
                 name);
    } else if (edits->keeps_unlock || edits->kept.list[0] != '\0') {
        CONFLICT(plan, "%s: has settings that the file leaves out (%s); write them in the file",
                 name, edits->keeps_unlock ? "unlock:" : edits->kept.list);
    } else if (edits->config == SEEN_CONFIG_OLD || edits->other_unlock) {
        NOTE(plan, "%s has another configuration than the file, and gets that of the file", name);
    }
    if (text_begins(text_bytes(edits->unlock.file), "/run/")) {
        NOTE(plan,
             "%s keeps the key %s, which its system provides: replace it with `quadhsm node rekey`",
             name, edits->unlock.file);
    }
}

static void check_data(struct deploy_plan *plan, unsigned index)
{
    const struct deploy_seen *seen = &plan->world->nodes[index],
                             *old = &plan->world->nodes[plan->first];
    const char *name = plan->config->hosts[index].name;
    bool checked = plan->continues && deploy_names_has(plan->world->job.checked, name);

    if (seen->generation != 0 &&
        (seen->origin != old->origin || (seen->node[0] != '\0' && strcmp(seen->node, name) != 0))) {
        CONFLICT(plan, "%s: has the data of another node or cluster; correct the file", name);
    } else if (seen->generation > old->generation) {
        CONFLICT(plan,
                 "%s: was recovered or restored later than the nodes that answer; see `quadhsm "
                 "deploy status FILE`",
                 name);
    } else if (!checked && seen->generation != 0 && seen->generation < old->generation) {
        CONFLICT(plan,
                 "%s: it was left out by a recovery or restore, and may have keys that the cluster "
                 "lacks; %s `quadhsm deploy replace FILE HOST` for it",
                 name,
                 !plan->continues ? "first run"
                 : plan->world->job.stage < STAGE_RESTORED
                     ? "end the reseal with --abort, and run"
                     : "take it out of the file until the reseal has ended, and then run");
    } else if (!checked && seen->has_old_data) {
        CONFLICT(plan,
                 "%s: its data that was set aside may have keys that the cluster lacks; read "
                 "/var/lib/quadhsm/set-aside-*/report.txt there, and shred the folder",
                 name);
    } else if (seen->has_old_data && deploy_seen_member(seen)) {
        NOTE(plan, "%s also loses the data that was set aside", name);
    }
}

/* The restored node moves to its newest format at once, and then refuses older builds. */
static void check_build(struct deploy_plan *plan, unsigned index)
{
    const struct facts_node *node = deploy_world_node(plan->world, index);

    for (unsigned i = 0; node != NULL && node->format != 0 && i < plan->config->host_count; i++) {
        const struct facts_node *other = deploy_world_node(plan->world, i);

        if (other != NULL && other->format > node->format && !deploy_builds_installs(plan, index)) {
            CONFLICT(plan,
                     "%s: runs an older build than %s, and could not join again; first run "
                     "`quadhsm deploy upgrade FILE`, or name the newer packages with --packages",
                     node->name, other->name);
            return;
        }
    }
}

static bool is_in_maintenance(const struct deploy_plan *plan, unsigned index)
{
    return plan->world->nodes[index].state == HOST_DRAINED &&
           !deploy_world_own_drain(plan->world, index);
}

static void check_hosts(struct deploy_plan *plan)
{
    const struct facts *facts = &plan->world->cluster.facts;

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        const struct deploy_seen *seen = &plan->world->nodes[i];
        const char *name = plan->config->hosts[i].name;

        if (!DEPLOY_HAS(plan->rebuilt, i)) {
            NOTE(plan, "%s was removed, and does not join again", name);
        } else if (!deploy_seen_reached(seen)) {
            NOTE(plan,
                 "ssh does not reach %s, which keeps the old master key until you run this again. "
                 "If it is stolen, name it with --stolen",
                 name);
        } else if (deploy_seen_answers(seen) && !seen->can_freeze) {
            CONFLICT(plan,
                     "%s: runs a build that cannot be resealed; first run `quadhsm deploy upgrade "
                     "FILE`%s",
                     name,
                     plan->goal->theft ? ", while a firewall keeps you from the stolen machine"
                                       : "");
        } else {
            check_configuration(name, &seen->edits, plan);
            check_data(plan, i);
            check_build(plan, i);
        }
        if (is_in_maintenance(plan, i)) {
            NOTE(plan, "the drain of %s ends when it is wiped: drain it again afterwards", name);
        }
    }
    for (const struct facts_node *node = facts->nodes; node < facts->nodes + facts->node_count;
         node++) {
        if (is_stolen(plan, node->name) && !is_named(plan, node->name)) {
            CONFLICT(plan, "%s: is known as stolen; name it with --stolen", node->name);
        } else if (is_stolen(plan, node->name) ||
                   deploy_world_index(plan->config, node->name) < plan->config->host_count) {
            continue;
        } else if (node->connected) {
            CONFLICT(plan,
                     "%s: would go on serving with the old master key; add it to the file, or "
                     "remove the node",
                     node->name);
        } else {
            NOTE(plan, "the file lacks the node %s, which never works again: wipe it yourself",
                 node->name);
        }
    }
}

/* A planned reseal flags no key and ends no login. check_hosts() judges the thefts of members. */
static void check_earlier_thefts(struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;
    const char *uncovered = world->job.stage >= STAGE_THAWED ? deploy_plan_later_theft(plan) : NULL;

    if (plan->goal->theft || (plan->continues && world->job.theft != 0)) {
        return;
    }
    for (const struct stolen_host *host = world->stolen.hosts;
         host < world->stolen.hosts + world->stolen.count; host++) {
        if (host->gateway || host->forgiven || facts_find(&world->cluster.facts, host->name) >= 0) {
            continue;
        }
        if (world->cluster.facts.master_key.reseals == 0 || host->name == uncovered) {
            CONFLICT(plan, "%s was stolen with the present master key: give --exposed", host->name);
        } else {
            NOTE(plan, "%s is known as stolen: give --exposed, unless a reseal followed the theft",
                 host->name);
        }
    }
}

/* A colleague gets the options of the job, as far as it can hold them. */
static void check_options(struct deploy_plan *plan)
{
    const struct deploy_job *job = &plan->world->job;

    if (plan->continues && ((job->earlier != 0 && plan->goal->source == NULL) ||
                            (job->own_authority != 0 && !plan->goal->own_authority))) {
        CONFLICT(plan,
                 "the unfinished reseal has %s: give that again, or first end it with --abort",
                 job->earlier != 0 && plan->goal->source == NULL ? "--backup" : "--ca-cert");
    }
    if (plan->goal->members != MEMBERS_UNKNOWN) {
        plan->members = plan->goal->members;
    } else if (plan->continues && job->denies_members != 0) {
        plan->members = MEMBERS_DENIED;
    } else if ((deploy_wants_members(plan->config) || plan->goal->source != NULL) &&
               plan->world->cluster.quorum && deploy_plan_knows(plan, NEED_UNLOCKING)) {
        plan->members = plan->world->cluster.unlocking.members ? MEMBERS_UNKNOWN : MEMBERS_DENIED;
    }
}

/* ---- the old cluster ---- */

/* Only --stolen says that a node is gone for good. Any other node may be a part of a majority that
 * this machine does not see. */
static bool only_stolen_are_missing(const struct deploy_plan *plan)
{
    const struct facts *facts = &plan->world->cluster.facts;
    unsigned votes = 0;

    for (const struct facts_node *node = facts->nodes; node < facts->nodes + facts->node_count;
         node++) {
        unsigned index = deploy_world_index(plan->config, node->name);

        if (is_named(plan, node->name)) {
            votes += node->voter;
        } else if (index == plan->config->host_count || DEPLOY_HAS(plan->absent, index)) {
            return false;
        }
    }
    return votes > 0 && 2 * votes >= plan->world->cluster.voters;
}

static void plan_majority(struct deploy_plan *plan)
{
    bool has_leader = false; /* that the operator's client cannot or must not ask */

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        has_leader |= deploy_seen_serves(&plan->world->nodes[i]) && !plan->world->nodes[i].alone;
        plan->kept |= plan->world->nodes[i].generation != 0 ? DEPLOY_HOST(i) : 0;
    }
    if (plan->goal->theft && has_leader) {
        CONFLICT(plan, "a stolen node seems to lead the cluster: switch it off, or cut it off from "
                       "all nodes and clients");
    } else if (!only_stolen_are_missing(plan)) {
        CONFLICT(plan, "no majority of the voters answers. Start and unlock the nodes that you "
                       "have. If too few are left, first run `quadhsm deploy recover FILE`");
    } else if (!deploy_plan_survivors(plan)) {
        NOTE(plan, "the recovery loses changes that only stolen nodes or a witness have");
    }
}

/* A node of the present generation that does not serve only needs to be started or unlocked.
 * Returns the hosts that will serve. */
static uint64_t plan_members(struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;
    uint64_t generation = world->nodes[plan->first].generation, hosts = serving(plan, generation);

    if (world->cluster.lacks_stolen) {
        deploy_plan_add(plan, STEP_BAN, 0);
    }
    for (unsigned i = 0; i < world->stolen.count; i++) {
        const char *name = world->stolen.hosts[i].name;

        if (!world->stolen.hosts[i].gateway && is_named(plan, name) &&
            facts_find(&world->cluster.facts, name) >= 0) {
            deploy_plan_add(plan, STEP_REMOVE, i);
        }
    }
    for (unsigned i = 0; facts_count(hosts) < 2 && i < plan->config->host_count; i++) {
        if (DEPLOY_HAS(reached(plan), i) && node_kind_may_lead(plan->config->hosts[i].kind) &&
            world->nodes[i].generation < generation) {
            deploy_plan_add(plan, STEP_SECOND, i);
            hosts |= DEPLOY_HOST(i);
        }
    }
    if (facts_count(hosts) < 2) {
        CONFLICT(plan, "only one node serves the applications, and the last one is never wiped: "
                       "start and unlock another, or add a new host with a new name to the file");
    }
    return hosts;
}

/* ---- the new cluster ---- */

/* Clients find the new cluster at once only at a member's address. The best host is one that an
 * interrupted run has wiped, and the next best has shown that it works. 0: it cannot be taken. */
static unsigned rank_first(const struct deploy_plan *plan, unsigned index, uint64_t serves,
                           bool foreseen)
{
    const struct deploy_seen *seen = &plan->world->nodes[index];

    if (!DEPLOY_HAS(reached(plan), index) || !node_kind_may_lead(plan->config->hosts[index].kind) ||
        (foreseen ? (serves & ~DEPLOY_HOST(index)) == 0 : deploy_guard_wipe(plan, index) != NULL)) {
        return 0;
    }
    if (is_in_maintenance(plan, index)) {
        return 1;
    }
    if (DEPLOY_HAS(serves, index)) {
        return seen->leading ? 3 : 4;
    }
    return deploy_seen_member(seen) ? 1 : deploy_world_node(plan->world, index) != NULL ? 5 : 2;
}

/* Empty hosts come first, because they cost no serving node. Witnesses come last, because the
 * cluster refuses more of them than hsm nodes. */
static void plan_moves(struct deploy_plan *plan, uint64_t resealed)
{
    for (unsigned turn = 0; turn < 3; turn++) {
        for (unsigned i = 0; i < plan->config->host_count; i++) {
            unsigned own = !node_kind_has_master_key(plan->config->hosts[i].kind)
                               ? 2
                               : deploy_seen_serves(&plan->world->nodes[i]);

            if (DEPLOY_HAS(reached(plan) & ~resealed, i) && own == turn) {
                deploy_plan_add(plan, STEP_MOVE, i);
            }
        }
    }
}

/* The last plan copies a backup if the file has a destination. */
static void plan_end(struct deploy_plan *plan, uint64_t resealed, bool looked)
{
    const struct deploy_config *config = plan->config;

    deploy_plan_add(plan, STEP_AUTHORITY, 0);
    for (unsigned i = 0; i < config->gateway_count; i++) {
        const char *name = config->gateways[i].host.name;

        if (deploy_names_has(plan->goal->revoked, name) ||
            (plan->continues && deploy_names_has(plan->world->job.revoked, name))) {
            continue;
        }
        if (looked && !deploy_seen_reached(&plan->world->gateways[i])) {
            deploy_plan_pass_over(plan, name, plan->world->gateways[i].error);
        } else {
            deploy_plan_add(plan, STEP_GATEWAY_AUTHORITY, i);
        }
    }
    for (unsigned i = 0;
         config->backup_timer && config->backups.to == NULL && i < config->host_count; i++) {
        if (DEPLOY_HAS(resealed, i) && node_kind_may_lead(config->hosts[i].kind)) {
            deploy_plan_add(plan, STEP_BACKUP, i);
            break;
        }
    }
}

static void foresee_rest(struct deploy_plan *plan, uint64_t resealed)
{
    unsigned before = plan->count;

    plan_moves(plan, resealed);
    deploy_plan_add(plan, STEP_THAW, 0);
    plan_end(plan, resealed, false);
    plan->foreseen = plan->count - before;
}

static void plan_first(struct deploy_plan *plan, uint64_t serves, bool foreseen)
{
    unsigned first = 0;

    for (unsigned i = 1; i < plan->config->host_count; i++) {
        first = rank_first(plan, i, serves, foreseen) >= rank_first(plan, first, serves, foreseen)
                    ? i
                    : first;
    }
    if (rank_first(plan, first, serves, foreseen) == 0) {
        CONFLICT(plan, "no hsm host can take the resealed backup, and the last serving node is "
                       "never wiped: add a new host to the file");
        return;
    }
    deploy_plan_add(plan, STEP_FIRST, first);
    deploy_plan_add(plan, STEP_TRUST, 0);
    foresee_rest(plan, DEPLOY_HOST(first));
}

/* Nothing that an officer has removed comes back, although the file may still have its row. */
static bool choose_hosts(struct deploy_plan *plan)
{
    for (unsigned i = 0;
         !plan->continues && plan->world->cluster.quorum && i < plan->config->host_count; i++) {
        if (deploy_world_node(plan->world, i) == NULL && deploy_plan_knows(plan, NEED_LISTS) &&
            deploy_plan_removed(plan, THING_NODE, plan->config->hosts[i].name, false)) {
            plan->rebuilt &= ~DEPLOY_HOST(i);
        }
    }
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        const struct deploy_seen *seen = &plan->world->nodes[i];

        if (deploy_seen_serves(seen) && !seen->former &&
            seen->generation == plan->world->cluster.facts.generation) {
            plan->first = i;
            return plan->needs == 0;
        }
    }
    if (plan->goal->recovered) {
        plan->partial = true;
    } else if (plan->continues && plan->world->job.authority[0] != '\0' &&
               strcmp(plan->world->local.authority, plan->world->job.authority) == 0) {
        CONFLICT(plan, "the administrator's client has the new authority, but no resealed node is "
                       "left: replace its ca.crt with /var/lib/quadhsm/tls/ca.crt of an old node");
    } else {
        CONFLICT(plan, "ssh reaches no node that serves: start and unlock the nodes, and see "
                       "`quadhsm deploy status FILE`. If all are lost, run `quadhsm backup reseal "
                       "FILE --out DIR`, and then `quadhsm deploy restore FILE`");
    }
    return false;
}

/* After the first wipe, the frozen nodes may have lost their majority. They still have all keys. */
static void plan_preparation(struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;
    bool committed = plan->continues && world->job.stage >= STAGE_COMMITTED;
    uint64_t serves;

    if (!choose_hosts(plan)) {
        return;
    }
    if (plan->goal->recovered && !world->cluster.quorum) {
        plan->partial = true;
        return;
    }
    if (committed && !world->local.has_resealed && !world->holds_job &&
        reached(plan) != plan->rebuilt) {
        CONFLICT(plan,
                 "a host that ssh does not reach may have restored the resealed backup of %s: "
                 "reach it, or take lost hosts out of the file",
                 world->job.folder);
    }
    check_hosts(plan);
    check_earlier_thefts(plan);
    check_options(plan);
    serves = serving(plan, world->nodes[plan->first].generation);
    if (!committed || !world->cluster.facts.frozen ||
        (world->cluster.quorum && !deploy_plan_covers(plan))) {
        if (!world->cluster.quorum) {
            plan_majority(plan);
        }
        serves = plan_members(plan);
        deploy_plan_add(plan, STEP_FREEZE, 0);
    }
    deploy_plan_add(plan, STEP_LAST_BACKUP, 0);
    deploy_plan_add(plan, STEP_RESEAL, 0);
    if (plan->conflicts.count == 0) {
        plan_first(plan, serves, true);
    }
}

static void plan_secrets(struct deploy_plan *plan)
{
    const struct deploy_job *job = &plan->world->job;

    deploy_plan_add(plan, STEP_SECRETS, 0);
    NOTE(plan, "the secrets in %s that were never handed out become void", job->folder);
    if (job->has_password != 0) {
        NOTE(plan, "the shared password of the security officer is only in that folder, and stays "
                   "valid: if the folder is lost, replace it with `quadhsm role reset`");
    }
}

static void plan_following(struct deploy_plan *plan, uint64_t resealed)
{
    const struct deploy_world *world = plan->world;
    const struct facts *facts = &world->cluster.facts;
    bool runs = world->cluster.quorum && facts->generation > world->job.generation;

    plan->absent = ~resealed;
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        if (DEPLOY_HAS(resealed, i) && world->nodes[i].state == HOST_DOWN &&
            !world->nodes[i].former) {
            deploy_plan_add(plan, STEP_START_OLD, i);
        }
    }
    if (strcmp(world->local.authority, world->job.authority) != 0 &&
        (world->job.stage < STAGE_THAWED || !runs)) {
        deploy_plan_add(plan, STEP_TRUST, 0);
    }
    if (plan->count > 0 || !runs) {
        bool replaces = deploy_plan_has(plan, STEP_TRUST) && world->job.flagged != 0 &&
                        world->job.stage < STAGE_ENDED && deploy_plan_knows(plan, NEED_FOLDER) &&
                        !world->local.has_resealed;

        if (replaces) {
            plan_secrets(plan);
        }
        plan->partial = true;
        foresee_rest(plan, resealed);
        plan->foreseen += replaces ? 1u : 0u;
        return;
    }
    if (!deploy_plan_knows(plan, NEED_CUSTODY)) {
        return;
    }
    if (!world->local.has_secrets &&
        (facts->master_key.recovery_pending || facts->master_key.shares_pending)) {
        plan_secrets(plan);
    }
    plan_moves(plan, resealed);
    if (plan->count > 0 || facts->frozen) {
        deploy_plan_add(plan, STEP_THAW, 0);
        plan_end(plan, resealed, false);
    } else if (deploy_plan_knows(plan, NEED_GATEWAYS)) {
        plan_end(plan, resealed, true);
        deploy_plan_rebuild(plan, plan->rebuilt, 0);
    }
}

/* ---- which reseal ---- */

/* Once a new master key is in use, the command may stand for the last reseal or for another one. It
 * stands for the last one only with --continue, or with the recovery secret that it has replaced.
 * Returns false if the plan is complete. */
static bool choose_reseal(struct deploy_plan *plan, uint64_t resealed)
{
    const struct deploy_world *world = plan->world;
    bool ended = world->job.stage == STAGE_ENDED;

    if (!plan->goal->continues && !deploy_plan_knows(plan, NEED_SECRET)) {
        return false;
    }
    plan->continues =
        plan->goal->continues || (strcmp(world->local.secret, world->job.secret) == 0 &&
                                  (!ended || world->unix_s <= world->job.ended_unix_s + REPEAT_S));
    plan->repeats = plan->continues && ended;
    if (plan->repeats && !deploy_plan_covers(plan)) {
        deploy_plan_refuse(plan, EXIT_FAILED,
                           "reseal again with the new recovery secret. For a client, `quadhsm "
                           "client revoke NAME` is enough",
                           "the last reseal has ended without some of these options");
    } else if (plan->repeats && deploy_plan_later_theft(plan) != NULL) {
        deploy_plan_refuse(plan, EXIT_FAILED, DEPLOY_LATER_THEFT(plan));
    } else if (!plan->continues && !ended &&
               (serving(plan, world->job.generation) & ~resealed) != 0) {
        deploy_plan_refuse(
            plan, EXIT_FAILED, "first finish it with --continue",
            "this secret asks for another reseal, but the last one has not reached all nodes");
    }
    return !plan->repeats && plan->refusal[0] == '\0';
}

static void plan_abort(struct deploy_plan *plan, bool restored)
{
    const struct deploy_job *job = &plan->world->job;

    if (restored) {
        deploy_plan_refuse(plan, EXIT_FAILED,
                           job->stage == STAGE_ENDED ? "the reseal has ended"
                                                     : "finish the reseal with --continue",
                           "there is no way back, because the resealed backup was restored");
    } else if (plan->continues && job->stage == STAGE_COMMITTED && reached(plan) != plan->rebuilt) {
        deploy_plan_refuse(plan, EXIT_FAILED,
                           "finish the reseal, or take lost hosts out of the file",
                           "a host that ssh does not reach may have restored the resealed backup");
    } else if (plan->continues) {
        deploy_plan_add(plan, STEP_ABORT, 0);
    }
}

void deploy_plan_reseal(struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;
    const struct deploy_job *job = &world->job;
    bool has_job = deploy_world_has_job(world, DEPLOY_RESEAL);
    uint64_t resealed = has_job ? deploy_world_restored(world) : 0;
    bool answers = has_job && job->stage >= STAGE_COMMITTED &&
                   world->cluster.facts.generation > job->generation &&
                   world->cluster.facts.master_key.reseals > job->reseals;
    bool restored = has_job && (job->stage >= STAGE_RESTORED || resealed != 0 || answers);

    plan->continues = has_job;
    if (restored && !world->holds_job && !plan->goal->aborts && !choose_reseal(plan, resealed)) {
        return;
    }
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        plan->rebuilt |=
            plan->continues && deploy_names_has(job->removed, plan->config->hosts[i].name)
                ? 0
                : DEPLOY_HOST(i);
        plan->absent |=
            deploy_seen_member(&world->nodes[i]) && deploy_seen_answers(&world->nodes[i])
                ? 0
                : DEPLOY_HOST(i);
    }
    if (plan->goal->aborts) {
        plan_abort(plan, restored);
    } else if (!has_job && plan->goal->continues) {
        deploy_plan_refuse(plan, EXIT_USAGE, "",
                           "no reseal has begun on these hosts: leave --continue out");
    } else if (plan->continues && resealed != 0) {
        plan_following(plan, resealed);
    } else if (plan->continues && (answers || job->stage >= STAGE_THAWED)) {
        deploy_plan_refuse(plan, EXIT_UNREACHABLE,
                           "mend that. If all such nodes are lost, run `quadhsm deploy restore "
                           "FILE` with the newest backup",
                           "ssh reaches no node of the resealed cluster");
    } else if (plan->continues && !deploy_plan_knows(plan, NEED_FOLDER)) {
        return;
    } else if (plan->continues && world->local.has_resealed &&
               (world->holds_job || restored ||
                (deploy_world_ahead(world) == NULL && deploy_plan_covers(plan)))) {
        plan_first(plan, serving(plan, job->generation), false);
    } else {
        plan_preparation(plan);
    }
}
