/* Tests the functions that version 3.2 adds, through the module's API. */
#include "pkcs11/version32.h"

#include "tests/unit/fixture/pkcs11_fixture.h"

/* ---- signatures that come before the data ---- */

static CK_MECHANISM ecdsa = {CKM_ECDSA_SHA256, NULL, 0};

struct signed_text {
    CK_BYTE data[40000], signature[64];
};

static struct key_pair make_signed(struct signed_text *text)
{
    struct key_pair pair = make_ec(CK_FALSE, "x");
    CK_ULONG size = sizeof text->signature;

    memset(text->data, 7, sizeof text->data);
    OK(C_SignInit(session, &ecdsa, pair.private));
    OK(C_Sign(session, text->data, sizeof text->data, text->signature, &size));
    return pair;
}

static CK_RV begin(struct signed_text *text, CK_OBJECT_HANDLE key)
{
    return C_VerifySignatureInit(session, &ecdsa, key, text->signature, sizeof text->signature);
}

START_TEST(a_signature_can_be_given_before_its_data)
{
    static struct signed_text text;
    struct key_pair pair;

    fixture_log_in();
    pair = make_signed(&text);
    OK(begin(&text, pair.public));
    GIVES(CKR_OPERATION_ACTIVE, begin(&text, pair.public));
    OK(C_VerifySignature(session, text.data, sizeof text.data));
    GIVES(CKR_OPERATION_NOT_INITIALIZED, C_VerifySignature(session, text.data, 1));
    OK(begin(&text, pair.public));
    OK(C_VerifySignatureUpdate(session, text.data, 100));
    OK(C_VerifySignatureUpdate(session, text.data + 100, sizeof text.data - 100));
    OK(C_VerifySignatureFinal(session));
    GIVES(CKR_OPERATION_NOT_INITIALIZED, C_VerifySignatureFinal(session));
    text.data[9] ^= 1;
    OK(begin(&text, pair.public));
    GIVES(CKR_SIGNATURE_INVALID, C_VerifySignature(session, text.data, sizeof text.data));
    fixture_stop();
}
END_TEST

START_TEST(such_an_operation_can_be_cancelled_and_refuses_what_is_wrong)
{
    static struct signed_text text;
    struct key_pair pair;

    fixture_log_in();
    pair = make_signed(&text);
    GIVES(CKR_ARGUMENTS_BAD, C_VerifySignatureInit(session, &ecdsa, pair.public, NULL, 64));
    GIVES(CKR_KEY_TYPE_INCONSISTENT, begin(&text, pair.private));
    OK(begin(&text, pair.public));
    OK(C_VerifySignatureInit(session, NULL, 0, NULL, 0));
    GIVES(CKR_OPERATION_NOT_INITIALIZED, C_VerifySignature(session, text.data, 1));
    OK(begin(&text, pair.public));
    OK(C_SessionCancel(session, CKF_VERIFY));
    GIVES(CKR_OPERATION_NOT_INITIALIZED, C_VerifySignatureUpdate(session, text.data, 1));
    OK(C_VerifySignatureInit(session, &ecdsa, pair.public, text.signature, 63));
    GIVES(CKR_SIGNATURE_LEN_RANGE, C_VerifySignature(session, text.data, sizeof text.data));
    OK(begin(&text, pair.public));
    OK(C_VerifySignatureUpdate(session, text.data, 1));
    GIVES(CKR_OPERATION_ACTIVE, C_VerifySignature(session, text.data, 1));
    fixture_stop();
}
END_TEST

/* ---- wrapping with AES-GCM ---- */

#define WRAPPED_SIZE 32u

struct gcm {
    CK_BYTE iv[12], tag[16], aad[5];
    CK_GCM_MESSAGE_PARAMS params;
    CK_MECHANISM mechanism;
};

/* @gcm must not be moved afterwards. */
static void prepare(struct gcm *gcm, CK_GENERATOR_FUNCTION generator)
{
    memset(gcm, 0, sizeof *gcm);
    memcpy(gcm->aad, "about", 5);
    gcm->params = (CK_GCM_MESSAGE_PARAMS){gcm->iv, sizeof gcm->iv, 0, generator, gcm->tag, 128};
    gcm->mechanism = (CK_MECHANISM){CKM_AES_GCM, &gcm->params, sizeof gcm->params};
}

