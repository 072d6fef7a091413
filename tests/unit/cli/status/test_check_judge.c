/* Tests the findings of `quadhsm cluster check` for each cluster state, and its performance
 * data. */
#include "cli/status/check_judge.h"

#include <string.h>

#include "tests/lib/test.h"

#define NODES 5u
#define NOW_S 1800000000u
#define DAY_S 86400u

static const struct check_limits limits = {
    .certificate_days = {30, 7},
    .spare = {0, 0},
    .behind = {1000, 100000},
    .full_percent = {80, 95},
    .backup_days = 2,
};
static struct status_view view;
static struct check_findings findings;

/* Sets up two regions of two nodes, and a witness. All are healthy. */
static void setup(void)
{
    static const char *const names[NODES] = {"alpha", "beta", "gamma", "delta", "omega"};

    view = (struct status_view){.cluster = "prod",
                                .has_leader = true,
                                .measured = true,
                                .now_unix_s = NOW_S,
                                .node_count = NODES,
                                .partition_count = 1,
                                .partitions_max = 10,
                                .client_count = 3,
                                .data_size = 4096};
    (void)snprintf(view.partitions[0].name, sizeof(view.partitions[0].name), "pay|ments");
    view.partitions[0].keys = 12;
    for (unsigned i = 0; i < NODES; i++) {
        struct status_node *node = &view.nodes[i];

        (void)snprintf(node->name, sizeof(node->name), "%s", names[i]);
        (void)snprintf(node->address, sizeof(node->address), "10.0.0.%u:7600", i + 1);
        node->kind = i == 4 ? NODE_KIND_WITNESS : NODE_KIND_HSM;
        node->voter = true;
        node->leader = i == 0;
        node->connected = true;
        node->behind_known = true;
        node->readiness = i == 4 ? QUADHSM_UNREACHABLE : QUADHSM_READY;
        node->round_trip_ms = i == 4 ? -1 : 0.254;
    }
}

static void lose(unsigned index)
{
    view.nodes[index].connected = false;
    view.nodes[index].readiness = QUADHSM_UNREACHABLE;
}

static enum check_status judge(void)
{
    check_judge(&view, &limits, &findings);
    return check_worst(&findings);
}

/* The only finding. */
static void expect(enum check_status status, const char *what, const char *advice)
{
    ck_assert_int_eq(judge(), status);
    ck_assert_uint_eq(findings.count, 1);
    ck_assert_str_eq(findings.all[0].what, what);
    ck_assert_msg(strstr(findings.all[0].advice, advice) != NULL, "%s", findings.all[0].advice);
}

START_TEST(a_broken_invariant_is_critical_although_the_cluster_is_healthy)
{
    char verdict[STATUS_VERDICT_ROOM];

    view.breach_count = 1;
    view.breaches[0] = (struct status_breach){"nothing unlocks any node", "make shares"};
    expect(CHECK_CRITICAL, "nothing unlocks any node", "make shares");
    ck_assert_int_eq(status_view_verdict(&view, verdict), STATUS_HEALTHY);
}
END_TEST

START_TEST(a_healthy_cluster_has_no_finding)
{
    char summary[400];

    ck_assert_int_eq(judge(), CHECK_OK);
    ck_assert_uint_eq(findings.count, 0);
    check_summary(&view, &findings, summary, sizeof(summary));
    ck_assert_str_eq(summary, "prod: 5 of 5 voters answer, 2 more can be lost");
}
END_TEST

START_TEST(a_lost_node_is_a_warning_and_a_lost_majority_is_critical)
{
    char summary[400];

    lose(1);
    expect(CHECK_WARNING, "beta does not answer", "quadhsm node replace beta");
    lose(2);
    lose(4);
    ck_assert_int_eq(judge(), CHECK_CRITICAL);
    ck_assert_uint_eq(findings.count, 4);
    check_summary(&view, &findings, summary, sizeof(summary));
    ck_assert_str_eq(summary, "prod: no quorum, 2 of 5 voters answer and changes wait; beta does "
                              "not answer; gamma does not answer; 1 more");
}
END_TEST

START_TEST(without_a_leader_changes_wait)
{
    view.has_leader = false;
    expect(CHECK_CRITICAL, "no leader, changes wait", "logs");
}
END_TEST

