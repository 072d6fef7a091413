/* Tests that large blocks and views are released on another thread, and small ones at once. */
#include "raft-glue/base/aside.h"

#include <raft.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/os/thread.h"
#include "raft-glue/base/heap.h"
#include "store/txn.h"
#include "tests/lib/test.h"

static bool refuses;
static unsigned started_count;
static struct thread started;

QH_RESULT __real_thread_start(void *(*work)(void *data), void *data, size_t stack_size,
                              struct thread *ret_thread);
TEST_WRAPS(thread_start);
QH_RESULT __wrap_thread_start(void *(*work)(void *data), void *data, size_t stack_size,
                              struct thread *ret_thread)
{
    return refuses ? QH_ESYSTEM : __real_thread_start(work, data, stack_size, ret_thread);
}

/* The test joins the thread instead. */
TEST_WRAPS(thread_detach);
void __wrap_thread_detach(struct thread *thread)
{
    started = *thread;
    started_count++;
}

/* Returns whether a thread was started since the last call, and waits for it. */
static bool went_aside(void)
{
    if (started_count == 0) {
        return false;
    }
    ck_assert_uint_eq(started_count--, 1);
    thread_join(&started);
    return true;
}

static void *mark(void *data)
{
    *(bool *)data = true;
    return NULL;
}

START_TEST(without_a_thread_the_caller_releases)
{
    bool released = false;

    refuses = true;
    aside_run(mark, &released);
    ck_assert(released);
}
END_TEST

START_TEST(only_a_large_block_is_freed_aside)
{
    const size_t below = HEAP_ASIDE_SIZE_MIN - 65536; /* malloc() rounds up to pages */

    heap_install();
    raft_free(raft_malloc(below));
    heap_discard(malloc(below));
    heap_discard(NULL);
    ck_assert(!went_aside());
    raft_free(raft_malloc(HEAP_ASIDE_SIZE_MIN));
    ck_assert(went_aside());
    heap_discard(malloc(HEAP_ASIDE_SIZE_MIN));
    ck_assert(went_aside());
}
END_TEST

static void put(struct store *store, unsigned number)
{
    static const uint8_t id[ONCE_ID_SIZE] = {1};
    struct txn_builder builder;
    struct buffer transaction;
    char key[16];

    (void)snprintf(key, sizeof key, "k/%06u", number);
    txn_build_plain(&builder, id, 0);
    txn_build_put(&builder, (struct bytes){(const uint8_t *)key, 8}, (struct bytes){id, 1}, 0);
    QH_ASSERT(txn_build_end(&builder, &transaction) == QH_OK);
    QH_ASSERT(store_apply(store, buffer_bytes(transaction)).status == STORE_APPLIED);
    buffer_free(&transaction);
}

/* The store changes the nodes that it shared with the view, while the other thread releases them.
 */
START_TEST(only_a_large_view_is_released_aside)
{
    struct store_view *view;
    struct store *store;

    ck_assert_int_eq(store_new(&store), QH_OK);
    for (unsigned i = 1; i < ASIDE_RECORDS_MIN; i++) {
        put(store, i);
    }
    ck_assert_int_eq(store_freeze(store, &view), QH_OK);
    aside_release_view(view);
    aside_release_view(NULL);
    ck_assert(!went_aside());
    put(store, 0);
    ck_assert_int_eq(store_freeze(store, &view), QH_OK);
    for (unsigned i = 0; i < ASIDE_RECORDS_MIN; i++) {
        put(store, i * 7919 % ASIDE_RECORDS_MIN);
        if (i == 500) {
            aside_release_view(view);
        }
    }
    ck_assert(went_aside());
    ck_assert_uint_eq(store_record_count(store), ASIDE_RECORDS_MIN);
    store_free(store);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("aside");
    TCase *tcase = tcase_create("aside");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, without_a_thread_the_caller_releases);
    tcase_add_test(tcase, only_a_large_block_is_freed_aside);
    tcase_add_test(tcase, only_a_large_view_is_released_aside);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
