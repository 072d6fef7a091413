/* Splits a secret of the owner into shares for several people. The owner chooses how many of them
 * restore the secret. Fewer reveal nothing about it (Shamir's scheme, by libgfshare).
 *
 * The secret is one of crypto/recovery/recovery.h: the secret half of an X25519 key pair. It either
 * opens the cluster's backups or unlocks its nodes. The name of the key pair is also the name of
 * the set of shares, so shares of different sets are never combined.
 *
 * A share has SHAMIR_SHARE_SIZE bytes: u8 kind, u8 number of needed shares, u8 its own number, 5
 * bytes name, and 32 bytes that are secret. As text it has five lines (crypto/recovery/paper.h).
 * The first line has the head. The checks of the others also cover the head, so lines of different
 * shares cannot be mixed.
 *
 * Pure. Thread: one at a time, because libgfshare has one random source for the process. */
#ifndef QH_CRYPTO_RECOVERY_SHAMIR_H
#define QH_CRYPTO_RECOVERY_SHAMIR_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"
#include "crypto/recovery/paper.h"
#include "crypto/recovery/recovery.h"

/* The detail by which a command tells a repeated share from a node's other QH_EEXIST. */
#define SHAMIR_REPEATED "this share was given before: take another one"

#define SHAMIR_NEEDED_MIN 2u
#define SHAMIR_SHARES_MAX 32u
#define SHAMIR_SHARE_SIZE 40u
#define SHAMIR_LINES 5u

enum shamir_kind {
    SHAMIR_UNLOCK = 1,  /* of the secret that unlocks nodes */
    SHAMIR_RECOVERY = 2 /* of the recovery secret of backups */
};

struct shamir_head {
    enum shamir_kind kind;
    unsigned needed, number; /* the number is 1 to SHAMIR_SHARES_MAX */
    uint8_t id[RECOVERY_ID_SIZE];
};

/* Make @count shares of @secret, of which any @needed restore it.
 * Errors: QH_ELIMIT (SHAMIR_NEEDED_MIN <= @needed <= @count <= SHAMIR_SHARES_MAX does not hold),
 *         QH_ENOMEM, QH_ESYSTEM.
 * Owns:   secret_free() each of ret_shares[0] to [@count - 1]. */
QH_RESULT shamir_make(enum shamir_kind kind, const struct secret *secret, unsigned needed,
                      unsigned count, struct secret **ret_shares);

/* Read the head of a share. Errors: QH_EMALFORMED. */
QH_RESULT shamir_look(struct bytes share, struct shamir_head *ret_head);

#define SHAMIR_PLACE_MARK 'S' /* ends a place, to tell a share's lines from a whole secret's */

/* What the check of line @line covers, from 1 (crypto/recovery/paper.h). The first line needs no
 * @head. */
void shamir_place(unsigned line, const uint8_t *head, uint8_t ret_place[PAPER_PLACE_SIZE]);

/* The five lines. Errors: QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT shamir_write(const struct secret *share, struct secret **ret_text);
/* Read a share from the start of *text, and advance *text behind it. More shares may follow.
 * Errors: QH_ENOTFOUND (no line is left), QH_EMALFORMED (*ret_line is the line with an error, from
 *         1; 0 if lines are missing), QH_ENOMEM, QH_ESYSTEM. *text is then unchanged.
 * Owns:   secret_free(). */
QH_RESULT shamir_read(struct bytes *text, struct secret **ret_share, unsigned *ret_line);

/* A set to which shares are added one by one. Zero at first. */
struct shamir_set {
    struct secret *shares; /* concatenated; NULL: none yet */
    unsigned count;
    struct shamir_head head; /* of the first one */
};

/* Errors: QH_EMALFORMED, QH_EINVAL (a share of another kind), QH_EREFUSED (of another set),
 * QH_EEXIST (already added), QH_ENOMEM, QH_ESYSTEM. For the first four, *ret_detail says what to
 * do. The set is then unchanged. */
QH_RESULT shamir_set_add(struct shamir_set *set, enum shamir_kind kind, struct bytes share,
                         const char **ret_detail);
/* How many shares are still missing. An empty set does not know its number yet, and returns 1. */
unsigned shamir_set_missing(const struct shamir_set *set);
/* Restore the secret when no share is missing.
 * Errors: QH_EPIN (a share is wrong although its checks are right), QH_ENOMEM, QH_ESYSTEM.
 * Owns:   secret_free(). */
QH_RESULT shamir_set_join(const struct shamir_set *set, struct secret **ret_secret);
/* The lines of all shares of a set that is not empty. Errors: QH_ENOMEM, QH_ESYSTEM. Owns:
 * secret_free(). */
QH_RESULT shamir_set_write(const struct shamir_set *set, struct secret **ret_text);
void shamir_set_close(struct shamir_set *set);

#endif
