/* Packs found objects. See found_pack.h. */
#include "node/object/found_pack.h"

#include "node/request/node.h"
#include "node/request/used_keys.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"

/* Except for AES and DES3, a key's check value is a hash, which would give a short secret away. */
static bool hides_check_value(const struct request *request, const struct object *object)
{
    return request->ticket.role == HSM_ROLE_AUDITOR && object->object_class == CKO_SECRET_KEY &&
           object->key_type != CKK_AES && object->key_type != CKK_DES3;
}

/* A version keeps its flag when a later one overtakes it, but clients take the flag as it is. */
static bool hides_pending(const struct object_context *context, const struct object *object)
{
    const struct view_object *head =
        object_flag(object, CKA_QUADHSM_PENDING)
            ? view_named_head_of(context->request->node->view, context->partition, object)
            : NULL;

    return head != NULL && !named_is_pending(head->object, object);
}

/* Copy the attributes of @object to @room, except @type. */
static void leave_out(struct object *object, CK_ATTRIBUTE_TYPE type,
                      struct attribute room[ATTRIBUTES_MAX])
{
    unsigned count = 0;

    for (unsigned i = 0; i < object->attribute_count && count < ATTRIBUTES_MAX; i++) {
        if (object->attributes[i].type != type) {
            room[count++] = object->attributes[i];
        }
    }
    object->attributes = room;
    object->attribute_count = count;
}

static QH_RESULT add_censored(struct found_pack *pack, const struct object_context *context,
                              struct key_shown shown, const struct view_object *found)
{
    const struct object *object = &shown.object;
    struct attribute room[ATTRIBUTES_MAX], common_room[ATTRIBUTES_MAX];
    struct object common;

    if (hides_check_value(context->request, object)) {
        leave_out(&shown.object, CKA_CHECK_VALUE, room);
    }
    if (hides_pending(context, object)) {
        leave_out(&shown.object, CKA_QUADHSM_PENDING, room);
        if (object->common != NULL) {
            common = *object->common;
            leave_out(&common, CKA_QUADHSM_PENDING, common_room);
            shown.object.common = &common;
        }
    }
    return object_pack_add(&pack->objects, shown, found, pack->size_max);
}

/* Add a key with its value. */
static QH_RESULT add_shown(struct found_pack *pack, struct request *request,
                           const struct object_context *context, const struct view_object *found)
{
    HSM_OBJECT_SCOPED struct object *opened = NULL;
    enum qh_err err = object_context_unseal(context, found->id, found->sealed, true, &opened);

    if (err == QH_OK && (context->partition->rules.uses == QUADHSM__USE_DETAIL__USE_DETAIL_ALL ||
                         object_flag(opened, CKA_QUADHSM_HAND_OUT))) {
        err = used_keys_add(request, NULL, opened);
    }
    if (err == QH_OK) {
        pack->has_value = true;
        err = add_censored(pack, context, object_context_show(context, opened), found);
    }
    return err;
}

QH_RESULT found_pack_add(struct found_pack *pack, struct request *request,
                         const struct object_context *context, const struct view_object *found)
{
    HSM_OBJECT_SCOPED struct object *marked = NULL;
    enum qh_err err = key_gate_read(request, context->partition, found->object, pack->has_value);

    if (err == QH_OK || err == QH_EBUSY) {
        return err == QH_OK ? add_shown(pack, request, context, found) : err;
    }
    err = view_origin_apply(request->node->view, context->partition->id, found->object, &marked);
    return err == QH_OK
               ? add_censored(pack, context,
                              object_context_show(context, marked != NULL ? marked : found->object),
                              found)
               : err;
}
