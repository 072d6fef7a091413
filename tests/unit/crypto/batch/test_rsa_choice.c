/* Tests the choice between a batch and OpenSSL on given times, and the measuring with a clock that
 * the test advances. */
#include "crypto/batch/rsa_choice.h"

#include "base/secret.h"
#include "crypto/lanes/rsa8_private.h"
#include "crypto/mech/check.h"
#include "tests/emulated/kernels.h"
#include "tests/lib/test.h"

static struct rsa_choice choice;

static bool add(uint64_t openssl_ns, uint64_t half_ns, uint64_t full_ns)
{
    return rsa_choice_add(&choice, (struct rsa_choice_round){openssl_ns, half_ns, full_ns});
}

/* A digit for each number of operations from 1 on: how many of them go into a batch. */
static const char *plan(unsigned lanes)
{
    static char digits[RSA8_JOBS_MAX + 1];

    for (unsigned i = 0; i < RSA8_JOBS_MAX; i++) {
        digits[i] = (char)('0' + rsa_choice_batched(&choice, lanes, i + 1));
    }
    return digits;
}

static const struct {
    unsigned lanes;
    struct rsa_choice_round round;
    const char *plan;
} machines[] = {
    {4, {1117, 1850, 3573}, "02244668"}, /* three are two and one */
    {4, {1000, 1200, 2100}, "02344678"}, /* a third operation is nearly free */
    {4, {1000, 2300, 3900}, "00044448"}, /* only a full pass pays */
    {4, {1000, 2050, 4100}, "02244668"}, /* a near tie */
    {4, {1000, 1040, 2050}, "02345678"}, /* a lone operation gets no margin */
    {4, {1000, 2500, 4900}, "00000000"}, /* the kernel is slower */
    {8, {307, 589, 1144}, "02344678"},   /* five are four and one */
    {8, {2520, 2184, 4328}, "12345678"}, /* even one pays */
};

START_TEST(each_count_is_divided_in_the_cheapest_way)
{
    for (unsigned i = 1; i <= RSA_CHOICE_ROUNDS_MIN; i++) {
        ck_assert(rsa_choice_add(&choice, machines[_i].round) == (i == RSA_CHOICE_ROUNDS_MIN));
    }
    ck_assert_str_eq(plan(machines[_i].lanes), machines[_i].plan);
}
END_TEST

START_TEST(drift_and_two_disturbed_rounds_change_nothing)
{
    (void)add(1000, 1700, 3300);
    (void)add(3000, 5100, 9900);
    (void)add(500, 850, 1650);
    for (unsigned i = 0; i < 2; i++) {
        (void)add(_i == 0 ? 90000 : 1000, _i == 1 ? 90000 : 1700, _i == 2 ? 90000 : 3300);
        ck_assert_str_eq(plan(4), "02244668");
    }
}
END_TEST

START_TEST(a_lasting_change_prevails_once_most_rounds_show_it)
{
    for (unsigned i = 0; i < 99; i++) {
        (void)add(1000, 1700, 3300);
    }
    for (unsigned i = 0; i <= RSA_CHOICE_ROUNDS_MAX / 2; i++) {
        ck_assert_str_eq(plan(4), "02244668");
        (void)add(1000, 2500, 4900);
    }
    ck_assert_str_eq(plan(4), "00000000");
}
END_TEST

/* ---- measuring ---- */

static uint64_t now_ns, tick_ns;
static unsigned wrong_jobs;

static uint64_t read_clock_ns(void)
{
    return now_ns += tick_ns;
}

static unsigned run_in_virtual_time(const struct rsa8_job *jobs, unsigned count)
{
    (void)jobs;
    now_ns += 100u * count;
    return ((1u << count) - 1) & ~wrong_jobs;
}

static void use_virtual_kernel(void)
{
    static struct kernel kernel;
    static struct rsa8_size size;

    kernel = *kernels_tested(0);
    size = *kernel.rsa[0];
    size.run = run_in_virtual_time;
    kernel.rsa[0] = &size;
    kernels_use(&kernel);
}

START_TEST(the_kernel_is_measured_for_each_size)
{
    struct rsa_choice_round round;

    kernels_use(kernels_tested(0));
    ck_assert(rsa_choice_measure(2048u + 1024u * (unsigned)_i, read_clock_ns, &round));
    ck_assert_uint_eq(mech_check_wrong_results(), 0);
}
END_TEST

START_TEST(a_round_times_half_of_the_lanes_and_all)
{
    struct rsa_choice_round round;

    use_virtual_kernel();
    ck_assert(rsa_choice_measure(2048, read_clock_ns, &round));
    ck_assert_uint_eq(round.openssl_ns, 1);
    ck_assert_uint_eq(round.half_ns, 1 + 50 * rsa_choice_lanes());
    ck_assert_uint_eq(round.full_ns, 1 + 100 * rsa_choice_lanes());
}
END_TEST

START_TEST(a_coarse_clock_a_wrong_result_or_no_kernel_gives_no_round)
{
    struct rsa_choice_round round;

    use_virtual_kernel();
    tick_ns = _i == 0 ? 0 : 1;
    wrong_jobs = _i == 1 ? 1u << (rsa_choice_lanes() - 1) : 0;
    if (_i == 2) {
        kernels_use(NULL);
    }
    ck_assert(!rsa_choice_measure(2048, read_clock_ns, &round));
    ck_assert_uint_eq(mech_check_wrong_results(), _i == 1 ? 1 : 0);
}
END_TEST

static void setup(void)
{
    ck_assert_int_eq(secret_setup(), QH_OK);
    choice = (struct rsa_choice){0};
    tick_ns = 1;
}

TEST_MAIN()
{
    Suite *suite = suite_create("rsa_choice");
    TCase *tcase = tcase_create("rsa_choice");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, each_count_is_divided_in_the_cheapest_way, 0,
                        sizeof machines / sizeof machines[0]);
    tcase_add_loop_test(tcase, drift_and_two_disturbed_rounds_change_nothing, 0, 3);
    tcase_add_test(tcase, a_lasting_change_prevails_once_most_rounds_show_it);
    if (kernels_tested(0) != NULL) {
        tcase_add_loop_test(tcase, the_kernel_is_measured_for_each_size, 0, KERNEL_RSA_SIZES);
        tcase_add_test(tcase, a_round_times_half_of_the_lanes_and_all);
        tcase_add_loop_test(tcase, a_coarse_clock_a_wrong_result_or_no_kernel_gives_no_round, 0, 3);
    }
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
