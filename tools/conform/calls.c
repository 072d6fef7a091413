/* Checks the calling conventions: general information, dual functions, the end of operations, wrong
 * handles, NULL, read-only sessions and searches. */
#include "tools/conform/conform.h"

#include <string.h>

/* ---- general ---- */

static void check_lists(void)
{
    CK_MECHANISM_TYPE mechanisms[MECHANISMS_MAX];
    CK_SLOT_ID slots[SLOTS_MAX];
    CK_ULONG count = 0, size = 1;
    CK_INFO info;
    CK_SLOT_INFO slot;

    expect_rv(P11->C_GetMechanismList(conform.slot, NULL, &count), CKR_OK, "how many mechanisms");
    expect_rv(P11->C_GetMechanismList(conform.slot, mechanisms, &size), CKR_BUFFER_TOO_SMALL,
              "C_GetMechanismList with a short buffer");
    expect(size == count, "C_GetMechanismList returns the count");
    expect_rv(P11->C_GetSlotList(CK_TRUE, NULL, &count), CKR_OK, "counting the slots");
    size = count > 1 ? 1 : 0;
    expect_rv(P11->C_GetSlotList(CK_TRUE, slots, &size), CKR_BUFFER_TOO_SMALL,
              "C_GetSlotList with a short buffer");
    expect(size == count, "C_GetSlotList returns the count");
    expect_rv(P11->C_GetInfo(&info), CKR_OK, "C_GetInfo");
    expect(info.flags == 0 && info.cryptokiVersion.major >= 2,
           "C_GetInfo returns no flags and a version");
    expect_rv(P11->C_GetSlotInfo(conform.slot, &slot), CKR_OK, "C_GetSlotInfo");
    expect((slot.flags & CKF_TOKEN_PRESENT) != 0, "the token is present");
    if (options.quadhsm) {
        expect((slot.flags & CKF_REMOVABLE_DEVICE) == 0, "the token is not removable");
        expect(count == 2, "the client sees only the two tokens of the test");
    }
    expect_rv(P11->C_GetSlotInfo(0x7fffffff, &slot), CKR_SLOT_ID_INVALID, "no such slot");
    expect_rv(P11->C_GetFunctionStatus(conform.session), CKR_FUNCTION_NOT_PARALLEL,
              "C_GetFunctionStatus");
    expect_rv(P11->C_CancelFunction(conform.session), CKR_FUNCTION_NOT_PARALLEL,
              "C_CancelFunction");
}

static void check_unlisted_mechanism(void)
{
    CK_MECHANISM_TYPE type = CKM_DES_CBC;
    CK_MECHANISM_INFO info;

    while (!options.quadhsm && is_listed(type)) {
        type++;
    }
    expect_rv(P11->C_GetMechanismInfo(conform.slot, type, &info), CKR_MECHANISM_INVALID,
              "C_GetMechanismInfo of %s", mechanism_name(type));
}

static void check_interfaces(void)
{
    CK_INTERFACE interfaces[64];
    CK_ULONG count = 64;

    expect_rv(P11->C_GetInterfaceList(interfaces, &count), CKR_OK, "C_GetInterfaceList");
    expect(count >= (options.quadhsm ? 2u : 1u), "each interface is listed");
}

static void check_random(void)
{
    CK_BYTE one[64] = {0}, other[64] = {0};
    CK_RV rv = P11->C_GenerateRandom(conform.session, one, sizeof one);

    if (rv == CKR_RANDOM_NO_RNG) {
        skip("the token has no random number generator");
        return;
    }
    expect_rv(rv, CKR_OK, "C_GenerateRandom");
    expect_rv(P11->C_GenerateRandom(conform.session, other, sizeof other), CKR_OK,
              "C_GenerateRandom");
    expect(memcmp(one, other, sizeof one) != 0, "two results differ");
    expect_either(P11->C_SeedRandom(conform.session, one, sizeof one), CKR_OK,
                  CKR_RANDOM_SEED_NOT_SUPPORTED, "C_SeedRandom");
    expect_rv(P11->C_GenerateRandom(conform.session, one, 0), CKR_OK, "0 bytes");
}

/* ---- NULL and wrong handles ---- */

