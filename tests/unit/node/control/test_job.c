/* Tests the runner of jobs with a real replica on disk. The tests give it the time. */
#include "node/control/job.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "node/control/control_private.h"
#include "tests/lib/certs.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/hsm_fixture.h"
#include "tests/unit/fixture/job_fixture.h"

#define EVERY_MS 1000u

struct counts {
    unsigned runs, applied, failed, answers, stops;
    enum qh_err outcome; /* what build() returns */
    bool conflict;       /* the change has a compare that fails */
    unsigned repeats;    /* runs that done() begins */
    enum qh_err answer;
};

static const struct record_key key = {.base = "z/job", .size = 5};
static struct node_config config = {.request_timeout_ms = 60000};
static struct node node;
static struct control control;
static uv_loop_t loop;
static char dir[256];
static struct request *pending; /* submitted, and not answered yet */
static const struct job *last_run;

/* ---- the jobs ---- */

static void count(struct job *job)
{
    struct counts *counts = job->state;

    counts->runs++;
    last_run = job;
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    const struct counts *counts = job->state;

    count(job);
    if (counts->conflict) {
        change_compare(list, TXN_AT_REVISION, record_key_bytes(&key), UINT32_MAX);
    }
    change_put(list, record_key_bytes(&key), hsm_text("written"));
    return counts->outcome;
}

static void done(struct job *job, bool applied)
{
    struct counts *counts = job->state;

    counts->applied += applied;
    counts->failed += !applied;
    if (counts->repeats > 0) {
        counts->repeats--;
        job_run_now(job);
    }
}

static void ask(struct job *job)
{
    Quadhsm__Request message;

    count(job);
    quadhsm__request__init(&message);
    message.id = 7;
    job_ask(job, &message);
}

static void answered(struct job *job, enum qh_err err, const char *detail)
{
    struct counts *counts = job->state;

    ck_assert_str_eq(detail, "the reason");
    counts->answers++;
    counts->answer = err;
}

static void stop(struct job *job)
{
    struct counts *counts = job->state;

    counts->stops++;
}

static const struct job_type plain_job = {
    .every_ms = EVERY_MS, .state_size = sizeof(struct counts), .run = count, .stop = stop};
static const struct job_type unlocked_job = {
    .every_ms = EVERY_MS, .needs = JOB_UNLOCKED, .state_size = sizeof(struct counts), .run = count};
static const struct job_type leader_job = {
    .every_ms = EVERY_MS, .needs = JOB_LEADER, .state_size = sizeof(struct counts), .run = count};
static const struct job_type writing_job = {
    .state_size = sizeof(struct counts), .build = build, .done = done};
static const struct job_type asking_job = {
    .state_size = sizeof(struct counts), .run = ask, .answered = answered};

static struct counts *add(const struct job_type *type)
{
    ck_assert_int_eq(job_add(&control, type), QH_OK);
    return job_state(&control, type);
}

/* ---- the node ---- */

static void hold(struct request *request)
{
    pending = request;
}

static bool run_at_once(struct request *request, enum request_place place)
{
    (void)place;
    request->run(request);
    return true;
}

/* With one voter the node becomes the leader. With two it never does, because the second one does
 * not exist. */
static void start_replica(unsigned voters)
{
    static char data[300], ca[300], cert[300], key_file[300];
    struct replica_member members[] = {{.name = "alpha"}, {.id = 2, .name = "beta"}};
    struct replica_config replica = {
        .dir = data,
        .self = {.name = "alpha", .host = "127.0.0.1"},
        .tls = {.ca_file = ca, .cert_file = cert, .key_file = key_file, .format = 1},
        .mac_format = 2};

    (void)snprintf(data, sizeof data, "%s/data", dir);
    certs_make_ca(dir);
    certs_make_node(dir, "alpha");
    certs_path(ca, sizeof ca, dir, "ca", "crt");
    certs_path(cert, sizeof cert, dir, "alpha", "crt");
    certs_path(key_file, sizeof key_file, dir, "alpha", "key");
    ck_assert_int_eq(replica_create(data, hsm_cluster, "alpha", &members[0].id), QH_OK);
    ck_assert_int_eq(replica_bootstrap(data, members, voters), QH_OK);
    ck_assert_int_eq(
        replica_start(&loop, &replica, (struct replica_callbacks){0}, &control.replica), QH_OK);
    replica_set_key(control.replica, keyring_history_key(control.keyring));
    control.state = CONTROL_STARTED;
    while (voters == 1 && !control_is_leader(&control)) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
}

static void wait_until_idle(const struct job_type *type)
{
    while (job_find(&control, type)->busy) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
}

static bool is_written(void)
{
    struct store_record record;

    return store_get(control_store(&control), record_key_bytes(&key), &record);
}

static void setup(void)
{
    log_set_level(LOG_LEVEL_ERROR);
    test_make_dir(dir, sizeof dir);
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    view_thread_begin();
    node.config = &config;
    node.control = &control;
    node.begin = hold;
    node.post[REQUEST_CONTROL] = run_at_once;
    control.node = &node;
    control.keyring = hsm_keyring(1);
}

static void teardown(void)
{
    free_jobs(&control);
    view_thread_end();
    test_remove_dir(dir);
}

/* ---- when a job runs ---- */

START_TEST(a_job_runs_at_once_and_then_after_each_interval)
{
    const struct counts *counts = add(&plain_job);

    start_replica(2);
    job_tick_all(&control, 5);
    job_tick_all(&control, 5 + EVERY_MS - 1);
    ck_assert_uint_eq(counts->runs, 1);
    job_tick_all(&control, 5 + EVERY_MS);
    ck_assert_uint_eq(counts->runs, 2);
    job_tick_all(&control, 100 * EVERY_MS); /* missed runs are not made up for */
    job_tick_all(&control, 100 * EVERY_MS + 1);
    ck_assert_uint_eq(counts->runs, 3);
    job_find(&control, &plain_job)->next_ms = 0;
    job_tick_all(&control, 100 * EVERY_MS + 2);
    ck_assert_uint_eq(counts->runs, 4);
}
END_TEST

