/* Tests that each proposal is answered once, and that its transaction is applied at most once,
 * whatever happens to leaders, connections and copies. */
#include "tests/unit/fixture/propose_fixture.h"

START_TEST(a_follower_forwards_and_answers_when_its_own_replica_has_applied)
{
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "k", false, 0, 1000), QH_OK);
    ck_assert_uint_eq(world.sent_count, 1);
    ck_assert_uint_eq(world.sent[0]->to, LEADER);
    propose_tick(world.propose, 100);
    ck_assert_uint_eq(world.callbacks, 0);
    apply_sent(0);
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert_int_eq(world.last.outcome, PROPOSE_APPLIED);
    ck_assert_uint_eq(world.last.answer.revision, 1);
    ck_assert_uint_eq(propose_pending(world.propose), 0);
}
END_TEST

START_TEST(without_a_leader_it_waits_and_the_deadline_says_that_nothing_was_sent)
{
    ck_assert_int_eq(submit_put(1, "k", false, 0, 1000), QH_OK);
    propose_tick(world.propose, 999);
    ck_assert_uint_eq(world.callbacks, 0);
    propose_tick(world.propose, 1000);
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert_int_eq(world.last.outcome, PROPOSE_FAILED);
    ck_assert_int_eq(world.last.err, QH_ETIMEOUT);
}
END_TEST

START_TEST(after_sending_the_deadline_says_that_the_outcome_is_unknown)
{
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "k", false, 0, 1000), QH_OK);
    propose_tick(world.propose, 1000);
    ck_assert_int_eq(world.last.outcome, PROPOSE_FAILED);
    ck_assert_int_eq(world.last.err, QH_EUNKNOWN);
    apply_sent(0);
    ck_assert_uint_eq(world.callbacks, 1);
}
END_TEST

static bool is_this_world(const void *data)
{
    return data == &world;
}

static bool is_another_world(const void *data)
{
    return data != &world;
}

START_TEST(an_abandoned_proposal_fails_in_the_next_tick_as_at_its_deadline)
{
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "k", false, 0, 1000), QH_OK);
    propose_abandon(world.propose, on_result, is_another_world);
    propose_abandon(world.propose, NULL, is_this_world);
    propose_tick(world.propose, 10);
    propose_abandon(world.propose, on_result, is_this_world);
    ck_assert_uint_eq(world.callbacks, 0);
    propose_tick(world.propose, 20);
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert_int_eq(world.last.err, QH_EUNKNOWN);
}
END_TEST

START_TEST(a_far_leader_gets_more_time_before_a_second_copy)
{
    follow(LEADER, 1, 0);
    propose_set_resend(world.propose, 2200);
    ck_assert_int_eq(submit_put(1, "k", false, 0, 10000), QH_OK);
    propose_tick(world.propose, 2199);
    ck_assert_uint_eq(world.sent_count, 1);
    propose_tick(world.propose, 2200);
    ck_assert_uint_eq(world.sent_count, 2);
}
END_TEST

START_TEST(waiting_proposal_goes_to_the_leader_that_appears)
{
    ck_assert_int_eq(submit_put(1, "k", false, 0, 1000), QH_OK);
    ck_assert_uint_eq(world.sent_count, 0);
    follow(LEADER, 1, 10);
    ck_assert_uint_eq(world.sent_count, 1);
}
END_TEST

START_TEST(a_new_leader_gets_it_again_and_it_happens_once)
{
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "k", false, 0, 1000), QH_OK);
    follow(LEADER + 1, 2, 10);
    ck_assert_uint_eq(world.sent_count, 2);
    apply_sent(0);
    ck_assert_int_eq(world.last.outcome, PROPOSE_APPLIED);
    apply_sent(1);
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert_uint_eq(store_revision(world.store), 1);
}
END_TEST

