/* Tests SP 800-108 with the vectors of NIST's validation program, every kind of PRF input, and
 * invalid parameters. */
#include "crypto/mech/mech.h"

#include "tests/unit/fixture/crypto_fixture.h"

#define VARIABLE CK_SP800_108_ITERATION_VARIABLE
#define COUNTER CK_SP800_108_OPTIONAL_COUNTER
#define LENGTH CK_SP800_108_DKM_LENGTH
#define ARRAY CK_SP800_108_BYTE_ARRAY

static uint8_t room[1024];
static struct bytes_writer pieces;

static void begin_pieces(void)
{
    bytes_writer_init(&pieces, room, sizeof room);
}

static void add_number(uint8_t type, uint8_t form, uint16_t size)
{
    bytes_write_u8(&pieces, type);
    bytes_write_u8(&pieces, form);
    bytes_write_u16(&pieces, size);
}

static void add_array(struct bytes data)
{
    if (data.size > 0) {
        add_number(ARRAY, 0, (uint16_t)data.size);
        bytes_write_span(&pieces, data.base, data.size);
    }
}

static struct bytes all_pieces(void)
{
    ck_assert(!pieces.failed);
    return whole(room, pieces.size);
}

static void assert_derives(struct key *key, const struct mech_params *params, struct bytes expected)
{
    struct secret *value;

    assert_ok(mech_derive(key, params, expected.size, &value));
    assert_bytes(view(value), expected);
    secret_free(value);
}

/* ---- known answers ---- */

static const struct {
    CK_MECHANISM_TYPE mode, prf;
    uint16_t counter_size; /* bytes; 0: none */
    const char *key, *iv, *before, *after, *value;
} known[] = {
    /* NIST CAVP, KDFCTR_gen: the counter before, after and in the middle of the fixed data. */
    {CKM_SP800_108_COUNTER_KDF, CKM_AES_CMAC, 1, "dff1e50ac0b69dc40f1051d46c2b069c", "", "",
     "c16e6e02c5a3dcc8d78b9ac1306877761310455b4e41469951d9e6c2245a064b"
     "33fd8c3b01203a7824485bf0a64060c4648b707d2607935699316ea5",
     "8be8f0869b3c0ba97b71863d1b9f7813"},
    {CKM_SP800_108_COUNTER_KDF, CKM_SHA256_HMAC, 4,
     "dd1d91b7d90b2bd3138533ce92b272fbf8a369316aefe242e659cc0ae238afe0", "", "",
     "01322b96b30acd197979444e468e1c5c6859bf1b1cf951b7e725303e237e46b8"
     "64a145fab25e517b08f8683d0315bb2911d80a0e8aba17f3b413faac",
     "10621342bfb0fd40046c0e29f2cfdbf0"},
    {CKM_SP800_108_COUNTER_KDF, CKM_SHA256_HMAC, 3,
     "585245d11e0b69d10e2ea39c76c8625003aa775037e476009856ac8e3e9f9b48", "",
     "1b8234e4a0c9f674fd6f29965bd03df4a8d30b17cf95b058ac46bc2fe9d8ec79"
     "a004a2e11165ae3131b9b9440abf9a6fded0d31af468aa56fee00158",
     "", "73781a39ab0f3cdae0d8ea9649ecbe9b"},
    {CKM_SP800_108_COUNTER_KDF, CKM_AES_CMAC, 2, "63cf79372dbe425d2c5832603fb96d93", "",
     "91f5b0021524e8f85dc4af0bb83a9386e89635d19f9e4652d8d1837d2cdcd0b2"
     "0fa50c1397ed450410cc9109b2ae1bad0b85",
     "81205d2dc8429ce7e428", "50569fc30e309a6337c14c5ba320271f"},
    /* KDFFeedback_gen: with a counter behind K(i-1), and without one. */
    {CKM_SP800_108_FEEDBACK_KDF, CKM_AES_CMAC, 1, "b270a032965c6c1f06c4a6f89f18f2d1",
     "858f8eb9d1d7c6b7bb7cb9eb690fb48f", "",
     "1a791bc6002f39333e1cf6dcdf8392f74f189c27fb6d8111993c2e4f48d656c0"
     "bd98fdcaf3e9af63e4fba28cb2935beaa24ed2",
     "2ae3daac8fd12a7a8133e8a0a440d1a2a6aae78bb0e14a092818f93857c8efef"
     "b2e92b0f2198514c667f8d6773ddc0bb3ea42b86999a90bb384a619eb185f1ed"},
    {CKM_SP800_108_FEEDBACK_KDF, CKM_SHA256_HMAC, 4,
     "94d74ec6747861a3b06fbf8db8bcce620bdca7f1edaa5155d34b58eb29df55d9",
     "694746501393b2fdd1220eb4e53a41961f760edb43a4216d6a2a7c0306ba162b", "",
     "e67c92a5816746464d8f12e32167664de4f183d6c5a867707103db44b697ff50"
     "434d21864c4fd1df7fe99629be0894eaa44ca6",
     "1475bf8c0b29c217207165c6618b99e59af773706e9afb11a1b46bbb7bc98b26"
     "bfaa24d39d168a6c5ae5e58d25e9817785ffdd1e419bcbc9ed043ef42223c4b6"},
    {CKM_SP800_108_FEEDBACK_KDF, CKM_SHA256_HMAC, 0,
     "4b02ffb1cb9987496e19872597b026f7409d92433f9135068c29307985598586",
     "5c2a2262d14994904c9c2de36d66c7ebdaed32b5cc441c222258857f5af29bea", "",
     "a38f30844136c33e00d4254a8bc5f51e8473ac20e5628e77e4d91a704d58bf0d"
     "4d0fefb5f92d897f1958b0af188180b2e2d2f7",
     "ef46a7cc3f2fd3aac2d55c7386b99279098ad8af07e113c683e43601d3e0c9a4"
     "8165a580d60b9c2df75cdfc066855607c0dd51ad8fc0296c3f72e83d3d5742e2"},
    /* KDFDblPipeline_gen. */
    {CKM_SP800_108_DOUBLE_PIPELINE_KDF, CKM_AES_CMAC, 4, "34f0c2542bfe13c7149b68c8a1ef636b", "", "",
     "daefcc52d6e32e1614109268933087fce3d64a5a6f111ba1a8d343a1e388a175"
     "2aaea93853be52864997a81c84b04c4f3ff3bd",
     "fc0eae673e7db3c4660668e187bcd81d5ca9b89213d8d741e71c9bab89bb4fb3"
     "c4df541d89a8117f0f56b0f15111ae28abf81fb7d7349fbbcaf01137e4d73527"},
    {CKM_SP800_108_DOUBLE_PIPELINE_KDF, CKM_SHA256_HMAC, 1,
     "abd3b2464d5312d8cb2807ef4e3bf7cf91c7e4e990adac11f29afa513934cd08", "", "",
     "5872e2962f8467f7895189abb7d1f5f2d301498ac2f9de8faaac4a4e79b3a2b5"
     "ded58aed6d619e12045a0273df9845750a50a3",
     "da7e3b5c5d5b3c8623ce56d855e0737dd6f086d96054ebc1a588a147e7a68a15"
     "7bd2abddbe1fccadc4499782e763908a914005f2767dca36395abec5efb39cb7"},
};

