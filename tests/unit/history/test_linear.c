/* Tests the linearizability search against a reference that tries every order. */
#include "history/linear.h"

#include <stdlib.h>
#include <string.h>

#include "history/splitmix.h"
#include "tests/lib/test.h"

#define CALLS_MAX 6u
#define HISTORIES 60000u

/* ---- every order of the calls, and every choice of those with an unknown outcome ---- */

struct brute {
    const struct linear_call *calls;
    size_t count;
};

#define NOTHING UINT32_MAX
#define GONE (UINT32_MAX - 1)

static bool take(const struct linear_call *call, uint32_t *state)
{
    bool there = *state != NOTHING && *state != GONE;

    switch (call->kind) {
    case LINEAR_CREATE:
        there = *state == NOTHING;
        break;
    case LINEAR_SET:
        there = true;
        break;
    case LINEAR_IS:
        return *state == call->value;
    case LINEAR_IS_NOT:
        return *state != call->value;
    case LINEAR_ABSENT:
        return !there;
    case LINEAR_CHANGE:
    case LINEAR_DESTROY:
        break;
    }
    if (there) {
        *state = call->kind == LINEAR_DESTROY ? GONE : call->value;
    }
    return there;
}

static bool possible(const struct brute *brute, unsigned done, uint32_t state)
{
    bool complete = true;

    for (size_t i = 0; i < brute->count; i++) {
        const struct linear_call *call = &brute->calls[i];
        uint32_t next = state;
        bool first = true;

        if ((done & 1u << i) != 0) {
            continue;
        }
        complete = complete && call->end == LINEAR_NEVER;
        for (size_t j = 0; j < brute->count; j++) {
            first = first && ((done & 1u << j) != 0 || brute->calls[j].end >= call->start);
        }
        if (first && take(call, &next) && possible(brute, done | 1u << i, next)) {
            return true;
        }
    }
    return complete;
}

static int compare_starts(const void *left, const void *right)
{
    const struct linear_call *a = left, *b = right;

    return (a->start > b->start) - (a->start < b->start);
}

static size_t make_history(uint64_t *random, struct linear_call calls[CALLS_MAX])
{
    size_t count = 1 + splitmix_next(random) % CALLS_MAX;
    bool pin = splitmix_next(random) % 4 == 0;

    for (size_t i = 0; i < count; i++) {
        static const enum linear_kind of_key[] = {LINEAR_CREATE,  LINEAR_CHANGE, LINEAR_CHANGE,
                                                  LINEAR_DESTROY, LINEAR_IS,     LINEAR_IS,
                                                  LINEAR_ABSENT};
        static const enum linear_kind of_pin[] = {LINEAR_SET, LINEAR_SET, LINEAR_IS, LINEAR_IS_NOT};

        calls[i].start = splitmix_next(random) % 12;
        calls[i].end = calls[i].start + splitmix_next(random) % 8;
        calls[i].kind = pin ? of_pin[splitmix_next(random) % 4] : of_key[splitmix_next(random) % 7];
        calls[i].value = (uint32_t)(splitmix_next(random) % 3);
        if (calls[i].kind <= LINEAR_SET && splitmix_next(random) % 5 == 0) {
            calls[i].end = LINEAR_NEVER;
        }
    }
    qsort(calls, count, sizeof *calls, compare_starts);
    return count;
}

START_TEST(it_agrees_with_a_search_through_all_orders)
{
    unsigned correct = 0;
    uint64_t random = 1;

    for (unsigned i = 0; i < HISTORIES; i++) {
        struct linear_call calls[CALLS_MAX];
        struct brute brute = {calls, make_history(&random, calls)};
        enum linear_verdict expected = possible(&brute, 0, NOTHING) ? LINEAR_CORRECT : LINEAR_WRONG;
        size_t wrong;

        ck_assert_msg(linear_check(calls, brute.count, &wrong) == expected, "history %u", i);
        correct += expected == LINEAR_CORRECT;
    }
    /* Both outcomes occurred often. */
    ck_assert_uint_gt(correct, HISTORIES / 20);
    ck_assert_uint_lt(correct, HISTORIES - HISTORIES / 20);
}
END_TEST

START_TEST(as_many_calls_may_overlap_as_the_limit_says)
{
    struct linear_call calls[LINEAR_OPEN_MAX + 1];
    size_t wrong;

    for (size_t i = 0; i <= LINEAR_OPEN_MAX; i++) {
        calls[i] = (struct linear_call){i, 1000 + i, LINEAR_IS_NOT, 7};
    }
    ck_assert_int_eq(linear_check(calls, LINEAR_OPEN_MAX, &wrong), LINEAR_CORRECT);
    ck_assert_int_eq(linear_check(calls, LINEAR_OPEN_MAX + 1, &wrong), LINEAR_UNDECIDED);
}
END_TEST

START_TEST(too_many_possibilities_are_no_verdict)
{
    struct linear_call calls[30];
    size_t wrong;

    /* Overlapping writes that are never read may take effect in any order. */
    for (size_t i = 0; i < 30; i++) {
        calls[i] = (struct linear_call){i, 1000 + i, LINEAR_SET, (uint32_t)i};
    }
    ck_assert_int_eq(linear_check(calls, 30, &wrong), LINEAR_UNDECIDED);
    ck_assert_int_eq(linear_check(calls, 8, &wrong), LINEAR_CORRECT);
}
END_TEST

START_TEST(a_long_history_takes_no_longer_for_each_call)
{
    size_t count = 1000000, wrong;
    struct linear_call *calls = malloc(count * sizeof *calls);

    ck_assert_ptr_nonnull(calls);
    for (size_t i = 0; i < count; i++) {
        calls[i] = (struct linear_call){2 * i, 2 * i + 5, i % 2 == 0 ? LINEAR_SET : LINEAR_IS,
                                        (uint32_t)(i / 2)};
    }
    ck_assert_int_eq(linear_check(calls, count, &wrong), LINEAR_CORRECT);
    calls[count - 1].value = 0;
    ck_assert_int_eq(linear_check(calls, count, &wrong), LINEAR_WRONG);
    ck_assert_uint_eq(wrong, count - 1);
    free(calls);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("history_linear");
    TCase *tcase = tcase_create("linear");

    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, it_agrees_with_a_search_through_all_orders);
    tcase_add_test(tcase, as_many_calls_may_overlap_as_the_limit_says);
    tcase_add_test(tcase, too_many_possibilities_are_no_verdict);
    tcase_add_test(tcase, a_long_history_takes_no_longer_for_each_call);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
