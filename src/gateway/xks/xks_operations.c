/* The four operations of XKS.
 *
 * The ciphertextMetadata is the byte 1 and the key's version in 4 bytes, big-endian. The AAD of GCM
 * is the caller's AAD after its size in 2 bytes, and then the metadata after its size in 1 byte.
 * AWS keeps these ciphertexts for ever, so this form must stay readable. */
#include "gateway/xks/xks.h"

#include <sodium.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/number.h"
#include "base/version.h"
#include "gateway/cloud/proxy.h"
#include "gateway/cloud/proxy_key.h"
#include "gateway/core/work.h"

#define IV_SIZE 12u
#define TAG_SIZE 16u
#define METADATA_FORM 1u
#define METADATA_SIZE 5u
#define HINTS 4096u
#define GUESSES_MAX 6u /* nodes that differ in their newest version can answer in turn */

_Static_assert(PROXY_BODY_SIZE_MAX <= UINT16_MAX, "two bytes hold the size of any AAD");

/* A message on its way through GCM. The call owns the memory. */
struct sealed {
    struct bytes aad;   /* the caller's */
    uint8_t *whole_aad; /* it ends with the metadata */
    uint32_t version;
    uint8_t *base; /* the IV, the ciphertext and the tag */
    size_t size;
};

static size_t whole_aad_size(const struct sealed *sealed)
{
    return 2 + sealed->aad.size + 1 + METADATA_SIZE;
}

static struct bytes metadata_of(const struct sealed *sealed)
{
    return (struct bytes){sealed->whole_aad + 2 + sealed->aad.size + 1, METADATA_SIZE};
}

static struct quadhsm_mechanism mechanism_for(struct sealed *sealed)
{
    uint8_t *at = sealed->whole_aad;

    *at++ = (uint8_t)(sealed->aad.size >> 8);
    *at++ = (uint8_t)sealed->aad.size;
    if (sealed->aad.size > 0) {
        memcpy(at, sealed->aad.base, sealed->aad.size);
        at += sealed->aad.size;
    }
    *at++ = METADATA_SIZE;
    *at++ = METADATA_FORM;
    number_put_big(at, METADATA_SIZE - 1, sealed->version);
    return quadhsm_mechanism_gcm_random(sealed->whole_aad, whole_aad_size(sealed));
}

/* Returns false if the call has failed, now or before. */
static bool make_room(struct proxy_call *call, size_t data_size, struct sealed *sealed)
{
    sealed->size = IV_SIZE + data_size + TAG_SIZE;
    sealed->whole_aad = proxy_call_room(call, whole_aad_size(sealed));
    sealed->base = proxy_call_room(call, data_size + PROXY_KEY_GROWTH_MAX);
    return sealed->whole_aad != NULL && sealed->base != NULL;
}

/* A hint is the upper half of a hash of the partition and the name, and the version of the key's
 * last use. *ret_mark is that half. */
static _Atomic uint64_t *hint_of(const struct proxy_call *call, uint64_t *ret_mark)
{
    static _Atomic uint64_t hints[HINTS];
    uint8_t name[PARTITION_ID_SIZE + sizeof call->key];
    uint64_t hash;

    memcpy(name, call->login->who.partition_id, PARTITION_ID_SIZE);
    memcpy(name + PARTITION_ID_SIZE, call->key, sizeof call->key);
    hash = work_caller(call->gateway->pool,
                       (struct bytes){name, PARTITION_ID_SIZE + strlen(call->key)});
    *ret_mark = hash >> 32 << 32;
    return &hints[hash % HINTS];
}

/* The AAD contains the version, which only the node knows for certain. The gateway therefore
 * guesses it, and encrypts again if the node has used another one. */
static bool seal(struct proxy_call *call, struct bytes plaintext, struct sealed *sealed)
{
    uint64_t mark;
    _Atomic uint64_t *hint = hint_of(call, &mark);
    uint64_t known = atomic_load(hint);

    sealed->version = known >> 32 << 32 == mark ? (uint32_t)known : 1;
    for (unsigned i = 0; i < GUESSES_MAX; i++) {
        struct quadhsm_mechanism mechanism = mechanism_for(sealed);
        struct proxy_used used;

        if (!proxy_key_use(call, QUADHSM_ENCRYPT, 0, &mechanism, plaintext, sealed->base, &used)) {
            return false;
        }
        /* A later use has less time, and may reach only a near node that lacks the rotation. */
        if (i == 0 && known != (mark | used.result.version)) {
            atomic_store(hint, mark | used.result.version);
        }
        if (used.result.version == sealed->version) {
            return used.result.size == sealed->size ||
                   proxy_call_fail(call, PROXY_INTERNAL, "the ciphertext has a wrong size");
        }
        sealed->version = used.result.version;
    }
    return proxy_call_fail(call, PROXY_UNAVAILABLE, "the key's version keeps changing; try again");
}

