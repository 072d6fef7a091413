/* Tests the content of the status page in each state, and that untrusted text is not markup. If
 * QH_PAGE_DIR is set, the pages are written there for inspection. */
#include "node/metrics/page.h"
#include "node/metrics/recent.h"
#include "node/metrics/show.h"

#include <stdlib.h>
#include <string.h>

#include "tests/unit/fixture/node_fixture.h"
#include "wire/kind.h"

#define STEPS 300u

static struct sample sample;
static struct trend trend;
static char *page;

static void put_node(uint64_t raft_id, const char *name, const char *region, enum node_kind kind)
{
    struct replica_peer_status *peer = &sample.status.peers[sample.status.peer_count];
    struct record_key key = record_key_node(raft_id);
    struct buffer value;
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = raft_id;
    node.name = (char *)(uintptr_t)name;
    node.region = (char *)(uintptr_t)region;
    wire_kind_set(&node.base, kind);
    ck_assert_int_eq(
        record_seal(fixture.keyring, &key, (struct bytes){NULL, 0}, &node.base, &value), QH_OK);
    (void)fixture_put_plain(&key, buffer_bytes(value));
    buffer_free(&value);
    peer->id = raft_id;
    peer->voter = node_kind_votes(kind);
    peer->standby = !peer->voter;
    peer->round_trip_us = (unsigned)raft_id * 430;
    (void)snprintf(peer->name, sizeof peer->name, "%s", name);
    sample.hears[sample.status.peer_count++] = true;
}

static void name_cluster(const char *name)
{
    struct record_key key = record_key_settings();
    ProtobufCMessage *message = NULL;
    struct store_record record;
    struct buffer value;
    char *before;

    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, &key, &qhrec__settings__descriptor,
                                 &message, &record),
                     QH_OK);
    before = ((Qhrec__Settings *)message)->cluster_name;
    ((Qhrec__Settings *)message)->cluster_name = (char *)(uintptr_t)name;
    ck_assert_int_eq(record_seal(fixture.keyring, &key, record.value, message, &value), QH_OK);
    ((Qhrec__Settings *)message)->cluster_name = before;
    (void)fixture_put_plain(&key, buffer_bytes(value));
    buffer_free(&value);
    wire_message_free(message);
}

/* Simulates a day with varying load, an hour of downtime, and some failures. */
static void live_through_hours(void)
{
    struct opcount_uses sums = {0};

    for (unsigned i = 0; i < STEPS; i++) {
        unsigned used = 20000 + 15000 * (i / 20 % 5) + 900 * (i * 7919 % 13);

        sums.used += used;
        sums.failed += i % 97 == 40;
        sums.durations.counts[2] += used;
        sums.durations.counts[6] += used / (i % 30 == 0 ? 5 : 60);
        trend_note(&trend, (uint64_t)(1000 + i + (i > 120 ? 60 : 0)) * TREND_STEP_MS, &sums);
    }
}

static void begin(void)
{
    fixture_begin();
    sample = (struct sample){.taken_ms = clock_monotonic_ms(), .member = true};
    sample.status.id = 1;
    sample.status.leader = 3;
    put_node(1, "alpha", "east", NODE_KIND_HSM);
    put_node(2, "beta", "east", NODE_KIND_HSM);
    put_node(3, "gamma", "west", NODE_KIND_HSM);
    put_node(4, "delta", "west", NODE_KIND_HSM);
    put_node(5, "omega", "north", NODE_KIND_WITNESS);
    name_cluster("payments");
    live_through_hours();
    recent_start();
    log_event(LOG_LEVEL_WARNING, LOG_EVENT_MEMBER_LOST, NULL, "a member was lost: peer=<b>");
}

static void end(void)
{
    free(page);
    fixture_end();
}

static void make(const char *name)
{
    const char *dir = getenv("QH_PAGE_DIR");
    char path[512], *base;
    size_t size;

    free(page);
    ck_assert_int_eq(page_make(&fixture.node, &sample, &trend, &base, &size), QH_OK);
    ck_assert_uint_eq(strlen(base), size);
    page = base;
    if (dir != NULL) {
        FILE *out;

        (void)snprintf(path, sizeof path, "%s/%s.html", dir, name);
        out = fopen(path, "w");
        ck_assert_ptr_nonnull(out);
        ck_assert_uint_eq(fwrite(base, 1, size, out), size);
        ck_assert_int_eq(fclose(out), 0);
    }
}

