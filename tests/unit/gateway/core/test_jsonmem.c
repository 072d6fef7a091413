/* Lets each allocation of Jansson's parser and writer fail in turn. */
#include "gateway/core/jsonmem.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"

TEST_WRAPS(malloc);
__typeof__(malloc) __real_malloc;

static _Thread_local unsigned left; /* allocations up to the one that fails; 0: none does */

void *__wrap_malloc(size_t size)
{
    return left > 0 && --left == 0 ? NULL : __real_malloc(size);
}

/* The length moves the ends of the tokens across the sizes at which the buffers grow. */
static struct bytes make_text(int length)
{
    static char text[2000];
    int size = snprintf(text, sizeof text, "{\"%0*d\":[\"a\\n%0*d\",1234567890123456789,{}]}",
                        10 * length, 1, length, 2);

    return (struct bytes){(const uint8_t *)text, (size_t)size};
}

static void try_once(struct bytes text, unsigned number, bool *ret_reached)
{
    struct wipe_buffer output = {.base = NULL};
    json_t *value;
    bool done, was_short;

    left = number;
    value = jsonmem_load(text, 0, &(int){0});
    was_short = jsonmem_was_short();
    done = value != NULL && jsonmem_dump(value, &output);
    *ret_reached = left == 0;
    left = 0;
    (void)jsonmem_was_short();
    ck_assert(was_short == (value == NULL));
    ck_assert(done ? bytes_compare((struct bytes){output.base, output.size}, text) == 0
                   : *ret_reached);
    json_decref(value);
    wipe_clear(&output);
}

START_TEST(a_text_comes_back_whole_or_not_at_all)
{
    jsonmem_install();
    for (int length = 1; length <= 70; length++) {
        bool reached = true;
        unsigned number = 0;

        while (reached) {
            try_once(make_text(length), ++number, &reached);
        }
        ck_assert_uint_gt(number, 10);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("jsonmem");
    TCase *tcase = tcase_create("jsonmem");

    tcase_add_test(tcase, a_text_comes_back_whole_or_not_at_all);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
