/* Tests the pure parts of the commands that use keys: the choice of a mechanism, the forms of
 * signatures, the frame of a message, and names. tests/integration/run-use.sh has the commands. */
#include <string.h>

#include "base/limits.h"
#include "cli/use/envelope.h"
#include "cli/use/scheme.h"
#include "cli/use/subject.h"
#include "tests/lib/test.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))

/* ---- the choice ---- */

static const struct choice {
    CK_KEY_TYPE key_type;
    const char *curve;
    CK_FLAGS use;
    uint64_t of_key, of_other_half, of_rules; /* the only mechanism of each list; 0: no list */
    const char *hash;
    enum qh_err err;
    uint64_t sent, whole, size_max;
} choices[] = {
    /* clang-format off */
    {CKK_EC, "P-224", CKF_SIGN, 0, 0, 0, NULL, QH_OK, CKM_ECDSA, CKM_ECDSA_SHA256, UINT64_MAX},
    {CKK_EC, "brainpoolP512r1", CKF_SIGN, 0, 0, 0, NULL, QH_OK, CKM_ECDSA, CKM_ECDSA_SHA512, UINT64_MAX},
    {CKK_EC, "P-384", CKF_SIGN, 0, 0, 0, "SHA256", QH_OK, CKM_ECDSA, CKM_ECDSA_SHA256, UINT64_MAX},
    {CKK_EC, "P-384", CKF_SIGN, 0, 0, CKM_ECDSA_SHA256, NULL, QH_OK, CKM_ECDSA, CKM_ECDSA_SHA256, UINT64_MAX},
    {CKK_EC, "P-256", CKF_SIGN, CKM_ECDSA_SHA256, 0, CKM_ECDSA, NULL, QH_EMECHANISM, 0, 0, 0},
    {CKK_EC, "P-256", CKF_ENCRYPT, 0, 0, 0, NULL, QH_EKEYTYPE, 0, 0, 0},
    {CKK_RSA, NULL, CKF_SIGN, CKM_RSA_PKCS_PSS, 0, 0, NULL, QH_OK, CKM_RSA_PKCS_PSS, CKM_SHA256_RSA_PKCS_PSS, UINT64_MAX},
    {CKK_RSA, NULL, CKF_SIGN, CKM_SHA512_RSA_PKCS, 0, 0, NULL, QH_OK, CKM_SHA512_RSA_PKCS, CKM_SHA512_RSA_PKCS, UINT64_MAX},
    {CKK_RSA, NULL, CKF_VERIFY, 0, CKM_SHA384_RSA_PKCS_PSS, 0, NULL, QH_OK, CKM_RSA_PKCS_PSS, CKM_SHA384_RSA_PKCS_PSS, UINT64_MAX},
    {CKK_RSA, NULL, CKF_VERIFY, 0, CKM_RSA_X_509, 0, NULL, QH_OK, CKM_RSA_PKCS, CKM_SHA256_RSA_PKCS, UINT64_MAX},
    {CKK_RSA, NULL, CKF_ENCRYPT, 0, 0, 0, "sha1", QH_OK, CKM_RSA_PKCS_OAEP, CKM_RSA_PKCS_OAEP, 214},
    {CKK_RSA, NULL, CKF_DECRYPT, CKM_RSA_PKCS, 0, 0, NULL, QH_EMECHANISM, 0, 0, 0},
    {CKK_EC_EDWARDS, "ed25519", CKF_SIGN, 0, 0, 0, NULL, QH_OK, CKM_EDDSA, CKM_EDDSA, UINT64_MAX},
    {CKK_EC_EDWARDS, "ed448", CKF_SIGN, 0, 0, 0, NULL, QH_OK, CKM_EDDSA, CKM_EDDSA, USE_KEPT_SIZE_MAX},
    {CKK_EC_EDWARDS, "ed448", CKF_SIGN, 0, 0, 0, "sha256", QH_EINVAL, 0, 0, 0},
    {CKK_EC_MONTGOMERY, "x25519", CKF_SIGN, 0, 0, 0, NULL, QH_EKEYTYPE, 0, 0, 0},
    {CKK_ML_DSA, NULL, CKF_SIGN, 0, 0, 0, NULL, QH_OK, CKM_ML_DSA, CKM_ML_DSA, USE_DATA_SIZE_MAX},
    {CKK_SLH_DSA, NULL, CKF_VERIFY, 0, 0, 0, NULL, QH_OK, CKM_SLH_DSA, CKM_SLH_DSA, USE_DATA_SIZE_MAX},
    {CKK_ML_KEM, NULL, CKF_ENCRYPT, 0, 0, 0, NULL, QH_EKEYTYPE, 0, 0, 0},
    {CKK_DES3, NULL, CKF_DECRYPT, 0, 0, 0, NULL, QH_EKEYTYPE, 0, 0, 0},
    {CKK_AES, NULL, CKF_SIGN, 0, 0, 0, NULL, QH_OK, CKM_AES_CMAC, CKM_AES_CMAC, UINT64_MAX},
    {CKK_AES, NULL, CKF_ENCRYPT, CKM_AES_GCM, 0, 0, NULL, QH_EMECHANISM, 0, 0, 0},
    {CKK_SHA512_HMAC, NULL, CKF_SIGN, 0, 0, 0, NULL, QH_OK, CKM_SHA512_HMAC, CKM_SHA512_HMAC, UINT64_MAX},
    {CKK_SHA512_HMAC, NULL, CKF_SIGN, 0, 0, 0, "sha256", QH_EINVAL, 0, 0, 0},
    /* clang-format on */
};

