/* Tests that mechanisms have names and can be found by name. */
#include "crypto/mech/mech.h"

#include "tests/lib/test.h"

START_TEST(every_mechanism_has_a_name_that_finds_it)
{
    unsigned count;
    const struct mech_info *table = mech_table(&count);
    CK_MECHANISM_TYPE type;

    for (unsigned i = 0; i < count; i++) {
        const char *name = mech_name(table[i].type);

        ck_assert_ptr_nonnull(name);
        ck_assert(mech_by_name(name, &type));
        ck_assert_uint_eq(type, table[i].type);
    }
    ck_assert_ptr_null(mech_name(CKM_RC4));
}
END_TEST

START_TEST(names_are_read_in_every_form)
{
    static const char *const forms[] = {"CKM_AES_GCM", "AES_GCM", "ckm_aes_gcm",
                                        "aes_gcm",     "0x1087",  "4231"};
    static const char *const wrong[] = {"", "CKM_", "AES", "CKM_RC4", "0x", "0x111", "4231x", "-1"};
    CK_MECHANISM_TYPE type;

    for (unsigned i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        type = 0;
        ck_assert(mech_by_name(forms[i], &type));
        ck_assert_uint_eq(type, CKM_AES_GCM);
    }
    for (unsigned i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ck_assert(!mech_by_name(wrong[i], &type));
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("mech_name");
    TCase *tcase = tcase_create("mech_name");

    tcase_add_test(tcase, every_mechanism_has_a_name_that_finds_it);
    tcase_add_test(tcase, names_are_read_in_every_form);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
