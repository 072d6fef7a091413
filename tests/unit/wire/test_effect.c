/* Tests which effects a policy guards, and which kinds it implies. */
#include "wire/effect.h"

#include "tests/lib/test.h"

#define KIND(name) EFFECT_KIND(name)
#define ALWAYS (KIND(RESTORE) | KIND(RECOVER) | KIND(NODES) | KIND(OFFICERS))
#define POLICIES (KIND(NODES) << 1) /* all sets of kinds */

START_TEST(every_policy_guards_control_and_marked_keys)
{
    ck_assert_uint_eq(effect_guarded(0), EFFECT_CONTROL | EFFECT_USE);
    ck_assert_uint_eq(effect_kinds_in_force(0), ALWAYS);
    ck_assert_uint_eq(effect_guarded(ALWAYS), effect_guarded(0));
}
END_TEST

START_TEST(only_export_implies_a_further_kind)
{
    ck_assert_uint_eq(effect_kinds_in_force(KIND(DELETE)), ALWAYS | KIND(DELETE));
    ck_assert_uint_eq(effect_kinds_in_force(KIND(LOOSEN)), ALWAYS | KIND(LOOSEN));
    ck_assert_uint_eq(effect_kinds_in_force(KIND(EXPORT)), ALWAYS | KIND(EXPORT) | KIND(LOOSEN));
    ck_assert_uint_eq(effect_guarded(KIND(DELETE) | KIND(EXPORT)), EFFECTS_ALL);
}
END_TEST

START_TEST(no_kind_that_is_off_gets_around_one_that_is_on)
{
    for (unsigned chosen = 0; chosen < POLICIES; chosen++) {
        unsigned kinds = effect_kinds_in_force(chosen), guarded = effect_guarded(chosen);

        ck_assert_uint_eq(effect_guarded(kinds), guarded);
        for (unsigned i = 0; i < EFFECT_KIND_COUNT; i++) {
            const struct effect_kind *row = &effect_kinds[i];
            bool on = (kinds & 1u << row->kind) != 0;

            ck_assert_int_eq(on, (row->leads_to & guarded) != 0);
            ck_assert(!on || (row->guards & ~guarded) == 0);
            ck_assert_msg(!on || (chosen & 1u << row->kind) != 0 || row->how != NULL,
                          "%s is implied without a reason", row->name);
        }
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("effect");
    TCase *test = tcase_create("effect");

    tcase_add_test(test, every_policy_guards_control_and_marked_keys);
    tcase_add_test(test, only_export_implies_a_further_kind);
    tcase_add_test(test, no_kind_that_is_off_gets_around_one_that_is_on);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