START_TEST(silence_and_a_new_connection_make_it_send_again)
{
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "k", false, 0, 10000), QH_OK);
    propose_tick(world.propose, RESEND_MS - 1);
    ck_assert_uint_eq(world.sent_count, 1);
    propose_tick(world.propose, RESEND_MS);
    ck_assert_uint_eq(world.sent_count, 2);
    propose_peer_up(world.propose, LEADER + 1, RESEND_MS + 1);
    ck_assert_uint_eq(world.sent_count, 2);
    propose_peer_up(world.propose, LEADER, RESEND_MS + 1);
    ck_assert_uint_eq(world.sent_count, 3);
}
END_TEST

START_TEST(a_failed_send_is_tried_again_at_the_next_tick)
{
    world.forward_err = QH_ECONN;
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "k", false, 0, 10000), QH_OK);
    ck_assert_uint_eq(world.sent_count, 0);
    world.forward_err = QH_OK;
    propose_tick(world.propose, 20);
    ck_assert_uint_eq(world.sent_count, 1);
}
END_TEST

START_TEST(a_rejection_by_the_leader_is_tried_again_and_by_others_ignored)
{
    uint8_t id[ONCE_ID_SIZE];

    memset(id, 1, sizeof id);
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "k", false, 0, 10000), QH_OK);
    propose_rejected(world.propose, LEADER + 1, id);
    propose_tick(world.propose, 20);
    ck_assert_uint_eq(world.sent_count, 1);
    propose_rejected(world.propose, LEADER, id);
    propose_tick(world.propose, 40);
    ck_assert_uint_eq(world.sent_count, 2);
}
END_TEST

START_TEST(a_proposal_waits_longer_for_its_copy_while_the_log_moves)
{
    uint64_t due_ms = 4u * RESEND_MS;

    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "a", false, 0, 60000), QH_OK);
    ck_assert_int_eq(submit_put(2, "b", false, 0, 60000), QH_OK);
    propose_tick(world.propose, 1);
    for (uint64_t now_ms = RESEND_MS / 2; now_ms < due_ms; now_ms += RESEND_MS / 2) {
        apply_sent(0);
        propose_tick(world.propose, now_ms);
    }
    apply_sent(0);
    ck_assert_uint_eq(world.sent_count, 2);
    propose_tick(world.propose, due_ms);
    ck_assert_uint_eq(world.sent_count, 3);
}
END_TEST

START_TEST(a_request_that_was_done_is_a_duplicate_without_a_log_entry)
{
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "k", false, 0, 1000), QH_OK);
    apply_sent(0);
    ck_assert_int_eq(submit_put(1, "k", false, 10, 1000), QH_OK);
    ck_assert_uint_eq(world.sent_count, 1);
    ck_assert_uint_eq(world.callbacks, 1);
    propose_deliver(world.propose);
    ck_assert_uint_eq(world.callbacks, 2);
    ck_assert_int_eq(world.last.outcome, PROPOSE_DUPLICATE);
}
END_TEST

START_TEST(a_request_done_through_another_node_meanwhile_is_a_duplicate)
{
    struct buffer other = make_put(1, "k", false);

    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "k2", false, 0, 1000), QH_OK);
    (void)store_apply(world.store, buffer_bytes(other)); /* that node's copy; ours comes second */
    buffer_free(&other);
    apply_sent(0);
    ck_assert_int_eq(world.last.outcome, PROPOSE_DUPLICATE);
}
END_TEST

START_TEST(a_refusal_of_the_only_copy_is_final)
{
    struct buffer taken = make_put(9, "k", false);

    (void)store_apply(world.store, buffer_bytes(taken));
    buffer_free(&taken);
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "k", true, 0, 1000), QH_OK);
    apply_sent(0);
    ck_assert_int_eq(world.last.outcome, PROPOSE_REFUSED);
    ck_assert_uint_eq(world.last.answer.compare_index, 1);
    ck_assert(!world.last.fenced);
    ck_assert_uint_eq(world.sent_count, 1);
}
END_TEST

/* The second copy is still on its way when the first is refused, and its compare may hold by
 * the time it arrives. */
