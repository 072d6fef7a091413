/* The access keys of Signature Version 4. See access_key.h. */
#include "hsm/access_key.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "base/number.h"

#define VARIANT sodium_base64_VARIANT_ORIGINAL_NO_PADDING
#define RANDOM_SIZE 32u
#define DATE_ROOM 32u
#define DAY_S UINT64_C(86400)
#define LENGTH(text) (sizeof(text) - 1)
#define TEXT(text) ((struct bytes){(const uint8_t *)(text), LENGTH(text)})

static const char id_prefix[] = "QUADHSM";
static const char secret_prefix[] = "qhak";
static const char key_prefix[] = "AWS4";
static const char purpose[] = "access key ";

_Static_assert(LENGTH(secret_prefix) + sodium_base64_ENCODED_LEN(RANDOM_SIZE, VARIANT) ==
                   ACCESS_KEY_SECRET_LENGTH + 1,
               "the length of a secret");
_Static_assert(LENGTH(id_prefix) + (8 * CREDENTIAL_ID_SIZE + 4) / 5 == ACCESS_KEY_ID_LENGTH,
               "the length of an id");
_Static_assert(ACCESS_KEY_SIGNING_SIZE == crypto_auth_hmacsha256_BYTES, "the key is an HMAC");

void access_key_id(const uint8_t credential[CREDENTIAL_ID_SIZE],
                   char ret_text[ACCESS_KEY_ID_LENGTH + 1])
{
    uint64_t bits = number_get_big(credential, CREDENTIAL_ID_SIZE);

    memcpy(ret_text, id_prefix, sizeof id_prefix);
    for (size_t i = LENGTH(id_prefix); i < ACCESS_KEY_ID_LENGTH; i++, bits <<= 5) {
        ret_text[i] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"[bits >> 59];
    }
    ret_text[ACCESS_KEY_ID_LENGTH] = '\0';
}

QH_RESULT access_key_secret_new(struct secret **ret_secret)
{
    uint8_t random[RANDOM_SIZE];
    enum qh_err err = secret_new(ACCESS_KEY_SECRET_LENGTH + 1, ret_secret);

    if (err == QH_OK) {
        char *text = (char *)secret_bytes(*ret_secret);

        randombytes_buf(random, sizeof random);
        memcpy(text, secret_prefix, sizeof secret_prefix);
        (void)sodium_bin2base64(text + LENGTH(secret_prefix),
                                sodium_base64_ENCODED_LEN(RANDOM_SIZE, VARIANT), random,
                                sizeof random, VARIANT);
        sodium_memzero(random, sizeof random);
    }
    return err;
}

bool access_key_is_secret(struct bytes text)
{
    uint8_t random[RANDOM_SIZE];
    bool is_secret;

    if (text.size != ACCESS_KEY_SECRET_LENGTH ||
        sodium_memcmp(text.base, secret_prefix, LENGTH(secret_prefix)) != 0) {
        return false;
    }
    is_secret = base64_decode_exactly((const char *)text.base + LENGTH(secret_prefix),
                                      text.size - LENGTH(secret_prefix), BASE64_UNPADDED, random,
                                      sizeof random);
    sodium_memzero(random, sizeof random);
    return is_secret;
}

/* The place keeps a secret apart from tickets, which have the same key, and from other secrets. */
static struct seal_place place_of(const uint8_t credential[CREDENTIAL_ID_SIZE],
                                  uint8_t name[LENGTH(purpose) + CREDENTIAL_ID_SIZE])
{
    static const uint8_t any_cluster[16];

    memcpy(name, purpose, sizeof purpose);
    memcpy(name + LENGTH(purpose), credential, CREDENTIAL_ID_SIZE);
    return (struct seal_place){.cluster = any_cluster,
                               .record_key = {name, LENGTH(purpose) + CREDENTIAL_ID_SIZE}};
}

