/* Tests what the recorder writes to the file, and when. */
#include "history/record.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "tests/lib/test.h"

struct fixture {
    char dir[256], path[300];
    struct line_run run;
    struct record record;
};

static void begin(struct fixture *fixture)
{
    memset(fixture, 0, sizeof *fixture);
    test_make_dir(fixture->dir, sizeof fixture->dir);
    (void)snprintf(fixture->path, sizeof fixture->path, "%s/history", fixture->dir);
    ck_assert_int_eq(record_open(fixture->path, &fixture->run, &fixture->record), QH_OK);
}

static void end(struct fixture *fixture)
{
    record_close(&fixture->record);
    test_remove_dir(fixture->dir);
}

/* The line at @index, from 0. False if the file is shorter. */
static bool read_line(const struct fixture *fixture, unsigned index, struct line *ret_line)
{
    FILE *file = fopen(fixture->path, "re");
    char text[LINE_SIZE_MAX];
    const char *why = "";
    bool found = true;

    ck_assert_ptr_nonnull(file);
    for (unsigned i = 0; found && i <= index; i++) {
        found = fgets(text, sizeof text, file) != NULL;
    }
    (void)fclose(file);
    if (found) {
        ck_assert_msg(line_read(text, strlen(text), ret_line, &why) == QH_OK, "%s", why);
    }
    return found;
}

START_TEST(a_change_is_in_the_file_before_it_is_made)
{
    struct fixture fixture;
    struct line_call call = {.operation = LINE_DESTROY, .client = {1, 2}, .key = {3, 4}};
    struct line line;

    begin(&fixture);
    ck_assert(read_line(&fixture, 0, &line) && line.is_run);
    ck_assert_uint_eq(line.run.run, fixture.run.run);
    record_begin(&fixture.record, &call);
    ck_assert(read_line(&fixture, 1, &line));
    ck_assert_int_eq(line.call.outcome, LINE_BEGUN);
    call.outcome = LINE_OK;
    record_end(&fixture.record, &call);
    ck_assert(read_line(&fixture, 2, &line));
    ck_assert_int_eq(line.call.outcome, LINE_OK);
    ck_assert_uint_eq(line.call.number, call.number);
    ck_assert_uint_ge(line.call.end_us, line.call.start_us);
    end(&fixture);
}
END_TEST

START_TEST(a_read_is_written_once)
{
    struct fixture fixture;
    struct line_call call = {.operation = LINE_READ, .client = {1, 2}, .key = {3, 4}};
    struct line line;

    begin(&fixture);
    record_begin(&fixture.record, &call);
    ck_assert(!read_line(&fixture, 1, &line));
    call.outcome = LINE_ABSENT;
    record_end(&fixture.record, &call);
    ck_assert(read_line(&fixture, 1, &line) && !read_line(&fixture, 2, &line));
    end(&fixture);
}
END_TEST

START_TEST(times_are_those_of_the_wall_clock)
{
    struct fixture fixture;
    struct line_call call = {.operation = LINE_READ, .client = {1, 2}, .key = {3, 4}};
    uint64_t before_ms = clock_unix_ms();

    begin(&fixture);
    record_begin(&fixture.record, &call);
    ck_assert_uint_ge(call.start_us / 1000 + 2, before_ms);
    ck_assert_uint_le(call.start_us / 1000, clock_unix_ms() + 2);
    end(&fixture);
}
END_TEST

START_TEST(processes_use_different_names)
{
    struct fixture fixture;
    struct tag first, second;

    begin(&fixture);
    record_enter_process(&fixture.record, 0);
    first = record_new_tag(&fixture.record);
    record_enter_process(&fixture.record, 1);
    second = record_new_tag(&fixture.record);
    ck_assert(!tag_equal(first, second));
    ck_assert_uint_eq(first.run, fixture.run.run);
    end(&fixture);
}
END_TEST

START_TEST(a_full_disk_ends_the_run)
{
    struct line_run run = {0};
    struct record record;

    ck_assert_int_eq(record_open("/dev/full", &run, &record), QH_EIO);
    ck_assert_int_eq(record_open("/nowhere/history", &run, &record), QH_EIO);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("history_record");
    TCase *tcase = tcase_create("record");

    tcase_add_test(tcase, a_change_is_in_the_file_before_it_is_made);
    tcase_add_test(tcase, a_read_is_written_once);
    tcase_add_test(tcase, times_are_those_of_the_wall_clock);
    tcase_add_test(tcase, processes_use_different_names);
    tcase_add_test(tcase, a_full_disk_ends_the_run);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
