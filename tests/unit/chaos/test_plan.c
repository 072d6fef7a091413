/* Tests the files that describe a cluster and its faults: valid files, the errors for invalid
 * files, and the random rounds generated from a seed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chaos/plan.h"
#include "tests/lib/test.h"

#define HEAD "cluster: test\nhosts:\n" /* 2 lines */
#define ALPHA "- {node: alpha, region: east, config: a.yaml, start: [quadhsmd, --config, a.yaml]}\n"
#define BETA "- {node: beta, region: west, ssh: root@10.0.0.2}\n"

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){.base = (const uint8_t *)text, .size = strlen(text)};
}

static struct plan *takes(const char *text)
{
    struct plan *plan = NULL;
    char *error = NULL;
    enum qh_err err = plan_parse("/there/p.yaml", bytes_of(text), &plan, &error);

    ck_assert_msg(err == QH_OK, "%s", error != NULL ? error : "no text");
    ck_assert_ptr_null(error);
    return plan;
}

static void refuses(const char *text, const char *wanted)
{
    struct plan *plan = NULL;
    char *error = NULL;

    ck_assert_int_eq(plan_parse("p.yaml", bytes_of(text), &plan, &error), QH_ECONFIG);
    ck_assert_ptr_null(plan);
    ck_assert_ptr_nonnull(error);
    ck_assert_msg(strstr(error, wanted) != NULL, "wanted: %s\ngot:    %s", wanted, error);
    free(error);
}

START_TEST(hosts_have_defaults_for_this_machine_and_for_ssh)
{
    struct plan *plan = takes(HEAD ALPHA BETA);

    ck_assert_str_eq(plan->cluster, "test");
    ck_assert(!plan->test);
    ck_assert_str_eq(plan->log, "/there/p.yaml.faults");
    ck_assert_str_eq(plan->ssh.program, "quadhsm-chaos");
    ck_assert_uint_eq(plan->host_count, 2);
    ck_assert_str_eq(plan->hosts[0].ssh, "");
    ck_assert_str_eq(plan->hosts[0].config, "/there/a.yaml");
    ck_assert_ptr_null(plan->hosts[0].unit);
    ck_assert_str_eq(plan->hosts[0].start[2], "a.yaml");
    ck_assert_ptr_null(plan->hosts[0].start[3]);
    ck_assert_str_eq(plan->hosts[1].ssh, "root@10.0.0.2");
    ck_assert_str_eq(plan->hosts[1].config, "/etc/quadhsm/node.yaml");
    ck_assert_str_eq(plan->hosts[1].unit, "quadhsmd");
    plan_free(plan);
}
END_TEST

START_TEST(faults_have_the_defaults_of_their_kind)
{
    struct plan *plan = takes(HEAD ALPHA BETA "faults:\n"
                                              "- {fault: kill, target: west}\n"
                                              "- {fault: power, target: all, for: 1m, pause: 0, "
                                              "allow_loss: true}\n");

    ck_assert_uint_eq(plan->fault_count, 2);
    ck_assert_int_eq(plan->faults[0].kind, FAULT_KILL);
    ck_assert_str_eq(plan->faults[0].target, "west");
    ck_assert_uint_eq(plan->faults[0].duration_s, 30);
    ck_assert(!plan->faults[0].allow_loss);
    ck_assert_int_eq(plan->faults[1].kind, FAULT_POWER);
    ck_assert_uint_eq(plan->faults[1].duration_s, 60);
    ck_assert_uint_eq(plan->faults[1].pause_s, 0);
    ck_assert(plan->faults[1].allow_loss);
    plan_free(plan);
}
END_TEST

START_TEST(target_is_a_node_a_region_or_all)
{
    struct plan *plan = takes(HEAD ALPHA BETA);

    ck_assert(plan_hits(&plan->hosts[0], "alpha"));
    ck_assert(plan_hits(&plan->hosts[0], "east"));
    ck_assert(plan_hits(&plan->hosts[0], "all"));
    ck_assert(!plan_hits(&plan->hosts[0], "beta"));
    ck_assert(!plan_hits(&plan->hosts[0], "west"));
    ck_assert(plan_has_target(plan, "leader"));
    ck_assert(plan_has_target(plan, "west"));
    ck_assert(!plan_has_target(plan, "north"));
    plan_free(plan);
}
END_TEST

