/* Tests what an agent refuses to do to a host, and the queue that delays packets.
 * tests/chaos/run-faults.sh injects the faults themselves. */
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "chaos/disk.h"
#include "chaos/network.h"
#include "chaos/queue.h"
#include "chaos/wrongclock.h"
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
    struct queue *queue = NULL, *other = NULL;
    uint64_t begin_ms;

    if (unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0 || queue_new(7, 50, &queue) != QH_OK) {
        return; /* this user or kernel has no such networks */
    }
    ck_assert_int_ne(queue_new(7, 50, &other), QH_OK);
    ck_assert_ptr_null(other);
    begin_ms = clock_monotonic_ms();
    ck_assert_int_eq(queue_run(queue, 30), QH_OK);
    ck_assert_uint_ge(clock_monotonic_ms() - begin_ms, 30);
    queue_free(queue);
    ck_assert_int_eq(queue_new(7, 50, &queue), QH_OK);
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
    tcase_add_test(tcase, node_of_systemd_has_the_clock_of_its_machine);
    tcase_add_test(tcase, each_node_and_kind_has_a_number_that_stays);
    tcase_add_test(tcase, queue_belongs_to_one_process);
    return test_main(suite);
}