static void says(const char *text)
{
    ck_assert_msg(strstr(page, text) != NULL, "not on the page: %s\n%s", text, page);
}

static void does_not_say(const char *text)
{
    ck_assert_msg(strstr(page, text) == NULL, "on the page: %s\n%s", text, page);
}

START_TEST(a_healthy_cluster)
{
    make("healthy");
    says("<title>payments");
    says("Everything works</p>");
    says("<b>2 more</b> nodes can fail, and keys can still be changed");
    says("Without region <b>east</b>, keys can still be used and changed");
    says("<span class=\"tag good\">leader</span></td><td class=\"number\">1.3 ms");
    says("omega <small>witness</small>");
    says("<td class=\"warn\">&lt;b&gt; was lost</td>");
    says("6 hours ago");
    does_not_say("does not answer");
}
END_TEST

START_TEST(nodes_that_do_not_answer_are_named)
{
    sample.hears[3] = sample.hears[4] = false;
    make("reserve");
    says("Everything works, with less in reserve");
    says("<b>delta does not answer</b>: start quadhsmd there");
    says("If <b>one more</b> node fails, keys can be used but not changed");
    says("Without region <b>east</b>, keys can be used but not changed");
    sample.status.peers[1].space_few = true;
    make("full");
    says("The cluster needs an operator");
    says("disk almost full");
}
END_TEST

START_TEST(each_fact_is_said_once)
{
    sample.hears[3] = sample.hears[4] = false;
    make("once");
    says("<b>2 more</b> nodes can fail, and keys can still be used");
    does_not_say("Without region <b>north</b>");
    sample.status.peers[2] = sample.status.peers[4];
    sample.status.peer_count = 3;
    sample.status.leader = 1;
    sample.hears[2] = false;
    make("twice");
    says("If <b>one more</b> node fails, keys can be used but not changed");
    does_not_say("can fail, and keys can still be used");
}
END_TEST

START_TEST(gateways_are_shown_and_a_missing_one_needs_attention)
{
    sample.gateways = (struct facts_gateways){2, {{"east", .present = true}, {.name = "<new>"}}};
    make("gateways");
    says("Everything works</p>");
    says("east</th><td>seen now");
    says("&lt;new&gt;</th><td>never seen");
    sample.gateways.all[1] =
        (struct facts_gateway){"west", .missing = true, .seen_unix_s = 1800000000};
    make("gateway-missing");
    does_not_say("Everything works");
    says("gateway west is missing, last seen at 2027-01-15 08:00 UTC");
    says("<code>quadhsm client revoke west</code>");
}
END_TEST

START_TEST(the_backup_the_versions_and_the_timing_are_shown)
{
    struct replica_peer_status *peers = sample.status.peers;

    make("no-backup");
    says("There is <b>no backup</b> yet");
    sample.backup_unix_s = node_unix_ms(&fixture.node) / 1000 - 7200;
    peers[0].condition_known = peers[1].condition_known = true;
    peers[0].condition = peers[1].condition =
        (struct replica_condition){.timing = 1, .version = "1.2"};
    make("upkeep");
    says("The last backup is <b>2h");
    says("The nodes run version 1.2.");
    says("Everything works</p>");
    peers[1].condition = (struct replica_condition){.timing = 2, .version = "<i>"};
    peers[2].format = 11;
    make("differences");
    says("different versions: alpha 1.2, beta &lt;i&gt;, gamma (older)");
    says("differ in timing: region on alpha; cross-region on beta");
}
END_TEST

START_TEST(short_times_are_readable)
{
    sample.status.peers[1].round_trip_us = 30;
    memset(&trend, 0, sizeof trend);
    for (unsigned i = 0; i <= 14; i++) {
        trend_note(&trend, (uint64_t)(1000 + i) * TREND_STEP_MS, &(struct opcount_uses){.used = i});
    }
    make("young");
    says("&lt; 0.1 ms");
    says("viewBox=\"0 0 20 100\"");
    says("20 minutes ago");
}
END_TEST

