/* Tests the table of handles. */
#include "ksp/opened.h"

#include <stdlib.h>

#include "tests/lib/test.h"

static unsigned closed;

static void count_close(struct opened *opened)
{
    (void)opened;
    closed++;
}

static enum cng_status add(uintptr_t *ret_handle)
{
    struct opened *opened = calloc(1, sizeof *opened);

    if (opened == NULL) {
        return CNG_FAIL;
    }
    opened->kind = OPENED_KEY;
    opened->close = count_close;
    return opened_add(opened, ret_handle);
}

START_TEST(a_handle_is_valid_for_its_kind_until_it_is_removed)
{
    uintptr_t handle = 0, next = 0;

    ck_assert_uint_eq(add(&handle), CNG_OK);
    ck_assert_uint_eq(opened_check(OPENED_KEY, handle), CNG_OK);
    ck_assert_uint_eq(opened_check(OPENED_PROVIDER, handle), CNG_INVALID_HANDLE);
    ck_assert_ptr_null(opened_take(OPENED_KEY, 0));
    ck_assert_uint_eq(opened_remove(OPENED_KEY, handle), CNG_OK);
    ck_assert_uint_eq(add(&next), CNG_OK);
    ck_assert_uint_eq(opened_remove(OPENED_KEY, handle), CNG_INVALID_HANDLE);
    ck_assert_uint_eq(closed, 1);
}
END_TEST

START_TEST(an_entry_outlives_its_handle_while_a_call_uses_it)
{
    struct opened *opened;
    uintptr_t handle = 0;

    ck_assert_uint_eq(add(&handle), CNG_OK);
    opened = opened_take(OPENED_KEY, handle);
    ck_assert_uint_eq(opened_remove(OPENED_KEY, handle), CNG_OK);
    ck_assert_uint_eq(closed, 0);
    opened_release(opened);
    ck_assert_uint_eq(closed, 1);
}
END_TEST

START_TEST(a_full_table_refuses_until_a_handle_is_freed)
{
    uintptr_t handle = 0;
    unsigned count = 0;

    while (add(&handle) == CNG_OK) {
        count++;
    }
    ck_assert_uint_eq(count, OPENED_COUNT_MAX);
    ck_assert_uint_eq(closed, 1);
    ck_assert_uint_eq(opened_remove(OPENED_KEY, handle), CNG_OK);
    ck_assert_uint_eq(add(&handle), CNG_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("opened");
    TCase *tcase = tcase_create("opened");

    tcase_add_test(tcase, a_handle_is_valid_for_its_kind_until_it_is_removed);
    tcase_add_test(tcase, an_entry_outlives_its_handle_while_a_call_uses_it);
    tcase_add_test(tcase, a_full_table_refuses_until_a_handle_is_freed);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
