/* Writes and reads join tokens. */
#include "hsm/join_token.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "base/base64.h"
#include "base/paste.h"
#include "base/text.h"
#include "crypto/core/seal.h"

#define TOKEN_FAMILY "qhjoin" /* all versions begin with this */
#define TOKEN_FLAG_WITNESS 1u
#define TOKEN_FLAG_REPLICA 2u
#define TOKEN_BODY_SIZE_MAX                                                      \
    (16u + FINGERPRINT_SIZE + JOIN_TOKEN_ID_SIZE + JOIN_TOKEN_SECRET_SIZE + 2u + \
     JOIN_TOKEN_ADDRESSES_MAX * (3u + JOIN_TOKEN_HOST_LENGTH_MAX))
#define TOKEN_SIZE_MAX (TOKEN_BODY_SIZE_MAX + JOIN_TOKEN_CHECKSUM_SIZE)
#define TOKEN_VARIANT sodium_base64_VARIANT_URLSAFE_NO_PADDING

_Static_assert(sizeof JOIN_TOKEN_PREFIX - 1 + (TOKEN_SIZE_MAX * 4 + 2) / 3 ==
                   JOIN_TOKEN_TEXT_LENGTH_MAX,
               "the longest text");
_Static_assert(JOIN_TOKEN_SECRET_SIZE == SEAL_KEY_SIZE, "a key to make a MAC with");
_Static_assert(JOIN_TOKEN_PROOF_SIZE == SEAL_MAC_SIZE, "a proof is a MAC");

/* ---- parts of both ways ---- */

static bool host_valid(struct bytes host)
{
    for (size_t i = 0; i < host.size; i++) {
        if (!text_is_alnum(host.base[i], ".-_:%")) {
            return false;
        }
    }
    return host.size > 0 && host.size <= JOIN_TOKEN_HOST_LENGTH_MAX;
}

static void checksum(struct bytes body, uint8_t ret_sum[JOIN_TOKEN_CHECKSUM_SIZE])
{
    const unsigned char *prefix = (const unsigned char *)JOIN_TOKEN_PREFIX;
    crypto_generichash_state state;
    uint8_t hash[32];

    QH_ASSERT(crypto_generichash_init(&state, NULL, 0, sizeof hash) == 0);
    QH_ASSERT(crypto_generichash_update(&state, prefix, strlen(JOIN_TOKEN_PREFIX)) == 0);
    QH_ASSERT(crypto_generichash_update(&state, body.base, body.size) == 0);
    QH_ASSERT(crypto_generichash_final(&state, hash, sizeof hash) == 0);
    memcpy(ret_sum, hash, JOIN_TOKEN_CHECKSUM_SIZE);
    sodium_memzero(&state, sizeof state);
    sodium_memzero(hash, sizeof hash);
}

/* ---- writing ---- */

static bool addresses_valid(const struct join_token *token)
{
    if (token->address_count == 0 || token->address_count > JOIN_TOKEN_ADDRESSES_MAX) {
        return false;
    }
    for (unsigned i = 0; i < token->address_count; i++) {
        const char *host = token->addresses[i].host;
        struct bytes span = {(const uint8_t *)host, strnlen(host, sizeof token->addresses->host)};

        if (token->addresses[i].port == 0 || !host_valid(span)) {
            return false;
        }
    }
    return true;
}

static size_t token_encode(const struct join_token *token, uint8_t ret_bytes[TOKEN_SIZE_MAX])
{
    uint8_t sum[JOIN_TOKEN_CHECKSUM_SIZE];
    struct bytes_writer writer;

    bytes_writer_init(&writer, ret_bytes, TOKEN_SIZE_MAX);
    bytes_write_span(&writer, token->cluster, sizeof token->cluster);
    bytes_write_span(&writer, token->fingerprint, sizeof token->fingerprint);
    bytes_write_span(&writer, token->id, sizeof token->id);
    bytes_write_span(&writer, secret_view(token->secret), JOIN_TOKEN_SECRET_SIZE);
    bytes_write_u8(&writer, token->kind == NODE_KIND_WITNESS   ? TOKEN_FLAG_WITNESS
                            : token->kind == NODE_KIND_REPLICA ? TOKEN_FLAG_REPLICA
                                                               : 0);
    bytes_write_u8(&writer, (uint8_t)token->address_count);
    for (unsigned i = 0; i < token->address_count; i++) {
        const char *host = token->addresses[i].host;

        bytes_write_u16(&writer, token->addresses[i].port);
        bytes_write_u8(&writer, (uint8_t)strlen(host));
        bytes_write_span(&writer, host, strlen(host));
    }
    checksum((struct bytes){ret_bytes, writer.size}, sum);
    bytes_write_span(&writer, sum, sizeof sum);
    QH_ASSERT(!writer.failed);
    return writer.size;
}