static CK_OBJECT_HANDLE make_aes(void)
{
    CK_MECHANISM mechanism = {CKM_AES_KEY_GEN, NULL, 0};
    CK_ULONG size = WRAPPED_SIZE;
    CK_ATTRIBUTE list[] = {{CKA_VALUE_LEN, &size, sizeof size},
                           {CKA_WRAP, &yes, 1},
                           {CKA_UNWRAP, &yes, 1},
                           {CKA_EXTRACTABLE, &yes, 1},
                           {CKA_ENCRYPT, &yes, 1}};
    CK_OBJECT_HANDLE key = 0;

    OK(C_GenerateKey(session, &mechanism, list, 5, &key));
    return key;
}

static CK_RV wrap(struct gcm *gcm, CK_OBJECT_HANDLE under, CK_OBJECT_HANDLE key, CK_BYTE *wrapped,
                  CK_ULONG *size)
{
    return C_WrapKeyAuthenticated(session, &gcm->mechanism, under, key, gcm->aad, sizeof gcm->aad,
                                  wrapped, size);
}

static CK_RV unwrap(struct gcm *gcm, CK_OBJECT_HANDLE under, CK_BYTE *wrapped, CK_ULONG size,
                    CK_OBJECT_HANDLE *ret_key)
{
    CK_OBJECT_CLASS secret = CKO_SECRET_KEY;
    CK_KEY_TYPE aes = CKK_AES;
    CK_ATTRIBUTE list[] = {{CKA_CLASS, &secret, sizeof secret},
                           {CKA_KEY_TYPE, &aes, sizeof aes},
                           {CKA_ENCRYPT, &yes, 1}};

    return C_UnwrapKeyAuthenticated(session, &gcm->mechanism, under, wrapped, size, list, 3,
                                    gcm->aad, sizeof gcm->aad, ret_key);
}

static void seal_block(CK_OBJECT_HANDLE key, CK_BYTE out[16])
{
    CK_MECHANISM ecb = {CKM_AES_ECB, NULL, 0};
    CK_BYTE data[16] = {1, 2, 3};
    CK_ULONG size = 16;

    OK(C_EncryptInit(session, &ecb, key));
    OK(C_Encrypt(session, data, 16, out, &size));
}

START_TEST(a_key_is_wrapped_with_an_iv_of_the_module_and_a_tag_apart)
{
    static const CK_BYTE nothing[16] = {0};
    CK_BYTE wrapped[WRAPPED_SIZE], before[16], after[16], iv[12];
    CK_ULONG size = 0;
    CK_OBJECT_HANDLE under, key, back = 0;
    struct gcm gcm;

    fixture_log_in();
    under = make_aes();
    key = make_aes();
    prepare(&gcm, CKG_GENERATE);
    OK(wrap(&gcm, under, key, NULL, &size));
    ck_assert_uint_eq(size, WRAPPED_SIZE);
    size--;
    GIVES(CKR_BUFFER_TOO_SMALL, wrap(&gcm, under, key, wrapped, &size));
    ck_assert_uint_eq(size, WRAPPED_SIZE);
    ck_assert_mem_eq(gcm.iv, nothing, sizeof gcm.iv);
    ck_assert_mem_eq(gcm.tag, nothing, sizeof gcm.tag);
    OK(wrap(&gcm, under, key, wrapped, &size));
    ck_assert_mem_ne(gcm.iv, nothing, sizeof gcm.iv);
    ck_assert_mem_ne(gcm.tag, nothing, sizeof gcm.tag);
    OK(unwrap(&gcm, under, wrapped, size, &back));
    seal_block(key, before);
    seal_block(back, after);
    ck_assert_mem_eq(before, after, 16);
    memcpy(iv, gcm.iv, sizeof iv);
    OK(wrap(&gcm, under, key, wrapped, &size));
    ck_assert_mem_ne(gcm.iv, iv, sizeof iv);
    fixture_stop();
}
END_TEST

START_TEST(a_changed_tag_iv_or_text_is_found)
{
    CK_BYTE wrapped[WRAPPED_SIZE];
    CK_ULONG size = sizeof wrapped;
    CK_OBJECT_HANDLE under, key, back = 0;
    struct gcm gcm;

    fixture_log_in();
    under = make_aes();
    key = make_aes();
    prepare(&gcm, CKG_NO_GENERATE);
    memset(gcm.iv, 3, sizeof gcm.iv);
    OK(wrap(&gcm, under, key, wrapped, &size));
    ck_assert_uint_eq(gcm.iv[0], 3);
    gcm.tag[0] ^= 1;
    GIVES(CKR_WRAPPED_KEY_INVALID, unwrap(&gcm, under, wrapped, size, &back));
    gcm.tag[0] ^= 1;
    gcm.aad[0] ^= 1;
    GIVES(CKR_WRAPPED_KEY_INVALID, unwrap(&gcm, under, wrapped, size, &back));
    gcm.aad[0] ^= 1;
    gcm.iv[0] ^= 1;
    GIVES(CKR_WRAPPED_KEY_INVALID, unwrap(&gcm, under, wrapped, size, &back));
    gcm.iv[0] ^= 1;
    OK(unwrap(&gcm, under, wrapped, size, &back));
    fixture_stop();
}
END_TEST