START_TEST(wrong_files_are_refused_with_what_to_write)
{
    refuses("cluster: test\n", "hosts");
    refuses(HEAD "- {node: alpha, region: east}\n", "say how to start the node");
    refuses(HEAD "- {node: alpha, region: east, ssh: -oProxyCommand=x}\n", "USER@HOST");
    refuses(HEAD "- {node: alpha, region: east, ssh: \"a b\"}\n", "USER@HOST");
    refuses(HEAD "- {node: alpha, region: east, ssh: a, config: node.yaml}\n", "absolute path");
    refuses(HEAD "- {node: alpha, region: east, unit: a, start: [b]}\n", "cannot both");
    refuses(HEAD "- {node: alpha, region: east, unit: --now}\n", "not a unit");
    refuses(HEAD ALPHA ALPHA, "the name of two hosts");
    refuses(HEAD ALPHA "- {node: east, region: west, unit: a}\n", "could mean either");
    refuses(HEAD "- {node: leader, region: west, unit: a}\n", "must not be called leader");
    refuses(HEAD ALPHA "ssh: {program: \"x; y\"}\n", "without blanks and quotes");
    refuses(HEAD ALPHA "faults:\n- {fault: melt, target: alpha}\n", "melt");
    refuses(HEAD ALPHA "faults:\n- {fault: kill, target: gamma}\n", "p.yaml:5: faults[1].target");
    refuses(HEAD ALPHA "faults:\n- {fault: kill, target: alpha, for: 10}\n", "not a duration");
    refuses(HEAD ALPHA "random: {rounds: 0}\n", "out of range");
    refuses(HEAD ALPHA "random: {rounds: 1, faults: []}\n", "random.faults");
    refuses(HEAD ALPHA "random: {rounds: 1, for: 0}\n", "out of range");
}
END_TEST

START_TEST(faults_last_a_day_at_most)
{
    struct plan *plan = takes(HEAD ALPHA "faults:\n- {fault: kill, target: alpha, for: 1d}\n");

    ck_assert_uint_eq(plan->faults[0].duration_s, FAULT_DURATION_MAX_S);
    plan_free(plan);
    refuses(HEAD ALPHA "faults:\n- {fault: kill, target: alpha, for: 24h1s}\n", "out of range");
}
END_TEST

START_TEST(plan_has_a_most_of_faults)
{
    char text[8192];
    int at = snprintf(text, sizeof(text), "%s%sfaults:\n", HEAD, ALPHA);

    for (unsigned i = 0; i < PLAN_FAULTS_MAX; i++) {
        at += snprintf(text + at, sizeof(text) - (size_t)at, "- {fault: kill, target: alpha}\n");
    }
    plan_free(takes(text));
    (void)snprintf(text + at, sizeof(text) - (size_t)at, "- {fault: kill, target: alpha}\n");
    refuses(text, "at most 64");
}
END_TEST

static bool reads(enum fault_kind kind, const char *text, int64_t wanted)
{
    int64_t amount = 0;

    return fault_read_amount(kind, text, &amount) && amount == wanted;
}

START_TEST(amounts_fit_their_kind_and_have_limits)
{
    int64_t amount;

    ck_assert(reads(FAULT_DELAY, "1ms", 1));
    ck_assert(reads(FAULT_DELAY, "60s", 60000));
    ck_assert(reads(FAULT_LOSS, "100%", 100));
    ck_assert(reads(FAULT_CLOCK, "-1h", -3600));
    ck_assert(reads(FAULT_CLOCK, "3650d", 315360000));
    ck_assert(reads(FAULT_BANDWIDTH, "1kbit", 1));
    ck_assert(reads(FAULT_BANDWIDTH, "1000Mbit", 1000000));
    ck_assert(reads(FAULT_NARROW, "65535", 65535));
    ck_assert(!fault_read_amount(FAULT_NARROW, "65536", &amount));
    ck_assert(!fault_read_amount(FAULT_BANDWIDTH, "0kbit", &amount));
    ck_assert(!fault_read_amount(FAULT_BANDWIDTH, "1000001kbit", &amount));
    ck_assert(!fault_read_amount(FAULT_BANDWIDTH, "1MB", &amount));
    ck_assert(!fault_read_amount(FAULT_DELAY, "0ms", &amount));
    ck_assert(!fault_read_amount(FAULT_DELAY, "60001ms", &amount));
    ck_assert(!fault_read_amount(FAULT_DELAY, "5", &amount));
    ck_assert(!fault_read_amount(FAULT_DELAY, "ms", &amount));
    ck_assert(!fault_read_amount(FAULT_DELAY, "99999999999999999999ms", &amount));
    ck_assert(!fault_read_amount(FAULT_LOSS, "101%", &amount));
    ck_assert(!fault_read_amount(FAULT_CLOCK, "3651d", &amount));
    ck_assert(!fault_read_amount(FAULT_CLOCK, "--1h", &amount));
    ck_assert(!fault_read_amount(FAULT_KILL, "1ms", &amount));
}
END_TEST