static void refuse_first_of_two(void)
{
    struct buffer taken = make_put(9, "k", false);

    (void)store_apply(world.store, buffer_bytes(taken));
    buffer_free(&taken);
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "k", true, 0, 10000), QH_OK);
    follow(LEADER + 1, 2, 10);
    ck_assert_uint_eq(world.sent_count, 2);
    apply_sent(0);
    ck_assert_uint_eq(world.callbacks, 0);
    ck_assert_uint_eq(world.sent_count, 3); /* the fence */
}

static void delete_key(const char *key)
{
    uint8_t id[ONCE_ID_SIZE] = {0xdd};
    struct txn_builder builder;
    struct buffer encoded;

    txn_build_plain(&builder, id, 0);
    txn_build_delete(&builder, text(key));
    ck_assert_int_eq(txn_build_end(&builder, &encoded), QH_OK);
    ck_assert_int_eq(store_apply(world.store, buffer_bytes(encoded)).status, STORE_APPLIED);
    buffer_free(&encoded);
}

START_TEST(a_refusal_with_another_copy_on_its_way_is_fenced)
{
    struct store_record record;

    refuse_first_of_two();
    apply_sent(2);
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert_int_eq(world.last.outcome, PROPOSE_REFUSED);
    ck_assert(world.last.fenced);
    delete_key("k"); /* now the stray copy's own compare would hold */
    apply_sent(1);
    ck_assert(!store_get(world.store, text("k"), &record));
}
END_TEST

START_TEST(a_copy_that_beats_the_fence_is_the_answer)
{
    struct store_record record;

    refuse_first_of_two();
    delete_key("k");
    apply_sent(1);
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert_int_eq(world.last.outcome, PROPOSE_DUPLICATE);
    apply_sent(2);
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert(store_get(world.store, text("k"), &record));
}
END_TEST

START_TEST(a_restored_snapshot_answers_what_it_contains)
{
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "a", false, 0, 1000), QH_OK);
    ck_assert_int_eq(submit_put(2, "b", false, 0, 1000), QH_OK);
    (void)store_apply(world.store, (struct bytes){world.sent[0]->bytes, world.sent[0]->size});
    propose_restored(world.propose);
    propose_deliver(world.propose);
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert_int_eq(world.last.outcome, PROPOSE_DUPLICATE);
    ck_assert_uint_eq(propose_pending(world.propose), 1);
}
END_TEST

START_TEST(only_transactions_that_happen_once_are_taken)
{
    uint8_t id[ONCE_ID_SIZE] = {1};
    struct txn_builder builder;
    struct buffer encoded;

    txn_build_plain(&builder, id, 5);
    txn_build_put(&builder, text("a"), text("v"), 0);
    ck_assert_int_eq(txn_build_end(&builder, &encoded), QH_OK);
    ck_assert_int_eq(
        propose_submit(world.propose, buffer_bytes(encoded), WITHIN(1), 0, on_result, &world),
        QH_EINVAL);
    buffer_free(&encoded);
    txn_build_once(&builder, id, 0, (struct bytes){0}); /* an empty answer is a fence */
    ck_assert_int_eq(txn_build_end(&builder, &encoded), QH_OK);
    ck_assert_int_eq(
        propose_submit(world.propose, buffer_bytes(encoded), WITHIN(1), 0, on_result, &world),
        QH_EINVAL);
    buffer_free(&encoded);
    ck_assert_int_eq(propose_submit(world.propose, text("x"), WITHIN(1), 0, on_result, &world),
                     QH_EINVAL);
}
END_TEST

START_TEST(an_id_that_is_pending_is_refused)
{
    ck_assert_int_eq(submit_put(1, "a", false, 0, 1000), QH_OK);
    ck_assert_int_eq(submit_put(1, "a", false, 0, 1000), QH_EEXIST);
    ck_assert_uint_eq(propose_pending(world.propose), 1);
}
END_TEST

static enum qh_err submit_numbered(unsigned number)
{
    uint8_t id[ONCE_ID_SIZE] = {0};
    struct txn_builder builder;
    struct buffer encoded;
    enum qh_err err;

