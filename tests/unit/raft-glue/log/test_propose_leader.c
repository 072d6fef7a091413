/* Tests which proposals become entries at the leader, and when. */
#include "tests/unit/fixture/propose_fixture.h"

START_TEST(a_leader_appends_at_once_and_gathers_while_the_disk_writes)
{
    lead(1, 0);
    ck_assert_int_eq(submit_put(1, "a", false, 0, 1000), QH_OK);
    ck_assert_uint_eq(world.entry_count, 1);
    ck_assert_int_eq(submit_put(2, "b", false, 0, 1000), QH_OK);
    ck_assert_int_eq(submit_put(3, "c", false, 0, 1000), QH_OK);
    ck_assert_uint_eq(world.entry_count, 1);
    propose_written(world.propose);
    ck_assert_uint_eq(world.entry_count, 2);
    ck_assert_uint_eq(propose_counters(world.propose)->appended_transactions, 3);
    apply_entry(0);
    ck_assert_uint_eq(world.callbacks, 1);
    apply_entry(1);
    ck_assert_uint_eq(world.callbacks, 3);
    ck_assert_uint_eq(store_revision(world.store), 3);
}
END_TEST

/* Submits again, as a busy client does. At shutdown the callback is notified and cannot submit any
 * more. */
static void submit_another(void *data, const struct propose_result *result)
{
    static uint8_t id_byte = 100;

    (void)data;
    ck_assert_int_eq(submit_put(id_byte++, "another", false, 0, 1000),
                     result->outcome == PROPOSE_FAILED ? QH_ECANCELED : QH_OK);
}

START_TEST(transactions_submitted_by_callbacks_travel_in_one_entry)
{
    lead(1, 0);
    for (uint8_t i = 1; i <= 3; i++) {
        struct buffer encoded = make_put(i, "a", false);

        ck_assert_int_eq(propose_submit(world.propose, buffer_bytes(encoded), WITHIN(1000), 0,
                                        submit_another, NULL),
                         QH_OK);
        buffer_free(&encoded);
    }
    propose_written(world.propose);
    ck_assert_uint_eq(world.entry_count, 2);
    propose_written(world.propose);
    apply_entry(1);
    ck_assert_uint_eq(world.entry_count, 3);
    ck_assert_uint_eq(propose_counters(world.propose)->appended_transactions, 5);
}
END_TEST

START_TEST(no_more_entries_than_the_limit_are_under_way)
{
    lead(1, 0);
    for (unsigned i = 0; i < PROPOSE_ENTRIES_MAX + 1; i++) {
        if (i == PROPOSE_ENTRIES_MAX) {
            ck_assert_uint_eq(world.entry_count, PROPOSE_ENTRIES_MAX);
            while (world.entry_count > 0) { /* room in this test's own list */
                free(world.entries[--world.entry_count]);
            }
        }
        ck_assert_int_eq(submit_put((uint8_t)i, "a", false, 0, 1000), QH_OK);
        propose_written(world.propose);
    }
    ck_assert_uint_eq(world.entry_count, 0);
    propose_entry_done(world.propose);
    propose_deliver(world.propose);
    ck_assert_uint_eq(world.entry_count, 1);
}
END_TEST

START_TEST(an_entry_that_libraft_refuses_stays_with_us)
{
    world.append_err = QH_ENOTLEADER;
    lead(1, 0);
    ck_assert_int_eq(submit_put(1, "a", false, 0, 1000), QH_OK);
    follow(LEADER, 2, 10);
    ck_assert_uint_eq(world.sent_count, 1);
}
END_TEST

START_TEST(lost_leadership_sends_what_was_in_the_log_and_in_the_queue_to_the_new_leader)
{
    lead(1, 0);
    ck_assert_int_eq(submit_put(1, "a", false, 0, 1000), QH_OK);
    ck_assert_int_eq(submit_put(2, "b", false, 0, 1000), QH_OK);
    follow(0, 2, 10);
    propose_entry_done(world.propose);
    ck_assert_uint_eq(world.sent_count, 0);
    follow(LEADER, 2, 20);
    ck_assert_uint_eq(world.sent_count, 2);
    apply_sent(0);
    apply_sent(1);
    ck_assert_uint_eq(world.callbacks, 2);
    ck_assert_uint_eq(store_revision(world.store), 2);
}
END_TEST

