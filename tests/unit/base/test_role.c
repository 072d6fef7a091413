/* Tests the names of the roles. */
#include "base/role.h"

#include "client/quadhsm.h"
#include "hsm/record.h"
#include "tests/lib/test.h"

START_TEST(each_role_of_the_records_has_its_word)
{
    for (unsigned role = HSM_ROLE_SO; role < HSM_ROLES; role++) {
        ck_assert_uint_eq(role_by_word(role_word(role, "")), role);
    }
    ck_assert_str_eq(role_word(QUADHSM_CO, ""), "co");
    ck_assert_str_eq(role_word(HSM_ROLE_MONITOR, ""), "monitor");
    ck_assert_str_eq(role_word(HSM_ROLE_NONE, "none"), "none");
    ck_assert_str_eq(role_word(HSM_ROLES, "none"), "none");
    ck_assert_uint_eq(role_by_word("none"), 0);
    ck_assert_uint_eq(role_by_word(""), 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("role");
    TCase *tcase = tcase_create("role");

    tcase_add_test(tcase, each_role_of_the_records_has_its_word);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
