/* Tests what an unfinished job allows and forbids. */
#include "tests/unit/cli/deploy/plan_fixture.h"

static void be_three(void)
{
    setup();
    describe("hhh", "partitions: [{name: web}, {name: pay}]");
    be_complete();
    for (unsigned i = 0; i < config->host_count; i++) {
        cluster.facts.nodes[i].connected = seen[i].has_data = seen[i].can_freeze = true;
        cluster.facts.nodes[i].format = cluster.facts.format;
        seen[i].origin = 1;
        seen[i].generation = 2;
    }
    cluster.facts.generation = 2;
    cluster.answering = 3;
    goal.kind = DEPLOY_RESEAL;
}

/* Writes the job of the present plan to the hosts. */
static void confirm(void)
{
    struct deploy_job job;

    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    job = deploy_plan_job(&plan);
    deploy_job_close(&world.job);
    world.job = job;
}

START_TEST(a_reseal_wipes_no_host_that_a_later_recovery_has_left_out)
{
    confirm();
    seen[0].generation = seen[1].generation = cluster.facts.generation = 3;
    make(true);
    ck_assert(is_refused("n2: it was left out") && is_refused("end the reseal with --abort"));
}
END_TEST

START_TEST(a_reseal_removes_no_host_that_was_forgiven_meanwhile)
{
    struct stolen_host host = {.name = "gone", .forgiven = _i == 1};

    confirm();
    deploy_names_set(world.job.hosts, host.name, true);
    ck_assert_int_eq(stolen_merge(&world.stolen, &host), QH_OK);
    cluster.facts.nodes[cluster.facts.node_count++] = (struct facts_node){.name = "gone"};
    make(true);
    ck_assert_int_eq(deploy_plan_has(&plan, STEP_REMOVE), _i == 0);
}
END_TEST

START_TEST(a_planned_reseal_does_not_pass_over_a_theft)
{
    struct stolen_host host = {.name = "gone"};

    if (_i == 1) {
        confirm();
    }
    ck_assert_int_eq(stolen_merge(&world.stolen, &host), QH_OK);
    make(true);
    ck_assert(is_refused("gone was stolen with the present master key"));
    goal.theft = true;
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    goal.theft = false;
    cluster.facts.master_key.reseals = 1;
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 0);
}
END_TEST

START_TEST(a_reseal_refuses_a_host_that_keeps_an_older_build)
{
    cluster.facts.nodes[1].format--;
    make(true);
    ck_assert(is_refused("n1: runs an older build"));
    seen[1].compared = -1;
    make(true);
    ck_assert(!is_refused("runs an older build"));
}
END_TEST

START_TEST(a_reseal_does_not_restore_on_a_host_in_maintenance)
{
    seen[2].state = HOST_DRAINED;
    cluster.facts.nodes[2].drained = true;
    make(true);
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_FIRST), DEPLOY_HOST(1));
}
END_TEST

START_TEST(apply_makes_no_partition_while_a_restore_is_unfinished)
{
    goal.kind = DEPLOY_APPLY;
    world.job.kind = DEPLOY_RESTORE;
    world.job.stage = _i == 0 ? STAGE_RESTORED : STAGE_ENDED;
    make(true);
    ck_assert(deploy_plan_has(&plan, STEP_PARTITION));
    ck_assert_int_eq(is_refused("pay would return empty"), _i == 0);
}
END_TEST

START_TEST(a_restart_does_not_replace_an_unfinished_upgrade)
{
    goal.kind = DEPLOY_RESTART;
    world.job.kind = DEPLOY_UPGRADE;
    world.job.stage = _i == 0 ? STAGE_BEGUN : STAGE_ENDED;
    make(true);
    ck_assert_int_eq(is_refused("is unfinished"), _i == 0);
}
END_TEST

START_TEST(the_advice_on_a_job_names_only_what_works)
{
    char text[DEPLOY_NOTE_ROOM];

    world.job.kind = DEPLOY_RESEAL;
    world.job.stage = STAGE_COMMITTED;
    ck_assert_ptr_nonnull(strstr(deploy_plan_job_text(&goal, &world.job, text), "--abort"));
    world.job.stage = STAGE_RESTORED;
    ck_assert_ptr_null(strstr(deploy_plan_job_text(&goal, &world.job, text), "--abort"));
    world.job.kind = DEPLOY_UPGRADE;
    world.job.earlier = 1;
    ck_assert_ptr_nonnull(strstr(deploy_plan_job_text(&goal, &world.job, text), "--back DIR"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("job");
    TCase *tcase = tcase_create("job");

    tcase_add_checked_fixture(tcase, be_three, teardown);
    tcase_add_test(tcase, a_reseal_wipes_no_host_that_a_later_recovery_has_left_out);
    tcase_add_loop_test(tcase, a_reseal_removes_no_host_that_was_forgiven_meanwhile, 0, 2);
    tcase_add_loop_test(tcase, a_planned_reseal_does_not_pass_over_a_theft, 0, 2);
    tcase_add_test(tcase, a_reseal_refuses_a_host_that_keeps_an_older_build);
    tcase_add_test(tcase, a_reseal_does_not_restore_on_a_host_in_maintenance);
    tcase_add_loop_test(tcase, apply_makes_no_partition_while_a_restore_is_unfinished, 0, 2);
    tcase_add_loop_test(tcase, a_restart_does_not_replace_an_unfinished_upgrade, 0, 2);
    tcase_add_test(tcase, the_advice_on_a_job_names_only_what_works);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
