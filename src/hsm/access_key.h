/* Makes and keeps the access keys with which AWS signs its requests to an external key store
 * (Signature Version 4).
 *
 *   QUADHSM and 13 characters   the id, which is the id of the credential in Base32
 *   qhak and 43 characters      the secret: 256 random bits in Base64
 *
 * A signature is an HMAC, so a hash of the secret cannot check it. The record has the secret sealed
 * once more, because the directory is in ordinary memory. Pure. Thread: any. */
#ifndef QH_HSM_ACCESS_KEY_H
#define QH_HSM_ACCESS_KEY_H

#include <stdbool.h>

#include "crypto/core/seal.h"
#include "hsm/keyring.h"

#define ACCESS_KEY_ID_LENGTH 20u
#define ACCESS_KEY_SECRET_LENGTH 47u
#define ACCESS_KEY_SEALED_SIZE (ACCESS_KEY_SECRET_LENGTH + SEAL_OVERHEAD)
#define ACCESS_KEY_SIGNING_SIZE 32u
#define ACCESS_KEY_REGION_LENGTH_MAX 32u
/* A day's key is given out this long before and after the day. */
#define ACCESS_KEY_MARGIN_S 3600u

void access_key_id(const uint8_t credential[CREDENTIAL_ID_SIZE],
                   char ret_text[ACCESS_KEY_ID_LENGTH + 1]);

/* The secret has the text and a zero byte. Errors: those of secret_new(). Owns: secret_free(). */
QH_RESULT access_key_secret_new(struct secret **ret_secret);
/* Has @text the form of a secret? */
bool access_key_is_secret(struct bytes text);
/* @secret must have the form of a secret. Errors: those of seal_close(). */
QH_RESULT access_key_seal(const struct keyring *keyring,
                          const uint8_t credential[CREDENTIAL_ID_SIZE], struct bytes secret,
                          uint8_t ret_sealed[ACCESS_KEY_SEALED_SIZE]);
/* Seal the secret anew, in place. Errors: those of seal_open(). */
QH_RESULT access_key_reseal(const struct keyring *from, const struct keyring *to,
                            const uint8_t credential[CREDENTIAL_ID_SIZE],
                            uint8_t sealed[ACCESS_KEY_SEALED_SIZE]);

/* May a gateway have the signing key of @day, counted from 1970, at this time? */
bool access_key_is_current(uint32_t day, uint64_t now_unix_s);
/* Derive the key that signs for the service kms-xks-proxy on one day in one region.
 * Errors: those of seal_open(). Owns: the caller wipes @ret_key. */
QH_RESULT access_key_derive(const struct keyring *keyring,
                            const uint8_t credential[CREDENTIAL_ID_SIZE], struct bytes sealed,
                            uint32_t day, struct bytes region,
                            uint8_t ret_key[ACCESS_KEY_SIGNING_SIZE]);

#endif