static bool unseal(struct proxy_call *call, struct sealed *sealed, struct bytes *ret_plaintext)
{
    struct quadhsm_mechanism mechanism = mechanism_for(sealed);
    uint8_t *out = proxy_call_room(call, sealed->size + PROXY_KEY_GROWTH_MAX);
    struct proxy_used used;

    if (!proxy_key_use(call, QUADHSM_DECRYPT, sealed->version, &mechanism,
                       (struct bytes){sealed->base, sealed->size}, out, &used)) {
        return false;
    }
    *ret_plaintext = (struct bytes){out, used.result.size};
    return true;
}

static bool opens_again(struct proxy_call *call, struct sealed *sealed, struct bytes plaintext)
{
    struct bytes again;

    return unseal(call, sealed, &again) &&
           ((again.size == plaintext.size &&
             sodium_memcmp(again.base, plaintext.base, again.size) == 0) ||
            proxy_call_fail(call, PROXY_INTERNAL, "the ciphertext gives another plaintext"));
}

/* ---- requests ---- */

/* AWS adds members over time, and asks proxies not to judge them. */
static bool read_request_metadata(struct proxy_call *call)
{
    (void)proxy_call_refer(call, "requestMetadata", "kmsRequestId");
    (void)proxy_call_text(call, json_object_get(call->input, "requestMetadata"), "kmsOperation");
    return call->fault == PROXY_NO_FAULT;
}

static void require_text(struct proxy_call *call, const char *name, const char *wanted)
{
    if (strcmp(proxy_call_text(call, call->input, name), wanted) != 0) {
        (void)proxy_call_fail(call, PROXY_INVALID, "%s must be %s", name, wanted);
    }
}

static struct bytes optional_bytes(struct proxy_call *call, const char *name)
{
    return proxy_call_has(call->input, name) ? proxy_call_bytes(call, name, false)
                                             : (struct bytes){NULL, 0};
}

static struct sealed read_common(struct proxy_call *call)
{
    (void)read_request_metadata(call);
    require_text(call, "encryptionAlgorithm", "AES_GCM");
    return (struct sealed){.aad = optional_bytes(call, "additionalAuthenticatedData")};
}

static void put_integrity_value(struct proxy_call *call, const struct sealed *sealed)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_state state;

    (void)crypto_hash_sha256_init(&state);
    (void)crypto_hash_sha256_update(&state, sealed->aad.base, sealed->aad.size);
    (void)crypto_hash_sha256_update(&state, metadata_of(sealed).base, METADATA_SIZE);
    (void)crypto_hash_sha256_update(&state, sealed->base, sealed->size);
    (void)crypto_hash_sha256_final(&state, hash);
    proxy_call_put(call, "ciphertextDataIntegrityValue", (struct bytes){hash, sizeof hash}, false);
}

static void run_encrypt(struct proxy_call *call)
{
    static const char integrity[] = "ciphertextDataIntegrityValueAlgorithm";
    struct sealed sealed = read_common(call);
    struct bytes plaintext = proxy_call_bytes(call, "plaintext", false);
    bool vouches = proxy_call_has(call->input, integrity);

    if (vouches) {
        require_text(call, integrity, "SHA_256");
    }
    if (!make_room(call, plaintext.size, &sealed) || !seal(call, plaintext, &sealed)) {
        return;
    }
    proxy_call_put(call, "ciphertext", (struct bytes){sealed.base + IV_SIZE, plaintext.size},
                   false);
    proxy_call_put(call, "ciphertextMetadata", metadata_of(&sealed), false);
    proxy_call_put(call, "initializationVector", (struct bytes){sealed.base, IV_SIZE}, false);
    proxy_call_put(call, "authenticationTag",
                   (struct bytes){sealed.base + IV_SIZE + plaintext.size, TAG_SIZE}, false);
    /* The hash comes first, so that it cannot cover a fault that arises after the decryption. */
    if (vouches) {
        put_integrity_value(call, &sealed);
        (void)opens_again(call, &sealed, plaintext);
    }
}

/* Returns 0 unless this gateway can have made the metadata. */
static uint32_t version_in(struct bytes metadata)
{
    if (metadata.size != METADATA_SIZE || metadata.base[0] != METADATA_FORM) {
        return 0;
    }
    return (uint32_t)number_get_big(metadata.base + 1, METADATA_SIZE - 1);
}

/* If the name exists, a missing version is a fault of the ciphertext. */
static void blame_version(struct proxy_call *call)
{
    struct quadhsm_object *head;

    if (call->err == QUADHSM_ENOTFOUND &&
        quadhsm_find_name(call->login->token, call->key, &head) == QUADHSM_OK) {
        quadhsm_object_free(head);
        call->fault = PROXY_CIPHERTEXT;
    }
}

