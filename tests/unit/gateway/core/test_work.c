/* Tests how the gateway's threads are shared, with work that blocks until the test lets it go. */
#include "gateway/core/work.h"

#include <poll.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/thread.h"
#include "tests/lib/test.h"

#define CALLERS 3u
#define EACH 100u
#define GROUP_MAX 4u

static struct job {
    struct work work;
    unsigned group;
} jobs[CALLERS * EACH];
static struct semaphore began[CALLERS], release[CALLERS];
static unsigned submitted, finished;
static struct work_pool *pool;
static uv_loop_t loop;

static void block(struct work *work)
{
    semaphore_post(&began[((struct job *)work)->group]);
    semaphore_wait(&release[((struct job *)work)->group]);
}

static void count(struct work *work)
{
    (void)work;
    finished++;
}

static void submit(unsigned group, uint64_t caller, bool stranger, unsigned number)
{
    for (unsigned i = 0; i < number; i++) {
        struct job *job = &jobs[submitted++];

        *job = (struct job){{.run = block, .done = count, .caller = caller, .stranger = stranger},
                            group};
        ck_assert_int_eq(work_submit(pool, &job->work), QH_OK);
    }
}

static void submit_alike(unsigned group, uint64_t caller, const char *text, unsigned number)
{
    for (unsigned i = 0; i < number; i++) {
        struct job *job = &jobs[submitted++];

        *job = (struct job){{.run = block,
                             .done = count,
                             .caller = caller,
                             .alike = {(const uint8_t *)text, strlen(text)},
                             .group_max = GROUP_MAX},
                            group};
        ck_assert_int_eq(work_submit(pool, &job->work), QH_OK);
    }
}

/* Two texts with one place in the pool's table end each other's groups. The table has an even size,
 * and the key of its hash is random. */
static const char *text_apart_from(const char *text)
{
    static const char letters[] = "bcdefghijklmnopqrstuvwxyzBCDEFGHIJKLMNOPQRSTUVWXYZ";
    uint64_t own = work_caller(pool, (struct bytes){(const uint8_t *)text, strlen(text)});
    const char *other = letters;

    while (*other != '\0' &&
           work_caller(pool, (struct bytes){(const uint8_t *)other, strlen(other)}) % 2 ==
               own % 2) {
        other++;
    }
    return other;
}

static unsigned size_of_group(unsigned first)
{
    unsigned size = 0;

    for (const struct work *work = &jobs[first].work; work != NULL; work = work->with) {
        size++;
    }
    return size;
}

static void await(unsigned group, unsigned number)
{
    for (unsigned i = 0; i < number; i++) {
        semaphore_wait(&began[group]);
    }
}

static void set_up(void)
{
    submitted = finished = 0;
    for (unsigned i = 0; i < CALLERS; i++) {
        semaphore_init(&began[i]);
        semaphore_init(&release[i]);
    }
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    ck_assert_int_eq(
        work_pool_new(&loop, WORK_THREADS, WORK_CALLER_THREADS_MAX, WORK_STACK_SIZE, &pool), QH_OK);
}

static void tear_down(void)
{
    for (unsigned i = 0; i < CALLERS * EACH; i++) {
        semaphore_post(&release[i % CALLERS]);
    }
    while (finished < submitted) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    ck_assert_uint_eq(finished, submitted);
    work_pool_close(pool);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
}

START_TEST(one_caller_leaves_threads_for_another)
{
    submit(0, 1, false, EACH);
    await(0, WORK_CALLER_THREADS_MAX);
    submit(1, 2, false, 1);
    await(1, 1);
    ck_assert_uint_eq(work_pool_load(pool).running, WORK_CALLER_THREADS_MAX + 1);
}
END_TEST

static enum qh_err submit_with_deadline(unsigned deadline_ms, const _Atomic bool *gone)
{
    struct job *job = &jobs[submitted];
    enum qh_err err;

    *job = (struct job){
        {.run = block, .done = count, .caller = 1, .deadline_ms = deadline_ms, .gone = gone}, 1};
    err = work_submit(pool, &job->work);
    submitted += err == QH_OK;
    return err;
}

