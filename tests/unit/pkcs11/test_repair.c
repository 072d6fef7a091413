/* Tests the repairs of templates that need no other token for comparison, and the mark for
 * approvals. tools/conform/tolerance.c has the others. */
#include "pkcs11/repair.h"

#include "tests/unit/fixture/pkcs11_fixture.h"

static CK_ULONG set_44 = CKP_ML_DSA_44, set_65 = CKP_ML_DSA_65, unknown_set = 99;

/* Repairs a pair whose templates have these sets, or none for NULL. */
static CK_RV repair_sets(CK_ULONG *public_set, CK_ULONG *private_set)
{
    CK_ATTRIBUTE one = {CKA_PARAMETER_SET, public_set, sizeof *public_set};
    CK_ATTRIBUTE other[] = {{CKA_SIGN, &yes, 1},
                            {CKA_PARAMETER_SET, private_set, sizeof *private_set}};
    struct template public, private;
    CK_RV rv;

    OK(template_open(&one, public_set != NULL ? 1 : 0, &public));
    OK(template_open(other, private_set != NULL ? 2 : 1, &private));
    rv = repair_pair(CKK_ML_DSA, &public, &private);
    /* A released node wants the set in the public template, and only there. */
    if (rv == CKR_OK) {
        ck_assert_uint_eq(public.count, 1);
        ck_assert_uint_eq(public.attributes[0].type, CKA_PARAMETER_SET);
        ck_assert_uint_eq(*(const uint8_t *)public.attributes[0].value, CKP_ML_DSA_65);
        ck_assert_uint_eq(private.count, 1);
        ck_assert_uint_eq(private.attributes[0].type, CKA_SIGN);
    }
    template_close(&public);
    template_close(&private);
    return rv;
}

START_TEST(either_template_of_a_pair_may_name_the_parameter_set)
{
    OK(repair_sets(&set_65, NULL));
    OK(repair_sets(&set_65, &set_65));
    OK(repair_sets(NULL, &set_65));
    GIVES(CKR_TEMPLATE_INCONSISTENT, repair_sets(&set_65, &set_44));
    GIVES(CKR_PARAMETER_SET_NOT_SUPPORTED, repair_sets(&unknown_set, NULL));
    GIVES(CKR_PARAMETER_SET_NOT_SUPPORTED, repair_sets(NULL, &unknown_set));
}
END_TEST

static CK_BBOOL mark_of(CK_OBJECT_HANDLE key)
{
    CK_BBOOL value = 7;
    CK_ATTRIBUTE mark = {CKA_QUADHSM_APPROVAL, &value, sizeof value};

    OK(C_GetAttributeValue(session, key, &mark, 1));
    return value;
}

START_TEST(the_mark_for_approvals_is_given_read_and_found_but_not_removed)
{
    CK_MECHANISM mechanism = {CKM_AES_KEY_GEN, NULL, 0};
    CK_ULONG size = 16, count = 0;
    CK_BBOOL no = CK_FALSE;
    CK_ATTRIBUTE list[] = {
        {CKA_QUADHSM_APPROVAL, &yes, 1}, {CKA_TOKEN, &yes, 1}, {CKA_VALUE_LEN, &size, sizeof size}};
    CK_OBJECT_HANDLE marked, later, found[3];

    fixture_log_in();
    OK(C_GenerateKey(session, &mechanism, list, 3, &marked));
    later = make_secret(CKM_AES_KEY_GEN, 16);
    (void)make_secret(CKM_AES_KEY_GEN, 16);
    ck_assert_uint_eq(mark_of(marked), CK_TRUE);
    ck_assert_uint_eq(mark_of(later), CK_FALSE);
    OK(C_SetAttributeValue(session, later, list, 1));
    ck_assert_uint_eq(mark_of(later), CK_TRUE);
    OK(C_FindObjectsInit(session, list, 1));
    OK(C_FindObjects(session, found, 3, &count));
    ck_assert_uint_eq(count, 2);
    OK(C_FindObjectsFinal(session));
    list[0].pValue = &no;
    GIVES(CKR_ATTRIBUTE_READ_ONLY, C_SetAttributeValue(session, marked, list, 1));
    fixture_stop();
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pkcs11_repair");
    TCase *tcase = tcase_create("all");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, either_template_of_a_pair_may_name_the_parameter_set);
    tcase_add_test(tcase, the_mark_for_approvals_is_given_read_and_found_but_not_removed);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
