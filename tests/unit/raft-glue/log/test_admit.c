/* Tests the window and the refusals on a model of a line, which has a rate and a delay. */
#include "raft-glue/log/admit.h"

#include <string.h>

#include "base/number.h"
#include "tests/lib/test.h"

#define FLIGHTS_MAX 4096u
#define THIN_RATE 55u /* bytes a millisecond: 1 Mbit/s for two voters */
#define OBJECT_SIZE 30000u
#define KEY_SIZE 1000u
#define TIMEOUT_MS 10000u

static struct admit admit;
static uint64_t now_ms;

static struct {
    uint64_t rate, delay_ms;
    uint64_t free_us; /* when the last byte so far has left */
    struct admit_flight flights[FLIGHTS_MAX];
    uint64_t arrival_ms[FLIGHTS_MAX];
    unsigned first, count;
    uint64_t arrived_size, took_ms;
    bool probing;
} line;

static void setup(void)
{
    now_ms = 100000;
    memset(&line, 0, sizeof line);
    admit_init(&admit, ADMIT_WINDOW_SIZE_MIN);
}

static void send_flight(uint64_t size)
{
    unsigned at = (line.first + line.count++) % FLIGHTS_MAX;

    line.free_us = number_max(line.free_us, 1000 * now_ms) + 1000 * size / line.rate;
    line.flights[at] = admit_begin(&admit, size, false, now_ms);
    line.arrival_ms[at] = line.free_us / 1000 + line.delay_ms;
}

/* Callers always have another transaction of @size bytes. */
static void flood(uint64_t size, uint64_t duration_ms)
{
    line.arrived_size = 0;
    for (uint64_t end_ms = now_ms + duration_ms; now_ms < end_ms; now_ms++) {
        while (line.count > 0 && line.arrival_ms[line.first] <= now_ms) {
            line.arrived_size += line.flights[line.first].size;
            line.took_ms = now_ms - line.flights[line.first].begun_ms;
            admit_end(&admit, &line.flights[line.first], true, now_ms);
            line.first = (line.first + 1) % FLIGHTS_MAX;
            line.count--;
            line.probing = line.probing || admit_take_probe(&admit, now_ms);
        }
        if (line.probing && line.count == 0) {
            line.probing = false;
            send_flight(100);
        }
        while (!line.probing && line.count < FLIGHTS_MAX &&
               admit_fits(&admit, size, size, false, now_ms)) {
            send_flight(size);
        }
        admit_set_full(&admit, true, now_ms);
    }
}

static void flood_thin_line(uint64_t size, uint64_t duration_ms)
{
    line.rate = THIN_RATE;
    line.delay_ms = 40;
    flood(size, duration_ms);
}

static bool admits(uint64_t queue_size, uint64_t left_ms)
{
    return admit_judge(&admit, queue_size, left_ms, true, now_ms) == 0;
}

START_TEST(one_transaction_of_any_size_leaves_while_nothing_is_in_flight)
{
    ck_assert(admit_fits(&admit, 1u << 20, 1u << 20, false, now_ms));
    ck_assert(admits(1u << 20, 1));
    (void)admit_begin(&admit, 1, false, now_ms);
    ck_assert(admit_fits(&admit, ADMIT_WINDOW_SIZE_FIRST - 1, 1, false, now_ms));
    ck_assert(!admit_fits(&admit, ADMIT_WINDOW_SIZE_FIRST, 1, false, now_ms));
    ck_assert(admit_fits(&admit, ADMIT_WINDOW_SIZE_FIRST, 1, true, now_ms));
    ck_assert(!admit_fits(&admit, 2ull * ADMIT_WINDOW_SIZE_FIRST, 1, true, now_ms));
}
END_TEST

START_TEST(a_thin_line_stays_full_with_less_than_a_second_in_flight)
{
    uint64_t size = _i == 0 ? OBJECT_SIZE : KEY_SIZE;

    flood_thin_line(size, 5000);
    flood(size, 30000);
    ck_assert_uint_ge(line.arrived_size, THIN_RATE * 30000 * 85 / 100);
    ck_assert_uint_lt(line.took_ms, 1000);
    ck_assert(admit_fits(&admit, KEY_SIZE, KEY_SIZE, true, now_ms));
}
END_TEST

START_TEST(a_congested_line_refuses_only_what_would_be_late)
{
    flood_thin_line(OBJECT_SIZE, 6000);
    ck_assert_int_eq(admit_state(&admit, now_ms), ADMIT_CONGESTED);
    ck_assert(admits(10ull * OBJECT_SIZE, TIMEOUT_MS));
    ck_assert(!admits(14ull * OBJECT_SIZE, TIMEOUT_MS));
    ck_assert(admits(14ull * OBJECT_SIZE, 2ull * TIMEOUT_MS));
    ck_assert_uint_eq(admit_judge(&admit, 14ull * OBJECT_SIZE, TIMEOUT_MS, false, now_ms), 0);
    ck_assert_uint_gt(admit_judge(&admit, 20ull * OBJECT_SIZE, TIMEOUT_MS, false, now_ms),
                      TIMEOUT_MS);
    admit_set_full(&admit, false, now_ms);
    ck_assert(admits(OBJECT_SIZE, 1));
}
END_TEST

