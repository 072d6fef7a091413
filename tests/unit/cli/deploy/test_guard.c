/* Tests who is waited for, and the rules that keep a step from running. */
#include "tests/unit/cli/deploy/plan_fixture.h"

static char why[DEPLOY_NOTE_ROOM];

static void be_a_quad(void)
{
    setup();
    describe("hhhhr", "");
    be_complete();
    for (unsigned i = 0; i < config->host_count; i++) {
        cluster.facts.nodes[i].connected = seen[i].has_data = true;
        seen[i].origin = seen[i].generation = 1;
        memcpy(seen[i].edits.unlock.file, "/k", sizeof "/k");
    }
    cluster.voters = cluster.answering = 4;
    world.job.origin = world.job.generation = 1;
    make(true);
}

static enum deploy_verdict judge(enum deploy_step_kind kind, unsigned index)
{
    return deploy_guard(&plan, &(struct deploy_step){.kind = kind, .index = index}, false, why);
}

static void lose(unsigned index)
{
    cluster.facts.nodes[index].connected = false;
    cluster.answering -= cluster.facts.nodes[index].voter;
}

START_TEST(a_restart_waits_for_others_and_never_costs_the_majority)
{
    ck_assert_int_eq(judge(STEP_RESTART, 0), GUARD_PASSES);
    lose(4);
    ck_assert_int_eq(judge(STEP_RESTART, 0), GUARD_WAITS);
    plan.absent = DEPLOY_HOST(3) | DEPLOY_HOST(4);
    ck_assert_int_eq(judge(STEP_RESTART, 0), GUARD_PASSES);
    lose(3);
    ck_assert_int_eq(judge(STEP_RESTART, 0), GUARD_REFUSES);
    ck_assert_ptr_nonnull(strstr(why, "the majority needs it"));
}
END_TEST

START_TEST(a_wait_ends_when_votes_fit_roles_and_passes_over_left_out_nodes)
{
    cluster.facts.nodes[4].kind = NODE_KIND_HSM;
    ck_assert(!deploy_world_answers(&world, 0, NODES_MAX));
    cluster.facts.nodes[4].left_out = true;
    ck_assert(deploy_world_answers(&world, 0, NODES_MAX));
    lose(2);
    lose(3);
    ck_assert(!deploy_world_answers(&world, UINT64_MAX, NODES_MAX));
}
END_TEST

START_TEST(a_key_giver_is_another_data_node_that_works_or_is_expected)
{
    for (unsigned i = 1; i < config->host_count; i++) {
        lose(i);
    }
    ck_assert(!deploy_world_has_key_giver(&world, 0, DEPLOY_HOST(0)));
    ck_assert(deploy_world_has_key_giver(&world, 0, DEPLOY_HOST(4)));
    ck_assert(deploy_world_has_key_giver(&world, 1, 0));
}
END_TEST

START_TEST(only_a_drain_of_deploy_is_ended)
{
    cluster.facts.nodes[1].drained = cluster.facts.nodes[2].drained = true;
    cluster.facts.nodes[2].drain_id = 7;
    make(true);
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_UNDRAIN), DEPLOY_HOST(2));
}
END_TEST

START_TEST(no_wipe_takes_a_stopped_majority_of_the_old_cluster)
{
    seen[0].state = seen[1].state = HOST_DOWN;
    ck_assert_ptr_nonnull(deploy_guard_wipe(&plan, 0));
    for (unsigned i = 0; i < 4; i++) {
        deploy_names_set(world.job.voters, config->hosts[i].name, true);
    }
    ck_assert_ptr_null(deploy_guard_wipe(&plan, 0));
    seen[2].state = HOST_DOWN;
    ck_assert_ptr_nonnull(deploy_guard_wipe(&plan, 0));
    seen[2].state = HOST_LOCKED;
    ck_assert_ptr_null(deploy_guard_wipe(&plan, 0));

    seen[2] = (struct deploy_seen){.state = HOST_EMPTY};
    ck_assert_ptr_nonnull(deploy_guard_wipe(&plan, 0));
    deploy_names_set(world.job.done, "n2", true);
    ck_assert_ptr_null(deploy_guard_wipe(&plan, 0));

    seen[0].generation++; /* by a recovery, after which it may be the only voter */
    ck_assert_ptr_nonnull(deploy_guard_wipe(&plan, 0));
}
END_TEST

