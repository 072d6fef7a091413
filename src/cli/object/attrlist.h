/* Builds templates for commands, and reads attributes of objects. */
#ifndef QH_CLI_OBJECT_ATTRLIST_H
#define QH_CLI_OBJECT_ATTRLIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"
#include "client/quadhsm.h"

/* The struct points to the values, except numbers, which it contains. It must therefore not be
 * moved after the first number. All zero at first. */
struct attrlist {
    struct quadhsm_attribute list[ATTRIBUTES_MAX];
    size_t count;
    uint8_t numbers[ATTRIBUTES_MAX][8];
};

void attrlist_add(struct attrlist *list, uint64_t type, const void *value, size_t size);
void attrlist_add_bytes(struct attrlist *list, uint64_t type, struct bytes value);
void attrlist_add_text(struct attrlist *list, uint64_t type, const char *text);
void attrlist_add_flag(struct attrlist *list, uint64_t type, bool value);
void attrlist_add_number(struct attrlist *list, uint64_t type, uint64_t value);
/* Add the attribute @type of @from, if it has one. */
void attrlist_add_from(struct attrlist *list, const struct attrlist *from, uint64_t type);
/* Give the attribute @type, which @list must have, another value. */
void attrlist_replace(struct attrlist *list, uint64_t type, const void *value, size_t size);
/* Returns NULL if there is no such attribute. */
const struct quadhsm_attribute *attrlist_find(const struct attrlist *list, uint64_t type);

/* Read attributes of an object. If one is missing or has another type, the result is false,
 * empty or @otherwise. */
bool attrlist_flag_of(const struct quadhsm_object *object, uint64_t type);
struct bytes attrlist_bytes_of(const struct quadhsm_object *object, uint64_t type);
uint64_t attrlist_number_of(const struct quadhsm_object *object, uint64_t type, uint64_t otherwise);
bool attrlist_class_is(const struct quadhsm_object *object, uint64_t object_class);

/* Frees the object on every way out of the variable's scope. */
#define OBJECT_SCOPED __attribute__((cleanup(attrlist_object_cleanup)))
void attrlist_object_cleanup(struct quadhsm_object **object);

#endif
