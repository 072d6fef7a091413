/* Tests that only a thread that sleeps without progress counts as waiting. */
#include "node/disk/pulse.h"

#include "base/os/thread.h"
#include "tests/lib/test.h"

#define LOOK_MS 100u

static struct pulse pulse;
static struct semaphore began, go;

static void *sleep_after_a_beat(void *data)
{
    (void)data;
    pulse_beat(&pulse);
    semaphore_post(&began);
    semaphore_wait(&go);
    pulse_beat(&pulse);
    return NULL;
}

START_TEST(a_sleeping_thread_waits_until_its_next_beat)
{
    struct thread thread;
    uint64_t waited_ms;

    semaphore_init(&began);
    semaphore_init(&go);
    ck_assert_int_eq(thread_start(sleep_after_a_beat, NULL, 1u << 20, &thread), QH_OK);
    semaphore_wait(&began);
    while ((waited_ms = pulse_look(&pulse, LOOK_MS)) <= LOOK_MS) {
        thread_sleep_us(1000);
    }
    ck_assert_uint_eq(waited_ms, 2 * LOOK_MS);
    semaphore_post(&go);
    thread_join(&thread);
    ck_assert_uint_eq(pulse_look(&pulse, LOOK_MS), 0);
}
END_TEST

/* A thread that looks at itself is always running. */
START_TEST(a_running_thread_does_not_wait)
{
    pulse_beat(&pulse);
    for (unsigned i = 0; i < 20; i++) {
        ck_assert_uint_eq(pulse_look(&pulse, LOOK_MS), 0);
    }
}
END_TEST

static void *rest_and_sleep(void *data)
{
    (void)data;
    pulse_beat(&pulse);
    pulse_rest(&pulse);
    semaphore_post(&began);
    semaphore_wait(&go);
    return NULL;
}

START_TEST(a_resting_thread_does_not_wait)
{
    struct thread thread;

    semaphore_init(&began);
    semaphore_init(&go);
    ck_assert_int_eq(thread_start(rest_and_sleep, NULL, 1u << 20, &thread), QH_OK);
    semaphore_wait(&began);
    for (unsigned i = 0; i < 20; i++) {
        thread_sleep_us(1000);
        ck_assert_uint_eq(pulse_look(&pulse, LOOK_MS), 0);
    }
    semaphore_post(&go);
    thread_join(&thread);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("pulse");
    TCase *tcase = tcase_create("pulse");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_sleeping_thread_waits_until_its_next_beat);
    tcase_add_test(tcase, a_running_thread_does_not_wait);
    tcase_add_test(tcase, a_resting_thread_does_not_wait);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
