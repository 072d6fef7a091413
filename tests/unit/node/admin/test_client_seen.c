/* Tests when a node calls a gateway present or missing, and how often it writes that. */
#include "node/control/client_seen.h"

#include <stdio.h>

#include "base/clock.h"
#include "hsm/formats.h"
#include "node/control/client_times.h"
#include "proto/renewal.pb-c.h"
#include "tests/unit/fixture/admin_fixture.h"

#define DAY_S UINT64_C(86400)

enum { SELF = 1, OTHER = 2, GATEWAY = 10 };

static struct client_seen *seen;
static struct facts_gateways gateways;
static uint64_t now_ms, now_s;

static void put_gateway(uint8_t fill)
{
    uint8_t id[CLIENT_ID_SIZE], fingerprint[FINGERPRINT_SIZE], old[FINGERPRINT_SIZE] = {fill};
    struct record_key key;
    Qhrec__Client client;
    char name[16];

    memset(id, fill, sizeof id);
    memset(fingerprint, (uint8_t)~fill, sizeof fingerprint);
    (void)snprintf(name, sizeof name, "gw-%03u", fill);
    qhrec__client__init(&client);
    client.id = (ProtobufCBinaryData){sizeof id, id};
    client.fingerprint = (ProtobufCBinaryData){sizeof fingerprint, fingerprint};
    client.name = name;
    client.gateway = true;
    client.certificate_ends_unix_s = now_s + 800 * DAY_S;
    client.old_fingerprint = (ProtobufCBinaryData){sizeof old, old};
    client.old_ends_unix_s = now_s + 20 * DAY_S;
    key = record_key_client(id);
    fixture_put(&key, &client.base);
}

static void other_says(uint8_t fill, bool present, uint64_t unix_s)
{
    struct record_key key = record_key_seen(OTHER);
    uint8_t id[CLIENT_ID_SIZE];
    Quadhsm__SeenClient client, *list = &client;
    Quadhsm__SeenClients record;

    memset(id, fill, sizeof id);
    quadhsm__seen_client__init(&client);
    client.client = (ProtobufCBinaryData){sizeof id, id};
    client.unix_s = unix_s;
    client.present = present;
    quadhsm__seen_clients__init(&record);
    record.clients = &list;
    record.n_clients = 1;
    fixture_put(&key, &record.base);
}

static void setup(void)
{
    fixture_setup();
    fixture.status.id = SELF;
    fixture.answering[SELF] = fixture.answering[OTHER] = true;
    fixture_write_format(formats_current());
    now_s = node_unix_ms(&fixture.node) / 1000;
    put_gateway(GATEWAY);
    seen = fixture_add_job(&client_seen_job);
    now_ms = clock_monotonic_ms();
}

/* Let @count looks pass, with or without a request before each. Returns the number of writes. */
static uint64_t looks(unsigned count, bool asks)
{
    uint64_t revision = store_revision(fixture.store);
    uint8_t fingerprint[FINGERPRINT_SIZE];

    memset(fingerprint, (uint8_t)~GATEWAY, sizeof fingerprint);
    for (unsigned i = 0; i < count; i++) {
        if (asks) {
            ck_assert_ptr_nonnull(directory_client(view_directory(fixture.node.view), fingerprint));
        }
        now_ms += CLIENT_SEEN_LOOK_MS;
        job_tick_all(&fixture.control, now_ms);
        fixture_apply();
    }
    client_seen_gateways(&fixture.node, &gateways);
    return store_revision(fixture.store) - revision;
}

static void becomes_missing_after(unsigned count)
{
    (void)looks(count - 1, false);
    ck_assert(!gateways.all[0].missing);
    (void)looks(1, false);
    ck_assert(gateways.all[0].missing && !gateways.all[0].present);
}

START_TEST(a_gateway_costs_one_write_when_it_comes_and_one_when_it_goes)
{
    ck_assert_uint_eq(looks(50, false), 0);
    ck_assert_uint_eq(gateways.count, 1);
    ck_assert(!gateways.all[0].missing && !gateways.all[0].present);
    ck_assert_uint_eq(looks(CLIENT_SEEN_STEADY_LOOKS - 1, true), 0);
    ck_assert(gateways.all[0].present);
    ck_assert_uint_eq(looks(1, true), 1);
    ck_assert_uint_eq(looks(100, true), 0);
    ck_assert_uint_eq(looks(CLIENT_SEEN_HEARD_LOOKS - 1, false), 0);
    ck_assert_uint_eq(looks(1, false), 1);
    ck_assert_uint_eq(looks(CLIENT_SEEN_MISSING_LOOKS + 1, false), 0);
    ck_assert(gateways.all[0].missing && gateways.all[0].seen_unix_s != 0);
    (void)looks(1, true);
    ck_assert(!gateways.all[0].missing);
}
END_TEST

