/* Tests that multi-part uses of keys give the same results as single-part uses, and release no
 * output too early. */
#include "crypto/stream/stream.h"

#include "tests/unit/fixture/crypto_fixture.h"

#define PART MECH_STREAM_PART_SIZE
#define SIZE_MAX_HERE (2 * (size_t)PART + 33)
#define ROOM (SIZE_MAX_HERE + 64)

/* The sizes lie around a part boundary, and include a GCM tag that spans a boundary. */
static const size_t sizes[] = {0, 1, 1000, PART - 1, PART, PART + 1, 2 * PART - 8, 2 * PART + 33};
#define SIZES (sizeof sizes / sizeof sizes[0])

static uint8_t data[ROOM], made[ROOM], wanted[ROOM];
/* The offset at which the second pass sees a different byte, or SIZE_MAX for none. */
static size_t spoilt_at;
static unsigned passes; /* of the last run */

static void set_up(void)
{
    assert_ok(secret_setup());
    spoilt_at = SIZE_MAX;
    for (size_t i = 0; i < sizeof data; i++) {
        data[i] = (uint8_t)(i * 7 + (i >> 9));
    }
}

static struct mech_stream_use use_of(const struct mech_params *params, CK_FLAGS flag, size_t size,
                                     struct bytes signature)
{
    return (struct mech_stream_use){
        .params = params, .flag = flag, .size = size, .signature = signature};
}

/* One pass; the output is added to @made. */
static enum qh_err run_pass(struct mech_stream *state, struct key *key,
                            const struct mech_stream_use *use, const uint8_t *base, size_t *size,
                            enum mech_stream_next *next)
{
    size_t at = 0;
    enum qh_err err = QH_OK;

    do {
        size_t left = (size_t)use->size - at, part = left < PART ? left : PART;
        struct mech_stream_output output = {.out = made + *size,
                                            .room = mech_stream_room(state, key, use, part)};

        ck_assert(mech_stream_awaits(state, passes, at));
        ck_assert(!mech_stream_awaits(state, passes, at + PART));
        ck_assert_uint_le(*size + output.room, sizeof made);
        err = mech_stream_feed(state, key, use, whole(base + at, part), &output, next);
        *size += err == QH_OK ? output.size : 0;
        at += part;
    } while (err == QH_OK && *next == MECH_STREAM_NEXT_PART);
    return err;
}

/* Runs the whole use of @key on @base. The output is in @made. */
static enum qh_err run(struct key *key, const struct mech_stream_use *use, uint8_t *base,
                       size_t *ret_size)
{
    enum mech_stream_next next = MECH_STREAM_NEXT_PASS;
    struct mech_stream *state = NULL;
    size_t size = 0;
    enum qh_err err = mech_stream_begin(key, use, &state);

    for (passes = 0; err == QH_OK && next == MECH_STREAM_NEXT_PASS; passes++) {
        if (passes == 1) {
            ck_assert_uint_eq(size, 0); /* no output is released early */
            if (spoilt_at != SIZE_MAX) {
                base[spoilt_at] ^= 1;
            }
        }
        err = run_pass(state, key, use, base, &size, &next);
    }
    mech_stream_free(state);
    *ret_size = size;
    return err;
}

/* Signs in parts and in one piece. The keys are the two halves of a pair, or the same key twice. */
static void sign_like_one_piece(struct key *signer, struct key *verifier,
                                const struct mech_params *params, bool repeats)
{
    for (size_t i = 0; i < SIZES; i++) {
        struct mech_stream_use sign = use_of(params, CKF_SIGN, sizes[i], (struct bytes){NULL, 0});
        struct mech_stream_use verify;
        size_t size, wanted_size, none;

        assert_ok(run(signer, &sign, data, &size));
        if (repeats) {
            assert_ok(mech_sign(signer, params, whole(data, sizes[i]), wanted, sizeof wanted,
                                &wanted_size));
            assert_bytes(whole(made, size), whole(wanted, wanted_size));
        }
        memcpy(wanted, made, size);
        assert_ok(mech_verify(verifier, params, whole(data, sizes[i]), whole(wanted, size)));
        verify = use_of(params, CKF_VERIFY, sizes[i], whole(wanted, size));
        assert_ok(run(verifier, &verify, data, &none));
        ck_assert_uint_eq(none, 0);
        wanted[size / 2] ^= 1;
        ck_assert_int_eq(run(verifier, &verify, data, &none), QH_ESIGNATURE);
        wanted[size / 2] ^= 1;
        if (sizes[i] > 0) {
            data[sizes[i] - 1] ^= 1;
            ck_assert_int_eq(run(verifier, &verify, data, &none), QH_ESIGNATURE);
            data[sizes[i] - 1] ^= 1;
        }
        verify.signature.size--;
        ck_assert_int_eq(run(verifier, &verify, data, &none), QH_ESIGNATURESIZE);
    }
}

