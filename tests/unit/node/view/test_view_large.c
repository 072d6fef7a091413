/* Tests that the writer of a view does no step whose length depends on the number of objects. */
#include <pthread.h>
#include <stdatomic.h>

#include "node/view/view_private.h"
#include "node/view/view_table.h"
#include "tests/unit/fixture/view_fixture.h"

#define TXN_OBJECTS 32u
#define LARGE (2 * VIEW_REMOVALS_MAX + TXN_OBJECTS)

static void fill_first(void)
{
    struct template template;

    begin_data(&template, "one of many");
    for (unsigned number = 0; number < LARGE; number += TXN_OBJECTS) {
        struct txn_builder builder;

        begin_txn(&builder);
        for (unsigned i = 0; i < TXN_OBJECTS; i++) {
            add_put(&builder, first, number + i, &template);
        }
        end_txn(&builder, false);
    }
}

static bool has(const uint8_t *partition, unsigned number)
{
    uint8_t id[OBJECT_ID_SIZE];
    bool found;

    make_id(number, id);
    view_enter();
    found = view_object(view, partition, id) != NULL;
    view_leave();
    return found;
}

static unsigned count_found(const uint8_t *partition)
{
    const struct view_query query = find_all(partition, (struct attributes){0});
    struct view_page page;

    view_enter();
    ck_assert_int_eq(view_find(view, &query, &page), QH_OK);
    view_leave();
    free(page.list);
    return page.count;
}

/* The objects of the first partition that the index has, whether readers see them or not. */
static uint64_t count_indexed(void)
{
    const struct view_line *line;
    uint64_t count;

    view_enter();
    line = view_index_line(view_index_for(view, second), first, VIEW_LINE_ALL, (struct bytes){0});
    count = line != NULL ? view_line_count(line) : 0;
    view_leave();
    return count;
}

static struct buffer first_record;

static void delete_first(void)
{
    struct record_key key = record_key_partition(first);
    struct txn_builder builder;
    struct store_record record;

    ck_assert(store_get(store, record_key_bytes(&key), &record));
    ck_assert_int_eq(buffer_copy(record.value, &first_record), QH_OK);
    begin_txn(&builder);
    txn_build_delete(&builder, record_key_bytes(&key));
    end_txn(&builder, true);
}

static void undelete_first(void)
{
    struct record_key key = record_key_partition(first);
    struct txn_builder builder;

    begin_txn(&builder);
    txn_build_put(&builder, record_key_bytes(&key), buffer_bytes(first_record), 0);
    end_txn(&builder, true);
}

static void tear_down(void)
{
    buffer_free(&first_record);
    teardown();
}

/* ---- a deleted partition ---- */

START_TEST(a_deleted_partition_is_hidden_at_once_and_released_in_steps)
{
    fill_first();
    put_labelled(second, 1, "stays", false);
    load();
    delete_first();
    ck_assert_uint_eq(count_indexed(), LARGE - VIEW_REMOVALS_MAX);
    ck_assert(!has(first, LARGE - 1));
    ck_assert_uint_eq(count_found(first), 0);
    ck_assert_uint_eq(view_object_count(view, first), 0);
    ck_assert(has(second, 1));
    destroy(first, LARGE - 1); /* as the leader's sweep does */
    view_tick(view);
    ck_assert_uint_eq(count_indexed(), TXN_OBJECTS - 1);
    view_tick(view);
    ck_assert_uint_eq(count_indexed(), 0);
    ck_assert_uint_eq(count_found(second), 1);
}
END_TEST

START_TEST(a_partition_that_returns_meanwhile_loses_no_further_object)
{
    fill_first();
    load();
    delete_first();
    destroy(first, LARGE - 1);
    undelete_first();
    put_labelled(first, 0, "written again", true);
    view_tick(view);
    view_tick(view);
    ck_assert(has(first, 0) && has(first, LARGE - 2) && !has(first, LARGE - 1));
    ck_assert_uint_eq(view_object_count(view, first), LARGE - VIEW_REMOVALS_MAX);
}
END_TEST

/* ---- an unlock ---- */

static struct view_loading *loading;
static pthread_t loader;

static void *run_loading(void *unused)
{
    view_thread_begin();
    view_loading_run(loading);
    view_thread_end();
    return unused;
}

static void begin_loading(void)
{
    put_labelled(first, 1, "one", false);
    put_labelled(first, 2, "two", false);
    put_labelled(second, 3, "three", false);
    ck_assert_int_eq(view_load(view, NULL, store), QH_OK);
    ck_assert_int_eq(view_loading_begin(view, keyring, store, &loading), QH_OK);
    ck_assert_int_eq(pthread_create(&loader, NULL, run_loading, NULL), 0);
}

