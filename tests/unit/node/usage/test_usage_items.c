/* Tests requests with many uses at the client port: their results, their events and their limits.
 */
#include <stdio.h>

#include "tests/unit/fixture/usage_fixture.h"

#define RSA_KEY 30
#define ITEMS_ROOM (USE_ITEMS_MAX + 1u)

static struct use use;
static struct {
    Quadhsm__UseMany message;
    Quadhsm__UseItem items[ITEMS_ROOM], *list[ITEMS_ROOM];
    char references[ITEMS_ROOM][16];
    Quadhsm__Use rsa;
    Quadhsm__ObjectRef rsa_ref;
    Quadhsm__Mechanism rsa_mechanism;
    uint8_t rsa_id[OBJECT_ID_SIZE];
} many;

/* All items sign with the P-256 key, and item N has the reference N. */
static void begin(void)
{
    fixture_begin();
    fixture_generate_ec(fixture_p256, sizeof fixture_p256, KEY);
    start();
    use_begin(&use);
    quadhsm__use_many__init(&many.message);
    for (unsigned i = 0; i < ITEMS_ROOM; i++) {
        size_t size = (size_t)snprintf(many.references[i], sizeof many.references[i], "%u", i);

        quadhsm__use_item__init(&many.items[i]);
        many.items[i].use = &use.use;
        many.items[i].reference = (ProtobufCBinaryData){size, (uint8_t *)many.references[i]};
        many.list[i] = &many.items[i];
    }
    many.message.items = many.list;
    use.request.op_case = QUADHSM__REQUEST__OP_USE_MANY;
    use.request.use_many = &many.message;
}

static void finish(void)
{
    fixture_hang_up(&use.client);
    forget();
    end();
}

/* Let every @step-th item sign with an RSA key, which a worker does. */
static void add_rsa(unsigned step)
{
    fixture_generate_rsa(2048, RSA_KEY);
    quadhsm__object_ref__init(&many.rsa_ref);
    quadhsm__mechanism__init(&many.rsa_mechanism);
    many.rsa_ref.id = hsm_id(many.rsa_id, sizeof many.rsa_id, RSA_KEY);
    many.rsa_mechanism.type = CKM_SHA256_RSA_PKCS;
    many.rsa = use.use;
    many.rsa.ref = &many.rsa_ref;
    many.rsa.mechanism = &many.rsa_mechanism;
    for (unsigned i = 0; i < ITEMS_ROOM; i += step) {
        many.items[i].use = &many.rsa;
    }
}

static void send_items(size_t count)
{
    many.message.n_items = count;
    use.request.id++;
    ck_assert(fixture_send(&use.client, &use.request));
}

/* Owns: quadhsm__response__free_unpacked(). */
static Quadhsm__Response *receive_results(size_t count)
{
    Quadhsm__Response *response = fixture_receive(&use.client);

    ck_assert_ptr_nonnull(response);
    ck_assert_int_eq(response->result_case, QUADHSM__RESPONSE__RESULT_USE_RESULTS);
    ck_assert_uint_eq(response->use_results->n_results, count);
    return response;
}

static void expect_all(size_t count, enum qh_err err)
{
    Quadhsm__Response *response = receive_results(count);

    for (size_t i = 0; i < count; i++) {
        ck_assert_uint_eq(response->use_results->results[i]->error, err);
        ck_assert((response->use_results->results[i]->output != NULL) == (err == QH_OK));
        ck_assert(err != QH_EBUSY || response->use_results->results[i]->retry_after_ms > 0);
    }
    quadhsm__response__free_unpacked(response, NULL);
}

static bool are_queued(void *count)
{
    return workers_queued(fixture.node.workers) == *(unsigned *)count;
}

