/* Tests what a leader and a follower do with more transactions than their line carries. */
#include "raft-glue/log/admit.h"
#include "raft-glue/log/offer.h"
#include "tests/unit/fixture/propose_fixture.h"

#define OBJECT_SIZE 30000u /* Two of them fill the first window. */
#define BYTES_PER_MS 50u
#define PATIENT_MS 600000u
#define PEER 3u
#define IMPORT 0x11u /* the first byte of a partition's id */
#define SHOP 0x22u

static uint64_t now_ms;
static unsigned committed;
static uint8_t next_id;

static void setup_offers(void)
{
    setup();
    world.offers = true;
    now_ms = 10000;
    committed = 0;
    next_id = 1;
}

static struct buffer make_object(uint8_t id_byte, size_t size)
{
    static const uint8_t value[OBJECT_SIZE];
    uint8_t id[ONCE_ID_SIZE] = {id_byte};
    struct txn_builder builder;
    struct buffer encoded;

    txn_build_once(&builder, id, 0, text("done"));
    txn_build_put(&builder, (struct bytes){id, sizeof id}, (struct bytes){value, size}, 0);
    ck_assert_int_eq(txn_build_end(&builder, &encoded), QH_OK);
    return encoded;
}

static void submit(uint8_t id_byte, size_t size, struct propose_terms terms)
{
    struct buffer encoded = make_object(id_byte, size);

    ck_assert_int_eq(
        propose_submit(world.propose, buffer_bytes(encoded), &terms, now_ms, on_result, &world),
        QH_OK);
    buffer_free(&encoded);
    propose_written(world.propose);
    propose_deliver(world.propose);
}

static void import(unsigned count)
{
    while (count-- > 0) {
        submit(next_id++, OBJECT_SIZE,
               (struct propose_terms){.timeout_ms = PATIENT_MS, .partition = {IMPORT}});
    }
}

static void receive(uint64_t from, struct offer offer)
{
    static uint8_t message[OFFER_HEAD_SIZE + 2 * OBJECT_SIZE];
    struct bytes_writer writer;

    bytes_writer_init(&writer, message, sizeof message);
    offer_encode(&offer, &writer);
    propose_forwarded(world.propose, from, (struct bytes){message, writer.size});
    propose_deliver(world.propose);
}

/* The serial is the id. */
static void offer_key(uint8_t id_byte, uint32_t left_ms, uint8_t flags)
{
    struct buffer encoded = make_object(id_byte, 100);

    receive(PEER, (struct offer){.kind = OFFER_TRANSACTION,
                                 .flags = flags,
                                 .serial = id_byte,
                                 .time_ms = left_ms,
                                 .subject = {IMPORT},
                                 .transaction = buffer_bytes(encoded)});
    buffer_free(&encoded);
}

/* Returns the number of sent messages of @kind. The last one is in @last_sent. */
static struct offer last_sent;
static unsigned count_sent(enum offer_kind kind)
{
    unsigned count = 0;

    for (unsigned i = 0; i < world.sent_count; i++) {
        struct offer offer;

        if (offer_decode((struct bytes){world.sent[i]->bytes, world.sent[i]->size}, &offer) &&
            offer.kind == kind) {
            last_sent = offer;
            count++;
        }
    }
    return count;
}

static void pass(unsigned duration_ms)
{
    now_ms += duration_ms;
    propose_tick(world.propose, now_ms);
}

static void commit(unsigned count)
{
    for (; count > 0 && committed < world.entry_count; count--) {
        pass((unsigned)world.entries[committed]->size / BYTES_PER_MS);
        apply_entry(committed++);
        propose_written(world.propose);
    }
}

static bool is_stored(uint8_t id_byte)
{
    uint8_t id[ONCE_ID_SIZE] = {id_byte};
    struct store_record record;

    return store_get(world.store, (struct bytes){id, sizeof id}, &record);
}

/* Afterwards, objects for about six seconds wait. */
static void congest(void)
{
    world.digest_err = QH_OK;
    lead(1, now_ms);
    import(21);
    while (!is_stored(10)) {
        commit(1);
    }
    world.callbacks = 0;
    ck_assert(propose_load(world.propose).congested);
}

/* ---- the leader ---- */