START_TEST(faults_of_the_network_have_another_side)
{
    struct plan *plan = takes(
        HEAD ALPHA BETA "faults:\n"
                        "- {fault: delay, target: alpha, by: 20ms, to: west, direction: out}\n"
                        "- {fault: delay, target: alpha, by: 21ms, clients: true}\n");

    ck_assert_int_eq(plan->faults[0].direction, FAULT_OUT);
    ck_assert_str_eq(plan->faults[0].to, "west");
    ck_assert(!fault_takes_nodes(&plan->faults[0]));
    ck_assert(plan->faults[1].clients);
    ck_assert(fault_takes_nodes(&plan->faults[1]));
    plan_free(plan);
    refuses(HEAD ALPHA "faults:\n- {fault: kill, target: alpha, to: alpha}\n", "which are for cut");
    refuses(HEAD ALPHA "faults:\n- {fault: kill, target: alpha, by: 5ms}\n", "has no amount");
    refuses(HEAD ALPHA "faults:\n- {fault: loss, target: alpha, by: 5ms}\n", "1% to 100%");
}
END_TEST

START_TEST(same_seed_gives_the_same_rounds_and_others_give_others)
{
    struct plan *plan = takes(HEAD ALPHA BETA "random: {rounds: 100, for: 9s, pause: 2s}\n");
    bool kinds[FAULT_KINDS] = {false};
    unsigned of_alpha = 0, differing = 0;

    for (unsigned i = 0; i < plan->random.rounds; i++) {
        struct fault fault = plan_round(plan, 7, i);
        struct fault again = plan_round(plan, 7, i);
        struct fault other = plan_round(plan, 8, i);

        ck_assert_int_eq(fault.kind, again.kind);
        ck_assert_str_eq(fault.target, again.target);
        ck_assert_uint_eq(fault.duration_s, again.duration_s);
        ck_assert(fault.duration_s <= 9);
        ck_assert(fault.duration_s >= 1 || fault.kind == FAULT_RESTART);
        ck_assert_uint_eq(fault.pause_s, 2);
        ck_assert(!fault.allow_loss);
        kinds[fault.kind] = true;
        of_alpha += strcmp(fault.target, "alpha") == 0 ? 1 : 0;
        differing += fault.kind != other.kind || strcmp(fault.target, other.target) != 0 ? 1 : 0;
    }
    ck_assert(kinds[FAULT_KILL] && kinds[FAULT_FREEZE] && kinds[FAULT_RESTART]);
    ck_assert(!kinds[FAULT_POWER]);
    ck_assert(of_alpha > 25 && of_alpha < 75);
    ck_assert_uint_gt(differing, 25);
    plan_free(plan);
}
END_TEST

