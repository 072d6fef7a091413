/* The rules that each step must pass, whichever command has planned it. See plan.h. */
#include "cli/deploy/plan.h"

#include <string.h>

/* A step, and the host that it is for. */
struct subject {
    const struct deploy_plan *plan;
    const struct deploy_world *world;
    const struct deploy_step *step;
    unsigned traits, index;
    bool ahead;
    const struct deploy_host *host; /* This and the next are NULL for a step at the cluster. */
    const struct deploy_seen *seen;
    const struct facts_node *node; /* NULL unless the cluster lists a node of the host's name */
    char *why;
};

/* Each rule returns true, or what this returns. */
__attribute__((format(printf, 2, 3))) static bool refuse(const struct subject *subject,
                                                         const char *format, ...)
{
    TEXT_FORMAT(subject->why, DEPLOY_NOTE_ROOM, format);
    return false;
}

/* ---- any host ---- */

static bool is_not_stolen(const struct subject *s)
{
    return s->host == NULL || !deploy_is_stolen(&s->world->stolen, s->plan->config, s->host) ||
           refuse(s, "%s: is stolen; give its successor a new name and address", s->host->name);
}

/* A recovery always runs, because no job can go on without a majority. */
bool deploy_guard_is_busy(const struct deploy_plan *plan)
{
    const struct deploy_job *job = &plan->world->job;

    return job->kind >= DEPLOY_RESTORE && job->kind != plan->goal->kind &&
           plan->goal->kind != DEPLOY_RECOVER && plan->goal->kind != DEPLOY_RESTORE &&
           deploy_world_job_open(plan->world);
}

static bool is_no_other_job(const struct subject *s)
{
    char text[DEPLOY_NOTE_ROOM];

    return deploy_step_type(s->step)->place == AT_GATEWAY || !deploy_guard_is_busy(s->plan) ||
           refuse(s, "%s", deploy_plan_job_text(s->plan->goal, &s->world->job, text));
}

/* The job of a restart would replace that of the upgrade, and nobody would finish it. */
static bool hides_no_upgrade(const struct subject *s)
{
    char text[DEPLOY_NOTE_ROOM];

    return s->plan->goal->kind != DEPLOY_RESTART || s->world->job.kind != DEPLOY_UPGRADE ||
           !deploy_world_job_open(s->world) ||
           refuse(s, "%s", deploy_plan_job_text(s->plan->goal, &s->world->job, text));
}

/* Only the end of a restore records which partitions it has lost. */
static bool replaces_no_loss(const struct subject *s)
{
    char text[DEPLOY_NOTE_ROOM];

    return s->step->kind != STEP_PARTITION || s->world->job.kind != DEPLOY_RESTORE ||
           !deploy_guard_is_busy(s->plan) ||
           refuse(s, "the partition %s would return empty, and %s",
                  s->plan->config->partitions[s->index].name,
                  deploy_plan_job_text(s->plan->goal, &s->world->job, text));
}

static bool has_packages(const struct subject *s)
{
    bool installs = (s->traits & (DOES_STOP | DOES_ADMIT)) == 0 ||
                    (s->step->kind == STEP_UPGRADE ? s->step->parts != 0
                                                   : deploy_builds_installs(s->plan, s->index));

    if (installs && s->seen->version[0] == '\0' && s->world->version[0] == '\0' &&
        deploy_seen_reached(s->seen)) {
        return refuse(s,
                      "%s: has no packages, and none are named; make them with scripts/package, "
                      "and name their folder with --packages or packages:",
                      s->host->name);
    }
    return !installs || s->seen->refusal[0] == '\0' ||
           refuse(s, "%s: %s", s->host->name, s->seen->refusal);
}

static bool has_fitting_build(const struct subject *s)
{
    char why[DEPLOY_NOTE_ROOM];

    return deploy_step_type(s->step)->place != AT_NODE ||
           deploy_builds_fit(s->plan, s->step, why) || refuse(s, "%s", why);
}

/* ---- policies ---- */

/* After a theft, an officer denies the key to restarted nodes. Only the operator lifts that. A
 * recovery lets survivors join all the same, and an upgrade stops at each locked node. */
