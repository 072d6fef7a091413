/* Mechanisms: parameters, keys that fit, sizes known beforehand, and splitting. */
#include "client/api/attribute.h"
#include "pkcs11/mechanism.h"

#include <string.h>

#include "crypto/key/pq_set.h"
#include "pkcs11/version32.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/attributes.h"

static CK_RV open_with(CK_MECHANISM_TYPE type, void *parameter, CK_ULONG size, CK_FLAGS use,
                       struct mechanism *ret_mechanism)
{
    CK_MECHANISM from = {type, parameter, size};

    return mechanism_open(&from, use, ret_mechanism);
}

/* ---- parameters ---- */

START_TEST(gcm_parameters_come_with_and_without_bits)
{
    uint8_t iv[12] = "0123456789a";
    uint8_t aad[5] TEST_NONSTRING = "aadaa";
    CK_NSS_GCM_PARAMS without = {iv, sizeof iv, aad, sizeof aad, 128};
    CK_GCM_PARAMS_V3 with = {iv, sizeof iv, 0, aad, sizeof aad, 96};
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_AES_GCM, &without, sizeof without, CKF_ENCRYPT, &mechanism),
                      CKR_OK);
    ck_assert_uint_eq(mechanism.params.iv_size, 12);
    ck_assert_mem_eq(mechanism.params.iv, iv, 12);
    ck_assert_mem_eq(mechanism.params.aad, aad, 5);
    ck_assert_uint_eq(mechanism.params.tag_bits, 128);
    /* Copied: the application's memory is its own again. */
    ck_assert_ptr_ne(mechanism.params.iv, iv);
    mechanism_close(&mechanism);
    ck_assert_uint_eq(open_with(CKM_AES_GCM, &with, sizeof with, CKF_DECRYPT, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism.params.iv_size, 12);
    ck_assert_uint_eq(mechanism.params.aad_size, 5);
    ck_assert_uint_eq(mechanism.params.tag_bits, 96);
    mechanism_close(&mechanism);
}
END_TEST

