/* Tests changes that wait: at a follower that is behind, or for their turn. The linker replaces the
 * log and its barrier by the functions below, so a test decides when the node catches up and when a
 * proposal is applied. */
#include "node/change/change.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/os/thread.h"
#include "node/change/terms.h"
#include "node/change/turns.h"
#include "node/control/control_private.h"
#include "node/descriptors.h"
#include "tests/unit/fixture/hsm_fixture.h"
#include "tests/unit/fixture/job_fixture.h"

static struct node_config config = {.request_timeout_ms = 600000};
static struct control control;
static struct node node = {.descriptors = descriptors};
static struct store *store;
static const struct record_key victim = {.base = "z/victim", .size = 8};
static bool caught_up;
static unsigned successes, refusals;
static enum qh_err last_error;
static uint32_t congested_for_ms;

static struct {
    struct buffer transaction; /* empty: there is no proposal */
    propose_cb cb;
    void *data;
    struct propose_terms terms;
} proposal;

static bool alone;

/* ---- the log ---- */

__typeof__(replica_store) __wrap_replica_store;
__typeof__(replica_status) __wrap_replica_status;
__typeof__(replica_propose) __wrap_replica_propose;
__typeof__(replica_abandon) __wrap_replica_abandon;
bool __wrap_control_is_alone(const struct node *asker);
uint64_t __wrap_control_wait_paced_barrier(struct control *asker);
bool __wrap_control_wait_barrier_done(const struct control *asker, uint64_t number);

const struct store *__wrap_replica_store(const struct replica *replica)
{
    (void)replica;
    return store;
}

void __wrap_replica_status(const struct replica *replica, struct replica_status *ret_status)
{
    (void)replica;
    *ret_status = (struct replica_status){.leader = 2};
}

TEST_WRAPS(replica_own_status);
void __wrap_replica_own_status(const struct replica *replica, struct replica_status *ret_status)
{
    __wrap_replica_status(replica, ret_status);
    ret_status->peer_count = 0;
}

/* Only copies of one request are proposed at the same time in these tests. */
enum qh_err __wrap_replica_propose(struct replica *replica, struct bytes transaction,
                                   const struct propose_terms *terms, propose_cb cb, void *data)
{
    uint8_t *copy;

    (void)replica;
    if (proposal.transaction.size > 0) {
        return QH_EEXIST;
    }
    copy = malloc(transaction.size);
    ck_assert_ptr_nonnull(copy);
    proposal.transaction.base = memcpy(copy, transaction.base, transaction.size);
    proposal.transaction.size = transaction.size;
    proposal.terms = *terms;
    proposal.cb = cb;
    proposal.data = data;
    return QH_OK;
}

void __wrap_replica_abandon(struct replica *replica, propose_cb cb, bool (*which)(const void *data))
{
    const struct propose_result result = {.outcome = PROPOSE_FAILED, .err = QH_EUNKNOWN};

    (void)replica;
    if (proposal.transaction.size > 0 && proposal.cb == cb && which(proposal.data)) {
        buffer_free(&proposal.transaction);
        cb(proposal.data, &result);
    }
}

bool __wrap_control_is_alone(const struct node *asker)
{
    (void)asker;
    return alone;
}

uint64_t __wrap_control_wait_paced_barrier(struct control *asker)
{
    (void)asker;
    return 1;
}

bool __wrap_control_wait_barrier_done(const struct control *asker, uint64_t number)
{
    (void)asker;
    (void)number;
    return caught_up;
}

static void apply_proposal(void)
{
    struct propose_result result = {.outcome = PROPOSE_APPLIED};

    ck_assert_uint_gt(proposal.transaction.size, 0);
    result.answer = store_apply(store, buffer_bytes(proposal.transaction));
    ck_assert_int_eq(result.answer.status, STORE_APPLIED);
    buffer_free(&proposal.transaction);
    proposal.cb(proposal.data, &result);
}

/* ---- a request that removes a record ---- */

static enum qh_err build_removal(struct request *request, const struct store *now,
                                 struct change_list *list, const char **ret_detail)
{
    struct store_record record;

    (void)request;
    (void)ret_detail;
    if (!store_get(now, record_key_bytes(&victim), &record)) {
        return QH_ENOTFOUND;
    }
    change_delete(list, record_key_bytes(&victim));
    return QH_OK;
}