START_TEST(the_vectors_of_nist_come_out)
{
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        bool counts = known[i].mode == CKM_SP800_108_COUNTER_KDF;
        struct mech_params params = {
            .type = known[i].mode, .hash = known[i].prf, .iv = hex(known[i].iv)};
        struct key *key = secret_key(known[i].prf == CKM_AES_CMAC ? CKK_AES : CKK_GENERIC_SECRET,
                                     hex(known[i].key));

        begin_pieces();
        add_array(hex(known[i].before));
        add_number(VARIABLE, 0, counts ? known[i].counter_size : 0);
        if (!counts && known[i].counter_size > 0) {
            add_number(COUNTER, 0, known[i].counter_size);
        }
        add_array(hex(known[i].after));
        params.info = all_pieces();
        assert_derives(key, &params, hex(known[i].value));
        key_free(key);
    }
}
END_TEST

/* Each output is one HMAC, computed here from what the PRF should be given. */
START_TEST(numbers_stand_where_and_as_they_are_asked_for)
{
    static const struct {
        uint8_t form;
        const char *first, *second; /* the length, the label and the counter */
    } rows[] = {
        {0, "0180ff0001", "0180ff0002"},
        {MECH_PIECE_LITTLE_ENDIAN, "8001ff0100", "8001ff0200"},
        {MECH_PIECE_OF_SEGMENTS, "0200ff0001", "0200ff0002"},
    };
    struct key *key = secret_key(CKK_GENERIC_SECRET, hex("0102030405060708"));
    struct mech_params hmac = {.type = CKM_SHA256_HMAC};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct mech_params params = {.type = CKM_SP800_108_COUNTER_KDF, .hash = CKM_SHA256_HMAC};
        uint8_t expected[64];
        size_t size;

        begin_pieces();
        add_number(LENGTH, rows[i].form, 2);
        add_array(hex("ff"));
        add_number(VARIABLE, rows[i].form & MECH_PIECE_LITTLE_ENDIAN, 2);
        params.info = all_pieces();
        assert_ok(mech_sign(key, &hmac, hex(rows[i].first), expected, 32, &size));
        assert_ok(mech_sign(key, &hmac, hex(rows[i].second), expected + 32, 32, &size));
        assert_derives(key, &params, whole(expected, 48));
    }
    key_free(key);
}
END_TEST

