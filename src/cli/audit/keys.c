/* Knows which objects of the audit trail --key means. See keys.h. */
#include "cli/audit/keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/cryptoki.h"
#include "base/number.h"
#include "base/text.h"
#include "cli/audit/keys_older.h"
#include "hsm/object_origin.h"
#include "wire/frame.h"

#define NAME_FIELD "name=\""
#define LABEL_FIELD "CKA_LABEL from \""

static bool has_place(const Quadhsm__AuditObject *object)
{
    return object->place_case == QUADHSM__AUDIT_OBJECT__PLACE_FOLDER;
}

static void describe(const Quadhsm__AuditEvent *event, size_t index,
                     struct keyref_object *ret_object)
{
    const Quadhsm__AuditObject *from = event->objects[index];

    *ret_object = (struct keyref_object){.object_class = from->object_class,
                                         .label = wire_span(from->label),
                                         .key_id = wire_span(from->id)};
    if (from->object.len == OBJECT_ID_SIZE) {
        memcpy(ret_object->id, from->object.data, OBJECT_ID_SIZE);
    }
    keyref_guess(ret_object); /* No event tells which part of its version an object is. */
    if (has_place(from)) {
        ret_object->name = wire_span(from->name);
        ret_object->version = (uint32_t)from->version;
    } else {
        keys_older_name(event, index, ret_object);
    }
}

