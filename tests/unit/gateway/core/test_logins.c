/* Tests the bounds of the cache of logins. Each credential logs in, except the token 0. */
#include "gateway/core/logins.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "gateway/core/work.h"
#include "tests/lib/test.h"

#define DAY 20000u
#define MIDNIGHT_S ((DAY + 1) * UINT64_C(86400))

static const struct port_link stranger = {.source = 1, .address = "192.0.2.1"};
static uint64_t now_unix_s;
static bool signed_rightly;
static atomic_uint attempts, open_tokens;
static unsigned answers, refusals;
static struct gateway gateway;
static uv_loop_t loop;

TEST_WRAPS(credential_login_token);
TEST_WRAPS(credential_login_access_key);
TEST_WRAPS(quadhsm_token_close);
TEST_WRAPS(clock_unix_ms);

uint64_t __wrap_clock_unix_ms(void)
{
    return now_unix_s * 1000;
}

int __wrap_credential_login_token(struct quadhsm *handle, struct bytes secret,
                                  struct quadhsm_token **ret_token,
                                  struct credential_caller *ret_caller)
{
    (void)handle;
    attempts++;
    if (secret.base[0] == 0 && secret.base[1] == 0) {
        return QUADHSM_EPIN;
    }
    open_tokens++;
    *ret_token = malloc(1);
    memset(ret_caller, 0, sizeof *ret_caller);
    return QUADHSM_OK;
}

int __wrap_credential_login_access_key(struct quadhsm *handle, const struct credential_scope *scope,
                                       struct quadhsm_token **ret_token,
                                       struct credential_caller *ret_caller)
{
    return __wrap_credential_login_token(
        handle, (struct bytes){(const uint8_t *)scope->access_key_id, 2}, ret_token, ret_caller);
}

void __wrap_quadhsm_token_close(struct quadhsm_token *token)
{
    open_tokens -= token != NULL;
    free(token);
}

static void on_login(struct logins_wait *wait, struct login *login, int err, const char *detail)
{
    (void)wait;
    (void)detail;
    answers++;
    refusals += err != QUADHSM_OK;
    if (login != NULL) {
        login->proven = login->proven || signed_rightly;
        logins_release(login, false);
    }
}

static void log_in(uint16_t number, unsigned requests)
{
    struct logins_wait waits[] = {{.done = on_login}, {.done = on_login}};
    const struct logins_claim claim = {&stranger,
                                       .token = {(const uint8_t *)&number, sizeof number}};

    answers = 0;
    for (unsigned i = 0; i < requests; i++) {
        logins_begin(gateway.logins, &claim, &waits[i]);
    }
    ck_assert_uint_eq(answers, 0);
    while (answers < requests) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
}

static struct login *find(uint16_t number)
{
    const struct logins_claim claim = {&stranger,
                                       .token = {(const uint8_t *)&number, sizeof number}};

    return logins_find(gateway.logins, &claim);
}

static void sign(bool rightly)
{
    const struct credential_scope scope = {"ID", "region", DAY};
    struct logins_wait wait = {.done = on_login};

    answers = 0;
    signed_rightly = rightly;
    logins_begin(gateway.logins, &(struct logins_claim){&stranger, .scope = &scope}, &wait);
    ck_assert_uint_eq(answers, 0);
    while (answers == 0) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
}

static bool has_day(uint32_t day)
{
    const struct credential_scope scope = {"ID", "region", day};
    struct login *login =
        logins_find(gateway.logins, &(struct logins_claim){&stranger, .scope = &scope});

    if (login != NULL) {
        logins_release(login, false);
    }
    return login != NULL;
}

/* Returns true if the tick has begun a login. */
static bool tick_at(uint64_t unix_s, uint64_t idle_ms)
{
    unsigned before = attempts;
    struct work_load load;

    now_unix_s = unix_s;
    logins_tick(gateway.logins, uv_now(&loop) + idle_ms);
    load = work_pool_load(gateway.pool);
    return load.running + load.waiting > 0 || attempts > before;
}

static void set_up(void)
{
    now_unix_s = MIDNIGHT_S - 80000;
    signed_rightly = false;
    attempts = refusals = 0;
    gateway.loop = &loop;
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    ck_assert_int_eq(
        work_pool_new(&loop, WORK_THREADS, WORK_CALLER_THREADS_MAX, WORK_STACK_SIZE, &gateway.pool),
        QH_OK);
    ck_assert_int_eq(logins_new(&gateway, &gateway.logins), QH_OK);
}

static void tear_down(void)
{
    now_unix_s = 2 * MIDNIGHT_S;
    logins_tick(gateway.logins, UINT64_MAX);
    ck_assert_uint_eq(open_tokens, 0);
    free(gateway.logins);
    work_pool_close(gateway.pool);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
}

