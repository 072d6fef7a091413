/* Writes secrets as lines that people can print and type in again, and reads them. A line has 16
 * characters, in groups of four: digits and letters without I, L, O and U. It holds 8 bytes and a
 * check of 2 bytes, so a typing error is found in its line:
 *
 *   1: 7YQ2-M0FJ-XW4C-9D8E
 *
 * When a text is read, case, blanks, dashes, and anything before a colon are ignored, and so are
 * empty lines and those that begin with #. O counts as 0, I and L count as 1.
 *
 * Pure. Thread: any. */
#ifndef QH_CRYPTO_RECOVERY_PAPER_H
#define QH_CRYPTO_RECOVERY_PAPER_H

#include "base/bytes.h"
#include "base/secret.h"

#define PAPER_DATA_SIZE 8u                    /* bytes in a line */
#define PAPER_LINE_SIZE (PAPER_DATA_SIZE + 2) /* with their check */
#define PAPER_LINE_LENGTH 23u                 /* "1: ", 16 characters, 3 dashes, newline */

/* Bytes that the check of a line covers in addition to its data. The first byte is the line's
 * number, so that swapped lines are detected. */
#define PAPER_PLACE_SIZE 16u

/* Write @secret, which fills 1 to 9 lines, without a zero byte. Unless @fill is NULL, it makes each
 * line's place. Errors: QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
typedef void (*paper_place)(unsigned line, const uint8_t *secret, uint8_t *ret_place);
QH_RESULT paper_write(const struct secret *secret, paper_place fill, struct secret **ret_text);

/* Take the next line that is not ignored from the start of @text. Returns false at the end. */
bool paper_next(struct bytes *text, struct bytes *ret_line);

/* Returns false if a character is wrong, missing or superfluous. @ret_line, which should be secret
 * memory, is always overwritten. */
bool paper_read(const uint8_t place[PAPER_PLACE_SIZE], struct bytes text,
                uint8_t ret_line[PAPER_LINE_SIZE]);

/* The names of secrets, in the same characters: "7YQ2-M0FJ". */
#define PAPER_ID_SIZE 5u
#define PAPER_ID_ROOM 10u
void paper_id_text(const uint8_t id[PAPER_ID_SIZE], char ret_text[PAPER_ID_ROOM]);
/* The reverse, which reads the characters as paper_read() does. */
bool paper_id_read(const char *text, uint8_t ret_id[PAPER_ID_SIZE]);

#endif
