/* Builds templates for commands, reads attributes of objects, and holds lists of objects. */
#ifndef QH_CLI_OBJECT_ATTRLIST_H
#define QH_CLI_OBJECT_ATTRLIST_H

#include "base/bytes.h"
#include "base/limits.h"
#include "client/api/attribute.h"

/* The struct points to the values, except numbers, which it contains. It must therefore not be
 * moved after the first number. All zero at first. */
struct attrlist {
    struct quadhsm_attribute list[ATTRIBUTES_MAX];
    size_t count;
    uint64_t numbers[ATTRIBUTES_MAX]; /* little-endian */
};

/* A template of the results of quadhsm_number(), quadhsm_text() and the like. It lasts to the end
 * of the block. */
#define ATTRLIST(...)                                                                      \
    (&(const struct attrlist){.list = {__VA_ARGS__},                                       \
                              .count = sizeof((struct quadhsm_attribute[]){__VA_ARGS__}) / \
                                       sizeof(struct quadhsm_attribute)})

void attrlist_add(struct attrlist *list, uint64_t type, const void *value, size_t size);
void attrlist_add_bytes(struct attrlist *list, uint64_t type, struct bytes value);
void attrlist_add_text(struct attrlist *list, uint64_t type, const char *text);
void attrlist_add_flag(struct attrlist *list, uint64_t type, bool value);
void attrlist_add_number(struct attrlist *list, uint64_t type, uint64_t value);
/* Add the attribute @type of @from, if it has one. */
void attrlist_add_from(struct attrlist *list, const struct attrlist *from, uint64_t type);
void attrlist_add_all(struct attrlist *list, const struct attrlist *from);
/* Give the attribute @type, which @list must have, another value. */
void attrlist_replace(struct attrlist *list, uint64_t type, const void *value, size_t size);
/* Returns NULL if there is no such attribute. */
const struct quadhsm_attribute *attrlist_find(const struct attrlist *list, uint64_t type);
/* The value is empty if there is no such attribute. */
struct bytes attrlist_value(const struct attrlist *list, uint64_t type);

bool attrlist_class_is(const struct quadhsm_object *object, uint64_t object_class);

/* Frees the object on every way out of the variable's scope. */
#define OBJECT_SCOPED __attribute__((cleanup(attrlist_object_cleanup)))
void attrlist_object_cleanup(struct quadhsm_object **object);

/* The result of a search. It owns the objects, except those that the caller has set to NULL. */
struct objects {
    struct quadhsm_object **list;
    size_t count;
};
#define OBJECTS_SCOPED __attribute__((cleanup(attrlist_objects_cleanup)))
void attrlist_objects_cleanup(struct objects *objects);

#endif
