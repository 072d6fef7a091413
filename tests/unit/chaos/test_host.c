/* Tests what an agent refuses to do to a host, and the queue that delays packets.
 * tests/chaos/run-faults.sh injects the faults themselves. */
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "chaos/kinds.h"
#include "chaos/queue.h"
#include "tests/lib/test.h"

static char folder[128], config[160];
static struct task task;
static struct site site;

static void set_up(void)
{
    FILE *file;

    test_make_dir(folder, sizeof(folder));
    (void)snprintf(config, sizeof(config), "%s/node.yaml", folder);
    file = fopen(config, "we");
    ck_assert_ptr_nonnull(file);
    (void)fprintf(file,
                  "node: alpha\nregion: east\ndata: %s\nclient:\n  listen: 127.0.0.1:7600\npeer:\n"
                  "  listen: 127.0.0.1:7601\nunlock:\n  method: passphrase\n",
                  folder);
    ck_assert_int_eq(fclose(file), 0);
    task = (struct task){.place = {.node = "alpha", .config = config, .start = {"true"}}};
    ck_assert_msg(site_open(&task, &site) == QH_OK, "%s", site.error);
}

static void tear_down(void)
{
    site_close(&site);
    test_remove_dir(folder);
}

START_TEST(configuration_of_another_node_is_refused)
{
    struct task other = task;
    struct site wrong;

    other.place.node = "beta";
    ck_assert_int_eq(site_open(&other, &wrong), QH_ECONFIG);
    ck_assert_ptr_nonnull(strstr(wrong.error, "is the configuration of alpha"));
    site_close(&wrong);
    other.place.config = "/there/is/none";
    ck_assert_int_eq(site_open(&other, &wrong), QH_ENOTFOUND);
    site_close(&wrong);
}
END_TEST

START_TEST(port_that_ssh_uses_is_never_cut)
{
    ck_assert_int_eq(setenv("SSH_CONNECTION", "10.0.0.9 50000 10.0.0.1 7601", 1), 0);
    ck_assert_int_ne(network_check(&site), QH_OK);
    ck_assert_ptr_nonnull(strstr(site.error, "ssh uses port 7601"));
    ck_assert_int_eq(setenv("SSH_CONNECTION", "10.0.0.9 7601 10.0.0.1 22", 1), 0);
    if (network_check(&site) != QH_OK) { /* without root or iptables */
        ck_assert_ptr_null(strstr(site.error, "ssh uses"));
    }
}
END_TEST

START_TEST(disk_of_the_system_is_filled_only_if_that_is_allowed)
{
    site.config->data[1] = '\0'; /* "/" */
    ck_assert_int_ne(disk_check_fill(&site), QH_OK);
    ck_assert_ptr_nonnull(strstr(site.error, "--root-disk"));
    task.fault.root_disk = true;
    ck_assert_msg(disk_check_fill(&site) == QH_OK || strstr(site.error, "1 TiB") != NULL, "%s",
                  site.error);
}
END_TEST

START_TEST(disk_that_other_programs_use_never_hangs)
{
    site.config->data[1] = '\0'; /* "/" */
    task.fault.root_disk = true;
    ck_assert_int_ne(disk_check_hung(&site), QH_OK);
    ck_assert_ptr_nonnull(strstr(site.error, "a file system of its own"));
}
END_TEST

/* Create a file below the folder, with the folders on its way. */
static void make_file(const char *name, const char *text)
{
    char path[256];
    FILE *file;

    (void)snprintf(path, sizeof(path), "%s/%s", folder, name);
    for (char *slash = path + strlen(folder); (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        (void)mkdir(path, 0700);
        *slash = '/';
    }
    file = fopen(path, "we");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs(text, file), 0);
    ck_assert_int_eq(fclose(file), 0);
}

