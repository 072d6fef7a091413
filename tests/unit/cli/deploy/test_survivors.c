/* Tests the plans for lost machines: which survivor is recovered, and which hosts are rebuilt. */
#include "cli/deploy/survivors.h"

#include "tests/unit/cli/deploy/plan_fixture.h"

#define EAST (DEPLOY_HOST(0) | DEPLOY_HOST(2))

static void set_node(unsigned index, const char *key, json_t *value)
{
    (void)json_object_set_new(json_array_get(json_object_get(cluster.status, "nodes"), index), key,
                              value);
}

static void set_voters(int alive, int all)
{
    (void)json_object_set_new(cluster.status, "voters_alive", json_integer(alive));
    (void)json_object_set_new(cluster.status, "voters", json_integer(all));
}

/* A quad of which only the east, n0 and n2, is left. */
static void lose_west(void)
{
    setup();
    describe("hhhh", "");
    be_complete();
    set_voters(2, 4);
    (void)json_object_set_new(cluster.status, "generation", json_integer(1));
    for (unsigned i = 0; i < 4; i++) {
        set_node(i, "voter", json_true());
        set_node(i, "connected", json_boolean(i % 2 == 0));
        seen[i].has_data = seen[i].alone = true;
        seen[i].origin = 7;
        seen[i].generation = 1;
        seen[i].survivor = (struct deploy_survivor){
            .known = true, .last_term = 3, .last_index = 50, .unlock = "file"};
    }
    seen[1] = seen[3] = (struct deploy_seen){.absent = true};
}

static unsigned recover(uint64_t kept)
{
    deploy_plan_begin(config, "2", &plan);
    return deploy_survivors_plan(&(struct deploy_survivors){seen, cluster.status, kept}, &plan);
}

static bool is_refused(const char *words)
{
    return plan.conflict_count > 0 && strstr(plan.conflicts[0], words) != NULL;
}

START_TEST(a_higher_term_beats_a_longer_log_unless_its_records_are_damaged)
{
    seen[0].survivor.last_index = 60;
    ck_assert_uint_eq(recover(EAST), 0);
    seen[2].survivor.last_term = 4;
    ck_assert_uint_eq(recover(EAST), 2);
    ck_assert_uint_eq(plan.conflict_count, 0);
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_RECOVER), DEPLOY_HOST(2));
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_SET_ASIDE), DEPLOY_HOST(0));
    seen[2].survivor.differs = true;
    ck_assert_uint_eq(recover(EAST), 0);
}
END_TEST

START_TEST(a_witness_with_a_newer_log_is_not_chosen_but_named)
{
    config->hosts[2].kind = seen[2].kind = NODE_KIND_WITNESS;
    seen[2].survivor.last_index++;
    ck_assert_uint_eq(recover(EAST), 0);
    ck_assert_ptr_nonnull(strstr(plan.notes[2], "n2 has later changes than n0"));
}
END_TEST

START_TEST(of_equal_logs_the_only_serving_node_keeps_running)
{
    (void)snprintf(seen[2].state, sizeof seen[2].state, "locked");
    ck_assert_uint_eq(recover(EAST), 2);
    seen[0].edits.other_unlock = seen[2].edits.other_unlock = true; /* The shares are lost. */
    ck_assert_uint_eq(recover(EAST), 0);
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_KEY_FILE), DEPLOY_HOST(0));
}
END_TEST

START_TEST(a_stopped_survivor_is_started_before_any_choice)
{
    seen[2].state[0] = '\0';
    seen[2].survivor = (struct deploy_survivor){.known = false};
    (void)recover(EAST);
    ck_assert_uint_eq(plan.count, 1);
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_START_OLD), DEPLOY_HOST(2));
}
END_TEST

START_TEST(a_majority_or_a_running_node_elsewhere_forbids_a_recovery)
{
    (void)recover(DEPLOY_HOST(0));
    ck_assert(is_refused("n2 still runs"));
    seen[2].alone = false;
    (void)recover(DEPLOY_HOST(0));
    ck_assert(is_refused("n2 hears a majority"));
    set_voters(3, 4);
    (void)recover(EAST);
    ck_assert(is_refused("has a majority"));
}
END_TEST

START_TEST(a_later_recovery_elsewhere_forbids_a_recovery)
{
    seen[1] = (struct deploy_seen){.reached = true, .has_data = true, .origin = 7, .generation = 3};
    (void)recover(EAST);
    ck_assert(is_refused("n1 was recovered or restored later"));
}
END_TEST

START_TEST(the_best_survivor_must_be_known_to_unlock_again)
{
    seen[0].survivor = (struct deploy_survivor){.known = true, .last_term = 4, .unlock = "member"};
    (void)recover(EAST);
    ck_assert(is_refused("has no shares"));
    seen[0].survivor.shares[0] = 'A';
    (void)recover(EAST);
    ck_assert_uint_eq(plan.conflict_count, 0);
    ck_assert(deploy_survivors_need_shares(&seen[0], &plan));
    seen[0].survivor.key_lost = true;
    (void)recover(EAST);
    ck_assert(is_refused("n0 would not start again"));
    seen[0].survivor.known = false;
    (void)recover(EAST);
    ck_assert(is_refused("n0 runs a build"));
}
END_TEST

START_TEST(a_second_run_only_unlocks_the_recovered_node)
{
    seen[2].generation = 3;
    seen[2].alone = false;
    seen[2].survivor.recovered = true;
    (void)snprintf(seen[2].state, sizeof seen[2].state, "locked");
    ck_assert_uint_eq(recover(EAST), 2);
    ck_assert_uint_eq(plan.conflict_count, 0);
    ck_assert_uint_eq(plan.count, 1);
    ck_assert_int_eq(plan.steps[0].kind, STEP_UNLOCK);
}
END_TEST

START_TEST(only_a_named_host_that_does_not_work_loses_its_data)
{
    set_voters(3, 4);
    seen[0].replace = seen[2].replace = true;
    make(true);
    ck_assert_uint_eq(plan.count, 0);
    seen[2].state[0] = '\0';
    make(true);
    ck_assert(is_refused("still hears"));
    set_node(2, "connected", json_false());
    make(true);
    ck_assert_uint_eq(plan.conflict_count, 0);
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_SET_ASIDE), DEPLOY_HOST(2));
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_REPLACE), DEPLOY_HOST(2));
    seen[2].generation = 2;
    make(true);
    ck_assert(is_refused("later than the nodes that answer"));
    seen[2].origin = 8;
    make(true);
    ck_assert(is_refused("another cluster"));
    seen[2].replace = false;
    make(true);
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_SET_ASIDE), 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("survivors");
    TCase *tcase = tcase_create("survivors");

    tcase_add_checked_fixture(tcase, lose_west, teardown);
    tcase_add_test(tcase, a_higher_term_beats_a_longer_log_unless_its_records_are_damaged);
    tcase_add_test(tcase, a_witness_with_a_newer_log_is_not_chosen_but_named);
    tcase_add_test(tcase, of_equal_logs_the_only_serving_node_keeps_running);
    tcase_add_test(tcase, a_stopped_survivor_is_started_before_any_choice);
    tcase_add_test(tcase, a_majority_or_a_running_node_elsewhere_forbids_a_recovery);
    tcase_add_test(tcase, a_later_recovery_elsewhere_forbids_a_recovery);
    tcase_add_test(tcase, the_best_survivor_must_be_known_to_unlock_again);
    tcase_add_test(tcase, a_second_run_only_unlocks_the_recovered_node);
    tcase_add_test(tcase, only_a_named_host_that_does_not_work_loses_its_data);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