QH_RESULT join_token_make(const struct join_token *token, struct secret **ret_text)
{
    const size_t prefix_size = strlen(JOIN_TOKEN_PREFIX);
    SECRET_SCOPED struct secret *encoded = NULL;
    struct secret *text;
    size_t size;
    enum qh_err err;

    if (!addresses_valid(token) || token->secret == NULL ||
        secret_size(token->secret) != JOIN_TOKEN_SECRET_SIZE) {
        return QH_EINVAL;
    }
    err = secret_new(TOKEN_SIZE_MAX, &encoded);
    if (err != QH_OK) {
        return err;
    }
    size = token_encode(token, secret_bytes(encoded));
    err = secret_new(prefix_size + sodium_base64_encoded_len(size, TOKEN_VARIANT), &text);
    if (err != QH_OK) {
        return err;
    }
    memcpy(secret_bytes(text), JOIN_TOKEN_PREFIX, prefix_size);
    (void)sodium_bin2base64((char *)secret_bytes(text) + prefix_size,
                            secret_size(text) - prefix_size, secret_view(encoded), size,
                            TOKEN_VARIANT);
    *ret_text = text;
    return QH_OK;
}

/* ---- reading ---- */

static bool read_addresses(struct bytes_reader *reader, struct join_token *token)
{
    unsigned count = bytes_read_u8(reader);

    if (count == 0 || count > JOIN_TOKEN_ADDRESSES_MAX) {
        return false;
    }
    for (unsigned i = 0; i < count; i++) {
        uint16_t port = bytes_read_u16(reader);
        struct bytes host = bytes_read_span(reader, bytes_read_u8(reader));

        if (reader->failed || port == 0 || !host_valid(host)) {
            return false;
        }
        memcpy(token->addresses[i].host, host.base, host.size);
        token->addresses[i].port = port;
    }
    token->address_count = count;
    return reader->left == 0;
}

static void read_fixed(struct bytes_reader *reader, uint8_t *ret_bytes, size_t size)
{
    struct bytes span = bytes_read_span(reader, size);

    if (span.size > 0) {
        memcpy(ret_bytes, span.base, span.size);
    }
}

/* Decode everything between the prefix and the checksum. The checksum was right. */
static QH_RESULT token_decode(struct bytes body, struct join_token *token)
{
    struct bytes_reader reader;
    struct bytes secret;
    uint8_t flags;

    bytes_reader_init(&reader, body.base, body.size);
    read_fixed(&reader, token->cluster, sizeof token->cluster);
    read_fixed(&reader, token->fingerprint, sizeof token->fingerprint);
    read_fixed(&reader, token->id, sizeof token->id);
    secret = bytes_read_span(&reader, JOIN_TOKEN_SECRET_SIZE);
    flags = bytes_read_u8(&reader);
    if (reader.failed || flags > TOKEN_FLAG_REPLICA || !read_addresses(&reader, token)) {
        return QH_EMALFORMED;
    }
    token->kind = flags == TOKEN_FLAG_WITNESS   ? NODE_KIND_WITNESS
                  : flags == TOKEN_FLAG_REPLICA ? NODE_KIND_REPLICA
                                                : NODE_KIND_HSM;
    return secret_from(secret.base, secret.size, &token->secret);
}

static QH_RESULT prefix_check(const char *text)
{
    if (strncmp(text, JOIN_TOKEN_PREFIX, strlen(JOIN_TOKEN_PREFIX)) == 0) {
        return QH_OK;
    }
    return strncmp(text, TOKEN_FAMILY, strlen(TOKEN_FAMILY)) == 0 ? QH_EVERSION : QH_EMALFORMED;
}

