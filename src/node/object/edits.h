/* The objects of a partition as one change leaves them. Each step of the change sees what the steps
 * before it have done, and edits_commit() writes each record once.
 *
 * The objects that these functions return have no usable key material. They stay valid until
 * edits_close(), but show no later step. Thread: control, inside view_enter(). */
#ifndef QH_NODE_OBJECT_EDITS_H
#define QH_NODE_OBJECT_EDITS_H

#include "hsm/named.h"
#include "node/object/object_context.h"

#define EDITS_MAX 44u /* records; a transaction also has an approval, an event and an answer */

struct edit {
    uint8_t id[OBJECT_ID_SIZE];
    struct object *object; /* NULL: it is removed */
    struct bytes sealed;   /* written as it is; empty: @object has its key material */
};

struct edits {
    const struct request *request;
    struct object_context context;
    const struct store *store;
    bool returns_names; /* a name object or a version comes back from the trash or a backup */
    unsigned count;
    struct edit list[EDITS_MAX];
    struct object **outdated;
    size_t outdated_count;
};

void edits_init(struct edits *edits, const struct request *request,
                const struct object_context *context, const struct store *store);
void edits_close(struct edits *edits);

/* These return NULL if there is no such object, or if it is damaged. */
const struct object *edits_get(const struct edits *edits, const uint8_t id[OBJECT_ID_SIZE]);
const struct object *edits_head(const struct edits *edits, struct bytes name);
const struct object *edits_head_of(const struct edits *edits, const struct object *part);
const struct object *edits_part(const struct edits *edits, struct named_place place);

/* Errors of the following: QH_ELIMIT (EDITS_MAX), and those of object_open() and
 * amendment_apply(). */

/* Open an object of edits_get() with its key material. Owns: object_free(). */
QH_RESULT edits_open(const struct edits *edits, const struct object *object,
                     struct object **ret_object);
/* Add or replace an object. Unless @sealed has its record, it must have its key material.
 * Owns: takes @object, also after an error. */
QH_RESULT edits_put(struct edits *edits, struct object *object, struct bytes sealed);
/* Change amendment->object, which must be up to date. *ret_object (may be NULL) is the result. */
QH_RESULT edits_amend(struct edits *edits, const struct amendment *amendment,
                      const struct object **ret_object);
QH_RESULT edits_remove(struct edits *edits, const uint8_t id[OBJECT_ID_SIZE]);

/* The number of objects that the store does not have yet. */
unsigned edits_count_new(const struct edits *edits);
/* Add the writes in the order of their first steps, on condition that the records are unchanged.
 * Errors: those of object_seal(). */
QH_RESULT edits_commit(const struct edits *edits, struct change_list *changes);
/* Refuse the change if the version of @part has gained a part, or if one of its parts has changed.
 * This does nothing for an object without a name. */
void edits_compare_version(const struct edits *edits, const struct object *part,
                           struct change_list *changes);

#endif
