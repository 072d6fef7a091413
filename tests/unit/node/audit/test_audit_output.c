/* Tests the output of events as JSON lines, to a file and to a syslog-like socket. */
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "node/audit/output.h"
#include "tests/unit/fixture/hsm_fixture.h"

static char dir[256], path[300];
static unsigned warnings;
static unsigned long lost; /* the sum of all warnings */

static void count_line(void *data, enum log_level level, const char *line)
{
    const char *count = strstr(line, "lost=");

    (void)data;
    lost += count != NULL ? strtoul(count + strlen("lost="), NULL, 10) : 0;
    warnings += level == LOG_LEVEL_WARNING;
}

static void setup(void)
{
    log_set_sink(count_line, NULL);
    test_make_dir(dir, sizeof dir);
    (void)snprintf(path, sizeof path, "%s/here", dir);
}

static void teardown(void)
{
    test_remove_dir(dir);
}

static struct bytes pack(uint64_t number, const char *details)
{
    static uint8_t packed[4096];
    static uint8_t label[] = {'w', 'e', 'b', 0xff, '"', '\n'};
    Quadhsm__AuditObject object, *objects[] = {&object};
    Quadhsm__AuditEvent event;

    quadhsm__audit_event__init(&event);
    quadhsm__audit_object__init(&object);
    object.label = (ProtobufCBinaryData){sizeof label, label};
    event.number = number;
    event.unix_ms = 1769860805042u;
    event.operation = wire_borrow("sign");
    event.client = wire_borrow("app");
    event.details = wire_borrow(details);
    event.mechanism = 0x1041;
    event.n_objects = 1;
    event.objects = objects;
    ck_assert_uint_le(quadhsm__audit_event__get_packed_size(&event), sizeof packed);
    return (struct bytes){packed, quadhsm__audit_event__pack(&event, packed)};
}

static const char *text_of(const json_t *json, const char *name)
{
    return json_string_value(json_object_get(json, name));
}

static void check_line(const char *line, uint64_t number)
{
    json_t *json = json_loads(line, 0, NULL);

    ck_assert_ptr_nonnull(json);
    ck_assert_str_eq(text_of(json, "time"), "2026-01-31T12:00:05.042Z");
    ck_assert_str_eq(text_of(json, "node"), "alpha");
    ck_assert_str_eq(text_of(json, "operation"), "sign");
    ck_assert_str_eq(text_of(json, "result"), "done");
    ck_assert_str_eq(text_of(json_array_get(json_object_get(json, "objects"), 0), "label"),
                     "web\\xff\"\\x0a");
    ck_assert_uint_eq((uint64_t)json_integer_value(json_object_get(json, "number")), number);
    json_decref(json);
}

static void check_file(const char *name, uint64_t first, uint64_t last)
{
    FILE *file = fopen(name, "r");
    char line[4096];

    ck_assert_ptr_nonnull(file);
    for (uint64_t number = first; number <= last; number++) {
        ck_assert_ptr_nonnull(fgets(line, sizeof line, file));
        check_line(line, number);
    }
    ck_assert_ptr_null(fgets(line, sizeof line, file));
    (void)fclose(file);
}

START_TEST(a_file_that_was_moved_away_begins_anew)
{
    struct audit_output *output;
    char moved[310];

    (void)snprintf(moved, sizeof moved, "%s.1", path);
    ck_assert_int_eq(audit_output_new("alpha", NULL, path, &output), QH_OK);
    audit_output_event(output, pack(1, ""));
    audit_output_event(output, pack(2, ""));
    audit_output_flush(output);
    ck_assert_int_eq(rename(path, moved), 0);
    audit_output_event(output, pack(3, ""));
    audit_output_flush(output);
    check_file(moved, 1, 2);
    check_file(path, 3, 3);
    audit_output_free(output);
    ck_assert_uint_eq(warnings, 0);
}
END_TEST

