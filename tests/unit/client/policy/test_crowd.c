/* Tests when a new handle believes that it is in a crowd, and for how long. */
#include "client/cluster/prober.h"
#include "tests/lib/test.h"

START_TEST(a_handle_is_in_line_from_an_accepted_connection_to_the_first_answer)
{
    struct crowd crowd = {0};

    crowd_count(&crowd, 0);
    ck_assert(!crowd.in_line);
    crowd_count(&crowd, 2);
    ck_assert(crowd.in_line);
    crowd_answered(&crowd, 1000, 1005);
    crowd_count(&crowd, 1);
    ck_assert(!crowd.in_line);
}
END_TEST

START_TEST(distance_alone_is_no_crowd)
{
    struct crowd crowd = {0};

    crowd_answered(&crowd, 1000, 1000 + CROWD_SLOW_MS);
    ck_assert(!crowd_holds_back(&crowd, 1000 + CROWD_SLOW_MS));
}
END_TEST

START_TEST(a_slow_first_answer_holds_the_handle_back_in_proportion)
{
    const uint64_t took_ms = CROWD_SLOW_MS + 1, end_ms = took_ms + CROWD_FACTOR * took_ms;
    struct crowd crowd = {0};

    crowd_answered(&crowd, 0, took_ms);
    ck_assert(crowd_holds_back(&crowd, end_ms - 1));
    ck_assert(!crowd_holds_back(&crowd, end_ms));
}
END_TEST

START_TEST(holding_back_has_a_limit)
{
    struct crowd crowd = {0};

    crowd_answered(&crowd, 0, 14000);
    ck_assert(crowd_holds_back(&crowd, 14000 + CROWD_MAX_MS - 1));
    ck_assert(!crowd_holds_back(&crowd, 14000 + CROWD_MAX_MS));
}
END_TEST

START_TEST(one_slow_node_is_no_crowd)
{
    struct crowd crowd = {0};

    crowd_answered(&crowd, 0, 5);
    crowd_answered(&crowd, 0, 4000);
    ck_assert(!crowd_holds_back(&crowd, 4000));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("crowd");
    TCase *tcase = tcase_create("crowd");

    tcase_add_test(tcase, a_handle_is_in_line_from_an_accepted_connection_to_the_first_answer);
    tcase_add_test(tcase, distance_alone_is_no_crowd);
    tcase_add_test(tcase, a_slow_first_answer_holds_the_handle_back_in_proportion);
    tcase_add_test(tcase, holding_back_has_a_limit);
    tcase_add_test(tcase, one_slow_node_is_no_crowd);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
