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

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define PAPER_DATA_SIZE 8u                    /* bytes in a line */
#define PAPER_LINE_SIZE (PAPER_DATA_SIZE + 2) /* with their check */
#define PAPER_LINE_LENGTH 23u                 /* "1: ", 16 characters, 3 dashes, newline */

/* Bytes that the check of a line covers in addition to its data. The first byte is the line's
 * number, so that swapped lines are detected. */
#define PAPER_PLACE_SIZE 16u

/* Write a line of PAPER_LINE_LENGTH characters, without a zero byte. @line has the data, and this
 * function adds the check behind it. @place[0] is 1 to 9. */
void paper_write(const uint8_t place[PAPER_PLACE_SIZE], uint8_t line[PAPER_LINE_SIZE],
                 char ret_text[PAPER_LINE_LENGTH]);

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

#endif
