/* Tests the names of copies, and which of them a new copy supersedes. */
#include "cli/offsite/copies.h"

#include <string.h>

#include "base/text.h"
#include "cli/term/scoped.h"
#include "tests/lib/test.h"

#define DAY_S 86400u

/* Day 0 is the first of January. */
static struct backup_file_head head_of(unsigned day)
{
    return (struct backup_file_head){
        .cluster_name = "a/b", .node = "alpha", .made_unix_s = (uint64_t)day * DAY_S};
}

static void add(json_t *names, struct backup_file_head head, uint64_t raft_id, bool checked)
{
    struct copies_stem stem = copies_name(&head, raft_id, 7, names);

    (void)json_array_append_new(names, json_sprintf("%s" COPIES_BACKUP, stem.text));
    (void)json_array_append_new(
        names, json_sprintf("%s%s", stem.text, checked ? COPIES_SUMS : COPIES_AUDIT));
}

/* Returns month and day of each backup that a copy of @day supersedes. */
static const char *superseded(const json_t *names, unsigned day, unsigned daily, unsigned monthly)
{
    static char text[256];
    struct backup_file_head head = head_of(day);
    struct copies_stem stem = copies_name(&head, 1, 0, names);
    JSON_SCOPED json_t *old = copies_superseded(names, &stem, daily, monthly);

    text[0] = '\0';
    for (size_t i = 0; i < json_array_size(old); i++) {
        const char *name = json_string_value(json_array_get(old, i));

        if (strstr(name, COPIES_BACKUP) != NULL) {
            (void)text_join(text, sizeof text, " ", "%.4s", name + strlen("a_b-1970"));
        }
    }
    return text;
}

START_TEST(the_last_copy_of_each_day_and_month_stays_whatever_the_clock_says)
{
    static const unsigned days[] = {0, 30, 31, 40, 59, 60, 60};
    JSON_SCOPED json_t *names = json_array();

    for (size_t i = 0; i < sizeof days / sizeof days[0]; i++) {
        add(names, head_of(days[i]), 1, true);
    }
    ck_assert_str_eq(superseded(names, 61, 2, 3), "0101 0201 0301 0302");
    ck_assert_str_eq(superseded(names, 61, 3, 2), "0101 0131 0201 0302");
    ck_assert_str_eq(superseded(names, 9000, 7, 0), "0302");
    ck_assert_str_eq(superseded(names, 1, 1, 0), "0101");
}
END_TEST

START_TEST(unchecked_copies_displace_no_checked_one)
{
    JSON_SCOPED json_t *names = json_array();

    add(names, head_of(0), 1, false);
    add(names, head_of(1), 1, true);
    for (unsigned day = 1; day <= 5; day++) {
        add(names, head_of(day), 1, false);
    }
    ck_assert_str_eq(superseded(names, 5, 2, 0), "0101 0106");
}
END_TEST

START_TEST(files_of_other_series_and_other_names_stay)
{
    JSON_SCOPED json_t *names = json_array();
    struct backup_file_head own = head_of(0), cluster = own, generation = own;
    struct copies_stem stem = copies_name(&own, 1, 0, NULL);

    cluster.cluster[15]++;
    generation.generation++;
    add(names, cluster, 1, true);
    add(names, generation, 1, true);
    add(names, own, 2, true);
    add(names, own, 0, true);
    (void)json_array_append_new(names, json_sprintf("%s" COPIES_BACKUP ".keep", stem.text));
    for (size_t length = 0; length < strlen(stem.text); length++) {
        (void)json_array_append_new(names, json_stringn(stem.text, length));
        (void)json_array_append_new(names,
                                    json_sprintf("%.*s" COPIES_BACKUP, (int)length, stem.text));
    }
    ck_assert_str_eq(superseded(names, 99, 1, 0), "");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("copies");
    TCase *tcase = tcase_create("copies");

    tcase_add_test(tcase, the_last_copy_of_each_day_and_month_stays_whatever_the_clock_says);
    tcase_add_test(tcase, unchecked_copies_displace_no_checked_one);
    tcase_add_test(tcase, files_of_other_series_and_other_names_stay);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