START_TEST(an_unread_pipe_loses_whole_lines_and_stops_nothing)
{
    enum { EVENTS = 10000 };
    static char whole[1u << 20];
    struct audit_output *output;
    char copy[310], chunk[1000];
    ssize_t size;
    FILE *file;
    int reader;

    (void)snprintf(copy, sizeof copy, "%s.copy", path);
    file = fopen(copy, "w");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(mkfifo(path, 0600), 0);
    ck_assert_int_eq(audit_output_new("alpha", NULL, path, &output), QH_OK);
    audit_output_event(output, pack(1, ""));
    audit_output_flush(output);
    ck_assert_uint_eq(lost, 1);

    reader = open(path, O_RDONLY | O_NONBLOCK);
    ck_assert_int_ge(reader, 0);
    for (unsigned i = 2; i <= EVENTS; i++) {
        audit_output_event(output, pack(i, ""));
    }
    size = read(reader, whole, sizeof whole);
    ck_assert_int_gt(size, 0);
    ck_assert_int_eq(whole[size - 1], '\n');
    ck_assert_uint_eq(fwrite(whole, (size_t)size, 1, file), 1);

    /* The next reader gets what this one has left in the pipe. */
    (void)signal(SIGPIPE, SIG_IGN);
    audit_output_flush(output);
    (void)close(reader);
    audit_output_flush(output);
    reader = open(path, O_RDONLY | O_NONBLOCK);
    while ((size = read(reader, chunk, sizeof chunk)) > 0) {
        ck_assert_uint_eq(fwrite(chunk, (size_t)size, 1, file), 1);
        audit_output_tick(output, clock_monotonic_ms());
    }
    ck_assert_int_eq(fclose(file), 0);
    audit_output_tell(output);
    ck_assert_uint_gt(lost, 1);
    ck_assert_uint_lt(lost, EVENTS);
    check_file(copy, 2, EVENTS - lost + 1);
    audit_output_free(output);
    (void)close(reader);
}
END_TEST

START_TEST(a_long_line_enters_a_pipe_whole_or_not_at_all)
{
    static char content[1u << 20];
    char details[800] = "";
    struct audit_output *output;
    int pipe_fd, filling;
    ssize_t size;

    ck_assert_int_eq(mkfifo(path, 0600), 0);
    pipe_fd = open(path, O_RDWR | O_NONBLOCK);
    filling = fcntl(pipe_fd, F_SETPIPE_SZ, sizeof content) - PIPE_BUF;
    ck_assert_int_eq(write(pipe_fd, content, (size_t)filling), filling);
    ck_assert_int_eq(audit_output_new("alpha", NULL, path, &output), QH_OK);
    audit_output_event(output, pack(1, memset(details, 1, sizeof details - 1)));
    audit_output_flush(output);
    ck_assert_int_eq(read(pipe_fd, content, sizeof content), filling);
    audit_output_flush(output);
    size = read(pipe_fd, content, sizeof content);
    ck_assert_int_gt(size, PIPE_BUF);
    ck_assert_int_eq(content[size - 1], '\n');
    check_line(content, 1);
    audit_output_free(output);
    (void)close(pipe_fd);
}
END_TEST

START_TEST(long_lines_need_no_empty_pipe)
{
    static char content[1u << 20];
    char details[800] = "";
    struct audit_output *output;
    unsigned lines = 0;
    int pipe_fd;

    ck_assert_int_eq(mkfifo(path, 0600), 0);
    pipe_fd = open(path, O_RDWR | O_NONBLOCK);
    ck_assert_int_ge(fcntl(pipe_fd, F_SETPIPE_SZ, PIPE_BUF), PIPE_BUF);
    ck_assert_int_eq(audit_output_new("alpha", NULL, path, &output), QH_OK);
    for (unsigned i = 1; i <= 50; i++) {
        audit_output_event(output, pack(i, memset(details, 1, sizeof details - 1)));
    }
    audit_output_tell(output);
    for (ssize_t size = read(pipe_fd, content, sizeof content); size > 0; size--) {
        lines += content[size - 1] == '\n';
    }
    ck_assert_uint_eq(lines, 50);
    ck_assert_uint_eq(warnings, 0);
    audit_output_free(output);
    (void)close(pipe_fd);
}
END_TEST