static void check_nulls(void)
{
    CK_MECHANISM mechanism = {CKM_AES_KEY_GEN, NULL, 0};
    CK_SESSION_HANDLE session = conform.session;
    CK_OBJECT_HANDLE object = 0;
    CK_ATTRIBUTE label = {CKA_LABEL, NULL, 5};
    CK_ULONG count = 0;

    expect_rv(P11->C_GetInfo(NULL), CKR_ARGUMENTS_BAD, "C_GetInfo");
    expect_rv(P11->C_GetSlotList(CK_TRUE, NULL, NULL), CKR_ARGUMENTS_BAD, "C_GetSlotList");
    expect_rv(P11->C_GetTokenInfo(conform.slot, NULL), CKR_ARGUMENTS_BAD, "C_GetTokenInfo");
    expect_rv(P11->C_OpenSession(conform.slot, CKF_SERIAL_SESSION, NULL, NULL, NULL),
              CKR_ARGUMENTS_BAD, "C_OpenSession");
    expect_rv(P11->C_GetSessionInfo(session, NULL), CKR_ARGUMENTS_BAD, "C_GetSessionInfo");
    expect_rv(P11->C_CreateObject(session, NULL, 1, &object), CKR_ARGUMENTS_BAD, "C_CreateObject");
    expect_either(P11->C_CreateObject(session, &label, 1, &object), CKR_ATTRIBUTE_VALUE_INVALID,
                  CKR_ARGUMENTS_BAD, "C_CreateObject with a NULL value");
    expect_rv(P11->C_GenerateKey(session, &mechanism, NULL, 1, &object), CKR_ARGUMENTS_BAD,
              "C_GenerateKey");
    expect_rv(P11->C_GenerateRandom(session, NULL, 8), CKR_ARGUMENTS_BAD, "C_GenerateRandom");
    expect_rv(P11->C_FindObjectsInit(session, NULL, 1), CKR_ARGUMENTS_BAD, "C_FindObjectsInit");
    expect_rv(P11->C_FindObjectsInit(session, NULL, 0), CKR_OK, "C_FindObjectsInit, all");
    expect_rv(P11->C_FindObjects(session, NULL, 1, &count), CKR_ARGUMENTS_BAD, "C_FindObjects");
    expect_rv(P11->C_FindObjects(session, &object, 1, NULL), CKR_ARGUMENTS_BAD, "C_FindObjects");
    expect_rv(P11->C_FindObjects(session, &object, 1, &count), CKR_OK, "C_FindObjects");
    expect_rv(P11->C_FindObjectsFinal(session), CKR_OK, "C_FindObjectsFinal");
}

static void check_handles(void)
{
    uint8_t value[16] = {1}, wrapped[64] = {0};
    CK_MECHANISM kw = *usual_mechanism(CKM_AES_KEY_WRAP), ecdh = {CKM_ECDH1_DERIVE, NULL, 0};
    CK_OBJECT_HANDLE key = secret_import(CKK_AES, value, sizeof value), made;
    CK_OBJECT_HANDLE rsa = pair_imported(RSA_2048)->public, none = 0x7fffffff;
    CK_SESSION_HANDLE session = conform.session;
    CK_ULONG size = sizeof wrapped;
    struct template template;

    template_start(&template);
    put_number(&template, CKA_CLASS, CKO_SECRET_KEY);
    put_number(&template, CKA_KEY_TYPE, CKK_AES);
    expect_rv(P11->C_WrapKey(session, &kw, none, key, wrapped, &size),
              CKR_WRAPPING_KEY_HANDLE_INVALID, "the wrapping key");
    expect_rv(P11->C_WrapKey(session, &kw, key, none, wrapped, &size), CKR_KEY_HANDLE_INVALID,
              "the key to wrap");
    expect_rv(P11->C_WrapKey(session, &kw, rsa, key, wrapped, &size),
              CKR_WRAPPING_KEY_TYPE_INCONSISTENT, "a wrapping key of another type");
    expect_rv(P11->C_WrapKey(session, &kw, key, rsa, wrapped, &size), CKR_KEY_NOT_WRAPPABLE,
              "a public key to wrap");
    expect_rv(P11->C_UnwrapKey(session, &kw, none, wrapped, 24, template.list, 2, &made),
              CKR_UNWRAPPING_KEY_HANDLE_INVALID, "the unwrapping key");
    expect_rv(P11->C_UnwrapKey(session, &kw, rsa, wrapped, 24, template.list, 2, &made),
              CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT, "an unwrapping key of another type");
    expect_rv(P11->C_UnwrapKey(session, &kw, key, wrapped, 24, template.list, 1, &made),
              CKR_TEMPLATE_INCOMPLETE, "a template without a type");
    expect_rv(
        P11->C_DeriveKey(session, &ecdh, pair_imported(P_256)->private, template.list, 2, &made),
        CKR_MECHANISM_PARAM_INVALID, "no parameter");
    expect_rv(set_flag(key, CKA_UNWRAP, false), CKR_OK, "clearing CKA_UNWRAP");
    expect_rv(P11->C_UnwrapKey(session, &kw, key, wrapped, 24, template.list, 2, &made),
              CKR_KEY_FUNCTION_NOT_PERMITTED, "C_UnwrapKey without CKA_UNWRAP");
    expect_rv(set_flag(key, CKA_WRAP, false), CKR_OK, "clearing CKA_WRAP");
    expect_rv(P11->C_WrapKey(session, &kw, key, key, wrapped, &size),
              CKR_KEY_FUNCTION_NOT_PERMITTED, "C_WrapKey without CKA_WRAP");
    destroy(key);
}

