/* Tests the buffer that owns its bytes. */
#include "base/buffer.h"

#include "tests/lib/test.h"

START_TEST(a_copy_outlives_a_change_of_its_source)
{
    uint8_t source[] = {1, 2, 3};
    struct buffer copy;

    ck_assert_int_eq(buffer_copy((struct bytes){source, sizeof source}, &copy), QH_OK);
    source[0] = 9;
    ck_assert_uint_eq(buffer_bytes(copy).size, 3);
    ck_assert_mem_eq(buffer_bytes(copy).base, "\1\2\3", 3);
    buffer_free(&copy);
}
END_TEST

START_TEST(a_copy_of_nothing_has_a_base)
{
    struct buffer copy;

    ck_assert_int_eq(buffer_copy((struct bytes){NULL, 0}, &copy), QH_OK);
    ck_assert_ptr_nonnull(copy.base);
    ck_assert_uint_eq(copy.size, 0);
    buffer_free(&copy);
}
END_TEST

START_TEST(a_freed_buffer_is_empty_and_may_be_freed_again)
{
    struct buffer buffer;

    ck_assert_int_eq(buffer_new(5, &buffer), QH_OK);
    ck_assert_uint_eq(buffer.size, 5);
    buffer_free(&buffer);
    ck_assert_ptr_null(buffer.base);
    ck_assert_uint_eq(buffer.size, 0);
    buffer_free(&buffer);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("buffer");
    TCase *tcase = tcase_create("buffer");

    tcase_add_test(tcase, a_copy_outlives_a_change_of_its_source);
    tcase_add_test(tcase, a_copy_of_nothing_has_a_base);
    tcase_add_test(tcase, a_freed_buffer_is_empty_and_may_be_freed_again);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