START_TEST(hung_disks_and_narrow_lines_take_a_node_and_dns_does_not)
{
    static const bool expected[] = {true, true, true, true, false, false, false};
    struct plan *plan =
        takes(HEAD ALPHA BETA "faults:\n"
                              "- {fault: hung-disk, target: alpha}\n"
                              "- {fault: forget, target: alpha, clients: true}\n"
                              "- {fault: cut-link, target: alpha, to: leader}\n"
                              "- {fault: bandwidth, target: alpha, by: 9999kbit}\n"
                              "- {fault: bandwidth, target: alpha, by: 10Mbit, to: west}\n"
                              "- {fault: dns-hang, target: all}\n"
                              "- {fault: dns-fail, target: west}\n");

    ck_assert_uint_eq(plan->fault_count, 7);
    for (unsigned i = 0; i < 7; i++) {
        ck_assert_int_eq(fault_takes_nodes(&plan->faults[i]), expected[i]);
    }
    plan_free(plan);
    refuses(HEAD ALPHA "faults:\n- {fault: dns-hang, target: alpha, clients: true}\n",
            "which are for cut");
    refuses(HEAD ALPHA "faults:\n- {fault: bandwidth, target: alpha, by: 5}\n",
            "1kbit to 1000Mbit");
    ck_assert(fault_excludes(FAULT_SLOW_DISK, FAULT_HUNG_DISK));
    ck_assert(fault_excludes(FAULT_DNS_FAIL, FAULT_DNS_HANG));
    ck_assert(fault_excludes(FAULT_DELAY, FAULT_BANDWIDTH));
    ck_assert(!fault_excludes(FAULT_CUT, FAULT_CUT_LINK));
}
END_TEST

START_TEST(rounds_draw_both_ends_of_a_link)
{
    struct plan *plan =
        takes(HEAD ALPHA BETA
              "random: {rounds: 50, faults: [cut-link], targets: [all], clients: true}\n");
    unsigned of_alpha = 0;

    for (unsigned i = 0; i < plan->random.rounds; i++) {
        struct fault fault = plan_round(plan, 7, i);
        bool is_alpha = strcmp(fault.target, "alpha") == 0;

        ck_assert_str_eq(is_alpha ? fault.to : fault.target, "beta");
        ck_assert_str_eq(is_alpha ? fault.target : fault.to, "alpha");
        ck_assert(!fault.clients);
        of_alpha += is_alpha ? 1 : 0;
    }
    ck_assert(of_alpha > 10 && of_alpha < 40);
    plan_free(plan);
}
END_TEST

START_TEST(rounds_last_long_enough_and_may_concern_clients)
{
    struct plan *plan = takes(
        HEAD ALPHA
        "random: {rounds: 100, faults: [forget, kill], at_least: 3s, for: 4s, clients: true}\n");
    unsigned seconds = 0, with_clients = 0;

    for (unsigned i = 0; i < plan->random.rounds; i++) {
        struct fault fault = plan_round(plan, 7, i);

        ck_assert(fault.duration_s == 3 || fault.duration_s == 4);
        ck_assert(!fault.clients || fault.kind == FAULT_FORGET);
        seconds += fault.duration_s;
        with_clients += fault.clients ? 1 : 0;
    }
    ck_assert(seconds > 325 && seconds < 375);
    ck_assert(with_clients > 10 && with_clients < 40);
    plan_free(plan);
    plan_free(takes(HEAD ALPHA "random: {rounds: 1, at_least: 10s}\n"));
    refuses(HEAD ALPHA "random: {rounds: 1, at_least: 11s}\n", "is longer than for:");
}
END_TEST

START_TEST(each_kind_has_a_name_and_a_summary)
{
    for (unsigned kind = 0; kind < FAULT_KINDS; kind++) {
        ck_assert_str_eq(fault_names()[kind], fault_name((enum fault_kind)kind));
        ck_assert_uint_gt(strlen(fault_summary((enum fault_kind)kind)), 10);
        ck_assert_int_eq(fault_default((enum fault_kind)kind).kind, kind);
    }
    ck_assert_ptr_null(fault_names()[FAULT_KINDS]);
}
END_TEST

#define CLIENTS HEAD ALPHA "workload:\n partition: load\n clients:\n" /* 6 lines */
#define CLIENT(name, more) " - {name: " name ", config: /c.yaml, pin_file: /co" more "}\n"
#define PINS ", po_pin_file: po, cu_pin_file: cu"
#define TRANSIT ", transit: 'g:1,h:2', tls_ca: ca, token_file: t"