START_TEST(each_state_of_a_node_has_its_advice)
{
    struct status_node *node = &view.nodes[1];

    node->readiness = QUADHSM_LOCKED;
    expect(CHECK_WARNING, "beta is locked", "quadhsm node unlock");
    node->readiness = QUADHSM_DRAINING;
    expect(CHECK_WARNING, "beta is stopping", "start quadhsmd");
    node->drained = true;
    expect(CHECK_WARNING, "beta is drained", "quadhsm node undrain beta");
    node->readiness = QUADHSM_STALE;
    expect(CHECK_WARNING, "beta has old records", "connections");
    node->readiness = QUADHSM_STARTING;
    expect(CHECK_WARNING, "beta is starting", "log");
    node->readiness = QUADHSM_UNREACHABLE;
    expect(CHECK_WARNING, "beta does not answer here, but the other nodes reach it",
           "10.0.0.2:7600");
    node->readiness = QUADHSM_READY;
    node->connected = false;
    expect(CHECK_WARNING, "beta answers here, but the other nodes do not reach it", "peer ports");
    node->connected = true;
    node->voter = false;
    expect(CHECK_WARNING, "beta is not a voter yet", "wait");
    node->leaving = true;
    expect(CHECK_WARNING, "beta was removed and is still in the membership", "majority");
}
END_TEST

START_TEST(full_disks_are_critical_when_they_can_cost_the_majority)
{
    view.nodes[0].disk_full = true;
    view.nodes[1].disk_full = true;
    ck_assert_int_eq(judge(), CHECK_WARNING);
    ck_assert_str_eq(findings.all[0].what, "the disk of alpha is almost full");
    view.nodes[2].disk_full = true;
    ck_assert_int_eq(judge(), CHECK_CRITICAL);
}
END_TEST

START_TEST(certificates_are_judged_by_the_days_that_are_left)
{
    view.nodes[2].certificate_ends_unix_s = NOW_S + 30 * DAY_S;
    ck_assert_int_eq(judge(), CHECK_OK);
    view.nodes[2].certificate_ends_unix_s--;
    expect(CHECK_WARNING, "the certificate of node gamma ends in 29 days", "log of that node");
    view.nodes[2].certificate_ends_unix_s = NOW_S + 7 * DAY_S;
    ck_assert_int_eq(judge(), CHECK_WARNING);
    view.nodes[2].certificate_ends_unix_s--;
    ck_assert_int_eq(judge(), CHECK_CRITICAL);
    view.nodes[2].certificate_ends_unix_s = 0;
    view.authority_ends_unix_s = NOW_S;
    expect(CHECK_CRITICAL, "the certificate of the cluster's authority has ended", "leader");
}
END_TEST

START_TEST(a_replica_is_behind_from_the_limit_on)
{
    view.nodes[3].entries_behind = 999;
    ck_assert_int_eq(judge(), CHECK_OK);
    view.nodes[3].entries_behind = 1000;
    expect(CHECK_WARNING, "delta is 1000 log entries behind", "disk");
    view.nodes[3].entries_behind = 100000;
    ck_assert_int_eq(judge(), CHECK_CRITICAL);
    view.nodes[3].behind_known = false;
    ck_assert_int_eq(judge(), CHECK_OK);
}
END_TEST

START_TEST(partitions_and_clients_are_judged_by_what_they_can_hold)
{
    view.partitions[0].keys = OBJECTS_MAX / 100 * 80 - 1;
    view.client_count = CLIENTS_MAX / 100 * 80 - 1;
    ck_assert_int_eq(judge(), CHECK_OK);
    view.partitions[0].keys++;
    expect(CHECK_WARNING, "partition pay|ments has 800000 of 1000000 objects", "destroy");
    view.partitions[0].keys = OBJECTS_MAX / 100 * 95;
    ck_assert_int_eq(judge(), CHECK_CRITICAL);
    view.partitions[0].keys = 0;
    view.client_count++;
    expect(CHECK_WARNING, "800 of 1000 clients are enrolled", "quadhsm client revoke");
}
END_TEST

START_TEST(clocks_builds_and_a_lost_history_are_found)
{
    for (unsigned i = 0; i < NODES; i++) {
        view.nodes[i].clock_known = true;
        (void)snprintf(view.nodes[i].version, sizeof(view.nodes[i].version), "0.1.0");
    }
    ck_assert_int_eq(judge(), CHECK_OK);
    view.nodes[2].clock_ms = 3600000;
    expect(CHECK_WARNING, "the clocks differ: gamma is 3600 s ahead", "chrony");
    view.nodes[2].clock_ms = 0;
    view.nodes[1].version[2] = '2';
    ck_assert_int_eq(judge(), CHECK_WARNING);
    ck_assert_ptr_nonnull(
        strstr(findings.all[0].what, "different versions: alpha 0.1.0, beta 0.2"));
    view.lost_revision = 77;
    (void)snprintf(view.forged_by, sizeof(view.forged_by), "beta");
    ck_assert_int_eq(judge(), CHECK_CRITICAL);
    ck_assert_uint_eq(findings.count, 3);
    ck_assert_int_eq(findings.all[1].status, CHECK_CRITICAL);
    ck_assert_int_eq(findings.all[2].status, CHECK_WARNING);
}
END_TEST

