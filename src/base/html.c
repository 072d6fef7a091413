/* Escapes text for HTML. */
#include "base/html.h"

void html_text(FILE *out, const char *text)
{
    static const char *const entities[] = {
        ['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['"'] = "&quot;", ['\''] = "&#39;"};

    for (; *text != '\0'; text++) {
        unsigned char byte = (unsigned char)*text;

        if (byte < sizeof entities / sizeof entities[0] && entities[byte] != NULL) {
            (void)fputs(entities[byte], out);
        } else {
            (void)fputc(byte < 0x20 || byte == 0x7f ? '?' : byte, out);
        }
    }
}