/* The old cluster had three voters, and the file has other hosts besides. */
START_TEST(no_wipe_takes_a_stopped_node_while_most_old_voters_are_unknown)
{
    static const enum deploy_state states[] = {HOST_UNREACHED, HOST_SILENT, HOST_DOWN, HOST_READY};

    deploy_names_set(world.job.voters, "n0", true);
    deploy_names_set(world.job.voters, "n1", true);
    deploy_names_set(world.job.voters, "n2", true);
    seen[0].state = HOST_DOWN;
    ck_assert_ptr_null(deploy_guard_wipe(&plan, 0));
    seen[1].state = states[_i];
    deploy_names_set(world.job.voters, "n1", states[_i] != HOST_READY);
    deploy_names_set(world.job.voters, "not-in-the-file", states[_i] == HOST_READY);
    ck_assert_ptr_nonnull(deploy_guard_wipe(&plan, 0));
    ck_assert_ptr_null(deploy_guard_wipe(&plan, 2));
}
END_TEST

START_TEST(an_upgrade_is_unfinished_once_a_host_has_its_version)
{
    world.job.kind = DEPLOY_UPGRADE;
    world.job.stage = STAGE_BEGUN;
    memcpy(world.job.version, "99", sizeof "99");
    ck_assert(!deploy_world_job_open(&world));
    (void)snprintf(seen[1].version, sizeof seen[1].version, "%s",
                   (const char *[]){"99", "", "3"}[_i]);
    ck_assert(deploy_world_job_open(&world));
    ck_assert_ptr_nonnull(strstr(deploy_plan_job_text(&goal, &world.job, why), "upgrade to 99"));
}
END_TEST

START_TEST(no_wipe_takes_the_last_server_or_foreign_or_unseen_data)
{
    ck_assert_ptr_null(deploy_guard_wipe(&plan, 0));
    for (unsigned i = 1; _i == 0 && i < config->host_count; i++) {
        seen[i].state = HOST_DOWN;
    }
    seen[0].origin += _i == 1;
    seen[0].node[0] = _i == 2 ? 'x' : 'n';
    seen[0].has_old_data = _i == 3;
    ck_assert_ptr_nonnull(deploy_guard_wipe(&plan, 0));
    deploy_names_set(world.job.checked, "n0", true);
    ck_assert((deploy_guard_wipe(&plan, 0) == NULL) == (_i == 3));
}
END_TEST

START_TEST(a_node_is_ahead_if_it_was_not_frozen_since_the_backup)
{
    world.job.revision = 10;
    seen[1].revision = 12;
    seen[1].freeze_revision = 10;
    ck_assert_ptr_null(deploy_world_ahead(&world));
    seen[1].freeze_revision = _i == 0 ? 0 : 11;
    ck_assert_str_eq(deploy_world_ahead(&world), "n1");
}
END_TEST

START_TEST(a_job_on_the_hosts_justifies_no_wipe_and_a_stolen_host_gets_no_step)
{
    struct stolen_host host = {.name = "n1"};

    ck_assert_int_eq(judge(STEP_FIRST, 0), GUARD_REFUSES);
    ck_assert_int_eq(judge(STEP_MOVE, 0), GUARD_REFUSES);
    ck_assert_int_eq(stolen_merge(&world.stolen, &host), QH_OK);
    ck_assert_int_eq(judge(STEP_START_OLD, 1), GUARD_REFUSES);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("deploy_guard");
    TCase *tcase = tcase_create("deploy_guard");

    tcase_add_checked_fixture(tcase, be_a_quad, teardown);
    tcase_add_test(tcase, a_restart_waits_for_others_and_never_costs_the_majority);
    tcase_add_test(tcase, a_wait_ends_when_votes_fit_roles_and_passes_over_left_out_nodes);
    tcase_add_test(tcase, a_key_giver_is_another_data_node_that_works_or_is_expected);
    tcase_add_test(tcase, only_a_drain_of_deploy_is_ended);
    tcase_add_test(tcase, no_wipe_takes_a_stopped_majority_of_the_old_cluster);
    tcase_add_loop_test(tcase, no_wipe_takes_a_stopped_node_while_most_old_voters_are_unknown, 0,
                        4);
    tcase_add_loop_test(tcase, an_upgrade_is_unfinished_once_a_host_has_its_version, 0, 3);
    tcase_add_loop_test(tcase, no_wipe_takes_the_last_server_or_foreign_or_unseen_data, 0, 4);
    tcase_add_loop_test(tcase, a_node_is_ahead_if_it_was_not_frozen_since_the_backup, 0, 2);
    tcase_add_test(tcase, a_job_on_the_hosts_justifies_no_wipe_and_a_stolen_host_gets_no_step);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
