/* Tests the places and limits of the system. */
#include "base/os/system.h"

#include <sched.h>
#include <stdlib.h>

#include "tests/lib/test.h"

START_TEST(the_configuration_of_a_user_is_in_the_home_folder)
{
    bool known;
    char *path;

    ck_assert_int_eq(setenv("HOME", "/home/anna", 1), 0);
    path = system_user_client_config(&known);
    ck_assert_str_eq(path, "/home/anna/.config/quadhsm/client.yaml");
    ck_assert(known);
    free(path);
    ck_assert_int_eq(unsetenv("HOME"), 0);
    path = system_user_client_config(&known);
    ck_assert_str_eq(path, "~/.config/quadhsm/client.yaml");
    ck_assert(!known);
    free(path);
}
END_TEST

START_TEST(only_the_allowed_processors_count)
{
    cpu_set_t one;

    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    ck_assert_int_eq(sched_setaffinity(0, sizeof one, &one), 0);
    ck_assert_uint_eq(system_count_processors(), 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("system");
    TCase *tcase = tcase_create("system");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, the_configuration_of_a_user_is_in_the_home_folder);
    tcase_add_test(tcase, only_the_allowed_processors_count);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
