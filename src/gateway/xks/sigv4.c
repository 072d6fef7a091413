/* Reads and verifies signatures of Signature Version 4. See sigv4.h. */
#include "gateway/xks/sigv4.h"

#include <sodium.h>
#include <string.h>
#include <time.h>

#include "base/text.h"

#define ALGORITHM "AWS4-HMAC-SHA256"
#define SCOPE_END "/kms-xks-proxy/aws4_request"
#define DIGITS "0123456789"
#define LOWER "abcdefghijklmnopqrstuvwxyz"
#define TIME_FORMAT "%Y%m%dT%H%M%SZ"
#define DATE_LENGTH 8u
#define ID_LENGTH_MIN 20u
#define HASH_SIZE crypto_hash_sha256_BYTES

/* The parts of the two headers. The message owns the texts. */
struct claim {
    struct bytes id, date, region;
    struct bytes scope; /* from the date to the end of the credential */
    struct bytes names; /* of the signed headers */
    uint8_t signature[HASH_SIZE];
    const char *time;
};

/* ---- reading ---- */

static bool take(const char **at, const char *text)
{
    if (strncmp(*at, text, strlen(text)) != 0) {
        return false;
    }
    *at += strlen(text);
    return true;
}

static bool take_span(const char **at, const char *alphabet, size_t least, size_t most,
                      struct bytes *ret_span)
{
    *ret_span = (struct bytes){(const uint8_t *)*at, strspn(*at, alphabet)};
    *at += ret_span->size;
    return ret_span->size >= least && ret_span->size <= most;
}

static bool take_field(const char **at, const char *separator, const char *name)
{
    if (!take(at, separator)) {
        return false;
    }
    *at += strspn(*at, " ");
    return take(at, name);
}

static bool take_credential(const char **at, struct claim *claim)
{
    if (!take_span(at, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", ID_LENGTH_MIN,
                   CREDENTIAL_ACCESS_KEY_LENGTH_MAX, &claim->id) ||
        !take(at, "/") || !take_span(at, DIGITS, DATE_LENGTH, DATE_LENGTH, &claim->date) ||
        !take(at, "/") ||
        !take_span(at, LOWER DIGITS "-", 1, CREDENTIAL_REGION_LENGTH_MAX, &claim->region) ||
        !take(at, SCOPE_END)) {
        return false;
    }
    claim->scope =
        (struct bytes){claim->date.base, (size_t)((const uint8_t *)*at - claim->date.base)};
    return true;
}

/* Move the first name of @names to @ret_name. Returns false if it is empty or too long. */
static bool next_name(struct bytes *names, char ret_name[SIGV4_NAME_LENGTH_MAX + 1])
{
    const uint8_t *end = memchr(names->base, ';', names->size);
    size_t length = end != NULL ? (size_t)(end - names->base) : names->size;

    if (length == 0 || length > SIGV4_NAME_LENGTH_MAX) {
        return false;
    }
    memcpy(ret_name, names->base, length);
    ret_name[length] = '\0';
    length += end != NULL;
    *names = (struct bytes){names->base + length, names->size - length};
    return true;
}

/* The order also keeps a stranger from having one long header hashed many times. */
static bool names_fit(const struct message *message, struct bytes names)
{
    char name[SIGV4_NAME_LENGTH_MAX + 1], previous[SIGV4_NAME_LENGTH_MAX + 1] = "";
    unsigned required = 0;

    for (unsigned count = 0; names.size > 0; count++) {
        if (count == SIGV4_HEADERS_MAX || !next_name(&names, name) || strcmp(previous, name) >= 0 ||
            message_header(message, name) == NULL) {
            return false;
        }
        required += strcmp(name, "host") == 0 || strcmp(name, "x-amz-date") == 0;
        memcpy(previous, name, strlen(name) + 1);
    }
    return required == 2;
}

static const char *read_claim(const struct message *message, struct claim *claim)
{
    const char *at = message_header(message, "Authorization");
    struct bytes hex;

    claim->time = message_header(message, "X-Amz-Date");
    if (at == NULL || claim->time == NULL) {
        return "the request is not signed; send Authorization and X-Amz-Date of SigV4";
    }
    if (!take(&at, ALGORITHM) || !take_field(&at, " ", "Credential=") ||
        !take_credential(&at, claim)) {
        return "Authorization must begin with " ALGORITHM " Credential=ID/DATE/REGION" SCOPE_END;
    }
    if (!take_field(&at, ",", "SignedHeaders=") ||
        !take_span(&at, LOWER DIGITS "-_;", 1, SIZE_MAX, &claim->names) ||
        !names_fit(message, claim->names)) {
        return "SignedHeaders must list at most 32 headers of the request in order, with host and "
               "x-amz-date";
    }
    if (!take_field(&at, ",", "Signature=") ||
        !take_span(&at, DIGITS "abcdef", 2 * HASH_SIZE, 2 * HASH_SIZE, &hex) || *at != '\0' ||
        sodium_hex2bin(claim->signature, HASH_SIZE, (const char *)hex.base, hex.size, NULL, NULL,
                       NULL) != 0) {
        return "Authorization must end with a Signature of 64 hexadecimal digits";
    }
    return NULL;
}

/* strptime() is lenient, and timegm() carries over what is out of range. A valid time is therefore
 * one that is written in the same way again. */
