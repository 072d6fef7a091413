/* Texts for officers, and hashes of requests. See text.h. */
#include "node/approval/text.h"

#include <sodium.h>
#include <stdarg.h>

#include "base/duration.h"
#include "base/text.h"

#define ESCAPE_LENGTH 4u /* \xNN */
/* From this column on, a line ends at the next blank between two words. */
#define FOLD_COLUMN 750u

/* ---- text ---- */

void approval_text_begin(struct approval_text *text, bool brief)
{
    text->base[0] = '\0';
    text->length = 0;
    text->failed = false;
    text->brief = brief;
}

void approval_text_add(struct approval_text *text, const char *format, ...)
{
    struct text view = {text->base, text->length, sizeof text->base, "", text->failed};
    va_list arguments;

    va_start(arguments, format);
    text_add_list(&view, format, arguments);
    va_end(arguments);
    text->length = view.length;
    text->failed = view.cut;
}

static void add_digits(struct approval_text *text, struct bytes value)
{
    size_t room = sizeof text->base - text->length;

    text->failed = text->failed || 2 * value.size >= room;
    if (!text->failed) {
        (void)sodium_bin2hex(text->base + text->length, room, value.base, value.size);
        text->length += 2 * value.size;
    }
}

void approval_text_sha256(struct approval_text *text, struct bytes value)
{
    uint8_t hash[crypto_hash_sha256_BYTES];

    (void)crypto_hash_sha256(hash, value.base, value.size);
    add_digits(text, (struct bytes){hash, sizeof hash});
}

/* Returns false if the text must spell the value out. */
static bool add_briefly(struct approval_text *text, struct bytes value)
{
    if (!text->brief || value.size <= APPROVAL_BRIEF_SIZE_MAX) {
        return false;
    }
    approval_text_add(text, "[%zu bytes with the SHA-256 ", value.size);
    approval_text_sha256(text, value);
    approval_text_add(text, "]");
    return true;
}

/* A run of blanks could move the rest of a value to the start of a terminal's next line. */
static bool is_plain(struct bytes value, size_t index)
{
    uint8_t byte = value.base[index];

    if (byte == ' ') {
        return index == 0 || value.base[index - 1] != ' ';
    }
    return byte > ' ' && byte < 0x7f && byte != '"' && byte != '\\';
}

void approval_text_quote(struct approval_text *text, struct bytes value)
{
    if (add_briefly(text, value)) {
        return;
    }
    approval_text_add(text, "\"");
    for (size_t i = 0; i < value.size && !text->failed; i++) {
        approval_text_add(text, is_plain(value, i) ? "%c" : "\\x%02x", value.base[i]);
    }
    approval_text_add(text, "\"");
}

void approval_text_name(struct approval_text *text, const char *name)
{
    approval_text_quote(text, text_bytes(name));
}

void approval_text_hex(struct approval_text *text, struct bytes value)
{
    if (!add_briefly(text, value)) {
        add_digits(text, value);
    }
}

void approval_text_duration(struct approval_text *text, uint64_t seconds)
{
    char written[DURATION_TEXT_ROOM];

    duration_text(seconds, written);
    approval_text_add(text, "%s", written);
}

void approval_text_time(struct approval_text *text, uint64_t unix_s)
{
    char written[40];

    approval_text_add(text, "%s",
                      text_time(unix_s, "%Y-%m-%d %H:%M:%S UTC", written, sizeof written));
    text->failed = text->failed || written[0] == '\0';
}

void approval_text_fold(struct approval_text *text, const struct approval_text *sentence)
{
    size_t column = 0;
    bool quoted = false;

    for (const char *at = sentence->base; *at != '\0';) {
        size_t length = *at == '\\' ? ESCAPE_LENGTH : 1;

        if (!quoted && *at == ' ' && column >= FOLD_COLUMN) {
            approval_text_add(text, "\n");
            column = 0;
        } else if (column + length >= APPROVAL_LINE_LENGTH_MAX) {
            approval_text_add(text, quoted ? "\"\n \"" : "\n ");
            column = 2;
        }
        approval_text_add(text, "%.*s", (int)length, at);
        quoted = quoted != (*at == '"');
        column += length;
        at += length;
    }
    approval_text_add(text, "\n");
    text->failed = text->failed || sentence->failed;
}

/* ---- hashes ---- */

struct hasher {
    ProtobufCBuffer buffer; /* must be first, because hash_more() casts it to the hasher */
    crypto_generichash_state state;
};

static void hash_more(ProtobufCBuffer *buffer, size_t size, const uint8_t *base)
{
    (void)crypto_generichash_update(&((struct hasher *)(void *)buffer)->state, base, size);
}

void approval_text_hash(unsigned op_case, const ProtobufCMessage *message,
                        uint8_t ret_hash[APPROVAL_HASH_SIZE])
{
    struct hasher hasher = {.buffer = {hash_more}};
    uint32_t number = op_case;

    (void)crypto_generichash_init(&hasher.state, NULL, 0, APPROVAL_HASH_SIZE);
    hash_more(&hasher.buffer, sizeof number, (const uint8_t *)&number);
    (void)protobuf_c_message_pack_to_buffer(message, &hasher.buffer);
    (void)crypto_generichash_final(&hasher.state, ret_hash, APPROVAL_HASH_SIZE);
    sodium_memzero(&hasher.state, sizeof hasher.state);
}
