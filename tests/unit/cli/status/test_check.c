/* Tests the findings of `quadhsm cluster check` for each cluster state, and its performance
 * data. */
#include "cli/status/check_values.h"

#include <stdio.h>
#include <string.h>

#include "tests/lib/test.h"

#define NODES 5u
#define NOW_S 1800000000u
#define DAY_S 86400u

static struct verdict_limits limits;
static struct facts view;
static struct verdict verdict;

/* Sets up two regions of two nodes, and a witness. All are healthy. */
static void setup(void)
{
    static const char *const names[NODES] = {"alpha", "beta", "gamma", "delta", "omega"};

    limits = verdict_default_limits;
    view = (struct facts){.cluster = "prod",
                          .now_unix_s = NOW_S,
                          .node_count = NODES,
                          .partition_count = 1,
                          .partitions_max = 10,
                          .client_count = 3,
                          .data_size = 4096};
    (void)snprintf(view.partitions[0].name, sizeof(view.partitions[0].name), "pay|ments");
    view.partitions[0].objects = 12;
    for (unsigned i = 0; i < NODES; i++) {
        struct facts_node *node = &view.nodes[i];

        (void)snprintf(node->name, sizeof(node->name), "%s", names[i]);
        (void)snprintf(node->address, sizeof(node->address), "10.0.0.%u:7600", i + 1);
        node->kind = i == 4 ? NODE_KIND_WITNESS : NODE_KIND_HSM;
        node->voter = true;
        node->leader = i == 0;
        node->connected = true;
        node->behind_known = true;
        node->state = i == 4 ? FACTS_UNASKED : FACTS_READY;
        node->round_trip_ms = i == 4 ? -1 : 0.254;
    }
}

static void lose(unsigned index)
{
    view.nodes[index].connected = false;
    view.nodes[index].state = index == 4 ? FACTS_UNASKED : FACTS_UNREACHABLE;
}

static enum finding_level judge(void)
{
    verdict_judge(&view, &limits, &verdict);
    return verdict.level;
}

/* The only finding. */
static void expect(enum finding_level status, const char *what, const char *advice)
{
    ck_assert_int_eq(judge(), status);
    ck_assert_uint_eq(verdict.findings.count, 1);
    ck_assert_str_eq(verdict.findings.all[0].what, what);
    ck_assert_msg(strstr(verdict.findings.all[0].advice, advice) != NULL, "%s",
                  verdict.findings.all[0].advice);
}

START_TEST(a_broken_invariant_is_critical_although_the_cluster_is_healthy)
{
    view.breach_count = 1;
    view.breaches[0] = (struct facts_breach){"nothing unlocks any node", "make shares"};
    expect(FINDING_CRITICAL, "nothing unlocks any node", "make shares");
    ck_assert_int_eq(verdict.health, VERDICT_HEALTHY);
}
END_TEST

START_TEST(a_healthy_cluster_has_no_finding)
{
    char summary[400];

    ck_assert_int_eq(judge(), FINDING_OK);
    ck_assert_uint_eq(verdict.findings.count, 0);
    check_summary(&view, &verdict, summary, sizeof(summary));
    ck_assert_str_eq(summary, "prod: 5 of 5 voters answer, 2 more can be lost");
}
END_TEST

START_TEST(a_lost_node_is_a_warning_and_a_lost_majority_is_critical)
{
    char summary[400];

    lose(1);
    expect(FINDING_WARNING, "beta does not answer", "quadhsm node replace beta");
    lose(2);
    lose(4);
    ck_assert_int_eq(judge(), FINDING_CRITICAL);
    ck_assert_uint_eq(verdict.findings.count, 4);
    check_summary(&view, &verdict, summary, sizeof(summary));
    ck_assert_str_eq(summary, "prod: no quorum, 2 of 5 voters answer and changes wait; beta does "
                              "not answer; gamma does not answer; 1 more");
}
END_TEST

