/* Keys that not every partition takes, and keys that older nodes of the cluster do not know. */
#include <openssl/evp.h>

#include "tests/unit/fixture/handler_fixture.h"

static const uint8_t des_key[24] = {0x01, 0x23, 0x45, 0x67, 0x89, 0xab, 0xcd, 0xef,
                                    0x23, 0x45, 0x67, 0x89, 0xab, 0xcd, 0xef, 0x01,
                                    0x45, 0x67, 0x89, 0xab, 0xcd, 0xef, 0x01, 0x23};
static const uint8_t iv[8] = {8, 7, 6, 5, 4, 3, 2, 1};

static void begin_des(struct template *template, bool token)
{
    begin(template, CKO_SECRET_KEY, CKK_DES3);
    with(template, CKA_VALUE, span(des_key, sizeof des_key));
    with_flag(template, CKA_UNWRAP, true);
    with_flag(template, CKA_TOKEN, token);
}

START_TEST(a_weak_key_comes_in_if_the_policy_allows_it)
{
    struct template template;

    set_format(3);
    for (unsigned token = 0; token < 2; token++) {
        begin_des(&template, token == 1);
        set_legacy(false);
        run_create(HSM_ROLE_CO, &template, QH_EPOLICY);
        ck_assert_uint_eq(stored(), 0);
        set_legacy(true);
        run_create(HSM_ROLE_CO, &template, QH_OK);
        ck_assert_uint_eq(stored(), token);
    }
}
END_TEST

static void begin_brainpool(struct template *template, struct template *private_template)
{
    static const char name[] = "\x06\x09\x2b\x24\x03\x03\x02\x08\x01\x01\x07";

    *template = *private_template = empty;
    with(template, CKA_EC_PARAMS, span(name, sizeof name - 1));
    with_flag(private_template, CKA_TOKEN, true);
}

/* A released node would refuse to use them. */
START_TEST(further_kinds_wait_until_all_nodes_know_them)
{
    struct template template, private_template;

    set_legacy(true);
    for (unsigned format = 2; format <= 3; format++) {
        enum qh_err err = format == 2 ? QH_EUNSUPPORTED : QH_OK;

        set_format(format);
        begin_des(&template, true);
        run_create(HSM_ROLE_CO, &template, err);
        begin_des(&template, false);
        run_create(HSM_ROLE_CO, &template, err);
        begin_brainpool(&template, &private_template);
        run_generate(HSM_ROLE_CO, CKM_EC_KEY_PAIR_GEN, &template, &private_template, err);
    }
    ck_assert_uint_eq(stored(), 2);
}
END_TEST

static bool add_size(void *data, const struct store_record *record)
{
    *(size_t *)data += record->value.size;
    return true;
}

/* Returns the size of the new record. */
static size_t create_in_format(unsigned format)
{
    size_t before = 0, after = 0;
    struct template template;

    set_format(format);
    begin_aes(&template);
    with_flag(&template, CKA_TOKEN, true);
    store_scan(store, text_span("o/"), none, add_size, &before);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    store_scan(store, text_span("o/"), none, add_size, &after);
    return after - before;
}

START_TEST(records_are_compact_once_all_nodes_read_them)
{
    size_t wide = create_in_format(1);

    ck_assert_uint_eq(create_in_format(5), wide);
    ck_assert_uint_lt(create_in_format(6), wide * 2 / 3);
}
END_TEST

/* An AES key under triple DES, as OpenSSL wraps it. */
static struct bytes wrapped_key(uint8_t room[64])
{
    static const uint8_t value[32] = {5, 5, 5};
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    int first = 0, last = 0;

    ck_assert_int_eq(EVP_EncryptInit_ex(ctx, EVP_des_ede3_cbc(), NULL, des_key, iv), 1);
    ck_assert_int_eq(EVP_EncryptUpdate(ctx, room, &first, value, sizeof value), 1);
    ck_assert_int_eq(EVP_EncryptFinal_ex(ctx, room + first, &last), 1);
    EVP_CIPHER_CTX_free(ctx);
    return span(room, (size_t)(first + last));
}

START_TEST(a_weak_key_unwraps_while_the_policy_allows_it_and_stays)
{
    Quadhsm__Mechanism mechanism;
    struct template template, of_aes;
    struct kept key, session;
    uint8_t room[64];
    struct bytes keys[2], wrapped = wrapped_key(room);

    quadhsm__mechanism__init(&mechanism);
    mechanism.type = CKM_DES3_CBC_PAD;
    mechanism.iv = (ProtobufCBinaryData){sizeof iv, (uint8_t *)(uintptr_t)iv};
    set_format(3);
    set_legacy(true);
    begin_des(&template, true);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    keys[0] = keep_id(&key);
    begin_des(&template, false);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    keys[1] = keep_session(&session);
    begin(&of_aes, CKO_SECRET_KEY, CKK_AES);
    for (unsigned i = 0; i < 2; i++) {
        set_legacy(true);
        run_unwrap(HSM_ROLE_CO, keys[i], wrapped, &mechanism, &of_aes, QH_OK);
        ck_assert_uint_eq(answer_value(0, CKA_VALUE_LEN).base[0], 32);
        set_legacy(false);
        run_unwrap(HSM_ROLE_CO, keys[i], wrapped, &mechanism, &of_aes, QH_EPOLICY);
        ck_assert_ptr_nonnull(strstr(asked.response->detail, "quadhsm partition rules NAME"));
        ck_assert_ptr_nonnull(strstr(asked.response->detail, "--legacy on"));
        run_copy(HSM_ROLE_CO, i == 0 ? keys[i] : none, i == 1 ? keys[i] : none, &empty, QH_EPOLICY);
    }
    ck_assert_uint_eq(stored(), 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_kind");
    TCase *tests = tcase_create("handle_kind");

    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_add_test(tests, a_weak_key_comes_in_if_the_policy_allows_it);
    tcase_add_test(tests, further_kinds_wait_until_all_nodes_know_them);
    tcase_add_test(tests, records_are_compact_once_all_nodes_read_them);
    tcase_add_test(tests, a_weak_key_unwraps_while_the_policy_allows_it_and_stays);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