START_TEST(every_hmac_is_what_it_is_in_one_piece)
{
    unsigned count;
    const struct mech_info *table = mech_table(&count);
    static uint8_t value[200] = {1, 2, 3}; /* longer than some blocks */
    unsigned seen = 0;

    for (unsigned i = 0; i < count; i++) {
        struct mech_params params = {.type = table[i].type};

        if (table[i].key_type == CKK_GENERIC_SECRET && (table[i].flags & CKF_SIGN) != 0) {
            for (size_t size = 20; size <= sizeof value; size += 180) {
                struct key *key = secret_key(CKK_GENERIC_SECRET, whole(value, size));

                sign_like_one_piece(key, key, &params, true);
                key_free(key);
            }
            seen++;
        }
    }
    ck_assert_uint_ge(seen, 5);
}
END_TEST

START_TEST(a_cmac_is_what_it_is_in_one_piece)
{
    struct mech_params params = {.type = CKM_AES_CMAC};

    for (size_t size = 16; size <= 32; size += 8) {
        struct key *key = secret_key(CKK_AES, whole(data, size));

        sign_like_one_piece(key, key, &params, true);
        key_free(key);
    }
}
END_TEST

/* Old MACs are verified, and no new ones are made. */
START_TEST(a_cmac_with_triple_des_is_verified)
{
    struct mech_params params = {.type = CKM_DES3_CMAC};
    /* Each byte has odd parity. */
    static const uint8_t value[24] = {1, 1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2,
                                      2, 2, 2, 2, 4, 4, 4, 4, 4, 4, 4, 4};
    struct key *key = secret_key(CKK_DES3, whole(value, 24));
    struct mech_stream_use use = use_of(&params, CKF_VERIFY, PART + 3, whole(wanted, 8));
    struct mech_stream *state;
    size_t size = 0;

    ck_assert_ptr_nonnull(EVP_Q_mac(NULL, "CMAC", NULL, "DES-EDE3-CBC", NULL, value, 24, data,
                                    PART + 3, wanted, sizeof wanted, &size));
    ck_assert_uint_eq(size, 8);
    assert_ok(run(key, &use, data, &size));
    wanted[7] ^= 1;
    ck_assert_int_eq(run(key, &use, data, &size), QH_ESIGNATURE);
    use.flag = CKF_SIGN;
    ck_assert_int_eq(mech_stream_begin(key, &use, &state), QH_EMECHANISM);
    key_free(key);
}
END_TEST

START_TEST(an_ed25519_signature_is_the_one_that_openssl_makes)
{
    struct mech_params params = {.type = CKM_EDDSA};
    struct pair pair;

    for (unsigned i = 0; i < 4; i++) {
        pair_make_ec(&pair, CKK_EC_EDWARDS, OID_ED25519);
        sign_like_one_piece(pair.private_key, pair.public_key, &params, true);
        pair_close(&pair);
    }
}
END_TEST

/* RFC 8032, 7.1, test 3. */
START_TEST(an_ed25519_signature_of_the_standard_comes_out)
{
    struct bytes seed = hex("c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7");
    struct bytes signature =
        hex("6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac"
            "18ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a");
    struct mech_params params = {.type = CKM_EDDSA};
    struct mech_stream_use use = use_of(&params, CKF_SIGN, 2, (struct bytes){NULL, 0});
    uint8_t message[] = {0xaf, 0x82};
    struct pair pair;
    size_t size;

    assert_ok(key_import_ec_private(CKK_EC_EDWARDS, hex(OID_ED25519), seed, &pair.material,
                                    &pair.public));
    pair_open(&pair, CKK_EC_EDWARDS);
    assert_ok(run(pair.private_key, &use, message, &size));
    ck_assert_uint_eq(passes, 2);
    assert_bytes(whole(made, size), signature);
    use = use_of(&params, CKF_VERIFY, 2, signature);
    assert_ok(run(pair.public_key, &use, message, &size));
    pair_close(&pair);
}
END_TEST