START_TEST(a_burst_refuses_only_what_is_about_to_expire)
{
    flood_thin_line(OBJECT_SIZE, ADMIT_PERIODS * ADMIT_PERIOD_MS - 1);
    ck_assert_int_eq(admit_state(&admit, now_ms), ADMIT_HOLDING);
    ck_assert(admits(1u << 30, 1));
    ck_assert_uint_eq(admit_judge(&admit, 1u << 30, ADMIT_MARGIN_MS, false, now_ms), 0);
    ck_assert_uint_ne(admit_judge(&admit, 1, ADMIT_MARGIN_MS - 1, false, now_ms), 0);
}
END_TEST

static void send_urgent(void)
{
    struct admit_flight flight = admit_begin(&admit, 2ull * ADMIT_SMALL_SIZE, true, now_ms);

    now_ms += line.delay_ms;
    admit_end(&admit, &flight, true, now_ms);
}

START_TEST(a_congested_line_pauses_for_urgent_flights_but_not_for_long)
{
    uint64_t arrived_size = 0;

    flood_thin_line(OBJECT_SIZE, 6000);
    send_urgent();
    ck_assert(!admit_fits(&admit, 1, 1, false, now_ms + ADMIT_PAUSE_MS - 1));
    ck_assert(admit_fits(&admit, 1, 1, true, now_ms));
    for (unsigned i = 0; i < 1000; i++) {
        send_urgent();
        flood(OBJECT_SIZE, 60);
        arrived_size += line.arrived_size;
    }
    ck_assert_uint_ge(arrived_size, THIN_RATE * 100000 * 7 / 10);
}
END_TEST

START_TEST(nothing_is_refused_while_no_flight_ends)
{
    flood_thin_line(OBJECT_SIZE, 6000);
    now_ms += ADMIT_STALL_MS;
    ck_assert_int_eq(admit_state(&admit, now_ms), ADMIT_STALLED);
    ck_assert_uint_eq(admit_judge(&admit, 1u << 30, 0, false, now_ms), 0);
}
END_TEST

/* The delay is that of a long line from the start, or of a disk that becomes slow. */
START_TEST(a_delay_lets_the_window_grow_and_refuses_no_crowd)
{
    uint64_t size = _i % 2 == 0 ? OBJECT_SIZE : KEY_SIZE;

    line.rate = 1000;
    line.delay_ms = _i < 2 ? 1000 : 1;
    flood(size, _i < 2 ? 0 : 100);
    line.delay_ms = 1000;
    for (unsigned i = 0; i < 150; i++) {
        flood(size, 100);
        ck_assert(admits(256ull * KEY_SIZE, TIMEOUT_MS));
    }
    flood(size, 20000);
    ck_assert_uint_ge(line.arrived_size, line.rate * 20000 * 3 / 4);
}
END_TEST

START_TEST(an_idle_line_begins_with_the_first_window_again)
{
    struct admit_flight flight = admit_begin(&admit, ADMIT_WINDOW_SIZE_FIRST, false, now_ms);

    admit_end(&admit, &flight, true, now_ms);
    ck_assert(
        admit_fits(&admit, ADMIT_WINDOW_SIZE_FIRST + 1, 1, false, now_ms + ADMIT_IDLE_MS - 1));
    ck_assert(!admit_fits(&admit, ADMIT_WINDOW_SIZE_FIRST + 1, 1, false, now_ms + ADMIT_IDLE_MS));
}
END_TEST

START_TEST(a_slow_commit_counts_until_the_next_one_is_overdue)
{
    struct admit_flight flight = admit_begin(&admit, KEY_SIZE, false, now_ms);

    now_ms += ADMIT_SLOW_MS - 1 + (unsigned)_i;
    admit_end(&admit, &flight, true, now_ms);
    flight = admit_begin(&admit, KEY_SIZE, false, now_ms);
    admit_end(&admit, &flight, true, now_ms);
    ck_assert(admit_is_slow(&admit, now_ms + ADMIT_SLOW_END_MS - 1) == (_i == 1));
    ck_assert(!admit_is_slow(&admit, now_ms + ADMIT_SLOW_END_MS));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("admit");
    TCase *tcase = tcase_create("admit");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, one_transaction_of_any_size_leaves_while_nothing_is_in_flight);
    tcase_add_loop_test(tcase, a_thin_line_stays_full_with_less_than_a_second_in_flight, 0, 2);
    tcase_add_test(tcase, a_congested_line_refuses_only_what_would_be_late);
    tcase_add_test(tcase, a_burst_refuses_only_what_is_about_to_expire);
    tcase_add_test(tcase, a_congested_line_pauses_for_urgent_flights_but_not_for_long);
    tcase_add_test(tcase, nothing_is_refused_while_no_flight_ends);
    tcase_add_loop_test(tcase, a_delay_lets_the_window_grow_and_refuses_no_crowd, 0, 4);
    tcase_add_test(tcase, an_idle_line_begins_with_the_first_window_again);
    tcase_add_loop_test(tcase, a_slow_commit_counts_until_the_next_one_is_overdue, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