START_TEST(a_forwarded_transaction_is_appended_by_a_leader_and_rejected_by_others)
{
    struct buffer encoded = make_put(1, "a", false);

    propose_forwarded(world.propose, 3, buffer_bytes(encoded));
    ck_assert_uint_eq(world.rejected, 1);
    lead(1, 0);
    propose_forwarded(world.propose, 3, buffer_bytes(encoded));
    ck_assert_uint_eq(world.rejected, 1);
    ck_assert_uint_eq(world.entry_count, 1);
    propose_forwarded(world.propose, 3, text("rubbish"));
    ck_assert_uint_eq(world.entry_count, 1);
    buffer_free(&encoded);
}
END_TEST

START_TEST(a_large_copy_is_appended_only_after_the_first_has_failed)
{
    static const uint8_t id[ONCE_ID_SIZE] = {7}, value[6000];
    struct txn_builder builder;
    struct buffer encoded;

    txn_build_once(&builder, id, 0, text("done"));
    txn_build_put(&builder, text("a"), (struct bytes){value, sizeof value}, 0);
    ck_assert_int_eq(txn_build_end(&builder, &encoded), QH_OK);
    lead(1, 0);
    for (unsigned entries = 1; entries <= 2; entries++) {
        propose_forwarded(world.propose, 3, buffer_bytes(encoded));
        propose_written(world.propose);
        propose_forwarded(world.propose, 3, buffer_bytes(encoded));
        ck_assert_uint_eq(world.entry_count, entries);
        propose_entry_done(world.propose);
    }
    ck_assert_int_eq(store_apply(world.store, buffer_bytes(encoded)).status, STORE_APPLIED);
    propose_forwarded(world.propose, 3, buffer_bytes(encoded));
    ck_assert_uint_eq(world.entry_count + world.rejected, 2);
    buffer_free(&encoded);
}
END_TEST

START_TEST(a_peer_is_told_when_what_it_forwarded_is_committed)
{
    struct buffer encoded = make_put(1, "a", false);

    lead(1, 0);
    ck_assert_int_eq(submit_put(2, "own", false, 0, 1000), QH_OK);
    propose_forwarded(world.propose, 3, buffer_bytes(encoded));
    propose_written(world.propose);
    ck_assert_uint_eq(world.entry_count, 2);
    apply_entry(0);
    ck_assert_uint_eq(world.told, 0);
    apply_entry(1);
    ck_assert_uint_eq(world.told, 1);
    propose_deliver(world.propose);
    ck_assert_uint_eq(world.told, 1);
    buffer_free(&encoded);
}
END_TEST

START_TEST(a_leader_that_is_not_ready_keeps_what_arrives_until_it_is)
{
    struct propose_role role = {.leading = true, .term = 1};
    struct buffer encoded = make_put(1, "a", false);

    propose_role_changed(world.propose, role, 0);
    propose_forwarded(world.propose, 3, buffer_bytes(encoded));
    ck_assert_int_eq(submit_put(2, "b", false, 0, 1000), QH_OK);
    ck_assert_uint_eq(world.rejected, 0);
    ck_assert_uint_eq(world.entry_count, 0);
    lead(1, 10);
    ck_assert_uint_eq(world.entry_count, 1);
    ck_assert_uint_eq(propose_counters(world.propose)->appended_transactions, 2);
    propose_written(world.propose);
    propose_tick(world.propose, 20);
    ck_assert_uint_eq(world.entry_count, 1); /* and not once more */
    buffer_free(&encoded);
}
END_TEST

START_TEST(forwarded_transactions_that_wait_are_rejected_when_leadership_ends)
{
    struct buffer first = make_put(1, "a", false);
    struct buffer second = make_put(2, "b", false);

    lead(1, 0);
    propose_forwarded(world.propose, 3, buffer_bytes(first));
    propose_forwarded(world.propose, 3, buffer_bytes(second));
    follow(LEADER, 2, 10);
    ck_assert_uint_eq(world.rejected, 1);
    buffer_free(&first);
    buffer_free(&second);
}
END_TEST

static void forward_from(uint64_t peer)
{
    struct buffer transaction = make_put(9, "k", false);

    propose_forwarded(world.propose, peer, buffer_bytes(transaction));
    buffer_free(&transaction);
}

/* Stores and applies the only pending entry. */
static void finish_entry(void)
{
    ck_assert_uint_eq(world.entry_count, 1);
    world.entry_count = 0;
    free(world.entries[0]);
    propose_written(world.propose);
    propose_entry_done(world.propose);
    propose_deliver(world.propose);
}

