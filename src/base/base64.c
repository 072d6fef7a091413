/* Base64 in blocks. See base64.h. */
#include "base/base64.h"

#include <sodium.h>
#include <string.h>

#define BLOCK_LENGTH 64u
#define BLOCK_SIZE 48u

static const int variants[] = {
    [BASE64_PADDED] = sodium_base64_VARIANT_ORIGINAL,
    [BASE64_UNPADDED] = sodium_base64_VARIANT_ORIGINAL_NO_PADDING,
    [BASE64_URL] = sodium_base64_VARIANT_URLSAFE_NO_PADDING,
};

/* Returns 0xff or 0. */
static uint8_t within(uint8_t value, uint8_t first, uint8_t last)
{
    return (uint8_t)(0 - ((uint8_t)(value - first) <= (uint8_t)(last - first)));
}

/* Returns false if the block has any other character, such as padding or a line end. */
static bool decode_block(const char *text, uint8_t *ret_data)
{
    uint8_t digits[BLOCK_LENGTH], valid = 0xff;

    for (size_t i = 0; i < BLOCK_LENGTH; i++) {
        uint8_t c = (uint8_t)text[i];
        uint8_t upper = within(c, 'A', 'Z'), lower = within(c, 'a', 'z');
        uint8_t number = within(c, '0', '9'), plus = within(c, '+', '+');
        uint8_t slash = within(c, '/', '/');

        digits[i] = (uint8_t)((upper & (c - 'A')) | (lower & (c - 'a' + 26)) |
                              (number & (c - '0' + 52)) | (plus & 62) | (slash & 63));
        valid &= (uint8_t)(upper | lower | number | plus | slash);
    }
    for (const uint8_t *at = digits; at < digits + BLOCK_LENGTH; at += 4) {
        *ret_data++ = (uint8_t)(at[0] << 2 | at[1] >> 4);
        *ret_data++ = (uint8_t)(at[1] << 4 | at[2] >> 2);
        *ret_data++ = (uint8_t)(at[2] << 6 | at[3]);
    }
    return valid != 0;
}

/* libsodium 1.0.18 takes each byte above ASCII for the last digit, and a NUL for one of the
 * characters to skip. */
static bool is_ascii(const char *text, size_t length)
{
    uint8_t valid = 0xff;

    for (size_t i = 0; i < length; i++) {
        valid &= within((uint8_t)text[i], 1, 0x7f);
    }
    return valid != 0;
}

bool base64_decode(const char *text, size_t length, enum base64_form form, const char *skipped,
                   uint8_t *ret_data, size_t room, size_t *ret_size)
{
    size_t size = 0, rest;

    while (form != BASE64_URL && length >= BLOCK_LENGTH && room - size >= BLOCK_SIZE &&
           decode_block(text, ret_data + size)) {
        text += BLOCK_LENGTH;
        length -= BLOCK_LENGTH;
        size += BLOCK_SIZE;
    }
    if (!is_ascii(text, length) || sodium_base642bin(ret_data + size, room - size, text, length,
                                                     skipped, &rest, NULL, variants[form]) != 0) {
        return false;
    }
    *ret_size = size + rest;
    return true;
}

bool base64_decode_exactly(const char *text, size_t length, enum base64_form form,
                           uint8_t *ret_data, size_t size)
{
    size_t found = 0;

    return base64_decode(text, length, form, NULL, ret_data, size, &found) && found == size;
}

static void encode_block(const uint8_t *data, char *ret_text)
{
    uint8_t digits[BLOCK_LENGTH];

    for (uint8_t *at = digits; at < digits + BLOCK_LENGTH; data += 3) {
        *at++ = (uint8_t)(data[0] >> 2);
        *at++ = (uint8_t)((data[0] << 4 | data[1] >> 4) & 63);
        *at++ = (uint8_t)((data[1] << 2 | data[2] >> 6) & 63);
        *at++ = (uint8_t)(data[2] & 63);
    }
    for (size_t i = 0; i < BLOCK_LENGTH; i++) {
        uint8_t d = digits[i];

        digits[i] =
            (uint8_t)((within(d, 0, 25) & (d + 'A')) | (within(d, 26, 51) & (d - 26 + 'a')) |
                      (within(d, 52, 61) & (d - 52 + '0')) | (within(d, 62, 62) & '+') |
                      (within(d, 63, 63) & '/'));
    }
    memcpy(ret_text, digits, sizeof digits);
}

void base64_encode(struct bytes data, enum base64_form form, char *ret_text)
{
    for (; form != BASE64_URL && data.size >= BLOCK_SIZE; data.size -= BLOCK_SIZE) {
        encode_block(data.base, ret_text);
        data.base += BLOCK_SIZE;
        ret_text += BLOCK_LENGTH;
    }
    (void)sodium_bin2base64(ret_text, BASE64_TEXT_ROOM(data.size), data.base, data.size,
                            variants[form]);
}