START_TEST(without_a_leader_changes_wait)
{
    view.nodes[0].leader = false;
    expect(FINDING_CRITICAL, "no leader, changes wait", "logs");
}
END_TEST

START_TEST(each_state_of_a_node_has_its_advice)
{
    struct facts_node *node = &view.nodes[1];

    node->state = FACTS_LOCKED;
    expect(FINDING_WARNING, "beta is locked", "quadhsm node unlock");
    node->state = FACTS_DRAINING;
    expect(FINDING_WARNING, "beta is stopping", "start quadhsmd");
    node->drained = true;
    expect(FINDING_WARNING, "beta is drained", "quadhsm node undrain beta");
    node->state = FACTS_STALE;
    expect(FINDING_WARNING, "beta has old records", "connections");
    node->state = FACTS_STARTING;
    expect(FINDING_WARNING, "beta is starting", "log");
    node->state = FACTS_UNREACHABLE;
    expect(FINDING_WARNING, "beta does not answer here, but the other nodes reach it",
           "10.0.0.2:7600");
    node->state = FACTS_READY;
    node->connected = false;
    expect(FINDING_WARNING, "beta answers here, but the other nodes do not reach it", "peer ports");
    node->connected = true;
    node->voter = false;
    expect(FINDING_WARNING, "beta is not a voter yet", "wait");
    node->leaving = true;
    expect(FINDING_WARNING, "beta was removed and is still in the membership", "majority");
}
END_TEST

START_TEST(full_disks_are_critical_when_they_can_cost_the_majority)
{
    view.nodes[0].disk_full = true;
    view.nodes[1].disk_full = true;
    ck_assert_int_eq(judge(), FINDING_WARNING);
    ck_assert_str_eq(verdict.findings.all[0].what, "the disk of alpha is almost full");
    view.nodes[2].disk_full = true;
    ck_assert_int_eq(judge(), FINDING_CRITICAL);
}
END_TEST

START_TEST(certificates_are_judged_by_the_days_that_are_left)
{
    view.nodes[2].certificate_ends_unix_s = NOW_S + 30 * DAY_S;
    ck_assert_int_eq(judge(), FINDING_OK);
    view.nodes[2].certificate_ends_unix_s--;
    expect(FINDING_WARNING, "the certificate of node gamma ends in 29 days", "log of that node");
    view.nodes[2].certificate_ends_unix_s = NOW_S + 7 * DAY_S;
    ck_assert_int_eq(judge(), FINDING_WARNING);
    view.nodes[2].certificate_ends_unix_s--;
    ck_assert_int_eq(judge(), FINDING_CRITICAL);
    view.nodes[2].certificate_ends_unix_s = 0;
    view.authority_ends_unix_s = NOW_S;
    expect(FINDING_CRITICAL, "the certificate of the cluster's authority has ended", "leader");
}
END_TEST

START_TEST(a_replica_is_behind_from_the_limit_on)
{
    view.nodes[3].entries_behind = 999;
    ck_assert_int_eq(judge(), FINDING_OK);
    view.nodes[3].entries_behind = 1000;
    expect(FINDING_WARNING, "delta is 1000 log entries behind", "disk");
    view.nodes[3].entries_behind = 100000;
    ck_assert_int_eq(judge(), FINDING_CRITICAL);
    view.nodes[3].behind_known = false;
    ck_assert_int_eq(judge(), FINDING_OK);
}
END_TEST

START_TEST(a_node_is_not_also_behind_if_the_cause_is_known)
{
    view.nodes[3].entries_behind = 5000;
    view.nodes[3].condition.disk_wait_ms = 2000;
    expect(FINDING_WARNING, "the disk of delta has stalled, and a write has waited for 2.0 s",
           "quadhsm node replace delta");
    view.nodes[3].condition = (struct facts_condition){.catching_up = true};
    expect(FINDING_WARNING, "delta is catching up (0 %)", "wait");
}
END_TEST

