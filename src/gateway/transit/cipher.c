/* Transit's encrypt, decrypt, rewrap and datakey. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "gateway/transit/batch.h"
#include "gateway/transit/field.h"
#include "gateway/transit/operations.h"

#define GROWTH_MAX 1024u /* bytes that a ciphertext can be longer than its plaintext */
#define DATAKEY_SIZE_MAX 64u

static bool choose_mechanism(struct call *call, const struct kind *kind, const json_t *item,
                             struct field_data aad, struct quadhsm_mechanism *ret_mechanism)
{
    const char *padding = field_text(call, item, "padding_scheme", "");

    if (field_text(call, item, "nonce", "")[0] != '\0') {
        return call_fail(call, 400, "a nonce is not allowed, because the node chooses it");
    }
    if (padding[0] != '\0' && strcmp(padding, "oaep") != 0) {
        return call_fail(call, 400, "the only padding_scheme is oaep");
    }
    if (call->failed) {
        return false;
    }
    if (kind->family == KIND_AES) {
        *ret_mechanism = quadhsm_mechanism_gcm_random(aad.base, aad.size);
    } else if (kind->family == KIND_RSA && aad.size == 0) {
        *ret_mechanism = quadhsm_mechanism_oaep(QUADHSM_CKM_SHA256);
    } else {
        batch_refuse_kind(call, kind, kind->family == KIND_RSA ? "associated_data" : "encryption");
    }
    return !call->failed;
}

/* Encrypt or decrypt with the item's associated data. *@version becomes the one that was used. */
static struct field_data transform(struct call *call, const struct kind *kind, const json_t *item,
                                   enum quadhsm_use_kind direction, struct field_data input,
                                   uint32_t *version)
{
    struct field_data aad = field_bytes(call, item, "associated_data");
    struct field_data output = {.base = malloc(input.size + GROWTH_MAX)};
    struct quadhsm_mechanism mechanism;
    const struct quadhsm_use use = {.kind = direction,
                                    .name = call->route->key,
                                    .version = *version,
                                    .mechanism = &mechanism,
                                    .data = input.base,
                                    .data_size = input.size};
    struct quadhsm_used used;

    if (output.base == NULL) {
        (void)call_fail_with(call, QUADHSM_ENOMEM, "");
    } else if (choose_mechanism(call, kind, item, aad, &mechanism) &&
               call_check(call, quadhsm_use_name(call->login->token, &use, output.base,
                                                 input.size + GROWTH_MAX, &used))) {
        output.size = used.size;
        *version = used.version;
    }
    wipe_free(aad.base);
    return output;
}

static void put_ciphertext(struct call *call, const struct kind *kind, const json_t *item,
                           struct field_data plaintext, json_t *result)
{
    uint32_t version =
        field_number(call, item, "key_version", field_number(call, call->input, "key_version", 0));
    struct field_data sealed = transform(call, kind, item, QUADHSM_ENCRYPT, plaintext, &version);

    if (!call->failed) {
        call_put(call, result, "ciphertext",
                 field_encode((struct bytes){sealed.base, sealed.size}, version, false));
        call_put(call, result, "key_version", json_integer(version));
    }
    wipe_free(sealed.base);
}

static void put_plaintext(struct call *call, struct field_data plaintext, json_t *result)
{
    if (!call->failed) {
        call_put(call, result, "plaintext",
                 field_encode((struct bytes){plaintext.base, plaintext.size}, 0, false));
    }
}

static struct field_data open_ciphertext(struct call *call, const struct kind *kind,
                                         const json_t *item)
{
    uint32_t version = 0;
    struct field_data sealed = field_versioned(call, item, "ciphertext", false, &version);
    struct field_data plaintext = transform(call, kind, item, QUADHSM_DECRYPT, sealed, &version);

    wipe_free(sealed.base);
    return plaintext;
}

static void encrypt_item(struct call *call, const struct kind *kind, const json_t *item,
                         json_t *result)
{
    struct field_data plaintext = field_bytes(call, item, "plaintext");

    if (!field_has(item, "plaintext")) {
        (void)call_fail(call, 400, "missing plaintext to encrypt");
    }
    put_ciphertext(call, kind, item, plaintext, result);
    wipe_free(plaintext.base);
}

static void decrypt_item(struct call *call, const struct kind *kind, const json_t *item,
                         json_t *result)
{
    struct field_data plaintext = open_ciphertext(call, kind, item);

    put_plaintext(call, plaintext, result);
    wipe_free(plaintext.base);
}

static void rewrap_item(struct call *call, const struct kind *kind, const json_t *item,
                        json_t *result)
{
    struct field_data plaintext = open_ciphertext(call, kind, item);

    put_ciphertext(call, kind, item, plaintext, result);
    wipe_free(plaintext.base);
}

static void make_datakey(struct call *call, const struct kind *kind, const json_t *item,
                         json_t *result)
{
    bool reveal = strcmp(call->route->option, "plaintext") == 0;
    uint32_t bits = field_number(call, item, "bits", 256);
    uint8_t random[DATAKEY_SIZE_MAX];
    struct field_data key = {random, bits / 8};

    if (!reveal && strcmp(call->route->option, "wrapped") != 0) {
        (void)call_fail(call, 400, "the path must have plaintext or wrapped after datakey");
    } else if (bits != 128 && bits != 256 && bits != 512) {
        (void)call_fail(call, 400, "invalid bit length; bits must be 128, 256 or 512");
    }
    if (!call->failed &&
        call_check(call, quadhsm_random(call->gateway->handle, random, key.size))) {
        put_ciphertext(call, kind, item, key, result);
        if (reveal) {
            put_plaintext(call, key, result);
        }
    }
    sodium_memzero(random, sizeof random);
}

void cipher_encrypt(struct call *call)
{
    static const struct batch_operation operation = {encrypt_item, "aes256-gcm96", .strict = true};

    batch_run(call, &operation);
}

void cipher_decrypt(struct call *call)
{
    static const struct batch_operation operation = {decrypt_item, "aes256-gcm96", .strict = true,
                                                     .blank = "{\"plaintext\":\"\"}"};

    batch_run(call, &operation);
}

void cipher_rewrap(struct call *call)
{
    static const struct batch_operation operation = {rewrap_item, .usual = "aes256-gcm96"};

    batch_run(call, &operation);
}

void cipher_datakey(struct call *call)
{
    static const struct batch_operation operation = {make_datakey, .usual = "aes256-gcm96"};

    batch_run_single(call, &operation);
}
