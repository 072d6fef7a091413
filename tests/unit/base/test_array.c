/* Tests that an array always has room for one more element. */
#include "base/array.h"

#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>

#include "tests/lib/test.h"

START_TEST(grow_keeps_the_elements_also_after_the_count_has_fallen)
{
    size_t *list = NULL;

    for (size_t first = 0; first < 20; first++) {
        for (size_t count = first; count < 100; count++) {
            ck_assert(ARRAY_GROW(list, count));
            ck_assert_uint_gt(malloc_usable_size(list), count * sizeof *list);
            list[count] = count;
        }
        for (size_t i = 0; i < 100; i++) {
            ck_assert_uint_eq(list[i], i);
        }
    }
    free(list);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("array");
    TCase *tcase = tcase_create("array");

    tcase_add_test(tcase, grow_keeps_the_elements_also_after_the_count_has_fallen);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