static void deliver(struct request *request)
{
    last_error = (enum qh_err)request->response->error;
    congested_for_ms = request->response->congested ? request->response->retry_after_ms : 0;
    successes += request->response->error == QH_OK;
    refusals += request->response->error != QH_OK;
    request_free(request);
}

static struct caller caller = {
    .node = &node, .resume = request_resume_on_control, .deliver = deliver};

static struct request *new_request(struct bytes id)
{
    Quadhsm__Request *message = wire_zalloc(sizeof *message);
    struct request *request;

    quadhsm__request__init(message);
    message->request_id = wire_bytes(id);
    message->op_case = QUADHSM__REQUEST__OP_DESTROY;
    message->destroy = wire_zalloc(sizeof *message->destroy);
    quadhsm__destroy__init(message->destroy);
    request = request_new(&caller, message);
    ck_assert_ptr_nonnull(request);
    return request;
}

static void send_copy(void)
{
    change_run(new_request(hsm_text("the same request")), build_removal);
}

/* ---- requests that take turns ---- */

static unsigned builds;
static uint64_t last_built;

static enum qh_err build_use(struct request *request, const struct store *now,
                             struct change_list *list, const char **ret_detail)
{
    (void)now;
    (void)ret_detail;
    builds++;
    last_built = request->message->id;
    change_delete(list, record_key_bytes(&victim));
    return QH_OK;
}

static void agree(struct request *request)
{
    request_answer(request, QH_OK, NULL);
}

static struct request *new_use(uint64_t number)
{
    uint8_t id[ONCE_ID_SIZE] = {0};
    struct request *request;

    memcpy(id, &number, sizeof number);
    request = new_request((struct bytes){id, sizeof id});
    request->message->id = number;
    return request;
}

/* The request is valid until it is answered. */
static struct request *send_use(uint64_t number)
{
    static const uint8_t key[OBJECT_ID_SIZE] = {1};
    struct request *request = new_use(number);

    change_run_before(request, key, build_use, agree);
    return request;
}

static void end_proposal(struct propose_result result)
{
    ck_assert_uint_gt(proposal.transaction.size, 0);
    buffer_free(&proposal.transaction);
    proposal.cb(proposal.data, &result);
}

static void tick(void)
{
    job_tick_all(&control, clock_monotonic_ms());
}

static bool run_now(struct request *request, enum request_place place)
{
    (void)place;
    request->run(request);
    return true;
}

static void setup(void)
{
    log_set_level(LOG_LEVEL_ERROR);
    store = hsm_store();
    control.node = &node;
    control.state = CONTROL_STARTED;
    control.keyring = hsm_keyring(1);
    control.replica = (struct replica *)(void *)&proposal; /* only the functions above get it */
    ck_assert_int_eq(job_add(&control, &change_job), QH_OK);
    node.config = &config;
    node.control = &control;
    node.post[REQUEST_CONTROL] = run_now;
    ck_assert_int_eq(view_new(&node.view), QH_OK);
    ck_assert_int_eq(view_load(node.view, control.keyring, store), QH_OK);
}

static void teardown(void)
{
    free_jobs(&control);
    view_free(node.view);
    keyring_free(control.keyring);
    store_free(store);
}

START_TEST(a_refusal_waits_until_the_node_has_caught_up)
{
    send_copy();
    tick();
    ck_assert_uint_eq(refusals, 0);
    caught_up = true;
    tick();
    ck_assert_uint_eq(refusals, 1);
}
END_TEST

static enum qh_err build_unlock(struct request *request, const struct store *now,
                                struct change_list *list, const char **ret_detail)
{
    (void)build_removal(request, now, list, ret_detail);
    return QH_OK;
}

/* The node may lack the record that the change has to remove. */
START_TEST(a_success_without_writes_waits_until_the_node_has_caught_up)
{
    change_run(new_use(1), build_unlock);
    tick();
    ck_assert_uint_eq(successes, 0);
    if (_i == 1) {
        hsm_put_value(store, &victim, hsm_text("value"));
    }
    alone = _i == 2;
    caught_up = !alone;
    tick();
    if (_i == 1) {
        apply_proposal();
    }
    ck_assert_uint_eq(successes + refusals, 1);
    ck_assert_int_eq(last_error, alone ? QH_ENOQUORUM : QH_OK);
}
END_TEST

static enum qh_err build_proposal(struct request *request, const struct store *now,
                                  struct change_list *list, const char **ret_detail)
{
    request->response->error = QH_EAPPROVAL;
    return build_use(request, now, list, ret_detail);
}

