/* Tests agents and their effect on a node, from the controller's request to the end of the fault.
 * This program also acts as the agent ("guard") and as the node ("node SOCKET"), which only listens
 * at its control socket. */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "chaos/agent.h"
#include "chaos/conduct.h"
#include "chaos/contact.h"
#include "chaos/judge.h"
#include "chaos/site.h"
#include "tests/lib/test.h"

static char folder[128];
static char program[4096];
static struct plan *plan;

/* ---- the node */

static int be_node(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);

    (void)snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    (void)unlink(path);
    if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0 ||
        listen(fd, 100) != 0) {
        return 1;
    }
    (void)alarm(300); /* if the test dies */
    while (true) {
        int connection = accept(fd, NULL, NULL);

        if (connection >= 0) {
            (void)close(connection);
        }
    }
}

static void write_file(const char *name, const char *text, mode_t mode)
{
    char path[256];
    FILE *file;

    (void)snprintf(path, sizeof(path), "%s/%s", folder, name);
    file = fopen(path, "we");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs(text, file), 0);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(chmod(path, mode), 0);
}

static void set_up(void)
{
    char text[8192], path[256];
    char *error = NULL;

    test_make_dir(folder, sizeof(folder));
    (void)snprintf(text, sizeof(text),
                   "node: alpha\nregion: east\ndata: %s\ncontrol: %s/s\nclient:\n"
                   "  listen: 127.0.0.1:7600\npeer:\n  listen: 127.0.0.1:7601\nunlock:\n"
                   "  method: file\n  file: %s/key\n",
                   folder, folder, folder);
    write_file("alpha.yaml", text, 0600);
    (void)snprintf(text, sizeof(text),
                   "cluster: test\ntest: true\nlog: faults\nhosts:\n"
                   "- {node: alpha, region: east, config: alpha.yaml, start: [%s, node, %s/s]}\n",
                   program, folder);
    write_file("plan.yaml", text, 0600);
    /* conduct.c runs the first quadhsm in PATH. */
    write_file(
        "quadhsm",
        "#!/bin/sh\necho '{\"cluster\":\"test\",\"verdict\":\"fine\",\"can_lose\":1,\"nodes\":"
        "[{\"node\":\"alpha\",\"role\":\"hsm\",\"voter\":true,\"connected\":true,"
        "\"round_trip_ms\":1,\"leader\":true}]}'\n",
        0700);
    (void)snprintf(text, sizeof(text), "%s:%s", folder, getenv("PATH"));
    ck_assert_int_eq(setenv("PATH", text, 1), 0);
    (void)snprintf(path, sizeof(path), "%s/plan.yaml", folder);
    ck_assert_msg(plan_load(path, &plan, &error) == QH_OK, "%s", error);
    (void)signal(SIGPIPE, SIG_IGN);
}

/* The node as an agent sees it. */
static struct site site_of_alpha(struct task *task)
{
    struct site site;

    *task = (struct task){.place = {.node = "alpha", .config = plan->hosts[0].config}};
    for (unsigned i = 0; i < 3; i++) {
        task->place.start[i] = plan->hosts[0].start[i];
    }
    ck_assert_int_eq(site_open(task, &site), QH_OK);
    return site;
}

static pid_t node_pid(void)
{
    struct task task;
    struct site site = site_of_alpha(&task);
    pid_t pid = 0;
    enum qh_err err = site_find(&site, &pid);

    ck_assert_msg(err == QH_OK || err == QH_ENOTFOUND, "%s", site.error);
    site_close(&site);
    return pid;
}

static void start_node(void)
{
    struct task task;
    struct site site = site_of_alpha(&task);

    ck_assert_msg(site_start(&site) == QH_OK, "%s", site.error);
    site_close(&site);
}

static void tear_down(void)
{
    pid_t pid = node_pid();

    if (pid > 0) {
        (void)kill(pid, SIGKILL);
    }
    plan_free(plan);
    test_remove_dir(folder);
}