START_TEST(without_a_leader_keys_can_still_be_used)
{
    sample.status.leader = 0;
    sample.hears[2] = sample.hears[3] = sample.hears[4] = false;
    make("minority");
    says("Keys can be used, but not changed");
    does_not_say("can still be changed");
}
END_TEST

START_TEST(a_lone_witness_promises_no_use_of_keys)
{
    sample.status.id = 5;
    sample.status.leader = 0;
    for (unsigned i = 0; i < 4; i++) {
        sample.hears[i] = false;
    }
    make("witness");
    says("No node that can use keys answers this one");
    does_not_say("eys can be used");
    does_not_say("one node</b> is left");
}
END_TEST

START_TEST(the_last_node_with_keys_is_not_promised_to_be_spare)
{
    sample.status.peers[1] = sample.status.peers[4];
    sample.status.peer_count = 3;
    sample.status.leader = 1;
    sample.hears[2] = false;
    sample.left_out = (struct condition_members){1, {2}};
    make("last");
    says("Only <b>one node</b> is left that can use keys. If it fails, no key can be used");
    does_not_say("node fails, keys can be used");
    says("beta is left out");
    says("region west (");
    does_not_say("delta does not answer");
}
END_TEST

START_TEST(the_conditions_of_members_are_named)
{
    struct replica_peer_status *peers = sample.status.peers;

    peers[1].condition_known = peers[2].condition_known = peers[3].condition_known = true;
    peers[1].condition.disk_wait_ms = 3000;
    peers[2].condition.unheard = (struct condition_members){1, {5}};
    peers[2].condition.unresolved = (struct condition_members){1, {5}};
    peers[3].condition = (struct replica_condition){
        .catching_up = true, .catch_up_percent = 12, .catch_up_left_s = 45};
    make("conditions");
    says("the disk of beta has stalled");
    says("the link between gamma and omega is cut");
    says("gamma cannot resolve the host name of omega");
    says("delta is catching up (12 %, about 45s left)");
    does_not_say("banner good");
}
END_TEST

/* Replace the page with the metrics of the verdict. */
static void make_metrics(void)
{
    struct promtext text;
    struct show show = {.node = &fixture.node, .sample = &sample, .text = &text};
    size_t size;

    free(page);
    promtext_init(&text);
    show_node(&show);
    show_cluster(&show);
    show_health(&show);
    promtext_add(&text, "", 1);
    ck_assert_int_eq(promtext_take(&text, &page, &size), QH_OK);
}

START_TEST(the_metrics_have_the_verdict_of_the_page)
{
    struct replica_peer_status *peers = sample.status.peers;

    make_metrics();
    says("quadhsm_health{health=\"healthy\"} 1\n");
    says("quadhsm_can_lose 2\n");
    does_not_say("quadhsm_finding{");
    sample.locked[1] = true;
    sample.hears[4] = false;
    peers[4].connected = true;
    peers[3].condition_known = true;
    peers[3].condition = (struct replica_condition){
        .catching_up = true, .catch_up_percent = 25, .catch_up_left_s = 45, .disk_wait_ms = 1500};
    make_metrics();
    says("quadhsm_health{health=\"healthy\"} 0\nquadhsm_health{health=\"degraded\"} 1\n");
    says("quadhsm_can_lose 0\n");
    says("quadhsm_finding{finding=\"locked\",member=\"beta\",peer=\"\"} 1\n");
    says("quadhsm_finding{finding=\"silent\",member=\"omega\",peer=\"\"} 1\n");
    says("quadhsm_member_disk_wait_seconds{member=\"delta\"} 1.5\n");
    says("quadhsm_member_catch_up_ratio{member=\"delta\"} 0.25\n");
    says("quadhsm_member_catch_up_left_seconds{member=\"delta\"} 45\n");
}
END_TEST

/* Fill the cluster with replicas in 20 further regions. */
static void grow(unsigned count)
{
    for (unsigned i = sample.status.peer_count; i < count; i++) {
        char name[32], region[32];

        (void)snprintf(region, sizeof region, "region-%02u", i % 20);
        (void)snprintf(name, sizeof name, "hsm-%02u", i);
        put_node(i + 1, name, region, NODE_KIND_REPLICA);
    }
}

