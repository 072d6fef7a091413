/* Decides which build a host gets, and whether that build can serve the cluster.
 *
 * A package states the newest format version that it reads. Those of 3531b0ce and earlier do not,
 * so the format that a node of their version has reported counts instead. The job remembers it
 * after the last such node is gone. See plan.h. */
#include "cli/deploy/plan.h"

#include <string.h>

#include "base/number.h"

#define FIRST_FORMAT_WITH_HOLDS 16u

/* ---- which format a build reads ---- */

/* The format that the node of the host @index reports for its installed build, or 0. */
static unsigned reported(const struct deploy_world *world, unsigned index)
{
    const struct deploy_seen *seen = &world->nodes[index];
    const struct facts_node *node = deploy_world_node(world, index);

    return node != NULL && node->connected && deploy_seen_answers(seen) &&
                   deploy_seen_member(seen) && !seen->former && !seen->former_build &&
                   seen->version[0] != '\0'
               ? node->format
               : 0;
}

/* An entry is "FORMAT VERSION". Returns 0 for an entry of another version. */
static unsigned format_in(const char *entry, const char *version)
{
    struct bytes rest = text_bytes(entry);
    uint64_t format = 0;

    return number_take(&rest, UINT16_MAX, &format) && text_begins(rest, " ") &&
                   strcmp((const char *)rest.base + 1, version) == 0
               ? (unsigned)format
               : 0;
}

unsigned deploy_builds_format(const struct deploy_world *world, const char *version)
{
    uint64_t format = strcmp(version, world->version) == 0 ? world->stated_format : 0;
    const char *entry;

    if (format != 0) {
        return (unsigned)format;
    }
    for (unsigned i = 0; i < world->config->host_count; i++) {
        if (strcmp(world->nodes[i].version, version) == 0) {
            format = number_max(format, reported(world, i));
        }
    }
    for (size_t i = 0; format == 0 && (entry = deploy_names_at(world->job.builds, i)) != NULL;
         i++) {
        format = format_in(entry, version);
    }
    return (unsigned)format;
}

/* The newest entry is the first. */
void deploy_builds_remember(const struct deploy_world *world, struct deploy_job *job)
{
    JSON_SCOPED json_t *builds = json_array();

    for (unsigned i = 0; i < world->config->host_count; i++) {
        const char *version = world->nodes[i].version;
        char entry[DEPLOY_JOB_TEXT_ROOM];

        (void)snprintf(entry, sizeof entry, "%u %s", deploy_builds_format(world, version), version);
        if (reported(world, i) != 0) {
            deploy_names_set(builds, entry, true);
        }
    }
    deploy_names_add(builds, world->job.builds);
    (void)json_array_clear(job->builds);
    for (size_t i = 0; i < json_array_size(builds) && i < DEPLOY_BUILDS_MAX; i++) {
        (void)json_array_append(job->builds, json_array_get(builds, i));
    }
}

/* A new cluster takes any build. */
bool deploy_builds_known(struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;

    return world->version[0] == '\0' || deploy_builds_format(world, world->version) != 0 ||
           (plan->goal->kind != DEPLOY_RESTORE && world->cluster.facts.format == 0) ||
           deploy_plan_knows(plan, NEED_FORMAT);
}

/* ---- which build a host gets ---- */

/* It is 0 for a new cluster. */
static unsigned needed_format(const struct deploy_world *world)
{
    return (unsigned)number_max(world->cluster.facts.format, world->backup.format);
}

static bool is_too_old(const struct deploy_world *world, const char *version)
{
    unsigned format = deploy_builds_format(world, version);

    return format != 0 && format < needed_format(world);
}

/* Returns a member if all members besides the host @index have a newer build than @version, and
 * otherwise host_count. A witness may have outlived its cluster, so it does not count. */
static unsigned find_newer(const struct deploy_world *world, unsigned index, const char *version)
{
    unsigned found = world->config->host_count;

    for (unsigned i = 0; i < world->config->host_count; i++) {
        const struct deploy_seen *seen = &world->nodes[i];

        if (i == index || !deploy_seen_member(seen) || seen->former || seen->version[0] == '\0' ||
            !node_kind_has_master_key(world->config->hosts[i].kind)) {
            continue;
        }
        if (strcmp(version, world->version) == 0 ? seen->compared <= 0
                                                 : strverscmp(seen->version, version) <= 0) {
            return world->config->host_count;
        }
        found = i;
    }
    return found;
}

/* The file may still name the packages from before an upgrade. They replace a newer build only if
 * they are known to suffice. */
bool deploy_builds_installs(const struct deploy_plan *plan, unsigned index)
{
    const struct deploy_world *world = plan->world;
    const struct deploy_seen *seen = &world->nodes[index];

    if (seen->version[0] == '\0' || seen->compared <= 0) {
        return seen->version[0] == '\0' || seen->compared < 0;
    }
    return plan->goal->names_packages ||
           (seen->choice.count > 0 &&
            deploy_builds_format(world, world->version) >= needed_format(world) &&
            find_newer(world, index, world->version) == world->config->host_count);
}

static bool refuse_too_old(const struct deploy_plan *plan, const char *version, char *ret_why)
{
    const struct deploy_world *world = plan->world;
    bool restores = world->backup.format > world->cluster.facts.format;

    (void)snprintf(
        ret_why, DEPLOY_NOTE_ROOM, "%s reads only format %u, and the %s has format %u: %s", version,
        deploy_builds_format(world, version), restores ? "backup" : "cluster", needed_format(world),
        plan->goal->back ? "the way back is closed. Stay with the newer build, or "
                           "restore the backup from before the upgrade with `quadhsm "
                           "deploy restore FILE --packages DIR`, which loses all later changes"
        : restores       ? "name newer packages with --packages, or take an earlier backup"
                         : "name the packages of the other nodes with --packages, or as "
                           "packages: in the file");
    return false;
}

