/* Runs the planners and the guard against a seeded model of hosts and clusters. A reseal is stopped
 * at any point, also within a step. Machines of operators are lost, hosts drop out, and other
 * commands come in between. The cluster must always serve, and the reseal must end. */
#include "hsm/restored.h"
#include "tests/unit/cli/deploy/plan_fixture.h"

#define SEEDS 200u
#define OLD 1u /* the first master key; a host with 0 is empty */

static struct model {
    uint32_t random;
    unsigned keys[NODES_MAX]; /* the master key of each host */
    uint64_t off;             /* the hosts that are switched off */
    unsigned made, restored;  /* the newest resealed key, and the one that runs */
    bool frozen, pending;     /* the second: of the resealed cluster */
    struct {
        unsigned trusts, backup, secrets; /* of which key */
        bool sealed, prepares;            /* in this run */
    } machine;
    bool stops;
} model;

static bool chance(unsigned one_in)
{
    model.random = model.random * 1664525u + 1013904223u;
    return (model.random >> 16) % one_in == 0;
}

static bool is_stopped(void)
{
    return model.stops && chance(7);
}

static uint64_t generation_of(unsigned key)
{
    return key > OLD ? key * RESTORED_GENERATIONS : key;
}

static void observe_host(unsigned index, unsigned key)
{
    const struct deploy_host *host = &config->hosts[index];
    unsigned own = model.keys[index];
    bool on = !DEPLOY_HAS(model.off, index);
    struct deploy_seen *one = &seen[index];

    *one = (struct deploy_seen){.state = HOST_UNREACHED, .error = "off"};
    if (on) {
        *one = (struct deploy_seen){.state = own != 0 ? HOST_READY : HOST_EMPTY,
                                    .runs = true,
                                    .version = "2",
                                    .can_freeze = true,
                                    .has_data = own != 0,
                                    .kind = host->kind,
                                    .origin = own != 0,
                                    .generation = generation_of(own),
                                    .reseals = own > OLD,
                                    .edits = {.config = SEEN_CONFIG_SAME, .unlock.file = "/k"}};
        (void)snprintf(one->node, sizeof one->node, "%s", host->name);
        (void)snprintf(one->authority, sizeof one->authority, "%u", own);
    }
    if (own == key || key == OLD) { /* The old cluster still lists its wiped nodes. */
        struct facts_node *node = &cluster.facts.nodes[cluster.facts.node_count++];

        on = on && own == key;
        *node = (struct facts_node){.kind = host->kind,
                                    .voter = true,
                                    .connected = on,
                                    .state = on ? FACTS_READY : FACTS_UNREACHABLE};
        (void)snprintf(node->name, sizeof node->name, "%s", host->name);
        cluster.voters++;
        cluster.answering += on;
    }
}

static void observe_and_plan(void)
{
    unsigned key = model.machine.trusts;

    memset(&cluster, 0, sizeof cluster);
    for (unsigned i = 0; i < config->host_count; i++) {
        observe_host(i, key);
    }
    cluster.answered = cluster.answering > 0;
    cluster.facts.node_count *= cluster.answered;
    cluster.facts.format = formats_version(FEATURE_CUSTODY);
    cluster.facts.generation = cluster.answered ? generation_of(key) : 0;
    cluster.facts.frozen = model.frozen;
    cluster.facts.master_key = (struct facts_master_key){
        .reseals = key > OLD, .recovery_pending = key > OLD && model.pending};
    (void)snprintf(world.local.authority, sizeof world.local.authority, "%u", key);
    world.local.has_resealed =
        model.machine.backup == model.made &&
        (model.machine.sealed || (!model.machine.prepares && world.job.stage >= STAGE_COMMITTED));
    world.local.has_secrets = model.machine.secrets == model.made;
    make(true);
}

static void wipe(unsigned index)
{
    unsigned serving = 0;
    bool served = model.keys[index] != 0 && node_kind_serves(config->hosts[index].kind);

    ck_assert_uint_le(model.keys[index], OLD);
    model.keys[index] = 0;
    for (unsigned i = 0; i < config->host_count; i++) {
        serving += model.keys[i] != 0 && !DEPLOY_HAS(model.off, i) &&
                   node_kind_serves(config->hosts[i].kind);
    }
    ck_assert(!served || serving > 0);
}