/* ---- refusals ---- */

static void assert_refused(struct key *key, const struct mech_params *params, size_t size,
                           enum qh_err err)
{
    struct secret *value = NULL;

    ck_assert_int_eq(mech_derive(key, params, size, &value), err);
    ck_assert_ptr_null(value);
}

static const struct {
    bool counts;
    struct {
        uint8_t type;
        uint16_t size;
    } list[3];
    enum qh_err err;
} wrong[] = {
    {true, {{0}}, QH_EPARAMETER}, /* nothing at all */
    {true, {{LENGTH, 2}}, QH_EPARAMETER},
    {true, {{VARIABLE, 0}}, QH_EPARAMETER},
    {true, {{VARIABLE, 9}}, QH_EPARAMETER},
    {true, {{VARIABLE, 1}, {VARIABLE, 1}}, QH_EPARAMETER},
    {true, {{VARIABLE, 1}, {COUNTER, 1}}, QH_EPARAMETER},
    {true, {{VARIABLE, 1}, {LENGTH, 2}, {LENGTH, 2}}, QH_EPARAMETER},
    {true, {{VARIABLE, 1}, {LENGTH, 1}}, QH_EPARAMETER}, /* 2,048 bits */
    {true, {{VARIABLE, 1}, {ARRAY, 1}}, QH_EPARAMETER},  /* which is not there */
    {true, {{VARIABLE, 1}, {ARRAY + 1, 1}}, QH_EPARAMETER},
    {true, {{VARIABLE, 1}, {LENGTH, 2}}, QH_OK},
    {false, {{VARIABLE, 1}}, QH_EPARAMETER},
    {false, {{VARIABLE, 0}, {COUNTER, 0}}, QH_EPARAMETER},
    {false, {{VARIABLE, 0}, {COUNTER, 1}, {COUNTER, 1}}, QH_EPARAMETER},
    {false, {{COUNTER, 1}}, QH_EPARAMETER},
    {false, {{VARIABLE, 0}, {COUNTER, 1}, {LENGTH, 8}}, QH_OK},
};

START_TEST(pieces_that_make_no_input_are_refused)
{
    struct key *key = secret_key(CKK_GENERIC_SECRET, hex("0102030405060708"));

    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct mech_params params = {.type = wrong[i].counts ? CKM_SP800_108_COUNTER_KDF
                                                             : CKM_SP800_108_FEEDBACK_KDF,
                                     .hash = CKM_SHA256_HMAC};

        begin_pieces();
        for (size_t j = 0; j < 3 && wrong[i].list[j].type != 0; j++) {
            add_number(wrong[i].list[j].type, 0, wrong[i].list[j].size);
        }
        params.info = all_pieces();
        if (wrong[i].err != QH_OK) {
            assert_refused(key, &params, 256, wrong[i].err);
        } else {
            struct secret *value;

            assert_ok(mech_derive(key, &params, 256, &value));
            secret_free(value);
        }
    }
    key_free(key);
}
END_TEST

START_TEST(a_counter_ends_where_it_has_no_more_bits)
{
    struct key *key = secret_key(CKK_AES, hex("000102030405060708090a0b0c0d0e0f"));
    struct key *generic = secret_key(CKK_GENERIC_SECRET, hex("000102030405060708090a0b0c0d0e0f"));
    struct mech_params params = {.type = CKM_SP800_108_COUNTER_KDF, .hash = CKM_AES_CMAC};
    struct secret *value;

    begin_pieces();
    add_number(VARIABLE, 0, 1);
    params.info = all_pieces();
    assert_ok(mech_derive(key, &params, 255 * 16, &value));
    secret_free(value);
    assert_refused(key, &params, 255 * 16 + 1, QH_EKEYSIZE);
    assert_refused(key, &params, 0, QH_EKEYSIZE);
    assert_refused(generic, &params, 16, QH_EKEYTYPE);
    params.hash = CKM_SHA256;
    assert_refused(key, &params, 16, QH_EPARAMETER);
    params.hash = CKM_SHA3_512_HMAC;
    assert_ok(mech_derive(key, &params, KEY_SECRET_SIZE_MAX, &value));
    secret_free(value);
    assert_refused(key, &params, KEY_SECRET_SIZE_MAX + 1, QH_EKEYSIZE);
    key_free(key);
    key_free(generic);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("mech_sp800");
    TCase *tests = tcase_create("mech_sp800");

    tcase_add_test(tests, the_vectors_of_nist_come_out);
    tcase_add_test(tests, numbers_stand_where_and_as_they_are_asked_for);
    tcase_add_test(tests, pieces_that_make_no_input_are_refused);
    tcase_add_test(tests, a_counter_ends_where_it_has_no_more_bits);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