START_TEST(a_late_change_is_refused_at_once_and_never_made)
{
    congest();
    submit(100, 100, (struct propose_terms){.timeout_ms = 3000, .partition = {IMPORT}});
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert_int_eq(world.last.err, QH_EBUSY);
    ck_assert_uint_gt(world.last.retry_after_ms, 3000);
    offer_key(101, 3000, 0);
    ck_assert_uint_eq(count_sent(OFFER_BUSY), 1);
    ck_assert(last_sent.serial == 101 && last_sent.subject[0] == 101);
    offer_key(102, 15000, 0);
    commit(30);
    ck_assert(!is_stored(100) && !is_stored(101) && is_stored(102));
    ck_assert_uint_eq(propose_counters(world.propose)->busy, 1);
}
END_TEST

START_TEST(urgent_changes_and_other_partitions_overtake_an_import)
{
    congest();
    submit(100, 100, (struct propose_terms){.timeout_ms = 3000, .partition = {SHOP}});
    offer_key(101, 3000, OFFER_URGENT);
    propose_written(world.propose);
    commit(4);
    ck_assert(is_stored(100) && is_stored(101));
    ck_assert_uint_eq(propose_load(world.propose).partition[0], IMPORT);
}
END_TEST

START_TEST(a_repeat_of_a_request_that_the_leader_has_is_not_refused)
{
    congest();
    offer_key(1, 1000, 0);  /* applied */
    offer_key(11, 1000, 0); /* in flight */
    offer_key(21, 1000, 0); /* waiting */
    offer_key(100, 1000, OFFER_REPEAT);
    receive(PEER, (struct offer){.kind = OFFER_WITHDRAW, .serial = 5, .subject = {11}});
    pass(1000);
    ck_assert_uint_eq(count_sent(OFFER_BUSY), 0);
    receive(PEER, (struct offer){.kind = OFFER_WITHDRAW, .serial = 5, .subject = {101}});
    ck_assert_uint_eq(count_sent(OFFER_BUSY), 1);
}
END_TEST

START_TEST(a_change_whose_caller_has_given_up_is_not_begun)
{
    atomic_bool gone = false;

    congest();
    submit(100, 100,
           (struct propose_terms){.timeout_ms = PATIENT_MS, .partition = {IMPORT}, .gone = &gone});
    offer_key(101, PATIENT_MS, 0);
    offer_key(102, 1000, OFFER_REPEAT);
    receive(PEER, (struct offer){.kind = OFFER_WITHDRAW, .serial = 101, .subject = {101}});
    atomic_store(&gone, true);
    pass(0);
    ck_assert_int_eq(world.last.err, QH_ECANCELED);
    commit(30);
    ck_assert(is_stored(21) && !is_stored(100) && !is_stored(101) && !is_stored(102));
}
END_TEST

START_TEST(without_a_majority_changes_wait_until_their_deadline)
{
    congest();
    pass(ADMIT_STALL_MS);
    ck_assert(!propose_load(world.propose).changes_held);
    submit(100, 100, (struct propose_terms){.timeout_ms = 1000, .partition = {IMPORT}});
    pass(999);
    ck_assert_uint_eq(world.callbacks, 0);
    pass(1);
    ck_assert_int_eq(world.last.err, QH_ETIMEOUT);
}
END_TEST

START_TEST(only_a_follower_that_makes_offers_hears_that_it_is_held)
{
    struct buffer encoded = make_object(100, 100);

    lead(1, now_ms);
    import(4);
    propose_forwarded(world.propose, PEER, buffer_bytes(encoded));
    pass(RESEND_MS);
    ck_assert_uint_eq(world.sent_count, 0);
    offer_key(101, PATIENT_MS, 0);
    pass(RESEND_MS);
    ck_assert_uint_eq(count_sent(OFFER_RECEIPT), 1);
    ck_assert_uint_eq(last_sent.flags, OFFER_HELD);
    commit(30);
    ck_assert(is_stored(100) && is_stored(101));
    buffer_free(&encoded);
}
END_TEST

/* ---- a follower ---- */

START_TEST(a_follower_keeps_room_on_its_connection_for_urgent_changes)
{
    follow(LEADER, 1, now_ms);
    import(4);
    ck_assert_uint_eq(count_sent(OFFER_TRANSACTION), 2);
    submit(100, 8000, (struct propose_terms){.timeout_ms = 5000, .urgent = true});
    ck_assert_uint_eq(count_sent(OFFER_TRANSACTION), 3);
    ck_assert(last_sent.flags == OFFER_URGENT && last_sent.time_ms == 5000);
    receive(LEADER, (struct offer){.kind = OFFER_RECEIPT, .serial = last_sent.serial});
    ck_assert_uint_eq(count_sent(OFFER_TRANSACTION), 5);
}
END_TEST

