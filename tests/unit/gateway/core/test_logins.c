/* Tests the bounds of the cache of logins. Each token logs in, except the number 0. */
#include "gateway/core/logins.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "gateway/core/work.h"
#include "tests/lib/test.h"

static atomic_uint attempts, open_tokens;
static unsigned answers, refusals;
static struct gateway gateway;
static uv_loop_t loop;

TEST_WRAPS(credential_login_token);
TEST_WRAPS(quadhsm_token_close);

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
        logins_release(login, false);
    }
}

static void log_in(uint16_t number, unsigned requests)
{
    struct logins_wait waits[] = {{.done = on_login}, {.done = on_login}};
    struct bytes secret = {(const uint8_t *)&number, sizeof number};

    answers = 0;
    for (unsigned i = 0; i < requests; i++) {
        ck_assert_int_eq(logins_begin(gateway.logins, secret, 1, &waits[i]), QH_OK);
    }
    while (answers < requests) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
}

static struct login *find(uint16_t number)
{
    return logins_find(gateway.logins, (struct bytes){(const uint8_t *)&number, sizeof number});
}

static void set_up(void)
{
    attempts = refusals = 0;
    gateway.loop = &loop;
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    ck_assert_int_eq(work_pool_new(&loop, &gateway.pool), QH_OK);
    ck_assert_int_eq(logins_new(&gateway, &gateway.logins), QH_OK);
}

static void tear_down(void)
{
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
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