START_TEST(a_line_that_a_full_disk_has_cut_does_not_spoil_the_next)
{
    struct audit_output *output;
    struct rlimit usual, small;
    char line[4096];
    FILE *file;

    ck_assert_int_eq(audit_output_new("alpha", NULL, path, &output), QH_OK);
    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &usual), 0);
    small = (struct rlimit){10, usual.rlim_max};
    audit_output_event(output, pack(1, ""));
    (void)signal(SIGXFSZ, SIG_IGN);
    (void)setrlimit(RLIMIT_FSIZE, &small); /* An assertion would write to a file of Check. */
    audit_output_flush(output);
    (void)setrlimit(RLIMIT_FSIZE, &usual);
    ck_assert_uint_eq(lost, 1);
    if (_i == 1) { /* The node restarts. */
        audit_output_free(output);
        ck_assert_int_eq(audit_output_new("alpha", NULL, path, &output), QH_OK);
    }
    audit_output_event(output, pack(2, ""));
    audit_output_flush(output);
    file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    ck_assert_ptr_nonnull(fgets(line, sizeof line, file));
    ck_assert_ptr_nonnull(fgets(line, sizeof line, file));
    check_line(line, 2);
    (void)fclose(file);
    audit_output_free(output);
}
END_TEST

START_TEST(a_file_that_cannot_be_written_stops_nothing)
{
    struct audit_output *output;

    (void)snprintf(path, sizeof path, "%s/missing/file", dir);
    ck_assert_int_eq(audit_output_new("alpha", NULL, path, &output), QH_OK);
    for (unsigned i = 1; i <= 5; i++) {
        audit_output_event(output, pack(i, ""));
        audit_output_flush(output);
    }
    audit_output_free(output);
    ck_assert_uint_eq(warnings, 1);
}
END_TEST

static unsigned file_mode(void)
{
    struct stat status;

    ck_assert_int_eq(stat(path, &status), 0);
    return status.st_mode & 07777;
}

START_TEST(the_group_can_read_each_file_despite_the_umask)
{
    struct audit_output *output;

    (void)umask(077);
    ck_assert_int_eq(audit_output_new("alpha", NULL, path, &output), QH_OK);
    for (unsigned i = 1; i <= 2; i++) {
        audit_output_event(output, pack(i, ""));
        audit_output_flush(output);
        ck_assert_uint_eq(file_mode(), 0640);
        ck_assert_int_eq(unlink(path), 0);
    }
    audit_output_free(output);
}
END_TEST

START_TEST(an_existing_file_gains_the_permission_and_loses_none)
{
    static const unsigned before[] = {0600, 0664}, after[] = {0640, 0664};
    struct audit_output *output;

    ck_assert_int_eq(fclose(fopen(path, "we")), 0);
    ck_assert_int_eq(chmod(path, before[_i]), 0);
    ck_assert_int_eq(audit_output_new("alpha", NULL, path, &output), QH_OK);
    audit_output_tick(output, clock_monotonic_ms());
    ck_assert_uint_eq(file_mode(), after[_i]);
    audit_output_free(output);
}
END_TEST

