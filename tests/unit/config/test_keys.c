/* Tests the reader of tables of keys with a small table: defaults, lists, checks, and the forms
 * that YAML allows for the same content. */
#include <stdlib.h>
#include <string.h>

#include "config/values.h"
#include "tests/lib/test.h"

struct disk {
    char name[4];
    unsigned size_mb;
};

struct machine {
    bool fast;
    unsigned timeout_ms;
    char *log;
    unsigned disk_count;
    struct disk disks[2];
};

static struct machine machine;
static char *error;

static void check_disk(const struct config_value *section)
{
    const struct machine *whole = section->file->config;

    if (section->index > 0 && whole->fast) {
        config_complain(section, "size_mb", "is too slow");
    }
}

static const struct config_key disk_keys[] = {
    {"name", value_name, CONFIG_FIELD(struct disk, name), .required = true, .example = "sda"},
    {"size_mb", value_number, CONFIG_FIELD(struct disk, size_mb), .max = 99, .preset = "7"},
    {0},
};
static const struct config_key limit_keys[] = {
    {"timeout_ms", value_number, CONFIG_FIELD(struct machine, timeout_ms), .min = 1, .max = 99,
     .preset = "5"},
    {0},
};
static const struct config_key machine_keys[] = {
    {"fast", value_bool, CONFIG_FIELD(struct machine, fast), .preset = "false"},
    {"log", value_home_path, CONFIG_FIELD(struct machine, log), .example = "log"},
    {"limits", .keys = limit_keys},
    {"disks", .keys = disk_keys, CONFIG_LIST(struct machine, disks, disk_count), .entries_min = 1,
     .check = check_disk},
    {0},
};
static const struct config_key root = {.keys = machine_keys};

static void clear(void)
{
    free(machine.log);
    free(error);
    machine = (struct machine){.log = NULL};
    error = NULL;
}

static enum qh_err parse(const char *path, const char *text)
{
    clear();
    return config_parse(&root, path, (struct bytes){(const uint8_t *)text, strlen(text)}, &machine,
                        &error);
}

static void takes(const char *path, const char *text)
{
    enum qh_err err = parse(path, text);

    ck_assert_msg(err == QH_OK, "%s", error);
    ck_assert_ptr_null(error);
}

static void refuses(const char *text, const char *wanted)
{
    ck_assert_int_eq(parse("m", text), QH_ECONFIG);
    ck_assert_str_eq(error, wanted);
}

START_TEST(presets_apply_in_absent_sections_and_in_each_entry)
{
    takes("m", "disks: [{name: a}, {name: b, size_mb: 9}]");
    ck_assert_uint_eq(machine.timeout_ms, 5);
    ck_assert_ptr_null(machine.log);
    ck_assert_uint_eq(machine.disk_count, 2);
    ck_assert_uint_eq(machine.disks[0].size_mb, 7);
    ck_assert_str_eq(machine.disks[1].name, "b");
    ck_assert_uint_eq(machine.disks[1].size_mb, 9);
}
END_TEST

START_TEST(quotes_tags_and_styles_do_not_change_a_value)
{
    static const char *const texts[] = {
        "limits:\n  timeout_ms: 10\n",
        "limits:\r\n  timeout_ms: 010\r\n",
        "\xef\xbb\xbf{\"limits\": {'timeout_ms': \"1\\x30\"}}",
        "%YAML 1.1\n---\nlimits: !!map\n  timeout_ms: !!str 10\n...\n",
        "? limits\n: timeout_ms: >-\n    10\n",
    };

    takes("m", texts[_i]);
    ck_assert_uint_eq(machine.timeout_ms, 10);
}
END_TEST

START_TEST(null_is_a_text_like_any_other)
{
    takes("m", "log: null");
    ck_assert_str_eq(machine.log, "null");
    refuses("fast: ~", "m:1: fast: \"~\" is not an allowed value; write false or true");
}
END_TEST

START_TEST(list_has_limits_on_both_sides)
{
    takes("m", "disks: [{name: a}]");
    refuses("disks: []", "m:1: disks: has 0 entries; write 1 to 2");
    refuses("disks: [{name: a}, {name: b}, {name: c}]", "m:1: disks: has 3 entries; write 1 to 2");
}
END_TEST

START_TEST(wrong_shapes_are_refused_with_an_example_from_the_table)
{
    refuses("disks:\n- size_mb: 1\n",
            "m:2: disks[1].name: is missing; write for example name: sda");
    refuses("fast: []", "m:1: fast: must be one value; write for example fast: false");
    refuses("disks: a", "m:1: disks: must be a list, with \"- \" before each entry; write for "
                        "example \"disks:\" and below it \"  - name: sda\"");
    refuses("limits.timeout_ms: 1",
            "m:1: limits.timeout_ms: is not a known key here; use one of fast, log, limits, disks");
}
END_TEST

START_TEST(check_sees_the_keys_above_it_in_the_table_whatever_the_order_of_the_file)
{
    refuses("disks:\n- name: a\n- name: b\n  size_mb: 1\nfast: true\n",
            "m:4: disks[2].size_mb: is too slow");
    refuses("disks:\n- name: a\n- name: b\nfast: true\n", "m:3: disks[2].size_mb: is too slow");
}
END_TEST

START_TEST(paths_begin_at_the_folder_of_the_file_or_at_home)
{
    static const char *const cases[][3] = {
        {"/etc/m", "log: a", "/etc/a"}, {"/m", "log: a", "/a"},
        {"./m", "log: a", "a"},         {"q/m", "log: a", "q/a"},
        {"q/m", "log: /a", "/a"},       {"q/m", "log: .", "q"},
        {"m", "log: .", "."},           {"q/m", "log: ~/a", "/home/ann/a"},
    };

    ck_assert_int_eq(setenv("HOME", "/home/ann", 1), 0);
    takes(cases[_i][0], cases[_i][1]);
    ck_assert_str_eq(machine.log, cases[_i][2]);
}
END_TEST

START_TEST(failed_allocation_of_the_struct_is_reported)
{
    ck_assert_int_eq(config_parse(&root, "m", (struct bytes){NULL, 0}, NULL, &error), QH_ENOMEM);
    ck_assert_ptr_nonnull(strstr(error, "m: cannot be read: "));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("keys");
    TCase *tcase = tcase_create("keys");

    tcase_add_checked_fixture(tcase, NULL, clear);
    tcase_add_test(tcase, presets_apply_in_absent_sections_and_in_each_entry);
    tcase_add_loop_test(tcase, quotes_tags_and_styles_do_not_change_a_value, 0, 5);
    tcase_add_test(tcase, null_is_a_text_like_any_other);
    tcase_add_test(tcase, list_has_limits_on_both_sides);
    tcase_add_test(tcase, wrong_shapes_are_refused_with_an_example_from_the_table);
    tcase_add_test(tcase, check_sees_the_keys_above_it_in_the_table_whatever_the_order_of_the_file);
    tcase_add_loop_test(tcase, paths_begin_at_the_folder_of_the_file_or_at_home, 0, 8);
    tcase_add_test(tcase, failed_allocation_of_the_struct_is_reported);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