START_TEST(late_and_abandoned_work_is_shed_and_a_late_queue_takes_no_more)
{
    static const _Atomic bool gone = true;
    const struct job *waiting = &jobs[WORK_CALLER_THREADS_MAX];
    uint64_t late_ms;

    submit(0, 1, false, WORK_CALLER_THREADS_MAX);
    await(0, WORK_CALLER_THREADS_MAX);
    ck_assert_int_eq(submit_with_deadline(WORK_SHED_MIN_MS / 3u * 4u, NULL), QH_OK);
    ck_assert_int_eq(submit_with_deadline(600000, &gone), QH_OK);
    ck_assert_int_eq(submit_with_deadline(600000, NULL), QH_OK);
    late_ms = clock_monotonic_ms() + WORK_SHED_MIN_MS;
    while (clock_monotonic_ms() < late_ms) {
        (void)poll(NULL, 0, 10);
    }
    ck_assert_int_eq(submit_with_deadline(1, NULL), QH_EBUSY);
    ck_assert_int_eq(submit_with_deadline(0, NULL), QH_OK);
    semaphore_post(&release[0]);
    await(1, 1);
    ck_assert(waiting[0].work.shed && waiting[1].work.shed && !waiting[2].work.shed);
}
END_TEST

START_TEST(a_free_thread_goes_to_the_caller_that_has_fewest)
{
    submit(0, 1, false, EACH);
    await(0, WORK_CALLER_THREADS_MAX);
    submit(1, 2, false, EACH);
    await(1, WORK_THREADS - WORK_CALLER_THREADS_MAX);
    submit(2, 3, _i == 1, 1);
    semaphore_post(&release[0]);
    await(2, 1);
    ck_assert_uint_eq(work_pool_load(pool).waiting, 2 * EACH - WORK_THREADS);
}
END_TEST

START_TEST(strangers_share_few_threads_and_take_turns)
{
    submit(0, 1, true, EACH);
    await(0, WORK_STRANGER_THREADS_MAX);
    submit(1, 2, true, 1);
    submit(2, 3, false, 1);
    await(2, 1);
    ck_assert_uint_eq(work_pool_load(pool).running, WORK_STRANGER_THREADS_MAX + 1);
    semaphore_post(&release[0]);
    await(1, 1);
}
END_TEST

START_TEST(alike_work_that_waits_forms_groups_up_to_the_limit)
{
    const unsigned first = WORK_CALLER_THREADS_MAX;

    submit(0, 1, false, first);
    await(0, first);
    submit_alike(1, 1, "a", GROUP_MAX - 1);
    submit_alike(1, 1, text_apart_from("a"), 1);
    submit_alike(1, 1, "a", 2);
    submit_alike(2, 2, "a", 1);
    await(2, 1);
    ck_assert_uint_eq(work_pool_load(pool).waiting, GROUP_MAX + 2);
    for (unsigned i = 0; i < 3; i++) {
        semaphore_post(&release[0]);
    }
    await(1, 3);
    ck_assert_uint_eq(work_pool_load(pool).waiting, 0);
    ck_assert_uint_eq(size_of_group(first), GROUP_MAX);
    ck_assert_uint_eq(size_of_group(first + GROUP_MAX - 1), 1);
    ck_assert_uint_eq(size_of_group(first + GROUP_MAX + 1), 1);
}
END_TEST

START_TEST(work_does_not_wait_for_alike_work_that_runs)
{
    for (unsigned i = 0; i < 3; i++) {
        submit_alike(0, 1, "a", 1);
        await(0, 1);
    }
    ck_assert_uint_eq(work_pool_load(pool).running, 3);
}
END_TEST

/* The fixture waits until each work is done. */
START_TEST(work_that_joins_while_threads_take_it_is_done_once)
{
    for (unsigned i = 0; i < CALLERS * EACH; i++) {
        semaphore_post(&release[0]);
        submit_alike(0, 1, i % 3 > 0 ? "a" : "b", 1);
    }
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("work");
    TCase *tcase = tcase_create("work");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, one_caller_leaves_threads_for_another);
    tcase_add_loop_test(tcase, a_free_thread_goes_to_the_caller_that_has_fewest, 0, 2);
    tcase_add_test(tcase, late_and_abandoned_work_is_shed_and_a_late_queue_takes_no_more);
    tcase_add_test(tcase, strangers_share_few_threads_and_take_turns);
    tcase_add_test(tcase, alike_work_that_waits_forms_groups_up_to_the_limit);
    tcase_add_test(tcase, work_does_not_wait_for_alike_work_that_runs);
    tcase_add_test(tcase, work_that_joins_while_threads_take_it_is_done_once);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
