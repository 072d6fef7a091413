/* Tests the plans for lost machines: which survivor is recovered, and which hosts are rebuilt. */

#include "tests/unit/cli/deploy/plan_fixture.h"

#define EAST (DEPLOY_HOST(0) | DEPLOY_HOST(2))

static void set_voters(unsigned answering, unsigned all)
{
    cluster.answering = answering;
    cluster.voters = all;
}

/* A quad of which only the east, n0 and n2, is left. */
static void lose_west(void)
{
    setup();
    describe("hhhh", "");
    be_complete();
    set_voters(2, 4);
    cluster.facts.generation = 1;
    for (unsigned i = 0; i < 4; i++) {
        cluster.facts.nodes[i].connected = i % 2 == 0;
        cluster.facts.nodes[i].state = i % 2 == 0 ? FACTS_READY : FACTS_UNREACHABLE;
        seen[i].has_data = seen[i].alone = true;
        seen[i].origin = 7;
        seen[i].generation = 1;
        seen[i].survivor = (struct deploy_survivor){
            .known = true, .last_term = 3, .last_index = 50, .has_key_file = true};
    }
    seen[1] = seen[3] = (struct deploy_seen){.state = HOST_UNREACHED};
}

static unsigned recover(uint64_t kept)
{
    goal.kind = DEPLOY_RECOVER;
    for (unsigned i = 0; i < config->host_count; i++) {
        deploy_names_set(goal.names, config->hosts[i].name, DEPLOY_HAS(kept, i));
    }
    make(true);
    return plan.first;
}

START_TEST(a_higher_term_beats_a_longer_log_unless_its_records_are_damaged)
{
    seen[0].survivor.last_index = 60;
    ck_assert_uint_eq(recover(EAST), 0);
    seen[2].survivor.last_term = 4;
    ck_assert_uint_eq(recover(EAST), 2);
    ck_assert_uint_eq(plan.conflicts.count, 0);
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
    ck_assert_ptr_nonnull(strstr(plan.notes.all[2], "n2 has later changes than n0"));
}
END_TEST

static bool has_note(const char *words)
{
    for (unsigned i = 0; i < plan.notes.count; i++) {
        if (strstr(plan.notes.all[i], words) != NULL) {
            return true;
        }
    }
    return false;
}

START_TEST(a_majority_of_disks_is_no_reason_to_wait_for_a_doubtful_node)
{
    seen[1] = seen[0];
    (void)snprintf(seen[1].node, sizeof seen[1].node, "n1");
    cluster.facts.nodes[1].connected = true;
    recover(EAST | DEPLOY_HOST(1));
    ck_assert(has_note("do not recover"));
    cluster.facts.nodes[1].condition.disk.doubt = DISK_DOUBT_LOG;
    recover(EAST | DEPLOY_HOST(1));
    ck_assert(has_note("n1 is doubtful"));
    ck_assert(!has_note("do not recover"));
}
END_TEST

START_TEST(a_doubtful_node_is_not_taken_for_locked)
{
    be_complete();
    set_voters(2, 4);
    seen[0].state = HOST_STARTING;
    make(true);
    ck_assert(has_note("may be locked"));
    cluster.facts.nodes[0].condition.disk.doubt = DISK_DOUBT_LOG;
    make(true);
    ck_assert(has_note("n0 is doubtful"));
    ck_assert(!has_note("locked"));
}
END_TEST

START_TEST(of_equal_logs_the_only_serving_node_keeps_running)
{
    seen[2].state = HOST_LOCKED;
    ck_assert_uint_eq(recover(EAST), 2);
    seen[0].edits.other_unlock = seen[2].edits.other_unlock = true; /* The shares are lost. */
    ck_assert_uint_eq(recover(EAST), 0);
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_KEY_FILE), DEPLOY_HOST(0));
}
END_TEST

START_TEST(a_stopped_survivor_is_started_before_any_choice)
{
    seen[2].state = HOST_DOWN;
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
    seen[1] =
        (struct deploy_seen){.state = HOST_DOWN, .has_data = true, .origin = 7, .generation = 3};
    (void)recover(EAST);
    ck_assert(is_refused("n1 was recovered or restored later"));
}
END_TEST

START_TEST(the_best_survivor_must_be_known_to_unlock_again)
{
    seen[0].survivor = (struct deploy_survivor){.known = true, .last_term = 4};
    (void)recover(EAST);
    ck_assert(is_refused("has no shares"));
    seen[0].survivor.shares[0] = 'A';
    (void)recover(EAST);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    ck_assert(deploy_plan_needs_shares(&plan));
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
    seen[2].state = HOST_LOCKED;
    ck_assert_uint_eq(recover(EAST), 2);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    ck_assert_uint_eq(plan.count - plan.foreseen, 1);
    ck_assert_int_eq(plan.steps[0].kind, STEP_UNLOCK);
}
END_TEST

START_TEST(only_a_named_host_that_does_not_work_loses_its_data)
{
    set_voters(3, 4);
    goal.kind = DEPLOY_REPLACE;
    deploy_names_set(goal.names, "e", true);
    make(true);
    ck_assert_uint_eq(plan.count, 0);
    seen[2].state = HOST_DOWN;
    make(true);
    ck_assert(is_refused("still hears"));
    cluster.facts.nodes[2].connected = false;
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_SET_ASIDE), DEPLOY_HOST(2));
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_REPLACE), DEPLOY_HOST(2));
    seen[2].generation = 2;
    make(true);
    ck_assert(is_refused("later than the nodes that answer"));
    seen[2].origin = 8;
    make(true);
    ck_assert(is_refused("another cluster"));
    goal.kind = DEPLOY_APPLY;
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
    tcase_add_test(tcase, a_majority_of_disks_is_no_reason_to_wait_for_a_doubtful_node);
    tcase_add_test(tcase, a_doubtful_node_is_not_taken_for_locked);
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
