/* Builds the attribute templates of the commands. See attrlist.h. */
#include "cli/object/attrlist.h"

#include <string.h>

#include "base/assert.h"
#include "base/cryptoki.h"

void attrlist_add(struct attrlist *list, uint64_t type, const void *value, size_t size)
{
    QH_ASSERT(list->count < ATTRIBUTES_MAX);
    list->list[list->count++] = (struct quadhsm_attribute){type, value, size};
}

void attrlist_add_bytes(struct attrlist *list, uint64_t type, struct bytes value)
{
    attrlist_add(list, type, value.base, value.size);
}

void attrlist_add_text(struct attrlist *list, uint64_t type, const char *text)
{
    attrlist_add(list, type, text, strlen(text));
}

void attrlist_add_from(struct attrlist *list, const struct attrlist *from, uint64_t type)
{
    const struct quadhsm_attribute *attribute = attrlist_find(from, type);

    if (attribute != NULL) {
        attrlist_add(list, type, attribute->value, attribute->size);
    }
}

void attrlist_add_all(struct attrlist *list, const struct attrlist *from)
{
    for (size_t i = 0; i < from->count; i++) {
        attrlist_add(list, from->list[i].type, from->list[i].value, from->list[i].size);
    }
}

void attrlist_replace(struct attrlist *list, uint64_t type, const void *value, size_t size)
{
    const struct quadhsm_attribute *found = attrlist_find(list, type);

    QH_ASSERT(found != NULL);
    list->list[found - list->list] = quadhsm_bytes(type, value, size);
}

void attrlist_add_flag(struct attrlist *list, uint64_t type, bool value)
{
    attrlist_add(list, type, quadhsm_flag(type, value).value, 1);
}

void attrlist_add_number(struct attrlist *list, uint64_t type, uint64_t value)
{
    QH_ASSERT(list->count < ATTRIBUTES_MAX);
    list->numbers[list->count] = quadhsm_little_endian(value);
    attrlist_add(list, type, &list->numbers[list->count], sizeof(list->numbers[0]));
}

const struct quadhsm_attribute *attrlist_find(const struct attrlist *list, uint64_t type)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->list[i].type == type) {
            return &list->list[i];
        }
    }
    return NULL;
}

struct bytes attrlist_value(const struct attrlist *list, uint64_t type)
{
    const struct quadhsm_attribute *found = attrlist_find(list, type);

    return found != NULL ? (struct bytes){found->value, found->size} : (struct bytes){NULL, 0};
}

bool attrlist_class_is(const struct quadhsm_object *object, uint64_t object_class)
{
    return attribute_number(object, CKA_CLASS, CK_UNAVAILABLE_INFORMATION) == object_class;
}

void attrlist_object_cleanup(struct quadhsm_object **object)
{
    quadhsm_object_free(*object);
}

void attrlist_objects_cleanup(struct objects *objects)
{
    quadhsm_objects_free(objects->list, objects->count);
}