static bool stays_unlockable(const struct subject *s)
{
    enum deploy_kind kind = s->plan->goal->kind;
    enum deploy_step_kind step = s->step->kind;
    const struct deploy_unlock *unlock = step == STEP_RECONFIGURE ? &s->plan->edits[s->index].unlock
                                         : step == STEP_RESTART   ? &s->seen->edits.unlock
                                                                  : &s->host->unlock;

    if (s->plan->members != MEMBERS_DENIED || unlock->method != CONFIG_UNLOCK_MEMBER ||
        !node_kind_has_master_key(s->host->kind) || step == STEP_UPGRADE || step == STEP_INIT ||
        (step == STEP_RESTART && !deploy_seen_unlocked(s->seen)) ||
        (kind == DEPLOY_RECOVER && (s->traits & DOES_ADMIT) != 0)) {
        return true;
    }
    return refuse(s,
                  "%s: would stay locked after its restart, because the unlock policy is "
                  "`--members deny`; %s, or write `unlock: {method: file}` in the file",
                  s->host->name,
                  kind == DEPLOY_RESTORE || kind == DEPLOY_RESEAL
                      ? "lift that on purpose with --members allow"
                      : "first run `quadhsm cluster unlock-policy --members allow`");
}

static bool loosens_on_request(const struct subject *s)
{
    return s->step->kind != STEP_MEMBERS || s->plan->goal->members == MEMBERS_ALLOWED ||
           refuse(s, "members may unlock each other only with --members allow");
}

/* An older node would enroll the client with all roles. */
static bool enrolls_with_roles(const struct subject *s)
{
    enum deploy_step_kind kind = s->step->kind;

    return (kind != STEP_CLIENT && kind != STEP_GATEWAY_ENROLL && kind != STEP_GATEWAY_SUCCEED) ||
           s->step->parts == 0 || !s->world->cluster.quorum ||
           deploy_world_allows(s->world, FEATURE_ENROLL_ROLES) ||
           refuse(s,
                  "%s: would have all roles for a moment, because a node runs an older build; "
                  "first run `quadhsm deploy upgrade FILE`" FORMATS_IF_HELD,
                  s->host != NULL ? s->host->name : s->plan->config->clients[s->index].name);
}

/* ---- restarts ---- */

static bool is_member(const struct subject *s)
{
    return !s->seen->former ||
           refuse(s, "%s is no node of the cluster: `quadhsm deploy plan FILE` says what to do",
                  s->host->name);
}

/* Before the turns, a node that is not unlocked counts if it has a key file or will get the key. */
static bool gets_its_key(const struct subject *s)
{
    const struct deploy_unlock *unlock = &s->seen->edits.unlock;
    uint64_t expected = 0;

    if (s->step->kind != STEP_RESTART || !deploy_seen_unlocked(s->seen) ||
        !node_kind_has_master_key(s->seen->kind) || unlock->file[0] != '\0') {
        return true;
    }
    for (unsigned i = 0; s->ahead && i < s->plan->config->host_count; i++) {
        const struct deploy_unlock *other = &s->world->nodes[i].edits.unlock;

        expected |=
            other->file[0] != '\0' || other->method == CONFIG_UNLOCK_MEMBER ? DEPLOY_HOST(i) : 0;
    }
    if (unlock->method == CONFIG_UNLOCK_MEMBER &&
        deploy_world_has_key_giver(s->world, s->index, expected & ~s->plan->absent)) {
        return true;
    }
    return refuse(
        s,
        "%s is not restarted, because it would stay locked: %s. Name only other hosts after the "
        "file. Restart this node by hand when you can run `quadhsm node unlock` there",
        s->host->name,
        unlock->method == CONFIG_UNLOCK_MEMBER
            ? "no other node is unlocked, so it would need the shares"
            : "its node.yaml has a passphrase as unlock method, or cannot be read");
}

static bool serves_clients(const struct facts_node *node)
{
    return node_kind_serves(node->kind);
}