static enum qh_err choose(const struct choice *choice, struct scheme *ret_scheme)
{
    static const uint8_t modulus[256] = {0x80};
    uint64_t lists[] = {quadhsm_little_endian(choice->of_key),
                        quadhsm_little_endian(choice->of_other_half)};
    const struct quadhsm_attribute attributes[] = {
        quadhsm_number(CKA_KEY_TYPE, choice->key_type),
        quadhsm_flag(CKA_ENCRYPT, true),
        quadhsm_flag(CKA_DECRYPT, true),
        quadhsm_flag(CKA_SIGN, true),
        quadhsm_flag(CKA_VERIFY, true),
        quadhsm_bytes(CKA_MODULUS, modulus, sizeof(modulus)),
        quadhsm_curve(choice->curve != NULL ? choice->curve : ""),
        quadhsm_bytes(CKA_ALLOWED_MECHANISMS, &lists[0], lists[0] != 0 ? 8 : 0),
    };
    struct quadhsm_attribute list =
        quadhsm_bytes(CKA_ALLOWED_MECHANISMS, &lists[1], lists[1] != 0 ? 8 : 0);
    struct quadhsm_object key = {.attributes = attributes,
                                 .attribute_count = (size_t)COUNT(attributes)};
    struct quadhsm_object other_half = {.attributes = &list, .attribute_count = 1};
    struct allowed rules = {.mechanism_count = choice->of_rules != 0,
                            .mechanisms = {choice->of_rules}};
    struct scheme_wish wish = {choice->use,
                               &key,
                               &other_half,
                               &rules,
                               choice->hash != NULL ? scheme_hash_named(choice->hash) : NULL,
                               false,
                               false};
    char detail[SCHEME_TEXT_ROOM] = "";
    enum qh_err err = scheme_choose(&wish, ret_scheme, detail);

    ck_assert((err == QH_OK) == (detail[0] == '\0'));
    return err;
}

START_TEST(mechanism_follows_the_key_its_list_and_the_rules)
{
    for (int i = 0; i < COUNT(choices); i++) {
        struct scheme scheme = {.type = 0};

        ck_assert_msg(choose(&choices[i], &scheme) == choices[i].err &&
                          scheme.mechanism.type == choices[i].sent &&
                          scheme.type == choices[i].whole && scheme.size_max == choices[i].size_max,
                      "row %d", i);
    }
    ck_assert_ptr_null(scheme_hash_named("sha"));
    ck_assert_ptr_null(scheme_hash_named("sha2566"));
}
END_TEST

