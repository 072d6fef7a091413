/* Writes and reads the text in which the last good addresses outlast a process. It opens no file.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/host.h"
#include "base/resolver.h"
#include "base/resolver_private.h"
#include "base/scoped.h"

#define LINE_SIZE_MAX \
    (RESOLVER_NAME_LENGTH_MAX + RESOLVER_ADDRESSES_MAX * SOCKET_ADDRESS_TEXT_ROOM + 1u)

/* Only such a word can be read again as one word. */
static bool is_word(const char *text)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (*at <= ' ' || *at > '~') {
            return false;
        }
    }
    return true;
}

static bool is_repeated(const char *const *hosts, size_t index)
{
    for (size_t i = 0; i < index; i++) {
        if (host_equal(hosts[i], hosts[index])) {
            return true;
        }
    }
    return false;
}

static void write_line(struct bytes_writer *writer, const char *name)
{
    struct resolver_answer answer;

    resolver_peek(name, 0, &answer);
    if (answer.count == 0) {
        return;
    }
    bytes_write_span(writer, name, strlen(name));
    for (unsigned i = 0; i < answer.count; i++) {
        char text[SOCKET_ADDRESS_TEXT_ROOM];

        socket_address_text(&answer.addresses[i], text);
        bytes_write_u8(writer, ' ');
        bytes_write_span(writer, text, strlen(text));
    }
    bytes_write_u8(writer, '\n');
}

QH_RESULT resolver_export(const char *const *hosts, size_t count, struct buffer *ret_text)
{
    size_t room = (count + 1) * (LINE_SIZE_MAX + 1);
    MEMORY_SCOPED uint8_t *base = malloc(room);
    struct bytes_writer writer;

    if (base == NULL) {
        return QH_ENOMEM;
    }
    bytes_writer_init(&writer, base, room);
    for (size_t i = 0; i < count; i++) {
        if (host_is_name(hosts[i]) && is_word(hosts[i]) && !is_repeated(hosts, i)) {
            write_line(&writer, hosts[i]);
        }
    }
    QH_ASSERT(!writer.failed);
    return buffer_copy((struct bytes){base, writer.size}, ret_text);
}

/* Cut the first word off *@rest, which is NULL after the last word. */
static char *take_word(char **rest)
{
    char *word = *rest;
    char *blank = strchr(word, ' ');

    *rest = blank != NULL ? blank + 1 : NULL;
    if (blank != NULL) {
        *blank = '\0';
    }
    return word;
}

static void read_line(struct bytes line)
{
    struct socket_address addresses[RESOLVER_ADDRESSES_MAX];
    char copy[LINE_SIZE_MAX + 1];
    char *rest = copy;
    const char *name;
    unsigned count = 0;

    if (line.size > LINE_SIZE_MAX || memchr(line.base, '\0', line.size) != NULL) {
        return;
    }
    memcpy(copy, line.base, line.size);
    copy[line.size] = '\0';
    name = take_word(&rest);
    while (rest != NULL) {
        if (count == RESOLVER_ADDRESSES_MAX ||
            !socket_address_parse(take_word(&rest), 0, &addresses[count++])) {
            return;
        }
    }
    if (count > 0 && host_is_name(name) && is_word(name)) {
        resolver_remember(name, addresses, count);
    }
}

void resolver_import(struct bytes text)
{
    const uint8_t *end;

    while (text.size > 0 && (end = memchr(text.base, '\n', text.size)) != NULL) {
        size_t size = (size_t)(end - text.base);

        read_line((struct bytes){text.base, size});
        text = (struct bytes){end + 1, text.size - size - 1};
    }
}
