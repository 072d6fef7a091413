/* Reads text that people have pasted, mailed or saved with an editor: recovery secrets, shares,
 * join tokens, ids and keys. All of them are ASCII, and this module restores it. Never use it for a
 * PIN, password, passphrase or label, because any character may be a part of those.
 *
 * The text is UTF-8, Windows-1252, or UTF-16 of either byte order, with or without a byte order
 * mark. The encoding may change, as in files that were concatenated. Typographic blanks, dashes and
 * quotes and full-width characters become their ASCII forms, invisible characters are dropped, and
 * other characters become '?'. The result is never longer than the text.
 *
 * Pure. Thread: any. */
#ifndef QH_BASE_PASTE_H
#define QH_BASE_PASTE_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"

#define PASTE_FEED_ROOM 2u

/* The decoder's state. Zero it before the first byte. */
struct paste {
    bool wide;        /* the text is UTF-16 at this point */
    bool has_order;   /* @big is known */
    bool big;         /* big-endian */
    bool odd;         /* the next byte is the second of a UTF-16 unit */
    uint8_t previous; /* the last byte */
    unsigned missing; /* bytes that the current UTF-8 sequence lacks */
    uint32_t code;    /* its bits so far */
};

/* Decode the next byte of a stream. Returns the number of characters that it completes, at most
 * PASTE_FEED_ROOM. The decoder never looks ahead, so a typed line is complete at its line end. */
size_t paste_feed(struct paste *paste, uint8_t byte, uint8_t *ret_characters);

/* Decode a whole text. @ret_plain has room for text.size bytes. Returns its length. */
size_t paste_decode(struct bytes text, uint8_t *ret_plain);

/* The same, into secret memory. Errors: QH_ENOTFOUND (no character is left), QH_ELIMIT, QH_ENOMEM,
 * QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT paste_decode_secret(struct bytes text, struct secret **ret_plain);

/* Is this a character that indentation, folding, or quoting in mails and source code adds? */
bool paste_is_filler(uint8_t character);

/* Read hexadecimal digits of either case. Fillers, colons and "0x" may separate whole bytes. Only a
 * folded line may split a byte, because "1:2" does not mean 0x12. Returns the number of digits,
 * which may be odd, or 0 if the text is something else or needs more than @room bytes. */
size_t paste_hex(struct bytes text, uint8_t *ret_bytes, size_t room);

/* Read an id from a string, as paste_hex() does, or as the UUID by which KMIP knows an object.
 * Returns its size, or 0 unless it is whole bytes. */
size_t paste_id(const char *text, uint8_t *ret_id, size_t room);

/* Read Base64 or base64url, with or without padding, and with fillers anywhere.
 * Errors: QH_EMALFORMED, QH_ELIMIT, QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT paste_base64(struct bytes text, struct secret **ret_bytes);

#endif