static void run_decrypt(struct proxy_call *call)
{
    struct sealed sealed = read_common(call);
    struct bytes ciphertext = proxy_call_bytes(call, "ciphertext", false);
    struct bytes iv = proxy_call_bytes(call, "initializationVector", false);
    struct bytes tag = proxy_call_bytes(call, "authenticationTag", false);
    struct bytes plaintext;
    struct proxy_key key;

    sealed.version = version_in(optional_bytes(call, "ciphertextMetadata"));
    if (sealed.version == 0 || iv.size != IV_SIZE || tag.size != TAG_SIZE) {
        /* A missing key is the more useful reason. */
        if (proxy_key_find(call, 0, &key)) {
            if (!quadhsm_object_flag(key.object, QUADHSM_CKA_DECRYPT)) {
                (void)proxy_call_fail(call, PROXY_KEY_USAGE, "%s may not decrypt", call->key);
            }
            quadhsm_object_free(key.object);
        } else if (call->err == QUADHSM_ENOQUORUM) {
            call->fault = PROXY_NO_FAULT; /* no key would open it */
        }
        (void)proxy_call_fail(call, PROXY_CIPHERTEXT,
                              "ciphertextMetadata, initializationVector or authenticationTag is "
                              "not from this key store; send them as encrypt has returned them");
        return;
    }
    if (!make_room(call, ciphertext.size, &sealed)) {
        return;
    }
    memcpy(sealed.base, iv.base, IV_SIZE);
    memcpy(sealed.base + IV_SIZE, ciphertext.base, ciphertext.size);
    memcpy(sealed.base + IV_SIZE + ciphertext.size, tag.base, TAG_SIZE);
    if (unseal(call, &sealed, &plaintext)) {
        proxy_call_put(call, "plaintext", plaintext, false);
    } else {
        blame_version(call);
    }
}

static void run_metadata(struct proxy_call *call)
{
    char spec[24] = "OTHER";
    struct proxy_key key;
    uint64_t type;
    unsigned bits;

    if (!read_request_metadata(call) || !proxy_key_find(call, 0, &key)) {
        return;
    }
    bits = proxy_key_bits(key.object, &type);
    if (bits > 0) {
        (void)snprintf(spec, sizeof spec, "%s_%u", type == QUADHSM_CKK_AES ? "AES" : "RSA", bits);
    }
    proxy_call_answer(
        call, json_pack("{s:s, s:[s*, s*], s:s}", "keySpec", spec, "keyUsage",
                        quadhsm_object_flag(key.object, QUADHSM_CKA_ENCRYPT) ? "ENCRYPT" : NULL,
                        quadhsm_object_flag(key.object, QUADHSM_CKA_DECRYPT) ? "DECRYPT" : NULL,
                        "keyStatus", key.active && !key.disabled ? "ENABLED" : "DISABLED"));
    quadhsm_object_free(key.object);
}

/* Without the key, the check still shows that a node serves the user. A key that has just worked is
 * not looked for, because a third round trip would not fit where an encryption does. */
static void run_health(struct proxy_call *call)
{
    static const uint8_t probe[32];
    const struct bytes plaintext = {probe, sizeof probe};
    struct sealed sealed = {.version = 0};
    _Atomic uint64_t *hint;
    uint64_t mark;

    memcpy(call->key, XKS_HEALTH_KEY, sizeof XKS_HEALTH_KEY);
    hint = hint_of(call, &mark);
    if (read_request_metadata(call) &&
        (atomic_load(hint) >> 32 << 32 == mark || proxy_key_is_named(call)) &&
        make_room(call, plaintext.size, &sealed) && seal(call, plaintext, &sealed)) {
        (void)opens_again(call, &sealed, plaintext);
    }
    /* A node without a majority cannot confirm that the key is missing, and need not. */
    if ((call->fault == PROXY_NO_KEY && call->err != QUADHSM_EPERM) ||
        call->err == QUADHSM_ENOQUORUM || call->err == QUADHSM_ESTALE) {
        atomic_store(hint, 0);
        call->fault = call->fault == PROXY_NO_KEY ? PROXY_NO_FAULT : call->fault;
    }
    proxy_call_answer(
        call, json_pack("{s:i, s:s, s:s+, s:s, s:[{s:s, s:s, s:s}]}", "xksProxyFleetSize", 1,
                        "xksProxyVendor", "Quadhsm", "xksProxyModel", "quadhsm-gateway ",
                        version_text(), "ekmVendor", "Quadhsm", "ekmFleetDetails", "id",
                        quadhsm_last_node(), "model", "quadhsmd", "healthStatus", "ACTIVE"));
}

const struct proxy_operation xks_operations[] = {
    {"encrypt", true, run_encrypt},
    {"decrypt", true, run_decrypt},
    {"metadata", true, run_metadata},
    {"health", false, run_health},
    {NULL, false, NULL},
};
