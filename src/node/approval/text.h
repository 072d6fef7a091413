/* Builds the text that officers sign, and hashes requests.
 *
 * A text has only printable ASCII. Values from users are quoted and escaped, so they cannot look
 * like words of the text on any terminal. Pure. Thread: any. */
#ifndef QH_NODE_APPROVAL_TEXT_H
#define QH_NODE_APPROVAL_TEXT_H

#include <stdbool.h>

#include "base/bytes.h"
#include "proto/quadhsm.pb-c.h"

/* The record of an approval has room for such a text and its signatures. */
#define APPROVAL_TEXT_LENGTH_MAX 49152u
/* The rest is for the first lines of the text, and for line ends. */
#define APPROVAL_SENTENCE_LENGTH_MAX (APPROVAL_TEXT_LENGTH_MAX - 1024u)
#define APPROVAL_LINE_LENGTH_MAX 1000u /* build 4bab16c cuts a line at 1,020 characters */
#define APPROVAL_BRIEF_SIZE_MAX 64u    /* bytes of a value that a brief text spells out */
#define APPROVAL_HASH_SIZE 32u

/* A text that grows. A zeroed text is empty. If something does not fit, the text as a whole fails,
 * because nobody should sign a truncated text. The struct is too large for the stack. */
struct approval_text {
    char base[APPROVAL_TEXT_LENGTH_MAX + 1];
    size_t length;
    bool failed;
    bool brief; /* a long value appears as its size and SHA-256 */
};

/* Make @text empty, without touching all its memory. */
void approval_text_begin(struct approval_text *text, bool brief);
void approval_text_add(struct approval_text *text, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Add a value from a user in quotes. Quotes, backslashes, repeated blanks and all bytes that are
 * not printable ASCII become \xNN. */
void approval_text_quote(struct approval_text *text, struct bytes value);
void approval_text_name(struct approval_text *text, const char *name);
/* Lower-case digits. */
void approval_text_hex(struct approval_text *text, struct bytes value);
void approval_text_sha256(struct approval_text *text, struct bytes value);
void approval_text_duration(struct approval_text *text, uint64_t seconds);
void approval_text_time(struct approval_text *text, uint64_t unix_s);

/* Add @sentence and a line end. A sentence that is too long for one line continues after a line end
 * and a blank. A quoted value is closed before the line end, and opened again after it. */
void approval_text_fold(struct approval_text *text, const struct approval_text *sentence);

/* A hash of the operation @op_case with all fields of its @message. */
void approval_text_hash(unsigned op_case, const ProtobufCMessage *message,
                        uint8_t ret_hash[APPROVAL_HASH_SIZE]);

#endif