/* ---- operations ---- */

/* A dual function gives the same results as its two operations. */
static void check_dual(void)
{
    uint8_t value[32] = {3}, plain[64] = "plain", made[128], wanted[128], hash[64], back[128];
    CK_MECHANISM cbc = *usual_mechanism(CKM_AES_CBC), sha = {CKM_SHA256, NULL, 0};
    CK_MECHANISM hmac = {CKM_SHA256_HMAC, NULL, 0};
    CK_OBJECT_HANDLE key = secret_import(CKK_AES, value, sizeof value);
    CK_OBJECT_HANDLE secret = secret_import(CKK_GENERIC_SECRET, value, sizeof value);
    CK_SESSION_HANDLE session = conform.session;
    CK_ULONG size = sizeof made, hash_size = sizeof hash, back_size = sizeof back;
    size_t wanted_size = 0;
    CK_TOKEN_INFO token;

    must(P11->C_GetTokenInfo(conform.slot, &token) == CKR_OK, "C_GetTokenInfo");
    if (!options.quadhsm && (token.flags & CKF_DUAL_CRYPTO_OPERATIONS) == 0) {
        skip("the token lacks CKF_DUAL_CRYPTO_OPERATIONS");
        return;
    }
    must(aes_crypt(CKM_AES_CBC, true, value, 32, plain, 64, wanted) == 64, "OpenSSL's");
    expect_rv(P11->C_DigestInit(session, &sha), CKR_OK, "C_DigestInit");
    expect_rv(P11->C_EncryptInit(session, &cbc, key), CKR_OK, "C_EncryptInit");
    expect_rv(P11->C_DigestEncryptUpdate(session, plain, 64, made, &size), CKR_OK,
              "C_DigestEncryptUpdate");
    expect_same(made, size, wanted, 64, "OpenSSL has the same ciphertext");
    size = sizeof made - 64;
    expect_rv(P11->C_EncryptFinal(session, made + 64, &size), CKR_OK, "C_EncryptFinal");
    expect_rv(P11->C_DigestFinal(session, hash, &hash_size), CKR_OK, "C_DigestFinal");
    must(EVP_Q_digest(NULL, "SHA256", NULL, plain, 64, wanted + 64, &wanted_size) == 1, "a hash");
    expect_same(hash, hash_size, wanted + 64, 32, "OpenSSL has the same digest");
    expect_rv(P11->C_SignInit(session, &hmac, secret), CKR_OK, "C_SignInit");
    expect_rv(P11->C_EncryptInit(session, &cbc, key), CKR_OK, "C_EncryptInit");
    size = sizeof made;
    expect_rv(P11->C_SignEncryptUpdate(session, plain, 64, made, &size), CKR_OK,
              "C_SignEncryptUpdate");
    size = sizeof back;
    expect_rv(P11->C_EncryptFinal(session, back, &size), CKR_OK, "C_EncryptFinal");
    hash_size = sizeof hash;
    expect_rv(P11->C_SignFinal(session, hash, &hash_size), CKR_OK, "C_SignFinal");
    expect_rv(P11->C_VerifyInit(session, &hmac, secret), CKR_OK, "C_VerifyInit");
    expect_rv(P11->C_DecryptInit(session, &cbc, key), CKR_OK, "C_DecryptInit");
    expect_rv(P11->C_DecryptVerifyUpdate(session, made, 64, back, &back_size), CKR_OK,
              "C_DecryptVerifyUpdate");
    expect_same(back, back_size, plain, 64, "decryption returns the plaintext");
    size = sizeof made;
    expect_rv(P11->C_DecryptFinal(session, made, &size), CKR_OK, "C_DecryptFinal");
    expect_rv(P11->C_VerifyFinal(session, hash, hash_size), CKR_OK, "C_VerifyFinal");
    destroy(key);
    destroy(secret);
}

