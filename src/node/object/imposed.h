/* Gives new objects what the node imposes beyond their templates: the purpose of a fixed key
 * (hsm/gate/fixed.h), and the folder of a limited user. A new version or a replacement takes both
 * from its predecessor. Thread: any, inside view_enter(). */
#ifndef QH_NODE_OBJECT_IMPOSED_H
#define QH_NODE_OBJECT_IMPOSED_H

#include "base/key_name.h"
#include "node/object/object_context.h"

/* Zeroed at first. It lets a change that is built again notice that other values are due. */
struct imposed {
    bool is_applied;
    enum purpose asked, purpose;
    bool has_folder; /* otherwise the template decides */
    char folder[KEY_NAME_FOLDER_SIZE_MAX + 1];
};

/* Replace the @count objects of a request, which are one object or a pair.
 * Errors: QH_ECONFLICT (an earlier call has imposed other values), QH_ETEMPLATE, QH_ENOLOGIN,
 * QH_EPERM, QH_EPOLICY, and those of amendment_apply(). */
QH_RESULT imposed_apply(struct imposed *imposed, const struct object_context *context,
                        struct object **objects, unsigned count, const char **ret_detail);

#endif