QH_RESULT join_token_parse(const char *text, struct join_token *ret_token)
{
    SECRET_SCOPED struct secret *decoded = NULL;
    struct join_token token = {.secret = NULL};
    uint8_t sum[JOIN_TOKEN_CHECKSUM_SIZE];
    const char *encoded = text + strlen(JOIN_TOKEN_PREFIX);
    struct bytes body;
    size_t size;
    enum qh_err err = prefix_check(text);

    if (err == QH_OK &&
        strnlen(text, JOIN_TOKEN_TEXT_LENGTH_MAX + 1) > JOIN_TOKEN_TEXT_LENGTH_MAX) {
        err = QH_EMALFORMED;
    }
    if (err == QH_OK) {
        err = secret_new(TOKEN_SIZE_MAX, &decoded);
    }
    if (err != QH_OK) {
        return err;
    }
    if (!base64_decode(encoded, strlen(encoded), BASE64_URL, NULL, secret_bytes(decoded),
                       TOKEN_SIZE_MAX, &size) ||
        size < sizeof sum) {
        return QH_EMALFORMED;
    }
    body = (struct bytes){secret_view(decoded), size - sizeof sum};
    checksum(body, sum);
    if (sodium_memcmp(sum, body.base + body.size, sizeof sum) != 0) {
        return QH_EMALFORMED;
    }
    err = token_decode(body, &token);
    if (err == QH_OK) {
        *ret_token = token;
    }
    return err;
}

/* ---- pasted text ---- */

static QH_RESULT try_text(const char *text)
{
    struct join_token token;
    enum qh_err err = join_token_parse(text, &token);

    if (err == QH_OK) {
        join_token_close(&token);
    }
    return err;
}

/* Append the words of @rest to @text until they are a token. A full stop ends the search. */
static QH_RESULT gather(struct bytes rest, char text[JOIN_TOKEN_TEXT_LENGTH_MAX + 1])
{
    size_t length = strlen(JOIN_TOKEN_PREFIX);
    enum qh_err err = QH_EMALFORMED;

    memcpy(text, JOIN_TOKEN_PREFIX, length);
    for (size_t i = 0; i < rest.size && rest.base[i] != '.' && err == QH_EMALFORMED &&
                       length < JOIN_TOKEN_TEXT_LENGTH_MAX;
         i++) {
        if (!text_is_alnum(rest.base[i], "-_")) {
            continue;
        }
        text[length++] = (char)rest.base[i];
        text[length] = '\0';
        if (i + 1 == rest.size || !text_is_alnum(rest.base[i + 1], "-_")) {
            err = try_text(text);
        }
    }
    return err;
}

/* Return the text after the first @word, or an empty span with base NULL. */
static struct bytes after(const struct secret *plain, const char *word)
{
    const uint8_t *base = secret_view(plain);
    const uint8_t *at = memmem(base, secret_size(plain), word, strlen(word));

    if (at == NULL) {
        return (struct bytes){NULL, 0};
    }
    at += strlen(word);
    return (struct bytes){at, secret_size(plain) - (size_t)(at - base)};
}

QH_RESULT join_token_find(struct bytes text, struct secret **ret_text)
{
    SECRET_SCOPED struct secret *plain = NULL;
    SECRET_SCOPED struct secret *room = NULL;
    struct bytes rest;
    char *found;
    enum qh_err err = paste_decode_secret(text, &plain);

    if (err == QH_OK) {
        err = secret_new(JOIN_TOKEN_TEXT_LENGTH_MAX + 1, &room);
    }
    if (err != QH_OK) {
        return err;
    }
    rest = after(plain, JOIN_TOKEN_PREFIX);
    if (rest.base == NULL) {
        rest = after(plain, TOKEN_FAMILY);
        return rest.size > 0 && rest.base[0] >= '2' && rest.base[0] <= '9' ? QH_EVERSION
                                                                           : QH_ENOTFOUND;
    }
    found = (char *)secret_bytes(room);
    err = gather(rest, found);
    return err == QH_OK ? secret_from(found, strlen(found) + 1, ret_text) : err;
}

void join_token_close(struct join_token *token)
{
    secret_cleanup(&token->secret);
}

void join_token_proof(const struct secret *secret, const uint8_t exporter[32], const char *side,
                      uint8_t ret_proof[JOIN_TOKEN_PROOF_SIZE])
{
    static const char context[] = "quadhsm join proof";
    uint8_t data[64];
    struct bytes_writer writer;

    /* The strings end with zeroes, and the last field has a fixed size, so the encoding is
     * unambiguous. */
    bytes_writer_init(&writer, data, sizeof data);
    bytes_write_span(&writer, context, sizeof context);
    bytes_write_span(&writer, side, strlen(side) + 1);
    bytes_write_span(&writer, exporter, 32);
    QH_ASSERT(!writer.failed);
    seal_mac(secret, (struct bytes){data, writer.size}, ret_proof);
    sodium_memzero(data, sizeof data);
}
