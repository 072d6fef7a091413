/* Tests how requests share barriers, and how those of refusals are paced. A test decides when the
 * log commits a barrier. */
#include "node/control/wait.h"

#include "base/clock.h"
#include "node/control/change_list_private.h"
#include "node/control/control_private.h"
#include "tests/lib/test.h"
#include "wire/frame.h"

#define LONG_MS 300000u

static struct node_config config = {.request_timeout_ms = 2 * LONG_MS};
static struct control control;
static struct node node = {.config = &config, .control = &control};
static propose_cb under_way;
static unsigned barriers, confirmed, unconfirmed;
static bool sole_voter;

__typeof__(change_list_propose) __real_change_list_propose;
TEST_WRAPS(change_list_propose);
enum qh_err __wrap_change_list_propose(struct change_list *list, struct replica *replica,
                                       unsigned timeout_ms, propose_cb cb, void *data)
{
    if (data != &control) {
        return __real_change_list_propose(list, replica, timeout_ms, cb, data); /* another suite */
    }
    ck_assert(under_way == NULL);
    under_way = cb;
    barriers++;
    return QH_OK;
}

TEST_WRAPS(control_is_sole_voter);
bool __wrap_control_is_sole_voter(const struct control *asker)
{
    (void)asker;
    return sole_voter;
}

static void commit(void)
{
    propose_cb cb = under_way;

    under_way = NULL;
    if (cb != NULL) {
        cb(&control, &(struct propose_result){.outcome = PROPOSE_APPLIED});
    }
}

static bool post(struct request *request, enum request_place place)
{
    (void)place;
    request->run(request);
    return true;
}

static void run(struct request *request)
{
    confirmed += request->basis == QUADHSM__BASIS__BASIS_CONFIRMED;
    unconfirmed += request->basis == QUADHSM__BASIS__BASIS_UNCONFIRMED;
    request_free(request);
}

static struct request *new_request(void)
{
    static struct caller caller = {.node = &node, .resume = request_resume_on_control};

    return request_new(&caller, wire_message_new(&quadhsm__request__descriptor));
}

static void refuse(void)
{
    control_wait_confirm(new_request(), clock_monotonic_ms() + LONG_MS, run);
}

static void set_up(void)
{
    control = (struct control){.node = &node, .replica = (struct replica *)(void *)&config};
    node.post[REQUEST_CONTROL] = post;
    atomic_store(&node.has_leader, true);
    ck_assert_int_eq(view_new(&node.view), QH_OK);
}

START_TEST(a_request_does_not_rely_on_a_barrier_that_began_before_it)
{
    refuse();
    refuse();
    refuse();
    commit();
    ck_assert_uint_eq(confirmed, 1);
    commit();
    ck_assert_uint_eq(confirmed, 3);
    ck_assert_uint_eq(barriers, 2);
}
END_TEST

START_TEST(a_flood_of_refusals_gets_one_barrier_in_each_tick)
{
    for (unsigned tick = 0; tick < 10; tick++) {
        for (unsigned i = 0; i < 100; i++) {
            refuse();
            commit();
        }
        ck_assert_uint_eq(barriers, CONTROL_WAIT_BURST + tick);
        control_wait_tick(&control, clock_monotonic_ms());
    }
    commit();
    ck_assert_uint_eq(confirmed, 1000);
    control_wait(new_request(), 0, true, run); /* which is not paced */
    commit();
    ck_assert_uint_eq(confirmed, 1001);
}
END_TEST

START_TEST(a_request_runs_unconfirmed_when_its_wait_is_over)
{
    refuse();
    control_wait_tick(&control, clock_monotonic_ms());
    ck_assert_uint_eq(unconfirmed, 0);
    control_wait_tick(&control, clock_monotonic_ms() + LONG_MS);
    ck_assert_uint_eq(unconfirmed, 1);
}
END_TEST

START_TEST(a_refusal_above_the_limit_of_waits_is_unconfirmed)
{
    for (unsigned i = 0; i < CONTROL_WAITING_MAX; i++) {
        refuse();
    }
    ck_assert_uint_eq(unconfirmed, 0);
    refuse();
    ck_assert_uint_eq(unconfirmed, 1);
    commit();
    commit();
    ck_assert_uint_eq(confirmed, CONTROL_WAITING_MAX);
}
END_TEST

START_TEST(a_sole_voter_confirms_without_a_barrier)
{
    sole_voter = true;
    refuse();
    ck_assert_uint_eq(confirmed, 1);
    ck_assert_uint_eq(barriers, 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("wait");
    TCase *tcase = tcase_create("wait");

    tcase_add_checked_fixture(tcase, set_up, NULL);
    tcase_add_test(tcase, a_request_does_not_rely_on_a_barrier_that_began_before_it);
    tcase_add_test(tcase, a_flood_of_refusals_gets_one_barrier_in_each_tick);
    tcase_add_test(tcase, a_request_runs_unconfirmed_when_its_wait_is_over);
    tcase_add_test(tcase, a_refusal_above_the_limit_of_waits_is_unconfirmed);
    tcase_add_test(tcase, a_sole_voter_confirms_without_a_barrier);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