/* An error ends an operation, but a short buffer does not. */
static void check_ends(void)
{
    uint8_t value[32] = {3}, data[64] = {0}, made[128];
    CK_MECHANISM cbc = *usual_mechanism(CKM_AES_CBC), sha = {CKM_SHA256, NULL, 0};
    CK_OBJECT_HANDLE key = secret_import(CKK_AES, value, sizeof value);
    CK_SESSION_HANDLE session = conform.session;
    CK_ULONG size = sizeof made;

    expect_rv(P11->C_EncryptInit(session, &cbc, key), CKR_OK, "C_EncryptInit");
    expect_rv(P11->C_Encrypt(session, data, 15, made, &size), CKR_DATA_LEN_RANGE, "15 bytes");
    expect_rv(P11->C_Encrypt(session, data, 16, made, &size), CKR_OPERATION_NOT_INITIALIZED,
              "after an error");
    expect_rv(P11->C_EncryptInit(session, &cbc, key), CKR_OK, "C_EncryptInit");
    size = 8;
    expect_rv(P11->C_EncryptUpdate(session, data, 32, made, &size), CKR_BUFFER_TOO_SMALL,
              "C_EncryptUpdate into 8 bytes");
    expect(size == 32, "the call returns the needed size");
    expect_rv(P11->C_EncryptUpdate(session, data, 32, made, &size), CKR_OK,
              "C_EncryptUpdate after a short buffer");
    expect(size == 32, "no data was lost");
    size = sizeof made;
    expect(P11->C_Encrypt(session, data, 16, made, &size) != CKR_OK,
           "C_Encrypt is refused after C_EncryptUpdate");
    cancel(CKF_ENCRYPT);
    expect_rv(P11->C_EncryptInit(session, &cbc, key), CKR_OK, "C_EncryptInit");
    size = sizeof made;
    expect_rv(P11->C_EncryptUpdate(session, data, 15, made, &size), CKR_OK, "15 bytes");
    size = sizeof made;
    expect_rv(P11->C_EncryptFinal(session, made, &size), CKR_DATA_LEN_RANGE,
              "C_EncryptFinal after 15 bytes");
    expect_rv(P11->C_EncryptFinal(session, made, &size), CKR_OPERATION_NOT_INITIALIZED,
              "C_EncryptFinal after an error");
    expect_rv(P11->C_DigestUpdate(session, data, 1), CKR_OPERATION_NOT_INITIALIZED,
              "C_DigestUpdate without C_DigestInit");
    expect_rv(P11->C_DigestInit(session, &sha), CKR_OK, "C_DigestInit");
    expect_rv(P11->C_DigestInit(session, &sha), CKR_OPERATION_ACTIVE, "C_DigestInit again");
    size = sizeof made;
    expect_rv(P11->C_DigestFinal(session, made, &size), CKR_OK, "C_DigestFinal");
    destroy(key);
    about("saved state");
    expect_rv(P11->C_GetOperationState(session, made, &size), CKR_OPERATION_NOT_INITIALIZED,
              "C_GetOperationState without an operation");
}

