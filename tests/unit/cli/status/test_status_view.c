/* Tests what `cluster status` concludes and shows for given states and measurements. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/clocks.h"
#include "cli/status/fill.h"
#include "cli/status/faults.h"
#include "cli/status/view.h"
#include "tests/lib/test.h"

#define NODES 5u
#define DAY_S 86400u

/* Two regions of two, and a witness; alpha leads and answers. */
static Quadhsm__ClusterNode nodes[NODES];
static Quadhsm__ClusterNode *node_list[NODES];
static Quadhsm__PartitionInfo partitions[2];
static Quadhsm__PartitionInfo *partition_list[2];
static Quadhsm__ClusterState state;
static struct quadhsm_endpoint endpoints[4];
static struct facts view;
static struct verdict judged;
static char verdict[FACTS_TEXT_ROOM];

/* protobuf-c takes no const strings, but does not modify them. */
static char *text_of(const char *text)
{
    return (char *)(uintptr_t)text;
}

static const char *const names[] = {"gamma", "alpha", "omega", "beta", "delta"};
static const char *const regions[] = {"west", "east", "central", "east", "west"};

static void fill_endpoint(struct quadhsm_endpoint *endpoint, const char *name, const char *region,
                          double ms)
{
    *endpoint = (struct quadhsm_endpoint){
        .readiness = QUADHSM_READY, .round_trip_ms = ms, .jitter_ms = ms / 10, .revision = 4711};
    (void)snprintf(endpoint->node, sizeof(endpoint->node), "%s", name);
    (void)snprintf(endpoint->region, sizeof(endpoint->region), "%s", region);
}

static void make_quad(void)
{
    unsigned count = 0;

    quadhsm__cluster_state__init(&state);
    for (unsigned i = 0; i < NODES; i++) {
        bool witness = strcmp(names[i], "omega") == 0;

        quadhsm__cluster_node__init(&nodes[i]);
        nodes[i].node = text_of(names[i]);
        nodes[i].region = text_of(regions[i]);
        nodes[i].witness = witness;
        nodes[i].raft_id = i + 1;
        nodes[i].voter = true;
        nodes[i].connected = true;
        nodes[i].match_index = 900;
        nodes[i].client_address = text_of("10.0.0.1:7600");
        nodes[i].peer_address = text_of("10.0.0.1:7601");
        node_list[i] = &nodes[i];
        if (!witness) {
            fill_endpoint(&endpoints[count++], names[i], regions[i], i == 1 || i == 3 ? 0.4 : 20);
        }
    }
    nodes[1].self = true;
    nodes[1].leader = true;
    for (unsigned i = 0; i < 2; i++) {
        quadhsm__partition_info__init(&partitions[i]);
        partitions[i].keys_case = QUADHSM__PARTITION_INFO__KEYS_KEY_COUNT;
        partition_list[i] = &partitions[i];
    }
    partitions[0].name = text_of("payments");
    partitions[0].object_count = 12;
    partitions[0].key_count = 7;
    partitions[1].name = text_of("mail");
    partitions[1].object_count = 3;
    partitions[1].key_count = 3;
    state.cluster_name = text_of("prod");
    state.leader = 2;
    state.term = 7;
    state.revision = 4710;
    state.last_index = 900;
    state.record_count = 512;
    state.data_size = 1258291;
    state.client_count = 3;
    state.generation = 1;
    state.n_nodes = NODES;
    state.nodes = node_list;
    state.n_partitions = 2;
    state.partitions = partition_list;
}

static enum verdict_health judge(void)
{
    fill_facts(&state, endpoints, 4, &view);
    verdict_judge(&view, &verdict_default_limits, &judged);
    memcpy(verdict, judged.headline, sizeof(verdict));
    return judged.health;
}

static void lose(const char *name)
{
    for (unsigned i = 0; i < NODES; i++) {
        if (strcmp(names[i], name) == 0) {
            nodes[i].connected = false;
        }
    }
    for (unsigned i = 0; i < 4; i++) {
        if (strcmp(endpoints[i].node, name) == 0) {
            endpoints[i].readiness = QUADHSM_UNREACHABLE;
        }
    }
}

