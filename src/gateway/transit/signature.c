/* Transit's sign, hmac and verify. */
#include <string.h>

#include "crypto/core/der.h"
#include "gateway/transit/batch.h"
#include "gateway/transit/ecdsa.h"
#include "gateway/transit/field.h"
#include "gateway/transit/operations.h"

#define SIGNATURE_ROOM 1024u
#define DIGEST_INFO_ROOM 96u

#define HASH(name, size, oid, sha, hmac)                                                     \
    {                                                                                        \
        name, size, {(const uint8_t *)(oid), sizeof(oid) - 1}, QUADHSM_CKM_##hmac,           \
            QUADHSM_CKM_##hmac##_HMAC, QUADHSM_CKM_ECDSA_##sha, QUADHSM_CKM_##sha##_RSA_PKCS \
    }
#define NIST "\x60\x86\x48\x01\x65\x03\x04\x02"

static const struct hash {
    const char *name;
    uint32_t size;
    struct bytes oid;
    uint64_t plain, hmac, ecdsa, pkcs1;
} hashes[] = {
    HASH("sha2-256", 32, NIST "\x01", SHA256, SHA256),
    HASH("sha2-384", 48, NIST "\x02", SHA384, SHA384),
    HASH("sha2-512", 64, NIST "\x03", SHA512, SHA512),
    HASH("sha2-224", 28, NIST "\x04", SHA224, SHA224),
    HASH("sha3-224", 28, NIST "\x07", SHA3_224, SHA3_224),
    HASH("sha3-256", 32, NIST "\x08", SHA3_256, SHA3_256),
    HASH("sha3-384", 48, NIST "\x09", SHA3_384, SHA3_384),
    HASH("sha3-512", 64, NIST "\x0a", SHA3_512, SHA3_512),
    HASH("sha1", 20, "\x2b\x0e\x03\x02\x1a", SHA1, SHA_1),
    {.name = "none"},
};

/* One signature or verification, as the library needs it. */
struct plan {
    struct quadhsm_use use;
    struct quadhsm_mechanism mechanism;
    uint32_t other_salt_size; /* of a second attempt with PSS; 0: none */
    uint8_t digest_info[DIGEST_INFO_ROOM];
};

static const struct hash *choose_hash(struct call *call)
{
    const char *name = call->route->option;

    if (name[0] == '\0') {
        name = field_text(call, call->input, "hash_algorithm", "");
    }
    if (name[0] == '\0') {
        name = field_text(call, call->input, "algorithm", "");
    }
    for (size_t i = 0; i < sizeof hashes / sizeof *hashes; i++) {
        if (name[0] == '\0' || strcmp(hashes[i].name, name) == 0) {
            return &hashes[i];
        }
    }
    (void)call_fail(call, 400, "invalid hash algorithm; use one such as sha2-256");
    return &hashes[0];
}

/* Returns true if the member @name has the value @other, and false for @usual or none. */
static bool is_other(struct call *call, const char *name, const char *usual, const char *other)
{
    const char *value = field_text(call, call->input, name, "");

    if (strcmp(value, other) == 0) {
        return true;
    }
    if (value[0] != '\0' && strcmp(value, usual) != 0) {
        (void)call_fail(call, 400, "%s must be %s or %s", name, usual, other);
    }
    return false;
}

/* Put the hash into the DigestInfo of RFC 8017, 9.2. */
static void wrap_digest(struct plan *plan, const struct hash *hash)
{
    struct der_writer writer;
    size_t whole, algorithm;

    der_writer_init(&writer, plan->digest_info, sizeof plan->digest_info);
    whole = der_mark(&writer);
    der_write(&writer, DER_OCTET_STRING, (struct bytes){plan->use.data, plan->use.data_size});
    algorithm = der_mark(&writer);
    der_write(&writer, DER_NULL, (struct bytes){plan->digest_info, 0});
    der_write(&writer, DER_OID, hash->oid);
    der_wrap(&writer, DER_SEQUENCE, algorithm);
    der_wrap(&writer, DER_SEQUENCE, whole);
    plan->use.data = der_written(&writer).base;
    plan->use.data_size = der_written(&writer).size;
}

/* With "auto", Vault signs with the longest salt and verifies any. A node needs the length, and the
 * rule fips allows no salt longer than the hash, so the gateway tries these two lengths. */