/* Returns the state of the process: 'T' if it is stopped, 0 if it does not exist. */
static char process_state(pid_t pid)
{
    char path[64], text[512] = "";
    const char *end;
    FILE *file;

    (void)snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    file = fopen(path, "re");
    if (file == NULL) {
        return 0;
    }
    (void)!fgets(text, sizeof(text), file);
    (void)fclose(file);
    end = strrchr(text, ')');
    return end != NULL ? end[2] : 0;
}

static void wait_for_state(pid_t pid, char state, bool equal)
{
    for (unsigned i = 0; i < 2000 && (process_state(pid) == state) != equal; i++) {
        (void)poll(NULL, 0, 10);
    }
    ck_assert((process_state(pid) == state) == equal);
}

/* ---- the cases */

static struct contact begin(enum fault_kind kind, uint32_t duration_s)
{
    struct task task = {.action = TASK_FAULT, .fault = fault_default(kind)};
    struct contact contact;

    task.fault.duration_s = duration_s;
    contact_open(plan, &plan->hosts[0], &task, &contact);
    ck_assert(contact_wait(&contact, 1, CONTACT_READY, 20000, NULL));
    ck_assert_msg(contact.state == CONTACT_READY, "%s", contact.error);
    contact_tell(&contact, 1, AGENT_GO);
    ck_assert(contact_wait(&contact, 1, CONTACT_BEGUN, 20000, NULL));
    /* A short fault may have ended before this process has read that it has begun. */
    ck_assert_msg(contact.state == CONTACT_BEGUN ||
                      (duration_s == 1 && contact.state == CONTACT_ENDED),
                  "%s", contact.error);
    return contact;
}

START_TEST(fault_lasts_until_the_controller_ends_it)
{
    struct contact contact;
    pid_t pid;

    start_node();
    pid = node_pid();
    contact = begin(FAULT_FREEZE, 3600);
    wait_for_state(pid, 'T', true);
    contact_tell(&contact, 1, AGENT_END);
    ck_assert(contact_wait(&contact, 1, CONTACT_ENDED, 20000, NULL));
    ck_assert_int_eq(contact.state, CONTACT_ENDED);
    wait_for_state(pid, 'T', false);
    contact_close(&contact);
}
END_TEST

/* Returns the result of connect(). */
static int connect_node(int flags, int *ret_fd)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    (void)snprintf(address.sun_path, sizeof(address.sun_path), "%.100s/s", folder);
    *ret_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | flags, 0);
    ck_assert_int_ge(*ret_fd, 0);
    return connect(*ret_fd, (struct sockaddr *)&address, sizeof(address));
}

/* The node closes its connections in order, so its queue is empty when it has closed a new one. */
static void wait_for_empty_queue(void)
{
    char byte;
    int fd;

    ck_assert_int_eq(connect_node(0, &fd), 0);
    ck_assert_int_eq(read(fd, &byte, 1), 0);
    (void)close(fd);
}

/* Connect until the queue of the node's control socket is full. */
static void fill_queue(int ret_fds[200])
{
    int result = 0;

    for (unsigned i = 0; i < 200; i++) {
        result = connect_node(SOCK_NONBLOCK, &ret_fds[i]);
    }
    ck_assert_int_ne(result, 0);
}

START_TEST(frozen_node_that_was_asked_too_often_is_thawed)
{
    struct contact contact;
    int fds[200];
    pid_t pid;

    start_node();
    pid = node_pid();
    contact = begin(FAULT_FREEZE, 3600);
    wait_for_state(pid, 'T', true);
    fill_queue(fds);
    ck_assert_int_eq(kill(contact.process.pid, SIGKILL), 0);
    contact_close(&contact);
    ck_assert(conduct_undo(plan, NULL, true, FAULT_KILL));
    wait_for_state(pid, 'T', false);
    wait_for_empty_queue();
    for (unsigned i = 0; i < 200; i++) {
        (void)close(fds[i]);
    }
}
END_TEST

