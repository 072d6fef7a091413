/* Tests the time limits that follow a round trip. */
#include <limits.h>

#include "base/distance.h"
#include "tests/lib/test.h"

START_TEST(a_near_or_unmeasured_peer_gets_the_least_time)
{
    ck_assert_uint_eq(distance_limit_ms(50, 2, 0), 50);
    ck_assert_uint_eq(distance_limit_ms(500, 2, 1), 500);
    ck_assert_uint_eq(distance_limit_ms(500, 2, 60), 500);
    ck_assert_uint_eq(distance_limit_ms(500, 2, 61), 505);
}
END_TEST

START_TEST(a_limit_covers_the_round_trips_and_the_repair_of_lost_packets)
{
    ck_assert_uint_eq(distance_limit_ms(0, 0, 250), 950);
    ck_assert_uint_eq(distance_limit_ms(0, 4, 250), 1950);
}
END_TEST

START_TEST(limits_grow_up_to_the_supported_distance)
{
    ck_assert_uint_lt(distance_limit_ms(0, 2, DISTANCE_MAX_MS - 1), DISTANCE_FARTHEST_MS(2));
    ck_assert_uint_eq(distance_limit_ms(0, 2, DISTANCE_MAX_MS), DISTANCE_FARTHEST_MS(2));
    ck_assert_uint_eq(distance_limit_ms(0, 2, UINT_MAX), DISTANCE_FARTHEST_MS(2));
    ck_assert_uint_eq(distance_limit_ms(60000, 2, UINT_MAX), 60000);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("distance");
    TCase *tcase = tcase_create("distance");

    tcase_add_test(tcase, a_near_or_unmeasured_peer_gets_the_least_time);
    tcase_add_test(tcase, a_limit_covers_the_round_trips_and_the_repair_of_lost_packets);
    tcase_add_test(tcase, limits_grow_up_to_the_supported_distance);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
