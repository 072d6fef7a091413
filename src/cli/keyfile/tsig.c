/* Reads the key statements of BIND's configuration, as tsig-keygen and rndc-confgen write them:
 * key "name" { algorithm hmac-sha256; secret "Base64"; }; See keyfile.h. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/paste.h"
#include "base/text.h"
#include "cli/keyfile/keyfile_private.h"

/* ---- tokens ---- */

static bool starts_with(struct bytes text, const char *begin)
{
    return text.size >= strlen(begin) &&
           strncasecmp((const char *)text.base, begin, strlen(begin)) == 0;
}

static bool is(struct bytes token, const char *word)
{
    return token.size == strlen(word) && starts_with(token, word);
}

/* Remove @size bytes from the start of @rest, and return them. */
static struct bytes cut(struct bytes *rest, size_t size)
{
    struct bytes first = {rest->base, size};

    *rest = (struct bytes){rest->base + size, rest->size - size};
    return first;
}

/* Cut after the first @end that follows @skip bytes, or cut everything. */
static struct bytes cut_through(struct bytes *rest, size_t skip, const char *end)
{
    const uint8_t *at = memmem(rest->base + skip, rest->size - skip, end, strlen(end));

    return cut(rest, at != NULL ? (size_t)(at - rest->base) + strlen(end) : rest->size);
}

static bool is_mark(uint8_t character)
{
    return character == '{' || character == '}' || character == ';';
}

/* Return the next word, mark, or string with its quotes. The token is empty at the end. */
static struct bytes next(struct bytes *rest)
{
    size_t size = 1;

    while (rest->size > 0) {
        if (starts_with(*rest, "\"")) {
            return cut_through(rest, 1, "\"");
        }
        if (starts_with(*rest, "#") || starts_with(*rest, "//")) {
            (void)cut_through(rest, 1, "\n");
        } else if (starts_with(*rest, "/*")) {
            (void)cut_through(rest, 2, "*/");
        } else if (paste_is_filler(rest->base[0])) {
            (void)cut(rest, 1);
        } else {
            while (!is_mark(rest->base[0]) && size < rest->size && !is_mark(rest->base[size]) &&
                   !paste_is_filler(rest->base[size])) {
                size++;
            }
            return cut(rest, size);
        }
    }
    return *rest;
}

/* ---- statements ---- */

/* @rest begins after the opening brace. */
static QH_RESULT take_statement(struct keyfile_reading *reading, struct bytes name,
                                struct bytes *rest)
{
    SECRET_SCOPED struct secret *value = NULL;
    CK_KEY_TYPE key_type = reading->secret_type != CK_UNAVAILABLE_INFORMATION ? reading->secret_type
                                                                              : CKK_GENERIC_SECRET;
    char label[KEYFILE_NAME_ROOM];
    struct bytes secret = {NULL, 0};
    struct bytes token;
    unsigned count = 0;
    enum qh_err err = QH_EMALFORMED;

    for (token = next(rest); token.size > 0 && !is(token, "}"); token = next(rest)) {
        if (is(token, "secret")) {
            secret = next(rest);
            count += is(next(rest), ";") ? 1 : 2;
        }
    }
    if (is(token, "}") && count == 1) {
        err = paste_base64(secret, &value);
    }
    if (err == QH_EMALFORMED) {
        return keyfile_say(reading, err,
                           "the key statement of BIND is damaged or cut off: it must have one "
                           "secret in Base64, then a semicolon and a closing brace");
    }
    if (name.size >= 2 && name.base[0] == '"') {
        name = (struct bytes){name.base + 1, name.size - 2};
    }
    (void)snprintf(label, sizeof(label), "%.*s", (int)name.size, (const char *)name.base);
    return err == QH_OK ? keyfile_take_secret(reading, key_type, keyfile_bytes(value), label) : err;
}

QH_RESULT keyfile_take_tsig(struct keyfile_reading *reading, struct bytes plain)
{
    struct bytes rest = plain;
    struct bytes keyword = {NULL, 0};
    struct bytes name = {NULL, 0};
    enum qh_err err = QH_ENOTFOUND;

    for (struct bytes token = next(&rest); token.size > 0 && (err == QH_OK || err == QH_ENOTFOUND);
         token = next(&rest)) {
        if (is(token, "{") && is(keyword, "key") && !is_mark(name.base[0])) {
            err = take_statement(reading, name, &rest);
        }
        keyword = name;
        name = token;
    }
    if (err == QH_ENOTFOUND && text_contains(plain, "algorithm:") &&
        text_contains(plain, "secret:")) {
        return keyfile_say(reading, QH_EMALFORMED,
                           "it is a TSIG key in the configuration of Knot, NSD or Unbound; save "
                           "only the value of \"secret:\", and import it with --secret generic "
                           "--format base64");
    }
    return err;
}
