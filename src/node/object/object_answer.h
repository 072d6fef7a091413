/* Builds the object lists with which changes are answered, and reads templates from requests.
 * object_pack.h builds the lists of found objects. */
#ifndef QH_NODE_OBJECT_ANSWER_H
#define QH_NODE_OBJECT_ANSWER_H

#include "node/object/key_gate.h"
#include "proto/quadhsm.pb-c.h"

/* The maximum size of all objects of one answer, packed. */
#define OBJECT_ANSWER_SIZE_MAX (WIRE_FRAME_SIZE_MAX - 2u * STORE_VALUE_SIZE_MAX)

/* Convert a template. It uses @room for its list and points to the values of @list. Errors:
 * QH_ELIMIT (ATTRIBUTES_MAX). */
QH_RESULT object_answer_template(Quadhsm__Attribute **list, size_t count,
                                 struct attribute room[ATTRIBUTES_MAX],
                                 struct attributes *ret_template);

/* A boolean attribute of a template. Returns @otherwise if it is missing or not a boolean. */
bool object_answer_flag(Quadhsm__Attribute **list, size_t count, CK_ATTRIBUTE_TYPE type,
                        bool otherwise);

/* An answer that is being built. */
struct object_answer {
    Quadhsm__ObjectList *list; /* of the response */
    size_t size;               /* packed, in bytes */
};

/* Make the answer an empty list, with room for @room objects. Errors: QH_ENOMEM. */
QH_RESULT object_answer_begin(struct object_answer *answer, Quadhsm__Response *response,
                              size_t room);

/* Add all attributes of an object that the caller may read. If @id is NULL, it is a session object,
 * and @session is its sealed form. If @revision is 0, the response's is used.
 * Errors: QH_ELIMIT (OBJECT_ANSWER_SIZE_MAX; the answer stays as it is), QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT object_answer_add(struct object_answer *answer, struct key_shown shown, const uint8_t *id,
                            struct bytes session, uint64_t revision);

#endif
