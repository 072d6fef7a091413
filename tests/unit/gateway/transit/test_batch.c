/* Tests what a real cluster cannot show at will: how often a group of calls asks for the kind of
 * its key, and which time limit its uses have. The library's calls are scripted. */
#include "gateway/transit/batch.h"

#include <string.h>

#include "client/core/error.h"
#include "client/core/call_options.h"
#include "gateway/transit/router.h"
#include "tests/lib/test.h"

#define CALLS 3u

static struct {
    int ask_error;
    bool busy;
    unsigned refusals; /* of sends with several items */
    unsigned asks, sends, uses;
    uint64_t end_ms; /* of the last send */
    _Atomic bool gone;
} cluster;
static unsigned statuses[CALLS], retry_after_ms[CALLS];

TEST_WRAPS(quadhsm_use_many);
TEST_WRAPS(kind_hint);
TEST_WRAPS(kind_ask);

/* The key is one of RSA, and only encrypts. */
int __wrap_quadhsm_use_many(struct quadhsm_token *token, struct quadhsm_item *items, size_t count)
{
    bool refuses = count > 1 && cluster.refusals > 0;

    (void)token;
    cluster.refusals -= refuses;
    cluster.sends++;
    cluster.end_ms = call_options_of_thread().end_ms;
    for (struct quadhsm_item *item = items; item < items + count; item++) {
        bool fits = item->use.mechanism->type == QUADHSM_CKM_RSA_PKCS_OAEP;

        cluster.uses++;
        item->error = cluster.busy || refuses ? QUADHSM_EBUSY
                      : fits                  ? QUADHSM_OK
                                              : QUADHSM_EKEYTYPE;
        item->used = (struct quadhsm_used){.version = 1};
    }
    return items->error;
}

const struct kind *__wrap_kind_hint(const struct call *call)
{
    (void)call;
    return NULL;
}

int __wrap_kind_ask(const struct call *call, const struct kind **ret_kind)
{
    (void)call;
    cluster.asks++;
    if (cluster.ask_error == QUADHSM_OK) {
        *ret_kind = kind_named("rsa-2048");
    }
    return cluster.ask_error;
}

static void tear_down(void)
{
    memset(&cluster, 0, sizeof cluster);
}

static void run_group(const char *target, const char *body, unsigned count)
{
    static const struct gateway_config config = {.deadline_ms = 2000};
    static const struct gateway gateway = {.config = &config};
    static const struct login login;
    struct wipe_buffer output = {0};
    struct call calls[CALLS];
    struct route route;

    router_find(&config, "POST", target, &route);
    for (unsigned i = 0; i < count; i++) {
        calls[i] = (struct call){
            .gateway = &gateway, .route = &route, .login = &login, .gone = &cluster.gone};
        calls[i].with = i + 1 < count ? &calls[i + 1] : NULL;
        ck_assert(field_parse(&calls[i], (struct bytes){(const uint8_t *)body, strlen(body)}));
    }
    route.run(calls);
    for (unsigned i = 0; i < count; i++) {
        statuses[i] = call_finish(&calls[i], &output);
        retry_after_ms[i] = calls[i].retry_after_ms;
    }
    wipe_clear(&output);
    ck_assert_uint_eq(call_options_of_thread().end_ms, 0);
}

START_TEST(a_group_with_a_wrong_hint_asks_once_and_repeats_each_call_once)
{
    run_group("/v1/transit/encrypt/app", "{\"plaintext\":\"\"}", CALLS);
    ck_assert_uint_eq(cluster.asks, 1);
    ck_assert_uint_eq(cluster.sends, 2);
    ck_assert_uint_eq(cluster.uses, CALLS + CALLS);
    for (unsigned i = 0; i < CALLS; i++) {
        ck_assert_uint_eq(statuses[i], 200);
    }
}
END_TEST

START_TEST(a_failed_question_fails_the_whole_group_and_is_not_repeated)
{
    cluster.ask_error = QUADHSM_ETIMEOUT;
    run_group(_i == 0 ? "/v1/transit/encrypt/app" : "/v1/transit/sign/app", "{\"plaintext\":\"\"}",
              CALLS);
    ck_assert_uint_eq(cluster.asks, 1);
    for (unsigned i = 0; i < CALLS; i++) {
        ck_assert_uint_eq(statuses[i], 503);
    }
}
END_TEST

START_TEST(overload_gives_503_with_a_time_and_a_rate_limit_gives_429)
{
    unsigned after_ms = _i == 0 ? 1500 : 0, status = _i == 0 ? 503 : 429;

    cluster.busy = true;
    error_set_retry_after(after_ms);
    run_group("/v1/transit/encrypt/app", "{\"batch_input\":[{\"plaintext\":\"\"}]}", 1);
    ck_assert(statuses[0] == status && retry_after_ms[0] == after_ms);
    run_group("/v1/transit/encrypt/app", "{\"plaintext\":\"\"}", CALLS);
    ck_assert(statuses[CALLS - 1] == status && retry_after_ms[CALLS - 1] == after_ms);
}
END_TEST

/* The second turn has one refusal too many. */
START_TEST(a_batch_that_has_begun_waits_for_overloaded_nodes)
{
    cluster.refusals = TASK_RETRIES_MAX + (unsigned)_i;
    error_set_retry_after(1);
    run_group("/v1/transit/encrypt/app",
              "{\"batch_input\":[{\"plaintext\":\"\"},{\"plaintext\":\"\"},{\"plaintext\":\"\"}]}",
              1);
    ck_assert_uint_eq(statuses[0], _i == 0 ? 200 : 503);
}
END_TEST

START_TEST(only_a_group_ends_at_one_deadline)
{
    run_group("/v1/transit/encrypt/app", "{\"plaintext\":\"\"}", CALLS);
    ck_assert_uint_ne(cluster.end_ms, 0);
    run_group("/v1/transit/encrypt/app", "{\"plaintext\":\"\"}", 1);
    ck_assert_uint_eq(cluster.end_ms, 0);
    run_group("/v1/transit/encrypt/app",
              "{\"batch_input\":[{\"plaintext\":\"\"},{\"plaintext\":\"\"},{\"plaintext\":\"\"}]}",
              1);
    ck_assert_uint_eq(cluster.end_ms, 0);
}
END_TEST

START_TEST(a_batch_ends_when_its_caller_has_left)
{
    cluster.gone = true;
    run_group("/v1/transit/encrypt/app",
              "{\"batch_input\":[{\"plaintext\":\"\"},{\"plaintext\":\"\"},{\"plaintext\":\"\"}]}",
              1);
    ck_assert_uint_eq(statuses[0], 400);
    ck_assert_uint_eq(cluster.uses, 2); /* the first item, also with the wrong hint */
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("batch");
    TCase *tcase = tcase_create("batch");

    tcase_add_checked_fixture(tcase, NULL, tear_down);
    tcase_add_test(tcase, a_group_with_a_wrong_hint_asks_once_and_repeats_each_call_once);
    tcase_add_loop_test(tcase, a_failed_question_fails_the_whole_group_and_is_not_repeated, 0, 2);
    tcase_add_loop_test(tcase, overload_gives_503_with_a_time_and_a_rate_limit_gives_429, 0, 2);
    tcase_add_test(tcase, only_a_group_ends_at_one_deadline);
    tcase_add_test(tcase, a_batch_ends_when_its_caller_has_left);
    tcase_add_loop_test(tcase, a_batch_that_has_begun_waits_for_overloaded_nodes, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