START_TEST(fault_ends_when_the_controller_is_gone)
{
    struct contact contact;
    pid_t pid;

    start_node();
    pid = node_pid();
    contact = begin(FAULT_FREEZE, 3600);
    wait_for_state(pid, 'T', true);
    contact_close(&contact);
    wait_for_state(pid, 'T', false);
}
END_TEST

START_TEST(killed_node_is_down_while_the_fault_lasts)
{
    struct contact contact;

    start_node();
    contact = begin(FAULT_KILL, 3600);
    ck_assert_int_eq(node_pid(), 0);
    contact_close(&contact);
    ck_assert_int_gt(node_pid(), 0);
}
END_TEST

START_TEST(killed_node_runs_again_after_its_time)
{
    struct contact contact;
    pid_t pid;

    start_node();
    pid = node_pid();
    contact = begin(FAULT_KILL, 1);
    ck_assert(contact_wait(&contact, 1, CONTACT_ENDED, 20000, NULL));
    ck_assert_msg(contact.state == CONTACT_ENDED, "%s", contact.error);
    ck_assert_int_gt(node_pid(), 0);
    ck_assert_int_ne(node_pid(), pid);
    contact_close(&contact);
}
END_TEST

/* A script stands in for systemctl. It records its arguments and starts the node. */
START_TEST(node_of_systemd_is_held_and_started_by_systemctl)
{
    char text[8192], path[256], calls[256] = "";
    struct contact contact;
    FILE *file;

    start_node();
    (void)snprintf(text, sizeof(text),
                   "#!/bin/sh\necho \"$*\" >>%s/calls\n[ \"$1\" = stop ] || %s node %s/s &\n",
                   folder, program, folder);
    write_file("systemctl", text, 0700);
    plan->hosts[0].unit = strdup("quadhsmd");
    for (unsigned i = 0; i < 3; i++) {
        free(plan->hosts[0].start[i]);
        plan->hosts[0].start[i] = NULL;
    }
    contact = begin(FAULT_KILL, 1);
    ck_assert(contact_wait(&contact, 1, CONTACT_ENDED, 20000, NULL));
    ck_assert_msg(contact.state == CONTACT_ENDED, "%s", contact.error);
    contact_close(&contact);
    (void)snprintf(path, sizeof(path), "%s/calls", folder);
    file = fopen(path, "re");
    ck_assert_ptr_nonnull(file);
    (void)!fread(calls, 1, sizeof(calls) - 1, file);
    (void)fclose(file);
    ck_assert_str_eq(calls, "stop quadhsmd\nstart --no-block quadhsmd\n");
}
END_TEST

START_TEST(node_that_does_not_run_is_not_frozen)
{
    const struct task task = {.action = TASK_FAULT, .fault = fault_default(FAULT_FREEZE)};
    struct contact contact;

    contact_open(plan, &plan->hosts[0], &task, &contact);
    ck_assert(contact_wait(&contact, 1, CONTACT_READY, 20000, NULL));
    ck_assert_int_eq(contact.state, CONTACT_FAILED);
    ck_assert_str_eq(contact.error, "the node does not run");
    contact_close(&contact);
}
END_TEST

START_TEST(undo_ends_faults_of_living_and_dead_agents)
{
    struct contact contact;
    pid_t pid;

    start_node();
    pid = node_pid();
    contact = begin(FAULT_FREEZE, 3600);
    ck_assert(conduct_undo(plan, "alpha", false, FAULT_KILL)); /* another kind */
    wait_for_state(pid, 'T', true);
    ck_assert(conduct_undo(plan, "alpha", false, FAULT_FREEZE));
    wait_for_state(pid, 'T', false);
    contact_close(&contact);

    contact = begin(FAULT_FREEZE, 3600);
    ck_assert_int_eq(kill(contact.process.pid, SIGKILL), 0);
    contact_close(&contact);
    wait_for_state(pid, 'T', true);
    ck_assert(conduct_undo(plan, NULL, true, FAULT_KILL));
    wait_for_state(pid, 'T', false);
}
END_TEST

