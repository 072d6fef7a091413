/* Reads and writes the texts that stand for keys, and reads the labels that nodes give. See
 * keyref.h. */
#include <string.h>

#include "base/cryptoki.h"
#include "base/paste.h"
#include "base/text.h"
#include "wire/keyref.h"

/* Split @text at its first colon. Returns false if no valid name comes first. */
static bool split(struct bytes text, struct bytes *ret_name, struct bytes *ret_rest)
{
    size_t size = 0;

    while (size < text.size && text.base[size] != ':') {
        size++;
    }
    if (size == 0 || !key_name_valid((struct bytes){text.base, size})) {
        return false;
    }
    *ret_name = (struct bytes){text.base, size};
    *ret_rest = (struct bytes){text.base + size, text.size - size};
    return true;
}

/* Return N if @rest is @prefix and then N, and otherwise 0. */
static uint32_t version_after(struct bytes rest, const char *prefix)
{
    uint32_t version = 0;

    if (rest.size < strlen(prefix) || memcmp(rest.base, prefix, strlen(prefix)) != 0) {
        return 0;
    }
    for (size_t i = strlen(prefix); i < rest.size; i++) {
        if (rest.base[i] < '0' || rest.base[i] > '9' || version > KEY_VERSIONS_MAX) {
            return 0;
        }
        version = 10 * version + (uint32_t)(rest.base[i] - '0');
    }
    return version;
}

/* No id is longer than this, even with a separator after each byte. */
static size_t read_id(struct bytes text, uint8_t ret_id[KEYREF_ID_SIZE_MAX])
{
    char digits[4 * KEYREF_ID_SIZE_MAX] = "";

    if (text.size == 0 || text.size >= sizeof digits || memchr(text.base, 0, text.size) != NULL) {
        return 0;
    }
    memcpy(digits, text.base, text.size);
    return paste_id(digits, ret_id, KEYREF_ID_SIZE_MAX);
}

void keyref_read(const char *text, struct keyref *ret_ref)
{
    keyref_read_bytes(text_bytes(text), ret_ref);
}

void keyref_read_bytes(struct bytes text, struct keyref *ret_ref)
{
    const struct key_rights_target target = key_reach_split(text);
    struct bytes name, rest;

    *ret_ref = (struct keyref){.text = text};
    if (target.folder.size > 0) {
        ret_ref->folder = target.folder;
        ret_ref->label = target.text;
    }
    ret_ref->id_size = read_id(target.text, ret_ref->id);
    if (split(target.text, &name, &rest) && (rest.size == 0 || version_after(rest, ":v") > 0)) {
        ret_ref->name = name;
        ret_ref->version = version_after(rest, ":v");
    }
}

void keyref_guess(struct keyref_object *object)
{
    struct bytes name, rest;

    object->part = object->object_class == CKO_PUBLIC_KEY ? KEY_NAME_PUBLIC : KEY_NAME_KEY;
    if (!split(object->label, &name, &rest)) {
        return;
    }
    if (object->object_class == CKO_DATA) {
        object->name = text_equals(rest, KEY_NAME_SUFFIX) ? name : object->name;
    } else if (version_after(rest, ":v") > 0) {
        object->name = name;
        object->version = version_after(rest, ":v");
    } else if (version_after(rest, ":hmac:v") > 0) {
        object->name = name;
        object->version = version_after(rest, ":hmac:v");
        object->part = KEY_NAME_HMAC;
    }
}

const char *keyref_full_name(const struct keyref_object *object, char ret_name[KEYREF_NAME_ROOM])
{
    ret_name[0] = '\0';
    if (object->folder.size > 0) {
        (void)text_append(ret_name, KEYREF_NAME_ROOM, "%.*s/", (int)object->folder.size,
                          (const char *)object->folder.base);
    }
    if (object->name.size > 0) {
        (void)text_append(ret_name, KEYREF_NAME_ROOM, "%.*s", (int)object->name.size,
                          (const char *)object->name.base);
    }
    return ret_name;
}

struct bytes keyref_elsewhere(const struct keyref_set *set)
{
    struct bytes folder = text_bytes(set->elsewhere);

    for (size_t i = 0; folder.size == 0 && i < set->count; i++) {
        if (set->list[i].needs_folder &&
            (set->kind == KEYREF_NOTHING || keyref_is_head(&set->list[i]))) {
            folder = set->list[i].folder;
        }
    }
    return folder;
}
