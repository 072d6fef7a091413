/* Reads names from the details of events, and folders from traits. See keys_older.h. */
#include "cli/audit/keys_older.h"

#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "wire/frame.h"

#define NAME_FIELD "name=\""
#define VERSION_FIELD "\", version="
#define CUT_MARK "..." /* ends traits that were too long */
#define FOLDER_FIELD " folder="

/* An event that adds a version has its name and number in the details. Its objects begin with those
 * of the version, of which the secret or private key is the last. */
void keys_older_name(const Quadhsm__AuditEvent *event, size_t index, struct keyref_object *object)
{
    const char *name = event->details, *rest;

    if (strncmp(name, NAME_FIELD, strlen(NAME_FIELD)) != 0) {
        return;
    }
    name += strlen(NAME_FIELD);
    rest = name + strcspn(name, "\"");
    for (size_t i = 0; i < index; i++) {
        if (event->objects[i]->object_class == CKO_SECRET_KEY ||
            event->objects[i]->object_class == CKO_PRIVATE_KEY) {
            return;
        }
    }
    if (strncmp(rest, VERSION_FIELD, strlen(VERSION_FIELD)) == 0) {
        object->name = (struct bytes){(const uint8_t *)name, (size_t)(rest - name)};
        object->version = (uint32_t)strtoul(rest + strlen(VERSION_FIELD), NULL, 10);
    }
}

static bool has_at(struct bytes text, size_t at, const char *part)
{
    return text.size - at >= strlen(part) && memcmp(text.base + at, part, strlen(part)) == 0;
}

/* Only an event that makes or changes a key has traits. The folder is the last of them. */
bool keys_older_folder(const Quadhsm__AuditObject *object, struct bytes *ret_folder)
{
    const struct bytes traits = wire_span(object->traits);
    size_t at = 0;

    if (traits.size < strlen(CUT_MARK) ||
        has_at(traits, traits.size - strlen(CUT_MARK), CUT_MARK)) {
        return false;
    }
    while (at < traits.size && !has_at(traits, at, FOLDER_FIELD)) {
        at++;
    }
    at += at < traits.size ? strlen(FOLDER_FIELD) : 0;
    *ret_folder = (struct bytes){traits.base + at, traits.size - at};
    return true;
}
