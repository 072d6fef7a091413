/* Plans `restore`. The backup is restored on one host. All other nodes and the gateways are then
 * rebuilt, as `deploy replace` would. */
#include <string.h>

#include "cli/deploy/plan.h"

#define REPEAT_S 3600u /* For this long after its end, the same restore is a mere repetition. */
#define MOVE_AWAY "stop quadhsmd on each host, and move the files of /var/lib/quadhsm away"

/* The first host with keys of the newest generation, or host_count. A witness may have outlived its
 * cluster. */
static unsigned find_keys(const struct deploy_plan *plan)
{
    const struct deploy_seen *seen = plan->world->nodes;
    unsigned found = plan->config->host_count;

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        if (node_kind_has_master_key(plan->config->hosts[i].kind) && deploy_seen_member(&seen[i]) &&
            (found == plan->config->host_count || seen[i].generation > seen[found].generation)) {
            found = i;
        }
    }
    return found;
}

/* ---- the first run ---- */

static void check_backup(struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;
    const struct deploy_config *config = plan->config;

    /* After a reseal, clients refuse the nodes of an older backup, and a thief may have its key. */
    if (!world->backup.anchored) {
        CONFLICT(
            plan,
            "the administrator's ca.crt does not accept the backup's authority. If the backup is "
            "from before a reseal, it would bring the old master key back: take a later one, or "
            "first convert it with `quadhsm backup reseal OLD --like PRESENT --out DIR`, and "
            "reseal the result");
    }
    if (!plan->goal->names_client && !world->local.has_client && world->backup.has_admin) {
        CONFLICT(plan,
                 "%s/%s/client.yaml is not there: name an administrator's client.yaml with "
                 "--config. If all are lost, write a new name as admin: into the file",
                 config->output, config->admin);
    } else if (!plan->goal->names_client && world->local.has_client && !world->backup.has_admin) {
        CONFLICT(plan, "the backup has no client %s: move %s/%s away, so that it is enrolled anew",
                 config->admin, config->output, config->admin);
    }
    if (world->backup.lacks_stolen) {
        NOTE(plan, "the backup is from before a theft, so the thief may have its master key: first "
                   "run `quadhsm backup reseal FILE --stolen --out DIR`, or `quadhsm deploy reseal "
                   "FILE --exposed` afterwards");
    }
    if (world->nodes[plan->first].unix_s != 0 &&
        world->nodes[plan->first].unix_s + 60 < world->backup.made_unix_s) {
        NOTE(plan, "the clock of %s is behind the backup's time: set it first",
             config->hosts[plan->first].name);
    }
    for (unsigned i = 0; i < config->host_count; i++) {
        if (world->nodes[i].has_old_data && node_kind_has_master_key(config->hosts[i].kind)) {
            CONFLICT(
                plan,
                "%s has data that was set aside, and may be newer than the backup: run `quadhsm "
                "deploy recover FILE`, or move /var/lib/quadhsm/set-aside-* away there",
                config->hosts[i].name);
        }
        if (!deploy_seen_reached(&world->nodes[i])) {
            NOTE(plan, "ssh does not reach %s: make sure that no old node runs there",
                 config->hosts[i].name);
        }
    }
}

static void plan_first(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    const struct deploy_host *host = &config->hosts[plan->first];

    deploy_plan_foresee(plan, plan->first, STEP_RESTORE);
    plan->edits[plan->first].unlock = deploy_first_unlock(host);
    if (!plan->world->local.has_client) {
        deploy_plan_add(plan, STEP_ADMIN, plan->first);
        NOTE(plan, "lost administrators stay valid: afterwards, run `quadhsm client revoke NAME` "
                   "for each");
    }
    if (!plan->world->backup.members && deploy_wants_members(config) &&
        plan->goal->members == MEMBERS_ALLOWED) {
        deploy_plan_add(plan, STEP_MEMBERS, 0);
    } else if (!plan->world->backup.members) {
        plan->members = MEMBERS_DENIED;
    }
    deploy_plan_foresee_joins(plan, ~DEPLOY_HOST(plan->first), STEP_JOIN);
    if (host->unlock.method == CONFIG_UNLOCK_MEMBER) {
        deploy_plan_add(plan, STEP_REKEY, plan->first);
        plan->foreseen++;
        NOTE(plan,
             "the unlock shares are those of the backup's time: if you lack them, make new ones "
             "afterwards with `quadhsm cluster unlock-shares --replace --need M --of N --out DIR`");
    }
    for (unsigned i = 0; i < config->gateway_count; i++) {
        NOTE(plan,
             "unless the gateway %s still works, it is rebuilt, and gets its users back with the "
             "PIN of po",
             config->gateways[i].host.name);
    }
}

