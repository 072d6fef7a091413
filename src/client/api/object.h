/* Makes the calls whose answers are objects, for the library's own files. */
#ifndef QH_CLIENT_API_OBJECT_H
#define QH_CLIENT_API_OBJECT_H

#include <stddef.h>

#include "base/err.h"
#include "base/purpose.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

/* Send a change that returns @count objects. The result is that of a public function. */
int object_call(struct quadhsm_token *token, Quadhsm__Request *request, size_t count,
                struct quadhsm_object *ret_objects[]);
/* The same for a change that returns one object or more. Only the first is kept. */
int object_call_first(struct quadhsm_token *token, Quadhsm__Request *request,
                      struct quadhsm_object **ret_object);

/* Append the objects of an answer, or the results of quadhsm_find(), to a list that ARRAY_GROW()
 * has made. Owns: the caller frees the list, also after an error. */
QH_RESULT object_append_all(const Quadhsm__ObjectList *objects, struct quadhsm_object ***list,
                            size_t *count);
QH_RESULT object_find_more(struct quadhsm_token *token, const struct quadhsm_attribute *attributes,
                           size_t attribute_count, size_t limit, Quadhsm__Confirm confirm,
                           struct quadhsm_object ***list, size_t *count);

/* quadhsm_rotate() with the purpose of the new version. PURPOSE_NONE keeps that of the last one.
 * An older node ignores @purpose, so the caller checks the cluster's format version first. */
int object_rotate(struct quadhsm_token *token, const char *name, uint64_t revision,
                  enum purpose purpose, struct quadhsm_object **ret_name);

/* The fields of a message that object_call_with() fills in. @context_ticket may be NULL. */
struct object_fields {
    Quadhsm__Attribute ***list;
    size_t *count;
    ProtobufCBinaryData *context_ticket;
};
#define OBJECT_FIELDS(message, ticket) \
    ((struct object_fields){&(message).template_, &(message).n_template_, ticket})

/* Send a change that has a template, and perhaps uses a key, and returns one object. */
int object_call_with(struct quadhsm_token *token, Quadhsm__Request *request,
                     struct object_fields fields, const struct quadhsm_attribute *attributes,
                     size_t count, struct quadhsm_object **ret_object);

#endif
