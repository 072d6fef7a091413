/* Tests that list, export and verify work page by page: their memory, their output, and what they
 * do if the cluster changes between two pages. */
#include <jansson.h>
#include <signal.h>
#include <unistd.h>

#include "base/os/file.h"
#include "cli/audit/rows.h"
#include "cli/term/spool.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/audit_cluster.h"

#define MANY 48000u
#define MEGABYTE ((size_t)1 << 20)
#define LONG_DETAILS                                                                          \
    "these details make a use about as large as a real one, which has the names of its key, " \
    "its client and its partition, the ids of the key and the request, and a digest of the data"

/* The nodes use keys in turns, and anchor each turn. */
static void take_turns(unsigned turns, unsigned uses, const char *details)
{
    for (unsigned i = 0; i < turns; i++) {
        served_use(i % 2, uses, details);
        served_anchor(i % 2);
    }
}

static size_t count_lines(FILE *file, const char *part)
{
    char line[1024];
    size_t count = 0;

    rewind(file);
    while (fgets(line, sizeof line, file) != NULL) {
        count += strstr(line, part) != NULL ? 1 : 0;
    }
    ck_assert_int_eq(fclose(file), 0);
    return count;
}

/* ---- memory ---- */

/* The uses take 10 MB and the anchors 6 MB, even in their smallest forms. */
START_TEST(memory_does_not_grow_with_events_or_anchors)
{
    served.block_events = 256;
    take_turns(MANY, 1, LONG_DETAILS);

    served.out = fopen("text", "w+");
    ck_assert_int_eq(SERVED_RUN("list"), EXIT_DONE);
    ck_assert_uint_lt(served.heap_size, 3 * MEGABYTE);
    ck_assert_uint_eq(count_lines(served.out, " sign "), MANY);

    served.out = fopen("json", "w+");
    ck_assert_int_eq(SERVED_RUN("list", "--json"), EXIT_DONE);
    ck_assert_uint_lt(served.heap_size, 3 * MEGABYTE);
    ck_assert_uint_eq(count_lines(served.out, "\"sign\""), MANY);

    served.out = NULL;
    ck_assert_int_eq(SERVED_RUN("export", "lines", "--operation", "sign"), EXIT_DONE);
    ck_assert_uint_lt(served.heap_size, 3 * MEGABYTE);
    ck_assert_uint_eq(count_lines(fopen("lines", "r"), "\"sign\""), MANY);

    ck_assert_int_eq(SERVED_RUN("export", "file"), EXIT_DONE);
    ck_assert_uint_lt(served.heap_size, SPOOL_MEMORY_MAX + MEGABYTE);

    served.out = fopen("verified", "w+");
    ck_assert_int_eq(SERVED_VERIFY("file", "--operation", "sign"), EXIT_DONE);
    ck_assert_uint_lt(served.heap_size, 2 * SPOOL_MEMORY_MAX + 2 * MEGABYTE);
    ck_assert_uint_gt(served.heap_size, 2 * SPOOL_MEMORY_MAX); /* the measurement works */
    ck_assert_uint_eq(count_lines(served.out, " sign "), MANY);

    served.out = NULL;
    ck_assert_int_eq(setenv("TMPDIR", "nowhere", 1), 0);
    ck_assert_int_eq(SERVED_VERIFY("file"), EXIT_FAILED);
    assert_has(served.said, "set TMPDIR to a writable folder");
}
END_TEST

START_TEST(a_spool_needs_a_file_only_beyond_its_memory)
{
    static uint8_t bytes[SPOOL_MEMORY_MAX] = {[SPOOL_MEMORY_MAX - 1] = 7};
    const struct bytes more = {(const uint8_t *)"\x09", 1};
    struct spool spool = {0};
    uint8_t both[2];

    ck_assert_int_eq(setenv("TMPDIR", "nowhere", 1), 0);
    ck_assert_int_eq(spool_write(&spool, (struct bytes){bytes, sizeof bytes}), QH_OK);
    ck_assert_int_eq(spool_write(&spool, more), QH_EIO);
    ck_assert_int_eq(setenv("TMPDIR", ".", 1), 0);
    ck_assert_int_eq(spool_write(&spool, more), QH_OK);
    ck_assert_int_eq(spool_read(&spool, sizeof bytes - 1, both, sizeof both), QH_OK);
    ck_assert_mem_eq(both, "\x07\x09", 2);
    spool_close(&spool);
}
END_TEST