const char *deploy_guard_restart(const struct deploy_plan *plan, unsigned index)
{
    const struct deploy_cluster *cluster = &plan->world->cluster;
    const struct facts_node *node = deploy_world_node(plan->world, index);
    uint64_t gone = deploy_world_gone(plan->world, plan->absent);
    unsigned voters_gone = facts_count(gone & facts_voters(&cluster->facts));

    if (!deploy_takes_part(node)) {
        return NULL;
    }
    if (voters_gone > 0 && node->voter && 2 * (voters_gone + 1) >= cluster->voters) {
        return "the majority needs it while other voters are gone";
    }
    if ((gone & facts_select(&cluster->facts, serves_clients)) != 0 && serves_clients(node) &&
        !deploy_world_others_serve(plan->world, index)) {
        return "all other nodes that serve clients are gone or drained";
    }
    return NULL;
}

static bool can_be_spared(const struct subject *s)
{
    const char *obstacle = deploy_guard_restart(s->plan, s->index);

    /* Earlier steps may start or undrain the others. */
    if (obstacle == NULL ||
        (s->ahead && s->step != s->plan->steps && !deploy_world_others_serve(s->world, s->index))) {
        return true;
    }
    return refuse(s,
                  "%s is not restarted, because %s: start or undrain those, or rebuild them with "
                  "`quadhsm deploy replace FILE HOST`",
                  s->host->name, obstacle);
}

static bool others_answer(const struct subject *s)
{
    return !deploy_world_needs(s->world, s->index) ||
           deploy_world_answers(s->world, s->plan->absent, s->index) ||
           refuse(s, "%s is not restarted, because not all other nodes answer", s->host->name);
}

/* ---- data ---- */

static bool is_agreed(const struct subject *s)
{
    const struct deploy_goal *goal = s->plan->goal;

    if (!goal->agreed || (DEPLOY_HAS(goal->agreed_hosts, s->index) &&
                          (s->step->kind != STEP_RECOVER || goal->agreed_kept == s->plan->kept))) {
        return true;
    }
    return s->step->kind == STEP_RECOVER
               ? refuse(s, "the survivors have changed meanwhile, so no node was stopped: run the "
                           "same command again")
               : refuse(s, "%s has stopped working meanwhile: see `quadhsm deploy status FILE`",
                        s->host->name);
}

/* A wrong address or a wrong name must not take the data from a node that is needed. Steps that
 * are foreseen for a recovered or restored cluster are checked when it runs. */
static bool is_not_needed(const struct subject *s)
{
    const struct deploy_world *world = s->world;
    const char *name = s->host->name;

    if ((s->step->kind != STEP_SET_ASIDE && s->step->kind != STEP_REPLACE) ||
        (s->ahead && !DEPLOY_HAS(s->plan->rebuilt, s->index))) {
        return true;
    }
    if (s->node != NULL && s->node->connected) {
        return refuse(s,
                      "%s: the cluster still hears a node of this name; stop that node, or correct "
                      "the address",
                      name);
    }
    for (unsigned i = 0; i < world->config->host_count; i++) {
        const struct facts_node *other = deploy_world_node(world, i);

        if (other != NULL && other->connected && world->nodes[i].origin != 0 &&
            s->seen->origin != 0 && world->nodes[i].origin != s->seen->origin) {
            return refuse(s,
                          "%s: has the data of another cluster than %s; correct the address, or "
                          "move the files of /var/lib/quadhsm away there",
                          name, other->name);
        }
    }
    if (deploy_seen_member(s->seen) && s->seen->node[0] != '\0' &&
        strcmp(s->seen->node, name) != 0) {
        return refuse(s, "%s: its node is called %s; correct the name or the address", name,
                      s->seen->node);
    }
    return s->seen->generation <= world->cluster.facts.generation ||
           refuse(s,
                  "%s: was recovered or restored later than the nodes that answer; stop those "
                  "nodes, and replace them instead",
                  name);
}

static bool serves_this_job(const struct deploy_world *world, unsigned index)
{
    return deploy_seen_serves(&world->nodes[index]) &&
           world->nodes[index].generation >= world->job.generation;
}

static bool is_quiet_old_node(const struct deploy_world *world, unsigned index)
{
    return deploy_world_is_old(world, index) && !deploy_seen_answers(&world->nodes[index]);
}

/* An old node tells its revision while it answers, and the guard has judged those that are wiped. A
 * host that is empty for another reason has told nothing. */
