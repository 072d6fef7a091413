/* The product's only decoder of Base64 (RFC 4648). It refuses every character outside the alphabet,
 * wrong padding, and spare bits that are not zero.
 *
 * Both directions take constant time. Whole blocks of the usual alphabet take loops that compilers
 * vectorize, and libsodium does the rest. Pure. Thread: any. */
#ifndef QH_BASE_BASE64_H
#define QH_BASE_BASE64_H

#include <stdbool.h>

#include "base/bytes.h"

#define BASE64_DATA_ROOM(length) ((length) / 4 * 3 + 3)
#define BASE64_TEXT_ROOM(size) ((size) / 3 * 4 + 5) /* with the NUL */

enum base64_form {
    BASE64_PADDED,
    BASE64_UNPADDED,
    BASE64_URL /* the alphabet of URLs, without padding */
};

/* Decode @length characters, and skip those in @skipped, which may be NULL. Returns false if @text
 * is not valid, or if its data needs more than @room bytes. @ret_data may be written to also then.
 */
bool base64_decode(const char *text, size_t length, enum base64_form form, const char *skipped,
                   uint8_t *ret_data, size_t room, size_t *ret_size);
/* The same for a text of exactly @size bytes, in which nothing is skipped. */
bool base64_decode_exactly(const char *text, size_t length, enum base64_form form,
                           uint8_t *ret_data, size_t size);
/* @ret_text has BASE64_TEXT_ROOM(). */
void base64_encode(struct bytes data, enum base64_form form, char *ret_text);

#endif
