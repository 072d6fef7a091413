/* Tests that tasks for agents survive writing and reading. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chaos/task.h"
#include "tests/lib/test.h"

static const struct task whole = {
    .action = TASK_FAULT,
    .place = {.node = "alpha", .config = "/a b/\"node\".yaml", .start = {"run", "", "x y"}},
    .fault = {.kind = FAULT_FREEZE,
              .target = "east",
              .duration_s = 30,
              .amount = -5,
              .direction = FAULT_OUT,
              .clients = true},
    .peer_count = 2,
    .peers = {{.host = "10.0.0.2", .port = 7601}, {.host = "hsm-b.example", .port = 1}},
};

START_TEST(task_is_read_as_it_was_written)
{
    struct task task;
    char *line = NULL;

    ck_assert_int_eq(task_write(&whole, &line), QH_OK);
    ck_assert_ptr_eq(strchr(line, '\n'), line + strlen(line) - 1);
    ck_assert_int_eq(task_read(line, strlen(line), &task), QH_OK);
    ck_assert_int_eq(task.action, TASK_FAULT);
    ck_assert_str_eq(task.place.node, "alpha");
    ck_assert_str_eq(task.place.config, whole.place.config);
    ck_assert_ptr_null(task.place.unit);
    ck_assert_str_eq(task.place.start[1], "");
    ck_assert_str_eq(task.place.start[2], "x y");
    ck_assert_ptr_null(task.place.start[3]);
    ck_assert_int_eq(task.fault.kind, FAULT_FREEZE);
    ck_assert_str_eq(task.fault.target, "east");
    ck_assert_uint_eq(task.fault.duration_s, 30);
    ck_assert_int_eq(task.fault.amount, -5);
    ck_assert(!task.every_kind);
    ck_assert_int_eq(task.fault.direction, FAULT_OUT);
    ck_assert(task.fault.clients && !task.fault.root_disk);
    ck_assert_uint_eq(task.peer_count, 2);
    ck_assert_str_eq(task.peers[1].host, "hsm-b.example");
    ck_assert_uint_eq(task.peers[0].port, 7601);
    task_free(&task);
    free(line);
}
END_TEST

/* Replace @from in the line of a good task. */
static enum qh_err read_with(const char *from, const char *to)
{
    struct task task;
    char changed[1024];
    char *line = NULL;
    char *at;
    enum qh_err err;

    ck_assert_int_eq(task_write(&whole, &line), QH_OK);
    at = strstr(line, from);
    ck_assert_ptr_nonnull(at);
    (void)snprintf(changed, sizeof(changed), "%.*s%s%s", (int)(at - line), line, to,
                   at + strlen(from));
    err = task_read(changed, strlen(changed), &task);
    if (err == QH_OK) {
        task_free(&task);
    }
    free(line);
    return err;
}

START_TEST(tasks_of_other_builds_are_refused)
{
    ck_assert_int_eq(read_with("freeze", "kill"), QH_OK);
    ck_assert_int_eq(read_with("freeze", "melt"), QH_EMALFORMED);
    ck_assert_int_eq(read_with("\"do\":\"fault\"", "\"do\":\"dance\""), QH_EMALFORMED);
    ck_assert_int_eq(read_with("30", "86400"), QH_OK);
    ck_assert_int_eq(read_with("30", "86401"), QH_EMALFORMED);
    ck_assert_int_eq(read_with("30", "-1"), QH_EMALFORMED);
    ck_assert_int_eq(read_with("[\"run\",\"\",\"x y\"]", "[]"), QH_EMALFORMED);
    ck_assert_int_eq(read_with("[\"run\",\"\",\"x y\"]", "[1]"), QH_EMALFORMED);
    ck_assert_int_eq(read_with("10.0.0.2", "10.0.0.2 -j ACCEPT"), QH_EMALFORMED);
    ck_assert_int_eq(read_with("7601", "65535"), QH_OK);
    ck_assert_int_eq(read_with("7601", "65536"), QH_EMALFORMED);
    ck_assert_int_eq(read_with("7601", "0"), QH_EMALFORMED);
    ck_assert_int_eq(read_with("\"out\"", "\"up\""), QH_EMALFORMED);
    ck_assert_int_eq(read_with("}", ""), QH_EMALFORMED);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("chaos_task");
    TCase *tcase = tcase_create("task");

    suite_add_tcase(suite, tcase);
    tcase_add_test(tcase, task_is_read_as_it_was_written);
    tcase_add_test(tcase, tasks_of_other_builds_are_refused);
    return test_main(suite);
}
