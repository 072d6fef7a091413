/* Turns a Use by name into a Use of one key. */
#ifndef QH_NODE_OBJECT_USE_NAME_H
#define QH_NODE_OBJECT_USE_NAME_H

#include "hsm/object.h"
#include "node/request/request.h"

static inline bool use_name_is_given(const Quadhsm__Use *use)
{
    return use->name.len > 0;
}

/* Give the request's Use the ref of the key that it means. Approvals, batches and the audit trail
 * then see an ordinary use. Enters the view.
 * Errors: QH_ENOLOGIN, QH_EPERM, QH_ENOTFOUND, QH_EKEYTYPE, QH_ELOCKED; *ret_detail. */
QH_RESULT use_name_resolve(struct request *request, const char **ret_detail);

/* Describe the version of @key for the answer. Errors: QH_ENOMEM. Owns: wire_message_free(). */
QH_RESULT use_name_describe(const struct request *request, const struct object *key,
                            Quadhsm__VersionUsed **ret_version);

#endif