/* A node that still runs has newer keys than any backup, and its clients would see two clusters. */
static void plan_beginning(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;

    for (plan->first = 0; plan->first < config->host_count &&
                          !(deploy_seen_reached(&plan->world->nodes[plan->first]) &&
                            node_kind_may_lead(config->hosts[plan->first].kind));) {
        plan->first++;
    }
    if (plan->first == config->host_count) {
        (void)deploy_plan_check_reached(plan, UINT64_MAX);
    } else if (plan->world->cluster.facts.node_count > 0) {
        deploy_plan_refuse(plan, EXIT_FAILED,
                           "keep its newer data with `quadhsm deploy recover FILE`, or stop it. To "
                           "practise, use `quadhsm backup drill FILE`",
                           "nothing is restored, because a node of the cluster still answers");
    } else if (plan->goal->source == NULL) {
        deploy_plan_refuse(plan, EXIT_USAGE, "",
                           "no host has restored a backup yet: name one after the file");
    } else if (deploy_plan_knows(plan, NEED_BACKUP)) {
        check_backup(plan);
        plan_first(plan);
    }
}

/* ---- later runs ---- */

/* The hosts of the old cluster may have returned before the job has restored anything. On another
 * machine, the same backup may have another name. */
static bool may_go_on(struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;
    const struct deploy_job *job = &world->job;
    const char *source = plan->goal->source;

    plan->repeats = job->stage == STAGE_ENDED;
    if (!deploy_world_has_job(world, DEPLOY_RESTORE) ||
        !DEPLOY_HAS(deploy_world_restored(world), plan->first) ||
        (plan->repeats && world->unix_s >= job->ended_unix_s + REPEAT_S)) {
        deploy_plan_refuse(plan, EXIT_FAILED,
                           "it may be newer than the backup: see `quadhsm deploy status FILE` and "
                           "`quadhsm deploy recover FILE`. To restore all the same, " MOVE_AWAY,
                           "nothing is restored, because %s has the data of a cluster",
                           plan->config->hosts[plan->first].name);
        return false;
    }
    if (source == NULL || strcmp(source, job->source) == 0 ||
        (job->backup[0] != '\0' && deploy_plan_knows(plan, NEED_BACKUP) &&
         strcmp(world->backup.id, job->backup) == 0)) {
        return true;
    }
    deploy_plan_refuse(plan, EXIT_FAILED, "go on with --continue. For another backup, " MOVE_AWAY,
                       "the hosts have a restore from %s", job->source);
    return false;
}

void deploy_plan_restore(struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;
    uint64_t restored = deploy_world_restored(world);

    plan->first = find_keys(plan);
    if (plan->first == plan->config->host_count) {
        plan_beginning(plan);
        return;
    }
    plan->continues = may_go_on(plan);
    if (!plan->continues) {
        return;
    }
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        if (DEPLOY_HAS(restored, i) && world->nodes[i].state == HOST_DOWN &&
            (i == plan->first || !world->cluster.quorum)) {
            deploy_plan_add(plan, STEP_START_OLD, i);
        }
    }
    if (!world->local.has_client) {
        deploy_plan_add(plan, STEP_ADMIN, plan->first);
    }
    if (plan->count == 0 && world->cluster.quorum) {
        deploy_plan_rebuild(plan, UINT64_MAX, UINT64_MAX);
        return;
    }
    plan->partial = true;
    plan->absent = ~restored;
    deploy_plan_foresee_joins(plan, ~restored, STEP_JOIN);
}
