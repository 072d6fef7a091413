/* Lists the attributes that the node itself changes in an object. None of the limits on a client's
 * changes apply. A value that the object has already is left out, so an empty amendment tells that
 * there is nothing to do. Pure. Thread: any. */
#ifndef QH_HSM_AMENDMENT_H
#define QH_HSM_AMENDMENT_H

#include "base/key_name.h"
#include "hsm/object.h"

#define AMENDMENT_MAX 16u
#define AMENDMENT_VALUE_SIZE_MAX KEY_NAME_LABEL_ROOM

/* Begin with {.object = object}. The list points into the struct, so it must not be moved. */
struct amendment {
    const struct object *object;
    unsigned count;
    struct attribute list[AMENDMENT_MAX];
    uint8_t values[AMENDMENT_MAX][AMENDMENT_VALUE_SIZE_MAX];
};

/* Values of up to AMENDMENT_VALUE_SIZE_MAX bytes are copied, and longer ones are borrowed. A later
 * value of a type replaces an earlier one. A missing flag counts as false. */
void amendment_put(struct amendment *amendment, CK_ATTRIBUTE_TYPE type, struct bytes value);
void amendment_put_flag(struct amendment *amendment, CK_ATTRIBUTE_TYPE type, bool value);
void amendment_put_ulong(struct amendment *amendment, CK_ATTRIBUTE_TYPE type, CK_ULONG value);
/* A missing folder counts as an empty one. */
void amendment_put_folder(struct amendment *amendment, struct bytes folder);
void amendment_put_id(struct amendment *amendment, const uint8_t id[OBJECT_ID_SIZE]);

/* Make a changed copy of @object, which is amendment->object with or without its key material.
 * Errors: QH_ETEMPLATE, QH_ELIMIT, QH_ENOMEM, QH_ESYSTEM. Owns: object_free(). */
QH_RESULT amendment_apply(const struct amendment *amendment, const struct object *object,
                          struct object **ret_object);
/* The same for amendment->object itself, which is *object. It is replaced, unless the amendment is
 * empty or fails. */
QH_RESULT amendment_replace(const struct amendment *amendment, struct object **object);

#endif
