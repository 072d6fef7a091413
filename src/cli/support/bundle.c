/* Holds the parts of a support bundle. */
#include "cli/support/bundle.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"

static struct support_part *next_part(struct support_bundle *bundle, const char *name,
                                      const char *what)
{
    struct support_part *part;

    QH_ASSERT(bundle->count < SUPPORT_PARTS_MAX);
    part = &bundle->parts[bundle->count++];
    *part = (struct support_part){.name = name, .what = what};
    return part;
}

struct support_part *support_add(struct support_bundle *bundle, const char *name, const char *what,
                                 char *text, size_t size)
{
    static const char key[] = "PRIVATE KEY-----";
    struct support_part *part = next_part(bundle, name, what);

    if (memmem(text, size, key, sizeof key - 1) != NULL) {
        (void)snprintf(
            part->why, sizeof part->why,
            "it has a private key, so all of it is left out; see where the key comes from");
        explicit_bzero(text, size);
        free(text);
        return part;
    }
    part->text = text;
    part->size = size;
    return part;
}

void support_add_missing(struct support_bundle *bundle, const char *name, const char *what,
                         const char *format, ...)
{
    struct support_part *part = next_part(bundle, name, what);

    TEXT_FORMAT(part->why, sizeof part->why, format);
}

void support_bundle_close(struct support_bundle *bundle)
{
    for (unsigned i = 0; i < bundle->count; i++) {
        free(bundle->parts[i].text);
    }
    bundle->count = 0;
}

void support_strip_comments(char *text)
{
    char before = '\n';
    char quote = '\0';
    char *to = text;

    while (*text != '\0') {
        char c = *text;

        if (quote == '\0' && c == '#' && strchr(" \t\n", before) != NULL) {
            text += strcspn(text, "\n");
            continue;
        }
        if (c == '\n' || c == quote) {
            quote = '\0'; /* at worst, quoted text is dropped as a comment */
        } else if (quote == '\0' && (c == '"' || c == '\'') && strchr(" \t\n[,:", before) != NULL) {
            quote = c;
        }
        before = c;
        *to++ = c;
        text++;
    }
    *to = '\0';
}

size_t support_keep_lines(char *text, size_t size, unsigned count)
{
    size_t at = size;

    while (at > 0) {
        /* Count the line ends backwards, except the one that ends the text. */
        if (text[at - 1] == '\n' && at < size && count-- == 1) {
            break;
        }
        at--;
    }
    memmove(text, text + at, size - at);
    text[size - at] = '\0';
    return size - at;
}
