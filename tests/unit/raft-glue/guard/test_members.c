/* Tests which membership changes may start. The tests fill in the struct raft directly, because the
 * policy only reads it. */
#include "raft-glue/guard/members.h"

#include <string.h>

#include "tests/lib/test.h"

#define SERVERS 4u

struct world {
    struct raft raft;
    struct raft_io io;
    raft_time now_ms;
    struct raft_server servers[SERVERS];
    struct raft_progress progress[SERVERS];
};

static struct world world;
static char address[] = "node";

static raft_time read_time(struct raft_io *io)
{
    (void)io;
    return world.now_ms;
}

/* Server 1 leads three voters and a spare. All servers are up to date at index 10. */
static void setup(void)
{
    memset(&world, 0, sizeof world);
    for (unsigned i = 0; i < SERVERS; i++) {
        world.servers[i] = (struct raft_server){
            .id = i + 1, .address = address, .role = i < 3 ? RAFT_VOTER : RAFT_SPARE};
        world.progress[i] = (struct raft_progress){.match_index = 10, .recent_recv = true};
    }
    world.now_ms = 1400;
    world.io.time = read_time;
    world.raft.io = &world.io;
    world.raft.election_timer_start = 1000;
    world.raft.election_timeout = 500;
    world.raft.id = 1;
    world.raft.state = RAFT_LEADER;
    world.raft.configuration.servers = world.servers;
    world.raft.configuration.n = SERVERS;
    world.raft.configuration_index = 8;
    world.raft.commit_index = 10;
    world.raft.last_stored = 10;
    world.raft.current_term = 7;
    world.raft.log.snapshot.last_index = 10; /* as good as an entry there */
    world.raft.log.snapshot.last_term = 7;
    world.raft.leader_state.progress = world.progress;
}

START_TEST(a_settled_leader_may_change)
{
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_OK);
}
END_TEST

/* An older leader's change may still be pending in the log. */
START_TEST(not_before_an_entry_of_its_own_term_is_committed)
{
    world.raft.log.snapshot.last_term = 6;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_EBUSY);
}
END_TEST

START_TEST(only_a_leader_may)
{
    world.raft.state = RAFT_FOLLOWER;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_ENOTLEADER);
}
END_TEST

START_TEST(not_while_a_change_a_promotion_or_a_transfer_runs)
{
    struct raft_change change;
    struct raft_transfer transfer;

    world.raft.leader_state.change = &change;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_EBUSY);
    world.raft.leader_state.change = NULL;
    world.raft.leader_state.promotee_id = 4;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_EBUSY);
    world.raft.leader_state.promotee_id = 0;
    world.raft.transfer = &transfer;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_EBUSY);
    world.raft.transfer = NULL;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_OK);
}
END_TEST

START_TEST(a_leader_does_not_take_itself_out)
{
    ck_assert_int_eq(members_may_change(&world.raft, 1, true), QH_EREFUSED);
    ck_assert_int_eq(members_may_change(&world.raft, 2, true), QH_OK);
    world.servers[0].role = RAFT_STANDBY;
    ck_assert_int_eq(members_may_change(&world.raft, 1, false), QH_OK);
}
END_TEST

START_TEST(not_while_the_configuration_is_uncommitted)
{
    world.raft.configuration_uncommitted_index = 11;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_EBUSY);
    world.raft.configuration_uncommitted_index = 0;
    world.raft.commit_index = 7;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_EBUSY);
}
END_TEST

START_TEST(every_voter_must_hold_the_configuration)
{
    world.progress[2].match_index = 7;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_EBUSY);
    world.progress[2].match_index = 8;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_OK);
    world.progress[3].match_index = 0; /* a spare may lag */
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_OK);
    world.raft.last_stored = 7; /* the leader's own disk can also lag */
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_EBUSY);
}
END_TEST

START_TEST(the_server_that_goes_need_not_hold_it)
{
    world.progress[2].match_index = 0;
    ck_assert_int_eq(members_may_change(&world.raft, 3, true), QH_OK);
}
END_TEST

