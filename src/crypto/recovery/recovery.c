/* The owner's recovery secret and its text. */
#include "crypto/recovery/recovery.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/recovery/paper.h"

_Static_assert(PAPER_DATA_SIZE *RECOVERY_LINES == RECOVERY_SECRET_SIZE, "the lines hold all of it");
_Static_assert(RECOVERY_ID_SIZE == PAPER_ID_SIZE && RECOVERY_ID_ROOM == PAPER_ID_ROOM, "its name");
_Static_assert(RECOVERY_SECRET_SIZE == crypto_box_SECRETKEYBYTES, "X25519");
_Static_assert(RECOVERY_PUBLIC_SIZE == crypto_box_PUBLICKEYBYTES, "X25519");

/* ---- the key pair ---- */

QH_RESULT recovery_new(struct secret **ret_secret)
{
    struct secret *secret;
    enum qh_err err = secret_new(RECOVERY_SECRET_SIZE, &secret);

    if (err == QH_OK) {
        randombytes_buf(secret_bytes(secret), RECOVERY_SECRET_SIZE);
        *ret_secret = secret;
    }
    return err;
}

void recovery_public(const struct secret *secret, uint8_t ret_public[RECOVERY_PUBLIC_SIZE])
{
    QH_ASSERT(secret_size(secret) == RECOVERY_SECRET_SIZE);
    QH_ASSERT(crypto_scalarmult_base(ret_public, secret_view(secret)) == 0);
}

void recovery_id(const uint8_t public[RECOVERY_PUBLIC_SIZE], uint8_t ret_id[RECOVERY_ID_SIZE])
{
    uint8_t hash[crypto_generichash_BYTES];

    QH_ASSERT(crypto_generichash(hash, sizeof hash, public, RECOVERY_PUBLIC_SIZE, NULL, 0) == 0);
    memcpy(ret_id, hash, RECOVERY_ID_SIZE);
}

void recovery_id_text(const uint8_t id[RECOVERY_ID_SIZE], char ret_text[RECOVERY_ID_ROOM])
{
    paper_id_text(id, ret_text);
}

/* ---- the binding ---- */

#define RANDOM_SIZE 20u
#define MARK_SIZE 4u
#define BINDING_SIZE 8u
_Static_assert(RANDOM_SIZE + MARK_SIZE + BINDING_SIZE == RECOVERY_SECRET_SIZE, "the parts");

/* Compute the mark and the binding that belong to the random bytes of @secret. */
static void derive_tail(const struct secret *secret, const uint8_t *audit_key,
                        uint8_t ret_tail[MARK_SIZE + BINDING_SIZE])
{
    static const char purpose[] = "quadhsm recovery binding 1";
    uint8_t text[sizeof purpose + RECOVERY_AUDIT_KEY_SIZE], mac[crypto_generichash_BYTES];

    QH_ASSERT(secret_size(secret) == RECOVERY_SECRET_SIZE);
    memcpy(text, purpose, sizeof purpose);
    memcpy(text + sizeof purpose, audit_key, RECOVERY_AUDIT_KEY_SIZE);
    QH_ASSERT(crypto_generichash(mac, sizeof mac, text, sizeof purpose, secret_view(secret),
                                 RANDOM_SIZE) == 0);
    memcpy(ret_tail, mac, MARK_SIZE);
    QH_ASSERT(crypto_generichash(mac, sizeof mac, text, sizeof text, secret_view(secret),
                                 RANDOM_SIZE) == 0);
    memcpy(ret_tail + MARK_SIZE, mac, BINDING_SIZE);
    sodium_memzero(mac, sizeof mac);
}

QH_RESULT recovery_new_bound(const uint8_t audit_key[RECOVERY_AUDIT_KEY_SIZE],
                             struct secret **ret_secret)
{
    enum qh_err err = recovery_new(ret_secret);

    if (err == QH_OK) {
        derive_tail(*ret_secret, audit_key, secret_bytes(*ret_secret) + RANDOM_SIZE);
    }
    return err;
}

enum recovery_binding recovery_binding(const struct secret *secret,
                                       const uint8_t audit_key[RECOVERY_AUDIT_KEY_SIZE])
{
    const uint8_t *found = secret_view(secret) + RANDOM_SIZE;
    enum recovery_binding binding = RECOVERY_UNBOUND;
    uint8_t tail[MARK_SIZE + BINDING_SIZE];

    derive_tail(secret, audit_key, tail);
    if (sodium_memcmp(tail, found, MARK_SIZE) == 0) {
        binding = sodium_memcmp(tail, found, sizeof tail) == 0 ? RECOVERY_BOUND_TO_THIS
                                                               : RECOVERY_BOUND_TO_OTHER;
    }
    sodium_memzero(tail, sizeof tail);
    return binding;
}

/* ---- text ---- */

QH_RESULT recovery_write(const struct secret *secret, struct secret **ret_text)
{
    QH_ASSERT(secret_size(secret) == RECOVERY_SECRET_SIZE);
    return paper_write(secret, NULL, ret_text);
}

QH_RESULT recovery_read(struct bytes text, struct secret **ret_secret, unsigned *ret_line)
{
    SECRET_SCOPED struct secret *line = NULL;
    SECRET_SCOPED struct secret *secret = NULL;
    struct bytes found;
    unsigned count = 0;
    enum qh_err err = secret_new(PAPER_LINE_SIZE, &line);

    if (err == QH_OK) {
        err = secret_new(RECOVERY_SECRET_SIZE, &secret);
    }
    if (err != QH_OK) {
        return err;
    }
    *ret_line = 0;
    while (paper_next(&text, &found)) {
        const uint8_t place[PAPER_PLACE_SIZE] = {(uint8_t)(count + 1)};

        if (count == RECOVERY_LINES) {
            return QH_EMALFORMED;
        }
        if (!paper_read(place, found, secret_bytes(line))) {
            *ret_line = count + 1;
            return QH_EMALFORMED;
        }
        memcpy(secret_bytes(secret) + (size_t)count * PAPER_DATA_SIZE, secret_view(line),
               PAPER_DATA_SIZE);
        count++;
    }
    if (count < RECOVERY_LINES) {
        return QH_EMALFORMED;
    }
    *ret_secret = secret;
    secret = NULL;
    return QH_OK;
}