/* ---- output ---- */

/* Return the output, which must look as if jansson had printed it at once. */
static json_t *printed_json(void)
{
    json_t *json = json_loads(served.printed, 0, NULL);
    char *text = json_dumps(json, JSON_INDENT(2) | JSON_PRESERVE_ORDER);

    ck_assert_ptr_nonnull(text);
    ck_assert(strncmp(served.printed, text, strlen(text)) == 0);
    ck_assert_str_eq(served.printed + strlen(text), "\n");
    free(text);
    return json;
}

START_TEST(list_and_verify_give_the_same_events_in_the_order_of_time)
{
    json_t *listed, *verified;

    take_turns(10, 7, "");
    served_change(0, "login", "");
    ck_assert_int_eq(SERVED_RUN("list", "--json"), EXIT_DONE);
    listed = printed_json();
    ck_assert_uint_eq(json_array_size(listed), 2 + 70 + 1);
    for (size_t i = 1; i < json_array_size(listed); i++) {
        ck_assert_int_lt(cli_json_field(json_array_get(listed, i - 1), "unix_ms"),
                         cli_json_field(json_array_get(listed, i), "unix_ms"));
    }
    ck_assert_int_eq(SERVED_RUN("export", "file"), EXIT_DONE);
    ck_assert_int_eq(SERVED_VERIFY("file", "--json", "--since", "2020-01-01"), EXIT_DONE);
    verified = printed_json();
    ck_assert(json_equal(listed, json_object_get(verified, "events")));
    ck_assert_int_eq(cli_json_field(verified, "uses"), 70);
    json_decref(listed);
    json_decref(verified);
}
END_TEST

START_TEST(a_filter_may_choose_nothing)
{
    take_turns(2, 3, "");
    ck_assert_int_eq(SERVED_RUN("list", "--refused"), EXIT_DONE);
    ck_assert_str_eq(served.printed, "none of the 10 events\n");
    ck_assert_int_eq(SERVED_RUN("list", "--refused", "--json"), EXIT_DONE);
    ck_assert_str_eq(served.printed, "[]\n");
    ck_assert_int_eq(SERVED_RUN("export", "file"), EXIT_DONE);
    ck_assert_int_eq(SERVED_VERIFY("file", "--refused", "--json"), EXIT_DONE);
    json_decref(printed_json());
}
END_TEST

START_TEST(a_long_table_has_one_head)
{
    served.block_events = 256;
    served_use(0, 2 * AUDIT_ROWS_BATCH_MAX, "");
    served.out = fopen("text", "w+");
    ck_assert_int_eq(SERVED_RUN("list"), EXIT_DONE);
    ck_assert_uint_eq(count_lines(served.out, "time (UTC)"), 1);
}
END_TEST

/* The command notices this at its first batch, so it has printed that batch early. */
START_TEST(a_reader_that_ends_stops_the_list_quietly)
{
    int ends[2];

    served.block_events = AUDIT_ROWS_BATCH_MAX / 10;
    served_use(0, 10 * AUDIT_ROWS_BATCH_MAX, "");
    (void)signal(SIGPIPE, SIG_IGN);
    ck_assert_int_eq(pipe(ends), 0);
    ck_assert_int_eq(close(ends[0]), 0);
    served.out = fdopen(ends[1], "w");
    ck_assert_int_eq(_i == 0 ? SERVED_RUN("list") : SERVED_RUN("list", "--json"), EXIT_DONE);
    ck_assert_str_eq(served.said, "");
    ck_assert_uint_lt(served.requests, 15); /* of more than 50 */
    ck_assert_int_eq(ferror(served.out), 0);
    ck_assert_int_eq(fclose(served.out), 0);
}
END_TEST

