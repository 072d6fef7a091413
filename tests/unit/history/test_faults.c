/* Tests the file of faults. */
#include "history/faults.h"

#include <stdio.h>
#include <string.h>

#include "tests/lib/test.h"

static enum qh_err parse(const char *text, struct fault *ret_fault, const char **ret_why)
{
    return faults_parse(text, strlen(text), ret_fault, ret_why);
}

START_TEST(a_fault_has_a_time_and_may_have_an_end)
{
    const char *why;
    struct fault fault;

    ck_assert_int_eq(parse("{\"time\":10.25,\"end\":12,\"fault\":\"freeze\",\"target\":\"alpha\"}",
                           &fault, &why),
                     QH_OK);
    ck_assert_uint_eq(fault.start_us, 10250000);
    ck_assert_uint_eq(fault.end_us, 12000000);
    ck_assert_str_eq(fault.fault, "freeze");
    ck_assert_str_eq(fault.target, "alpha");
    ck_assert_int_eq(parse("{\"time\":10,\"fault\":\"kill\"}", &fault, &why), QH_OK);
    ck_assert_uint_eq(fault.end_us, 10000000);
    ck_assert_str_eq(fault.target, "");
    ck_assert_str_eq(fault.to, "");
    ck_assert_int_eq(parse("{\"time\":10,\"fault\":\"cut\",\"to\":\"west\"}", &fault, &why), QH_OK);
    ck_assert_str_eq(fault.to, "west");
}
END_TEST

START_TEST(each_wrong_field_is_named)
{
    static const struct {
        const char *text, *why;
    } lines[] = {
        {"", "it is no JSON object"},
        {"{}", "\"time\" is no time in seconds since 1970"},
        {"{\"time\":-1}", "\"time\" is no time in seconds since 1970"},
        {"{\"time\":1e12}", "\"time\" is no time in seconds since 1970"},
        {"{\"time\":1}", "\"fault\" is no text"},
        {"{\"time\":1,\"fault\":\"x\",\"target\":1}", "\"target\" is no text"},
        {"{\"time\":2,\"end\":1,\"fault\":\"x\"}", "\"end\" is no time after \"time\""},
    };

    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        const char *why = "nothing";
        struct fault fault;

        ck_assert_int_eq(parse(lines[i].text, &fault, &why), QH_EMALFORMED);
        ck_assert_str_eq(why, lines[i].why);
    }
}
END_TEST

START_TEST(a_long_name_is_cut_between_characters)
{
    char text[400] = "{\"time\":1,\"fault\":\"x";
    const char *why;
    struct fault fault;

    for (unsigned i = 0; i < 80; i++) {
        memcpy(text + strlen(text), "\xc3\xa4", 3);
    }
    memcpy(text + strlen(text), "\"}", 3);
    ck_assert_int_eq(parse(text, &fault, &why), QH_OK);
    ck_assert_uint_eq(strlen(fault.fault), FAULT_TEXT_ROOM - 1);
}
END_TEST

START_TEST(only_some_faults_let_a_node_forget)
{
    struct fault list[] = {{10, 20, "power", "alpha", ""},
                           {30, 40, "kill", "beta", ""},
                           {50, 60, "power", "", ""},
                           {70, 80, "power", "all", ""}};
    const struct faults faults = {list, 4};

    ck_assert(faults_reset(&faults, "alpha", 5, 10));
    ck_assert(faults_reset(&faults, "alpha", 20, 25));
    ck_assert(!faults_reset(&faults, "alpha", 21, 49));
    ck_assert(!faults_reset(&faults, "beta", 5, 49));
    ck_assert(faults_reset(&faults, "beta", 5, 50));
    ck_assert(faults_reset(&faults, "beta", 65, 75));
}
END_TEST

START_TEST(a_file_gives_all_of_its_faults)
{
    struct faults faults = {0};
    char dir[256], path[300];
    FILE *file;

    test_make_dir(dir, sizeof dir);
    (void)snprintf(path, sizeof path, "%s/faults", dir);
    file = fopen(path, "we");
    ck_assert_ptr_nonnull(file);
    for (unsigned i = 0; i < 5; i++) {
        ck_assert_int_gt(fprintf(file, "{\"time\":%u,\"fault\":\"kill\"}\n", i), 0);
    }
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(faults_read(&faults, path), QH_OK);
    ck_assert_uint_eq(faults.count, 5);
    ck_assert_uint_eq(faults.list[4].start_us, 4000000);
    ck_assert_int_eq(faults_read(&faults, "/nowhere"), QH_EIO);
    faults_close(&faults);
    test_remove_dir(dir);
}
END_TEST

START_TEST(power_fault_does_not_excuse_a_node_with_a_part_of_the_name)
{
    struct fault list[] = {{10, 20, "power", "n10, south-east-1", ""}};
    const struct faults faults = {list, 1};

    ck_assert(faults_reset(&faults, "n10", 5, 25));
    ck_assert(faults_reset(&faults, "south-east-1", 5, 25));
    ck_assert(!faults_reset(&faults, "n1", 5, 25));
    ck_assert(!faults_reset(&faults, "east-1", 5, 25));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("history_faults");
    TCase *tcase = tcase_create("faults");

    tcase_add_test(tcase, a_fault_has_a_time_and_may_have_an_end);
    tcase_add_test(tcase, each_wrong_field_is_named);
    tcase_add_test(tcase, a_long_name_is_cut_between_characters);
    tcase_add_test(tcase, only_some_faults_let_a_node_forget);
    tcase_add_test(tcase, a_file_gives_all_of_its_faults);
    tcase_add_test(tcase, power_fault_does_not_excuse_a_node_with_a_part_of_the_name);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
