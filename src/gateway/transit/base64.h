/* Converts Base64 with the results of libsodium, and also in constant time, but several times
 * faster. Whole blocks of the usual alphabet take loops that compilers vectorize, and libsodium
 * does the rest. With @url, the text has the alphabet of URLs and no padding. Pure. Thread: any. */
#ifndef QH_GATEWAY_TRANSIT_BASE64_H
#define QH_GATEWAY_TRANSIT_BASE64_H

#include <stdbool.h>

#include "base/bytes.h"

#define BASE64_DATA_ROOM(length) ((length) / 4 * 3 + 3)
#define BASE64_TEXT_ROOM(size) ((size) / 3 * 4 + 5) /* with the NUL */

/* Line ends are skipped, because Go does so and `base64` writes them. Returns false if @text is not
 * valid. @ret_data has BASE64_DATA_ROOM(), and may be written to also then. */
bool base64_decode(const char *text, size_t length, bool url, uint8_t *ret_data, size_t *ret_size);
/* @ret_text has BASE64_TEXT_ROOM(). */
void base64_encode(struct bytes data, bool url, char *ret_text);

#endif
