/* Splits objects so that they take little memory, for a caller that keeps many of them without key
 * material.
 *
 * The keys of an application usually differ only in their names and ids. Therefore an object is
 * split into its own attributes and common ones, whose values many objects share. The caller keeps
 * each set of common attributes once, and all objects with this set point there (struct
 * object.common).
 *
 *   object_open_split()     what a record holds, split
 *   object_split_common()   its common attributes as an object, unless the caller already has
 *                           one with the same bytes
 *   object_split_join()     the object, in the caller's memory
 *
 * Pure. Thread: any. */
#ifndef QH_HSM_OBJECT_SPLIT_H
#define QH_HSM_OBJECT_SPLIT_H

#include <stddef.h>
#include <stdint.h>

#include "hsm/object.h"

#define OBJECT_COMMON_VALUE_MAX 16u /* bytes; longer values are never common */
#define OBJECT_COMMON_SIZE_MAX (ATTRIBUTES_MAX * (12u + OBJECT_COMMON_VALUE_MAX))

struct object_split {
    bool exposed;
    unsigned own_count, common_count;
    struct attribute own[ATTRIBUTES_MAX]; /* values point into the encoded object */
    size_t own_size;                      /* bytes of these values */
    size_t common_size;
    uint8_t common[OBJECT_COMMON_SIZE_MAX]; /* attributes in the wide form */
};

/* Split an encoded object. The caller keeps owning it, and it must live as long as *ret_split.
 * Errors: QH_EMALFORMED, QH_EVERSION. */
QH_RESULT object_split(struct bytes plain, struct object_split *ret_split);
/* Open and split a sealed object. @room: as for object_open_in(); values point into it.
 * Errors: also those of seal_open(). */
QH_RESULT object_open_split(const struct secret *partition_key, const uint8_t cluster[16],
                            const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *id,
                            struct bytes value, struct secret *room,
                            struct object_split *ret_split);

/* The common attributes. An object has the same common attributes as @split exactly if its block
 * has the same bytes.
 * Errors: QH_EMALFORMED, QH_ENOMEM. Owns: object_free(). */
QH_RESULT object_split_common(const struct object_split *split, struct object **ret_common);

/* Bytes that object_split_join() needs. */
size_t object_split_size(const struct object_split *split);
/* Make the object, with copies of its own attributes in @room, and @common as the rest. Do not use
 * object_free() for it: the caller wipes ret_object->block and frees the room.
 * Errors: QH_EMALFORMED. */
QH_RESULT object_split_join(const struct object_split *split, const struct object *common,
                            struct attribute *room, struct object *ret_object);

#endif
