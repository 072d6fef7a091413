/* Tests how the gateway's threads are shared, with work that blocks until the test lets it go. */
#include "gateway/core/work.h"

#include "base/os/thread.h"
#include "tests/lib/test.h"

#define CALLERS 3u
#define EACH 100u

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

        *job = (struct job){{block, count, caller, stranger, NULL}, group};
        ck_assert_int_eq(work_submit(pool, &job->work), QH_OK);
    }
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
    ck_assert_int_eq(work_pool_new(&loop, &pool), QH_OK);
}

static void tear_down(void)
{
    for (unsigned i = 0; i < CALLERS * EACH; i++) {
        semaphore_post(&release[i % CALLERS]);
    }
    while (finished < submitted) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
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

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("work");
    TCase *tcase = tcase_create("work");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, one_caller_leaves_threads_for_another);
    tcase_add_loop_test(tcase, a_free_thread_goes_to_the_caller_that_has_fewest, 0, 2);
    tcase_add_test(tcase, strangers_share_few_threads_and_take_turns);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