START_TEST(a_forwarded_port_does_not_make_the_cluster_look_broken)
{
    struct quadhsm_endpoint all[5];

    fill_endpoint(&all[0], "alpha", "east", 1);
    for (unsigned i = 0; i < 4; i++) {
        all[i + 1] = endpoints[i];
        all[i + 1].readiness = QUADHSM_UNREACHABLE;
    }
    fill_facts(&state, all, 5, &view);
    verdict_judge(&view, &verdict_default_limits, &judged);
    ck_assert_str_eq(judged.headline, "healthy: 5 of 5 voters, can lose 2 more");
    ck_assert_int_eq(judged.findings.all[0].kind, FINDING_FORWARDED);
    all[1].readiness = QUADHSM_READY; /* The listed addresses lead somewhere from here. */
    fill_facts(&state, all, 5, &view);
    verdict_judge(&view, &verdict_default_limits, &judged);
    ck_assert_int_eq(judged.findings.all[0].kind, FINDING_UNREACHABLE_HERE);
}
END_TEST

START_TEST(the_headline_warns_of_the_first_certificate_that_ends)
{
    uint64_t now_s = clock_unix_ms() / 1000;

    state.authority_ends_unix_s = now_s + 7000 * DAY_S;
    state.client_ends_unix_s = now_s + 31 * DAY_S;
    state.client_ends = text_of("shop");
    nodes[0].certificate_ends_unix_s = now_s + 40 * DAY_S;
    ck_assert_int_eq(judge(), VERDICT_HEALTHY);
    ck_assert_ptr_null(strstr(verdict, "certificate"));
    state.client_ends_unix_s = now_s + 29 * DAY_S + 60;
    ck_assert_int_eq(judge(), VERDICT_HEALTHY);
    ck_assert_ptr_nonnull(strstr(verdict, ", the certificate of client shop ends in 29 days"));
    nodes[0].certificate_ends_unix_s = now_s + DAY_S + 60;
    (void)judge();
    ck_assert_ptr_nonnull(strstr(verdict, ", the certificate of node gamma ends in 1 day"));
    state.client_ends_unix_s = now_s - 1;
    (void)judge();
    ck_assert_ptr_nonnull(strstr(verdict, ", the certificate of client shop has ended"));
}
END_TEST

START_TEST(a_disk_that_is_almost_full_is_no_health)
{
    nodes[2].disk_full = true;
    ck_assert_int_eq(judge(), VERDICT_DEGRADED);
    ck_assert_ptr_nonnull(strstr(verdict, " has an almost full disk"));
}
END_TEST

START_TEST(five_of_five_are_healthy_and_can_lose_two)
{
    ck_assert_int_eq(judge(), VERDICT_HEALTHY);
    ck_assert_str_eq(verdict, "healthy: 5 of 5 voters, can lose 2 more");
}
END_TEST

START_TEST(lost_nodes_are_named_and_the_reserve_shrinks)
{
    lose("gamma");
    ck_assert_int_eq(judge(), VERDICT_DEGRADED);
    ck_assert_str_eq(verdict, "degraded: 4 of 5 voters, gamma unreachable, can lose 1 more");
    lose("omega");
    ck_assert_int_eq(judge(), VERDICT_DEGRADED);
    ck_assert_str_eq(verdict, "degraded: 3 of 5 voters, gamma unreachable, omega not connected, "
                              "one more failure stops changes");
}
END_TEST

START_TEST(three_lost_nodes_are_no_quorum_but_keys_are_usable)
{
    lose("gamma");
    lose("delta");
    lose("omega");
    ck_assert_int_eq(judge(), VERDICT_NO_QUORUM);
    ck_assert_str_eq(verdict, "no quorum: keys usable, changes wait; 2 of 5 voters, region west "
                              "unreachable, omega not connected");
}
END_TEST