START_TEST(the_reserve_is_judged_if_the_owner_wants_it)
{
    struct check_limits strict = limits;

    strict.spare = (struct check_pair){3, 2};
    check_judge(&view, &strict, &findings);
    ck_assert_int_eq(check_worst(&findings), CHECK_WARNING);
    ck_assert_str_eq(findings.all[0].what, "2 more nodes can be lost before changes wait");
    strict.spare = (struct check_pair){4, 3};
    check_judge(&view, &strict, &findings);
    ck_assert_int_eq(check_worst(&findings), CHECK_CRITICAL);
}
END_TEST

START_TEST(the_worst_cluster_has_room)
{
    view.node_count = NODES_MAX;
    view.partition_count = PARTITIONS_MAX;
    view.client_count = CLIENTS_MAX;
    view.lost_revision = 1;
    view.forged_by[0] = 'x';
    view.authority_ends_unix_s = view.client_ends_unix_s = 1;
    for (unsigned i = 0; i < NODES_MAX; i++) {
        view.nodes[i] = view.nodes[1];
        view.nodes[i].readiness = QUADHSM_UNREACHABLE;
        view.nodes[i].voter = i > 0;
        view.nodes[i].entries_behind = 100000;
        view.nodes[i].disk_full = true;
        view.nodes[i].certificate_ends_unix_s = 1;
        view.nodes[i].clock_known = true;
        view.nodes[i].clock_ms = i < 4 ? 3600000 : 0;
        (void)snprintf(view.nodes[i].version, sizeof(view.nodes[i].version), "%u", i);
    }
    for (unsigned i = 0; i < PARTITIONS_MAX; i++) {
        view.partitions[i].keys = OBJECTS_MAX;
    }
    ck_assert_int_eq(judge(), CHECK_CRITICAL);
    ck_assert_uint_gt(findings.count, 4 * NODES_MAX + PARTITIONS_MAX);
}
END_TEST

START_TEST(performance_data_follows_the_guidelines)
{
    struct check_value values[CHECK_VALUES_MAX];
    char all[2000] = "";
    char text[200];
    unsigned count;

    view.nodes[3].entries_behind = 7;
    view.nodes[3].certificate_ends_unix_s = NOW_S + 100 * DAY_S + 5;
    view.client_ends_unix_s = NOW_S + 200 * DAY_S;
    count = check_values(&view, &limits, values);
    for (unsigned i = 0; i < count; i++) {
        check_value_text(&values[i], text, sizeof(text));
        (void)strncat(all, text, sizeof(all) - strlen(all) - 1);
        (void)strncat(all, " ", sizeof(all) - strlen(all) - 1);
    }
    ck_assert_str_eq(all, "voters=5;;;0;5 can_lose=2;0:;0:;0; behind=7;999;99999;0; "
                          "certificate_days=100;30:;7:;0; partitions=1;;;0;10 objects=12;;;0; "
                          "clients=3;;;0;1000 data=4096B;;;0; rtt_alpha=0.25ms;;;0; "
                          "rtt_beta=0.25ms;;;0; rtt_gamma=0.25ms;;;0; rtt_delta=0.25ms;;;0; ");
}
END_TEST

START_TEST(backups_that_have_stopped_are_a_warning)
{
    struct check_limits never = limits;

    view.backup_unix_s = NOW_S;
    view.backup_age_s = 2 * (int64_t)DAY_S - 1;
    ck_assert_int_eq(judge(), CHECK_OK);
    view.backup_age_s++;
    expect(CHECK_WARNING, "the last backup is 2 days old", "quadhsm-backup.timer");
    never.backup_days = 0;
    check_judge(&view, &never, &findings);
    ck_assert_uint_eq(findings.count, 0);
    view.backup_age_s = 1 - (int64_t)DAY_S;
    ck_assert_int_eq(judge(), CHECK_OK);
    view.backup_age_s--;
    expect(CHECK_WARNING, "the last backup is dated in the future", "clocks");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("check_judge");
    TCase *tcase = tcase_create("check_judge");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, a_healthy_cluster_has_no_finding);
    tcase_add_test(tcase, a_broken_invariant_is_critical_although_the_cluster_is_healthy);
    tcase_add_test(tcase, a_lost_node_is_a_warning_and_a_lost_majority_is_critical);
    tcase_add_test(tcase, without_a_leader_changes_wait);
    tcase_add_test(tcase, each_state_of_a_node_has_its_advice);
    tcase_add_test(tcase, full_disks_are_critical_when_they_can_cost_the_majority);
    tcase_add_test(tcase, certificates_are_judged_by_the_days_that_are_left);
    tcase_add_test(tcase, a_replica_is_behind_from_the_limit_on);
    tcase_add_test(tcase, partitions_and_clients_are_judged_by_what_they_can_hold);
    tcase_add_test(tcase, clocks_builds_and_a_lost_history_are_found);
    tcase_add_test(tcase, the_reserve_is_judged_if_the_owner_wants_it);
    tcase_add_test(tcase, backups_that_have_stopped_are_a_warning);
    tcase_add_test(tcase, the_worst_cluster_has_room);
    tcase_add_test(tcase, performance_data_follows_the_guidelines);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