START_TEST(a_large_cluster_has_a_row_for_the_replicas_of_each_region)
{
    grow(16);
    make("sixteen");
    says("hsm-15 <small>replica</small>");
    grow(17);
    make("seventeen");
    does_not_say("<small>replica</small>");
    grow(NODES_MAX);
    make("large");
    says("Everything works</p>");
    says("Without <b>any one</b> region, keys can still be used and changed");
    says("the leader prefers no region; repair is off");
    for (unsigned i = 3; i < NODES_MAX; i++) {
        sample.hears[i] = i % 6 > 3 || i % 7 < 2;
    }
    make("half");
    says("<b>delta does not answer</b>");
    says("replicas do not answer (hsm-06, hsm-09, ");
    says("Without region <b>east</b>, keys can be used but not changed");
    says("Without <b>any other</b> region");
    does_not_say("replica hsm-09");
}
END_TEST

START_TEST(a_replica_has_no_series_for_other_replicas)
{
    grow(7);
    sample.status.id = 6;
    sample.status.peers[6].unlinked = sample.status.peers[6].clock_known = true;
    sample.status.peers[6].condition_known = true;
    make_metrics();
    says("quadhsm_health{health=\"healthy\"} 1\n");
    says("role=\"replica\"} 1\n# HELP quadhsm_node_state"); /* It is configured as hsm. */
    does_not_say("hsm-06");
}
END_TEST

START_TEST(a_replica_without_voters_does_not_claim_to_be_the_last_node)
{
    grow(7);
    sample.status.id = 6;
    sample.status.leading = false;
    sample.status.leader = 0;
    sample.status.peers[6].unlinked = true;
    for (unsigned i = 0; i < 7; i++) {
        sample.hears[i] = i == 5;
    }
    make("alone");
    says("no voter tells how the other replicas are");
    does_not_say("one node</b> is left");
}
END_TEST

START_TEST(a_damaged_history_comes_first)
{
    sample.status.peers[0].history_damaged = true;
    make("damaged");
    says("The cluster needs an operator");
    says("alpha has a history that differs");
}
END_TEST

START_TEST(names_are_no_markup)
{
    name_cluster("<script>alert(\"1\")</script>");
    make("names");
    says("&lt;script&gt;alert(&quot;1&quot;)");
    does_not_say("<script");
}
END_TEST

START_TEST(a_locked_node_has_a_page_too)
{
    fixture_lock();
    make("locked");
    says("as node <b>alpha</b>");
    says("<th scope=\"row\">gamma</th>");
    says("<b>alpha is locked</b>: run <code>quadhsm node unlock</code> there");
    says("with less in reserve");
}
END_TEST

START_TEST(a_new_node_and_one_that_hangs_say_so)
{
    sample.member = false;
    sample.taken_ms = 0;
    make("new");
    says("belongs to no cluster yet");
    says("control thread hangs");
    does_not_say("<th scope");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("page");
    TCase *tcase = tcase_create("page");

    tcase_add_checked_fixture(tcase, begin, end);
    tcase_add_test(tcase, a_healthy_cluster);
    tcase_add_test(tcase, nodes_that_do_not_answer_are_named);
    tcase_add_test(tcase, each_fact_is_said_once);
    tcase_add_test(tcase, gateways_are_shown_and_a_missing_one_needs_attention);
    tcase_add_test(tcase, the_backup_the_versions_and_the_timing_are_shown);
    tcase_add_test(tcase, short_times_are_readable);
    tcase_add_test(tcase, without_a_leader_keys_can_still_be_used);
    tcase_add_test(tcase, a_lone_witness_promises_no_use_of_keys);
    tcase_add_test(tcase, the_last_node_with_keys_is_not_promised_to_be_spare);
    tcase_add_test(tcase, the_conditions_of_members_are_named);
    tcase_add_test(tcase, the_metrics_have_the_verdict_of_the_page);
    tcase_add_test(tcase, a_large_cluster_has_a_row_for_the_replicas_of_each_region);
    tcase_add_test(tcase, a_replica_has_no_series_for_other_replicas);
    tcase_add_test(tcase, a_replica_without_voters_does_not_claim_to_be_the_last_node);
    tcase_add_test(tcase, a_damaged_history_comes_first);
    tcase_add_test(tcase, names_are_no_markup);
    tcase_add_test(tcase, a_locked_node_has_a_page_too);
    tcase_add_test(tcase, a_new_node_and_one_that_hangs_say_so);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
