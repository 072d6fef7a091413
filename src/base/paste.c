/* Reads pasted text. See paste.h. */
#include "base/base64.h"
#include "base/paste.h"

#include <string.h>

#define INVISIBLE 0u
#define UNKNOWN '?'
#define FULL_WIDTH_FIRST 0xff01u /* the form of '!' */
#define FULL_WIDTH_LAST 0xff5eu

/* ---- characters ---- */

static uint8_t ascii_of(uint32_t code)
{
    static const struct {
        uint16_t first, last;
        uint8_t ascii;
    } forms[] = {
        {0x00a0, 0x00a0, ' '},  {0x00ab, 0x00ab, '"'},       {0x00ad, 0x00ad, INVISIBLE},
        {0x00bb, 0x00bb, '"'},  {0x2000, 0x200a, ' '},       {0x200b, 0x200f, INVISIBLE},
        {0x2010, 0x2015, '-'},  {0x2018, 0x201b, '\''},      {0x201c, 0x201f, '"'},
        {0x2028, 0x2029, '\n'}, {0x202a, 0x202e, INVISIBLE}, {0x202f, 0x202f, ' '},
        {0x205f, 0x205f, ' '},  {0x2060, 0x2069, INVISIBLE}, {0x2212, 0x2212, '-'},
        {0x3000, 0x3000, ' '},  {0xfeff, 0xfeff, INVISIBLE},
    };

    if (code < 0x80) {
        return (uint8_t)code;
    }
    if (code >= FULL_WIDTH_FIRST && code <= FULL_WIDTH_LAST) {
        return (uint8_t)(code - FULL_WIDTH_FIRST + '!');
    }
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        if (code >= forms[i].first && code <= forms[i].last) {
            return forms[i].ascii;
        }
    }
    return UNKNOWN;
}

/* Windows-1252 has the code points of Unicode, except from 0x80 to 0x9f. */
static uint32_t from_code_page(uint8_t byte)
{
    static const uint16_t punctuation[] = {0x2018, 0x2019, 0x201c, 0x201d, 0x2022, 0x2013, 0x2014};

    return byte >= 0x91 && byte <= 0x97 ? punctuation[byte - 0x91] : byte;
}

static size_t put(uint32_t code, uint8_t *to)
{
    uint8_t ascii = ascii_of(code);

    if (ascii == INVISIBLE) {
        return 0;
    }
    *to = ascii;
    return 1;
}

/* ---- encodings ---- */

/* A byte that does not continue UTF-8 is one of the code page. */
static size_t feed_narrow(struct paste *paste, uint8_t byte, uint8_t *to)
{
    size_t count = 0;

    if (paste->missing > 0 && (byte & 0xc0) == 0x80) {
        paste->code = paste->code << 6 | (byte & 0x3fu);
        paste->missing--;
        return paste->missing > 0 ? 0 : put(paste->code < 0x80 ? UNKNOWN : paste->code, to);
    }
    if (paste->missing > 0) {
        paste->missing = 0;
        to[count++] = UNKNOWN;
    }
    if (byte >= 0xc2 && byte <= 0xf4) {
        paste->missing = byte >= 0xf0 ? 3 : byte >= 0xe0 ? 2 : 1;
        paste->code = byte & (0x3fu >> paste->missing);
        return count;
    }
    /* 0xfe and 0xff may begin a byte order mark. */
    return byte >= 0xfe ? count : count + put(from_code_page(byte), to + count);
}

static bool is_printable(uint8_t byte)
{
    return (byte >= ' ' && byte <= '~') || byte == '\n' || byte == '\r' || byte == '\t';
}

/* Two printable bytes end UTF-16. If they were an ideograph, the next zero byte resumes it. */
static size_t feed_unit(struct paste *paste, uint8_t first, uint8_t second, uint8_t *to)
{
    uint32_t code = paste->big ? (uint32_t)first << 8 | second : (uint32_t)second << 8 | first;

    if (is_printable(first) && is_printable(second) && ascii_of(code) == UNKNOWN) {
        paste->wide = false;
        to[0] = first;
        to[1] = second;
        return 2;
    }
    return put(code, to);
}

static void begin_wide(struct paste *paste, bool big)
{
    paste->wide = paste->has_order = true;
    paste->big = big;
    paste->missing = 0;
}

size_t paste_feed(struct paste *paste, uint8_t byte, uint8_t *ret_characters)
{
    const uint8_t previous = paste->previous;
    const bool second = paste->odd;
    const bool mark = previous >= 0xfe && byte >= 0xfe && previous != byte;

    paste->previous = byte;
    paste->odd = !second;
    if (mark && (second || !paste->wide)) {
        begin_wide(paste, byte == 0xff);
        paste->odd = false;
        return 0;
    }
    if (paste->wide) {
        return second ? feed_unit(paste, previous, byte, ret_characters) : 0;
    }
    if (byte == 0) {
        /* Without a mark, the position of ASCII's zero byte gives the byte order. */
        begin_wide(paste, paste->has_order ? paste->big : !second);
        return 0;
    }
    return feed_narrow(paste, byte, ret_characters);
}

size_t paste_decode(struct bytes text, uint8_t *ret_plain)
{
    struct paste paste = {.wide = false};
    size_t length = 0;

    for (size_t i = 0; i < text.size; i++) {
        length += paste_feed(&paste, text.base[i], ret_plain + length);
    }
    if (paste.missing > 0) {
        ret_plain[length++] = UNKNOWN;
    }
    return length;
}

