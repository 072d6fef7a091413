/* Tests on the real libraft that committed entries stay committed: which entries the guard applies
 * after a restart, and how it reacts when a leader contradicts them. */
#include <string.h>

#include "tests/lib/test.h"
#include "tests/unit/fixture/scripted.h"

#define WITHOUT(rule) (GUARD_RULES_ALL & ~(unsigned)(rule))

static struct scripted a;

/* Starts server 1 of three in term 7, with a vote for server 2. Index 1 is the configuration, 2 and
 * 3 are of term 1, 4 and 5 of term 2. */
static void restart(unsigned rules)
{
    scripted_init(&a, 1, rules);
    a.term = 7;
    a.vote = 2;
    scripted_store_change(&a, 1, 3);
    scripted_store(&a, 1, "two");
    scripted_store(&a, 1, "three");
    scripted_store(&a, 2, "four");
    scripted_store(&a, 2, "five");
    scripted_start(&a);
}

START_TEST(a_restarted_server_applies_what_it_had_applied)
{
    restart(GUARD_RULES_ALL);
    ck_assert_uint_eq(a.applied_count, 0); /* this is all that libraft knows */
    ck_assert(guard_apply_committed(&a.guard, 4, 2));
    ck_assert_uint_eq(a.applied_count, 3);
    ck_assert_str_eq(a.applied[0].data, "two");
    ck_assert_str_eq(a.applied[2].data, "four");
    ck_assert_uint_eq(a.raft.last_applied, 4);
    /* Nobody has noticed. */
    ck_assert_uint_eq(a.sent_count, 0);
    ck_assert_uint_eq(a.term, 7);
    ck_assert_uint_eq(a.vote, 2);
    ck_assert_uint_eq(a.raft.follower_state.current_leader.id, 0);
    ck_assert_uint_eq(a.guard.match, 0);
    /* A leader continues from the applied entries. */
    scripted_append_entries(
        &a, 3,
        (struct raft_append_entries){
            .term = 8, .prev_log_index = 5, .prev_log_term = 2, .leader_commit = 5},
        NULL, 0);
    ck_assert_uint_eq(a.applied_count, 4);
    ck_assert_str_eq(a.applied[3].data, "five");
}
END_TEST

START_TEST(a_membership_that_was_applied_is_so_again)
{
    scripted_init(&a, 1, GUARD_RULES_ALL);
    a.term = 2;
    scripted_store_change(&a, 1, 3);
    scripted_store(&a, 1, "first");
    scripted_store_change(&a, 2, 4);
    scripted_store(&a, 2, "last");
    scripted_start(&a);
    ck_assert(!guard_snapshot_allowed(&a.guard));
    ck_assert(guard_apply_committed(&a.guard, 4, 2));
    ck_assert_uint_eq(a.raft.configuration.n, 4);
    ck_assert_uint_eq(a.raft.configuration_index, 3);
    ck_assert_uint_eq(a.raft.configuration_uncommitted_index, 0);
    ck_assert(guard_snapshot_allowed(&a.guard));
}
END_TEST

START_TEST(a_log_that_is_not_the_one_of_before_is_refused)
{
    restart(GUARD_RULES_ALL);
    ck_assert(!guard_apply_committed(&a.guard, 6, 2)); /* it ends before */
    ck_assert(!guard_apply_committed(&a.guard, 4, 3)); /* it has another entry there */
    ck_assert_uint_eq(a.applied_count, 0);
    ck_assert(guard_apply_committed(&a.guard, 5, 2));
}
END_TEST

START_TEST(an_older_index_than_the_known_one_changes_nothing)
{
    restart(GUARD_RULES_ALL);
    ck_assert(guard_apply_committed(&a.guard, 5, 2));
    ck_assert(guard_apply_committed(&a.guard, 3, 1));
    ck_assert_uint_eq(a.applied_count, 4);
    ck_assert_uint_eq(a.raft.commit_index, 5);
}
END_TEST