START_TEST(a_full_disk_fails_the_list)
{
    served.out = fopen("/dev/full", "w");
    ck_assert_int_eq(SERVED_RUN("list"), EXIT_FAILED);
    assert_has(served.said, "No space left");
    (void)fclose(served.out);
}
END_TEST

/* ---- changes in the middle ---- */

static void kill_alpha(void)
{
    served.nodes[0].error = QH_ECONN;
}

static void end_login(void)
{
    served.trail.error = served.nodes[0].error = served.nodes[1].error = QH_ETICKET;
}

static void drop_events(void)
{
    served.trail.oldest = served.trail.count / 4 * 4 - 3;
}

static void drop_uses(void)
{
    served.nodes[0].oldest = served.nodes[0].count - 1;
}

static void wipe_alpha(void)
{
    served_wipe(0);
}

static const struct fault {
    void (*happen)(void);
    int status;
    const char *message;
} faults[] = {
    {kill_alpha, EXIT_UNREACHABLE, "the result is incomplete: run the command again"},
    {end_login, EXIT_LOGIN, "the login has ended"},
    {drop_events, EXIT_FAILED, "were dropped to make room while the command ran"},
    {drop_uses, EXIT_FAILED, "were dropped to make room while the command ran"},
    {wipe_alpha, EXIT_FAILED, "has lost its usage log while the command ran"},
};
static const struct fault *fault;
static unsigned fault_request;

static void strike(void)
{
    if (served.requests == fault_request) {
        fault->happen();
    }
}

static void assert_failed(int status)
{
    ck_assert_int_eq(status, fault->status);
    assert_has(served.said, fault->message);
    ck_assert_ptr_null(strstr(served.said, "damaged"));
}

static void prepare_fault(int index, unsigned request)
{
    take_turns(30, 4, "");
    fault = &faults[index];
    fault_request = request;
    served.before_request = strike;
}

/* Three requests open the source, and the next three get the first page of each chain. */
START_TEST(a_list_that_fails_in_the_middle_is_no_json)
{
    prepare_fault(_i, 7);
    assert_failed(SERVED_RUN("list", "--json"));
    assert_has(served.printed, "\"sign\"");
    ck_assert_ptr_null(json_loads(served.printed, 0, NULL));
}
END_TEST

START_TEST(a_filtered_export_that_fails_in_the_middle_leaves_no_file)
{
    prepare_fault(_i, 7);
    assert_failed(SERVED_RUN("export", "file", "--operation", "sign"));
    ck_assert(!file_exists("file"));
}
END_TEST

/* The trail has the requests 4 to 7, and alpha the next ones. */
START_TEST(an_export_that_fails_in_the_middle_leaves_no_file)
{
    prepare_fault(_i, faults[_i].happen == drop_events ? 5 : 9);
    assert_failed(SERVED_RUN("export", "file"));
    ck_assert(!file_exists("file"));
}
END_TEST

START_TEST(a_login_that_ends_is_not_blamed_on_a_node)
{
    prepare_fault(1, 2);
    assert_failed(SERVED_RUN("list"));
    ck_assert_ptr_null(strstr(served.said, "missing here"));
}
END_TEST

START_TEST(a_node_that_is_down_from_the_beginning_is_named_and_left_out)
{
    take_turns(2, 3, "");
    kill_alpha();
    ck_assert_int_eq(SERVED_RUN("list"), EXIT_DONE);
    assert_has(served.said, "the uses of keys at node alpha are missing here");
    assert_has(served.printed, "beta 3");
}
END_TEST

/* ---- anchors ---- */

/* With different clocks, an anchor has its turn long before or after its use. */
static const int64_t clocks_ms[] = {0, -3600000, 3600000};