static bool hides_revision(const struct deploy_world *world, const char *name)
{
    unsigned index = deploy_world_index(world->config, name);

    if (index == world->config->host_count || is_quiet_old_node(world, index)) {
        return true;
    }
    return !deploy_names_has(world->job.done, name) &&
           !(deploy_world_is_old(world, index) && deploy_seen_answers(&world->nodes[index]));
}

/* Could the quiet node of the host @index have a change that deploy_world_ahead() misses? A change
 * after the last backup has reached a majority of its voters, unless a recovery has replaced those.
 * The job of an older build lacks the voters. */
static bool may_hide_change(const struct deploy_world *world, unsigned index)
{
    size_t voters = json_array_size(world->job.voters), hiding = 0;

    for (size_t i = 0; i < voters; i++) {
        hiding += hides_revision(world, deploy_names_at(world->job.voters, i));
    }
    return voters == 0 || 2 * hiding > voters ||
           world->nodes[index].generation > world->job.generation;
}

const char *deploy_guard_wipe(const struct deploy_plan *plan, unsigned index)
{
    const struct deploy_world *world = plan->world;
    const struct deploy_seen *seen = &world->nodes[index];
    const char *name = plan->config->hosts[index].name;
    bool others_serve = false;

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        others_serve |= i != index && serves_this_job(world, i);
    }
    if (!deploy_seen_reached(seen)) {
        return "ssh does not reach it";
    }
    if (seen->edits.config == SEEN_CONFIG_FOREIGN) {
        return "its configuration was edited by hand";
    }
    if (deploy_seen_member(seen) && ((seen->origin != 0 && seen->origin != world->job.origin) ||
                                     (seen->node[0] != '\0' && strcmp(seen->node, name) != 0))) {
        return "it has the data of another node or cluster";
    }
    if (DEPLOY_HAS(deploy_world_restored(world), index)) {
        return "it has joined the new cluster meanwhile";
    }
    if ((deploy_seen_serves(seen) || seen->state == HOST_SILENT) && !others_serve) {
        return "no other node serves the applications";
    }
    if (is_quiet_old_node(world, index) && may_hide_change(world, index)) {
        return "it does not answer, and may have changes that the last backup "
               "lacks. Start it. If it cannot start, move the files of /var/lib/quadhsm away";
    }
    if (!deploy_names_has(world->job.checked, name) &&
        (seen->has_old_data ||
         (seen->generation != 0 && seen->generation < world->job.generation))) {
        return "its old data may have keys that the cluster lacks. Save them as \"Old data\" in "
               "the guide to deploy says, and move the files of /var/lib/quadhsm away";
    }
    return NULL;
}

static bool may_be_wiped(const struct subject *s)
{
    const char *ahead = deploy_world_ahead(s->world),
               *obstacle = deploy_guard_wipe(s->plan, s->index);

    if (ahead != NULL) {
        return refuse(
            s, "%s is not wiped, because %s has changes that the last backup lacks: %s",
            s->host->name, ahead,
            s->world->job.stage < STAGE_RESTORED
                ? "the same command makes a new backup"
                : "run `quadhsm backup create FILE --control PATH` there, and then `quadhsm "
                  "zeroize node`. "
                  "`quadhsm backup reseal OLD --like PRESENT --out DIR` later gives its keys back");
    }
    return obstacle == NULL || refuse(s, "%s is not wiped, because %s", s->host->name, obstacle);
}

/* Can somebody open the backups of the resealed cluster, and unlock its nodes? */
static bool has_custody(const struct deploy_world *world)
{
    const struct facts_master_key *key = &world->cluster.facts.master_key;

    return world->local.has_secrets ||
           (world->job.flagged != 0 && !key->recovery_pending && !key->shares_pending);
}

/* The job alone justifies no wipe. The keys must be on this machine, or in the new cluster. */
static bool keys_are_safe(const struct subject *s)
{
    const struct deploy_world *world = s->world;
    bool safe = world->local.has_resealed;

    if (s->step->kind != STEP_FIRST) {
        safe = world->cluster.quorum && world->cluster.facts.generation > world->job.generation &&
               world->cluster.facts.master_key.reseals > world->job.reseals && has_custody(world);
    }
    return (safe && world->holds_job) ||
           refuse(s,
                  "%s is not wiped, because the resealed keys are not known to be safe: see "
                  "`quadhsm deploy status FILE`",
                  s->host->name);
}

