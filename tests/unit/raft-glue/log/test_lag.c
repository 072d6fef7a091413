/* Tests when a node counts as behind, and the estimate of its progress. */
#include "raft-glue/log/lag.h"

#include "tests/lib/test.h"

static struct lag lag;
static struct lag_sample sample;

static bool is_behind_after(uint64_t elapsed_ms)
{
    sample.now_ms += elapsed_ms;
    lag_look(&lag, &sample);
    return lag.behind;
}

/* A voter that has everything. */
static void setup(void)
{
    lag = (struct lag){0};
    sample = (struct lag_sample){.now_ms = 100000,
                                 .joined = true,
                                 .following = true,
                                 .leader_commit = 100,
                                 .last_index = 100,
                                 .applied_index = 100};
    ck_assert(!is_behind_after(0));
}

static void receive(uint64_t count, uint64_t size)
{
    sample.last_index += count;
    sample.applied_index += count;
    sample.log_size += count * size;
}

START_TEST(a_node_that_lacks_many_entries_is_behind_at_once)
{
    sample.leader_commit += LAG_ENTRIES_MAX;
    ck_assert(!is_behind_after(1));
    sample.leader_commit++;
    ck_assert(is_behind_after(1));
    receive(LAG_ENTRIES_MAX, 100);
    ck_assert(is_behind_after(1));
    receive(1, 100);
    ck_assert(!is_behind_after(1));
}
END_TEST

START_TEST(a_node_that_lacks_one_entry_for_long_is_behind)
{
    sample.leader_commit++;
    ck_assert(!is_behind_after(1));
    ck_assert(!is_behind_after(LAG_MS - 1));
    ck_assert(is_behind_after(1));
}
END_TEST

START_TEST(a_node_that_keeps_up_with_steady_changes_has_caught_up)
{
    sample.leader_commit += 1000;
    ck_assert(is_behind_after(1));
    receive(1000, 100);
    sample.leader_commit += 10;
    ck_assert(is_behind_after(LAG_MS));
    for (unsigned i = 0; i < 10; i++) {
        receive(10, 100);
        sample.leader_commit += 10;
        ck_assert(!is_behind_after(LAG_MS / 2));
    }
}
END_TEST

START_TEST(a_voter_without_a_leader_is_not_behind_after_the_time_of_an_election)
{
    sample.leader_commit += 1000;
    ck_assert(is_behind_after(1));
    sample.following = false;
    ck_assert(is_behind_after(LAG_LEADERLESS_MS - 1));
    ck_assert(!is_behind_after(1));
    ck_assert(!is_behind_after(LAG_MS));
    sample.following = true;
    ck_assert(is_behind_after(1));
}
END_TEST

START_TEST(a_new_node_is_behind_until_it_has_what_a_leader_has_committed)
{
    lag = (struct lag){0};
    sample = (struct lag_sample){.now_ms = 100000};
    ck_assert(is_behind_after(1));
    sample.following = true;
    ck_assert(is_behind_after(1));
    sample.leader_commit = 10;
    ck_assert(is_behind_after(1));
    receive(9, 100);
    ck_assert(is_behind_after(1));
    sample.following = false;
    ck_assert(is_behind_after(10ull * LAG_LEADERLESS_MS));
    sample.following = true;
    receive(1, 100);
    ck_assert(!is_behind_after(1));
}
END_TEST

START_TEST(a_node_that_restarts_before_it_is_a_voter_is_behind_at_once)
{
    lag = (struct lag){0};
    sample = (struct lag_sample){.now_ms = 100000, .last_index = 50, .applied_index = 50};
    ck_assert(is_behind_after(1));
}
END_TEST

START_TEST(the_estimate_counts_the_snapshot_and_the_entries_after_it)
{
    sample.snapshot_index = 5000;
    sample.snapshot_size = 9000000;
    sample.leader_commit = 6000;
    ck_assert(is_behind_after(1));
    ck_assert_uint_eq(lag.left_s, 0);
    for (unsigned i = 0; i < 5; i++) {
        sample.snapshot_received += 1000000;
        ck_assert(is_behind_after(1000));
    }
    ck_assert_uint_eq(lag.percent, 46);
    ck_assert_uint_eq(lag.left_s, 6);
}
END_TEST

