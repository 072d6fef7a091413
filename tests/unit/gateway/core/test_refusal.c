/* Tests the rate and the content of the log of refusals. */
#include "gateway/core/refusal.h"

#include <string.h>

#include "base/log.h"
#include "tests/lib/test.h"

static unsigned lines;
static char last[1100];

static void keep(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    lines++;
    (void)snprintf(last, sizeof last, "%s", line);
}

static void refuse(uint64_t source, unsigned times)
{
    const struct refusal refusal = {"encrypt", "there is no key cards", "shop", "not found"};

    log_set_sink(keep, NULL);
    lines = 0;
    for (unsigned i = 0; i < times; i++) {
        refusal_log(&refusal, "transit", "192.0.2.1", source, NULL);
    }
}

START_TEST(a_flood_of_one_address_hides_no_other)
{
    refuse(1, REFUSAL_LINES_MAX + 1);
    ck_assert_uint_eq(lines, REFUSAL_LINES_MAX);
    ck_assert_ptr_nonnull(strstr(last, "further ones"));
    refuse(2, 1);
    ck_assert_str_eq(last, "request refused: not found protocol=transit address=192.0.2.1 "
                           "operation=encrypt user=shop");
}
END_TEST

START_TEST(the_level_debug_has_each_whole_message)
{
    log_set_level(LOG_LEVEL_DEBUG);
    refuse(3, REFUSAL_LINES_MAX + 1);
    log_set_level(LOG_LEVEL_INFO);
    ck_assert_uint_eq(lines, REFUSAL_LINES_MAX + 1);
    ck_assert_ptr_nonnull(strstr(last, "no key cards"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("refusal");
    TCase *tcase = tcase_create("refusal");

    tcase_add_test(tcase, a_flood_of_one_address_hides_no_other);
    tcase_add_test(tcase, the_level_debug_has_each_whole_message);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
