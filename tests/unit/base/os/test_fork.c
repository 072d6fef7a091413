/* Tests the hooks and the gate of fork(), and the page that reveals a fork. */
#include "base/os/fork.h"

#include <stdatomic.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/memory.h"
#include "base/os/thread.h"
#include "tests/lib/test.h"

static struct semaphore entered, forking, forked;
static atomic_bool inside;
static char side;

static void prepare(void)
{
    semaphore_post(&forking);
}

static void in_parent(void)
{
    side = 'p';
}

static void in_child(void)
{
    side = 'c';
}

static void expect_success(pid_t child)
{
    int status;

    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
}

/* Stay inside the gate until fork() has begun, and a little longer. The thread outlives fork(),
 * because ThreadSanitizer checks the child of a single thread and takes its new gate for locked. */
static void *linger(void *data)
{
    fork_gate_enter();
    atomic_store(&inside, true);
    semaphore_post(&entered);
    semaphore_wait(&forking);
    thread_sleep_us(20000);
    atomic_store(&inside, false);
    fork_gate_leave();
    semaphore_wait(&forked);
    return data;
}

START_TEST(fork_runs_the_hooks_and_then_waits_for_the_gate)
{
    static const struct fork_hooks hooks = {prepare, in_parent, in_child};
    struct thread other;
    pid_t child;

    semaphore_init(&entered);
    semaphore_init(&forking);
    semaphore_init(&forked);
    ck_assert(fork_gate_setup() && fork_add_hooks(&hooks));
    ck_assert_int_eq(thread_start(linger, NULL, 512u << 10, &other), QH_OK);
    semaphore_wait(&entered);
    child = fork();
    fork_gate_enter(); /* the gate is open again on both sides */
    fork_gate_leave();
    if (child == 0) {
        _exit(side == 'c' && !atomic_load(&inside) ? 0 : 1);
    }
    semaphore_post(&forked);
    ck_assert_int_eq(side, 'p');
    expect_success(child);
    thread_join(&other);
}
END_TEST

START_TEST(a_child_has_another_id_and_a_zeroed_fork_page)
{
    long parent = fork_process_id();
    volatile uint8_t *page = memory_new_fork_page();
    pid_t child;

    if (page != NULL) {
        page[memory_page_size() - 1] = 1;
    }
    child = fork();
    if (child == 0) {
        _exit(fork_process_id() != parent && (page == NULL || page[memory_page_size() - 1] == 0)
                  ? 0
                  : 1);
    }
    expect_success(child);
    ck_assert(page == NULL || page[memory_page_size() - 1] == 1);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("fork");
    TCase *tcase = tcase_create("fork");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, fork_runs_the_hooks_and_then_waits_for_the_gate);
    tcase_add_test(tcase, a_child_has_another_id_and_a_zeroed_fork_page);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
