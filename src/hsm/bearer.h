/* Makes and checks the texts that programs show to a gateway.
 *
 *   qht_ and 43 characters   a token: 256 random bits. The cluster keeps only its keyed hash
 *   qhs_ and 96 characters   a session token. It names a credential and has a MAC, so that the
 *                            cluster stores nothing for it
 *
 * The characters are Base64 for URLs. The prefixes let secret scanners find both.
 * Pure. Thread: any. */
#ifndef QH_HSM_BEARER_H
#define QH_HSM_BEARER_H

#include <stdbool.h>

#include "hsm/keyring.h"

#define BEARER_TOKEN_LENGTH 47u
#define BEARER_SESSION_LENGTH 100u
#define BEARER_HASH_SIZE 32u
#define BEARER_SESSION_LIFETIME_S (24u * 3600u)

/* The secret has the token and a zero byte. Errors: those of secret_new(). Owns: secret_free(). */
QH_RESULT bearer_token_new(struct secret **ret_token);
/* Has @text the form of a token? */
bool bearer_is_token(struct bytes text);
/* @key is that of former_token_key(). @token must have the form of a token. */
void bearer_token_hash(const struct secret *key, struct bytes token,
                       uint8_t ret_hash[BEARER_HASH_SIZE]);

struct bearer_session {
    uint8_t user[USER_ID_SIZE];
    uint8_t credential[CREDENTIAL_ID_SIZE];
    uint64_t epoch; /* of the user, XORed with directory_credential_tag() */
    uint64_t ends_unix_ms;
};

/* Owns: the caller wipes @ret_text. */
void bearer_session_make(const struct keyring *keyring, const struct bearer_session *session,
                         char ret_text[BEARER_SESSION_LENGTH + 1]);
/* Returns false unless this cluster has made @text. The caller checks the fields. */
bool bearer_session_open(const struct keyring *keyring, struct bytes text,
                         struct bearer_session *ret_session);

#endif