static bool read_time(const char *text, uint64_t *ret_unix_s)
{
    char again[sizeof "YYYYMMDDTHHMMSSZ"];
    struct tm parts = {0};
    time_t seconds = strptime(text, TIME_FORMAT, &parts) != NULL ? timegm(&parts) : -1;

    *ret_unix_s = (uint64_t)seconds;
    return seconds >= 0 &&
           strcmp(text_time(*ret_unix_s, TIME_FORMAT, again, sizeof again), text) == 0;
}

const char *sigv4_read_scope(const struct message *message, uint64_t now_unix_s,
                             struct credential_scope *ret_scope)
{
    struct claim claim;
    const char *wrong = read_claim(message, &claim);
    uint64_t unix_s;

    if (wrong != NULL) {
        return wrong;
    }
    if (!read_time(claim.time, &unix_s) ||
        strncmp(claim.time, (const char *)claim.date.base, DATE_LENGTH) != 0) {
        return "X-Amz-Date must be YYYYMMDDTHHMMSSZ, on the date of the credential";
    }
    if (unix_s > now_unix_s + SIGV4_SKEW_MAX_S || now_unix_s > unix_s + SIGV4_SKEW_MAX_S) {
        return "X-Amz-Date is more than 5 minutes from the gateway's time; correct the clocks";
    }
    *ret_scope = (struct credential_scope){.day = (uint32_t)(unix_s / 86400)};
    memcpy(ret_scope->access_key_id, claim.id.base, claim.id.size);
    memcpy(ret_scope->region, claim.region.base, claim.region.size);
    return NULL;
}

/* ---- verifying ---- */

static void add(crypto_hash_sha256_state *state, const void *base, size_t size)
{
    (void)crypto_hash_sha256_update(state, base, size);
}

static void add_text(crypto_hash_sha256_state *state, const char *text)
{
    add(state, text, strlen(text));
}

/* A value has single spaces between its words, and none around them. */
static void add_value(crypto_hash_sha256_state *state, const char *value)
{
    const char *between = "";

    for (value += strspn(value, " \t"); *value != '\0'; value += strspn(value, " \t")) {
        size_t length = strcspn(value, " \t");

        add_text(state, between);
        add(state, value, length);
        value += length;
        between = " ";
    }
}

static void add_header(crypto_hash_sha256_state *state, const struct message *message,
                       const char *name)
{
    const char *between = ":";

    add_text(state, name);
    for (const char *value = message_header(message, name); value != NULL;
         value = message_header_after(message, name, value)) {
        add_text(state, between);
        add_value(state, value);
        between = ",";
    }
    add_text(state, "\n");
}

static void finish_as_hex(crypto_hash_sha256_state *state, char ret_hex[2 * HASH_SIZE + 1])
{
    uint8_t hash[HASH_SIZE];

    (void)crypto_hash_sha256_final(state, hash);
    (void)sodium_bin2hex(ret_hex, 2 * HASH_SIZE + 1, hash, sizeof hash);
}

static void hash_canonical_request(const struct message *message, const struct claim *claim,
                                   char ret_hex[2 * HASH_SIZE + 1])
{
    char name[SIGV4_NAME_LENGTH_MAX + 1], body_hex[2 * HASH_SIZE + 1];
    struct bytes names = claim->names;
    crypto_hash_sha256_state state;

    (void)crypto_hash_sha256_init(&state);
    add(&state, message->body.base, message->body.size);
    finish_as_hex(&state, body_hex);

    (void)crypto_hash_sha256_init(&state);
    add_text(&state, message->method);
    add_text(&state, "\n");
    add_text(&state, message_target(message));
    add_text(&state, "\n\n");
    while (next_name(&names, name)) {
        add_header(&state, message, name);
    }
    add_text(&state, "\n");
    add(&state, claim->names.base, claim->names.size);
    add_text(&state, "\n");
    add_text(&state, body_hex);
    finish_as_hex(&state, ret_hex);
}

static void sign_text(crypto_auth_hmacsha256_state *state, const char *text)
{
    (void)crypto_auth_hmacsha256_update(state, (const uint8_t *)text, strlen(text));
}

bool sigv4_verify(const struct message *message, const uint8_t key[CREDENTIAL_SIGNING_KEY_SIZE])
{
    crypto_auth_hmacsha256_state state;
    char request_hex[2 * HASH_SIZE + 1];
    uint8_t signature[HASH_SIZE];
    struct claim claim;
    bool right;

    if (read_claim(message, &claim) != NULL) {
        return false;
    }
    hash_canonical_request(message, &claim, request_hex);
    (void)crypto_auth_hmacsha256_init(&state, key, CREDENTIAL_SIGNING_KEY_SIZE);
    sign_text(&state, ALGORITHM "\n");
    sign_text(&state, claim.time);
    sign_text(&state, "\n");
    (void)crypto_auth_hmacsha256_update(&state, claim.scope.base, claim.scope.size);
    sign_text(&state, "\n");
    sign_text(&state, request_hex);
    (void)crypto_auth_hmacsha256_final(&state, signature);
    right = sodium_memcmp(signature, claim.signature, sizeof signature) == 0;
    sodium_memzero(&state, sizeof state);
    sodium_memzero(signature, sizeof signature);
    return right;
}
