/* Asks a node what a text means to the token's user (Resolve in quadhsm.proto), for the library,
 * the command and the gateway. With an older node, it gets the result from a few searches.
 * Thread: any. */
#ifndef QH_CLIENT_API_RESOLVE_H
#define QH_CLIENT_API_RESOLVE_H

#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"
#include "wire/keyref.h"

struct resolve_question {
    struct bytes text;
    Quadhsm__ResolveAs as;
    const struct quadhsm_attribute *object_class; /* NULL: any */
    bool with_parts, strict;
    Quadhsm__Confirm confirm;
};

struct resolve_answer {
    struct quadhsm_object **list;
    size_t count;
    bool more; /* The text means too many objects, so the list lacks some. */
    char elsewhere[KEY_NAME_FOLDER_SIZE_MAX + 1]; /* keyref_elsewhere() */
};

/* Returns a code of quadhsm.h. A text that means nothing is no error.
 * Owns: resolve_answer_close(), which is harmless for a zeroed answer. */
int resolve_call(struct quadhsm_token *token, struct resolve_question question,
                 struct resolve_answer *ret_answer);
void resolve_answer_close(struct resolve_answer *answer);

/* The description borrows from @object. */
void resolve_describe_object(const struct quadhsm_object *object, struct keyref_object *ret_object);

#endif