START_TEST(jobs_run_in_their_order_with_states_of_their_own)
{
    const struct counts *first = add(&unlocked_job), *second = add(&plain_job);

    start_replica(2);
    job_tick_all(&control, 1);
    ck_assert_uint_eq(first->runs, 1);
    ck_assert_uint_eq(second->runs, 1);
    ck_assert_ptr_eq(last_run, job_find(&control, &plain_job));
}
END_TEST

START_TEST(no_job_runs_before_init_or_after_the_stop)
{
    const struct counts *counts = add(&plain_job), *other = add(&unlocked_job);

    job_tick_all(&control, 1);
    start_replica(2);
    control.state = CONTROL_STOPPING;
    job_stop_all(&control);
    job_tick_all(&control, 2);
    job_run_now(job_find(&control, &plain_job));
    ck_assert_uint_eq(counts->runs + other->runs, 0);
    ck_assert_uint_eq(counts->stops, 1);
}
END_TEST

START_TEST(a_job_that_needs_the_key_runs_right_after_the_unlock)
{
    const struct counts *counts = add(&unlocked_job);
    struct keyring *keyring = control.keyring;

    start_replica(2);
    control.keyring = NULL;
    job_tick_all(&control, 1);
    control.keyring = keyring;
    ck_assert_uint_eq(counts->runs, 0);
    job_tick_all(&control, 2);
    ck_assert_uint_eq(counts->runs, 1);
}
END_TEST

/* The loop index is the number of voters. */
START_TEST(only_the_leader_runs_a_job_of_the_leader)
{
    const struct counts *counts = add(&leader_job);

    start_replica((unsigned)_i);
    job_tick_all(&control, 1);
    ck_assert_uint_eq(counts->runs, _i == 1 ? 1 : 0);
    ck_assert_uint_eq(job_find(&control, &leader_job)->next_ms, 1 + EVERY_MS);
}
END_TEST

/* ---- changes and requests ---- */

START_TEST(a_job_has_one_change_in_progress)
{
    const struct counts *counts = add(&writing_job);

    start_replica(1);
    job_tick_all(&control, 1);
    job_tick_all(&control, 2);
    job_run_now(job_find(&control, &writing_job));
    wait_until_idle(&writing_job);
    ck_assert_uint_eq(counts->runs, 1);
    ck_assert_uint_eq(counts->applied, 1);
    ck_assert(is_written());
    job_tick_all(&control, 3);
    wait_until_idle(&writing_job);
    ck_assert_uint_eq(counts->applied, 2);
}
END_TEST

START_TEST(a_build_that_fails_or_finds_nothing_proposes_nothing)
{
    struct counts *counts = add(&writing_job);

    start_replica(1);
    counts->outcome = _i == 0 ? QH_ENOTFOUND : QH_ECORRUPT;
    job_tick_all(&control, 1);
    ck_assert(!job_find(&control, &writing_job)->busy);
    job_tick_all(&control, 2);
    ck_assert_uint_eq(counts->runs, 2);
    ck_assert_uint_eq(counts->applied + counts->failed, 0);
}
END_TEST

START_TEST(a_refused_change_is_reported_and_not_repeated)
{
    struct counts *counts = add(&writing_job);

    start_replica(1);
    counts->conflict = true;
    job_tick_all(&control, 1);
    wait_until_idle(&writing_job);
    ck_assert_uint_eq(counts->runs, 1);
    ck_assert_uint_eq(counts->failed, 1);
    ck_assert(!is_written());
}
END_TEST

START_TEST(a_job_continues_from_its_result_without_a_tick)
{
    struct counts *counts = add(&writing_job);

    start_replica(1);
    counts->repeats = 2;
    job_tick_all(&control, 1);
    wait_until_idle(&writing_job);
    ck_assert_uint_eq(counts->applied, 3);
}
END_TEST

START_TEST(a_job_waits_for_the_answer_to_its_request)
{
    const struct counts *counts = add(&asking_job);

    start_replica(2);
    job_tick_all(&control, 1);
    job_tick_all(&control, 2);
    ck_assert_uint_eq(counts->runs, 1);
    ck_assert_uint_eq(pending->message->id, 7);
    request_answer(pending, QH_EREFUSED, "the reason");
    ck_assert_uint_eq(counts->answers, 1);
    ck_assert_int_eq(counts->answer, QH_EREFUSED);
    ck_assert(!job_find(&control, &asking_job)->busy);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("job");
    TCase *tcase = tcase_create("job");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_job_runs_at_once_and_then_after_each_interval);
    tcase_add_test(tcase, jobs_run_in_their_order_with_states_of_their_own);
    tcase_add_test(tcase, no_job_runs_before_init_or_after_the_stop);
    tcase_add_test(tcase, a_job_that_needs_the_key_runs_right_after_the_unlock);
    tcase_add_loop_test(tcase, only_the_leader_runs_a_job_of_the_leader, 1, 3);
    tcase_add_test(tcase, a_job_has_one_change_in_progress);
    tcase_add_loop_test(tcase, a_build_that_fails_or_finds_nothing_proposes_nothing, 0, 2);
    tcase_add_test(tcase, a_refused_change_is_reported_and_not_repeated);
    tcase_add_test(tcase, a_job_continues_from_its_result_without_a_tick);
    tcase_add_test(tcase, a_job_waits_for_the_answer_to_its_request);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