START_TEST(a_rare_ping_causes_no_write)
{
    for (unsigned i = 0; i < 5; i++) {
        ck_assert_uint_eq(looks(CLIENT_SEEN_STEADY_LOOKS - 1, true) + looks(20, false), 0);
    }
}
END_TEST

START_TEST(the_word_of_another_node_counts_while_that_node_works)
{
    other_says(GATEWAY, true, 1000);
    (void)looks(50, false);
    ck_assert(gateways.all[0].present);
    fixture.answering[OTHER] = false;
    becomes_missing_after(CLIENT_SEEN_MISSING_LOOKS);
    ck_assert_uint_eq(gateways.all[0].seen_unix_s, 1000);
}
END_TEST

START_TEST(a_first_request_elsewhere_and_a_restart_accuse_no_gateway)
{
    (void)looks(50, false);
    other_says(GATEWAY, false, 1000);
    becomes_missing_after(CLIENT_SEEN_MISSING_LOOKS + 1);
    memset(seen, 0, sizeof *seen);
    becomes_missing_after(CLIENT_SEEN_MISSING_LOOKS + 1);
}
END_TEST

START_TEST(a_restarted_node_takes_its_word_back)
{
    ck_assert_uint_eq(looks(10, true), 1);
    memset(seen, 0, sizeof *seen);
    client_seen_flush(&fixture.control);
    ck_assert_uint_eq(looks(CLIENT_SEEN_MISSING_LOOKS + 1, false), 1);
    ck_assert(gateways.all[0].missing);
}
END_TEST

START_TEST(no_gateway_becomes_missing_without_a_majority_or_beside_older_nodes)
{
    other_says(GATEWAY, false, 1000);
    if (_i == 0) {
        atomic_store(&fixture.node.has_leader, false);
    } else {
        fixture_write_format(11);
    }
    (void)looks(50, false);
    ck_assert(!gateways.all[0].missing);
    ck_assert_uint_eq(looks(50, true), 0);
    ck_assert(gateways.all[0].present);
}
END_TEST

START_TEST(a_full_list_has_the_missing_gateways)
{
    for (uint8_t i = 1; i < FACTS_GATEWAYS_MAX; i++) {
        put_gateway(GATEWAY + i);
    }
    (void)looks(1, false);
    ck_assert_uint_eq(gateways.count, FACTS_GATEWAYS_MAX);
    ck_assert_str_eq(gateways.all[FACTS_GATEWAYS_MAX - 1].name, "gw-073");
    put_gateway(200);
    other_says(200, false, 1000);
    becomes_missing_after(CLIENT_SEEN_MISSING_LOOKS + 1);
    ck_assert_uint_eq(gateways.count, FACTS_GATEWAYS_MAX);
    ck_assert_str_eq(gateways.all[0].name, "gw-200");
}
END_TEST

START_TEST(a_previous_certificate_ends_first_while_it_is_used)
{
    const uint8_t old[FINGERPRINT_SIZE] = {GATEWAY};
    const char *name;

    ck_assert_uint_eq(client_times_first_end(&fixture.node, NULL, &name), now_s + 800 * DAY_S);
    ck_assert_ptr_nonnull(directory_client(view_directory(fixture.node.view), old));
    client_seen_flush(&fixture.control);
    ck_assert_uint_eq(looks(1, false), 1);
    ck_assert_uint_eq(client_times_first_end(&fixture.node, NULL, &name), now_s + 20 * DAY_S);
    ck_assert_str_eq(name, "gw-010");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("client_seen");
    TCase *tcase = tcase_create("client_seen");

    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, a_gateway_costs_one_write_when_it_comes_and_one_when_it_goes);
    tcase_add_test(tcase, a_rare_ping_causes_no_write);
    tcase_add_test(tcase, the_word_of_another_node_counts_while_that_node_works);
    tcase_add_test(tcase, a_first_request_elsewhere_and_a_restart_accuse_no_gateway);
    tcase_add_test(tcase, a_restarted_node_takes_its_word_back);
    tcase_add_loop_test(tcase, no_gateway_becomes_missing_without_a_majority_or_beside_older_nodes,
                        0, 2);
    tcase_add_test(tcase, a_full_list_has_the_missing_gateways);
    tcase_add_test(tcase, a_previous_certificate_ends_first_while_it_is_used);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
