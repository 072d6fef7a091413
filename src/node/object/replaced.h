/* Changes the old key of a Replace, in the transaction that makes the new one. Thread: control,
 * inside view_enter(). */
#ifndef QH_NODE_OBJECT_REPLACED_H
#define QH_NODE_OBJECT_REPLACED_H

#include "node/object/versions.h"

/* Write the old key with the request's changes and a link to @successor, and add it to the answer.
 * Errors: QH_ENOTFOUND, QH_ECONFLICT, QH_EEXIST (it has a successor), QH_EKEYTYPE, QH_EREFUSED,
 * QH_EKEYUSE (disabled), QH_EUNSUPPORTED, and those of object_change().
 * Owns: release *ret_old with object_free(), also after an error. */
QH_RESULT replaced_put(const struct versions *work, const struct object *successor,
                       struct object **ret_old);

#endif
