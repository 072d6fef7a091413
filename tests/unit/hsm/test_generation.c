/* Tests that two recoveries of one cluster get different generations, whichever builds make them.
 */
#include "hsm/generation.h"

#include "hsm/formats.h"
#include "tests/lib/test.h"

static const uint64_t starts[] = {1, 2, 17, 65, 1000};

static uint64_t choose(uint64_t generation, unsigned format, unsigned rank, bool left_out)
{
    return generation_choose(&(struct generation_survivor){
        .generation = generation, .format = format, .rank = rank, .left_out = left_out});
}

START_TEST(each_node_has_its_own_series_and_can_outrank_all_others)
{
    uint64_t taken = 0, highest = 0;

    for (unsigned rank = 0; rank < NODES_MAX; rank++) {
        uint64_t generation = choose(starts[_i], 9, rank, false);

        ck_assert_uint_gt(generation, starts[_i]);
        ck_assert_uint_eq(choose(generation, 9, rank, false), generation + GENERATION_SERIES);
        taken |= UINT64_C(1) << generation % GENERATION_SERIES;
        highest = generation > highest ? generation : highest;
    }
    ck_assert_int_eq(__builtin_popcountll(taken), NODES_MAX);
    for (unsigned rank = 0; rank < NODES_MAX; rank++) {
        ck_assert_uint_gt(choose(starts[_i], 9, rank, true), highest);
    }
}
END_TEST

/* A build of format 8 takes the next number with the remainder rank + 2 modulo 16. */
START_TEST(a_node_keeps_the_series_that_older_builds_give_it)
{
    for (unsigned rank = 0; rank < 16; rank++) {
        ck_assert_uint_eq(choose(starts[_i], 8, rank, false) % 16, (rank + 2) % 16);
        ck_assert_uint_eq(choose(starts[_i], 9, rank, false) % 16, (rank + 2) % 16);
        ck_assert_uint_le(choose(starts[_i], 8, rank, false), starts[_i] + 16);
    }
}
END_TEST

START_TEST(the_generation_that_a_release_would_take_is_skipped)
{
    for (unsigned rank = 0; rank < 16; rank++) {
        ck_assert_uint_gt(choose(starts[_i], 6, rank, false), starts[_i] + 1);
    }
    ck_assert_uint_eq(choose(1, 7, 0, false), 2);
}
END_TEST

#define NOW_MS UINT64_C(1800000000000)

static uint64_t choose_at(uint64_t now_unix_ms, uint64_t generation, unsigned format, unsigned rank)
{
    return generation_choose(
        &(struct generation_survivor){now_unix_ms, generation, format, rank, rank > 0});
}

START_TEST(a_later_recovery_or_restore_outranks_an_earlier_one)
{
    for (unsigned rank = 0; rank < NODES_MAX; rank++) {
        uint64_t earlier = choose_at(NOW_MS, starts[_i], 16, rank);

        ck_assert_uint_gt(earlier, generation_at(NOW_MS));
        ck_assert_uint_lt(earlier, generation_at(NOW_MS + 1));
        ck_assert_uint_gt(choose_at(NOW_MS + 1, 1, 16, 0), earlier);
        ck_assert_uint_gt(choose_at(1, earlier, 16, 0), earlier);
    }
    ck_assert_uint_eq(choose_at(NOW_MS, 1, 15, 0), 2);
}
END_TEST

START_TEST(a_clock_is_behind_from_more_than_a_minute_on)
{
    ck_assert_uint_eq(generation_clock_behind_s(1, NOW_MS / 1000 + 60, NOW_MS), 0);
    ck_assert_uint_eq(generation_clock_behind_s(1, NOW_MS / 1000 + 61, NOW_MS), 61);
    ck_assert_uint_eq(generation_clock_behind_s(generation_at(NOW_MS + 61000), 0, NOW_MS), 61);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("generation");
    TCase *tcase = tcase_create("generation");
    int count = sizeof starts / sizeof starts[0];

    tcase_add_loop_test(tcase, each_node_has_its_own_series_and_can_outrank_all_others, 0, count);
    tcase_add_loop_test(tcase, a_node_keeps_the_series_that_older_builds_give_it, 0, count);
    tcase_add_loop_test(tcase, the_generation_that_a_release_would_take_is_skipped, 0, count);
    tcase_add_loop_test(tcase, a_later_recovery_or_restore_outranks_an_earlier_one, 0, count);
    tcase_add_test(tcase, a_clock_is_behind_from_more_than_a_minute_on);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
