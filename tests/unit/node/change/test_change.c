/* Tests changes at a follower that is behind. The linker replaces the log and its barrier by the
 * functions below, so a test decides when the node catches up and when a proposal is applied. */
#include "node/change/change.h"

#include "base/clock.h"
#include "base/log.h"
#include "node/control/control_private.h"
#include "tests/unit/fixture/hsm_fixture.h"

static struct node_config config = {.request_timeout_ms = 60000};
static struct control control;
static struct node node;
static struct store *store;
static const struct record_key victim = {.base = "z/victim", .size = 8};
static bool caught_up;
static unsigned successes, refusals;
static enum qh_err last_error;

static struct {
    struct buffer transaction; /* empty: there is no proposal */
    propose_cb cb;
    void *data;
} proposal;

static bool alone;

/* ---- the log ---- */

__typeof__(replica_store) __wrap_replica_store;
__typeof__(replica_status) __wrap_replica_status;
__typeof__(replica_propose) __wrap_replica_propose;
__typeof__(replica_abandon) __wrap_replica_abandon;
bool __wrap_control_is_alone(const struct node *asker);
uint64_t __wrap_control_wait_begin_barrier(struct control *asker);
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

/* All requests of these tests have one id. */
enum qh_err __wrap_replica_propose(struct replica *replica, struct bytes transaction,
                                   unsigned timeout_ms, propose_cb cb, void *data)
{
    uint8_t *copy;

    (void)replica;
    (void)timeout_ms;
    if (proposal.transaction.size > 0) {
        return QH_EEXIST;
    }
    copy = malloc(transaction.size);
    ck_assert_ptr_nonnull(copy);
    proposal.transaction.base = memcpy(copy, transaction.base, transaction.size);
    proposal.transaction.size = transaction.size;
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

uint64_t __wrap_control_wait_begin_barrier(struct control *asker)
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
    successes += request->response->error == QH_OK;
    refusals += request->response->error != QH_OK;
    request_free(request);
}

static struct caller caller = {
    .node = &node, .resume = request_resume_on_control, .deliver = deliver};

static void send_copy(void)
{
    Quadhsm__Request *message = wire_zalloc(sizeof *message);
    struct request *request;

    quadhsm__request__init(message);
    message->request_id = wire_bytes(hsm_text("the same request"));
    message->op_case = QUADHSM__REQUEST__OP_DESTROY;
    message->destroy = wire_zalloc(sizeof *message->destroy);
    quadhsm__destroy__init(message->destroy);
    request = request_new(&caller, message);
    ck_assert_ptr_nonnull(request);
    change_run(request, build_removal);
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
    job_free_all(&control);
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
    const struct propose_result result = {.outcome = PROPOSE_FAILED, .err = QH_EUNKNOWN};

    hsm_put_value(store, &victim, hsm_text("value"));
    send_copy();
    send_copy();
    atomic_store(&node.withdrawn, true);
    buffer_free(&proposal.transaction);
    proposal.cb(proposal.data, &result);
    ck_assert_int_eq(last_error, QH_EUNKNOWN);
    tick();
    ck_assert_uint_eq(refusals, 2);
    ck_assert_int_eq(last_error, QH_EUNKNOWN);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("change");
    TCase *tcase = tcase_create("change");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_refusal_waits_until_the_node_has_caught_up);
    tcase_add_loop_test(tcase, a_node_that_is_alone_gives_up_the_changes_of_clients, 0, 2);
    tcase_add_test(tcase, two_copies_that_waited_for_the_node_are_both_answered);
    tcase_add_test(tcase, a_copy_that_waited_gets_the_answer_of_the_copy_that_was_applied);
    tcase_add_test(tcase, a_withdrawn_node_sends_waiting_and_new_changes_away);
    tcase_add_test(tcase, a_withdrawn_node_says_that_a_proposed_change_may_still_happen);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