/* A session can have one independent operation of each kind. */
static void check_side_by_side(void)
{
    uint8_t value[32] = {3}, data[64] = {0}, hash[64], made[128], mac[64];
    CK_MECHANISM cbc = *usual_mechanism(CKM_AES_CBC), sha = {CKM_SHA256, NULL, 0};
    CK_MECHANISM hmac = {CKM_SHA256_HMAC, NULL, 0};
    CK_OBJECT_HANDLE aes = secret_import(CKK_AES, value, sizeof value), found;
    CK_OBJECT_HANDLE secret = secret_import(CKK_GENERIC_SECRET, value, sizeof value);
    CK_SESSION_HANDLE session = conform.session;
    CK_ULONG size = sizeof made, state_size = sizeof hash;

    expect_rv(P11->C_FindObjectsInit(session, NULL, 0), CKR_OK, "C_FindObjectsInit");
    expect_rv(P11->C_EncryptInit(session, &cbc, aes), CKR_OK, "C_EncryptInit");
    expect_rv(P11->C_DecryptInit(session, &cbc, aes), CKR_OK, "C_DecryptInit");
    expect_rv(P11->C_SignInit(session, &hmac, secret), CKR_OK, "C_SignInit");
    expect_rv(P11->C_VerifyInit(session, &hmac, secret), CKR_OK, "C_VerifyInit");
    expect_either(P11->C_GetOperationState(session, hash, &state_size), CKR_STATE_UNSAVEABLE,
                  CKR_OK, "C_GetOperationState");
    expect_rv(P11->C_DigestInit(session, &sha), CKR_OK, "C_DigestInit");
    expect_rv(P11->C_DigestUpdate(session, data, 64), CKR_OK, "C_DigestUpdate");
    expect_rv(P11->C_SignUpdate(session, data, 64), CKR_OK, "C_SignUpdate");
    expect_rv(P11->C_VerifyUpdate(session, data, 64), CKR_OK, "C_VerifyUpdate");
    expect_rv(P11->C_Encrypt(session, data, 64, made, &size), CKR_OK, "C_Encrypt");
    expect_rv(P11->C_Decrypt(session, made, 64, made + 64, &size), CKR_OK, "C_Decrypt");
    expect_same(made + 64, size, data, 64, "decryption returns the plaintext");
    size = sizeof mac;
    expect_rv(P11->C_SignFinal(session, mac, &size), CKR_OK, "C_SignFinal");
    expect_rv(P11->C_VerifyFinal(session, mac, size), CKR_OK, "C_VerifyFinal");
    size = sizeof hash;
    expect_rv(P11->C_DigestFinal(session, hash, &size), CKR_OK, "C_DigestFinal");
    expect_rv(P11->C_FindObjects(session, &found, 1, &size), CKR_OK, "C_FindObjects");
    expect_rv(P11->C_FindObjectsFinal(session), CKR_OK, "C_FindObjectsFinal");
    destroy(aes);
    destroy(secret);
}

/* ---- read-only sessions ---- */

static void check_read_only(void)
{
    static uint8_t value[16] = {5};
    CK_MECHANISM aes = {CKM_AES_KEY_GEN, NULL, 0}, ec = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_OBJECT_HANDLE token, made = CK_INVALID_HANDLE, other;
    CK_SESSION_HANDLE session = 0;
    struct template template, curve, changed;

    template_start(&template);
    put_flag(&template, CKA_TOKEN, true);
    put_number(&template, CKA_CLASS, CKO_SECRET_KEY);
    put_number(&template, CKA_KEY_TYPE, CKK_AES);
    put_bytes(&template, CKA_VALUE, value, sizeof value);
    put_label(&template, LABEL_RENAMED);
    token = create(&template, "a token's key");
    expect_rv(P11->C_OpenSession(conform.slot, CKF_SERIAL_SESSION, NULL, NULL, &session), CKR_OK,
              "C_OpenSession");
    expect_rv(P11->C_CreateObject(session, template.list, template.count, &made),
              CKR_SESSION_READ_ONLY, "C_CreateObject");
    expect_rv(P11->C_CopyObject(session, token, template.list, 1, &made), CKR_SESSION_READ_ONLY,
              "C_CopyObject");
    template_start(&changed);
    put_label(&changed, LABEL_OTHER);
    expect_rv(P11->C_SetAttributeValue(session, token, changed.list, 1), CKR_SESSION_READ_ONLY,
              "C_SetAttributeValue");
    expect_rv(P11->C_DestroyObject(session, token), CKR_SESSION_READ_ONLY, "C_DestroyObject");
    template_start(&template);
    put_flag(&template, CKA_TOKEN, true);
    put_label(&template, LABEL_OTHER);
    put_number(&template, CKA_VALUE_LEN, 16);
    expect_rv(P11->C_GenerateKey(session, &aes, template.list, 3, &made), CKR_SESSION_READ_ONLY,
              "C_GenerateKey");
    template_start(&curve);
    put_curve(&curve, P_256);
    expect_rv(P11->C_GenerateKeyPair(session, &ec, curve.list, 1, template.list, 2, &made, &other),
              CKR_SESSION_READ_ONLY, "C_GenerateKeyPair");
    expect_rv(P11->C_GenerateKey(session, &aes, &template.list[2], 1, &made), CKR_OK,
              "C_GenerateKey of a session's key");
    expect_rv(P11->C_SetAttributeValue(session, made, changed.list, 1), CKR_OK,
              "changing a session key");
    expect_rv(P11->C_DestroyObject(session, made), CKR_OK, "destroying a session key");
    expect_rv(P11->C_CloseSession(session), CKR_OK, "C_CloseSession");
    expect_rv(P11->C_SetAttributeValue(conform.session, token, changed.list, 1), CKR_OK,
              "C_SetAttributeValue, R/W");
    destroy(token);
}