QH_RESULT paste_decode_secret(struct bytes text, struct secret **ret_plain)
{
    SECRET_SCOPED struct secret *room = NULL;
    enum qh_err err = text.size > 0 ? secret_new(text.size, &room) : QH_ENOTFOUND;
    size_t length;

    if (err != QH_OK) {
        return err;
    }
    length = paste_decode(text, secret_bytes(room));
    return length > 0 ? secret_from(secret_view(room), length, ret_plain) : QH_ENOTFOUND;
}

bool paste_is_filler(uint8_t character)
{
    return character != 0 && strchr(" \t\r\n\f\v>|\"'`,", character) != NULL;
}

/* ---- hexadecimal digits ---- */

struct digits {
    uint8_t *bytes;
    size_t room, count;
    size_t run;  /* digits since the last separator */
    bool folded; /* the separators since the last digit include a line end */
    bool zero;   /* a '0' is held back, because an 'x' may follow */
};

static int value_of(uint8_t character)
{
    static const char symbols[] = "0123456789abcdef0123456789ABCDEF";
    const char *found = memchr(symbols, character, sizeof symbols - 1);

    return found != NULL ? (int)(found - symbols) % 16 : -1;
}

static bool add_digit(struct digits *digits, unsigned value)
{
    bool low = digits->count % 2 == 1;
    size_t index = digits->count / 2;

    if (index == digits->room || (low && digits->run == 0 && !digits->folded)) {
        return false;
    }
    digits->bytes[index] = (uint8_t)(low ? digits->bytes[index] | value : value << 4);
    digits->count++;
    digits->run++;
    digits->folded = false;
    return true;
}

static bool add_character(struct digits *digits, uint8_t character)
{
    int value = value_of(character);

    if (digits->zero) {
        digits->zero = false;
        if (character == 'x' || character == 'X') {
            return true;
        }
        if (!add_digit(digits, 0)) {
            return false;
        }
    }
    if (value == 0 && digits->run == 0) {
        digits->zero = true;
        return true;
    }
    if (value >= 0) {
        return add_digit(digits, (unsigned)value);
    }
    digits->run = 0;
    digits->folded = digits->folded || character == '\n' || character == '\r';
    return paste_is_filler(character) || character == ':';
}

size_t paste_hex(struct bytes text, uint8_t *ret_bytes, size_t room)
{
    struct digits digits = {.bytes = ret_bytes, .room = room};
    struct paste paste = {.wide = false};
    uint8_t characters[PASTE_FEED_ROOM];
    bool valid = true;

    for (size_t i = 0; i < text.size && valid; i++) {
        size_t count = paste_feed(&paste, text.base[i], characters);

        for (size_t k = 0; k < count && valid; k++) {
            valid = add_character(&digits, characters[k]);
        }
    }
    return valid && paste.missing == 0 && add_character(&digits, ' ') ? digits.count : 0;
}

#define UUID_FORM "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"

/* If @text has the hyphens of a UUID, return it with spaces in their places, in @room. */
static const char *without_hyphens(const char *text, char room[sizeof UUID_FORM])
{
    if (strlen(text) != sizeof UUID_FORM - 1) {
        return text;
    }
    memcpy(room, text, sizeof UUID_FORM);
    for (size_t i = 0; i < sizeof UUID_FORM; i++) {
        if ((room[i] == '-') != (UUID_FORM[i] == '-')) {
            return text;
        }
        room[i] = (char)(room[i] == '-' ? ' ' : room[i]);
    }
    return room;
}

size_t paste_id(const char *text, uint8_t *ret_id, size_t room)
{
    char spaced[sizeof UUID_FORM];
    const char *digits = without_hyphens(text, spaced);
    size_t count = paste_hex((struct bytes){(const uint8_t *)digits, strlen(digits)}, ret_id, room);

    return count % 2 == 0 ? count / 2 : 0;
}

/* ---- Base64 ---- */

/* Leave only the characters of the standard alphabet, without padding. Returns their number. */
static size_t compact_base64(uint8_t *text, size_t length)
{
    size_t count = 0;

    for (size_t i = 0; i < length; i++) {
        if (!paste_is_filler(text[i])) {
            text[count++] = text[i] == '-' ? '+' : text[i] == '_' ? '/' : text[i];
        }
    }
    while (count > 0 && text[count - 1] == '=') {
        count--;
    }
    return count;
}

QH_RESULT paste_base64(struct bytes text, struct secret **ret_bytes)
{
    SECRET_SCOPED struct secret *plain = NULL;
    SECRET_SCOPED struct secret *room = NULL;
    size_t length, size = 0;
    enum qh_err err = paste_decode_secret(text, &plain);

    if (err == QH_OK) {
        err = secret_new(secret_size(plain), &room);
    }
    if (err != QH_OK) {
        return err == QH_ENOTFOUND ? QH_EMALFORMED : err;
    }
    length = compact_base64(secret_bytes(plain), secret_size(plain));
    if (!base64_decode((const char *)secret_view(plain), length, BASE64_UNPADDED, NULL,
                       secret_bytes(room), secret_size(room), &size) ||
        size == 0) {
        return QH_EMALFORMED;
    }
    return secret_from(secret_view(room), size, ret_bytes);
}