START_TEST(the_estimate_takes_missing_entries_for_as_large_as_the_last_ones)
{
    sample.leader_commit += 1000;
    ck_assert(is_behind_after(1));
    for (unsigned i = 0; i < 3; i++) {
        receive(100, 30000);
        ck_assert(is_behind_after(1000));
    }
    ck_assert_uint_eq(lag.percent, 29);
    ck_assert_uint_eq(lag.left_s, 8);
}
END_TEST

START_TEST(the_speed_is_right_if_an_entry_takes_several_seconds)
{
    sample.leader_commit += 1000;
    ck_assert(is_behind_after(1));
    for (unsigned i = 0; i < 2; i++) {
        ck_assert(is_behind_after(1000));
        ck_assert(is_behind_after(1000));
        receive(1, 60000);
        ck_assert(is_behind_after(1000));
    }
    ck_assert_uint_eq(lag.left_s, 998 * 3 + 1);
}
END_TEST

START_TEST(there_is_no_estimate_while_the_speed_rises)
{
    static const uint64_t sizes[] = {0, 0, 50000, 400000, 1000000};

    sample.snapshot_index = sample.leader_commit = 5000;
    sample.snapshot_size = 77450000;
    ck_assert(is_behind_after(1));
    for (unsigned i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        sample.snapshot_received += sizes[i];
        ck_assert(is_behind_after(1000));
        ck_assert_uint_eq(lag.left_s, 0);
    }
    sample.snapshot_received += 1000000;
    ck_assert(is_behind_after(1000));
    ck_assert_uint_eq(lag.left_s, 76);
}
END_TEST

START_TEST(the_progress_does_not_go_back_if_the_entries_are_larger_than_guessed)
{
    unsigned percent;

    sample.snapshot_index = 5000;
    sample.snapshot_size = 9000000;
    sample.leader_commit = 5300;
    ck_assert(is_behind_after(1));
    sample.snapshot_received = sample.snapshot_size;
    ck_assert(is_behind_after(1000));
    sample.last_index = sample.applied_index = sample.snapshot_index;
    ck_assert(is_behind_after(1000));
    for (unsigned i = 0; i < 29; i++) {
        percent = lag.percent;
        receive(10, 30000);
        ck_assert(is_behind_after(1000));
        ck_assert_uint_ge(lag.percent, percent);
    }
    ck_assert_uint_eq(lag.percent, 99);
}
END_TEST

START_TEST(only_arriving_bytes_count_as_progress)
{
    uint64_t began_ms = sample.now_ms;

    sample.leader_commit += 1000;
    ck_assert(is_behind_after(0));
    sample.leader_commit++;
    ck_assert(is_behind_after(5000));
    ck_assert_uint_eq(lag.moved_ms, began_ms);
    sample.arriving_size = 1;
    ck_assert(is_behind_after(5000));
    ck_assert_uint_eq(lag.moved_ms, sample.now_ms);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("lag");
    TCase *tcase = tcase_create("lag");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, a_node_that_lacks_many_entries_is_behind_at_once);
    tcase_add_test(tcase, a_node_that_lacks_one_entry_for_long_is_behind);
    tcase_add_test(tcase, a_node_that_keeps_up_with_steady_changes_has_caught_up);
    tcase_add_test(tcase, a_voter_without_a_leader_is_not_behind_after_the_time_of_an_election);
    tcase_add_test(tcase, a_new_node_is_behind_until_it_has_what_a_leader_has_committed);
    tcase_add_test(tcase, a_node_that_restarts_before_it_is_a_voter_is_behind_at_once);
    tcase_add_test(tcase, the_estimate_counts_the_snapshot_and_the_entries_after_it);
    tcase_add_test(tcase, the_estimate_takes_missing_entries_for_as_large_as_the_last_ones);
    tcase_add_test(tcase, the_speed_is_right_if_an_entry_takes_several_seconds);
    tcase_add_test(tcase, there_is_no_estimate_while_the_speed_rises);
    tcase_add_test(tcase, the_progress_does_not_go_back_if_the_entries_are_larger_than_guessed);
    tcase_add_test(tcase, only_arriving_bytes_count_as_progress);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
