/* Escapes the bytes that are not printable ASCII. */
#include "base/escape.h"

#include <stdbool.h>

void escape_line(const char *text, size_t length_max, char *ret_line)
{
    static const char digits[] = "0123456789abcdef";
    size_t length = 0;

    for (; *text != '\0'; text++) {
        unsigned char byte = (unsigned char)*text;
        bool plain = byte >= 0x20 && byte < 0x7f;

        if (length + (plain ? 1 : 4) > length_max) {
            break;
        }
        if (plain) {
            ret_line[length++] = (char)byte;
        } else {
            ret_line[length++] = '\\';
            ret_line[length++] = 'x';
            ret_line[length++] = digits[byte >> 4];
            ret_line[length++] = digits[byte & 0xf];
        }
    }
    ret_line[length] = '\0';
}
