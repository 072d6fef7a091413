/* Tests the notice of a commit, on the leader that sends it and on the follower that keeps it. */
#include "raft-glue/guard/guard_private.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/scripted.h"

#define TERM 2u
#define NEAR 2u
#define FAR 3u
#define BARRIER 2u /* the index of the leader's first entry */
#define VALUE 3u   /* the index of its second entry */

static struct scripted node;

static void start(void)
{
    scripted_init(&node, 1, GUARD_RULES_ALL);
    node.term = 1;
    scripted_store_change(&node, 1, 3);
    scripted_start(&node);
}

/* The leader */

static void acknowledge(raft_id server, raft_index index)
{
    scripted_append_result(&node, server, TERM, 0, index);
}

/* The entry at VALUE is committed by NEAR, and is on its way to FAR. */
static void commit_without_far(void)
{
    scripted_elect(&node);
    scripted_disk_all(&node);
    acknowledge(NEAR, BARRIER);
    acknowledge(FAR, BARRIER);
    scripted_apply(&node, "value");
    scripted_disk_all(&node);
    acknowledge(NEAR, VALUE);
    ck_assert_uint_eq(node.raft.commit_index, VALUE);
}

static void expect_notices(unsigned count, raft_id last_server)
{
    const struct raft_append_entries *sent =
        &scripted_last(&node, RAFT_IO_APPEND_ENTRIES, last_server)->message.append_entries;

    ck_assert_uint_eq(node.guard.counters.commits_told, count);
    ck_assert_uint_eq(sent->n_entries, 0);
    ck_assert_uint_eq(sent->prev_log_index, VALUE);
    ck_assert_uint_eq(sent->prev_log_term, TERM);
    ck_assert_uint_eq(sent->leader_commit, VALUE);
}

START_TEST(each_follower_gets_one_notice_which_waits_for_no_acknowledgement)
{
    commit_without_far();
    guard_tell_commit(&node.guard, FAR);
    expect_notices(1, FAR);
    guard_tell_commit(&node.guard, 0);
    expect_notices(2, NEAR);
    acknowledge(FAR, VALUE);
    guard_tell_commit(&node.guard, 0);
    expect_notices(2, FAR);
}
END_TEST

START_TEST(a_follower_that_was_still_writing_gets_a_second_notice)
{
    commit_without_far();
    guard_tell_commit(&node.guard, FAR);
    acknowledge(FAR, BARRIER);
    expect_notices(1, FAR);
    acknowledge(FAR, VALUE);
    expect_notices(2, FAR);
    acknowledge(FAR, VALUE);
    expect_notices(2, FAR);
}
END_TEST

START_TEST(later_entries_replace_both_notices)
{
    commit_without_far();
    guard_tell_commit(&node.guard, FAR);
    acknowledge(FAR, BARRIER);
    scripted_apply(&node, "later");
    acknowledge(FAR, VALUE);
    guard_tell_commit(&node.guard, 0);
    ck_assert_uint_eq(node.guard.counters.commits_told, 1);
}
END_TEST

START_TEST(a_notice_waits_while_the_follower_is_probed)
{
    commit_without_far();
    guard_progress_of(&node.raft, FAR)->state = PROGRESS_PROBE;
    guard_tell_commit(&node.guard, FAR);
    ck_assert_uint_eq(node.guard.counters.commits_told, 0);
    acknowledge(FAR, VALUE);
    expect_notices(1, FAR);
}
END_TEST

/* The follower, whose leader is NEAR */

/* Each entry from index 2 to @last has a write of its own, which stays pending. */
static void receive_up_to(raft_index last)
{
    const struct scripted_entry entry = scripted_entry(TERM, "value");

    for (raft_index previous = 1; previous < last; previous++) {
        struct raft_append_entries args = {.term = TERM,
                                           .prev_log_index = previous,
                                           .prev_log_term = previous > 1 ? TERM : 1,
                                           .leader_commit = 1};

        scripted_append_entries(&node, NEAR, args, &entry, 1);
    }
}

static void receive_notice(raft_term term, raft_index index, raft_term index_term,
                           raft_index commit)
{
    struct raft_append_entries args = {.term = term,
                                       .prev_log_index = index,
                                       .prev_log_term = index_term,
                                       .leader_commit = commit};

    scripted_append_entries(&node, NEAR, args, NULL, 0);
}

START_TEST(each_write_applies_what_is_stored_and_committed)
{
    receive_up_to(4);
    receive_notice(TERM, 4, TERM, 3);
    ck_assert_uint_eq(node.applied_count, 0);
    scripted_disk_step(&node, 0);
    ck_assert_uint_eq(node.applied_count, 1);
    scripted_disk_all(&node);
    ck_assert_uint_eq(node.applied_count, 2);
}
END_TEST

START_TEST(a_kept_notice_commits_nothing_beyond_the_entry_that_it_names)
{
    receive_up_to(3);
    receive_notice(TERM, 2, TERM, 3);
    scripted_disk_all(&node);
    ck_assert_uint_eq(node.raft.commit_index, 2);
}
END_TEST

START_TEST(a_kept_notice_is_no_sign_of_life_and_gets_no_second_answer)
{
    raft_time heard = node.now;

    receive_up_to(2);
    receive_notice(TERM, 2, TERM, 2);
    node.now += 10;
    scripted_disk_all(&node);
    ck_assert_uint_eq(node.applied_count, 1);
    ck_assert_uint_eq(node.raft.election_timer_start, heard);
    ck_assert_uint_eq(node.sent_count, 2);
}
END_TEST

START_TEST(a_rejected_notice_is_not_kept)
{
    receive_up_to(2);
    receive_notice(TERM + 1, 2, TERM + 1, 2); /* The leader has another entry there. */
    receive_notice(TERM + 1, 3, TERM + 1, 3);
    receive_notice(TERM, 2, TERM, 2);
    scripted_disk_all(&node);
    ck_assert_uint_eq(node.applied_count, 0);
}
END_TEST

START_TEST(a_kept_notice_ends_with_its_term)
{
    receive_up_to(2);
    receive_notice(TERM, 2, TERM, 2);
    receive_notice(TERM + 1, 1, 1, 1);
    scripted_disk_all(&node);
    ck_assert_uint_eq(node.applied_count, 0);
}
END_TEST

START_TEST(a_kept_notice_does_not_bring_back_a_forgotten_leader)
{
    receive_up_to(2);
    receive_notice(TERM, 2, TERM, 2);
    ck_assert(guard_forget_leader(&node.guard, NEAR));
    scripted_disk_all(&node);
    ck_assert_uint_eq(node.guard.role.leader, 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("guard_commit");
    TCase *tcase = tcase_create("commit");

    tcase_add_checked_fixture(tcase, start, NULL);
    tcase_add_test(tcase, each_follower_gets_one_notice_which_waits_for_no_acknowledgement);
    tcase_add_test(tcase, a_follower_that_was_still_writing_gets_a_second_notice);
    tcase_add_test(tcase, later_entries_replace_both_notices);
    tcase_add_test(tcase, a_notice_waits_while_the_follower_is_probed);
    tcase_add_test(tcase, each_write_applies_what_is_stored_and_committed);
    tcase_add_test(tcase, a_kept_notice_commits_nothing_beyond_the_entry_that_it_names);
    tcase_add_test(tcase, a_kept_notice_is_no_sign_of_life_and_gets_no_second_answer);
    tcase_add_test(tcase, a_rejected_notice_is_not_kept);
    tcase_add_test(tcase, a_kept_notice_ends_with_its_term);
    tcase_add_test(tcase, a_kept_notice_does_not_bring_back_a_forgotten_leader);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