/* Returns false if the run is killed within the step. */
static bool take(const struct deploy_step *step)
{
    struct deploy_job *job = &world.job;

    if (step->kind == STEP_FREEZE || step->kind == STEP_THAW) {
        ck_assert(step->kind == STEP_FREEZE || model.machine.secrets == model.restored ||
                  !model.pending);
        job->stage = step->kind == STEP_THAW ? STAGE_THAWED : job->stage;
        model.frozen = step->kind == STEP_FREEZE;
    } else if (step->kind == STEP_RESEAL) {
        ck_assert(model.frozen && model.restored == 0);
        model.machine.backup = model.machine.secrets = ++model.made;
        model.machine.sealed = true;
        job->flagged = 1;
        (void)snprintf(job->authority, sizeof job->authority, "%u", model.made);
    } else if (step->kind == STEP_FIRST) {
        ck_assert(model.machine.backup == model.made && model.frozen);
        for (unsigned i = 0; i < config->host_count; i++) { /* An earlier restore counts as lost. */
            ck_assert(model.keys[i] <= OLD || DEPLOY_HAS(model.off, i));
            model.keys[i] = model.keys[i] > OLD ? 0 : model.keys[i];
        }
        job->stage = STAGE_COMMITTED;
        wipe(step->index);
        if (is_stopped()) {
            return false;
        }
        model.keys[step->index] = model.restored = model.made;
        model.pending = true;
        job->stage = is_stopped() ? job->stage : STAGE_RESTORED;
        return job->stage == STAGE_RESTORED;
    } else if (step->kind == STEP_MOVE) {
        ck_assert(model.machine.secrets == model.restored || !model.pending);
        wipe(step->index);
        model.keys[step->index] = is_stopped() ? 0 : model.restored;
        return model.keys[step->index] != 0;
    }
    model.machine.trusts = step->kind == STEP_TRUST ? model.restored : model.machine.trusts;
    model.machine.secrets = step->kind == STEP_SECRETS ? model.restored : model.machine.secrets;
    return true;
}

/* The loop of run.c. Returns true if the job has ended. */
static bool reseal(void)
{
    uint64_t done[STEP_ABORT + 1] = {0};
    char why[DEPLOY_NOTE_ROOM];

    goal.kind = DEPLOY_RESEAL;
    goal.continues = world.job.stage != STAGE_NONE;
    world.holds_job = model.machine.sealed = model.machine.prepares = false;
    for (bool acts = true; acts;) {
        observe_and_plan();
        if (plan.conflicts.count > 0) {
            return false;
        }
        if (!world.holds_job) {
            struct deploy_job job = deploy_plan_job(&plan);

            deploy_job_close(&world.job);
            world.job = job;
            world.holds_job = true;
            model.machine.prepares = deploy_plan_has(&plan, STEP_RESEAL);
        }
        acts = false;
        for (const struct deploy_step *step = plan.steps;
             !acts && step < plan.steps + plan.count - plan.foreseen; step++) {
            acts = !DEPLOY_HAS(done[step->kind], step->index);
            if (acts && (is_stopped() || deploy_guard(&plan, step, false, why) != GUARD_PASSES ||
                         !take(step))) {
                return false;
            }
            done[step->kind] |= DEPLOY_HOST(step->index);
        }
    }
    model.pending = model.pending && (plan.partial || model.machine.secrets != model.restored);
    return !plan.partial && plan.unreached[0] == '\0';
}

/* While the reseal is open, no other command may change a node. */
static void try_other_commands(void)
{
    static const enum deploy_kind kinds[] = {DEPLOY_APPLY, DEPLOY_REPLACE, DEPLOY_RESTART,
                                             DEPLOY_UPGRADE};

    world.holds_job = goal.continues = false;
    for (size_t i = 0; world.job.stage != STAGE_NONE && i < sizeof kinds / sizeof kinds[0]; i++) {
        goal.kind = kinds[i];
        deploy_names_set(goal.names, "e", goal.kind == DEPLOY_REPLACE);
        observe_and_plan();
        ck_assert(plan.conflicts.count > 0 ||
                  deploy_plan_hosts_with(&plan, DOES_STOP | DOES_WIPE | DOES_DISCARD | DOES_ADMIT |
                                                    DOES_INSTALL) == 0);
    }
}

START_TEST(a_reseal_survives_stops_lost_machines_and_other_commands)
{
    static const char *const shapes[] = {"hh", "hhw", "hhh", "hhhh"};

    describe(shapes[_i], "");
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        bool ended = false;

        model = (struct model){
            .random = seed * 2654435761u, .made = OLD, .machine.trusts = OLD, .stops = true};
        deploy_job_close(&world.job);
        world.job = deploy_job_empty();
        for (unsigned i = 0; i < config->host_count; i++) {
            model.keys[i] = OLD;
        }
        for (unsigned run = 0; !ended && run < 12; run++) {
            ended = reseal();
            try_other_commands();
            model.off = chance(4) ? DEPLOY_HOST((model.random >> 8) % config->host_count) : 0;
            if (chance(3)) {
                memset(&model.machine, 0, sizeof model.machine);
                model.machine.trusts = OLD;
            }
        }
        model.off = 0;
        model.stops = false;
        ck_assert_msg(ended || reseal(), "seed %u: %s", seed, plan.conflicts.all[0]);
        ck_assert(!model.frozen && !model.pending);
        for (unsigned i = 0; i < config->host_count; i++) {
            ck_assert_uint_eq(model.keys[i], model.restored);
        }
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("deploy_model");
    TCase *tcase = tcase_create("deploy_model");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, a_reseal_survives_stops_lost_machines_and_other_commands, 0, 4);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
