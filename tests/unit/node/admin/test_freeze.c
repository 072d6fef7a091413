/* Tests the races of a freeze with changes, and its rule for jobs. tests/reseal/run-freeze.sh tries
 * the commands, and tests/search/run-twin.sh the nodes that lag. */
#include "hsm/formats.h"
#include "node/control/freeze.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "wire/detail.h"

static enum qh_err ask(Quadhsm__Request *message)
{
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static Quadhsm__Request *freezing(bool on)
{
    Quadhsm__Request *message = fixture_bare(QUADHSM__REQUEST__OP_CLUSTER_FREEZE);

    message->cluster_freeze->off = !on;
    return message;
}

/* Each call gives a copy of the same request. */
static Quadhsm__Request *creation(void)
{
    Quadhsm__Request *message = fixture_bare(QUADHSM__REQUEST__OP_PARTITION_CREATE);

    memset(message->request_id.data, 7, message->request_id.len);
    message->partition_create->name = wire_string("third");
    return message;
}

static bool is_created(void)
{
    return record_count(fixture.store, record_prefix("p")) == 3;
}

static void freeze_elsewhere(void)
{
    struct record_key key = record_key_freeze();
    Qhrec__Freeze freeze = QHREC__FREEZE__INIT;

    freeze.since_unix_s = 1;
    fixture_put(&key, &freeze.base);
}

START_TEST(a_change_that_was_built_before_the_freeze_is_refused_after_it)
{
    fixture_begin(creation(), ADMIN, HSM_ROLE_SO, dispatch_handle);
    freeze_elsewhere();
    fixture_apply();
    ck_assert_int_eq(fixture.answer->error, QH_EREFUSED);
    ck_assert_int_eq(fixture.answer->reason, DETAIL_REASON_FROZEN);
    ck_assert(!is_created());

    ck_assert_int_eq(ask(freezing(false)), QH_OK);
    ck_assert_int_eq(ask(creation()), QH_OK);
    ck_assert(is_created());
}
END_TEST

START_TEST(a_retry_gets_the_answer_from_before_the_freeze)
{
    ck_assert_int_eq(ask(creation()), QH_OK);
    ck_assert_int_eq(ask(freezing(true)), QH_OK);
    ck_assert_int_eq(ask(creation()), QH_OK);
    ck_assert(is_created());
}
END_TEST

START_TEST(an_older_format_refuses_the_freeze)
{
    fixture_write_format(formats_version(FEATURE_FREEZE) - 1);
    ck_assert_int_eq(ask(freezing(true)), QH_EUNSUPPORTED);
}
END_TEST

static void work(struct request *request)
{
    request_answer(request, QH_OK, NULL);
}

static void handle_costly(struct request *request)
{
    change_precheck(request, work);
}

START_TEST(costly_work_does_not_begin_during_a_freeze)
{
    ck_assert_int_eq(fixture_ask(creation(), ADMIN, HSM_ROLE_SO, handle_costly), QH_OK);
    freeze_elsewhere();
    ck_assert_int_eq(fixture_ask(creation(), ADMIN, HSM_ROLE_SO, handle_costly), QH_EREFUSED);
}
END_TEST

/* ---- jobs ---- */

static struct job *start_job(const struct job_type *type)
{
    struct job *job;

    (void)fixture_add_job(type);
    job = job_find(&fixture.control, type);
    job_run_now(job);
    return job;
}

static enum qh_err build_unknown(struct job *job, struct change_list *list)
{
    (void)job;
    change_put(list, hsm_text("c/unknown"), hsm_text("value"));
    return QH_OK;
}

START_TEST(a_job_writes_no_lasting_record_until_the_freeze_ends)
{
    static const struct job_type type = {.build = build_unknown};
    struct job *job = start_job(&type);

    ck_assert(job->busy);
    freeze_elsewhere();
    fixture_apply();
    job_run_now(job);
    ck_assert(!job->busy);
    ck_assert_uint_eq(store_count_prefix(fixture.store, hsm_text("c/unknown")), 0);

    ck_assert_int_eq(ask(freezing(false)), QH_OK);
    job_run_now(job);
    fixture_apply();
    ck_assert_uint_eq(store_count_prefix(fixture.store, hsm_text("c/unknown")), 1);
}
END_TEST

static struct store_record settings(void)
{
    struct record_key key = record_key_settings();
    struct store_record record;

    ck_assert(store_get(fixture.store, record_key_bytes(&key), &record));
    return record;
}

static enum qh_err build_same(struct job *job, struct change_list *list)
{
    struct store_record record = settings();

    (void)job;
    change_recreate(list, &record);
    return QH_OK;
}

/* The keys of an undeleted partition become usable this way. */
START_TEST(a_job_recreates_records_during_a_freeze)
{
    static const struct job_type type = {.build = build_same};

    freeze_elsewhere();
    (void)start_job(&type);
    fixture_apply();
    ck_assert_uint_gt(settings().create_revision, freeze_revision(fixture.store));
}
END_TEST

static void count_run(struct job *job)
{
    ++*(unsigned *)job->state;
}

START_TEST(a_freeze_skips_the_jobs_that_ask_for_it)
{
    static const struct job_type type = {
        .needs = JOB_THAWED, .state_size = sizeof(unsigned), .run = count_run};
    struct job *job = start_job(&type);

    freeze_elsewhere();
    job_run_now(job);
    ck_assert_uint_eq(*(unsigned *)job->state, 1);
}
END_TEST

static void setup(void)
{
    fixture_setup();
    fixture_write_format(FORMAT_CURRENT);
}

TEST_MAIN()
{
    Suite *suite = suite_create("freeze");
    TCase *tcase = tcase_create("freeze");

    tcase_set_timeout(tcase, 60.0);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, a_change_that_was_built_before_the_freeze_is_refused_after_it);
    tcase_add_test(tcase, a_retry_gets_the_answer_from_before_the_freeze);
    tcase_add_test(tcase, an_older_format_refuses_the_freeze);
    tcase_add_test(tcase, costly_work_does_not_begin_during_a_freeze);
    tcase_add_test(tcase, a_job_writes_no_lasting_record_until_the_freeze_ends);
    tcase_add_test(tcase, a_job_recreates_records_during_a_freeze);
    tcase_add_test(tcase, a_freeze_skips_the_jobs_that_ask_for_it);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
