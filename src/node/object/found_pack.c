/* Packs found objects. See found_pack.h. */
#include "node/object/found_pack.h"

#include "node/request/node.h"
#include "node/request/used_keys.h"
#include "node/view/view_origin.h"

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
        err = object_pack_add(&pack->objects, object_context_show(context, opened), found,
                              pack->size_max);
    }
    return err;
}

/* Except for AES and DES3, a key's check value is a hash, which would give a short secret away. */
static struct key_shown censor(const struct request *request, struct key_shown shown,
                               struct attribute room[ATTRIBUTES_MAX])
{
    const struct object *object = &shown.object;
    unsigned count = 0;

    if (request->ticket.role != HSM_ROLE_AUDITOR || object->object_class != CKO_SECRET_KEY ||
        object->key_type == CKK_AES || object->key_type == CKK_DES3) {
        return shown;
    }
    for (unsigned i = 0; i < object->attribute_count && count < ATTRIBUTES_MAX; i++) {
        if (object->attributes[i].type != CKA_CHECK_VALUE) {
            room[count++] = object->attributes[i];
        }
    }
    shown.object.attributes = room;
    shown.object.attribute_count = count;
    return shown;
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
    if (err == QH_OK) {
        const struct object *object = marked != NULL ? marked : found->object;
        struct attribute room[ATTRIBUTES_MAX];

        err = object_pack_add(&pack->objects,
                              censor(request, object_context_show(context, object), room), found,
                              pack->size_max);
    }
    return err;
}