static void end_loading(void)
{
    ck_assert_int_eq(pthread_join(loader, NULL), 0);
    ck_assert_ptr_null(view_keyring(view));
    ck_assert(!has(second, 3));
    ck_assert_int_eq(view_loading_end(loading, store), QH_OK);
    ck_assert_ptr_eq(view_keyring(view), keyring);
    ck_assert_uint_eq(view_revision(view), store_revision(store));
}

START_TEST(a_loading_ends_with_the_changes_that_came_meanwhile)
{
    struct record_key key;
    struct store_record record;
    uint8_t id[OBJECT_ID_SIZE];

    begin_loading();
    destroy(first, 1);
    put_labelled(first, 2, "changed", true);
    for (unsigned number = 100; number < 200; number++) {
        put_labelled(second, number, "new", true);
    }
    destroy(second, 100);
    end_loading();
    ck_assert(!has(first, 1) && !has(second, 100));
    ck_assert_uint_eq(count_found(first), 1);
    ck_assert_uint_eq(count_found(second), 100);
    make_id(2, id);
    key = record_key_object(first, id);
    ck_assert(store_get(store, record_key_bytes(&key), &record));
    view_enter();
    ck_assert_uint_eq(view_object(view, first, id)->mod_revision, record.mod_revision);
    view_leave();
}
END_TEST

START_TEST(a_loading_drops_a_partition_that_was_deleted_meanwhile)
{
    begin_loading();
    delete_first();
    end_loading();
    ck_assert_ptr_null(directory_partition(view_directory(view), first));
    ck_assert_uint_eq(count_indexed(), 0);
    ck_assert(has(second, 3));
}
END_TEST

START_TEST(a_loading_begins_again_after_a_snapshot_of_the_leader)
{
    begin_loading();
    put_labelled(first, 4, "only in the snapshot", false);
    ck_assert_int_eq(view_load(view, NULL, store), QH_OK);
    end_loading();
    ck_assert_uint_eq(count_found(first), 3);
}
END_TEST

START_TEST(a_cancelled_loading_leaves_the_view_locked)
{
    begin_loading();
    ck_assert_int_eq(pthread_join(loader, NULL), 0);
    view_loading_cancel(loading);
    put_labelled(first, 4, "four", true);
    ck_assert_ptr_null(view_keyring(view));
    load();
    ck_assert_uint_eq(count_found(first), 3);
}
END_TEST

/* ---- a table that grows ---- */

#define ELEMENTS (2 * VIEW_TABLE_BUCKETS_AT_ONCE + 1000)

static _Thread_local bool writes;
static _Atomic unsigned long most_buckets[2]; /* on another thread, and on the writer's */

void __real_cds_lfht_resize(struct cds_lfht *ht, unsigned long new_size);
TEST_WRAPS(cds_lfht_resize);
void __wrap_cds_lfht_resize(struct cds_lfht *ht, unsigned long new_size)
{
    most_buckets[writes] = new_size;
    __real_cds_lfht_resize(ht, new_size);
}

static int is_same(struct cds_lfht_node *node, const void *key)
{
    return node == key;
}

static void keep_element(struct rcu_head *head)
{
    (void)head;
    view_rcu_begin_release();
    view_rcu_end_release();
}

START_TEST(a_large_table_grows_on_another_thread)
{
    static struct element {
        struct cds_lfht_node node;
        struct rcu_head rcu;
    } elements[ELEMENTS];
    struct view_table table = {0};
    unsigned found = 0;

    writes = true;
    ck_assert_int_eq(view_table_open(&table, 0, keep_element), QH_OK);
    for (unsigned i = 0; i < ELEMENTS; i++) {
        view_table_add(&table, i, &elements[i].node);
    }
    view_enter();
    for (unsigned i = 0; i < ELEMENTS; i++) {
        found += view_table_find(&table, i, is_same, &elements[i].node) != NULL;
    }
    view_leave();
    view_table_close(&table);
    ck_assert_uint_eq(found, ELEMENTS);
    ck_assert_uint_eq(most_buckets[true], VIEW_TABLE_BUCKETS_AT_ONCE);
    ck_assert_uint_eq(most_buckets[false], 2 * VIEW_TABLE_BUCKETS_AT_ONCE);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("view_large");
    TCase *tcase = tcase_create("view_large");

    tcase_add_checked_fixture(tcase, setup, tear_down);
    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, a_deleted_partition_is_hidden_at_once_and_released_in_steps);
    tcase_add_test(tcase, a_partition_that_returns_meanwhile_loses_no_further_object);
    tcase_add_test(tcase, a_loading_ends_with_the_changes_that_came_meanwhile);
    tcase_add_test(tcase, a_loading_drops_a_partition_that_was_deleted_meanwhile);
    tcase_add_test(tcase, a_loading_begins_again_after_a_snapshot_of_the_leader);
    tcase_add_test(tcase, a_cancelled_loading_leaves_the_view_locked);
    tcase_add_test(tcase, a_large_table_grows_on_another_thread);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