/* S + L is the same number modulo the order L. RFC 8032, 5.1.7, refuses it, as OpenSSL does. */
START_TEST(an_ed25519_signature_has_one_form)
{
    static const uint8_t order[32] = {0xed, 0xd3, 0xf5, 0x5c, 0x1a, 0x63, 0x12, 0x58,       0xd6,
                                      0x9c, 0xf7, 0xa2, 0xde, 0xf9, 0xde, 0x14, [31] = 0x10};
    struct mech_params params = {.type = CKM_EDDSA};
    struct mech_stream_use use = use_of(&params, CKF_SIGN, 100, (struct bytes){NULL, 0});
    unsigned carry = 0;
    struct pair pair;
    size_t size;

    pair_make_ec(&pair, CKK_EC_EDWARDS, OID_ED25519);
    assert_ok(run(pair.private_key, &use, data, &size));
    memcpy(wanted, made, size);
    use = use_of(&params, CKF_VERIFY, 100, whole(wanted, size));
    assert_ok(run(pair.public_key, &use, data, &size));
    for (unsigned i = 0; i < 32; i++) {
        carry += wanted[32 + i] + order[i];
        wanted[32 + i] = (uint8_t)carry;
        carry >>= 8;
    }
    ck_assert_int_eq(run(pair.public_key, &use, data, &size), QH_ESIGNATURE);
    ck_assert_int_eq(mech_verify(pair.public_key, &params, whole(data, 100), use.signature),
                     QH_ESIGNATURE);
    pair_close(&pair);
}
END_TEST

/* Two messages with one R would give the private key away. */
START_TEST(an_ed25519_key_signs_no_data_that_changes_between_the_passes)
{
    struct mech_params params = {.type = CKM_EDDSA};
    struct mech_stream_use use = use_of(&params, CKF_SIGN, PART + 10, (struct bytes){NULL, 0});
    struct pair pair;
    size_t size;

    pair_make_ec(&pair, CKK_EC_EDWARDS, OID_ED25519);
    for (spoilt_at = 0; spoilt_at < PART + 10; spoilt_at += PART + 9) {
        ck_assert_int_eq(run(pair.private_key, &use, data, &size), QH_EDATA);
        ck_assert_uint_eq(passes, 2);
        ck_assert_uint_eq(size, 0);
    }
    pair_close(&pair);
}
END_TEST

START_TEST(an_ed448_key_takes_what_can_be_kept)
{
    struct mech_params params = {.type = CKM_EDDSA};
    struct mech_stream_use use =
        use_of(&params, CKF_SIGN, USE_KEPT_SIZE_MAX, (struct bytes){NULL, 0});
    struct mech_stream *state;
    struct pair pair;

    pair_make_ec(&pair, CKK_EC_EDWARDS, OID_ED448);
    sign_like_one_piece(pair.private_key, pair.public_key, &params, true);
    ck_assert_uint_eq(mech_stream_kept_size(pair.private_key, &use), USE_KEPT_SIZE_MAX);
    assert_ok(mech_stream_begin(pair.private_key, &use, &state));
    mech_stream_free(state);
    use.size++;
    ck_assert_int_eq(mech_stream_begin(pair.private_key, &use, &state), QH_EDATASIZE);
    pair_close(&pair);
}
END_TEST

START_TEST(a_mechanism_that_hashes_signs_the_hash_of_all_parts)
{
    struct mech_params params = {.type = CKM_SHA256_RSA_PKCS};
    struct pair pair;

    pair_make_rsa(&pair, 2048);
    sign_like_one_piece(pair.private_key, pair.public_key, &params, true);
    params = (struct mech_params){.type = CKM_SHA384_RSA_PKCS_PSS,
                                  .hash = CKM_SHA384,
                                  .mgf = CKG_MGF1_SHA384,
                                  .salt_size = 48};
    sign_like_one_piece(pair.private_key, pair.public_key, &params, false);
    pair_close(&pair);
    pair_make_ec(&pair, CKK_EC, OID_P384);
    params = (struct mech_params){.type = CKM_ECDSA_SHA512};
    sign_like_one_piece(pair.private_key, pair.public_key, &params, false);
    pair_close(&pair);
}
END_TEST

