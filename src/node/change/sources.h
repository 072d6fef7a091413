/* Ties a change to the keys that its handler has judged beforehand: those that a new object is made
 * from, or whose approval is spent. The node may have missed that one of them was disabled or
 * destroyed. The transaction therefore compares their records. */
#ifndef QH_NODE_CHANGE_SOURCES_H
#define QH_NODE_CHANGE_SOURCES_H

#include "node/change/change.h"

struct sources {
    uint64_t revision;     /* of the view that the handler has read; 0: there are no sources */
    const uint8_t *ids[2]; /* of the stored objects that the request names, or NULL */
};

/* Returns NULL for a session object, and without a @ref. */
const uint8_t *sources_id(const Quadhsm__ObjectRef *ref);

/* Compare these objects, their origins in request->used_keys, their names, and the rules that have
 * allowed their use. Returns false if one has changed already. The caller then calls
 * change_restart(). Thread: control, inside view_enter(). */
bool sources_compare(const struct sources *sources, const struct request *request,
                     const struct store *store, struct change_list *list);

#endif