START_TEST(workload_has_clients_here_and_on_other_hosts)
{
    struct plan *plan = takes(CLIENTS CLIENT("a", PINS TRANSIT) CLIENT(
        "b", ", ssh: www, module: /m.so, rate: 5") " max_staleness: 1m\n clock_error_ms: 0\n");
    const struct plan_client *clients = plan->workload.clients;

    ck_assert_str_eq(plan->workload.partition, "load");
    ck_assert_uint_eq(plan->workload.max_staleness_s, 60);
    ck_assert(plan->workload.has_clock_error);
    ck_assert_uint_eq(plan->workload.client_count, 2);
    ck_assert_str_eq(clients[0].po_pin_file, "/there/po");
    ck_assert_ptr_null(clients[0].module);
    ck_assert_str_eq(clients[0].transit, "g:1,h:2");
    ck_assert_str_eq(clients[0].token_file, "/there/t");
    ck_assert_uint_eq(clients[0].rate, 50);
    ck_assert_str_eq(clients[1].ssh, "www");
    ck_assert_str_eq(clients[1].module, "/m.so");
    ck_assert_uint_eq(clients[1].rate, 5);
    plan_free(plan);
}
END_TEST

START_TEST(wrong_workloads_are_refused_with_what_to_write)
{
    refuses(CLIENTS "  []\n", "workload.clients");
    refuses(CLIENTS " - {name: a, config: c}\n", "pin_file: /etc/load/co.pin");
    refuses(CLIENTS CLIENT("../a", ""), "p.yaml:7: workload.clients[1].name");
    refuses(CLIENTS CLIENT("faults", ""), "choose another name");
    refuses(CLIENTS CLIENT("a", "") CLIENT("a", ""), "choose another name");
    refuses(CLIENTS CLIENT("a", ", ssh: -v"), "USER@HOST");
    refuses(CLIENTS CLIENT("a", ", ssh: www, module: ~/m.so"), "absolute path");
    refuses(CLIENTS CLIENT("a", ", po_pin_file: po"), "both or neither");
    refuses(CLIENTS CLIENT("a", PINS) CLIENT("b", PINS), "one client only");
    refuses(CLIENTS CLIENT("a", TRANSIT ", module: /m.so"), "a client for each");
    refuses(CLIENTS CLIENT("a", ", kmip: 'g:1', tls_ca: ca, tls_key: k"), "all three or none");
    refuses(CLIENTS CLIENT("a", ", transit: 'g:1', tls_ca: ca"), "token_file: go together");
    refuses(CLIENTS CLIENT("a", ", transit: 'g:1', token_file: t"), "tls_ca");
    refuses(CLIENTS CLIENT("a", ", rate: 4"), "out of range");
    refuses(CLIENTS CLIENT("a", "") " max_staleness: 10\n", "not a duration");
}
END_TEST

START_TEST(workload_has_a_limit_of_clients)
{
    char text[4096] = CLIENTS;

    for (unsigned i = 0; i <= PLAN_CLIENTS_MAX; i++) {
        size_t at = strlen(text);

        if (i == PLAN_CLIENTS_MAX) {
            plan_free(takes(text));
        }
        (void)snprintf(text + at, sizeof(text) - at, CLIENT("c%u", ""), i);
    }
    refuses(text, "write 1 to 32");
}
END_TEST

START_TEST(every_third_round_is_long)
{
    struct plan *plan = takes(
        HEAD ALPHA "random: {rounds: 9, faults: [kill], for: 1s, long_every: 3, long_for: 1m}\n");

    for (unsigned i = 0; i < plan->random.rounds; i++) {
        ck_assert_uint_eq(plan_round(plan, 7, i).duration_s, i % 3 == 2 ? 60 : 1);
    }
    plan_free(plan);
    refuses(HEAD ALPHA "random: {rounds: 9, long_every: 3}\n", "long_for: is missing");
    refuses(HEAD ALPHA "random: {rounds: 9, long_for: 1m}\n", "long_every: is missing");
}
END_TEST

START_TEST(node_with_the_name_of_a_role_stays_a_target)
{
    struct plan *plan = takes(
        HEAD
        "- {node: replica, region: east, ssh: r}\nfaults: [{fault: kill, target: follower}]\n");

    ck_assert(plan_is_role(plan, "follower"));
    ck_assert(!plan_is_role(plan, "replica"));
    plan_free(plan);
}
END_TEST