static void plan_pss(struct call *call, const struct kind *kind, const struct hash *hash,
                     struct plan *plan)
{
    const json_t *salt = json_object_get(call->input, "salt_length");
    const char *word = json_is_string(salt) ? json_string_value(salt) : "";
    uint32_t size = 0;

    if (strcmp(word, "hash") == 0 || strcmp(word, "-1") == 0 || json_integer_value(salt) == -1) {
        size = hash->size;
    } else if (strcmp(word, "auto") != 0) {
        size = field_number(call, call->input, "salt_length", 0);
    }
    plan->mechanism = quadhsm_mechanism_pss(hash->plain);
    plan->mechanism.salt_size = size > 0 ? size : (uint32_t)kind->size - hash->size - 2;
    plan->other_salt_size = size > 0 ? 0 : hash->size;
}

static void plan_signature(struct call *call, const struct kind *kind, struct plan *plan)
{
    const struct hash *hash = choose_hash(call);
    bool prehashed = field_flag(call, call->input, "prehashed");
    bool pkcs1 =
        kind->family == KIND_RSA && is_other(call, "signature_algorithm", "pss", "pkcs1v15");

    plan->use.name = call->route->key;
    plan->use.mechanism = &plan->mechanism;
    if (field_text(call, call->input, "signature_context", "")[0] != '\0') {
        (void)call_fail(call, 400, "signature_context is not supported");
    }
    if (call->failed) {
        return;
    }
    if (kind->family == KIND_ED25519) {
        plan->mechanism.type = QUADHSM_CKM_EDDSA;
    } else if (kind->family != KIND_ECDSA && kind->family != KIND_RSA) {
        batch_refuse_kind(call, kind, "signing");
    } else if (hash->size == 0 && !(prehashed && pkcs1)) {
        batch_refuse_kind(call, kind, "the hash none, which needs RSA, prehashed and pkcs1v15");
    } else if (kind->family == KIND_ECDSA) {
        plan->mechanism.type = prehashed ? QUADHSM_CKM_ECDSA : hash->ecdsa;
    } else if (prehashed && hash->size > 0 && plan->use.data_size != hash->size) {
        batch_refuse_kind(call, kind, "prehashed input of another size than the hash");
    } else if (!pkcs1) {
        plan_pss(call, kind, hash, plan);
        plan->mechanism.type = prehashed ? QUADHSM_CKM_RSA_PKCS_PSS : plan->mechanism.type;
    } else {
        plan->mechanism.type = prehashed ? QUADHSM_CKM_RSA_PKCS : hash->pkcs1;
        if (prehashed && hash->size > 0) {
            wrap_digest(plan, hash);
        }
    }
}

static void plan_hmac(struct call *call, struct plan *plan)
{
    const struct hash *hash = choose_hash(call);

    if (hash->size == 0) {
        (void)call_fail(call, 400, "an HMAC needs a hash algorithm");
    }
    plan->mechanism.type = hash->hmac;
    plan->use.name = call->route->key;
    plan->use.mechanism = &plan->mechanism;
}

static int perform(const struct call *call, struct plan *plan, uint8_t out[SIGNATURE_ROOM],
                   struct quadhsm_used *ret_used)
{
    int err = quadhsm_use_name(call->login->token, &plan->use, out, SIGNATURE_ROOM, ret_used);

    if (plan->other_salt_size > 0 && (err == QUADHSM_ESIGNATURE || err == QUADHSM_EMECHANISM)) {
        plan->mechanism.salt_size = plan->other_salt_size;
        err = quadhsm_use_name(call->login->token, &plan->use, out, SIGNATURE_ROOM, ret_used);
    }
    return err;
}

/* Only a request without a batch may leave out the input of a signature. */
static struct field_data take_input(struct call *call, const json_t *item, bool required,
                                    struct plan *plan)
{
    struct field_data input = field_bytes(call, item, "input");

    if ((required || item != call->input) && !field_has(item, "input")) {
        (void)call_fail(call, 400, "missing input");
    }
    plan->use.data = input.base;
    plan->use.data_size = input.size;
    return input;
}