    memcpy(id, &number, sizeof number);
    txn_build_once(&builder, id, 0, text("done"));
    ck_assert_int_eq(txn_build_end(&builder, &encoded), QH_OK);
    err = propose_submit(world.propose, buffer_bytes(encoded), WITHIN(1000), 0, on_result, &world);
    buffer_free(&encoded);
    return err;
}

START_TEST(the_limit_of_pending_proposals_holds)
{
    for (unsigned i = 0; i < PROPOSE_PENDING_MAX; i++) {
        ck_assert_int_eq(submit_numbered(i), QH_OK);
    }
    ck_assert_int_eq(submit_numbered(PROPOSE_PENDING_MAX), QH_EBUSY);
    propose_tick(world.propose, 1000);
    ck_assert_uint_eq(world.callbacks, PROPOSE_PENDING_MAX);
    ck_assert_int_eq(submit_numbered(PROPOSE_PENDING_MAX), QH_OK);
}
END_TEST

START_TEST(closing_answers_everybody)
{
    ck_assert_int_eq(submit_put(1, "a", false, 0, 1000), QH_OK);
    propose_free(world.propose);
    world.propose = NULL;
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert_int_eq(world.last.outcome, PROPOSE_FAILED);
    ck_assert_int_eq(world.last.err, QH_ECANCELED);
}
END_TEST

START_TEST(proposal_sent_before_closing_has_an_unknown_outcome)
{
    follow(LEADER, 1, 0);
    ck_assert_int_eq(submit_put(1, "a", false, 0, 1000), QH_OK);
    propose_deliver(world.propose);
    propose_free(world.propose);
    world.propose = NULL;
    ck_assert_uint_eq(world.callbacks, 1);
    ck_assert_int_eq(world.last.outcome, PROPOSE_FAILED);
    ck_assert_int_eq(world.last.err, QH_EUNKNOWN);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("propose");
    TCase *tcase = tcase_create("propose");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_follower_forwards_and_answers_when_its_own_replica_has_applied);
    tcase_add_test(tcase, without_a_leader_it_waits_and_the_deadline_says_that_nothing_was_sent);
    tcase_add_test(tcase, after_sending_the_deadline_says_that_the_outcome_is_unknown);
    tcase_add_test(tcase, an_abandoned_proposal_fails_in_the_next_tick_as_at_its_deadline);
    tcase_add_test(tcase, a_far_leader_gets_more_time_before_a_second_copy);
    tcase_add_test(tcase, waiting_proposal_goes_to_the_leader_that_appears);
    tcase_add_test(tcase, a_new_leader_gets_it_again_and_it_happens_once);
    tcase_add_test(tcase, silence_and_a_new_connection_make_it_send_again);
    tcase_add_test(tcase, a_failed_send_is_tried_again_at_the_next_tick);
    tcase_add_test(tcase, a_rejection_by_the_leader_is_tried_again_and_by_others_ignored);
    tcase_add_test(tcase, a_proposal_waits_longer_for_its_copy_while_the_log_moves);
    tcase_add_test(tcase, a_request_that_was_done_is_a_duplicate_without_a_log_entry);
    tcase_add_test(tcase, a_request_done_through_another_node_meanwhile_is_a_duplicate);
    tcase_add_test(tcase, a_refusal_of_the_only_copy_is_final);
    tcase_add_test(tcase, a_refusal_with_another_copy_on_its_way_is_fenced);
    tcase_add_test(tcase, a_copy_that_beats_the_fence_is_the_answer);
    tcase_add_test(tcase, a_restored_snapshot_answers_what_it_contains);
    tcase_add_test(tcase, only_transactions_that_happen_once_are_taken);
    tcase_add_test(tcase, an_id_that_is_pending_is_refused);
    tcase_add_test(tcase, the_limit_of_pending_proposals_holds);
    tcase_add_test(tcase, closing_answers_everybody);
    tcase_add_test(tcase, proposal_sent_before_closing_has_an_unknown_outcome);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
