/* Tests which items go into one request, and the verdict on its answer. */
#include "client/policy/portion.h"

#include "base/limits.h"
#include "tests/lib/test.h"
#include "wire/frame.h"

/* Return how many such items fit into a portion. */
static size_t fitting(uint64_t type, size_t data_size, size_t aad_size, bool urgent)
{
    const struct quadhsm_mechanism mechanism = {.type = type, .aad_size = aad_size};
    const struct quadhsm_item item = {.use = {.mechanism = &mechanism, .data_size = data_size}};
    struct portion portion = {.urgent = urgent};
    size_t count = 0;

    while (portion_add(&portion, &item)) {
        count++;
    }
    return count;
}

START_TEST(the_cost_of_the_mechanism_limits_the_items)
{
    static const uint64_t heavy[] = {QUADHSM_CKM_RSA_PKCS_OAEP,  QUADHSM_CKM_ECDSA,
                                     QUADHSM_CKM_ECDSA_SHA3_512, QUADHSM_CKM_EDDSA,
                                     QUADHSM_CKM_ML_DSA,         QUADHSM_CKM_HASH_ML_DSA_SHAKE256};

    ck_assert_uint_eq(fitting(QUADHSM_CKM_AES_GCM, 16, 0, false), USE_ITEMS_MAX);
    ck_assert_uint_eq(fitting(QUADHSM_CKM_SHA256_HMAC, 16, 0, true), USE_ITEMS_MAX);
    for (size_t i = 0; i < sizeof heavy / sizeof heavy[0]; i++) {
        ck_assert_uint_eq(fitting(heavy[i], 16, 0, false), PORTION_HEAVY_MAX);
        ck_assert_uint_eq(fitting(heavy[i], 16, 0, true), PORTION_URGENT_HEAVY_MAX);
    }
    ck_assert_uint_eq(fitting(QUADHSM_CKM_SLH_DSA, 16, 0, false), 1);
}
END_TEST

START_TEST(the_bytes_limit_the_items)
{
    ck_assert_uint_eq(fitting(QUADHSM_CKM_AES_GCM, PORTION_SIZE_MAX / 4, 0, false), 4);
    ck_assert_uint_eq(fitting(QUADHSM_CKM_AES_GCM, PORTION_SIZE_MAX / 4, 1, false), 3);
    ck_assert_uint_eq(fitting(QUADHSM_CKM_AES_GCM, PORTION_URGENT_SIZE_MAX / 2, 0, true), 2);
    ck_assert_uint_eq(fitting(QUADHSM_CKM_AES_GCM, PORTION_URGENT_SIZE_MAX / 2 + 1, 0, true), 1);
    ck_assert_uint_eq(fitting(QUADHSM_CKM_AES_GCM, SIZE_MAX, 2, false), 1);
}
END_TEST

/* Judge the answer to @asked items that has two results. */
static enum qh_err judge(size_t asked, enum qh_err first, enum qh_err second, bool behind,
                         const char *detail)
{
    Quadhsm__UseResult results[] = {{.error = (uint32_t)first, .detail = wire_borrow("first")},
                                    {.error = (uint32_t)second, .detail = wire_borrow("second")}};
    Quadhsm__UseResult *list[] = {&results[0], &results[1]};
    Quadhsm__UseResults answer = {.n_results = 2, .results = list};
    Quadhsm__Response response = {.detail = wire_borrow(""),
                                  .result_case = QUADHSM__RESPONSE__RESULT_USE_RESULTS,
                                  .use_results = &answer};
    Quadhsm__UseMany many = {.n_items = asked};
    Quadhsm__Request request = {.op_case = QUADHSM__REQUEST__OP_USE_MANY, .use_many = &many};
    enum qh_err err = portion_judge(&request, behind, &response);

    ck_assert_str_eq(response.detail, detail);
    return err;
}

START_TEST(an_answer_fails_only_if_no_item_has_a_result)
{
    ck_assert_int_eq(judge(2, QH_EBUSY, QH_OK, false, ""), QH_OK);
    ck_assert_int_eq(judge(2, QH_ESIGNATURE, QH_EBUSY, false, ""), QH_OK);
    ck_assert_int_eq(judge(2, QH_ETICKET, QH_ETICKET, false, "first"), QH_ETICKET);
    ck_assert_int_eq(judge(2, QH_EVERSION, QH_EBUSY, false, "second"), QH_EBUSY);
    ck_assert_int_eq(judge(2, QH_ENOTFOUND, QH_ENOTFOUND, false, ""), QH_OK);
    ck_assert_int_eq(judge(2, QH_ENOTFOUND, QH_ENOTFOUND, true, "first"), QH_ESTALE);
    ck_assert_int_eq(judge(3, QH_OK, QH_OK, false, ""), QH_EMALFORMED);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("portion");
    TCase *group = tcase_create("portion");

    tcase_add_test(group, the_cost_of_the_mechanism_limits_the_items);
    tcase_add_test(group, the_bytes_limit_the_items);
    tcase_add_test(group, an_answer_fails_only_if_no_item_has_a_result);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