START_TEST(an_older_leader_gets_bare_transactions_at_once)
{
    world.offers = false;
    follow(LEADER, 1, now_ms);
    import(4);
    ck_assert_uint_eq(world.sent_count, 4);
    apply_sent(3);
    ck_assert_int_eq(world.last.outcome, PROPOSE_APPLIED);
}
END_TEST

static void refuse_last_offer(uint64_t from, uint64_t serial)
{
    receive(from,
            (struct offer){
                .kind = OFFER_BUSY, .serial = serial, .time_ms = 7, .subject = {next_id - 1}});
}

START_TEST(a_follower_believes_a_refusal_only_for_its_one_copy)
{
    follow(LEADER, 1, now_ms);
    import(1);
    follow(LEADER, 2, now_ms);
    ck_assert_uint_eq(count_sent(OFFER_TRANSACTION), 2);
    ck_assert_uint_eq(last_sent.flags, OFFER_REPEAT);
    refuse_last_offer(LEADER, last_sent.serial);
    import(1);
    ck_assert_uint_eq(count_sent(OFFER_TRANSACTION), 3);
    refuse_last_offer(LEADER, last_sent.serial - 1);
    refuse_last_offer(PEER, last_sent.serial);
    ck_assert_uint_eq(world.callbacks, 0);
    refuse_last_offer(LEADER, last_sent.serial);
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert(world.last.err == QH_EBUSY && world.last.retry_after_ms == 7);
}
END_TEST

START_TEST(a_follower_asks_the_leader_before_it_refuses_an_unsent_change)
{
    follow(LEADER, 1, now_ms);
    import(2);
    submit(next_id++, OBJECT_SIZE, (struct propose_terms){.timeout_ms = ADMIT_MARGIN_MS});
    pass(1);
    ck_assert_uint_eq(count_sent(OFFER_WITHDRAW), 1);
    ck_assert_uint_eq(world.callbacks, 0);
    refuse_last_offer(LEADER, last_sent.serial);
    ck_assert_int_eq(world.last.err, QH_EBUSY);
}
END_TEST

START_TEST(a_held_follower_sends_no_copy_and_withdraws_what_nobody_wants)
{
    atomic_bool gone = false;

    follow(LEADER, 1, now_ms);
    submit(1, 100, (struct propose_terms){.timeout_ms = PATIENT_MS, .gone = &gone});
    for (unsigned i = 0; i < 10; i++) {
        receive(LEADER, (struct offer){.kind = OFFER_RECEIPT, .flags = OFFER_HELD});
        pass(RESEND_MS);
    }
    ck_assert(propose_load(world.propose).changes_held);
    ck_assert_uint_eq(propose_counters(world.propose)->answered, 10);
    atomic_store(&gone, true);
    pass(1);
    ck_assert_uint_eq(count_sent(OFFER_TRANSACTION), 1);
    ck_assert_uint_eq(count_sent(OFFER_WITHDRAW), 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("propose_busy");
    TCase *tcase = tcase_create("propose_busy");

    tcase_add_checked_fixture(tcase, setup_offers, teardown);
    tcase_add_test(tcase, a_late_change_is_refused_at_once_and_never_made);
    tcase_add_test(tcase, urgent_changes_and_other_partitions_overtake_an_import);
    tcase_add_test(tcase, a_repeat_of_a_request_that_the_leader_has_is_not_refused);
    tcase_add_test(tcase, a_change_whose_caller_has_given_up_is_not_begun);
    tcase_add_test(tcase, without_a_majority_changes_wait_until_their_deadline);
    tcase_add_test(tcase, only_a_follower_that_makes_offers_hears_that_it_is_held);
    tcase_add_test(tcase, a_follower_keeps_room_on_its_connection_for_urgent_changes);
    tcase_add_test(tcase, an_older_leader_gets_bare_transactions_at_once);
    tcase_add_test(tcase, a_follower_believes_a_refusal_only_for_its_one_copy);
    tcase_add_test(tcase, a_follower_asks_the_leader_before_it_refuses_an_unsent_change);
    tcase_add_test(tcase, a_held_follower_sends_no_copy_and_withdraws_what_nobody_wants);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
