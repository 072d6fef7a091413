/* Encodes secrets as lines that people can type. */
#include "crypto/recovery/paper.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"

#define CHECK_SIZE (PAPER_LINE_SIZE - PAPER_DATA_SIZE)
#define LINE_SYMBOLS 16u
#define GROUP_SYMBOLS 4u
#define SYMBOL_BITS 5u

_Static_assert(PAPER_LINE_SIZE * 8 == LINE_SYMBOLS * SYMBOL_BITS, "a line is full");
_Static_assert(PAPER_PLACE_SIZE == crypto_generichash_KEYBYTES_MIN, "the key of the check");

static const char symbols[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/* ---- writing ---- */

/* Return the symbol at @index in @base, reading the most significant bit first. */
static char symbol_at(const uint8_t *base, unsigned index)
{
    unsigned value = 0;

    for (unsigned bit = index * SYMBOL_BITS; bit < (index + 1) * SYMBOL_BITS; bit++) {
        value = value << 1 | (base[bit / 8] >> (7 - bit % 8) & 1u);
    }
    return symbols[value];
}

/* Write the symbols in groups of four, separated by dashes. Returns the length. */
static size_t write_groups(const uint8_t *base, unsigned count, char *text)
{
    size_t length = 0;

    for (unsigned i = 0; i < count; i++) {
        if (i > 0 && i % GROUP_SYMBOLS == 0) {
            text[length++] = '-';
        }
        text[length++] = symbol_at(base, i);
    }
    return length;
}

void paper_id_text(const uint8_t id[PAPER_ID_SIZE], char ret_text[PAPER_ID_ROOM])
{
    size_t length = write_groups(id, PAPER_ID_SIZE * 8 / SYMBOL_BITS, ret_text);

    QH_ASSERT(length < PAPER_ID_ROOM);
    ret_text[length] = '\0';
}

static void check_line(const uint8_t place[PAPER_PLACE_SIZE], const uint8_t data[PAPER_DATA_SIZE],
                       uint8_t ret_check[CHECK_SIZE])
{
    uint8_t hash[crypto_generichash_BYTES];

    QH_ASSERT(
        crypto_generichash(hash, sizeof hash, data, PAPER_DATA_SIZE, place, PAPER_PLACE_SIZE) == 0);
    memcpy(ret_check, hash, CHECK_SIZE);
    sodium_memzero(hash, sizeof hash);
}

static void write_line(const uint8_t place[PAPER_PLACE_SIZE], uint8_t line[PAPER_LINE_SIZE],
                       char ret_text[PAPER_LINE_LENGTH])
{
    char *next = ret_text;

    QH_ASSERT(place[0] >= 1 && place[0] <= 9);
    check_line(place, line, line + PAPER_DATA_SIZE);
    *next++ = (char)('0' + place[0]);
    *next++ = ':';
    *next++ = ' ';
    next += write_groups(line, LINE_SYMBOLS, next);
    *next++ = '\n';
    QH_ASSERT(next == ret_text + PAPER_LINE_LENGTH);
}

QH_RESULT paper_write(const struct secret *secret, paper_place fill, struct secret **ret_text)
{
    SECRET_SCOPED struct secret *line = NULL;
    size_t count = secret_size(secret) / PAPER_DATA_SIZE;
    enum qh_err err = secret_new(PAPER_LINE_SIZE, &line);

    err = err == QH_OK ? secret_new(count * PAPER_LINE_LENGTH, ret_text) : err;
    for (size_t i = 0; err == QH_OK && i < count; i++) {
        uint8_t place[PAPER_PLACE_SIZE] = {(uint8_t)(i + 1)};

        if (fill != NULL) {
            fill(place[0], secret_view(secret), place);
        }
        memcpy(secret_bytes(line), secret_view(secret) + i * PAPER_DATA_SIZE, PAPER_DATA_SIZE);
        write_line(place, secret_bytes(line),
                   (char *)secret_bytes(*ret_text) + i * PAPER_LINE_LENGTH);
    }
    return err;
}

/* ---- reading ---- */

/* Return the value of a character, -1 if it is skipped, or -2 if it is invalid. */
static int value_of(char character)
{
    const char *found;

    if (character >= 'a' && character <= 'z') {
        character = (char)(character - 'a' + 'A');
    }
    if (character == ' ' || character == '-' || character == '\t' || character == '\r') {
        return -1;
    }
    if (character == 'O') {
        return 0;
    }
    if (character == 'I' || character == 'L') {
        return 1;
    }
    found = character != '\0' ? strchr(symbols, character) : NULL;
    return found != NULL ? (int)(found - symbols) : -2;
}

static bool is_empty(struct bytes line)
{
    for (size_t i = 0; i < line.size; i++) {
        if (value_of((char)line.base[i]) != -1) {
            return false;
        }
    }
    return true;
}

bool paper_next(struct bytes *text, struct bytes *ret_line)
{
    while (text->size > 0) {
        const uint8_t *end = memchr(text->base, '\n', text->size);
        size_t size = end != NULL ? (size_t)(end - text->base) : text->size;
        struct bytes line = {text->base, size};
        const uint8_t *colon = memchr(line.base, ':', line.size);

        text->base += size + (end != NULL);
        text->size -= size + (end != NULL);
        if (size > 0 && line.base[0] == '#') {
            continue;
        }
        if (colon != NULL) {
            line.size -= (size_t)(colon - line.base) + 1;
            line.base = colon + 1;
        }
        if (!is_empty(line)) {
            *ret_line = line;
            return true;
        }
    }
    return false;
}

/* Returns false unless @text has exactly the symbols of @size bytes. */
static bool read_symbols(struct bytes text, size_t size, uint8_t *ret_line)
{
    unsigned count = 0;

    memset(ret_line, 0, size);
    for (size_t i = 0; i < text.size; i++) {
        int value = value_of((char)text.base[i]);

        if (value == -1) {
            continue;
        }
        if (value < 0 || count == size * 8 / SYMBOL_BITS) {
            return false;
        }
        for (unsigned bit = 0; bit < SYMBOL_BITS; bit++) {
            unsigned at = count * SYMBOL_BITS + bit;

            ret_line[at / 8] |=
                (uint8_t)(((unsigned)value >> (SYMBOL_BITS - 1 - bit) & 1u) << (7 - at % 8));
        }
        count++;
    }
    return count == size * 8 / SYMBOL_BITS;
}

bool paper_id_read(const char *text, uint8_t ret_id[PAPER_ID_SIZE])
{
    return read_symbols((struct bytes){(const uint8_t *)text, strlen(text)}, PAPER_ID_SIZE, ret_id);
}

bool paper_read(const uint8_t place[PAPER_PLACE_SIZE], struct bytes text,
                uint8_t ret_line[PAPER_LINE_SIZE])
{
    uint8_t check[CHECK_SIZE];

    if (!read_symbols(text, PAPER_LINE_SIZE, ret_line)) {
        return false;
    }
    check_line(place, ret_line, check);
    return sodium_memcmp(check, ret_line + PAPER_DATA_SIZE, CHECK_SIZE) == 0;
}
