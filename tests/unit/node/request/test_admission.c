/* Tests the rule of admission on both sides of each bound, and the estimate of costs. */
#include "node/request/admission.h"

#include "tests/lib/test.h"

#define MS UINT64_C(1000)

static const struct {
    struct admission_request request;
    struct admission_queue queue;
    bool allowed;
} cases[] = {
    {{1000, true, 0}, {false, 740 * MS, 740 * MS, 10 * MS}, true},
    {{1000, true, 0}, {false, 741 * MS, 741 * MS, 10 * MS}, false},
    {{1000, true, 0}, {false, 900 * MS, 500 * MS, 400 * MS}, true},
    {{1000, true, 0}, {false, 900 * MS, 501 * MS, 400 * MS}, false},
    {{1000, true, 0}, {false, 10 * MS, 9000 * MS, 10 * MS}, true},
    {{0, false, 0}, {true, 9000 * MS, 9000 * MS, 9000 * MS}, true},
    {{9000, false, 0}, {false, 150 * MS, 150 * MS, MS}, true},
    {{9000, false, 0}, {false, 151 * MS, 151 * MS, MS}, false},
    {{9000, false, ADMISSION_AGING}, {false, 151 * MS, 151 * MS, MS}, true},
    {{9000, false, 99000}, {false, 600 * MS, 600 * MS, MS}, true},
    {{9000, false, 99000}, {false, 601 * MS, 601 * MS, MS}, false},
    {{100, false, 0}, {false, 90 * MS, 90 * MS, MS}, false},
};

START_TEST(a_request_is_admitted_up_to_its_bound)
{
    ck_assert(admission_allows(&cases[_i].request, &cases[_i].queue) == cases[_i].allowed);
}
END_TEST

START_TEST(a_refusal_always_names_a_time)
{
    ck_assert_uint_eq(admission_retry_after_ms(&(struct admission_queue){.ahead_us = 0}), 1);
    ck_assert_uint_eq(admission_retry_after_ms(&(struct admission_queue){.ahead_us = 70 * MS}), 70);
}
END_TEST

START_TEST(the_cost_follows_the_load_and_ignores_a_pause)
{
    struct admission_cost cost = {0};

    for (unsigned i = 0; i < 1000; i++) {
        (void)admission_learn(&cost, 4 * MS);
    }
    (void)admission_learn(&cost, 60000 * MS);
    ck_assert(cost.mean_us > 3900 && cost.mean_us < 5 * MS);
    for (unsigned i = 0; i < 200; i++) {
        (void)admission_learn(&cost, 16 * MS);
    }
    ck_assert(cost.mean_us > 15 * MS && cost.mean_us <= 16 * MS);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("admission");
    TCase *group = tcase_create("admission");

    tcase_add_loop_test(group, a_request_is_admitted_up_to_its_bound, 0,
                        sizeof cases / sizeof cases[0]);
    tcase_add_test(group, a_refusal_always_names_a_time);
    tcase_add_test(group, the_cost_follows_the_load_and_ignores_a_pause);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
