/* Tokens and session tokens. A session token encodes the user, the credential, u64 epoch, u64 end
 * (little-endian), and the MAC of the prefix and these fields. */
#include "hsm/bearer.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "base/base64.h"
#include "crypto/core/seal.h"

#define VARIANT sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define PREFIX_LENGTH 4u
#define RANDOM_SIZE 32u
#define FIELDS_SIZE (USER_ID_SIZE + CREDENTIAL_ID_SIZE + 8u + 8u)
#define SESSION_SIZE (FIELDS_SIZE + SEAL_MAC_SIZE)

_Static_assert(PREFIX_LENGTH + sodium_base64_ENCODED_LEN(RANDOM_SIZE, VARIANT) ==
                   BEARER_TOKEN_LENGTH + 1,
               "the length of a token");
_Static_assert(PREFIX_LENGTH + sodium_base64_ENCODED_LEN(SESSION_SIZE, VARIANT) ==
                   BEARER_SESSION_LENGTH + 1,
               "the length of a session token");
_Static_assert(BEARER_SESSION_LENGTH <= CREDENTIAL_TEXT_SIZE_MAX, "a login has room");
_Static_assert(BEARER_HASH_SIZE == SEAL_MAC_SIZE, "the hash is a MAC");

static const char token_prefix[] = "qht_";
static const char session_prefix[] = "qhs_";

static void encode(const char *prefix, const uint8_t *data, size_t size, char *ret_text)
{
    memcpy(ret_text, prefix, PREFIX_LENGTH);
    (void)sodium_bin2base64(ret_text + PREFIX_LENGTH, sodium_base64_ENCODED_LEN(size, VARIANT),
                            data, size, VARIANT);
}

static bool decode(const char *prefix, struct bytes text, uint8_t *ret_data, size_t size)
{
    return text.size >= PREFIX_LENGTH && sodium_memcmp(text.base, prefix, PREFIX_LENGTH) == 0 &&
           base64_decode_exactly((const char *)text.base + PREFIX_LENGTH, text.size - PREFIX_LENGTH,
                                 BASE64_URL, ret_data, size);
}

/* The ticket key also authenticates other data, which never has this beginning. */
static void make_mac(const struct secret *key, const char *prefix, struct bytes data,
                     uint8_t ret_mac[SEAL_MAC_SIZE])
{
    static const uint8_t purpose[] = "credential of a program";
    uint8_t input[sizeof purpose + PREFIX_LENGTH + BEARER_TOKEN_LENGTH];
    struct bytes_writer writer;

    bytes_writer_init(&writer, input, sizeof input);
    bytes_write_span(&writer, purpose, sizeof purpose);
    bytes_write_span(&writer, prefix, PREFIX_LENGTH);
    bytes_write_span(&writer, data.base, data.size);
    QH_ASSERT(!writer.failed);
    seal_mac(key, (struct bytes){input, writer.size}, ret_mac);
    sodium_memzero(input, sizeof input);
}

QH_RESULT bearer_token_new(struct secret **ret_token)
{
    uint8_t random[RANDOM_SIZE];
    enum qh_err err = secret_new(BEARER_TOKEN_LENGTH + 1, ret_token);

    if (err == QH_OK) {
        randombytes_buf(random, sizeof random);
        encode(token_prefix, random, sizeof random, (char *)secret_bytes(*ret_token));
        sodium_memzero(random, sizeof random);
    }
    return err;
}

bool bearer_is_token(struct bytes text)
{
    uint8_t random[RANDOM_SIZE];
    bool is_token = decode(token_prefix, text, random, sizeof random);

    sodium_memzero(random, sizeof random);
    return is_token;
}

void bearer_token_hash(const struct secret *key, struct bytes token,
                       uint8_t ret_hash[BEARER_HASH_SIZE])
{
    make_mac(key, token_prefix, token, ret_hash);
}

void bearer_session_make(const struct keyring *keyring, const struct bearer_session *session,
                         char ret_text[BEARER_SESSION_LENGTH + 1])
{
    uint8_t data[SESSION_SIZE];
    struct bytes_writer writer;

    bytes_writer_init(&writer, data, FIELDS_SIZE);
    bytes_write_span(&writer, session->user, USER_ID_SIZE);
    bytes_write_span(&writer, session->credential, CREDENTIAL_ID_SIZE);
    bytes_write_u64(&writer, session->epoch);
    bytes_write_u64(&writer, session->ends_unix_ms);
    make_mac(keyring_ticket_key(keyring), session_prefix, (struct bytes){data, FIELDS_SIZE},
             data + FIELDS_SIZE);
    encode(session_prefix, data, sizeof data, ret_text);
    sodium_memzero(data, sizeof data);
}

bool bearer_session_open(const struct keyring *keyring, struct bytes text,
                         struct bearer_session *ret_session)
{
    uint8_t data[SESSION_SIZE], mac[SEAL_MAC_SIZE];
    struct bytes_reader reader;
    bool ours = decode(session_prefix, text, data, sizeof data);

    if (ours) {
        make_mac(keyring_ticket_key(keyring), session_prefix, (struct bytes){data, FIELDS_SIZE},
                 mac);
        ours = sodium_memcmp(mac, data + FIELDS_SIZE, sizeof mac) == 0;
    }
    if (ours) {
        bytes_reader_init(&reader, data, FIELDS_SIZE);
        memcpy(ret_session->user, bytes_read_span(&reader, USER_ID_SIZE).base, USER_ID_SIZE);
        memcpy(ret_session->credential, bytes_read_span(&reader, CREDENTIAL_ID_SIZE).base,
               CREDENTIAL_ID_SIZE);
        ret_session->epoch = bytes_read_u64(&reader);
        ret_session->ends_unix_ms = bytes_read_u64(&reader);
    }
    sodium_memzero(data, sizeof data);
    sodium_memzero(mac, sizeof mac);
    return ours;
}