bool deploy_builds_fit(const struct deploy_plan *plan, const struct deploy_step *step,
                       char ret_why[DEPLOY_NOTE_ROOM])
{
    const struct deploy_world *world = plan->world;
    const struct facts_node *node = deploy_world_node(world, step->index);
    bool installs = step->kind == STEP_UPGRADE || deploy_builds_installs(plan, step->index);
    const char *version = installs ? world->version : world->nodes[step->index].version;
    unsigned newer = find_newer(world, step->index, version);

    if (version[0] == '\0' || step->kind == STEP_CHAOS || (!installs && deploy_takes_part(node))) {
        return true;
    }
    if (is_too_old(world, version)) {
        return refuse_too_old(plan, version, ret_why);
    }
    if (plan->goal->back && deploy_world_is_doubtful(world, step->index)) {
        (void)snprintf(
            ret_why, DEPLOY_NOTE_ROOM,
            "%s is doubtful, and an older build may not start there: let it catch up first",
            plan->config->hosts[step->index].name);
        return false;
    }
    if (step->kind == STEP_UPGRADE || newer == world->config->host_count) {
        return true;
    }
    (void)snprintf(ret_why, DEPLOY_NOTE_ROOM,
                   "%s is older than %s, which the other nodes have: name their packages with "
                   "--packages, or as packages: in the file",
                   version, world->nodes[newer].version);
    return false;
}

/* ---- the way back ---- */

bool deploy_builds_holds(const struct deploy_plan *plan)
{
    return plan->goal->hold || plan->config->hold_format ||
           plan->world->cluster.facts.format_held ||
           (plan->world->job.hold != 0 && deploy_world_job_open(plan->world));
}

static bool runs_packages(const struct deploy_seen *seen)
{
    return deploy_seen_serves(seen) && seen->compared == 0 && !seen->former_build;
}

/* During an upgrade, the node that has given the facts may lack holds while another one has them. A
 * marker would not do, because it has no effect after an officer has ended a hold. */
void deploy_builds_plan_hold(struct deploy_plan *plan)
{
    const struct deploy_cluster *cluster = &plan->world->cluster;
    bool can = plan->goal->kind != DEPLOY_UPGRADE
                   ? !cluster->answered || cluster->facts.format_hold_known
                   : cluster->quorum && (cluster->facts.format_hold_known ||
                                         deploy_world_select(plan->world, runs_packages) != 0);

    if (can && deploy_builds_holds(plan) && !cluster->facts.format_held) {
        deploy_plan_add(plan, STEP_HOLD, 0);
    }
}

/* A marker at a node that moves nothing would only withhold the abilities of a restored cluster. */
bool deploy_builds_marks(const struct deploy_plan *plan, unsigned index)
{
    const struct deploy_world *world = plan->world;
    unsigned format = deploy_builds_format(
        world, deploy_builds_installs(plan, index) ? world->version : world->nodes[index].version);

    return deploy_builds_holds(plan) && !world->cluster.facts.format_held &&
           (format == 0 || format > needed_format(world) || world->nodes[index].former_build);
}

static bool will_be_held(const struct deploy_plan *plan)
{
    return deploy_builds_holds(plan) &&
           (plan->world->cluster.facts.format_hold_known ||
            deploy_builds_format(plan->world, plan->world->version) >= FIRST_FORMAT_WITH_HOLDS);
}

bool deploy_builds_may_move(const struct deploy_plan *plan)
{
    unsigned format = deploy_builds_format(plan->world, plan->world->version);

    return !will_be_held(plan) && (format == 0 || format > plan->world->cluster.facts.format);
}

static bool has_marker(const struct deploy_seen *seen)
{
    return seen->has_marker;
}

static const char *how_to_keep_open(const struct deploy_plan *plan)
{
    if (deploy_builds_holds(plan)) {
        return "Only releases after 0.2.1 can hold the format";
    }
    if (deploy_world_select(plan->world, has_marker) != 0) {
        return "But a host has the marker hold-format, which may hold it";
    }
    if (!plan->world->cluster.facts.format_hold_known) {
        return "`quadhsm deploy upgrade FILE --hold` keeps it open. So does the hold of an earlier "
               "upgrade, which these nodes cannot show";
    }
    return "`quadhsm deploy upgrade FILE --hold` keeps it open";
}

void deploy_builds_note_way_back(struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;
    unsigned format = deploy_builds_format(world, world->version);
    const char *keep = how_to_keep_open(plan);

    if (will_be_held(plan)) {
        NOTE(plan, "the way back stays open, because an upgrade leaves the format held "
                   "until " FORMATS_FINALIZE);
    } else if (!deploy_builds_may_move(plan)) {
        NOTE(plan, "the way back stays open, because %s has no newer format", world->version);
    } else if (format == 0 || world->cluster.facts.format == 0) {
        NOTE(plan, "the way back closes with the last node's upgrade if %s has a newer format. %s",
             world->version, keep);
    } else {
        NOTE(plan,
             "the way back closes with the last node's upgrade, because the cluster then moves "
             "from format %u to %u. %s",
             world->cluster.facts.format, format, keep);
    }
}