START_TEST(locked_node_degrades_but_votes)
{
    endpoints[0].readiness = QUADHSM_LOCKED;
    ck_assert_int_eq(judge(), VERDICT_DEGRADED);
    ck_assert_str_eq(verdict, "degraded: 5 of 5 voters, gamma locked, can lose 2 more");
}
END_TEST

START_TEST(the_reserve_counts_voters_that_answer)
{
    char text[FACTS_TEXT_ROOM];

    (void)judge();
    outlook_text(&judged.outlook, text);
    ck_assert_str_eq(text, "5 of 5 voters answer, 2 more can be lost");
    lose("omega");
    endpoints[0].readiness = QUADHSM_UNREACHABLE; /* it hangs, and keeps its connections */
    (void)judge();
    outlook_text(&judged.outlook, text);
    ck_assert_str_eq(text, "3 of 5 voters answer, one more failure stops changes");
    lose("delta");
    (void)judge();
    ck_assert(!judged.outlook.majority);
    outlook_text(&judged.outlook, text);
    ck_assert_str_eq(text, "2 of 5 voters answer, which is no majority");
}
END_TEST

START_TEST(a_node_that_only_its_peers_reach_is_not_counted_on)
{
    endpoints[0].readiness = QUADHSM_UNREACHABLE;
    ck_assert_int_eq(judge(), VERDICT_DEGRADED);
    ck_assert_str_eq(verdict,
                     "degraded: 4 of 5 voters, gamma unreachable from here, can lose 1 more");
}
END_TEST

START_TEST(no_leader_is_told_apart_from_no_quorum)
{
    nodes[1].leader = false;
    state.leader = 0;
    ck_assert_int_eq(judge(), VERDICT_NO_LEADER);
    ck_assert_str_eq(verdict, "no leader: keys usable, changes wait until one is elected; 5 of 5 "
                              "voters");
}
END_TEST

START_TEST(a_missing_gateway_is_a_warning_that_does_not_degrade)
{
    Quadhsm__GatewayState gateway, *list = &gateway;
    json_t *json;

    quadhsm__gateway_state__init(&gateway);
    gateway.name = text_of("gw");
    gateway.seen_unix_s = 1800000000;
    gateway.missing = true;
    state.gateways = &list;
    state.n_gateways = 1;
    ck_assert_int_eq(judge(), VERDICT_HEALTHY);
    ck_assert_int_eq(judged.level, FINDING_WARNING);
    ck_assert_str_eq(verdict, "healthy: 5 of 5 voters, can lose 2 more, gateway gw missing");
    json = status_view_json(&view, &judged);
    ck_assert(json_is_true(
        json_object_get(json_array_get(json_object_get(json, "gateways"), 0), "missing")));
    json_decref(json);
}
END_TEST

START_TEST(no_ready_node_is_said)
{
    for (unsigned i = 0; i < 4; i++) {
        endpoints[i].readiness = QUADHSM_LOCKED;
    }
    lose("gamma");
    lose("delta");
    lose("omega");
    ck_assert_int_eq(judge(), VERDICT_NO_QUORUM);
    ck_assert_msg(strstr(verdict, "no quorum: no node is ready to use keys, changes wait") != NULL,
                  "%s", verdict);
}
END_TEST

START_TEST(single_node_can_lose_none)
{
    state.n_nodes = 1;
    node_list[0] = &nodes[1];
    ck_assert_int_eq(judge(), VERDICT_HEALTHY);
    ck_assert_str_eq(verdict, "healthy: 1 of 1 voters, one more failure stops changes");
}
END_TEST

START_TEST(joining_node_is_not_counted_as_a_voter)
{
    nodes[4].voter = false;
    ck_assert_int_eq(judge(), VERDICT_DEGRADED);
    ck_assert_str_eq(verdict, "degraded: 4 of 4 voters, delta not a voter yet, can lose 1 more");
}
END_TEST