START_TEST(counters_and_wrong_parameters_are_refused)
{
    CK_BYTE wrapped[WRAPPED_SIZE];
    CK_ULONG size = sizeof wrapped;
    CK_OBJECT_HANDLE under, key, back = 0;
    CK_MECHANISM other = {CKM_AES_KEY_WRAP, NULL, 0};
    struct gcm gcm;

    fixture_log_in();
    under = make_aes();
    key = make_aes();
    prepare(&gcm, CKG_GENERATE_COUNTER);
    GIVES(CKR_MECHANISM_PARAM_INVALID, wrap(&gcm, under, key, wrapped, &size));
    gcm.params.ivGenerator = CKG_GENERATE_RANDOM;
    gcm.params.ulIvFixedBits = 33; /* 63 random bits are left */
    GIVES(CKR_MECHANISM_PARAM_INVALID, wrap(&gcm, under, key, wrapped, &size));
    gcm.params.ulIvFixedBits = 32;
    OK(wrap(&gcm, under, key, wrapped, &size));
    GIVES(CKR_ARGUMENTS_BAD, wrap(&gcm, under, key, wrapped, NULL));
    GIVES(CKR_ARGUMENTS_BAD, unwrap(&gcm, under, NULL, size, &back));
    GIVES(CKR_MECHANISM_INVALID,
          C_WrapKeyAuthenticated(session, &other, under, key, NULL, 0, wrapped, &size));
    GIVES(CKR_ARGUMENTS_BAD,
          C_WrapKeyAuthenticated(session, &gcm.mechanism, under, key, NULL, 1, wrapped, &size));
    gcm.mechanism.ulParameterLen--;
    GIVES(CKR_MECHANISM_PARAM_INVALID, wrap(&gcm, under, key, wrapped, &size));
    fixture_stop();
}
END_TEST

/* ---- the rest ---- */

START_TEST(nothing_is_validated_and_nothing_runs_in_the_background)
{
    CK_UTF8CHAR name[] = "C_Sign";
    CK_SESSION_HANDLE other;
    CK_FLAGS flags = 1;
    CK_ULONG id = 0;
    CK_INFO info;

    fixture_start();
    session = open_session(0);
    OK(C_GetSessionValidationFlags(session, CKS_LAST_VALIDATION_OK, &flags));
    ck_assert_uint_eq(flags, 0);
    GIVES(CKR_ARGUMENTS_BAD, C_GetSessionValidationFlags(session, 99, &flags));
    GIVES(CKR_ARGUMENTS_BAD, C_GetSessionValidationFlags(session, CKS_LAST_VALIDATION_OK, NULL));
    GIVES(CKR_SESSION_HANDLE_INVALID,
          C_GetSessionValidationFlags(0, CKS_LAST_VALIDATION_OK, &flags));
    GIVES(CKR_SESSION_ASYNC_NOT_SUPPORTED,
          C_OpenSession(fixture_slot, CKF_SERIAL_SESSION | CKF_ASYNC_SESSION, NULL, NULL, &other));
    GIVES(CKR_FUNCTION_NOT_SUPPORTED, C_AsyncComplete(session, name, NULL));
    GIVES(CKR_FUNCTION_NOT_SUPPORTED, C_AsyncGetID(session, name, &id));
    GIVES(CKR_FUNCTION_NOT_SUPPORTED, C_AsyncJoin(session, name, 0, NULL, 0));
    OK(C_GetInfo(&info));
    ck_assert_uint_eq(info.cryptokiVersion.major, 3);
    ck_assert_uint_eq(info.cryptokiVersion.minor, 2);
    fixture_stop();
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pkcs11_version32");
    TCase *tcase = tcase_create("all");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_signature_can_be_given_before_its_data);
    tcase_add_test(tcase, such_an_operation_can_be_cancelled_and_refuses_what_is_wrong);
    tcase_add_test(tcase, a_key_is_wrapped_with_an_iv_of_the_module_and_a_tag_apart);
    tcase_add_test(tcase, a_changed_tag_iv_or_text_is_found);
    tcase_add_test(tcase, counters_and_wrong_parameters_are_refused);
    tcase_add_test(tcase, nothing_is_validated_and_nothing_runs_in_the_background);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