START_TEST(ecdsa_signature_has_one_encoding)
{
    static const uint8_t der[] = {0x30, 0x07, 0x02, 0x01, 0x01, 0x02, 0x02, 0x00, 0x80, 0x00};
    static const uint8_t negative[] = {0x30, 0x06, 0x02, 0x01, 0x01, 0x02, 0x01, 0x80};
    static const uint8_t long_form[] = {0x30, 0x81, 0x06, 0x02, 0x01, 0x01, 0x02, 0x01, 0x01};
    const struct scheme scheme = {.key_type = CKK_EC, .bits = 521};
    const uint8_t raw[132] = {[65] = 0x01, [131] = 0x80};
    struct bytes exact = {der, sizeof(der) - 1};
    struct buffer result;

    ck_assert_int_eq(scheme_to_openssl(&scheme, (struct bytes){raw, sizeof(raw)}, &result), QH_OK);
    ck_assert_int_eq(bytes_compare(buffer_bytes(result), exact), 0);
    buffer_free(&result);
    ck_assert_int_eq(scheme_from_openssl(&scheme, exact, &result), QH_OK);
    ck_assert_int_eq(bytes_compare(buffer_bytes(result), (struct bytes){raw, sizeof(raw)}), 0);
    buffer_free(&result);
    ck_assert_int_eq(scheme_from_openssl(&scheme, (struct bytes){der, sizeof(der)}, &result),
                     QH_ESIGNATURE);
    ck_assert_int_eq(
        scheme_from_openssl(&scheme, (struct bytes){negative, sizeof(negative)}, &result),
        QH_ESIGNATURE);
    ck_assert_int_eq(
        scheme_from_openssl(&scheme, (struct bytes){long_form, sizeof(long_form)}, &result),
        QH_ESIGNATURE);
}
END_TEST

/* ---- the frame ---- */

static bool read_memory(void *argument, void *base, size_t room, size_t *ret_size)
{
    struct bytes_reader *reader = argument;

    *ret_size = room < reader->left ? room : reader->left;
    memcpy(base, bytes_read_span(reader, *ret_size).base, *ret_size);
    return true;
}

static void check_recipient(void *argument, const struct envelope *recipient)
{
    (void)argument;
    ck_assert(recipient->id_size <= ENVELOPE_ID_SIZE_MAX);
    ck_assert(recipient->key_size <= ENVELOPE_KEY_SIZE_MAX);
}

/* @earlier is the number of bytes of content that count as read already. */
static enum qh_err read_message(struct bytes message, uint64_t earlier,
                                struct envelope *ret_envelope)
{
    struct bytes_reader memory;
    struct envelope_reader reader = {
        .read = read_memory, .take = check_recipient, .argument = &memory, .content_size = earlier};
    uint8_t content[2];
    size_t size = 1;
    enum qh_err err;

    bytes_reader_init(&memory, message.base, message.size);
    err = envelope_read_head(&reader, ret_envelope);
    while (err == QH_OK && size > 0) {
        err = envelope_read_content(&reader, content, sizeof(content), &size);
    }
    return err == QH_OK ? envelope_read_tail(&reader, ret_envelope) : err;
}

static void add(struct bytes_writer *writer, struct bytes bytes)
{
    bytes_write_span(writer, bytes.base, bytes.size);
}

START_TEST(message_is_read_only_if_it_is_whole)
{
    const struct envelope sent = {.id = {1},
                                  .id_size = ENVELOPE_ID_SIZE_MAX,
                                  .wrapping_size = 32,
                                  .key_size = 32,
                                  .wrapped = {2},
                                  .nonce = {3},
                                  .tag = {4},
                                  .tag_size = 16};
    uint8_t frame[ENVELOPE_FRAME_ROOM], message[2 * ENVELOPE_FRAME_ROOM] = {0};
    struct bytes_writer writer;
    struct envelope got;
    struct bytes whole;

    bytes_writer_init(&writer, message, sizeof(message));
    add(&writer, envelope_head(&sent, frame));
    add(&writer, envelope_chunk(3, frame));
    bytes_write_span(&writer, "abc", 3);
    add(&writer, envelope_tail(&sent, frame));
    whole = (struct bytes){message, writer.size};
    for (size_t size = 0; size <= whole.size + 2; size++) {
        ck_assert_int_eq(read_message((struct bytes){message, size}, 0, &got),
                         size == whole.size ? QH_OK : QH_ECIPHERTEXT);
    }
    ck_assert_int_eq(read_message(whole, ENVELOPE_CONTENT_SIZE_MAX - 2, &got), QH_ECIPHERTEXT);
    ck_assert_int_eq(read_message(whole, ENVELOPE_CONTENT_SIZE_MAX - 3, &got), QH_OK);
    ck_assert_uint_eq(got.id_size, sent.id_size);
    ck_assert_mem_eq(got.wrapped, sent.wrapped, sizeof(sent.wrapped));
    ck_assert_mem_eq(got.nonce, sent.nonce, sizeof(sent.nonce));
    ck_assert_mem_eq(got.tag, sent.tag, sizeof(sent.tag));
}
END_TEST