START_TEST(a_clock_that_differs_is_named)
{
    (void)judge();
    ck_assert_uint_eq(judged.findings.count, 0);
    for (unsigned i = 0; i < 4; i++) {
        nodes[i].clock_known = true;
    }
    nodes[1].clock_ms = -CLOCKS_TOLERANCE_MS;
    (void)judge();
    ck_assert_uint_eq(judged.findings.count, 0);
    /* The answering node has the wrong clock. */
    nodes[1].clock_ms = nodes[2].clock_ms = nodes[3].clock_ms = 7200000;
    (void)judge();
    ck_assert_uint_eq(judged.findings.count, 1);
    ck_assert_str_eq(judged.findings.all[0].what, "the clocks differ: gamma is 7200 s behind");
}
END_TEST

START_TEST(nodes_that_hold_a_new_format_back_are_named)
{
    (void)judge();
    status_view_format(&view, verdict);
    ck_assert_str_eq(verdict, ""); /* an older node answered */
    state.format = 1;
    for (unsigned i = 0; i < NODES; i++) {
        nodes[i].format = 1;
    }
    (void)judge();
    status_view_format(&view, verdict);
    ck_assert_str_eq(verdict, "format 1, which all nodes read");
    nodes[1].format = nodes[2].format = nodes[3].format = nodes[4].format = 2;
    lose("delta");
    (void)judge();
    status_view_format(&view, verdict);
    ck_assert_str_eq(verdict,
                     "format 1; format 2 waits for delta (not connected), gamma (reads 1)");
}
END_TEST

START_TEST(a_held_format_is_healthy_and_gets_a_notice_after_two_weeks)
{
    Quadhsm__FormatHold hold = {.held = true, .limit = 1, .withheld = ~0u, .ready_unix_s = 1000};

    state.format = 1;
    state.hold = &hold;
    for (unsigned i = 0; i < NODES; i++) {
        nodes[i].format = 2;
    }
    (void)judge();
    state.hold = NULL;
    ck_assert_uint_eq(judged.findings.count, 0);
    status_view_format(&view, verdict);
    ck_assert_str_eq(verdict, "format 1, held; 2 is ready");
    status_view_post_quantum(&view, verdict);
    ck_assert_str_eq(verdict, "post-quantum keys wait for `quadhsm cluster format --finalize`");
    view.nodes[0].format = 1;
    status_view_format(&view, verdict);
    ck_assert_str_eq(verdict, "format 1, held; format 2 waits for alpha (reads 1)");
    for (unsigned late = 0; late < 2; late++) {
        json_t *notices = json_array();

        view.now_unix_s = 1000 + NOTICES_HOLD_DAYS * 86400u - 1 + late;
        notices_of_hold(&view, faults_notices_sink(notices));
        ck_assert_uint_eq(json_array_size(notices), late);
        json_decref(notices);
    }
}
END_TEST

START_TEST(nodes_without_post_quantum_keys_are_named_if_others_have_them)
{
    const uint32_t can = 1u << QUADHSM__ABILITY__ABILITY_POST_QUANTUM;
    json_t *object;

    (void)judge();
    status_view_post_quantum(&view, verdict);
    ck_assert_str_eq(verdict, "");
    for (unsigned i = 0; i < NODES; i++) {
        nodes[i].abilities = nodes[i].witness || strcmp(nodes[i].node, "gamma") == 0 ? 0 : can;
    }
    (void)judge();
    status_view_post_quantum(&view, verdict);
    ck_assert_str_eq(verdict, "post-quantum keys wait for OpenSSL 3.5 on gamma");
    object = status_view_json(&view, &judged);
    ck_assert(json_is_true(
        json_object_get(json_array_get(json_object_get(object, "nodes"), 0), "post_quantum")));
    ck_assert(json_is_false(
        json_object_get(json_array_get(json_object_get(object, "nodes"), 3), "post_quantum")));
    ck_assert(json_is_null(
        json_object_get(json_array_get(json_object_get(object, "nodes"), 4), "post_quantum")));
    json_decref(object);
    for (unsigned i = 0; i < NODES; i++) {
        nodes[i].abilities = can;
    }
    (void)judge();
    status_view_post_quantum(&view, verdict);
    ck_assert_str_eq(verdict, "");
}
END_TEST

