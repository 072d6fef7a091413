/* Finds what a text means to a user among the live objects (wire/keyref.h). The operation Resolve,
 * uses by name and the questions about rights all ask here. Thread: any, inside view_enter(). */
#ifndef QH_NODE_OBJECT_RESOLVE_H
#define QH_NODE_OBJECT_RESOLVE_H

#include "node/request/request.h"
#include "node/view/view.h"
#include "wire/keyref_gather.h"

struct resolve {
    /* The caller sets these fields, and zeroes the others. */
    const struct view *view;
    const uint8_t *partition;
    const struct key_rights *rights; /* NULL: the user is unlimited */
    struct bytes own_folder;
    bool with_private, is_auditor;
    bool with_forbidden; /* objects without a right count as if a wildcard matched them */
    bool with_all;       /* no match is left out, however many there are */
    unsigned steps;      /* the objects that one search may examine */

    struct keyref_set set; /* each object is stored as a struct view_object */
    /* The text means nothing, except perhaps public objects, because of a missing right on this. */
    const struct object *forbidden;
    bool unfinished; /* The steps were too few, so the result means nothing. */
};

/* Errors: QH_ENOMEM. Owns: resolve_close(), whatever was returned. */
QH_RESULT resolve_run(struct resolve *resolve, const Quadhsm__Resolve *ask);
void resolve_close(struct resolve *resolve);

/* Find the name object of NAME or FOLDER/NAME for a use by name. *ret_head is NULL if there is
 * none. The caller checks the user's right on it.
 * Errors: QH_EPOLICY, with *ret_detail, if a label in the user's folder hides the name; QH_ENOMEM.
 */
QH_RESULT resolve_name(const struct request *request, const struct directory_partition *partition,
                       struct bytes text, const struct view_object **ret_head,
                       const char **ret_detail);

/* The description borrows from @object. */
struct keyref_object resolve_describe(const uint8_t id[OBJECT_ID_SIZE],
                                      const struct object *object);

#endif