static bool may_thaw(const struct subject *s)
{
    const struct deploy_world *world = s->world;

    if (!has_custody(world)) {
        return refuse(s,
                      "the cluster stays frozen, because nobody may have its new secrets: copy "
                      "%.500s to the output folder",
                      world->job.folder);
    }
    return !world->cluster.facts.frozen ||
           facts_count(deploy_world_restored(world) &
                       deploy_world_select(world, deploy_seen_serves)) >= 2 ||
           refuse(s, "the cluster stays frozen, because new keys would rest on one disk: add a new "
                     "host to the file, or accept that with `quadhsm cluster freeze --off`");
}

/* ---- the table ---- */

#define ANY_STEP 0u
#define CHANGES_NODE (DOES_STOP | DOES_WIPE | DOES_DISCARD | DOES_ADMIT | DOES_INSTALL)

enum when {
    ALWAYS,    /* The plan shows a breach as a conflict, before anything happens. */
    AT_TURN,   /* Earlier steps may satisfy the rule. */
    PATIENTLY, /* Time may satisfy it. */
};

/* The first rule that fails gives the reason. */
static const struct rule_row {
    unsigned traits; /* It applies to the steps with any of these. */
    enum when when;
    bool (*holds)(const struct subject *subject);
} rules[] = {
    {ANY_STEP, ALWAYS, is_not_stolen},
    {CHANGES_NODE, ALWAYS, is_no_other_job},
    {ANY_STEP, ALWAYS, replaces_no_loss},
    {ANY_STEP, ALWAYS, hides_no_upgrade},
    {DOES_INSTALL | DOES_ADMIT, ALWAYS, has_fitting_build},
    {DOES_INSTALL, ALWAYS, has_packages},
    {ANY_STEP, ALWAYS, loosens_on_request},
    {ANY_STEP, ALWAYS, enrolls_with_roles},
    {DOES_STOP, ALWAYS, gets_its_key},
    {DOES_STOP | DOES_ADMIT, ALWAYS, stays_unlockable},
    {DOES_STOP, AT_TURN, is_member},
    {DOES_STOP, ALWAYS, can_be_spared},
    {DOES_STOP, PATIENTLY, others_answer},
    {DOES_DISCARD | DOES_ADMIT, ALWAYS, is_not_needed},
    {DOES_DISCARD, ALWAYS, is_agreed},
    {DOES_WIPE, AT_TURN, may_be_wiped},
    {DOES_WIPE, AT_TURN, keys_are_safe},
    {DOES_THAW, AT_TURN, may_thaw},
};

enum deploy_verdict deploy_guard(const struct deploy_plan *plan, const struct deploy_step *step,
                                 bool ahead, char ret_why[DEPLOY_NOTE_ROOM])
{
    const struct deploy_step_type *type = deploy_step_type(step);
    struct subject subject = {.plan = plan,
                              .world = plan->world,
                              .step = step,
                              .traits = type->traits,
                              .index = step->index,
                              .ahead = ahead,
                              .why = ret_why};

    ret_why[0] = '\0';
    if (type->place == AT_NODE) {
        subject.host = &plan->config->hosts[step->index];
        subject.seen = &plan->world->nodes[step->index];
        subject.node = deploy_world_node(plan->world, step->index);
    } else if (type->place == AT_GATEWAY) {
        subject.host = &plan->config->gateways[step->index].host;
        subject.seen = &plan->world->gateways[step->index];
    }
    for (const struct rule_row *rule = rules; rule < rules + sizeof rules / sizeof rules[0];
         rule++) {
        if ((rule->traits == ANY_STEP || (rule->traits & type->traits) != 0) &&
            (rule->when == ALWAYS || !ahead) && !rule->holds(&subject)) {
            return rule->when == PATIENTLY ? GUARD_WAITS : GUARD_REFUSES;
        }
    }
    return GUARD_PASSES;
}
