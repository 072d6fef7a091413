/* Reads an answer of HTTP. See reply.h. */
#include "history/reply.h"

#include <string.h>
#include <strings.h>

#include "base/number.h"

#define NUMBER_MAX 999999999u

/* Remove @word, in any case, from the start of *text. */
static bool take_word(struct bytes *text, const char *word)
{
    size_t length = strlen(word);

    if (text->size < length || strncasecmp((const char *)text->base, word, length) != 0) {
        return false;
    }
    *text = (struct bytes){text->base + length, text->size - length};
    return true;
}

static bool take_line(struct bytes *rest, struct bytes *ret_line)
{
    const uint8_t *end = rest->size > 0 ? memmem(rest->base, rest->size, "\r\n", 2) : NULL;

    if (end == NULL) {
        return false;
    }
    *ret_line = (struct bytes){rest->base, (size_t)(end - rest->base)};
    *rest = (struct bytes){end + 2, rest->size - ret_line->size - 2};
    return true;
}

enum reply_state reply_read(struct bytes input, struct reply *ret_reply)
{
    struct reply reply = {0};
    struct bytes line;
    uint64_t status, size = 0;
    bool sized = false;

    if (!take_line(&input, &line)) {
        return REPLY_PARTIAL;
    }
    if (!take_word(&line, "HTTP/1.1 ") || !number_take(&line, NUMBER_MAX, &status)) {
        return REPLY_BAD;
    }
    reply.status = (unsigned)status;
    while (true) {
        if (!take_line(&input, &line)) {
            return REPLY_PARTIAL;
        }
        if (line.size == 0) {
            break;
        }
        if (take_word(&line, "Content-Length: ")) {
            sized = number_take(&line, NUMBER_MAX, &size) && line.size == 0;
        } else if (take_word(&line, "Connection: close")) {
            reply.last = true;
        }
    }
    if (!sized || input.size != size) {
        return sized && input.size < size ? REPLY_PARTIAL : REPLY_BAD;
    }
    reply.body = input;
    *ret_reply = reply;
    return REPLY_WHOLE;
}
