/* Tests that only the authority's key can sign for the authority. */

#include <stdlib.h>
#include <string.h>

#include "crypto/core/signer.h"
#include "crypto/pki/pki.h"
#include "tests/lib/test.h"

#define NOW_S 1767225600u

static struct bytes text_of(const char *text)
{
    return (struct bytes){(const uint8_t *)text, strlen(text)};
}

START_TEST(a_text_is_checked_with_the_certificate)
{
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    struct buffer cert, other_cert;
    struct secret *key, *other;
    struct bytes ca;
    size_t size;

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(pki_authority_new("test", NOW_S, &cert, &key), QH_OK);
    ck_assert_int_eq(pki_authority_new("test", NOW_S, &other_cert, &other), QH_OK);
    ca = buffer_bytes(cert);
    ck_assert_int_eq(signer_sign(key, text_of("order"), signature, &size), QH_OK);
    ck_assert_int_eq(pki_signed_check(ca, text_of("order"), (struct bytes){signature, size}),
                     QH_OK);
    ck_assert_int_eq(pki_signed_check(ca, text_of("other"), (struct bytes){signature, size}),
                     QH_ESIGNATURE);
    ck_assert_int_eq(pki_signed_check(ca, text_of("order"), (struct bytes){NULL, 0}),
                     QH_ESIGNATURE);
    ck_assert_int_eq(signer_sign(other, text_of("order"), signature, &size), QH_OK);
    ck_assert_int_eq(pki_signed_check(ca, text_of("order"), (struct bytes){signature, size}),
                     QH_ESIGNATURE);
    ck_assert_int_eq(pki_signed_check(text_of("no certificate"), text_of("order"),
                                      (struct bytes){signature, size}),
                     QH_EMALFORMED);
    secret_free(key);
    secret_free(other);
    buffer_free(&cert);
    buffer_free(&other_cert);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pki_signed");
    TCase *tcase = tcase_create("pki_signed");

    tcase_add_test(tcase, a_text_is_checked_with_the_certificate);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
