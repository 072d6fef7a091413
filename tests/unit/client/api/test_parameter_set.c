/* Tests the parameter sets of post-quantum keys. */
#include "client/api/parameter_set.h"

#include "base/cryptoki.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/attributes.h"

START_TEST(sets_are_found_by_name)
{
    const struct pq_set *set = parameter_set_named("ml-dsa-65");

    ck_assert_str_eq(set->name, "ML-DSA-65");
    ck_assert_ptr_eq(set, pq_set_find(CKK_ML_DSA, CKP_ML_DSA_65));
    ck_assert_uint_eq(parameter_set_named("SLH-DSA-SHAKE-256f")->number, CKP_SLH_DSA_SHAKE_256F);
    ck_assert_uint_eq(parameter_set_named("ML-KEM-512")->number, CKP_ML_KEM_512);
    ck_assert_ptr_null(parameter_set_named("ML-DSA"));
    ck_assert_ptr_null(parameter_set_named(""));
}
END_TEST

START_TEST(a_key_tells_its_set)
{
    struct attributes_fixture key = {.count = 0};

    add_number(&key, CKA_KEY_TYPE, CKK_ML_KEM);
    ck_assert_ptr_null(parameter_set_of(fixture_object(&key)));
    add_number(&key, CKA_PARAMETER_SET, CKP_ML_KEM_768);
    ck_assert_str_eq(parameter_set_of(fixture_object(&key))->name, "ML-KEM-768");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("parameter_set");
    TCase *tcase = tcase_create("all");

    tcase_add_test(tcase, sets_are_found_by_name);
    tcase_add_test(tcase, a_key_tells_its_set);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