static char *render(bool colour)
{
    struct output output = {.colour = colour};
    char *text = NULL;
    size_t size = 0;

    (void)judge();
    output.out = open_memstream(&text, &size);
    ck_assert_ptr_nonnull(output.out);
    status_view_print(&view, &judged, &output);
    ck_assert_int_eq(fclose(output.out), 0);
    return text;
}

START_TEST(text_groups_regions_with_the_witness_last)
{
    char *text;

    endpoints[0].revision = 4700;
    nodes[2].match_index = 897;
    text = render(false);
    ck_assert_str_eq(text,
                     "prod  healthy: 5 of 5 voters, can lose 2 more\n"
                     "revision 4711, term 7, generation 1, 3 clients, 512 records of 1.2 MiB\n"
                     "\n"
                     "east\n"
                     "  *  alpha  leader   ready      0.40 ms  +-0.04  rev 4711  in step           "
                     "10.0.0.1:7600\n"
                     "  -  beta            ready      0.40 ms  +-0.04  rev 4711  in step           "
                     "10.0.0.1:7600\n"
                     "west\n"
                     "  -  delta           ready      20.0 ms  +-2.00  rev 4711  in step           "
                     "10.0.0.1:7600\n"
                     "  -  gamma           ready      20.0 ms  +-2.00  rev 4700  11 behind         "
                     "10.0.0.1:7600\n"
                     "central\n"
                     "  -  omega  witness  connected        -          -         3 entries behind  "
                     "10.0.0.1:7601\n"
                     "\n"
                     "partition  keys\n"
                     "mail          3\n"
                     "payments      7\n");
    free(text);
}
END_TEST

START_TEST(a_member_that_has_refused_a_ping_is_not_uninitialized)
{
    for (unsigned i = 0; i < 4; i++) {
        endpoints[i].readiness = QUADHSM_UNINITIALIZED;
    }
    ck_assert_int_eq(judge(), VERDICT_HEALTHY);
}
END_TEST

START_TEST(keys_that_are_on_their_way_do_not_seem_lost)
{
    char *text;

    partitions[1].returning = true;
    text = render(false);
    ck_assert_ptr_nonnull(strstr(text, "\nthe keys of mail are still being restored: wait"));
    free(text);
}
END_TEST

START_TEST(text_has_escapes_with_colour_alone)
{
    char *plain = render(false);
    char *colour = render(true);

    ck_assert_ptr_null(strchr(plain, '\033'));
    ck_assert_ptr_nonnull(strstr(colour, "\033[32mready\033[0m"));
    lose("gamma");
    free(colour);
    colour = render(true);
    ck_assert_ptr_nonnull(strstr(colour, "\033[1;31munreachable\033[0m"));
    free(plain);
    free(colour);
}
END_TEST

static void shows(const char *part)
{
    char *text = render(false);

    ck_assert_msg(strstr(text, part) != NULL, "not shown: %s\n%s", part, text);
    free(text);
}

START_TEST(the_conditions_of_nodes_are_shown_with_advice)
{
    static Quadhsm__NodeCondition gamma, beta;
    char *omega = text_of("omega");
    json_t *object, *finding, *condition;

    quadhsm__node_condition__init(&gamma);
    quadhsm__node_condition__init(&beta);
    gamma.catching_up = true;
    gamma.catch_up_percent = 37;
    gamma.catch_up_left_s = 130;
    beta.disk_wait_ms = 4200;
    beta.n_unresolved = 1;
    beta.unresolved = &omega;
    nodes[0].condition = &gamma;
    nodes[3].condition = &beta;
    shows("degraded: 3 of 5 voters, beta has a stalled disk, beta cannot resolve names, gamma "
          "catching up (37 %, about 2m10s left), one more failure stops changes");
    shows("\nthe disk of beta has stalled, and a write has waited for 4.2 s: check the device");
    shows("\nbeta cannot resolve the host name of omega: check the name service of beta");
    shows("rev 4711  catching up, 37 %");
    object = status_view_json(&view, &judged);
    finding = json_array_get(json_object_get(object, "findings"), 0);
    ck_assert_str_eq(json_string_value(json_object_get(finding, "finding")), "disk_stalled");
    ck_assert_str_eq(json_string_value(json_object_get(finding, "node")), "beta");
    condition = json_object_get(json_array_get(json_object_get(object, "nodes"), 3), "condition");
    ck_assert_int_eq(json_integer_value(json_object_get(condition, "catch_up_left_s")), 130);
    condition = json_object_get(json_array_get(json_object_get(object, "nodes"), 0), "condition");
    ck_assert(json_is_null(condition));
    json_decref(object);
}
END_TEST

