/* Tests how a resource is divided between callers. */
#include "gateway/core/share.h"

#include "tests/lib/test.h"

static uint64_t take_all(struct share *share, uint64_t caller)
{
    while (share_take(share, caller, 1) == QH_OK) {
    }
    return share_held(share, caller);
}

START_TEST(each_greedy_caller_gets_half_of_the_rest)
{
    /* These callers have one bucket. */
    const uint64_t first = 1, second = 1 + SHARE_BUCKETS, third = 1 + 2 * SHARE_BUCKETS;
    struct share share = {.capacity = 64};

    ck_assert_uint_eq(take_all(&share, first), 32);
    ck_assert_uint_eq(take_all(&share, second), 16);
    ck_assert_uint_eq(take_all(&share, third), 8);
    share_give(&share, first, 32);
    ck_assert_uint_eq(share_held(&share, first), 0);
    ck_assert_uint_eq(take_all(&share, second), 28);
    share_give(&share, second, 28);
    share_give(&share, third, 8);
    ck_assert_uint_eq(share.used, 0);
}
END_TEST

START_TEST(a_refused_amount_takes_nothing)
{
    struct share share = {.capacity = 64};

    ck_assert_int_eq(share_take(&share, 7, 33), QH_EBUSY);
    ck_assert_uint_eq(share.used, 0);
    ck_assert_int_eq(share_take(&share, 7, 32), QH_OK);
    share_give(&share, 7, 32);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("share");
    TCase *tcase = tcase_create("share");

    tcase_add_test(tcase, each_greedy_caller_gets_half_of_the_rest);
    tcase_add_test(tcase, a_refused_amount_takes_nothing);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