START_TEST(plan_has_up_to_64_hosts)
{
    char text[8192] = HEAD;
    size_t at = strlen(text);

    for (unsigned i = 0; i < NODES_MAX; i++) {
        at += (size_t)snprintf(
            text + at, sizeof(text) - at,
            "- {node: n%u, region: e, config: n, start: [ip, netns, exec, n, quadhsmd]}\n", i);
    }
    plan_free(takes(text));
    (void)snprintf(text + at, sizeof(text) - at, BETA);
    refuses(text, "hosts: has 65 entries; write 1 to 64");
}
END_TEST

static bool has_phase(enum fault_kind kind, uint64_t elapsed_ms, bool second, uint64_t until_ms)
{
    struct fault fault = fault_default(kind);
    struct fault_phase phase = fault_phase_at(&fault, elapsed_ms);

    return phase.second == second && phase.until_ms == until_ms;
}

START_TEST(flap_and_overload_alternate_and_fade_changes_once)
{
    ck_assert(has_phase(FAULT_FLAP, 2999, false, 3000));
    ck_assert(has_phase(FAULT_FLAP, 3000, true, 4500));
    ck_assert(has_phase(FAULT_FLAP, 4500, false, 7500));
    ck_assert(has_phase(FAULT_OVERLOAD, 300, false, 570));
    ck_assert(has_phase(FAULT_OVERLOAD, 570, true, 600));
    ck_assert(has_phase(FAULT_FADE, 9999, false, 10000));
    ck_assert(has_phase(FAULT_FADE, 10000, true, UINT64_MAX));
    ck_assert(has_phase(FAULT_PAUSE, 10000, false, UINT64_MAX));
}
END_TEST

START_TEST(workload_has_only_the_limits_that_it_names)
{
    struct plan *plan = takes(CLIENTS CLIENT(
        "a", ", threads: 2") " max_failed_signatures: 0\n max_signature_pause_ms: 500\n");
    const struct goal *goals = plan->workload.goals;

    ck_assert(goals[GOAL_FAILED_SIGNATURES].set && goals[GOAL_FAILED_SIGNATURES].max == 0);
    ck_assert(goals[GOAL_SIGNATURE_PAUSE].set && goals[GOAL_SIGNATURE_PAUSE].max == 500);
    ck_assert(!goals[GOAL_FAILED_CHANGES].set);
    plan_free(plan);
    refuses(CLIENTS CLIENT("a", ", threads: 1") " max_signature_pause_ms: 500\n", "two threads");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("chaos_plan");
    TCase *tcase = tcase_create("plan");

    suite_add_tcase(suite, tcase);
    tcase_add_test(tcase, flap_and_overload_alternate_and_fade_changes_once);
    tcase_add_test(tcase, workload_has_only_the_limits_that_it_names);
    tcase_add_test(tcase, hosts_have_defaults_for_this_machine_and_for_ssh);
    tcase_add_test(tcase, faults_have_the_defaults_of_their_kind);
    tcase_add_test(tcase, target_is_a_node_a_region_or_all);
    tcase_add_test(tcase, wrong_files_are_refused_with_what_to_write);
    tcase_add_test(tcase, faults_last_a_day_at_most);
    tcase_add_test(tcase, plan_has_a_most_of_faults);
    tcase_add_test(tcase, amounts_fit_their_kind_and_have_limits);
    tcase_add_test(tcase, faults_of_the_network_have_another_side);
    tcase_add_test(tcase, same_seed_gives_the_same_rounds_and_others_give_others);
    tcase_add_test(tcase, hung_disks_and_narrow_lines_take_a_node_and_dns_does_not);
    tcase_add_test(tcase, rounds_draw_both_ends_of_a_link);
    tcase_add_test(tcase, rounds_last_long_enough_and_may_concern_clients);
    tcase_add_test(tcase, each_kind_has_a_name_and_a_summary);
    tcase_add_test(tcase, workload_has_clients_here_and_on_other_hosts);
    tcase_add_test(tcase, wrong_workloads_are_refused_with_what_to_write);
    tcase_add_test(tcase, workload_has_a_limit_of_clients);
    tcase_add_test(tcase, every_third_round_is_long);
    tcase_add_test(tcase, node_with_the_name_of_a_role_stays_a_target);
    tcase_add_test(tcase, plan_has_up_to_64_hosts);
    return test_main(suite);
}
