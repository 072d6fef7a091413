/* The owner's recovery secret, which is needed to open a backup (crypto/recovery/backup_file.h). It
 * is the secret half of an X25519 key pair, and has a text form that can be printed and typed in
 * again.
 *
 * The text has four lines of 16 characters: digits and letters without I, L, O and U. Each line
 * holds 8 bytes of the secret and a check of 2 bytes, so a typing error is found in its line:
 *
 *   1: 7YQ2-M0FJ-XW4C-9D8E
 *
 * Anybody who knows the public half can make a file that opens with the secret. A secret is
 * therefore bound to the audit key of its cluster, which signs the backups:
 *
 *   20 random bytes, 4 bytes MAC of a constant, 8 bytes MAC of the public audit key
 *
 * The random bytes are the key of both MACs. The first MAC tells such a secret from one of an older
 * build, which has 32 random bytes. The binding needs no stored data, and is in every copy of the
 * secret and in its shares.
 *
 * Pure. Thread: any. */
#ifndef QH_CRYPTO_RECOVERY_RECOVERY_H
#define QH_CRYPTO_RECOVERY_RECOVERY_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"

#define RECOVERY_SECRET_SIZE 32u
#define RECOVERY_PUBLIC_SIZE 32u
#define RECOVERY_LINES 4u

/* A name for people to tell key pairs apart: "7YQ2-M0FJ". It reveals nothing about either half. */
#define RECOVERY_ID_SIZE 5u
#define RECOVERY_ID_ROOM 10u

/* Errors: QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT recovery_new(struct secret **ret_secret);

/* The same for a secret that is bound to the cluster with the public key @audit_key. */
#define RECOVERY_AUDIT_KEY_SIZE 32u
QH_RESULT recovery_new_bound(const uint8_t audit_key[RECOVERY_AUDIT_KEY_SIZE],
                             struct secret **ret_secret);

enum recovery_binding { RECOVERY_UNBOUND, RECOVERY_BOUND_TO_THIS, RECOVERY_BOUND_TO_OTHER };
enum recovery_binding recovery_binding(const struct secret *secret,
                                       const uint8_t audit_key[RECOVERY_AUDIT_KEY_SIZE]);

void recovery_public(const struct secret *secret, uint8_t ret_public[RECOVERY_PUBLIC_SIZE]);
void recovery_id(const uint8_t public[RECOVERY_PUBLIC_SIZE], uint8_t ret_id[RECOVERY_ID_SIZE]);
void recovery_id_text(const uint8_t id[RECOVERY_ID_SIZE], char ret_text[RECOVERY_ID_ROOM]);

/* The four lines. Errors: QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT recovery_write(const struct secret *secret, struct secret **ret_text);

/* Read the four lines from @text. Case, blanks, dashes, and anything before a colon are ignored,
 * and so are empty lines and those that begin with #. O counts as 0, I and L count as 1.
 * Errors: QH_EMALFORMED (*ret_line is the line with an error, from 1; 0 if lines are missing or too
 *         many), QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT recovery_read(struct bytes text, struct secret **ret_secret, unsigned *ret_line);

#endif