/* ---- searches ---- */

static void check_searches(void)
{
    static uint8_t value[16] = "a secret value.";
    CK_OBJECT_HANDLE found[4], keys[3];
    CK_SESSION_HANDLE session = conform.session;
    struct template template, wanted;
    CK_ULONG count = 0, all = 0;

    for (unsigned i = 0; i < 3; i++) {
        template_start(&template);
        put_number(&template, CKA_CLASS, CKO_SECRET_KEY);
        put_number(&template, CKA_KEY_TYPE, CKK_AES);
        put_bytes(&template, CKA_VALUE, value, sizeof value);
        put_bytes(&template, CKA_ID, &conform.run_id, sizeof conform.run_id);
        put_flag(&template, CKA_TOKEN, i > 0);
        put_label(&template, LABEL_OTHER);
        if (!options.quadhsm) { /* Quadhsm must hide the value by default. */
            put_flag(&template, CKA_SENSITIVE, true);
        }
        keys[i] = create(&template, "a key");
    }
    template_start(&wanted);
    put_bytes(&wanted, CKA_ID, &conform.run_id, sizeof conform.run_id);
    expect_rv(P11->C_FindObjectsInit(session, wanted.list, 1), CKR_OK, "C_FindObjectsInit");
    do {
        expect_rv(P11->C_FindObjects(session, found, 1, &count), CKR_OK, "C_FindObjects");
        all += count;
    } while (count > 0 && all <= 3);
    expect(all == 3, "3 keys are found, not %lu", all);
    expect_rv(P11->C_FindObjectsFinal(session), CKR_OK, "C_FindObjectsFinal");
    put_flag(&wanted, CKA_TOKEN, true);
    expect_rv(P11->C_FindObjectsInit(session, wanted.list, 2), CKR_OK, "C_FindObjectsInit");
    expect_rv(P11->C_FindObjects(session, found, 4, &count), CKR_OK, "C_FindObjects");
    expect(count == 2, "2 token keys are found, not %lu", count);
    expect_rv(P11->C_FindObjectsFinal(session), CKR_OK, "C_FindObjectsFinal");
    template_start(&wanted);
    put_bytes(&wanted, CKA_VALUE, value, sizeof value);
    expect_rv(P11->C_FindObjectsInit(session, wanted.list, 1), CKR_OK, "C_FindObjectsInit");
    expect_rv(P11->C_FindObjects(session, found, 4, &count), CKR_OK, "C_FindObjects");
    expect(count == 0, "nothing is found by a sensitive value");
    expect_rv(P11->C_FindObjectsFinal(session), CKR_OK, "C_FindObjectsFinal");
    for (unsigned i = 0; i < 3; i++) {
        destroy(keys[i]);
    }
}

/* Quadhsm gets short buffers in all steps. Other modules get them only here, because a fault in
 * this convention would hide the results of every mechanism. */
static void check_short_buffers(void)
{
    conform.short_buffers = true;
    conform.uses = CKF_SIGN | CKF_VERIFY;
    if (is_listed(CKM_SHA256)) {
        exercise_digest(CKM_SHA256);
    }
    exercise_sign(CKM_SHA256_RSA_PKCS);
    exercise_cipher(CKM_AES_CBC_PAD);
}

const struct rule call_rules[] = {
    {"general information", check_lists, 0, {0}},
    {"unlisted mechanism", check_unlisted_mechanism, 0, {0}},
    {"interfaces", check_interfaces, VERSION_3, {0}},
    {"random numbers", check_random, 0, {0}},
    {"short buffers", check_short_buffers, 0, {CKM_SHA256_RSA_PKCS, CKM_AES_CBC_PAD}},
    {"NULL arguments", check_nulls, 0, {0}},
    {"wrong handles", check_handles, 0, {CKM_AES_KEY_WRAP, CKM_ECDH1_DERIVE}},
    {"dual functions", check_dual, 0, {CKM_AES_CBC, CKM_SHA256, CKM_SHA256_HMAC}},
    {"end of operations", check_ends, 0, {CKM_AES_CBC, CKM_SHA256}},
    {"simultaneous operations", check_side_by_side, QUADHSM, {0}},
    {"read-only sessions", check_read_only, 0, {CKM_AES_KEY_GEN, CKM_EC_KEY_PAIR_GEN}},
    {"searches", check_searches, 0, {0}},
    {NULL, NULL, 0, {0}},
};
