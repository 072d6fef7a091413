/* Tests which searches the cache keeps. test_object.c tests when a result is outdated. */
#include "pkcs11/search_cache.h"

#include <stdlib.h>

#include "tests/lib/test.h"

static struct handle_table table;
static struct handle_item item;

static void set_up(void)
{
    handle_table_init(&table, 1);
    ck_assert_int_eq(handle_add(&table, &item), QH_OK);
}

static void tear_down(void)
{
    search_cache_clear();
    handle_table_close(&table);
}

/* Each @number stands for another template. */
static void put(uint64_t slot, unsigned number)
{
    const struct search_template template = {.bytes = (uint8_t *)&number, .size = sizeof number};
    const struct search_cache_key key = {.template = &template, .slot = slot};
    const CK_OBJECT_HANDLE found = item.handle;

    search_cache_put(&key, 1, &found, 1);
}

static bool is_kept(uint64_t slot, unsigned number)
{
    const struct search_template template = {.bytes = (uint8_t *)&number, .size = sizeof number};
    const struct search_cache_key key = {.template = &template, .slot = slot};
    size_t count = 0;

    free(search_cache_get(&key, &table, 0, &count));
    return count == 1;
}

START_TEST(only_a_full_cache_drops_a_search_and_it_is_the_oldest)
{
    for (unsigned i = 0; i < SEARCH_CACHE_MAX; i++) {
        put(0, i);
        put(0, i); /* as two threads that search at once */
    }
    for (unsigned i = 0; i < SEARCH_CACHE_MAX; i++) {
        ck_assert(is_kept(0, i));
    }
    put(0, SEARCH_CACHE_MAX);
    for (unsigned i = 0; i <= SEARCH_CACHE_MAX; i++) {
        ck_assert(is_kept(0, i) == (i > 0));
    }
}
END_TEST

START_TEST(the_same_search_is_kept_for_each_slot)
{
    put(1, 7);
    ck_assert(!is_kept(2, 7));
    put(2, 7);
    ck_assert(is_kept(1, 7));
    ck_assert(is_kept(2, 7));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("search_cache");
    TCase *tcase = tcase_create("search_cache");

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, only_a_full_cache_drops_a_search_and_it_is_the_oldest);
    tcase_add_test(tcase, the_same_search_is_kept_for_each_slot);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