static int listen_there(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct timeval patience = {.tv_sec = 10};
    int fd = socket(AF_UNIX, SOCK_DGRAM, 0);

    ck_assert_uint_lt(strlen(path), sizeof address.sun_path);
    memcpy(address.sun_path, path, strlen(path) + 1);
    ck_assert_int_eq(bind(fd, (const struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
    return fd;
}

static void receive(int fd, uint64_t number)
{
    char message[4096];
    ssize_t size = recv(fd, message, sizeof message - 1, 0);
    const char *json;

    ck_assert_int_gt(size, 0);
    message[size] = '\0';
    ck_assert_int_eq(strncmp(message, "<86>", 4), 0); /* authpriv, info */
    ck_assert_ptr_nonnull(strstr(message, " quadhsmd["));
    json = strchr(message, '{');
    ck_assert_ptr_nonnull(json);
    check_line(json, number);
}

START_TEST(syslog_may_start_again)
{
    struct audit_output *output;
    int fd = listen_there();

    ck_assert_int_eq(audit_output_new("alpha", path, NULL, &output), QH_OK);
    audit_output_event(output, pack(1, ""));
    receive(fd, 1);
    (void)close(fd);
    ck_assert_int_eq(unlink(path), 0);
    audit_output_event(output, pack(2, "")); /* nobody is there */
    ck_assert_uint_eq(warnings, 1);
    fd = listen_there();
    audit_output_event(output, pack(3, ""));
    receive(fd, 3);
    (void)close(fd);
    audit_output_free(output);
}
END_TEST

/* Send more lines than the socket holds. Returns how many of them did not arrive. */
static unsigned long flood(struct audit_output *output, int fd)
{
    struct bytes event = pack(1, "");
    unsigned long missing = 0;
    char message[4096];

    for (; missing < 3000; missing++) {
        audit_output_event(output, event);
    }
    while (recv(fd, message, sizeof message, MSG_DONTWAIT) > 0) {
        missing--;
    }
    ck_assert_uint_gt(missing, 1);
    return missing;
}

START_TEST(the_log_counts_all_lines_of_a_burst_that_syslog_did_not_take)
{
    uint64_t began_ms = clock_monotonic_ms();
    struct audit_output *output;
    int fd = listen_there();
    unsigned long missing;

    ck_assert_int_eq(audit_output_new("alpha", path, NULL, &output), QH_OK);
    missing = flood(output, fd);
    audit_output_tick(output, began_ms + AUDIT_TELL_MS - 1);
    ck_assert_uint_eq(lost, 1);
    audit_output_tick(output, clock_monotonic_ms() + AUDIT_TELL_MS);
    ck_assert_uint_eq(lost, missing);
    missing += flood(output, fd);
    audit_output_miss(output, 7);
    audit_output_tell(output);
    ck_assert_uint_eq(lost, missing + 7);
    ck_assert_uint_eq(warnings, 3);
    (void)close(fd);
    audit_output_free(output);
}
END_TEST

/* The event has the worst-case content. */
START_TEST(every_line_has_room)
{
    static char line[AUDIT_JSON_ROOM], details[801], label[128];
    Quadhsm__AuditObject object, *objects[48];
    Quadhsm__AuditEvent event;
    json_t *json;

    memset(details, 1, sizeof details - 1);
    memset(label, 2, sizeof label);
    quadhsm__audit_event__init(&event);
    quadhsm__audit_object__init(&object);
    object.label = object.id = (ProtobufCBinaryData){sizeof label, (uint8_t *)label};
    for (unsigned i = 0; i < 48; i++) {
        objects[i] = &object;
    }
    event.details = event.officers = details;
    event.n_objects = 48;
    event.objects = objects;
    ck_assert_uint_lt(audit_json_line(&event, "alpha", line), sizeof line);
    json = json_loads(line, 0, NULL);
    ck_assert_ptr_nonnull(json);
    json_decref(json);
}
END_TEST

static Suite *make_suite(void)
{
    Suite *suite = suite_create("audit_output");
    TCase *tcase = tcase_create("audit_output");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_file_that_was_moved_away_begins_anew);
    tcase_add_test(tcase, a_file_that_cannot_be_written_stops_nothing);
    tcase_add_test(tcase, an_unread_pipe_loses_whole_lines_and_stops_nothing);
    tcase_add_loop_test(tcase, a_line_that_a_full_disk_has_cut_does_not_spoil_the_next, 0, 2);
    tcase_add_test(tcase, a_long_line_enters_a_pipe_whole_or_not_at_all);
    tcase_add_test(tcase, long_lines_need_no_empty_pipe);
    tcase_add_test(tcase, the_group_can_read_each_file_despite_the_umask);
    tcase_add_loop_test(tcase, an_existing_file_gains_the_permission_and_loses_none, 0, 2);
    tcase_add_test(tcase, syslog_may_start_again);
    tcase_add_test(tcase, the_log_counts_all_lines_of_a_burst_that_syslog_did_not_take);
    tcase_add_test(tcase, every_line_has_room);
    suite_add_tcase(suite, tcase);
    return suite;
}

TEST_MAIN()
{
    return test_main(make_suite());
}