QH_RESULT access_key_seal(const struct keyring *keyring,
                          const uint8_t credential[CREDENTIAL_ID_SIZE], struct bytes secret,
                          uint8_t ret_sealed[ACCESS_KEY_SEALED_SIZE])
{
    uint8_t name[LENGTH(purpose) + CREDENTIAL_ID_SIZE];
    struct seal_place place = place_of(credential, name);
    size_t size;

    return seal_close(keyring_ticket_key(keyring), &place, secret, ret_sealed,
                      ACCESS_KEY_SEALED_SIZE, &size);
}

QH_RESULT access_key_reseal(const struct keyring *from, const struct keyring *to,
                            const uint8_t credential[CREDENTIAL_ID_SIZE],
                            uint8_t sealed[ACCESS_KEY_SEALED_SIZE])
{
    uint8_t name[LENGTH(purpose) + CREDENTIAL_ID_SIZE], secret[ACCESS_KEY_SECRET_LENGTH];
    struct seal_place place = place_of(credential, name);
    size_t size;
    enum qh_err err =
        seal_open(keyring_ticket_key(from), &place, (struct bytes){sealed, ACCESS_KEY_SEALED_SIZE},
                  secret, sizeof secret, &size);

    if (err == QH_OK) {
        err = access_key_seal(to, credential, (struct bytes){secret, size}, sealed);
    }
    sodium_memzero(secret, sizeof secret);
    return err;
}

bool access_key_is_current(uint32_t day, uint64_t now_unix_s)
{
    return day * DAY_S <= now_unix_s + ACCESS_KEY_MARGIN_S &&
           now_unix_s < day * DAY_S + DAY_S + ACCESS_KEY_MARGIN_S;
}

/* Write YYYYMMDD. gmtime_r() may read files, which this folder must not do. */
static void write_date(uint32_t day, char ret_date[DATE_ROOM])
{
    static const unsigned lengths[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    unsigned year = 1970, month = 0;

    for (;;) {
        bool leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
        unsigned length = lengths[month] + (month == 1 && leap);

        if (day < length) {
            break;
        }
        day -= length;
        month = (month + 1) % 12;
        year += month == 0;
    }
    (void)snprintf(ret_date, DATE_ROOM, "%04u%02u%02u", year, month + 1, day + 1);
}

/* @ret_mac may be the memory of @key. */
static void hmac(struct bytes key, struct bytes data, uint8_t ret_mac[ACCESS_KEY_SIGNING_SIZE])
{
    crypto_auth_hmacsha256_state state;

    (void)crypto_auth_hmacsha256_init(&state, key.base, key.size);
    (void)crypto_auth_hmacsha256_update(&state, data.base, data.size);
    (void)crypto_auth_hmacsha256_final(&state, ret_mac);
    sodium_memzero(&state, sizeof state);
}

QH_RESULT access_key_derive(const struct keyring *keyring,
                            const uint8_t credential[CREDENTIAL_ID_SIZE], struct bytes sealed,
                            uint32_t day, struct bytes region,
                            uint8_t ret_key[ACCESS_KEY_SIGNING_SIZE])
{
    uint8_t name[LENGTH(purpose) + CREDENTIAL_ID_SIZE];
    uint8_t first[LENGTH(key_prefix) + ACCESS_KEY_SECRET_LENGTH];
    const struct bytes key = {ret_key, ACCESS_KEY_SIGNING_SIZE};
    struct seal_place place = place_of(credential, name);
    char date[DATE_ROOM];
    size_t size;
    enum qh_err err;

    write_date(day, date);
    memcpy(first, key_prefix, sizeof key_prefix);
    err = seal_open(keyring_ticket_key(keyring), &place, sealed, first + LENGTH(key_prefix),
                    ACCESS_KEY_SECRET_LENGTH, &size);
    if (err == QH_OK) {
        hmac((struct bytes){first, LENGTH(key_prefix) + size},
             (struct bytes){(const uint8_t *)date, strlen(date)}, ret_key);
        hmac(key, region, ret_key);
        hmac(key, TEXT("kms-xks-proxy"), ret_key);
        hmac(key, TEXT("aws4_request"), ret_key);
    }
    sodium_memzero(first, sizeof first);
    return err;
}