/* Server 3 leads with an old disk. It has a different entry at an index that this server knows to
 * be committed. */
static void contradict(struct scripted *node)
{
    struct scripted_entry entry = scripted_entry(8, "other");

    scripted_append_entries(
        node, 3, (struct raft_append_entries){.term = 8, .prev_log_index = 3, .prev_log_term = 1},
        &entry, 1);
}

START_TEST(r20_a_leader_without_committed_entries_stops_nobody)
{
    restart(WITHOUT(GUARD_R20_COMMITTED_STAYS));
    ck_assert(guard_apply_committed(&a.guard, 5, 2));
    ck_assert(scripted_dies(&a, contradict)); /* again at every start */

    restart(GUARD_RULES_ALL);
    ck_assert(guard_apply_committed(&a.guard, 5, 2));
    ck_assert(!scripted_dies(&a, contradict));
    ck_assert_uint_eq(a.guard.contradicted_by, 3);
    ck_assert(scripted_disk_has(&a, 4, "four"));
    ck_assert_uint_eq(a.raft.follower_state.current_leader.id, 0);
}
END_TEST

START_TEST(r20_the_entry_before_the_new_ones_is_compared_as_well)
{
    restart(GUARD_RULES_ALL);
    ck_assert(guard_apply_committed(&a.guard, 5, 2));
    scripted_append_entries(
        &a, 3, (struct raft_append_entries){.term = 8, .prev_log_index = 4, .prev_log_term = 6},
        NULL, 0);
    ck_assert_uint_eq(a.guard.contradicted_by, 3);
}
END_TEST

START_TEST(r20_so_does_a_snapshot)
{
    restart(GUARD_RULES_ALL);
    ck_assert(guard_apply_committed(&a.guard, 5, 2));
    scripted_install(&a, 3, 8, 4, 6, 3);
    ck_assert_uint_eq(a.guard.contradicted_by, 3);
    ck_assert_uint_eq(a.disk_count, 0);
}
END_TEST

START_TEST(r20_a_contradicted_server_takes_no_part)
{
    restart(GUARD_RULES_ALL);
    ck_assert(guard_apply_committed(&a.guard, 5, 2));
    contradict(&a);
    scripted_vote(&a, 2,
                  (struct raft_request_vote){.term = 9, .last_log_index = 9, .last_log_term = 8});
    scripted_time_out(&a);
    ck_assert(!guard_campaign(&a.guard));
    ck_assert_int_eq(a.raft.state, RAFT_FOLLOWER);
    ck_assert_uint_eq(a.raft.current_term, 7);
    ck_assert_uint_eq(a.sent_count, 0);
}
END_TEST

START_TEST(r20_what_is_not_committed_gives_way_as_ever)
{
    restart(GUARD_RULES_ALL);
    ck_assert(guard_apply_committed(&a.guard, 3, 1));
    contradict(&a);
    scripted_disk_all(&a);
    ck_assert_uint_eq(a.guard.contradicted_by, 0);
    ck_assert(scripted_disk_has(&a, 4, "other"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("guard_certain");
    TCase *tcase = tcase_create("guard_certain");

    tcase_add_test(tcase, a_restarted_server_applies_what_it_had_applied);
    tcase_add_test(tcase, a_membership_that_was_applied_is_so_again);
    tcase_add_test(tcase, a_log_that_is_not_the_one_of_before_is_refused);
    tcase_add_test(tcase, an_older_index_than_the_known_one_changes_nothing);
    tcase_add_test(tcase, r20_a_leader_without_committed_entries_stops_nobody);
    tcase_add_test(tcase, r20_the_entry_before_the_new_ones_is_compared_as_well);
    tcase_add_test(tcase, r20_so_does_a_snapshot);
    tcase_add_test(tcase, r20_a_contradicted_server_takes_no_part);
    tcase_add_test(tcase, r20_what_is_not_committed_gives_way_as_ever);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