START_TEST(requests_share_one_login_and_a_refusal_is_not_kept)
{
    log_in(1, 2);
    log_in(0, 2);
    ck_assert_uint_eq(attempts, 2);
    ck_assert_uint_eq(refusals, 2);
    ck_assert_uint_eq(logins_count(gateway.logins), 1);
    ck_assert_ptr_null(find(0));
}
END_TEST

START_TEST(a_full_cache_drops_the_least_used_login)
{
    for (uint16_t number = 1; number <= LOGINS_MAX; number++) {
        log_in(number, 1);
    }
    logins_release(find(1), false);
    ck_assert_uint_eq(open_tokens, LOGINS_MAX);
    log_in(LOGINS_MAX + 1, 1);
    ck_assert_uint_eq(open_tokens, LOGINS_MAX);
    ck_assert_ptr_null(find(2));
    logins_release(find(1), false);
}
END_TEST

START_TEST(an_ended_login_lives_until_its_last_request_ends)
{
    struct login *held;

    log_in(1, 1);
    held = find(1);
    logins_release(find(1), true);
    ck_assert_ptr_null(find(1));
    ck_assert_uint_eq(open_tokens, 1);
    logins_release(held, false);
    ck_assert_uint_eq(open_tokens, 0);
}
END_TEST

START_TEST(an_unused_login_goes_after_its_time)
{
    log_in(1, 1);
    logins_release(find(1), false);
    logins_tick(gateway.logins, uv_now(&loop) + LOGINS_IDLE_MS - 1);
    ck_assert_uint_eq(open_tokens, 1);
    logins_tick(gateway.logins, uv_now(&loop) + LOGINS_IDLE_MS);
    ck_assert_uint_eq(open_tokens, 0);
}
END_TEST

START_TEST(a_signing_key_is_kept_only_after_a_right_signature)
{
    sign(false);
    ck_assert(!has_day(DAY));
    ck_assert_uint_eq(open_tokens, 0);
    sign(true);
    ck_assert(has_day(DAY));
}
END_TEST

START_TEST(a_login_that_its_request_has_left_serves_the_next_one_for_a_while)
{
    const struct credential_scope scope = {"ID", "region", DAY};
    struct logins_wait wait = {.done = on_login};

    answers = 0;
    logins_begin(gateway.logins, &(struct logins_claim){&stranger, .scope = &scope}, &wait);
    ck_assert_uint_eq(answers, 0);
    logins_cancel(&wait);
    while (!has_day(DAY)) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    ck_assert_uint_eq(answers, 0);
    ck_assert(!tick_at(MIDNIGHT_S - 1, LOGINS_IDLE_MS - 1));
    ck_assert(has_day(DAY));
    ck_assert(!tick_at(MIDNIGHT_S - 1, LOGINS_IDLE_MS));
    ck_assert(!has_day(DAY));
}
END_TEST

START_TEST(the_next_signing_key_comes_before_midnight_and_the_last_one_goes_after)
{
    sign(true);
    ck_assert(!tick_at(MIDNIGHT_S - LOGINS_AHEAD_S - 1, LOGINS_IDLE_MS));
    ck_assert(!tick_at(MIDNIGHT_S - LOGINS_AHEAD_S, 86400000)); /* it was not used for a day */
    ck_assert(tick_at(MIDNIGHT_S - LOGINS_AHEAD_S, LOGINS_IDLE_MS));
    while (!has_day(DAY + 1)) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    ck_assert(!tick_at(MIDNIGHT_S + LOGINS_LATE_S - 1, LOGINS_IDLE_MS + LOGINS_RETRY_MS));
    ck_assert(has_day(DAY));
    ck_assert(!tick_at(MIDNIGHT_S + LOGINS_LATE_S, 0));
    ck_assert(!has_day(DAY));
    ck_assert(has_day(DAY + 1));
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("logins");
    TCase *tcase = tcase_create("logins");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, requests_share_one_login_and_a_refusal_is_not_kept);
    tcase_add_test(tcase, a_full_cache_drops_the_least_used_login);
    tcase_add_test(tcase, an_ended_login_lives_until_its_last_request_ends);
    tcase_add_test(tcase, an_unused_login_goes_after_its_time);
    tcase_add_test(tcase, a_signing_key_is_kept_only_after_a_right_signature);
    tcase_add_test(tcase, a_login_that_its_request_has_left_serves_the_next_one_for_a_while);
    tcase_add_test(tcase, the_next_signing_key_comes_before_midnight_and_the_last_one_goes_after);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