/* ---- names ---- */

START_TEST(subject_is_read_in_both_forms_of_openssl)
{
    /* The results are as X509_NAME_oneline() prints them. */
    static const char *const rows[][2] = {
        {"/C=DE/O=a, b/CN=x=y/", "/C=DE/O=a, b/CN=x=y"},
        {"C = DE, O = \"a, b\" , CN=x y ", "/C=DE/O=a, b/CN=x y"},
        {"CN=M\\C3\\BCller\\,", "/CN=M\\xC3\\xBCller,"},
        {"/CN=a+2.5.4.10=b", "/CN=a+O=b"},
        {"", NULL},
        {"/", NULL},
        {"site", NULL},
        {"/CN=", NULL},
        {"/CN=a+", NULL},
        {"/CN=a\\", NULL},
        {"CN=\"a", NULL},
        {"/C=Germany", NULL},
        {"/CN=\xfc", NULL},
        {"CN=a\\00b", NULL},
        {"/CN=a/b", NULL},
    };

    for (int i = 0; i < COUNT(rows); i++) {
        char problem[SUBJECT_PROBLEM_ROOM], text[128];
        X509_NAME *name = NULL;

        ck_assert_msg(subject_parse(rows[i][0], &name, problem) ==
                          (rows[i][1] != NULL ? QH_OK : QH_EINVAL),
                      "%s", rows[i][0]);
        if (name != NULL) {
            ck_assert_str_eq(X509_NAME_oneline(name, text, sizeof(text)), rows[i][1]);
        }
        X509_NAME_free(name);
    }
}
END_TEST

START_TEST(alternative_name_gets_its_type_or_is_refused)
{
    static const int types[] = {GEN_DNS, GEN_IPADD, GEN_IPADD, GEN_EMAIL, GEN_URI, GEN_DNS};
    static const char *const wrong[] = {"",    "a,",      "IP:a",    "m\xc3\xbcller.example",
                                        "a b", "RID:1.2", "email:a", "10.0.0.256"};
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    char problem[SUBJECT_PROBLEM_ROOM];

    ck_assert_int_eq(
        subject_add_names("*.a.example, 10.0.0.1,::1,a@b,spiffe://a/b,dns:1.2.3.4", names, problem),
        QH_OK);
    ck_assert_int_eq(sk_GENERAL_NAME_num(names), COUNT(types));
    for (int i = 0; i < COUNT(types); i++) {
        ck_assert_int_eq(sk_GENERAL_NAME_value(names, i)->type, types[i]);
    }
    for (int i = 0; i < COUNT(wrong); i++) {
        ck_assert_msg(subject_add_names(wrong[i], names, problem) == QH_EINVAL, "%s", wrong[i]);
    }
    GENERAL_NAMES_free(names);
}
END_TEST

START_TEST(names_have_a_limit)
{
    char text[SUBJECT_LENGTH_MAX + 2] = "/DC=";
    char problem[SUBJECT_PROBLEM_ROOM];
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    X509_NAME *name = NULL;

    memset(text + 4, 'a', SUBJECT_LENGTH_MAX - 3);
    ck_assert_int_eq(subject_parse(text, &name, problem), QH_EINVAL);
    text[SUBJECT_LENGTH_MAX] = '\0';
    ck_assert_int_eq(subject_parse(text, &name, problem), QH_OK);
    memset(text, 'a', SUBJECT_LENGTH_MAX + 1);
    ck_assert_int_eq(subject_add_names(text, names, problem), QH_EINVAL);
    ck_assert_int_eq(subject_add_names(text + 1, names, problem), QH_OK);
    GENERAL_NAMES_free(names);
    X509_NAME_free(name);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("use");
    TCase *tcase = tcase_create("use");

    tcase_add_test(tcase, mechanism_follows_the_key_its_list_and_the_rules);
    tcase_add_test(tcase, ecdsa_signature_has_one_encoding);
    tcase_add_test(tcase, message_is_read_only_if_it_is_whole);
    tcase_add_test(tcase, subject_is_read_in_both_forms_of_openssl);
    tcase_add_test(tcase, alternative_name_gets_its_type_or_is_refused);
    tcase_add_test(tcase, names_have_a_limit);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