/* ---- GCM ---- */

static struct mech_params gcm_params(uint32_t tag_bits)
{
    return (struct mech_params){.type = CKM_AES_GCM,
                                .iv = hex("cafebabefacedbaddecaf888"),
                                .aad = text_bytes("additional"),
                                .tag_bits = tag_bits};
}

/* Encrypts all the data into @wanted with one OpenSSL call. */
static size_t openssl_encrypt(const uint8_t *key, size_t key_size, const struct mech_params *params,
                              size_t size)
{
    static const char *const names[] = {"AES-128-GCM", "AES-192-GCM", "AES-256-GCM"};
    EVP_CIPHER *cipher = EVP_CIPHER_fetch(NULL, names[key_size / 8 - 2], NULL);
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    size_t tag_size = params->tag_bits / 8;
    int made_size = 0;

    ck_assert_int_eq(EVP_EncryptInit_ex2(ctx, cipher, key, params->iv.base, NULL), 1);
    ck_assert_int_eq(
        EVP_EncryptUpdate(ctx, NULL, &made_size, params->aad.base, (int)params->aad.size), 1);
    ck_assert_int_eq(EVP_EncryptUpdate(ctx, wanted, &made_size, data, (int)size), 1);
    ck_assert_int_eq(EVP_EncryptFinal_ex(ctx, wanted + size, &made_size), 1);
    ck_assert_int_eq(EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, (int)tag_size, wanted + size),
                     1);
    EVP_CIPHER_CTX_free(ctx);
    EVP_CIPHER_free(cipher);
    return size + tag_size;
}

static void crypt_like_openssl(struct key *key, size_t key_size, const struct mech_params *params,
                               size_t size)
{
    struct mech_stream_use use = use_of(params, CKF_ENCRYPT, size, (struct bytes){NULL, 0});
    size_t made_size, wanted_size;

    assert_ok(run(key, &use, data, &made_size));
    wanted_size = openssl_encrypt(data, key_size, params, size);
    assert_bytes(whole(made, made_size), whole(wanted, wanted_size));
    use = use_of(params, CKF_DECRYPT, wanted_size, (struct bytes){NULL, 0});
    assert_ok(run(key, &use, wanted, &made_size));
    ck_assert_uint_eq(passes, 2);
    assert_bytes(whole(made, made_size), whole(data, size));
    /* Change the tag or the ciphertext. */
    for (unsigned i = 0; i < 2; i++) {
        size_t at = i == 0 ? wanted_size - 1 : 0;

        wanted[at] ^= 1;
        ck_assert_int_eq(run(key, &use, wanted, &made_size), QH_ECIPHERTEXT);
        ck_assert_uint_eq(passes, 1);
        wanted[at] ^= 1;
    }
}

START_TEST(gcm_gives_what_openssl_gives)
{
    static const uint32_t tags[] = {128, 96, 32};

    for (size_t key_size = 16; key_size <= 32; key_size += 8) {
        struct key *key = secret_key(CKK_AES, whole(data, key_size));
        struct mech_params params = gcm_params(tags[key_size / 8 - 2]);

        for (size_t i = 0; i < SIZES; i++) {
            crypt_like_openssl(key, key_size, &params, sizes[i]);
        }
        key_free(key);
    }
}
END_TEST

/* The changed part has not been authenticated. */
START_TEST(gcm_decrypts_no_part_that_changes_between_the_passes)
{
    struct key *key = secret_key(CKK_AES, whole(data, 16));
    struct mech_params params = gcm_params(128);
    struct mech_stream_use use = use_of(&params, CKF_DECRYPT, PART + 26, (struct bytes){NULL, 0});
    size_t size;

    assert_ok(mech_encrypt(key, &params, whole(data, PART + 10), wanted, sizeof wanted, &size));
    spoilt_at = 0;
    ck_assert_int_eq(run(key, &use, wanted, &size), QH_ECIPHERTEXT);
    ck_assert_uint_eq(passes, 2);
    ck_assert_uint_eq(size, 0);
    wanted[0] ^= 1;
    spoilt_at = PART + 9;
    ck_assert_int_eq(run(key, &use, wanted, &size), QH_ECIPHERTEXT);
    ck_assert_uint_eq(size, PART); /* the part before it was right */
    key_free(key);
}
END_TEST

