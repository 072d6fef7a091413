/* Tests that the jobs raise the node's flags, and lower them again. */
#include "base/clock.h"
#include "node/control/control_private.h"
#include "node/jobs/jobs.h"
#include "node/jobs/soundness.h"
#include "node/request/request.h"
#include "raft-glue/replica_private.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/admin_fixture.h"

static uint32_t flags_after(const struct job_type *type, uint64_t ms)
{
    static struct replica replica;
    static struct control control = {.replica = &replica};
    uint64_t state = 0;
    struct job job = {.control = &control,
                      .node = &fixture.node,
                      .state = &state,
                      .now_ms = clock_monotonic_ms() + ms};

    type->run(&job);
    return replica.condition.flags;
}

static enum qh_err error;

static void answer(struct request *request)
{
    request_answer(request, error, "it has failed");
}

static void fail_request(enum request_origin origin, enum qh_err err)
{
    fixture.origin = origin;
    error = err;
    ck_assert_int_eq(
        fixture_ask(fixture_bare(QUADHSM__REQUEST__OP_PING), USER, HSM_ROLE_NONE, answer), err);
}

START_TEST(only_a_fault_of_the_node_raises_requests_fail_and_for_10_seconds)
{
    fail_request(REQUEST_FROM_CLIENT, QH_EINVAL);
    fail_request(REQUEST_FROM_CONTROL, QH_EIO);
    ck_assert_uint_eq(flags_after(&overload_job, 0), 0);
    fail_request(REQUEST_FROM_CLIENT, QH_EIO);
    ck_assert_uint_eq(flags_after(&overload_job, 0), NODE_FLAG_BIT(NODE_FLAG_REQUESTS_FAIL));
    ck_assert_uint_eq(flags_after(&overload_job, 10000), 0);
}
END_TEST

START_TEST(a_key_that_does_not_open_raises_damaged_records)
{
    uint8_t id[OBJECT_ID_SIZE];
    struct record_key key;
    Qhrec__Logins other;

    qhrec__logins__init(&other);
    memset(id, 3, sizeof id); /* also of the fixture's partition */
    key = record_key_object(id, id);
    ck_assert_uint_eq(flags_after(&soundness_job, 0), 0);
    fixture_put(&key, &other.base); /* It is no object. */
    ck_assert_uint_eq(flags_after(&soundness_job, 0), NODE_FLAG_BIT(NODE_FLAG_DAMAGED_RECORDS));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("flags");
    TCase *tcase = tcase_create("flags");

    tcase_add_checked_fixture(tcase, fixture_setup, fixture_teardown);
    tcase_add_test(tcase, only_a_fault_of_the_node_raises_requests_fail_and_for_10_seconds);
    tcase_add_test(tcase, a_key_that_does_not_open_raises_damaged_records);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