/* The officers may have signed the approval that this node does not have yet. */
START_TEST(no_approval_is_proposed_until_the_node_has_caught_up)
{
    change_run(new_use(1), build_proposal);
    tick();
    ck_assert_uint_eq(proposal.transaction.size, 0);
    caught_up = true;
    tick();
    apply_proposal();
    ck_assert_int_eq(last_error, QH_EAPPROVAL);
}
END_TEST

START_TEST(a_node_that_cannot_catch_up_does_not_give_its_refusal)
{
    send_copy();
    alone = true;
    tick();
    ck_assert_uint_eq(refusals, 1);
    ck_assert_int_eq(last_error, QH_ENOQUORUM);
}
END_TEST

/* A client can ask another node. A command at the control socket cannot, so its change waits. */
START_TEST(a_node_that_is_alone_gives_up_the_changes_of_clients)
{
    caller.principal.origin = _i == 0 ? REQUEST_FROM_CLIENT : REQUEST_FROM_CONTROL;
    hsm_put_value(store, &victim, hsm_text("value"));
    send_copy();
    tick();
    ck_assert_uint_eq(refusals, 0);
    alone = true;
    tick();
    ck_assert_uint_eq(refusals, _i == 0);
    if (_i == 1) {
        apply_proposal();
        ck_assert_uint_eq(successes, 1);
    }
}
END_TEST

START_TEST(two_copies_that_waited_for_the_node_are_both_answered)
{
    send_copy();
    send_copy();
    hsm_put_value(store, &victim, hsm_text("value"));
    caught_up = true;
    tick();
    apply_proposal();
    tick();
    ck_assert_uint_eq(successes, 2);
    ck_assert_uint_eq(refusals, 0);
}
END_TEST

START_TEST(a_copy_that_waited_gets_the_answer_of_the_copy_that_was_applied)
{
    send_copy();
    hsm_put_value(store, &victim, hsm_text("value"));
    send_copy();
    apply_proposal();
    caught_up = true;
    tick();
    ck_assert_uint_eq(successes, 2);
    ck_assert_uint_eq(refusals, 0);
}
END_TEST

/* Results arrive after a whole batch, in which the copy of another node may follow the own one. */
START_TEST(a_refused_copy_gets_the_answer_of_a_copy_that_was_applied_after_it)
{
    send_copy();
    hsm_put_value(store, &victim, hsm_text("value"));
    caught_up = true;
    tick();
    ck_assert_int_eq(store_apply(store, buffer_bytes(proposal.transaction)).status, STORE_APPLIED);
    end_proposal((struct propose_result){.outcome = PROPOSE_REFUSED});
    ck_assert_uint_eq(refusals, 0);
    ck_assert_uint_eq(successes, 1);
}
END_TEST

/* The node cannot catch up, so its refusal might be wrong. */
START_TEST(a_withdrawn_node_sends_waiting_and_new_changes_away)
{
    send_copy();
    atomic_store(&node.withdrawn, true);
    tick();
    ck_assert_uint_eq(refusals, 1);
    ck_assert_int_eq(last_error, QH_EBUSY);
    hsm_put_value(store, &victim, hsm_text("value"));
    send_copy();
    ck_assert_uint_eq(refusals, 2);
    ck_assert_int_eq(last_error, QH_EBUSY);
    ck_assert_uint_eq(proposal.transaction.size, 0);
}
END_TEST

START_TEST(a_withdrawn_node_says_that_a_proposed_change_may_still_happen)
{
    hsm_put_value(store, &victim, hsm_text("value"));
    send_copy();
    send_copy();
    atomic_store(&node.withdrawn, true);
    end_proposal((struct propose_result){.outcome = PROPOSE_FAILED, .err = QH_EUNKNOWN});
    ck_assert_int_eq(last_error, QH_EUNKNOWN);
    tick();
    ck_assert_uint_eq(refusals, 2);
    ck_assert_int_eq(last_error, QH_EUNKNOWN);
}
END_TEST

START_TEST(uses_of_one_key_are_built_once_and_in_order)
{
    for (unsigned i = 0; i <= TURNS_WAITING_MAX; i++) {
        send_use(i);
    }
    ck_assert_uint_eq(refusals, 0);
    send_use(TURNS_WAITING_MAX + 1);
    ck_assert_int_eq(last_error, QH_EBUSY);
    tick();
    for (unsigned i = 0; i <= TURNS_WAITING_MAX; i++) {
        ck_assert_uint_eq(last_built, i);
        ck_assert_uint_eq(builds, i + 1);
        apply_proposal();
    }
    ck_assert_uint_eq(successes, TURNS_WAITING_MAX + 1);
    ck_assert_uint_eq(refusals, 1);
}
END_TEST

