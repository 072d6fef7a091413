/* Tests threads, and the means by which they wait for each other. */
#include "base/os/thread.h"

#include <signal.h>
#include <stdlib.h>

#include "base/clock.h"
#include "tests/lib/test.h"

#define STACK_SIZE (512u << 10)
#define TURNS 20000u
#define TAKERS 4u
#define FAR_MS 3600000u

static struct mutex lock;
static struct condition changed;
static struct semaphore posted;
static struct thread_slot slot;
static unsigned count, setups;

static struct thread start(void *(*work)(void *), void *data)
{
    struct thread thread;

    ck_assert_int_eq(thread_start(work, data, STACK_SIZE, &thread), QH_OK);
    return thread;
}

static void count_setup(void)
{
    setups++;
}

static void *count_up(void *data)
{
    static struct thread_once once;

    thread_once(&once, count_setup);
    for (unsigned i = 0; i < TURNS; i++) {
        mutex_lock(&lock);
        count++;
        mutex_unlock(&lock);
    }
    return data;
}

START_TEST(a_static_mutex_and_an_initialized_one_exclude)
{
    struct thread other;

    if (_i == 1) {
        mutex_init(&lock);
    }
    other = start(count_up, NULL);
    (void)count_up(NULL);
    thread_join(&other);
    ck_assert_uint_eq(count, 2 * TURNS);
    ck_assert_uint_eq(setups, 1);
}
END_TEST

static void *announce(void *data)
{
    mutex_lock(&lock);
    count = 1;
    condition_broadcast(&changed);
    mutex_unlock(&lock);
    semaphore_post(&posted);
    return data;
}

START_TEST(another_thread_ends_a_wait)
{
    struct thread other;

    condition_init(&changed);
    semaphore_init(&posted);
    mutex_lock(&lock);
    other = start(announce, NULL);
    while (count == 0) {
        ck_assert(condition_wait_until(&changed, &lock, clock_monotonic_ms() + FAR_MS));
    }
    mutex_unlock(&lock);
    ck_assert(semaphore_wait_until(&posted, clock_monotonic_ms() + FAR_MS));
    ck_assert(!semaphore_wait_until(&posted, 0));
    thread_join(&other);
}
END_TEST

static struct semaphore taken;

/* Half of the waits give up at once, and try again. */
static void *take_posts(void *data)
{
    for (unsigned i = 0; i < TURNS / TAKERS; i++) {
        if (i % 2 == 0 || !semaphore_wait_until(&posted, 0)) {
            semaphore_wait(&posted);
        }
        semaphore_post(&taken);
    }
    return data;
}

START_TEST(each_post_ends_exactly_one_wait)
{
    struct thread takers[TAKERS];

    semaphore_init(&posted);
    semaphore_init(&taken);
    for (unsigned i = 0; i < TAKERS; i++) {
        takers[i] = start(take_posts, NULL);
    }
    for (unsigned i = 0; i < TURNS / 2; i++) {
        semaphore_post(&posted);
        semaphore_post(&posted);
        semaphore_wait(&taken);
        ck_assert(semaphore_wait_until(&taken, clock_monotonic_ms() + FAR_MS));
    }
    for (unsigned i = 0; i < TAKERS; i++) {
        thread_join(&takers[i]);
    }
    ck_assert(!semaphore_wait_until(&posted, 0));
    ck_assert(!semaphore_wait_until(&taken, 0));
}
END_TEST

START_TEST(deadlines_are_times_of_the_monotonic_clock)
{
    uint64_t until_ms = clock_monotonic_ms() + 20;

    condition_init(&changed);
    semaphore_init(&posted);
    mutex_lock(&lock);
    while (condition_wait_until(&changed, &lock, until_ms)) {
    }
    mutex_unlock(&lock);
    ck_assert_uint_ge(clock_monotonic_ms(), until_ms);
    ck_assert(!semaphore_wait_until(&posted, until_ms + 20));
    ck_assert_uint_ge(clock_monotonic_ms(), until_ms + 20);
    thread_sleep_us(20000);
    ck_assert_uint_ge(clock_monotonic_ms(), until_ms + 40);
}
END_TEST

static void *read_mask(void *mask)
{
    (void)pthread_sigmask(SIG_SETMASK, NULL, mask);
    return NULL;
}

START_TEST(only_the_new_thread_blocks_signals)
{
    sigset_t mask;
    struct thread other = start(read_mask, &mask);

    thread_join(&other);
    ck_assert_int_eq(sigismember(&mask, SIGUSR1), 1);
    (void)read_mask(&mask);
    ck_assert_int_eq(sigismember(&mask, SIGUSR1), 0);
}
END_TEST

static void *use_slot(void *data)
{
    bool *was_empty = data;

    *was_empty = thread_slot_get(&slot) == NULL && thread_slot_set(&slot, malloc(1));
    return NULL;
}

START_TEST(each_thread_has_its_own_block_in_a_slot)
{
    void *mine = malloc(1);
    bool was_empty = false;
    struct thread other;

    ck_assert(thread_slot_init(&slot) && thread_slot_set(&slot, mine));
    other = start(use_slot, &was_empty);
    thread_join(&other);
    ck_assert(was_empty);
    ck_assert_ptr_eq(thread_slot_get(&slot), mine);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("thread");
    TCase *tcase = tcase_create("thread");

    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, a_static_mutex_and_an_initialized_one_exclude, 0, 2);
    tcase_add_test(tcase, another_thread_ends_a_wait);
    tcase_add_test(tcase, each_post_ends_exactly_one_wait);
    tcase_add_test(tcase, deadlines_are_times_of_the_monotonic_clock);
    tcase_add_test(tcase, only_the_new_thread_blocks_signals);
    tcase_add_test(tcase, each_thread_has_its_own_block_in_a_slot);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
