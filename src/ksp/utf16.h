/* Converts between the UTF-16 of Windows and the UTF-8 of labels and PINs. Both directions refuse
 * what has no exact counterpart, so that two names never mean the same key. Pure. */
#ifndef QH_KSP_UTF16_H
#define QH_KSP_UTF16_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/* The room for the UTF-8 of @length units, with its terminator. */
#define UTF16_UTF8_ROOM(length) (3u * (length) + 1u)

/* The bytes of @text without its terminator. Reads at most @length_max + 1 units. */
struct bytes utf16_span(const uint16_t *text, size_t length_max);

bool utf16_equal(const uint16_t *left, const uint16_t *right);

/* @units is little-endian and need not be aligned. It ends with its size or with a terminator. The
 * result has a terminator. Returns false for an odd size, a single surrogate, or too little room,
 * and may then have written a part of the result. */
bool utf16_to_utf8(struct bytes units, char *ret_text, size_t room);

/* @room counts units, with the terminator. Returns false unless @text fits, and is UTF-8 without
 * control characters. */
bool utf16_from_utf8(struct bytes text, uint16_t *ret_units, size_t room);

#endif
