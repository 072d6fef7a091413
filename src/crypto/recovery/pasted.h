/* Finds a recovery secret or a share in text that was pasted or saved by another program: with any
 * numbering, quoting, wrapping and dashes, in one line, inside a mail, and in the encodings of
 * base/paste.h.
 *
 * It knows none of these forms. Only ASCII letters and digits count, and the checks of the lines
 * (crypto/recovery/paper.h) tell which of them are the secret. Lines must come in their order, with
 * at most PASTED_GAP_MAX other letters and digits between two of them.
 *
 * Pure. Thread: any. */
#ifndef QH_CRYPTO_RECOVERY_PASTED_H
#define QH_CRYPTO_RECOVERY_PASTED_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"

#define PASTED_GAP_MAX 16u
#define PASTED_SIZE_MAX 32768u /* bytes that programs search, such as those of a mail */

struct pasted {
    /* The first complete secret or share (crypto/recovery/shamir.h); at most one is set. */
    struct secret *whole, *share;
    /* If both are NULL, these describe the longest beginning of one. */
    unsigned line_count; /* lines that are right */
    bool of_share;
    bool mistyped;  /* something like the next line follows, but its check fails */
    size_t skipped; /* bytes of the text up to the last letter or digit before line 1 */
    size_t used;    /* bytes of the text up to the end of the last line that is right */
};

/* Errors: QH_ENOMEM, QH_ESYSTEM, QH_ELIMIT (@text is larger than a secret can be).
 * Owns:   secret_free() the secret that is set. */
QH_RESULT pasted_find(struct bytes text, struct pasted *ret_pasted);

#endif