START_TEST(a_node_that_the_leader_misses_is_no_health_with_released_nodes)
{
    nodes[0].connected = false;
    ck_assert_int_eq(judge(), VERDICT_DEGRADED);
    ck_assert_str_eq(verdict, "degraded: 4 of 5 voters, gamma cut off, can lose 1 more");
}
END_TEST

START_TEST(own_answers_of_released_nodes_show_a_link_between_followers)
{
    (void)judge();
    nodes[1].self = false;
    nodes[3].self = true;
    nodes[0].connected = false;
    fill_own_words(&state, &view, facts_find(&view, "beta"));
    verdict_judge(&view, &verdict_default_limits, &judged);
    ck_assert_int_eq(judged.health, VERDICT_DEGRADED);
    ck_assert_str_eq(judged.findings.all[0].what,
                     "the link between beta and gamma is cut, at least from gamma to beta");
}
END_TEST

START_TEST(a_frozen_node_is_told_from_a_dead_one)
{
    lose("gamma");
    shows("\ngamma does not answer: start quadhsmd");
    nodes[0].silent = true;
    shows("\ngamma does not answer, although its connections are open: check whether");
}
END_TEST

START_TEST(names_from_the_cluster_are_made_safe)
{
    char *text;

    nodes[0].node = text_of("g\033[2J");
    text = render(false);
    ck_assert_ptr_null(strchr(text, '\033'));
    ck_assert_ptr_nonnull(strstr(text, "g\\x1b[2J"));
    free(text);
}
END_TEST

START_TEST(witness_lag_is_unknown_unless_the_leader_answers)
{
    nodes[1].self = false;
    nodes[3].self = true;
    nodes[2].match_index = 0;
    (void)judge();
    ck_assert_str_eq(view.nodes[4].name, "omega");
    ck_assert(!view.nodes[4].behind_known);
    ck_assert_uint_eq(view.nodes[4].entries_behind, 0);
}
END_TEST

START_TEST(lag_is_unknown_until_a_node_has_answered_the_new_leader)
{
    nodes[2].match_index = 0;
    (void)judge();
    ck_assert_str_eq(view.nodes[4].name, "omega");
    ck_assert(!view.nodes[4].behind_known);
    ck_assert_uint_eq(view.nodes[4].entries_behind, 0);
    nodes[2].match_index = 1;
    (void)judge();
    ck_assert_uint_eq(view.nodes[4].entries_behind, 899);
}
END_TEST

START_TEST(json_has_what_the_text_has)
{
    json_t *object;
    json_t *node;

    lose("gamma");
    state.format = 1;
    for (unsigned i = 0; i < NODES; i++) {
        nodes[i].format = 2;
    }
    (void)judge();
    object = status_view_json(&view, &judged);
    ck_assert_ptr_nonnull(object);
    ck_assert_str_eq(json_string_value(json_object_get(object, "cluster")), "prod");
    ck_assert_str_eq(json_string_value(json_object_get(object, "health")), "degraded");
    ck_assert_int_eq(json_integer_value(json_object_get(object, "voters_alive")), 4);
    ck_assert_uint_eq(json_array_size(json_object_get(object, "nodes")), NODES);
    node = json_array_get(json_object_get(object, "nodes"), 3);
    ck_assert_str_eq(json_string_value(json_object_get(node, "node")), "gamma");
    ck_assert_str_eq(json_string_value(json_object_get(node, "state")), "unreachable");
    ck_assert(json_is_null(json_object_get(node, "round_trip_ms")));
    ck_assert_int_eq(json_integer_value(json_object_get(node, "format")), 2);
    ck_assert_int_eq(json_integer_value(json_object_get(object, "format")), 1);
    node = json_object_get(object, "format_waits_for");
    ck_assert_uint_eq(json_array_size(node), 1);
    ck_assert_str_eq(json_string_value(json_array_get(node, 0)), "gamma");
    node = json_array_get(json_object_get(object, "partitions"), 1);
    ck_assert_int_eq(json_integer_value(json_object_get(node, "keys")), 12);
    ck_assert_int_eq(json_integer_value(json_object_get(node, "objects")), 12);
    ck_assert_int_eq(json_integer_value(json_object_get(node, "key_count")), 7);
    json_decref(object);
}
END_TEST