START_TEST(a_use_of_another_key_does_not_wait)
{
    static const uint8_t other[OBJECT_ID_SIZE] = {2};

    send_use(1);
    change_run_before(new_use(2), other, build_use, agree);
    ck_assert_uint_eq(last_built, 2);
    apply_proposal();
    tick();
    apply_proposal();
    ck_assert_uint_eq(successes, 2);
}
END_TEST

START_TEST(a_use_that_loses_against_other_nodes_keeps_its_turn)
{
    send_use(1);
    send_use(2);
    for (unsigned i = 0; i < 2 * CHANGE_CONTENDED_ATTEMPTS_MAX; i++) {
        end_proposal((struct propose_result){.outcome = PROPOSE_REFUSED});
        ck_assert_uint_eq(last_built, 1);
    }
    apply_proposal();
    apply_proposal();
    ck_assert_uint_eq(successes, 2);
}
END_TEST

START_TEST(a_waiting_copy_spends_no_second_use)
{
    send_use(1);
    send_use(2);
    send_use(1);
    apply_proposal();
    tick();
    ck_assert_uint_eq(successes, 2);
    apply_proposal();
    ck_assert_uint_eq(builds, 2);
}
END_TEST

START_TEST(no_use_is_spent_for_a_client_that_is_gone)
{
    send_use(1);
    send_use(2);
    atomic_store(&caller.gone, true);
    apply_proposal();
    ck_assert_uint_eq(builds, 1);
    ck_assert_int_eq(last_error, QH_ECANCELED);
}
END_TEST

/* The first round has waited for half of its time, and the second would not outlast two commits. */
START_TEST(no_use_is_spent_without_time_for_its_commit)
{
    struct request *hurried;

    send_use(1);
    send_use(2);
    hurried = send_use(3);
    if (_i == 0) {
        hurried->deadline_ms = hurried->began_ns / 1000000u + 600;
        thread_sleep_us(301000);
        tick();
        ck_assert_int_eq(last_error, QH_EBUSY);
        apply_proposal();
    } else {
        thread_sleep_us(300000);
        apply_proposal();
        hurried->deadline_ms = clock_monotonic_ms() + 500;
        tick();
        ck_assert_int_eq(last_error, QH_EBUSY);
    }
    apply_proposal();
    ck_assert_uint_eq(builds, 2);
}
END_TEST

START_TEST(a_node_that_cannot_commit_sends_waiting_uses_away)
{
    static const enum qh_err errors[] = {QH_ENOQUORUM, QH_EBUSY, QH_EBUSY};

    caller.principal.origin = REQUEST_FROM_CONTROL; /* so the first use is not given up */
    send_use(1);
    send_use(2);
    alone = _i == 0;
    atomic_store(&node.withdrawn, _i == 1);
    if (_i == 2) {
        control.state = CONTROL_STOPPING;
        job_stop_all(&control);
    } else {
        tick();
    }
    ck_assert_uint_eq(refusals, 1);
    ck_assert_int_eq(last_error, errors[_i]);
    apply_proposal();
    ck_assert_uint_eq(builds, 1);
}
END_TEST

START_TEST(removals_and_wrong_pins_are_urgent_and_busy_names_the_wait)
{
    struct request *request = new_use(1);

    if (_i > 0) {
        wire_message_free(&request->message->destroy->base);
        request->message->create = wire_message_new(&quadhsm__create_object__descriptor);
        request->message->op_case = QUADHSM__REQUEST__OP_CREATE;
        request->wrong_pin = _i == 2;
    }
    change_run(request, build_use);
    ck_assert(proposal.terms.urgent == (_i != 1));
    ck_assert_ptr_eq(proposal.terms.gone, _i == 1 ? &caller.gone : NULL);
    end_proposal(
        (struct propose_result){.outcome = PROPOSE_FAILED, .err = QH_EBUSY, .retry_after_ms = 9});
    ck_assert_int_eq(last_error, QH_EBUSY);
    ck_assert_uint_eq(congested_for_ms, 9);
}
END_TEST

/* ---- places for urgent changes ---- */

