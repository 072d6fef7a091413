/* The owner's recovery secret, which is needed to open a backup (crypto/recovery/backup_file.h). It
 * is the secret half of an X25519 key pair, and has a text form that can be printed and typed in
 * again.
 *
 * The text has four lines of 16 characters: digits and letters without I, L, O and U. Each line
 * holds 8 bytes of the secret and a check of 2 bytes, so a typing error is found in its line:
 *
 *   1: 7YQ2-M0FJ-XW4C-9D8E
 *
 * The public half must stay in the cluster's sealed records, because anybody who knows it can make
 * a file that opens with the secret.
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
