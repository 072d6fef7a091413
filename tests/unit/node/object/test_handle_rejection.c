/* Tests when a node changes its substitutes for wrong RSA padding. */
#include "tests/unit/fixture/handler_fixture.h"

/* Returns the private key, which is a session object. */
static struct bytes make_rsa(struct kept *kept)
{
    struct template template = empty, private_template = empty;

    with_ulong(&template, CKA_MODULUS_BITS, KEY_RSA_BITS_MIN);
    with_flag(&private_template, CKA_UNWRAP, true);
    run_generate(HSM_ROLE_CO, CKM_RSA_PKCS_KEY_PAIR_GEN, &template, &private_template, QH_OK);
    return keep(kept, answer_object(1)->ref->session);
}

/* Returns a digest of the answers to wrong paddings. An empty substitute makes no key. */
static uint64_t unwrap_guesses(struct bytes key)
{
    Quadhsm__Mechanism pkcs;
    uint8_t guess[256] = {0};
    struct template template;
    uint64_t digest = 0;

    quadhsm__mechanism__init(&pkcs);
    pkcs.type = CKM_RSA_PKCS;
    begin(&template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    for (uint8_t i = 2; i < 8; i++) {
        guess[255] = i;
        run_unwrap(HSM_ROLE_CU, key, span(guess, sizeof guess), &pkcs, &template, ANY_ERR);
        ck_assert(answered == QH_OK || answered == QH_EWRAPPED);
        digest = digest << 8 | (answered == QH_OK ? answer_value(0, CKA_CHECK_VALUE).base[0] : 0);
    }
    return digest;
}

START_TEST(substitutes_change_with_format_7_or_on_the_only_node)
{
    struct kept private;
    uint64_t alone, legacy;
    struct bytes key;

    key = make_rsa(&private);
    set_format(6);
    set_abilities(1, 0);
    alone = unwrap_guesses(key);
    /* This is also the view of a node that has not yet learned of format 7. */
    set_abilities(2, 0);
    legacy = unwrap_guesses(key);
    ck_assert_uint_ne(legacy, alone);
    ck_assert_uint_eq(unwrap_guesses(key), legacy);
    set_format(7);
    ck_assert_uint_eq(unwrap_guesses(key), alone);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_rejection");
    TCase *group = tcase_create("rejection");

    tcase_add_checked_fixture(group, setup, teardown);
    tcase_set_timeout(group, 120);
    tcase_add_test(group, substitutes_change_with_format_7_or_on_the_only_node);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
