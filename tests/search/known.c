/* Makes the constants once. */
#include "tests/search/known.h"

#include <openssl/evp.h>
#include <sodium.h>
#include <string.h>

#include "base/text.h"
#include "crypto/core/signer.h"
#include "crypto/pki/pki.h"
#include "crypto/recovery/recovery.h"
#include "tests/lib/public_half.h"
#include "tests/search/must.h"

#define NAMED_MAX 48u
#define PIECE_SIZE 8u

static const char *const labels[WATCHED_COUNT] = {"plain",   "extractable", "readable", "cuttable",
                                                  "guarded", "destroyed",   "deleted",  "separate",
                                                  "claimed", "last"};
static const char *const officers[] = {"anna", "ben", "carl"};

static struct {
    char name[32];
    struct buffer value;
} named[NAMED_MAX];
static unsigned named_count;
static uint8_t values[WATCHED_COUNT + 1][KNOWN_KEY_SIZE]; /* the last one is Anna's own */
static bool begins_piece[256];
static struct secret *officer_keys[COUNT(officers)], *annas_recovery;

static void add(const char *prefix, const char *name, struct bytes value)
{
    QH_ASSERT(named_count < NAMED_MAX);
    (void)snprintf(named[named_count].name, sizeof named->name, "%s%s", prefix, name);
    MUST(buffer_copy(value, &named[named_count++].value));
}

static size_t key_wrap(const uint8_t *key, int wraps, struct bytes in, uint8_t *out)
{
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    int size = 0;

    QH_ASSERT(EVP_CipherInit_ex(context, EVP_aes_256_wrap(), NULL, key, NULL, wraps) == 1);
    if (EVP_CipherUpdate(context, out, &size, in.base, (int)in.size) != 1) {
        size = 0;
    }
    EVP_CIPHER_CTX_free(context);
    return (size_t)size;
}

static void add_keys(void)
{
    const struct bytes own = {values[WATCHED_COUNT], KNOWN_KEY_SIZE};
    uint8_t wrapped[KNOWN_KEY_SIZE + 8];

    randombytes_buf(values, sizeof values);
    add("value/", "own", own);
    for (unsigned i = 0; i < WATCHED_COUNT; i++) {
        add("value/", labels[i], (struct bytes){values[i], KNOWN_KEY_SIZE});
        add("wrapped-by/", labels[i],
            (struct bytes){wrapped, key_wrap(values[i], 1, own, wrapped)});
        for (unsigned at = 0; at < KNOWN_KEY_SIZE; at += PIECE_SIZE) {
            begins_piece[values[i][at]] = true;
        }
    }
}

static void add_officer(unsigned index)
{
    static const uint8_t ed25519[] = {0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03,
                                      0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20}; /* RFC 8410 */
    struct buffer public;

    MUST(secret_new(sizeof ed25519 + 32, &officer_keys[index]));
    memcpy(secret_bytes(officer_keys[index]), ed25519, sizeof ed25519);
    randombytes_buf(secret_bytes(officer_keys[index]) + sizeof ed25519, 32);
    MUST(public_half(officer_keys[index], &public));
    add("key/", officers[index], buffer_bytes(public));
    buffer_free(&public);
}

static void add_request(const char *name)
{
    struct secret *key;
    struct buffer request;

    MUST(pki_request_new(name, &key, &request));
    add("csr/", name, buffer_bytes(request));
    secret_free(key);
    buffer_free(&request);
}

static struct secret *add_recovery(const char *name)
{
    uint8_t public[RECOVERY_PUBLIC_SIZE], id[RECOVERY_ID_SIZE];
    struct secret *secret;

    MUST(recovery_new(&secret));
    recovery_public(secret, public);
    add("recovery/", name, (struct bytes){public, sizeof public});
    recovery_id(public, id);
    add("recovery-id/", name, (struct bytes){id, sizeof id});
    return secret;
}

void known_open(void)
{
    static const uint8_t zeros[2 * KNOWN_KEY_SIZE];
    static const uint8_t ed25519[] = {0x06, 0x03, 0x2b, 0x65, 0x70}; /* RFC 8410 */
    uint8_t extract[sizeof(uint64_t)];
    struct bytes_writer writer;
    struct secret *key;
    struct buffer data;

    add("", "zeros", (struct bytes){zeros, 16});
    add("", "long-zeros", (struct bytes){zeros, KNOWN_KEY_SIZE});
    add("", "wrong-signature", (struct bytes){zeros, sizeof zeros});
    add("", "past", text_bytes("20000101"));
    add("", "future", text_bytes("29990101"));
    add("", "ed25519", (struct bytes){ed25519, sizeof ed25519});
    bytes_writer_init(&writer, extract, sizeof extract);
    bytes_write_u64(&writer, CKM_EXTRACT_KEY_FROM_KEY);
    add("", "only-extract", (struct bytes){extract, sizeof extract});
    add_keys();
    for (unsigned i = 0; i < COUNT(officers); i++) {
        add_officer(i);
    }
    add_request("first");
    add_request("second");
    key = add_recovery("owner");
    add("secret/", "owner", (struct bytes){secret_view(key), RECOVERY_SECRET_SIZE});
    secret_free(key);
    annas_recovery = add_recovery("anna");
    add("secret/", "anna", (struct bytes){secret_view(annas_recovery), RECOVERY_SECRET_SIZE});
    MUST(pki_request_new("anna", &key, &data));
    buffer_free(&data);
    MUST(public_half(key, &data));
    add("key/", "annas-second", buffer_bytes(data));
    buffer_free(&data);
    secret_free(key);
}

const char *known_label(enum watched key)
{
    return labels[key];
}

unsigned known_found_in(struct bytes data)
{
    unsigned found = 0;

    for (size_t at = 0; at + PIECE_SIZE <= data.size; at++) {
        for (unsigned i = 0; begins_piece[data.base[at]] && i < sizeof values[0] * WATCHED_COUNT;
             i += PIECE_SIZE) {
            const uint8_t *piece = &values[i / KNOWN_KEY_SIZE][i % KNOWN_KEY_SIZE];

            if (piece[0] == data.base[at] &&
                sodium_memcmp(piece, data.base + at, PIECE_SIZE) == 0) {
                found |= 1u << i / KNOWN_KEY_SIZE;
            }
        }
    }
    return found;
}

bool known_look_up(const char *name, struct bytes *ret_value)
{
    for (unsigned i = 0; i < named_count; i++) {
        if (strcmp(named[i].name, name) == 0) {
            *ret_value = buffer_bytes(named[i].value);
            return true;
        }
    }
    return false;
}

struct bytes known_bytes(const char *name)
{
    struct bytes value;

    QH_ASSERT(known_look_up(name, &value));
    return value;
}

const struct secret *known_officer_key(const char *officer)
{
    for (unsigned i = 0; i < COUNT(officers); i++) {
        if (strcmp(officers[i], officer) == 0) {
            return officer_keys[i];
        }
    }
    DIE("there is no officer %s", officer);
}

const struct secret *known_annas_recovery(void)
{
    return annas_recovery;
}

size_t known_unwrap(struct bytes wrapped, uint8_t *ret_plain, size_t room)
{
    size_t size = 0;

    QH_ASSERT(wrapped.size <= room);
    for (unsigned i = WATCHED_COUNT + 1; i > 0 && size == 0; i--) {
        size = key_wrap(values[i - 1], 0, wrapped, ret_plain);
    }
    return size;
}
