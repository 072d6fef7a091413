/* Parses the PKCS#11 URIs of keys in tokens. See signer_uri.h. */
#include "cli/login/signer_uri.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/explain.h"
#include "base/text.h"

/* Decode percent escapes, and append a zero byte that *ret_size does not count. Returns false for a
 * wrong escape or an overlong value. */
static bool decode(const char *text, size_t length, uint8_t ret_bytes[SIGNER_URI_TEXT_ROOM],
                   size_t *ret_size)
{
    size_t size = 0;

    for (size_t i = 0; i < length; i++, size++) {
        if (size == SIGNER_URI_TEXT_ROOM - 1) {
            return false;
        }
        ret_bytes[size] = (uint8_t)text[i];
        if (text[i] == '%') {
            if (length - i < 3 ||
                sodium_hex2bin(&ret_bytes[size], 1, &text[i + 1], 2, NULL, NULL, NULL) != 0) {
                return false;
            }
            i += 2;
        }
    }
    ret_bytes[size] = 0;
    *ret_size = size;
    return true;
}

static enum qh_err refuse(char *ret_detail, const char *why, const char *text, size_t length)
{
    (void)snprintf(ret_detail, SIGNER_URI_DETAIL_ROOM, "%s: %.*s", why,
                   (int)(length < 64 ? length : 64), text);
    return QH_EINVAL;
}

/* Return the field for the attribute @name, or NULL if the name is unknown. */
static char *place(struct signer_uri *uri, struct bytes name, bool query)
{
    const struct {
        const char *name;
        bool query;
        char *place;
    } all[] = {
        {"token", false, uri->token},       {"slot-id", false, uri->slot},
        {"object", false, uri->object},     {"id", false, (char *)uri->id},
        {"module-path", true, uri->module}, {"pin-source", true, uri->pin_file},
    };

    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        if (all[i].query == query && text_equals(name, all[i].name)) {
            return all[i].place;
        }
    }
    return NULL;
}

/* Parse one NAME=VALUE. */
static QH_RESULT take(struct signer_uri *uri, const char *text, size_t length, bool query,
                      char *ret_detail)
{
    const char *equals = memchr(text, '=', length);
    struct bytes name = {(const uint8_t *)text, equals != NULL ? (size_t)(equals - text) : length};
    char *to = place(uri, name, query || text_equals(name, "pin-source")); /* as in libp11 */
    size_t size = 0;

    if (text_equals(name, "type") && !query) {
        return QH_OK; /* the caller knows which half it needs */
    }
    if (text_equals(name, "pin-value")) {
        return refuse(ret_detail, "other users can read a PIN on the command line",
                      "use pin-source", 14);
    }
    if (to == NULL || equals == NULL) {
        return refuse(ret_detail,
                      "only token, slot-id, object, id and, after a question mark, module-path and "
                      "pin-source are known, not this",
                      text, name.size);
    }
    if (!decode(equals + 1, length - name.size - 1, (uint8_t *)to, &size) || size == 0 ||
        (to != (char *)uri->id && strlen(to) != size)) {
        return refuse(ret_detail,
                      explain_text("a value is empty, has a wrong escape or more than %u bytes",
                                   SIGNER_URI_TEXT_ROOM - 1),
                      text, length);
    }
    uri->id_size = to == (char *)uri->id ? size : uri->id_size;
    return QH_OK;
}

QH_RESULT signer_uri_parse(const char *text, struct signer_uri *ret_uri,
                           char ret_detail[SIGNER_URI_DETAIL_ROOM])
{
    const size_t prefix = sizeof(SIGNER_URI_PREFIX) - 1;
    struct signer_uri uri = {.id_size = 0};
    bool query = false;
    enum qh_err err = QH_OK;

    ret_detail[0] = '\0';
    if (strncmp(text, SIGNER_URI_PREFIX, prefix) != 0) {
        return refuse(ret_detail, "it begins with " SIGNER_URI_PREFIX, text, strlen(text));
    }
    text += prefix;
    while (err == QH_OK && *text != '\0') {
        size_t length = strcspn(text, query ? "&" : ";?");

        if (length > 0) {
            err = take(&uri, text, length, query, ret_detail);
        }
        text += length;
        query = query || *text == '?';
        text += *text != '\0' ? 1 : 0;
    }
    if (err == QH_OK && strncmp(uri.pin_file, "file:", 5) == 0) {
        memmove(uri.pin_file, uri.pin_file + 5, strlen(uri.pin_file + 5) + 1);
    }
    if (err == QH_OK && uri.pin_file[0] == '|') {
        err = refuse(ret_detail, "no program is run for a PIN; name a file", uri.pin_file, 1);
    }
    if (err == QH_OK) {
        *ret_uri = uri;
    }
    return err;
}