static struct request *new_login(uint64_t number)
{
    struct request *request = new_use(number);

    wire_message_free(&request->message->destroy->base);
    request->message->login = wire_message_new(&quadhsm__login__descriptor);
    request->message->op_case = QUADHSM__REQUEST__OP_LOGIN;
    return request;
}

START_TEST(a_flood_of_logins_loses_its_urgency_but_wrong_pins_and_removals_do_not)
{
    struct terms_place taken[TERMS_PLACES_MAX + 1] = {0}, place = {0};
    struct request *login = new_login(1), *removal = new_use(2), *stranger = new_login(3);
    struct terms_places places = {0};

    for (unsigned i = 0; i <= TERMS_PLACES_MAX; i++) {
        ck_assert(terms_begin(&places, &taken[i], login, 1).urgent == (i < TERMS_PLACES_MAX));
    }
    ck_assert(terms_begin(&places, &place, removal, 1).urgent);
    login->response->error = QH_EAPPROVAL;
    ck_assert(!terms_begin(&places, &place, login, 1).urgent);
    login->response->error = QH_EPIN;
    ck_assert(terms_begin(&places, &place, login, 1).urgent);
    ck_assert_ptr_null(terms_begin(&places, &place, login, 1).gone);
    login->response->error = QH_OK;
    stranger->client[0] = 1;
    ck_assert(terms_begin(&places, &place, stranger, 1).urgent);
    terms_end(&taken[0]);
    ck_assert(terms_begin(&places, &taken[0], login, 1).urgent);
    request_free(login);
    request_free(removal);
    request_free(stranger);
}
END_TEST

START_TEST(a_login_gives_its_place_back_when_its_proposal_ends_or_fails)
{
    for (unsigned i = 0; i <= TERMS_PLACES_MAX; i++) {
        change_run(new_login(i), build_use);
        ck_assert(proposal.terms.urgent);
        change_run(new_login(i), build_use); /* the log does not take this copy */
        end_proposal((struct propose_result){.outcome = PROPOSE_FAILED, .err = QH_EBUSY});
        tick();
        ck_assert(proposal.terms.urgent);
        end_proposal((struct propose_result){.outcome = PROPOSE_FAILED, .err = QH_EBUSY});
    }
    ck_assert_uint_eq(refusals, 2 * (TERMS_PLACES_MAX + 1));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("change");
    TCase *tcase = tcase_create("change");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_node_that_cannot_catch_up_does_not_give_its_refusal);
    tcase_add_test(tcase, a_refusal_waits_until_the_node_has_caught_up);
    tcase_add_loop_test(tcase, a_success_without_writes_waits_until_the_node_has_caught_up, 0, 3);
    tcase_add_test(tcase, no_approval_is_proposed_until_the_node_has_caught_up);
    tcase_add_loop_test(tcase, a_node_that_is_alone_gives_up_the_changes_of_clients, 0, 2);
    tcase_add_test(tcase, two_copies_that_waited_for_the_node_are_both_answered);
    tcase_add_test(tcase, a_copy_that_waited_gets_the_answer_of_the_copy_that_was_applied);
    tcase_add_test(tcase, a_refused_copy_gets_the_answer_of_a_copy_that_was_applied_after_it);
    tcase_add_test(tcase, a_withdrawn_node_sends_waiting_and_new_changes_away);
    tcase_add_test(tcase, a_withdrawn_node_says_that_a_proposed_change_may_still_happen);
    tcase_add_test(tcase, uses_of_one_key_are_built_once_and_in_order);
    tcase_add_test(tcase, a_use_of_another_key_does_not_wait);
    tcase_add_test(tcase, a_use_that_loses_against_other_nodes_keeps_its_turn);
    tcase_add_test(tcase, a_waiting_copy_spends_no_second_use);
    tcase_add_loop_test(tcase, removals_and_wrong_pins_are_urgent_and_busy_names_the_wait, 0, 3);
    tcase_add_test(tcase, a_flood_of_logins_loses_its_urgency_but_wrong_pins_and_removals_do_not);
    tcase_add_test(tcase, a_login_gives_its_place_back_when_its_proposal_ends_or_fails);
    tcase_add_test(tcase, no_use_is_spent_for_a_client_that_is_gone);
    tcase_add_loop_test(tcase, no_use_is_spent_without_time_for_its_commit, 0, 2);
    tcase_add_loop_test(tcase, a_node_that_cannot_commit_sends_waiting_uses_away, 0, 3);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