START_TEST(dead_voters_do_not_keep_each_other_from_being_removed)
{
    world.servers[3].role = RAFT_VOTER;
    world.progress[2] = (struct raft_progress){0};
    world.progress[3] = (struct raft_progress){.match_index = 7}; /* it died under this leader */
    ck_assert_int_eq(members_may_change(&world.raft, 3, true), QH_OK);
    ck_assert_int_eq(members_may_change(&world.raft, 4, true), QH_OK);
    world.progress[3].recent_recv = true; /* alive after all, and behind */
    ck_assert_int_eq(members_may_change(&world.raft, 3, true), QH_EBUSY);
}
END_TEST

START_TEST(a_dead_voter_does_not_keep_a_new_one_out)
{
    world.progress[2] = (struct raft_progress){.match_index = 7};
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_OK);
    world.progress[1] = (struct raft_progress){.match_index = 7}; /* the majority is gone */
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_EBUSY);
}
END_TEST

START_TEST(a_voter_is_silent_only_after_it_had_time_to_answer)
{
    world.progress[2] = (struct raft_progress){.match_index = 7};
    world.now_ms = 1249;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_EBUSY);
    world.now_ms = 1250;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_OK);
}
END_TEST

START_TEST(a_living_voter_stays_while_the_others_are_no_majority_without_it)
{
    world.progress[2] = (struct raft_progress){0};
    ck_assert_int_eq(members_may_change(&world.raft, 2, true), QH_EBUSY); /* 1 of 2 would be left */
    ck_assert_int_eq(members_may_change(&world.raft, 3, true), QH_OK);
}
END_TEST

START_TEST(a_silent_standby_is_not_promoted_and_blocks_no_other_change)
{
    world.servers[3].role = RAFT_STANDBY;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_OK);
    world.progress[3].recent_recv = false;
    ck_assert_int_eq(members_may_change(&world.raft, 4, false), QH_EBUSY);
    ck_assert_int_eq(members_may_change(&world.raft, 4, true), QH_OK);
    ck_assert_int_eq(members_may_change(&world.raft, 3, true), QH_OK);
}
END_TEST

START_TEST(a_match_index_is_known_for_members_on_the_leader)
{
    raft_index match = 99;

    ck_assert(members_match_index(&world.raft, 2, &match));
    ck_assert_uint_eq(match, 10);
    match = 99;
    ck_assert(!members_match_index(&world.raft, 77, &match));
    world.raft.state = RAFT_FOLLOWER;
    ck_assert(!members_match_index(&world.raft, 2, &match));
    ck_assert_uint_eq(match, 99);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("members");
    TCase *tcase = tcase_create("members");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, a_settled_leader_may_change);
    tcase_add_test(tcase, only_a_leader_may);
    tcase_add_test(tcase, not_before_an_entry_of_its_own_term_is_committed);
    tcase_add_test(tcase, not_while_a_change_a_promotion_or_a_transfer_runs);
    tcase_add_test(tcase, a_leader_does_not_take_itself_out);
    tcase_add_test(tcase, not_while_the_configuration_is_uncommitted);
    tcase_add_test(tcase, every_voter_must_hold_the_configuration);
    tcase_add_test(tcase, the_server_that_goes_need_not_hold_it);
    tcase_add_test(tcase, dead_voters_do_not_keep_each_other_from_being_removed);
    tcase_add_test(tcase, a_dead_voter_does_not_keep_a_new_one_out);
    tcase_add_test(tcase, a_voter_is_silent_only_after_it_had_time_to_answer);
    tcase_add_test(tcase, a_living_voter_stays_while_the_others_are_no_majority_without_it);
    tcase_add_test(tcase, a_silent_standby_is_not_promoted_and_blocks_no_other_change);
    tcase_add_test(tcase, a_match_index_is_known_for_members_on_the_leader);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