START_TEST(no_replacement_is_advised_without_a_majority)
{
    lose(1);
    lose(2);
    view.nodes[3].condition.disk_wait_ms = PEER_FAULT_LATE_MS;
    ck_assert_int_eq(judge(), FINDING_CRITICAL);
    ck_assert_uint_eq(verdict.findings.count, 4);
    for (unsigned i = 0; i < verdict.findings.count; i++) {
        ck_assert_ptr_null(strstr(verdict.findings.all[i].advice, "node replace"));
    }
}
END_TEST

START_TEST(a_node_with_a_stalled_disk_is_still_drained)
{
    view.nodes[3].drained = true;
    view.nodes[3].condition.disk_wait_ms = 2000;
    (void)judge();
    ck_assert_ptr_nonnull(strstr(verdict.headline, "delta has a stalled disk"));
    ck_assert_ptr_nonnull(strstr(verdict.headline, "delta drained"));
}
END_TEST

START_TEST(a_joining_node_that_the_leader_misses_may_have_a_cut_link)
{
    view.nodes[3].voter = view.nodes[3].connected = false;
    (void)judge();
    ck_assert_uint_eq(verdict.findings.count, 2);
    ck_assert_ptr_nonnull(strstr(verdict.findings.all[1].advice, "its link to the leader"));
}
END_TEST

START_TEST(partitions_and_clients_are_judged_by_what_they_can_hold)
{
    view.partitions[0].objects = OBJECTS_MAX / 100 * 80 - 1;
    view.client_count = CLIENTS_MAX / 100 * 80 - 1;
    ck_assert_int_eq(judge(), FINDING_OK);
    view.partitions[0].objects++;
    expect(FINDING_WARNING, "partition pay|ments has 800000 of 1000000 objects", "destroy");
    view.partitions[0].objects = OBJECTS_MAX / 100 * 95;
    ck_assert_int_eq(judge(), FINDING_CRITICAL);
    view.partitions[0].objects = 0;
    view.client_count++;
    expect(FINDING_WARNING, "800 of 1000 clients are enrolled", "quadhsm client revoke");
}
END_TEST

START_TEST(clocks_builds_and_a_lost_history_are_found)
{
    for (unsigned i = 0; i < NODES; i++) {
        view.nodes[i].clock_known = true;
        (void)snprintf(view.nodes[i].version, sizeof(view.nodes[i].version), "0.1.0");
    }
    ck_assert_int_eq(judge(), FINDING_OK);
    view.nodes[2].clock_ms = 3600000;
    expect(FINDING_WARNING, "the clocks differ: gamma is 3600 s ahead", "chrony");
    view.nodes[2].clock_ms = 0;
    view.nodes[1].version[2] = '2';
    ck_assert_int_eq(judge(), FINDING_WARNING);
    ck_assert_ptr_nonnull(
        strstr(verdict.findings.all[0].what, "different versions: alpha 0.1.0, beta 0.2"));
    view.lost_revision = 77;
    (void)snprintf(view.forged_by, sizeof(view.forged_by), "beta");
    ck_assert_int_eq(judge(), FINDING_CRITICAL);
    ck_assert_uint_eq(verdict.findings.count, 3);
    ck_assert_int_eq(verdict.findings.all[1].level, FINDING_CRITICAL);
    ck_assert_int_eq(verdict.findings.all[2].level, FINDING_WARNING);
}
END_TEST

