/* Reads and writes the texts that stand for keys, and reads the labels that nodes give. See
 * keyref.h. */
#include <stdio.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/paste.h"
#include "base/text.h"
#include "cli/object/keyref.h"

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

void keyref_read(const char *text, struct keyref *ret_ref)
{
    const struct bytes folder = {(const uint8_t *)text, strcspn(text, "/")};
    struct bytes name, rest;

    *ret_ref = (struct keyref){.text = text_bytes(text)};
    if (folder.size + 1 < ret_ref->text.size && key_name_is_folder(folder)) {
        ret_ref->folder = folder;
        ret_ref->label = text_bytes(text + folder.size + 1);
    }
    ret_ref->id_size = paste_id(ret_ref->folder.size > 0 ? text + folder.size + 1 : text,
                                ret_ref->id, sizeof ret_ref->id);
    if (split(ret_ref->folder.size > 0 ? ret_ref->label : ret_ref->text, &name, &rest) &&
        (rest.size == 0 || version_after(rest, ":v") > 0)) {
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

const char *keyref_explain_folder(const struct keyref_set *set, const char *text,
                                  const char *otherwise, char ret_detail[KEYREF_DETAIL_ROOM])
{
    for (size_t i = 0; i < set->count; i++) {
        const struct bytes folder = set->list[i].folder;

        if (set->list[i].needs_folder) {
            (void)snprintf(ret_detail, KEYREF_DETAIL_ROOM,
                           "there is such a key only in a folder: if you mean it, write %.*s/%s",
                           (int)folder.size, (const char *)folder.base, text);
            return ret_detail;
        }
    }
    return otherwise;
}