/* A digest entry has an empty transaction here. */
static bool is_digest(unsigned i)
{
    return i < world.entry_count && world.entries[i]->size == entry_size(1, TXN_HEADER_SIZE);
}

START_TEST(a_leader_appends_a_digest_at_first_and_after_so_many_entries)
{
    world.digest_err = QH_OK;
    lead(1, 0);
    ck_assert(is_digest(0));
    finish_entry();
    for (unsigned i = 0; i < PROPOSE_DIGEST_ENTRIES; i++) {
        ck_assert_uint_eq(world.entry_count, 0);
        forward_from(3);
        ck_assert(!is_digest(0));
        finish_entry();
    }
    ck_assert(is_digest(0));
    finish_entry();
    ck_assert_uint_eq(world.entry_count, 0);
}
END_TEST

START_TEST(a_leader_appends_a_digest_when_nothing_is_on_its_way)
{
    world.digest_err = QH_OK;
    lead(1, 0);
    finish_entry();
    forward_from(3);
    propose_written(world.propose);
    propose_digest(world.propose);
    propose_deliver(world.propose);
    forward_from(3);
    ck_assert_uint_eq(world.entry_count, 1); /* the second one waits, too */
    apply_entry(0);
    ck_assert_uint_eq(world.entry_count, 2);
    ck_assert(is_digest(1));
    propose_written(world.propose);
    ck_assert_uint_eq(world.entry_count, 3);
    ck_assert(!is_digest(2));
}
END_TEST

START_TEST(empty_entries_do_not_wait_for_each_other_and_a_digest_follows_them)
{
    world.digest_err = QH_OK;
    lead(1, 0);
    finish_entry();
    propose_pad(world.propose, 3);
    propose_deliver(world.propose);
    for (unsigned i = 0; i < 3; i++) {
        ck_assert_uint_eq(world.entries[i]->size, entry_size(0, 0));
        propose_written(world.propose);
    }
    for (unsigned i = 0; i < 3; i++) {
        ck_assert_uint_eq(world.entry_count, 3);
        propose_entry_done(world.propose);
        propose_deliver(world.propose);
    }
    ck_assert_uint_eq(world.entry_count, 4);
    ck_assert(is_digest(3));
}
END_TEST

START_TEST(a_leader_that_cannot_digest_yet_appends_an_entry_without_a_transaction)
{
    world.digest_err = QH_EBUSY;
    lead(1, 0);
    ck_assert_uint_eq(world.entry_count, 1);
    ck_assert_uint_eq(world.entries[0]->size, entry_size(0, 0));
}
END_TEST

START_TEST(a_peer_without_the_key_has_nothing_to_propose)
{
    lead(1, 0);
    world.mute = 3;
    forward_from(3);
    ck_assert_uint_eq(world.entry_count, 0);
    ck_assert_uint_eq(world.rejected, 0);
    forward_from(4);
    ck_assert_uint_eq(world.entry_count, 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("propose_leader");
    TCase *tcase = tcase_create("propose_leader");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_leader_appends_at_once_and_gathers_while_the_disk_writes);
    tcase_add_test(tcase, transactions_submitted_by_callbacks_travel_in_one_entry);
    tcase_add_test(tcase, no_more_entries_than_the_limit_are_under_way);
    tcase_add_test(tcase, an_entry_that_libraft_refuses_stays_with_us);
    tcase_add_test(tcase,
                   lost_leadership_sends_what_was_in_the_log_and_in_the_queue_to_the_new_leader);
    tcase_add_test(tcase, a_forwarded_transaction_is_appended_by_a_leader_and_rejected_by_others);
    tcase_add_test(tcase, a_large_copy_is_appended_only_after_the_first_has_failed);
    tcase_add_test(tcase, a_peer_is_told_when_what_it_forwarded_is_committed);
    tcase_add_test(tcase, a_leader_that_is_not_ready_keeps_what_arrives_until_it_is);
    tcase_add_test(tcase, forwarded_transactions_that_wait_are_rejected_when_leadership_ends);
    tcase_add_test(tcase, a_leader_appends_a_digest_at_first_and_after_so_many_entries);
    tcase_add_test(tcase, a_leader_appends_a_digest_when_nothing_is_on_its_way);
    tcase_add_test(tcase, empty_entries_do_not_wait_for_each_other_and_a_digest_follows_them);
    tcase_add_test(tcase, a_leader_that_cannot_digest_yet_appends_an_entry_without_a_transaction);
    tcase_add_test(tcase, a_peer_without_the_key_has_nothing_to_propose);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
