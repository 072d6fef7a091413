/* Finds the lines of a secret in any order. See share_mend.h. */
#include "cli/shares/share_mend.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#include "crypto/recovery/shamir.h"

#define PIECE_SIZE_MAX 256u /* bytes in which a line is looked for */
#define GROUP_LENGTH 4u
/* A mistyped line has this many letters and digits. */
#define LINE_LENGTH_MIN 12u
#define LINE_LENGTH_MAX 20u

struct mending {
    struct bytes text;
    uint8_t *chain; /* the lines that are right, in their order */
    size_t size;    /* of the chain */
    size_t latest;  /* the offset in the text of the chain's newest piece, or 0 */
};

/* Try to continue the chain with the text at @from. */
static QH_RESULT try_piece(struct mending *mending, size_t from, struct pasted *pasted)
{
    size_t end = from < mending->latest ? mending->latest : mending->text.size;
    size_t size = MIN(end - from, PIECE_SIZE_MAX);
    struct pasted longer;
    enum qh_err err;

    mending->chain[mending->size] = '\n';
    memcpy(mending->chain + mending->size + 1, mending->text.base + from, size);
    err = pasted_find((struct bytes){mending->chain, mending->size + 1 + size}, &longer);
    if (err == QH_OK &&
        (longer.share != NULL || longer.whole != NULL || longer.line_count > pasted->line_count)) {
        mending->size = longer.used;
        mending->latest = MAX(mending->latest, from);
        *pasted = longer;
    }
    return err;
}

QH_RESULT share_mend(struct bytes text, struct pasted *pasted)
{
    SECRET_SCOPED struct secret *room = NULL;
    struct mending mending = {.text = text, .size = pasted->used - pasted->skipped};
    size_t from = text.size;
    enum qh_err err;

    if (pasted->line_count == 0) {
        return QH_OK;
    }
    err = secret_new(mending.size + SHAMIR_LINES * (PIECE_SIZE_MAX + 1), &room);
    if (err != QH_OK) {
        return err;
    }
    mending.chain = secret_bytes(room);
    memcpy(mending.chain, text.base + pasted->skipped, mending.size);
    while (err == QH_OK && from > 0 && pasted->share == NULL && pasted->whole == NULL) {
        unsigned count = pasted->line_count;

        from--;
        if (from == 0 || text.base[from - 1] == '\n' || text.base[from - 1] == ':') {
            err = try_piece(&mending, from, pasted);
        }
        if (pasted->line_count > count) {
            from = text.size;
        }
    }
    return err;
}

bool share_mend_has_line(struct bytes text)
{
    size_t word = 0, grouped = 0, length = 0;
    bool digit = false;

    for (size_t i = 0; i <= text.size; i++) {
        uint8_t character = i < text.size ? text.base[i] : '\n';

        if (isalnum(character)) {
            digit = digit || isdigit(character);
            word++;
            continue;
        }
        grouped += word % GROUP_LENGTH == 0 || word >= LINE_LENGTH_MIN ? word : 0;
        length += word;
        word = 0;
        if (character == '\n' && digit && grouped >= LINE_LENGTH_MIN && length <= LINE_LENGTH_MAX) {
            return true;
        }
        if (character == '\n' || character == ':') {
            grouped = length = 0;
            digit = false;
        }
    }
    return false;
}
