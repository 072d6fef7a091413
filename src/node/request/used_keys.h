/* Notes the stored keys whose bytes a request has worked with, so that its event can name them. A
 * handler notes each key when it opens the key, because the key may be gone when the event is made.
 * Thread: the one that owns the request. */
#ifndef QH_NODE_REQUEST_USED_KEYS_H
#define QH_NODE_REQUEST_USED_KEYS_H

#include "base/key_name.h"
#include "hsm/object_origin.h"
#include "node/request/request.h"

#define USED_KEYS_MAX (2u * (1u + ORIGINS_MAX)) /* two keys and their origins */

struct used_key {
    const Quadhsm__ObjectRef *ref; /* the field of the request that led to the key, or NULL */
    uint8_t object[OBJECT_ID_SIZE];
    CK_OBJECT_CLASS object_class;
    bool has_place; /* the folder, the name and the version are known */
    uint64_t version;
    size_t label_size, id_size, folder_size, name_size;
    uint8_t label[ORIGIN_LABEL_SIZE_MAX];
    uint8_t id[ORIGIN_ID_SIZE_MAX];
    uint8_t folder[KEY_NAME_FOLDER_SIZE_MAX];
    uint8_t name[KEY_NAME_SIZE_MAX];
};

struct used_keys {
    uint64_t mechanism; /* that the first key was used with; 0: none */
    bool has_hand_out;  /* one of the keys was made to be handed out */
    unsigned count;
    struct used_key list[USED_KEYS_MAX];
};

/* Note @object if it is a stored key, and then its origins. request->used_keys stays NULL while
 * there is nothing to note. Inside view_enter().
 * Errors: QH_ELIMIT (USED_KEYS_MAX; the list stays as it is), QH_ENOMEM. */
QH_RESULT used_keys_add(struct request *request, const Quadhsm__ObjectRef *ref,
                        const struct object *object);

/* Note as many objects as fit, if the response is a KeptInfoList. Errors: QH_ENOMEM. */
QH_RESULT used_keys_add_kept(struct request *request);

/* The first key that was noted for @ref: the object itself or its nearest origin. NULL: none. */
const struct used_key *used_keys_first(const struct request *request,
                                       const Quadhsm__ObjectRef *ref);

#endif