START_TEST(signatures_of_ml_dsa_take_a_context)
{
    uint8_t context[MECH_CONTEXT_SIZE_MAX + 1] = "about";
    CK_SIGN_ADDITIONAL_CONTEXT with = {CKH_DETERMINISTIC_REQUIRED, context, MECH_CONTEXT_SIZE_MAX};
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_ML_DSA, NULL, 0, CKF_SIGN, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism.params.context_size, 0);
    mechanism_close(&mechanism);
    ck_assert_uint_eq(open_with(CKM_SLH_DSA, &with, sizeof with, CKF_SIGN, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism.params.hedge, CKH_DETERMINISTIC_REQUIRED);
    ck_assert_uint_eq(mechanism.params.context_size, MECH_CONTEXT_SIZE_MAX);
    ck_assert_mem_eq(mechanism.params.context, context, 5);
    mechanism_close(&mechanism);
    with.ulContextLen++;
    ck_assert_uint_eq(open_with(CKM_ML_DSA, &with, sizeof with, CKF_SIGN, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    with.ulContextLen = 0;
    with.hedgeVariant = CKH_DETERMINISTIC_REQUIRED + 1;
    ck_assert_uint_eq(open_with(CKM_ML_DSA, &with, sizeof with, CKF_SIGN, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
}
END_TEST

START_TEST(hashes_for_ml_dsa_are_named)
{
    CK_HASH_SIGN_ADDITIONAL_CONTEXT with = {CKH_HEDGE_PREFERRED, NULL, 0, CKM_SHA512};
    struct quadhsm_mechanism plain;
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_HASH_ML_DSA, &with, sizeof with, CKF_SIGN, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism.params.hash, CKM_SHA512);
    mechanism_close(&mechanism);
    ck_assert_uint_eq(open_with(CKM_HASH_ML_DSA, NULL, 0, CKF_SIGN, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    with.hash = CKM_SHA_1;
    ck_assert_uint_eq(open_with(CKM_HASH_ML_DSA, &with, sizeof with, CKF_SIGN, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    with.hash = CKM_ML_DSA;
    ck_assert_uint_eq(open_with(CKM_HASH_ML_DSA, &with, sizeof with, CKF_SIGN, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    ck_assert_uint_eq(open_with(CKM_HASH_SLH_DSA_SHA256, NULL, 0, CKF_SIGN, &mechanism), CKR_OK);
    ck_assert(mechanism_split(&mechanism, &plain));
    ck_assert_uint_eq(plain.type, CKM_HASH_SLH_DSA);
    ck_assert_uint_eq(plain.hash, CKM_SHA256);
    mechanism_close(&mechanism);
}
END_TEST

START_TEST(gcm_parameters_out_of_range_are_refused)
{
    static uint8_t aad[MECHANISM_AAD_SIZE_MAX + 1];
    uint8_t iv[MECH_IV_SIZE_MAX + 1] = {0};
    CK_GCM_PARAMS_V3 gcm = {iv, MECH_IV_SIZE_MAX, 0, aad, MECHANISM_AAD_SIZE_MAX, 128};
    CK_GCM_PARAMS_V3 good = gcm;
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_AES_GCM, &gcm, sizeof gcm, CKF_ENCRYPT, &mechanism), CKR_OK);
    mechanism_close(&mechanism);
    gcm.ulIvLen++;
    ck_assert_uint_eq(open_with(CKM_AES_GCM, &gcm, sizeof gcm, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    gcm = good;
    gcm.ulAADLen++;
    ck_assert_uint_eq(open_with(CKM_AES_GCM, &gcm, sizeof gcm, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    gcm = good;
    for (gcm.ulTagBits = 0; gcm.ulTagBits <= 136; gcm.ulTagBits += 8) {
        bool exists = gcm.ulTagBits == 32 || gcm.ulTagBits == 64 ||
                      (gcm.ulTagBits >= 96 && gcm.ulTagBits <= 128);

        ck_assert_uint_eq(open_with(CKM_AES_GCM, &gcm, sizeof gcm, CKF_ENCRYPT, &mechanism),
                          exists ? CKR_OK : CKR_MECHANISM_PARAM_INVALID);
        if (exists) {
            mechanism_close(&mechanism);
        }
    }
    gcm = good;
    gcm.ulIvLen = 0;
    ck_assert_uint_eq(open_with(CKM_AES_GCM, &gcm, sizeof gcm, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    gcm = good;
    gcm.pAAD = NULL;
    ck_assert_uint_eq(open_with(CKM_AES_GCM, &gcm, sizeof gcm, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    ck_assert_uint_eq(open_with(CKM_AES_GCM, &good, sizeof good - 1, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    ck_assert_uint_eq(open_with(CKM_AES_GCM, NULL, sizeof good, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
}
END_TEST

START_TEST(ccm_says_how_much_there_will_be)
{
    uint8_t nonce[14] = "0123456789abc", aad[5] TEST_NONSTRING = "aadaa";
    CK_CCM_PARAMS good = {100, nonce, 12, aad, sizeof aad, 16}, ccm = good;
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_AES_CCM, &ccm, sizeof ccm, CKF_ENCRYPT, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism.params.iv_size, 12);
    ck_assert_uint_eq(mechanism.params.aad_size, 5);
    ck_assert_uint_eq(mechanism.params.tag_bits, 128);
    ck_assert_uint_eq(mechanism.params.key_bits, 800);
    mechanism_close(&mechanism);
    /* Nobody knows how long a private key is. */
    ck_assert_uint_eq(open_with(CKM_AES_CCM, &ccm, sizeof ccm, CKF_WRAP, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism.params.key_bits, 0);
    mechanism_close(&mechanism);
    for (unsigned i = 0; i < 6; i++) {
        ccm = good;
        ccm.ulNonceLen = i == 0 ? 6 : i == 1 ? 14 : 13;
        ccm.ulMACLen = i == 2 ? 5 : i == 3 ? 18 : 16;
        ccm.ulDataLen = i == 4 ? 65536 : 100;
        ccm.pNonce = i == 5 ? NULL : nonce;
        ck_assert_uint_eq(open_with(CKM_AES_CCM, &ccm, sizeof ccm, CKF_ENCRYPT, &mechanism),
                          CKR_MECHANISM_PARAM_INVALID);
    }
}
END_TEST

/* ---- derivation ---- */

START_TEST(simple_derivations_take_data_or_a_key_or_a_bit)
{
    uint8_t data[32] = "thirty-two bytes, two blocks ..";
    CK_KEY_DERIVATION_STRING_DATA string = {data, sizeof data};
    CK_AES_CBC_ENCRYPT_DATA_PARAMS cbc = {"the iv of 16 by", data, 32};
    CK_OBJECT_HANDLE other = 7;
    CK_EXTRACT_PARAMS first = 21;
    struct mechanism mechanism;

    ck_assert_uint_eq(
        open_with(CKM_XOR_BASE_AND_DATA, &string, sizeof string, CKF_DERIVE, &mechanism), CKR_OK);
    ck_assert_mem_eq(mechanism.params.shared_data, data, sizeof data);
    mechanism_close(&mechanism);
    ck_assert_uint_eq(open_with(CKM_AES_CBC_ENCRYPT_DATA, &cbc, sizeof cbc, CKF_DERIVE, &mechanism),
                      CKR_OK);
    ck_assert_mem_eq(mechanism.params.iv, cbc.iv, 16);
    ck_assert_uint_eq(mechanism.params.shared_data_size, 32);
    mechanism_close(&mechanism);
    string.ulLen = 31;
    ck_assert_uint_eq(
        open_with(CKM_AES_ECB_ENCRYPT_DATA, &string, sizeof string, CKF_DERIVE, &mechanism),
        CKR_MECHANISM_PARAM_INVALID);
    ck_assert_uint_eq(
        open_with(CKM_CONCATENATE_BASE_AND_KEY, &other, sizeof other, CKF_DERIVE, &mechanism),
        CKR_OK);
    ck_assert_uint_eq(mechanism.other_key, 7);
    mechanism_close(&mechanism);
    other = CK_INVALID_HANDLE;
    ck_assert_uint_eq(
        open_with(CKM_CONCATENATE_BASE_AND_KEY, &other, sizeof other, CKF_DERIVE, &mechanism),
        CKR_KEY_HANDLE_INVALID);
    ck_assert_uint_eq(
        open_with(CKM_EXTRACT_KEY_FROM_KEY, &first, sizeof first, CKF_DERIVE, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism.params.key_bits, 21);
    mechanism_close(&mechanism);
    first = 8 * KEY_SECRET_SIZE_MAX;
    ck_assert_uint_eq(
        open_with(CKM_EXTRACT_KEY_FROM_KEY, &first, sizeof first, CKF_DERIVE, &mechanism),
        CKR_MECHANISM_PARAM_INVALID);
}
END_TEST

/* The sample of PKCS#11 for SCP03. */
START_TEST(prf_data_parameters_are_written_piece_by_piece)
{
    static const uint8_t wanted[] = {4, 0, 2, 0, 0xde, 0xad, 3, 0, 2, 0, 1, 1, 2, 0};
    uint8_t label[] = {0xde, 0xad};
    CK_SP800_108_COUNTER_FORMAT counter = {CK_TRUE, 16};
    CK_SP800_108_DKM_LENGTH_FORMAT length = {CK_SP800_108_DKM_LENGTH_SUM_OF_KEYS, CK_FALSE, 16};
    CK_PRF_DATA_PARAM data[] = {
        {CK_SP800_108_BYTE_ARRAY, label, sizeof label},
        {CK_SP800_108_DKM_LENGTH, &length, sizeof length},
        {CK_SP800_108_ITERATION_VARIABLE, &counter, sizeof counter},
    };
    CK_SP800_108_KDF_PARAMS kdf = {CKM_AES_CMAC, 3, data, 0, NULL};
    struct mechanism mechanism;
    CK_DERIVED_KEY more;

    ck_assert_uint_eq(
        open_with(CKM_SP800_108_COUNTER_KDF, &kdf, sizeof kdf, CKF_DERIVE, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism.params.hash, CKM_AES_CMAC);
    ck_assert_uint_eq(mechanism.params.info_size, sizeof wanted);
    ck_assert_mem_eq(mechanism.params.info, wanted, sizeof wanted);
    mechanism_close(&mechanism);
    /* Of the other modes' iteration variable there is nothing to say. */
    ck_assert_uint_eq(
        open_with(CKM_SP800_108_DOUBLE_PIPELINE_KDF, &kdf, sizeof kdf, CKF_DERIVE, &mechanism),
        CKR_MECHANISM_PARAM_INVALID);
    data[2] = (CK_PRF_DATA_PARAM){CK_SP800_108_ITERATION_VARIABLE, NULL, 0};
    ck_assert_uint_eq(
        open_with(CKM_SP800_108_DOUBLE_PIPELINE_KDF, &kdf, sizeof kdf, CKF_DERIVE, &mechanism),
        CKR_OK);
    mechanism_close(&mechanism);
    ck_assert_uint_eq(
        open_with(CKM_SP800_108_COUNTER_KDF, &kdf, sizeof kdf, CKF_DERIVE, &mechanism),
        CKR_MECHANISM_PARAM_INVALID);
    data[2] = (CK_PRF_DATA_PARAM){CK_SP800_108_ITERATION_VARIABLE, &counter, sizeof counter};
    for (unsigned i = 0; i < 5; i++) {
        counter.ulWidthInBits = i == 0 ? 12 : i == 1 ? 72 : 16;
        length.dkmLengthMethod = i == 2 ? 3 : CK_SP800_108_DKM_LENGTH_SUM_OF_KEYS;
        kdf.prfType = i == 3 ? CKM_SHA256 : CKM_AES_CMAC;
        kdf.ulAdditionalDerivedKeys = i == 4;
        kdf.pAdditionalDerivedKeys = i == 4 ? &more : NULL;
        ck_assert_uint_eq(
            open_with(CKM_SP800_108_COUNTER_KDF, &kdf, sizeof kdf, CKF_DERIVE, &mechanism),
            CKR_MECHANISM_PARAM_INVALID);
    }
}
END_TEST

START_TEST(pss_takes_hash_mgf_and_salt_each_as_it_is_said)
{
    CK_RSA_PKCS_PSS_PARAMS pss = {CKM_SHA256, CKG_MGF1_SHA1, 7};
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_RSA_PKCS_PSS, &pss, sizeof pss, CKF_SIGN, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism.params.hash, CKM_SHA256);
    ck_assert_uint_eq(mechanism.params.mgf, CKG_MGF1_SHA1);
    ck_assert_uint_eq(mechanism.params.salt_size, 7);
    mechanism_close(&mechanism);
    ck_assert_uint_eq(open_with(CKM_SHA256_RSA_PKCS_PSS, &pss, sizeof pss, CKF_SIGN, &mechanism),
                      CKR_OK);
    mechanism_close(&mechanism);
    /* A mechanism that hashes with another hash than it says. */
    ck_assert_uint_eq(open_with(CKM_SHA384_RSA_PKCS_PSS, &pss, sizeof pss, CKF_SIGN, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    pss.hashAlg = CKM_RSA_PKCS;
    ck_assert_uint_eq(open_with(CKM_RSA_PKCS_PSS, &pss, sizeof pss, CKF_SIGN, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    ck_assert_uint_eq(open_with(CKM_RSA_PKCS_PSS, NULL, 0, CKF_SIGN, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
}
END_TEST

START_TEST(oaep_is_normal_without_a_label_and_takes_one)
{
    char label[] = "label";
    CK_RSA_PKCS_OAEP_PARAMS oaep = {CKM_SHA_1, CKG_MGF1_SHA256, CKZ_DATA_SPECIFIED, NULL, 0};
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_RSA_PKCS_OAEP, &oaep, sizeof oaep, CKF_ENCRYPT, &mechanism),
                      CKR_OK);
    ck_assert_uint_eq(mechanism.params.label_size, 0);
    ck_assert_uint_eq(mechanism.params.hash, CKM_SHA_1);
    ck_assert_uint_eq(mechanism.params.mgf, CKG_MGF1_SHA256);
    mechanism_close(&mechanism);
    oaep.source = 0;
    ck_assert_uint_eq(open_with(CKM_RSA_PKCS_OAEP, &oaep, sizeof oaep, CKF_ENCRYPT, &mechanism),
                      CKR_OK);
    mechanism_close(&mechanism);
    oaep.pSourceData = label;
    oaep.ulSourceDataLen = 5;
    ck_assert_uint_eq(open_with(CKM_RSA_PKCS_OAEP, &oaep, sizeof oaep, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    oaep.source = CKZ_DATA_SPECIFIED;
    ck_assert_uint_eq(open_with(CKM_RSA_PKCS_OAEP, &oaep, sizeof oaep, CKF_ENCRYPT, &mechanism),
                      CKR_OK);
    ck_assert_mem_eq(mechanism.params.label, "label", 5);
    mechanism_close(&mechanism);
    oaep.ulSourceDataLen = MECHANISM_LABEL_SIZE_MAX + 1;
    ck_assert_uint_eq(open_with(CKM_RSA_PKCS_OAEP, &oaep, sizeof oaep, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
}
END_TEST

START_TEST(cbc_takes_one_block_and_nothing_else)
{
    uint8_t iv[17] = "sixteen bytes ..";
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_AES_CBC, iv, 16, CKF_ENCRYPT, &mechanism), CKR_OK);
    ck_assert_mem_eq(mechanism.params.iv, iv, 16);
    mechanism_close(&mechanism);
    ck_assert_uint_eq(open_with(CKM_AES_CBC_PAD, iv, 15, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    ck_assert_uint_eq(open_with(CKM_AES_CBC_PAD, iv, 17, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    ck_assert_uint_eq(open_with(CKM_AES_CBC, NULL, 16, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
}
END_TEST

START_TEST(eddsa_is_pure_or_refused)
{
    CK_EDDSA_PARAMS eddsa = {CK_FALSE, 0, NULL};
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_EDDSA, NULL, 0, CKF_SIGN, &mechanism), CKR_OK);
    mechanism_close(&mechanism);
    ck_assert_uint_eq(open_with(CKM_EDDSA, &eddsa, sizeof eddsa, CKF_SIGN, &mechanism), CKR_OK);
    mechanism_close(&mechanism);
    eddsa.phFlag = CK_TRUE;
    ck_assert_uint_eq(open_with(CKM_EDDSA, &eddsa, sizeof eddsa, CKF_SIGN, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
    eddsa.phFlag = CK_FALSE;
    eddsa.ulContextDataLen = 1;
    ck_assert_uint_eq(open_with(CKM_EDDSA, &eddsa, sizeof eddsa, CKF_SIGN, &mechanism),
                      CKR_MECHANISM_PARAM_INVALID);
}
END_TEST

START_TEST(mechanisms_are_refused_for_what_they_do_not_do)
{
    struct mechanism mechanism;

    ck_assert_uint_eq(mechanism_open(NULL, CKF_SIGN, &mechanism), CKR_ARGUMENTS_BAD);
    ck_assert_uint_eq(open_with(0x7fffffff, NULL, 0, CKF_SIGN, &mechanism), CKR_MECHANISM_INVALID);
    ck_assert_uint_eq(open_with(CKM_ECDSA, NULL, 0, CKF_ENCRYPT, &mechanism),
                      CKR_MECHANISM_INVALID);
    ck_assert_uint_eq(open_with(CKM_SHA256, NULL, 0, CKF_SIGN, &mechanism), CKR_MECHANISM_INVALID);
}
END_TEST

/* A mechanism has no parameter if it opens without one and is not one of those whose parameter is
 * optional. */
START_TEST(a_mechanism_without_a_parameter_does_not_read_one)
{
    unsigned count = 0, tried = 0;
    const struct mech_info *table = mech_table(&count);

    for (unsigned i = 0; i < count; i++) {
        CK_MECHANISM_TYPE type = table[i].type;
        CK_FLAGS use = table[i].flags & -table[i].flags;
        bool optional = type == CKM_EDDSA || type == CKM_AES_KEY_WRAP ||
                        type == CKM_AES_KEY_WRAP_PAD || type == CKM_AES_KEY_WRAP_KWP ||
                        type == CKM_AES_KEY_WRAP_PKCS7 ||
                        (use == CKF_SIGN && pq_set_is_type(table[i].key_type));
        struct mechanism mechanism;

        if (open_with(type, NULL, 0, use, &mechanism) != CKR_OK) {
            continue;
        }
        mechanism_close(&mechanism);
        ck_assert_uint_eq(open_with(type, NULL, 1ul << 31, use, &mechanism), CKR_OK);
        mechanism_close(&mechanism);
        ck_assert_uint_eq(open_with(type, (void *)8, 1ul << 31, use, &mechanism),
                          optional ? CKR_MECHANISM_PARAM_INVALID : CKR_OK);
        mechanism_close(&mechanism);
        tried++;
    }
    ck_assert_uint_gt(tried, 50);
}
END_TEST

START_TEST(only_signing_looks_at_the_kind_of_hedging)
{
    CK_SIGN_ADDITIONAL_CONTEXT with = {99, NULL, 0};
    CK_HASH_SIGN_ADDITIONAL_CONTEXT hashed = {99, NULL, 0, CKM_SHA256};
    static const CK_FLAGS uses[] = {CKF_SIGN, CKF_MESSAGE_SIGN, CKF_VERIFY, CKF_MESSAGE_VERIFY};

    for (size_t i = 0; i < sizeof uses / sizeof uses[0]; i++) {
        CK_RV wanted = i < 2 ? CKR_MECHANISM_PARAM_INVALID : CKR_OK;
        struct mechanism mechanism = {.block = NULL};

        ck_assert_uint_eq(open_with(CKM_ML_DSA, &with, sizeof with, uses[i], &mechanism), wanted);
        ck_assert_uint_eq(mechanism.params.hedge, CKH_HEDGE_PREFERRED);
        mechanism_close(&mechanism);
        ck_assert_uint_eq(open_with(CKM_HASH_SLH_DSA, &hashed, sizeof hashed, uses[i], &mechanism),
                          wanted);
        mechanism_close(&mechanism);
    }
}
END_TEST

/* Encryption would ignore the generator, and use an IV that the application has not filled in. */
START_TEST(only_wrapping_takes_the_parameters_for_wrapping)
{
    uint8_t iv[12] = {0};
    CK_GCM_WRAP_PARAMS gcm = {iv, sizeof iv, 0, CKG_GENERATE, NULL, 0, 128};
    CK_CCM_WRAP_PARAMS ccm = {0, iv, sizeof iv, 0, CKG_GENERATE, NULL, 0, 16};
    static const CK_FLAGS uses[] = {CKF_ENCRYPT, CKF_DECRYPT, CKF_WRAP, CKF_UNWRAP};

    for (size_t i = 0; i < sizeof uses / sizeof uses[0]; i++) {
        CK_RV wanted = i < 2 ? CKR_MECHANISM_PARAM_INVALID : CKR_OK;
        struct mechanism mechanism = {.block = NULL};

        ck_assert_uint_eq(open_with(CKM_AES_GCM, &gcm, sizeof gcm, uses[i], &mechanism), wanted);
        mechanism_close(&mechanism);
        ck_assert_uint_eq(open_with(CKM_AES_CCM, &ccm, sizeof ccm, uses[i], &mechanism), wanted);
        mechanism_close(&mechanism);
    }
}
END_TEST

/* Java drops what goes one way only. */
START_TEST(offered_mechanisms_work_in_both_directions)
{
    unsigned count = 0;
    const struct mech_info *table = mech_table(&count);

    ck_assert_uint_gt(count, 20);
    for (unsigned i = 0; i < count; i++) {
        CK_FLAGS flags = mechanism_flags(&table[i]);

        if (table[i].key_type == CKK_DES3) { /* for what exists */
            continue;
        }
        ck_assert_uint_eq((flags & CKF_SIGN) != 0, (flags & CKF_VERIFY) != 0);
        ck_assert_uint_eq((flags & CKF_ENCRYPT) != 0, (flags & CKF_DECRYPT) != 0);
        ck_assert_uint_eq((flags & CKF_WRAP) != 0, (flags & CKF_UNWRAP) != 0);
        ck_assert_uint_eq((flags & CKF_SIGN_RECOVER) != 0, (flags & CKF_VERIFY_RECOVER) != 0);
        ck_assert_uint_eq((flags & CKF_MESSAGE_SIGN) != 0, (flags & CKF_MESSAGE_VERIFY) != 0);
        ck_assert_uint_eq((flags & CKF_MESSAGE_ENCRYPT) != 0, (flags & CKF_MESSAGE_DECRYPT) != 0);
        ck_assert_uint_eq(flags & CKF_HW, 0);
    }
}
END_TEST

/* ---- keys ---- */

static struct quadhsm_object *key_with(struct attributes_fixture *fixture, CK_OBJECT_CLASS class,
                                       CK_KEY_TYPE type, CK_ATTRIBUTE_TYPE use)
{
    fixture->count = 0;
    add_number(fixture, CKA_CLASS, class);
    add_number(fixture, CKA_KEY_TYPE, type);
    add_bytes(fixture, use, "\x01", 1);
    return fixture_object(fixture);
}

START_TEST(keys_fit_by_class_type_use_and_allowed_mechanisms)
{
    struct attributes_fixture fixture;
    struct quadhsm_object *key = key_with(&fixture, CKO_PRIVATE_KEY, CKK_RSA, CKA_SIGN);
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_SHA256_RSA_PKCS, NULL, 0, CKF_SIGN, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism_fits(&mechanism, CKF_SIGN, key), CKR_OK);
    ck_assert_uint_eq(mechanism_fits(&mechanism, CKF_VERIFY, key), CKR_KEY_TYPE_INCONSISTENT);
    key = key_with(&fixture, CKO_PRIVATE_KEY, CKK_EC, CKA_SIGN);
    ck_assert_uint_eq(mechanism_fits(&mechanism, CKF_SIGN, key), CKR_KEY_TYPE_INCONSISTENT);
    key = key_with(&fixture, CKO_PRIVATE_KEY, CKK_RSA, CKA_DECRYPT);
    ck_assert_uint_eq(mechanism_fits(&mechanism, CKF_SIGN, key), CKR_KEY_FUNCTION_NOT_PERMITTED);
    key = key_with(&fixture, CKO_CERTIFICATE, CKK_RSA, CKA_SIGN);
    ck_assert_uint_eq(mechanism_fits(&mechanism, CKF_SIGN, key), CKR_KEY_HANDLE_INVALID);
    key = key_with(&fixture, CKO_PRIVATE_KEY, CKK_RSA, CKA_SIGN);
    add_number(&fixture, CKA_ALLOWED_MECHANISMS, CKM_RSA_PKCS_PSS);
    key = fixture_object(&fixture);
    ck_assert_uint_eq(mechanism_fits(&mechanism, CKF_SIGN, key), CKR_MECHANISM_INVALID);
    ck_assert(attribute_allows(key, CKM_RSA_PKCS_PSS));
    mechanism_close(&mechanism);
}
END_TEST

START_TEST(hmac_takes_generic_secrets_and_keys_for_hmac)
{
    struct attributes_fixture fixture;
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_SHA256_HMAC, NULL, 0, CKF_SIGN, &mechanism), CKR_OK);
    ck_assert_uint_eq(
        mechanism_fits(&mechanism, CKF_SIGN,
                       key_with(&fixture, CKO_SECRET_KEY, CKK_GENERIC_SECRET, CKA_SIGN)),
        CKR_OK);
    ck_assert_uint_eq(mechanism_fits(&mechanism, CKF_SIGN,
                                     key_with(&fixture, CKO_SECRET_KEY, CKK_SHA256_HMAC, CKA_SIGN)),
                      CKR_OK);
    ck_assert_uint_eq(
        mechanism_fits(&mechanism, CKF_SIGN, key_with(&fixture, CKO_SECRET_KEY, CKK_AES, CKA_SIGN)),
        CKR_KEY_TYPE_INCONSISTENT);
    mechanism_close(&mechanism);
}
END_TEST

/* ---- splitting ---- */

START_TEST(mechanisms_that_hash_first_have_a_plain_one)
{
    static const struct {
        CK_MECHANISM_TYPE type, plain;
    } pairs[] = {
        {CKM_SHA1_RSA_PKCS, CKM_RSA_PKCS},     {CKM_SHA224_RSA_PKCS, CKM_RSA_PKCS},
        {CKM_SHA256_RSA_PKCS, CKM_RSA_PKCS},   {CKM_SHA384_RSA_PKCS, CKM_RSA_PKCS},
        {CKM_SHA512_RSA_PKCS, CKM_RSA_PKCS},   {CKM_ECDSA_SHA1, CKM_ECDSA},
        {CKM_ECDSA_SHA224, CKM_ECDSA},         {CKM_ECDSA_SHA256, CKM_ECDSA},
        {CKM_ECDSA_SHA384, CKM_ECDSA},         {CKM_ECDSA_SHA512, CKM_ECDSA},
        {CKM_SHA3_224_RSA_PKCS, CKM_RSA_PKCS}, {CKM_ECDSA_SHA3_512, CKM_ECDSA},
    };

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        struct mechanism mechanism;
        struct quadhsm_mechanism plain;

        ck_assert_uint_eq(open_with(pairs[i].type, NULL, 0, CKF_SIGN, &mechanism), CKR_OK);
        ck_assert(mechanism_split(&mechanism, &plain));
        ck_assert_uint_eq(plain.type, pairs[i].plain);
        ck_assert_uint_gt(
            mech_digest_info(mechanism.info->digest, (uint8_t[MECH_DIGEST_INFO_SIZE_MAX]){0}), 0);
        mechanism_close(&mechanism);
    }
}
END_TEST

START_TEST(others_have_none)
{
    static const CK_MECHANISM_TYPE types[] = {CKM_RSA_PKCS, CKM_ECDSA, CKM_EDDSA, CKM_SHA256_HMAC};

    for (size_t i = 0; i < 4; i++) {
        struct mechanism mechanism;
        struct quadhsm_mechanism plain;

        ck_assert_uint_eq(open_with(types[i], NULL, 0, CKF_SIGN, &mechanism), CKR_OK);
        ck_assert(!mechanism_split(&mechanism, &plain));
        mechanism_close(&mechanism);
    }
    ck_assert_uint_eq(mech_digest_info(CKM_RSA_PKCS, (uint8_t[MECH_DIGEST_INFO_SIZE_MAX]){0}), 0);
}
END_TEST

/* ---- sizes ---- */

static size_t signature_size(CK_MECHANISM_TYPE type, struct attributes_fixture *fixture)
{
    struct mechanism mechanism;
    size_t size;

    ck_assert_uint_eq(open_with(type, NULL, 0, CKF_SIGN, &mechanism), CKR_OK);
    size = mechanism_signature_size(&mechanism, fixture_object(fixture));
    mechanism_close(&mechanism);
    return size;
}

START_TEST(signature_sizes_are_known_from_the_key)
{
    static const uint8_t modulus[384];
    struct attributes_fixture rsa = {.count = 0};
    struct attributes_fixture p384 = {.count = 0};
    struct attributes_fixture ed25519 = {.count = 0};
    struct attributes_fixture named = {.count = 0};
    struct attributes_fixture unknown = {.count = 0};

    add_bytes(&rsa, CKA_MODULUS, modulus, sizeof modulus);
    add_bytes(&p384, CKA_EC_PARAMS, "\x06\x05\x2b\x81\x04\x00\x22", 7);
    add_bytes(&ed25519, CKA_EC_PARAMS, "\x06\x03\x2b\x65\x70", 5);
    add_bytes(&named, CKA_EC_PARAMS,
              "\x13\x0c"
              "edwards25519",
              14);
    add_bytes(&unknown, CKA_EC_PARAMS, "\x06\x01\x01", 3);
    ck_assert_uint_eq(signature_size(CKM_SHA256_RSA_PKCS, &rsa), 384);
    ck_assert_uint_eq(signature_size(CKM_ECDSA_SHA256, &p384), 96);
    ck_assert_uint_eq(signature_size(CKM_EDDSA, &ed25519), 64);
    ck_assert_uint_eq(signature_size(CKM_EDDSA, &named), 64);
    ck_assert_uint_eq(signature_size(CKM_ECDSA, &unknown), 0);
    ck_assert_uint_eq(signature_size(CKM_SHA384_HMAC, &unknown), 48);
}
END_TEST

START_TEST(sizes_of_encrypted_data_are_known)
{
    uint8_t iv[16] = {0};
    CK_GCM_PARAMS_V3 gcm = {iv, 12, 96, NULL, 0, 128};
    struct attributes_fixture none = {.count = 0};
    struct quadhsm_object *key = fixture_object(&none);
    struct mechanism mechanism;

    ck_assert_uint_eq(open_with(CKM_AES_CBC_PAD, iv, 16, CKF_ENCRYPT, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism_encrypted_size(&mechanism, key, 0), 16);
    ck_assert_uint_eq(mechanism_encrypted_size(&mechanism, key, 15), 16);
    ck_assert_uint_eq(mechanism_encrypted_size(&mechanism, key, 16), 32);
    ck_assert_uint_eq(mechanism_decrypted_size(&mechanism, key, 32), 32);
    ck_assert_uint_eq(mechanism_decrypted_least(&mechanism, 32), 16);
    mechanism_close(&mechanism);
    ck_assert_uint_eq(open_with(CKM_AES_GCM, &gcm, sizeof gcm, CKF_ENCRYPT, &mechanism), CKR_OK);
    ck_assert_uint_eq(mechanism_encrypted_size(&mechanism, key, 5), 21);
    ck_assert_uint_eq(mechanism_decrypted_size(&mechanism, key, 21), 5);
    ck_assert_uint_eq(mechanism_decrypted_size(&mechanism, key, 15), 0);
    ck_assert_uint_eq(mechanism_decrypted_least(&mechanism, 21), 5);
    mechanism_close(&mechanism);
}
END_TEST

static void add_cases(TCase *tcase)
{
    tcase_add_test(tcase, gcm_parameters_come_with_and_without_bits);
    tcase_add_test(tcase, gcm_parameters_out_of_range_are_refused);
    tcase_add_test(tcase, signatures_of_ml_dsa_take_a_context);
    tcase_add_test(tcase, hashes_for_ml_dsa_are_named);
    tcase_add_test(tcase, ccm_says_how_much_there_will_be);
    tcase_add_test(tcase, simple_derivations_take_data_or_a_key_or_a_bit);
    tcase_add_test(tcase, prf_data_parameters_are_written_piece_by_piece);
    tcase_add_test(tcase, pss_takes_hash_mgf_and_salt_each_as_it_is_said);
    tcase_add_test(tcase, oaep_is_normal_without_a_label_and_takes_one);
    tcase_add_test(tcase, cbc_takes_one_block_and_nothing_else);
    tcase_add_test(tcase, eddsa_is_pure_or_refused);
    tcase_add_test(tcase, mechanisms_are_refused_for_what_they_do_not_do);
    tcase_add_test(tcase, a_mechanism_without_a_parameter_does_not_read_one);
    tcase_add_test(tcase, only_signing_looks_at_the_kind_of_hedging);
    tcase_add_test(tcase, only_wrapping_takes_the_parameters_for_wrapping);
    tcase_add_test(tcase, offered_mechanisms_work_in_both_directions);
    tcase_add_test(tcase, keys_fit_by_class_type_use_and_allowed_mechanisms);
    tcase_add_test(tcase, hmac_takes_generic_secrets_and_keys_for_hmac);
    tcase_add_test(tcase, mechanisms_that_hash_first_have_a_plain_one);
    tcase_add_test(tcase, others_have_none);
    tcase_add_test(tcase, signature_sizes_are_known_from_the_key);
    tcase_add_test(tcase, sizes_of_encrypted_data_are_known);
}

TEST_MAIN()
{
    Suite *suite = suite_create("pkcs11_mechanism");
    TCase *tcase = tcase_create("mechanism");

    add_cases(tcase);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