/* Returns true if @id is known. *ret_index is its place in any case. */
static bool find(const struct audit_ids *ids, const uint8_t *id, size_t *ret_index)
{
    size_t low = 0, high = ids->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (memcmp(ids->list[middle], id, OBJECT_ID_SIZE) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    *ret_index = low;
    return low < ids->count && memcmp(ids->list[low], id, OBJECT_ID_SIZE) == 0;
}

static bool has_name(const struct audit_keys *keys, struct bytes name)
{
    for (size_t i = 0; i < keys->name_count; i++) {
        if (text_equals(name, keys->names[i])) {
            return true;
        }
    }
    return false;
}

/* An event has as much of a label and of a CKA_ID as an origin has. This ignores folders. */
static unsigned cut_hits(struct keyref ref, const struct keyref_object *object)
{
    struct keyref_object placed = *object;

    placed.folder = ref.own_folder = ref.folder;
    ref.label.size = number_min(ref.label.size, ORIGIN_LABEL_SIZE_MAX);
    ref.text.size = number_min(ref.text.size, ORIGIN_LABEL_SIZE_MAX);
    ref.id_size = number_min(ref.id_size, ORIGIN_ID_SIZE_MAX);
    return keyref_hits(&ref, &placed);
}

/* The trail has no series. */
static unsigned hits_of(const struct audit_keys *keys, const struct keyref_object *object)
{
    const struct bytes name = {(const uint8_t *)keys->version_name, strlen(keys->version_name)};
    bool is_part = keys->version > 0 && !keyref_is_head(object) &&
                   object->version == keys->version && bytes_compare(object->name, name) == 0;

    return (cut_hits(keys->ref, object) & ~KEYREF_BY_SERIES) |
           (is_part || has_name(keys, object->name) ? KEYREF_BY_NAME : 0);
}

static void note_id(struct audit_keys *keys, struct audit_ids *ids, ProtobufCBinaryData id)
{
    size_t index;

    if (id.len != OBJECT_ID_SIZE || find(ids, id.data, &index)) {
        return;
    }
    if (!ARRAY_GROW(ids->list, ids->count)) {
        keys->err = QH_ENOMEM;
        return;
    }
    memmove(ids->list + index + 1, ids->list + index, (ids->count++ - index) * OBJECT_ID_SIZE);
    memcpy(ids->list[index], id.data, OBJECT_ID_SIZE);
}

/* A label may have a slash, and then counts in all folders. */
static bool folder_counts(const struct audit_keys *keys, const struct keyref_object *object)
{
    return keys->ref.folder.size > 0 && bytes_compare(object->label, keys->ref.text) != 0;
}

/* Older events that tell no folder rely on the other events of their object. The name objects of
 * one spelling share their id in all folders, so their id tells nothing. */
static void note_folder(struct audit_keys *keys, const Quadhsm__AuditObject *from,
                        const struct keyref_object *object)
{
    struct audit_ids *others = &keys->others;
    struct bytes folder = wire_span(from->folder);
    size_t index;

    if (!folder_counts(keys, object) || keyref_is_head(object) ||
        !(has_place(from) || keys_older_folder(from, &folder))) {
        return;
    }
    if (bytes_compare(folder, keys->ref.folder) != 0) {
        if (cut_hits(keys->ref, object) != 0) {
            note_id(keys, others, from->object);
        }
    } else if (find(others, object->id, &index)) {
        memmove(others->list + index, others->list + index + 1,
                (--others->count - index) * OBJECT_ID_SIZE);
    }
}

/* In an older event, a name object has the folder of the key beside it. */
static bool is_among_others(const struct audit_keys *keys, const Quadhsm__AuditEvent *event,
                            const struct keyref_object *object)
{
    size_t index;

    for (size_t i = 0; keyref_is_head(object) && i < event->n_objects; i++) {
        if (event->objects[i]->object.len == OBJECT_ID_SIZE &&
            find(&keys->others, event->objects[i]->object.data, &index)) {
            return true;
        }
    }
    return find(&keys->others, object->id, &index);
}

/* Is @object, which has the index @at in @event, outside the given folder? A key without a name may
 * get its folder later, and then keeps its earlier events. */
static bool is_elsewhere(const struct audit_keys *keys, const Quadhsm__AuditEvent *event, size_t at,
                         const struct keyref_object *object)
{
    const struct bytes folder = wire_span(event->objects[at]->folder);
    size_t index;

    if (!folder_counts(keys, object)) {
        return false;
    }
    if (!has_place(event->objects[at])) {
        return is_among_others(keys, event, object);
    }
    if (folder.size == 0 && !keyref_is_head(object)) {
        return !find(&keys->ids, object->id, &index) || find(&keys->others, object->id, &index);
    }
    return bytes_compare(folder, keys->ref.folder) != 0;
}

/* The nodes' own labels have a colon, and stand for one object of a name. */
static void note_name(struct audit_keys *keys, const struct keyref_object *object)
{
    if (!key_name_valid(object->name) || has_name(keys, object->name) ||
        (object->label.size > object->name.size && object->label.base[object->name.size] == ':' &&
         memcmp(object->label.base, object->name.base, object->name.size) == 0)) {
        return;
    }
    if (!ARRAY_GROW(keys->names, keys->name_count)) {
        keys->err = QH_ENOMEM;
        return;
    }
    (void)snprintf(keys->names[keys->name_count++], sizeof keys->names[0], "%.*s",
                   (int)object->name.size, (const char *)object->name.base);
}

/* A CKA_ID stands for all parts of its version, and so does the object id of the key. */
static void note_version(struct audit_keys *keys, const struct keyref_object *object)
{
    unsigned ways = KEYREF_BY_KEY_ID | (object->part == KEY_NAME_KEY ? KEYREF_BY_OBJECT : 0);

    if (object->version > 0 && !keyref_is_head(object) &&
        (cut_hits(keys->ref, object) & ways) != 0) {
        (void)snprintf(keys->version_name, sizeof keys->version_name, "%.*s",
                       (int)object->name.size, (const char *)object->name.base);
        keys->version = object->version;
    }
}

/* Does the event replace a label other than NAME:vN? A new label of an older version is its own. */
static bool relabels_newest(const Quadhsm__AuditEvent *event)
{
    const char *from = strstr(event->details, LABEL_FIELD);
    struct keyref_object before = {.object_class = CKO_SECRET_KEY};

    if (from == NULL || strcmp(event->operation, "set_attributes") != 0) {
        return false;
    }
    from += strlen(LABEL_FIELD);
    before.label = (struct bytes){(const uint8_t *)from, strcspn(from, "\"")};
    keyref_guess(&before);
    return before.version == 0;
}

static void note_link(struct audit_keys *keys, const Quadhsm__AuditEvent *event)
{
    struct audit_link *link;

    if (strcmp(event->operation, "replace") != 0 || event->n_objects < 2 ||
        event->objects[0]->object.len != OBJECT_ID_SIZE ||
        event->objects[1]->object.len != OBJECT_ID_SIZE) {
        return;
    }
    if (!ARRAY_GROW(keys->links, keys->link_count)) {
        keys->err = QH_ENOMEM;
        return;
    }
    link = &keys->links[keys->link_count++];
    memcpy(link->old, event->objects[0]->object.data, OBJECT_ID_SIZE);
    memcpy(link->successor, event->objects[1]->object.data, OBJECT_ID_SIZE);
}

void audit_keys_learn(struct audit_keys *keys, const Quadhsm__AuditEvent *event)
{
    struct keyref_object object;
    bool adds_version = strncmp(event->details, NAME_FIELD, strlen(NAME_FIELD)) == 0;
    bool by_label = false;

    for (size_t i = 0; i < event->n_objects; i++) {
        describe(event, i, &object);
        note_folder(keys, event->objects[i], &object);
        if (!is_elsewhere(keys, event, i, &object)) {
            note_version(keys, &object);
        }
    }
    for (size_t i = 0; i < event->n_objects; i++) {
        size_t index;
        unsigned hits;
        bool is_new;

        describe(event, i, &object);
        is_new = !find(&keys->ids, object.id, &index);
        hits = is_elsewhere(keys, event, i, &object) ? 0 : hits_of(keys, &object);
        if (hits != 0) {
            note_id(keys, &keys->ids, event->objects[i]->object);
        }
        by_label = by_label || (hits & KEYREF_BY_LABEL) != 0;
        if ((hits & KEYREF_BY_LABEL) != 0 && is_new && relabels_newest(event)) {
            keys->relabelled = true;
        }
        if (((hits & KEYREF_BY_LABEL) != 0 && adds_version) ||
            (keys->relabelled && find(&keys->ids, object.id, &index))) {
            note_name(keys, &object);
        }
    }
    /* Re-key has moved the label from the old key, whose earlier events may be gone. */
    for (size_t i = 0; by_label && strcmp(event->operation, "replace") == 0 && i < event->n_objects;
         i++) {
        note_id(keys, &keys->ids, event->objects[i]->object);
    }
    note_link(keys, event);
    if (event->approval.len > 0 && audit_keys_have(keys, event)) {
        note_id(keys, &keys->ids, event->approval);
    }
}

static void note_with_replaced(struct audit_keys *keys, ProtobufCBinaryData id)
{
    note_id(keys, &keys->ids, id);
    for (size_t i = keys->link_count; id.len == OBJECT_ID_SIZE && i-- > 0;) {
        if (memcmp(keys->links[i].successor, id.data, OBJECT_ID_SIZE) == 0) {
            id.data = keys->links[i].old;
            note_id(keys, &keys->ids, id);
        }
    }
}

void audit_keys_add(struct audit_keys *keys, const Quadhsm__ObjectList *list)
{
    for (size_t i = 0; i < list->n_objects; i++) {
        if (list->objects[i]->ref != NULL) {
            note_with_replaced(keys, list->objects[i]->ref->id);
        }
    }
}

bool audit_keys_found_name(const struct audit_keys *keys)
{
    return keys->relabelled || keys->name_count > (has_name(keys, keys->ref.text) ? 1u : 0u);
}

/* The event of a missing right may have no object. It ends with the key's pattern in quotes. */
static bool lacks_right_on(const Quadhsm__AuditEvent *event, struct bytes key)
{
    size_t length = strlen(event->details);
    const char *before = length >= key.size + 2 ? event->details + length - key.size - 2 : NULL;

    return event->error == QH_EPOLICY && before != NULL && (*before == '\'' || *before == '/') &&
           memcmp(before + 1, key.base, key.size) == 0 && event->details[length - 1] == '\'';
}

/* A refused use or rotation has only the name that was asked for. */
static bool asks_for_name(const struct audit_keys *keys, const Quadhsm__AuditEvent *event)
{
    static const char *const by_name[] = {"sign",       "verify",      "encrypt",    "decrypt",
                                          "key_rotate", "key_prepare", "key_promote"};
    struct bytes name = text_bytes(event->details);

    if (event->n_objects > 0 || strncmp(event->details, NAME_FIELD, strlen(NAME_FIELD)) != 0) {
        return lacks_right_on(event, keys->ref.text);
    }
    name.base += strlen(NAME_FIELD);
    name.size = strcspn((const char *)name.base, "\"");
    for (size_t i = 0; i < sizeof by_name / sizeof by_name[0]; i++) {
        if (strcmp(event->operation, by_name[i]) == 0) {
            return has_name(keys, name) || bytes_compare(name, keys->ref.text) == 0;
        }
    }
    return false;
}

bool audit_keys_have(const struct audit_keys *keys, const Quadhsm__AuditEvent *event)
{
    struct keyref_object object;
    size_t index;

    for (size_t i = 0; i < event->n_objects; i++) {
        describe(event, i, &object);
        /* In an older event, the label of the newest version stands in for its name. The event
         * of its creation may have been dropped or left behind by a reseal. */
        if (object.name.size == 0 && event->objects[i]->version > 0) {
            object.name = object.label;
            object.version = (uint32_t)event->objects[i]->version;
        }
        if ((hits_of(keys, &object) != 0 || find(&keys->ids, object.id, &index)) &&
            !is_elsewhere(keys, event, i, &object)) {
            return true;
        }
    }
    if (strcmp(event->operation, "approval_sign") == 0 && event->approval.len == OBJECT_ID_SIZE) {
        return find(&keys->ids, event->approval.data, &index);
    }
    return asks_for_name(keys, event);
}

void audit_keys_close(struct audit_keys *keys)
{
    free(keys->ids.list);
    free(keys->others.list);
    free(keys->names);
    free(keys->links);
    keys->ids = keys->others = (struct audit_ids){0};
    keys->names = NULL;
    keys->links = NULL;
    keys->name_count = keys->link_count = 0;
}