START_TEST(each_item_has_its_result_and_its_event_before_the_answer)
{
    const unsigned count = 40;
    Quadhsm__Response *response;
    Quadhsm__Use broken = use.use;
    uint64_t seen = 0;

    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, true);
    add_rsa(4);
    broken.mechanism = NULL;
    many.items[count].use = &broken;
    send_items(count + 1);
    response = receive_results(count + 1);
    for (unsigned i = 0; i < count; i++) {
        const Quadhsm__UseResult *result = response->use_results->results[i];

        ck_assert_uint_eq(result->error, QH_OK);
        ck_assert_uint_eq(result->output->data.len, i % 4 == 0 ? 256 : 64);
    }
    ck_assert_uint_eq(response->use_results->results[count]->error, QH_EINVAL);
    ck_assert_str_ne(response->use_results->results[count]->detail, "");
    quadhsm__response__free_unpacked(response, NULL);
    ck_assert_uint_eq(read_after(0), count);
    for (unsigned i = 0; i < count; i++) {
        char text[16] = "";

        memcpy(text, events.list[i]->reference.data, events.list[i]->reference.len);
        seen |= UINT64_C(1) << strtoul(text, NULL, 10);
    }
    ck_assert_uint_eq(seen, (UINT64_C(1) << count) - 1);
}
END_TEST

START_TEST(results_that_cannot_be_recorded_are_withheld)
{
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, true);
    block();
    send_items(5);
    expect_all(5, QH_EUNRECORDED);
    unblock();
}
END_TEST

START_TEST(each_item_needs_the_login_and_its_refusal_is_recorded)
{
    use.request.ticket.len = 0;
    send_items(5);
    expect_all(5, QH_ENOLOGIN);
    ck_assert_uint_eq(read_after(0), 5);
}
END_TEST

START_TEST(a_request_has_1_to_256_items_and_each_has_a_use)
{
    many.message.n_items = 0;
    ck_assert_int_eq(sign(&use), QH_ELIMIT);
    many.message.n_items = USE_ITEMS_MAX + 1;
    ck_assert_int_eq(sign(&use), QH_ELIMIT);
    send_items(USE_ITEMS_MAX);
    expect_all(USE_ITEMS_MAX, QH_OK);
    many.items[7].use = NULL;
    ck_assert_int_eq(sign(&use), QH_EINVAL);
}
END_TEST

/* The items expire in the workers' queue, so the test computes none of them. The requests come one
 * by one, because they would otherwise expire in the service thread's queue. */
START_TEST(items_leave_half_of_the_queue_to_single_requests)
{
    unsigned queued = 0;

    add_rsa(1);
    fixture_block_worker();
    use.request.timeout_ms = 1;
    while (queued < BACKLOG_ITEMS_MAX) {
        send_items(USE_ITEMS_MAX);
        queued += USE_ITEMS_MAX;
        ck_assert(fixture_until(are_queued, &queued));
    }
    send_items(2);
    expect_all(2, QH_EBUSY);
    ck_assert(are_queued(&queued));
    use.request.op_case = QUADHSM__REQUEST__OP_USE;
    use.request.use = &many.rsa;
    ck_assert(fixture_send(&use.client, &use.request));
    queued++;
    ck_assert(fixture_until(are_queued, &queued));
    fixture_release_worker();
}
END_TEST

/* Sanitizers find what is freed too early, or never. */
START_TEST(items_end_after_their_connection_has_closed)
{
    unsigned queued = 4;

    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, false);
    add_rsa(2);
    fixture_block_worker();
    send_items(8);
    ck_assert(fixture_until(are_queued, &queued));
    fixture_hang_up(&use.client);
    fixture_release_worker();
    fixture_connect(&use.client, "app");
    send_items(8);
    expect_all(8, QH_OK);
    ck_assert_uint_ge(read_after(0), 12);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("usage_items");
    TCase *group = tcase_create("items");

    tcase_add_checked_fixture(group, begin, finish);
    tcase_set_timeout(group, 60);
    tcase_add_test(group, each_item_has_its_result_and_its_event_before_the_answer);
    tcase_add_test(group, results_that_cannot_be_recorded_are_withheld);
    tcase_add_test(group, each_item_needs_the_login_and_its_refusal_is_recorded);
    tcase_add_test(group, a_request_has_1_to_256_items_and_each_has_a_use);
    tcase_add_test(group, items_leave_half_of_the_queue_to_single_requests);
    tcase_add_test(group, items_end_after_their_connection_has_closed);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