START_TEST(faults_are_conducted_and_written_down)
{
    static const volatile sig_atomic_t no_stop;
    const struct conduct conduct = {.plan = plan, .stop = &no_stop};
    struct fault fault = fault_default(FAULT_RESTART);
    char line[256] = "";
    FILE *file;

    start_node();
    (void)snprintf(fault.target, sizeof(fault.target), "leader");
    ck_assert_int_eq(conduct_fault(&conduct, &fault), CONDUCT_DONE);
    file = fopen(plan->log, "re");
    ck_assert_ptr_nonnull(file);
    ck_assert_ptr_nonnull(fgets(line, sizeof(line), file));
    (void)fclose(file);
    ck_assert_ptr_nonnull(strstr(line, "\"fault\":\"restart\",\"target\":\"alpha\"}\n"));
    ck_assert(conduct_check(plan));
    (void)snprintf(plan->cluster, sizeof(plan->cluster), "other");
    ck_assert_int_eq(conduct_fault(&conduct, &fault), CONDUCT_REFUSED);
}
END_TEST

START_TEST(overloaded_node_runs_now_and_then_until_it_is_undone)
{
    struct contact contact;
    pid_t pid;

    start_node();
    pid = node_pid();
    contact = begin(FAULT_OVERLOAD, 3600);
    wait_for_state(pid, 'T', true);
    wait_for_empty_queue();
    wait_for_state(pid, 'T', true);
    ck_assert_int_eq(kill(contact.process.pid, SIGKILL), 0);
    contact_close(&contact);
    ck_assert(conduct_undo(plan, NULL, false, FAULT_OVERLOAD));
    wait_for_state(pid, 'T', false);
}
END_TEST

START_TEST(unreachable_cluster_is_reported_with_the_reason)
{
    struct judge_state state;
    char why[JUDGE_WHY_ROOM];

    write_file(
        "quadhsm",
        "#!/bin/sh\necho '{\n\"error\":{\"what\":\"status\",\"message\":\"no node\"}\n}' >&2\n"
        "exit 5\n",
        0700);
    ck_assert_int_eq(judge_ask(plan, &state, why), QH_ESYSTEM);
    ck_assert_str_eq(why, "the cluster does not say how it is: status: no node");
}
END_TEST

TEST_MAIN()
{
    ssize_t length = readlink("/proc/self/exe", program, sizeof(program) - 1);
    Suite *suite;
    TCase *tcase;

    program[length > 0 ? length : 0] = '\0';
    if (argc == 2 && strcmp(argv[1], "guard") == 0) { /* the released word */
        return agent_run();
    }
    if (argc == 3 && strcmp(argv[1], "node") == 0) {
        return be_node(argv[2]);
    }
    suite = suite_create("chaos_agent");
    tcase = tcase_create("agent");
    suite_add_tcase(suite, tcase);
    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, overloaded_node_runs_now_and_then_until_it_is_undone);
    tcase_add_test(tcase, unreachable_cluster_is_reported_with_the_reason);
    tcase_add_test(tcase, fault_lasts_until_the_controller_ends_it);
    tcase_add_test(tcase, fault_ends_when_the_controller_is_gone);
    tcase_add_test(tcase, frozen_node_that_was_asked_too_often_is_thawed);
    tcase_add_test(tcase, killed_node_is_down_while_the_fault_lasts);
    tcase_add_test(tcase, killed_node_runs_again_after_its_time);
    tcase_add_test(tcase, node_of_systemd_is_held_and_started_by_systemctl);
    tcase_add_test(tcase, node_that_does_not_run_is_not_frozen);
    tcase_add_test(tcase, undo_ends_faults_of_living_and_dead_agents);
    tcase_add_test(tcase, faults_are_conducted_and_written_down);
    return test_main(suite);
}