START_TEST(more_nodes_and_partitions_than_there_can_be_are_left_out)
{
    static Quadhsm__ClusterNode *many[NODES_MAX + 1];
    static Quadhsm__PartitionInfo *parts[PARTITIONS_MAX + 1];

    for (unsigned i = 0; i < NODES_MAX + 1; i++) {
        many[i] = &nodes[0];
    }
    for (unsigned i = 0; i < PARTITIONS_MAX + 1; i++) {
        parts[i] = &partitions[0];
    }
    state.n_nodes = NODES_MAX + 1;
    state.nodes = many;
    state.n_partitions = PARTITIONS_MAX + 1;
    state.partitions = parts;
    (void)judge();
    ck_assert_uint_eq(view.node_count, NODES_MAX);
    ck_assert_uint_eq(view.partition_count, PARTITIONS_MAX);
}
END_TEST

START_TEST(sizes_are_readable)
{
    char text[32];

    status_view_size(0, text, sizeof(text));
    ck_assert_str_eq(text, "0 B");
    status_view_size(1023, text, sizeof(text));
    ck_assert_str_eq(text, "1023 B");
    status_view_size(1024, text, sizeof(text));
    ck_assert_str_eq(text, "1.0 KiB");
    status_view_size(UINT64_MAX, text, sizeof(text));
    ck_assert_str_eq(text, "16777216.0 TiB");
}
END_TEST

/* Add replicas in 20 further regions to the facts. Every second one is dead. */
static void grow(unsigned count)
{
    for (unsigned i = view.node_count; i < count; i++) {
        struct facts_node *node = &view.nodes[view.node_count++];
        bool runs = i % 2 == 0;

        *node = (struct facts_node){.kind = NODE_KIND_REPLICA,
                                    .standby = true,
                                    .connected = runs,
                                    .state = runs ? FACTS_READY : FACTS_UNREACHABLE,
                                    .round_trip_ms = runs ? 100.0 - i : -1,
                                    .revision = 4711};
        (void)snprintf(node->name, sizeof(node->name), "hsm-%02u", i);
        (void)snprintf(node->region, sizeof(node->region), "region-%02u", (i - NODES) / 3);
        (void)snprintf(node->version, sizeof(node->version), "%s", i == 8 ? "0.1.0" : "0.2.0");
    }
}

START_TEST(the_largest_cluster_fits_a_screen_while_half_of_it_is_down)
{
    static const char *const parts[] = {
        ("degraded: 4 of 5 voters, delta unreachable, 30 replicas do not answer, hsm-10 cut off, "
         "can lose 1 more; 28 of 59 replicas ready\n"),
        "\nversions: 0.2.0 on 58 nodes, 0.1.0 on hsm-08\n",
        "\nthe leader prefers east, west; repair replaces a voter after 10m\n",
        "hsm-37 and 13 more): for each, start quadhsmd there",
        "1 of 3  92.0 ms  +-0.00  11 behind  hsm-09 (unreachable), hsm-10 (cut off), hsm-08\n",
    };
    char *preferred[] = {text_of("east"), text_of("west")};
    char *text = NULL;
    size_t size = 0, lines = 0;
    struct output output = {.out = open_memstream(&text, &size)};

    state.preferred = preferred;
    state.n_preferred = 2;
    state.repair_after_s = 600;
    lose("delta");
    (void)judge();
    grow(NODES_MAX);
    view.nodes[10].connected = false;
    view.nodes[10].revision = 4700;
    verdict_judge(&view, &verdict_default_limits, &judged);
    status_view_print(&view, &judged, &output);
    ck_assert_int_eq(fclose(output.out), 0);
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        ck_assert_msg(strstr(text, parts[i]) != NULL, "missing: %s", parts[i]);
    }
    for (size_t i = 0; i < size; i++) {
        lines += text[i] == '\n';
    }
    ck_assert_uint_le(lines, 45);
    free(text);
}
END_TEST

