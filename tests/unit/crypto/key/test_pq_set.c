/* Tests the table of parameter sets. */
#include "crypto/key/pq_set.h"

#include "tests/unit/fixture/crypto_fixture.h"

static const struct {
    CK_KEY_TYPE type;
    CK_ULONG count;
} types[] = {{CKK_ML_KEM, 3}, {CKK_ML_DSA, 3}, {CKK_SLH_DSA, 12}};

START_TEST(each_set_is_found_by_its_number_and_by_its_oid)
{
    for (size_t i = 0; i < 3; i++) {
        ck_assert_ptr_null(pq_set_find(types[i].type, 0));
        ck_assert_ptr_null(pq_set_find(types[i].type, types[i].count + 1));
        for (CK_ULONG number = 1; number <= types[i].count; number++) {
            const struct pq_set *set = pq_set_find(types[i].type, number);

            ck_assert_ptr_nonnull(set);
            ck_assert_ptr_eq(pq_set_of_oid((struct bytes){set->oid, PQ_OID_SIZE}), set);
            ck_assert_uint_le(set->public_size, PQ_PUBLIC_SIZE_MAX);
            ck_assert_uint_le(set->private_size, PQ_PRIVATE_SIZE_MAX);
            ck_assert_uint_le(set->seed_size, PQ_SEED_SIZE_MAX);
        }
    }
    ck_assert_ptr_null(pq_set_of_oid(hex("608648016503040310"))); /* ECDSA with SHA3-512 */
}
END_TEST

START_TEST(other_keys_have_no_parameter_set)
{
    ck_assert(pq_set_is_type(CKK_ML_KEM) && pq_set_is_type(CKK_SLH_DSA));
    ck_assert(!pq_set_is_type(CKK_RSA) && !pq_set_is_type(CKK_AES));
    ck_assert_ptr_null(pq_set_find(CKK_EC, 1));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pq_set");
    TCase *tests = tcase_create("pq_set");

    tcase_add_test(tests, each_set_is_found_by_its_number_and_by_its_oid);
    tcase_add_test(tests, other_keys_have_no_parameter_set);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