static void sign_item(struct call *call, const struct kind *kind, const json_t *item,
                      json_t *result)
{
    struct plan plan = {.use.kind = QUADHSM_SIGN};
    struct field_data input = take_input(call, item, false, &plan);
    bool jws = is_other(call, "marshaling_algorithm", "asn1", "jws");
    uint8_t out[SIGNATURE_ROOM], der[ECDSA_DER_ROOM];
    struct quadhsm_used used;

    plan.use.version = field_number(call, call->input, "key_version", 0);
    plan_signature(call, kind, &plan);
    if (!call->failed && call_check(call, perform(call, &plan, out, &used))) {
        struct bytes signature = {out, used.size};

        if (used.size != (kind->family == KIND_RSA ? kind->size : 2 * kind->size)) {
            batch_refuse_kind(call, kind, "this key");
        } else {
            signature =
                kind->family == KIND_ECDSA && !jws ? ecdsa_to_der(signature, der) : signature;
            call_put(call, result, "signature", field_encode(signature, used.version, jws));
            call_put(call, result, "key_version", json_integer(used.version));
        }
    }
    wipe_free(input.base);
}

static void hmac_item(struct call *call, const struct kind *kind, const json_t *item,
                      json_t *result)
{
    struct plan plan = {.use.kind = QUADHSM_SIGN};
    struct field_data input = take_input(call, item, true, &plan);
    uint8_t out[SIGNATURE_ROOM];
    struct quadhsm_used used;

    (void)kind;
    plan.use.version = field_number(call, call->input, "key_version", 0);
    plan_hmac(call, &plan);
    if (!call->failed && call_check(call, perform(call, &plan, out, &used))) {
        call_put(call, result, "hmac",
                 field_encode((struct bytes){out, used.size}, used.version, false));
    }
    wipe_free(input.base);
}

/* @kind is NULL for an HMAC. */
static void verify(struct call *call, const struct kind *kind, const json_t *item, json_t *result)
{
    struct plan plan = {.use.kind = QUADHSM_VERIFY};
    struct field_data input = take_input(call, item, false, &plan);
    bool jws = kind != NULL && is_other(call, "marshaling_algorithm", "asn1", "jws");
    struct field_data given =
        field_versioned(call, item, kind != NULL ? "signature" : "hmac", jws, &plan.use.version);
    uint8_t out[SIGNATURE_ROOM], pair[2 * ECDSA_HALF_SIZE_MAX];
    struct quadhsm_used used;
    int err;

    plan.use.signature = given.base;
    plan.use.signature_size = given.size;
    if (field_text(call, item, kind != NULL ? "hmac" : "signature", "")[0] != '\0') {
        (void)call_fail(call, 400, "give either signatures or HMACs to verify, not both");
    }
    if (kind != NULL) {
        plan_signature(call, kind, &plan);
    } else {
        plan_hmac(call, &plan);
    }
    if (!call->failed && kind != NULL && kind->family == KIND_ECDSA && !jws) {
        bool fits = ecdsa_from_der((struct bytes){given.base, given.size}, kind->size, pair);

        /* The node refuses one byte for its size, after it has checked the caller and the key. */
        plan.use.signature = pair;
        plan.use.signature_size = fits ? 2 * kind->size : 1;
    }
    if (!call->failed) {
        err = perform(call, &plan, out, &used);
        if (err == QUADHSM_ESIGNATURE || call_check(call, err)) {
            call_put(call, result, "valid", json_boolean(err == QUADHSM_OK));
        }
    }
    wipe_free(input.base);
    wipe_free(given.base);
}

static void verify_hmac(struct call *call, const struct kind *kind, const json_t *item,
                        json_t *result)
{
    (void)kind;
    verify(call, NULL, item, result);
}

void signature_sign(struct call *call)
{
    static const struct batch_operation operation = {sign_item, "ecdsa-p256", .ask_first = true,
                                                     .blank = "{\"key_version\":0}"};

    batch_run(call, &operation);
}

void signature_hmac(struct call *call)
{
    static const struct batch_operation operation = {hmac_item, .blank = "{\"valid\":false}"};

    batch_run(call, &operation);
}

void signature_verify(struct call *call)
{
    static const struct batch_operation signatures = {verify, "ecdsa-p256", .ask_first = true,
                                                      .blank = "{\"valid\":false}"};
    static const struct batch_operation hmacs = {verify_hmac, .blank = "{\"valid\":false}"};
    const json_t *first = json_array_get(json_object_get(call->input, "batch_input"), 0);
    const char *hmac = field_text(call, first != NULL ? first : call->input, "hmac", "");

    batch_run(call, hmac[0] != '\0' ? &hmacs : &signatures);
}