START_TEST(gcm_has_a_limit_and_a_parameter)
{
    struct key *key = secret_key(CKK_AES, whole(data, 16));
    struct mech_params params = gcm_params(128);
    struct mech_stream_use use = use_of(&params, CKF_ENCRYPT, USE_GCM_SIZE_MAX, whole(NULL, 0));
    struct mech_stream *state = NULL;

    assert_ok(mech_stream_begin(key, &use, &state));
    mech_stream_free(state);
    use.size++;
    ck_assert_int_eq(mech_stream_begin(key, &use, &state), QH_EDATASIZE);
    use = use_of(&params, CKF_DECRYPT, (size_t)USE_GCM_SIZE_MAX + 16, whole(NULL, 0));
    assert_ok(mech_stream_begin(key, &use, &state));
    mech_stream_free(state);
    use.size++;
    ck_assert_int_eq(mech_stream_begin(key, &use, &state), QH_ECIPHERTEXTSIZE);
    use.size = 15;
    ck_assert_int_eq(mech_stream_begin(key, &use, &state), QH_ECIPHERTEXTSIZE);
    use.size = 16;
    params.tag_bits = 127;
    ck_assert_int_eq(mech_stream_begin(key, &use, &state), QH_EPARAMETER);
    params = gcm_params(128);
    params.iv.size = 0;
    ck_assert_int_eq(mech_stream_begin(key, &use, &state), QH_EPARAMETER);
    key_free(key);
}
END_TEST

START_TEST(a_mechanism_that_needs_everything_at_once_says_so)
{
    struct key *key = secret_key(CKK_AES, whole(data, 16));
    struct mech_params params = {.type = CKM_AES_CBC, .iv = whole(data, 16)};
    struct mech_stream_use use = use_of(&params, CKF_ENCRYPT, 2 * PART, whole(NULL, 0));
    struct mech_stream *state = NULL;

    ck_assert_int_eq(mech_stream_begin(key, &use, &state), QH_EDATASIZE);
    ck_assert_uint_eq(mech_stream_size_max(mech_find(CKM_AES_CBC), CKF_ENCRYPT), USE_DATA_SIZE_MAX);
    use.flag = CKF_DECRYPT;
    ck_assert_int_eq(mech_stream_begin(key, &use, &state), QH_ECIPHERTEXTSIZE);
    use.flag = CKF_SIGN;
    ck_assert_int_eq(mech_stream_begin(key, &use, &state), QH_EMECHANISM);
    params.type = CKM_SHA256_HMAC;
    ck_assert_int_eq(mech_stream_begin(key, &use, &state), QH_EKEYTYPE);
    key_free(key);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("mech_long");
    TCase *tests = tcase_create("mech_long");

    tcase_set_timeout(tests, 120);
    tcase_add_checked_fixture(tests, set_up, NULL);
    tcase_add_test(tests, every_hmac_is_what_it_is_in_one_piece);
    tcase_add_test(tests, a_cmac_is_what_it_is_in_one_piece);
    tcase_add_test(tests, a_cmac_with_triple_des_is_verified);
    tcase_add_test(tests, an_ed25519_signature_is_the_one_that_openssl_makes);
    tcase_add_test(tests, an_ed25519_signature_of_the_standard_comes_out);
    tcase_add_test(tests, an_ed25519_signature_has_one_form);
    tcase_add_test(tests, an_ed25519_key_signs_no_data_that_changes_between_the_passes);
    tcase_add_test(tests, an_ed448_key_takes_what_can_be_kept);
    tcase_add_test(tests, a_mechanism_that_hashes_signs_the_hash_of_all_parts);
    tcase_add_test(tests, gcm_gives_what_openssl_gives);
    tcase_add_test(tests, gcm_decrypts_no_part_that_changes_between_the_passes);
    tcase_add_test(tests, gcm_has_a_limit_and_a_parameter);
    tcase_add_test(tests, a_mechanism_that_needs_everything_at_once_says_so);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