static void sign_again(unsigned count, const char *details)
{
    served.nodes[0].count = 0;
    served_use(0, count, details);
}

START_TEST(list_accepts_true_anchors_with_any_clock)
{
    served.nodes[0].clock_ms = clocks_ms[_i];
    take_turns(20, 9, "");
    ck_assert_int_eq(SERVED_RUN("list"), EXIT_DONE);
    ck_assert_str_eq(served.said, "");
}
END_TEST

/* The later anchor agrees with the forged uses. */
START_TEST(list_finds_uses_that_were_signed_again_with_any_clock)
{
    served.nodes[0].clock_ms = clocks_ms[_i];
    served_use(0, 20, "");
    served_anchor(0);
    sign_again(60, "forged");
    served_anchor(0);
    ck_assert_int_eq(SERVED_RUN("list"), EXIT_FAILED);
    assert_has(served.said, "node alpha: one of the events 1 to 20 was changed");
    assert_has(served.printed, "alpha 60");
}
END_TEST

START_TEST(list_finds_uses_that_were_cut_off_with_any_clock)
{
    served.nodes[0].clock_ms = clocks_ms[_i];
    served_use(0, 20, "");
    served_anchor(0);
    served.nodes[0].count = 18;
    ck_assert_int_eq(SERVED_RUN("list"), EXIT_FAILED);
    assert_has(served.said, "node alpha: events 19 to 20 were cut off");
}
END_TEST

static void use_and_anchor(void)
{
    if (served.requests == 7) {
        served_use(0, 1, "");
        served_anchor(0);
    }
}

START_TEST(an_anchor_that_is_newer_than_the_list_is_no_flaw)
{
    served_use(0, 1, "");
    for (unsigned i = 0; i < 20; i++) {
        served_change(0, "login", "");
    }
    served.before_request = use_and_anchor;
    ck_assert_int_eq(SERVED_RUN("list"), EXIT_DONE);
    ck_assert_uint_eq(served.nodes[0].count, 2);
}
END_TEST

static Suite *make_suite(void)
{
    const int fault_count = sizeof faults / sizeof faults[0];
    Suite *suite = suite_create("audit_stream");
    TCase *tcase = tcase_create("audit_stream");

    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, served_setup, served_teardown);
    tcase_add_test(tcase, memory_does_not_grow_with_events_or_anchors);
    tcase_add_test(tcase, a_spool_needs_a_file_only_beyond_its_memory);
    tcase_add_test(tcase, list_and_verify_give_the_same_events_in_the_order_of_time);
    tcase_add_test(tcase, a_filter_may_choose_nothing);
    tcase_add_test(tcase, a_long_table_has_one_head);
    tcase_add_loop_test(tcase, a_reader_that_ends_stops_the_list_quietly, 0, 2);
    tcase_add_test(tcase, a_full_disk_fails_the_list);
    tcase_add_loop_test(tcase, a_list_that_fails_in_the_middle_is_no_json, 0, fault_count);
    tcase_add_loop_test(tcase, a_filtered_export_that_fails_in_the_middle_leaves_no_file, 0,
                        fault_count);
    tcase_add_loop_test(tcase, an_export_that_fails_in_the_middle_leaves_no_file, 0, fault_count);
    tcase_add_test(tcase, a_login_that_ends_is_not_blamed_on_a_node);
    tcase_add_test(tcase, a_node_that_is_down_from_the_beginning_is_named_and_left_out);
    tcase_add_loop_test(tcase, list_accepts_true_anchors_with_any_clock, 0, 3);
    tcase_add_loop_test(tcase, list_finds_uses_that_were_signed_again_with_any_clock, 0, 3);
    tcase_add_loop_test(tcase, list_finds_uses_that_were_cut_off_with_any_clock, 0, 3);
    tcase_add_test(tcase, an_anchor_that_is_newer_than_the_list_is_no_flaw);
    suite_add_tcase(suite, tcase);
    return suite;
}

TEST_MAIN()
{
    return test_main(make_suite());
}