START_TEST(the_reserve_is_judged_if_the_owner_wants_it)
{
    struct verdict_limits strict = limits;

    strict.spare = (struct verdict_pair){3, 2};
    verdict_judge(&view, &strict, &verdict);
    ck_assert_int_eq(verdict.level, FINDING_WARNING);
    ck_assert_str_eq(verdict.findings.all[0].what, "2 more nodes can be lost before changes wait");
    strict.spare = (struct verdict_pair){4, 3};
    verdict_judge(&view, &strict, &verdict);
    ck_assert_int_eq(verdict.level, FINDING_CRITICAL);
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
        view.nodes[i].state = FACTS_UNREACHABLE;
        view.nodes[i].voter = i > 0;
        view.nodes[i].entries_behind = 100000;
        view.nodes[i].disk_full = true;
        view.nodes[i].certificate_ends_unix_s = 1;
        view.nodes[i].clock_known = true;
        view.nodes[i].clock_ms = i < 4 ? 3600000 : 0;
        (void)snprintf(view.nodes[i].version, sizeof(view.nodes[i].version), "%u", i);
    }
    for (unsigned i = 0; i < PARTITIONS_MAX; i++) {
        view.partitions[i].objects = OBJECTS_MAX;
    }
    ck_assert_int_eq(judge(), FINDING_CRITICAL);
    ck_assert_uint_gt(verdict.findings.count, 4 * NODES_MAX + PARTITIONS_MAX);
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
    (void)judge();
    count = check_values(&view, &verdict.outlook, &limits, values);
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
    struct verdict_limits never = limits;

    view.backup_unix_s = NOW_S;
    view.backup_age_s = 2 * (int64_t)DAY_S - 1;
    ck_assert_int_eq(judge(), FINDING_OK);
    view.backup_age_s++;
    expect(FINDING_WARNING, "the last backup is 2 days old", "quadhsm-backup.timer");
    never.backup_days = 0;
    verdict_judge(&view, &never, &verdict);
    ck_assert_uint_eq(verdict.findings.count, 0);
    view.backup_age_s = 1 - (int64_t)DAY_S;
    ck_assert_int_eq(judge(), FINDING_OK);
    view.backup_age_s--;
    expect(FINDING_WARNING, "the last backup is dated in the future", "clocks");
}
END_TEST

START_TEST(new_backups_do_not_hide_an_old_or_missing_copy)
{
    view.backup_unix_s = NOW_S;
    view.copy.uncopied_s = 2 * (int64_t)DAY_S - 1;
    ck_assert_int_eq(judge(), FINDING_OK);
    view.copy.uncopied_s++;
    expect(FINDING_WARNING, "no backup has a checked copy away from the nodes", "backup record");
    view.copy = (struct facts_copy){.unix_s = NOW_S, .age_s = 2 * (int64_t)DAY_S - 1};
    ck_assert_int_eq(judge(), FINDING_OK);
    view.copy.age_s++;
    expect(FINDING_WARNING, "the last checked copy of a backup is 2 days old", "backup copy");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("check");
    TCase *tcase = tcase_create("check");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, a_healthy_cluster_has_no_finding);
    tcase_add_test(tcase, a_broken_invariant_is_critical_although_the_cluster_is_healthy);
    tcase_add_test(tcase, a_lost_node_is_a_warning_and_a_lost_majority_is_critical);
    tcase_add_test(tcase, without_a_leader_changes_wait);
    tcase_add_test(tcase, each_state_of_a_node_has_its_advice);
    tcase_add_test(tcase, full_disks_are_critical_when_they_can_cost_the_majority);
    tcase_add_test(tcase, certificates_are_judged_by_the_days_that_are_left);
    tcase_add_test(tcase, a_replica_is_behind_from_the_limit_on);
    tcase_add_test(tcase, a_node_is_not_also_behind_if_the_cause_is_known);
    tcase_add_test(tcase, no_replacement_is_advised_without_a_majority);
    tcase_add_test(tcase, a_node_with_a_stalled_disk_is_still_drained);
    tcase_add_test(tcase, a_joining_node_that_the_leader_misses_may_have_a_cut_link);
    tcase_add_test(tcase, partitions_and_clients_are_judged_by_what_they_can_hold);
    tcase_add_test(tcase, clocks_builds_and_a_lost_history_are_found);
    tcase_add_test(tcase, the_reserve_is_judged_if_the_owner_wants_it);
    tcase_add_test(tcase, backups_that_have_stopped_are_a_warning);
    tcase_add_test(tcase, new_backups_do_not_hide_an_old_or_missing_copy);
    tcase_add_test(tcase, the_worst_cluster_has_room);
    tcase_add_test(tcase, performance_data_follows_the_guidelines);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