START_TEST(a_witness_stays_with_the_other_nodes_of_its_region)
{
    nodes[2].region = text_of("east");
    (void)judge();
    ck_assert_str_eq(view.nodes[2].name, "omega");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("status_view");
    TCase *tcase = tcase_create("status_view");

    tcase_add_checked_fixture(tcase, make_quad, NULL);
    tcase_add_test(tcase, five_of_five_are_healthy_and_can_lose_two);
    tcase_add_test(tcase, a_disk_that_is_almost_full_is_no_health);
    tcase_add_test(tcase, lost_nodes_are_named_and_the_reserve_shrinks);
    tcase_add_test(tcase, three_lost_nodes_are_no_quorum_but_keys_are_usable);
    tcase_add_test(tcase, locked_node_degrades_but_votes);
    tcase_add_test(tcase, the_reserve_counts_voters_that_answer);
    tcase_add_test(tcase, a_node_that_only_its_peers_reach_is_not_counted_on);
    tcase_add_test(tcase, no_leader_is_told_apart_from_no_quorum);
    tcase_add_test(tcase, a_missing_gateway_is_a_warning_that_does_not_degrade);
    tcase_add_test(tcase, no_ready_node_is_said);
    tcase_add_test(tcase, single_node_can_lose_none);
    tcase_add_test(tcase, joining_node_is_not_counted_as_a_voter);
    tcase_add_test(tcase, a_clock_that_differs_is_named);
    tcase_add_test(tcase, nodes_that_hold_a_new_format_back_are_named);
    tcase_add_test(tcase, a_held_format_is_healthy_and_gets_a_notice_after_two_weeks);
    tcase_add_test(tcase, nodes_without_post_quantum_keys_are_named_if_others_have_them);
    tcase_add_test(tcase, text_groups_regions_with_the_witness_last);
    tcase_add_test(tcase, a_member_that_has_refused_a_ping_is_not_uninitialized);
    tcase_add_test(tcase, keys_that_are_on_their_way_do_not_seem_lost);
    tcase_add_test(tcase, text_has_escapes_with_colour_alone);
    tcase_add_test(tcase, the_conditions_of_nodes_are_shown_with_advice);
    tcase_add_test(tcase, a_node_that_the_leader_misses_is_no_health_with_released_nodes);
    tcase_add_test(tcase, own_answers_of_released_nodes_show_a_link_between_followers);
    tcase_add_test(tcase, a_frozen_node_is_told_from_a_dead_one);
    tcase_add_test(tcase, names_from_the_cluster_are_made_safe);
    tcase_add_test(tcase, witness_lag_is_unknown_unless_the_leader_answers);
    tcase_add_test(tcase, lag_is_unknown_until_a_node_has_answered_the_new_leader);
    tcase_add_test(tcase, the_headline_warns_of_the_first_certificate_that_ends);
    tcase_add_test(tcase, a_forwarded_port_does_not_make_the_cluster_look_broken);
    tcase_add_test(tcase, json_has_what_the_text_has);
    tcase_add_test(tcase, more_nodes_and_partitions_than_there_can_be_are_left_out);
    tcase_add_test(tcase, sizes_are_readable);
    tcase_add_test(tcase, the_largest_cluster_fits_a_screen_while_half_of_it_is_down);
    tcase_add_test(tcase, a_witness_stays_with_the_other_nodes_of_its_region);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