START_TEST(daemon_that_resolves_for_all_programs_is_found)
{
    ck_assert_ptr_null(dns_find_daemon(folder));
    make_file("etc/nsswitch.conf", "passwd: files\nhosts: files resolve [!UNAVAIL=return] dns\n");
    ck_assert_ptr_null(dns_find_daemon(folder));
    make_file("run/systemd/resolve/io.systemd.Resolve", "");
    ck_assert_pstr_eq(dns_find_daemon(folder), "systemd-resolved");
    make_file("etc/nsswitch.conf", "hosts: files dns # resolve\n");
    ck_assert_ptr_null(dns_find_daemon(folder));
    make_file("run/nscd/socket", "");
    ck_assert_pstr_eq(dns_find_daemon(folder), "nscd");
}
END_TEST

START_TEST(narrow_line_sends_in_turn_and_drops_beyond_its_backlog)
{
    struct queue_line line = {.delay_ms = 5, .rate_kbit = 80}; /* 1,000 bytes take 100 ms */
    uint64_t due_us = 0;

    for (unsigned i = 1; i <= 3; i++) {
        ck_assert(queue_line_send(&line, 1000, 1000000, &due_us));
        ck_assert_uint_eq(due_us, 1005000 + 100000 * i);
    }
    ck_assert(!queue_line_send(&line, 1, 1300000 - QUEUE_BACKLOG_MAX_US - 1, &due_us));
    ck_assert(queue_line_send(&line, 1, 1300000 - QUEUE_BACKLOG_MAX_US, &due_us));
    /* An idle line saves no credit. */
    ck_assert(queue_line_send(&line, 1000, 9000000, &due_us));
    ck_assert_uint_eq(due_us, 9105000);
}
END_TEST

START_TEST(node_of_systemd_has_the_clock_of_its_machine)
{
    task.place.unit = "quadhsmd";
    ck_assert_int_ne(wrongclock_check(&site), QH_OK);
    ck_assert_ptr_nonnull(strstr(site.error, "systemd starts the node"));
}
END_TEST

START_TEST(each_node_and_kind_has_a_number_that_stays)
{
    uint32_t number = site_number(&site);

    ck_assert_uint_eq(site_number(&site), number);
    task.fault.kind = FAULT_CUT;
    ck_assert_uint_ne(site_number(&site), number);
    task.fault.kind = FAULT_KILL;
    task.place.node = "beta";
    ck_assert_uint_ne(site_number(&site), number);
}
END_TEST

START_TEST(queue_belongs_to_one_process)
{
    const struct queue_line line = {.delay_ms = 50};
    struct queue *queue = NULL, *other = NULL;
    uint64_t begin_ms;

    if (unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0 || queue_new(7, line, &queue) != QH_OK) {
        (void)puts("skipped: the kernel allows no packet queue in a user namespace");
        return;
    }
    ck_assert_int_ne(queue_new(7, line, &other), QH_OK);
    ck_assert_ptr_null(other);
    begin_ms = clock_monotonic_ms();
    ck_assert_int_eq(queue_run(queue, 30), QH_OK);
    ck_assert_uint_ge(clock_monotonic_ms() - begin_ms, 30);
    queue_free(queue);
    ck_assert_int_eq(queue_new(7, line, &queue), QH_OK);
    queue_free(queue);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("chaos_host");
    TCase *tcase = tcase_create("host");

    suite_add_tcase(suite, tcase);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, configuration_of_another_node_is_refused);
    tcase_add_test(tcase, port_that_ssh_uses_is_never_cut);
    tcase_add_test(tcase, disk_of_the_system_is_filled_only_if_that_is_allowed);
    tcase_add_test(tcase, disk_that_other_programs_use_never_hangs);
    tcase_add_test(tcase, daemon_that_resolves_for_all_programs_is_found);
    tcase_add_test(tcase, narrow_line_sends_in_turn_and_drops_beyond_its_backlog);
    tcase_add_test(tcase, node_of_systemd_has_the_clock_of_its_machine);
    tcase_add_test(tcase, each_node_and_kind_has_a_number_that_stays);
    tcase_add_test(tcase, queue_belongs_to_one_process);
    return test_main(suite);
}
