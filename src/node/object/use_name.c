/* Finds the key of a Use by name. */
#include "node/object/use_name.h"

#include <inttypes.h>
#include <string.h>

#include "base/explain.h"
#include "node/object/object_context.h"
#include "node/request/node.h"
#include "node/view/view_named.h"
#include "wire/frame.h"

static enum key_name_part part_for(const Quadhsm__Use *use, const struct object *key)
{
    const struct mech_info *info = mech_find(use->mechanism->type);
    bool is_public =
        use->kind == QUADHSM__USE_KIND__USE_VERIFY || use->kind == QUADHSM__USE_KIND__USE_ENCRYPT;

    if (info != NULL && (info->flags & CKF_SIGN) != 0 && mech_takes(info, CKK_GENERIC_SECRET) &&
        (key->key_type == CKK_AES || !mech_takes(info, key->key_type))) {
        return KEY_NAME_HMAC;
    }
    return key->object_class == CKO_PRIVATE_KEY && is_public ? KEY_NAME_PUBLIC : KEY_NAME_KEY;
}

static QH_RESULT explain_missing(const char *name, uint64_t version, enum key_name_part part,
                                 const char **ret_detail)
{
    static const char *const remedies[] = {
        [KEY_NAME_PUBLIC] =
            "has no public key: import it with quadhsm key import --name NAME --version N",
        [KEY_NAME_HMAC] = "has no HMAC key: run quadhsm key set NAME --hmac on, and rotate the key",
    };

    *ret_detail = explain_text("version %" PRIu64 " of %s %s", version, name, remedies[part]);
    return QH_EKEYTYPE;
}

static QH_RESULT find_key(const struct request *request, const struct object_context *context,
                          const struct view_object **ret_key, const char **ret_detail)
{
    const Quadhsm__Use *use = request->message->use;
    const struct view *view = request->node->view;
    const struct view_object *head =
        view_named_head(view, context->partition, wire_span(use->name));
    const struct view_object *key;
    enum key_name_part part;
    uint64_t version;
    char name[KEY_NAME_SIZE_MAX + 1] = "";

    memcpy(name, use->name.data, use->name.len); /* shape_check() has seen its size */
    if (head == NULL) {
        *ret_detail = object_context_no_name(name);
        return QH_ENOTFOUND;
    }
    version = use->version > 0 ? use->version : named_version(head->object);
    key = view_named_part(view, context->partition->id,
                          (struct named_place){head->object, version, KEY_NAME_KEY});
    if (key == NULL) {
        *ret_detail = explain_text("%s has no version %" PRIu64 ": quadhsm key versions lists its "
                                   "versions, and quadhsm key deleted the destroyed ones",
                                   name, version);
        return QH_ENOTFOUND;
    }
    part = part_for(use, key->object);
    if (part != KEY_NAME_KEY) {
        key = view_named_part(view, context->partition->id, named_beside(key->object, part));
    }
    *ret_key = key;
    return key != NULL ? QH_OK : explain_missing(name, version, part, ret_detail);
}

/* The request owns the ref, because a message of wire_unpack_whole() frees no field that was added
 * to it. */
static void set_ref(struct request *request, const uint8_t id[OBJECT_ID_SIZE])
{
    memcpy(request->named_id, id, sizeof request->named_id);
    quadhsm__object_ref__init(&request->named);
    request->named.id = wire_lend((struct bytes){request->named_id, sizeof request->named_id});
    request->message->use->ref = &request->named;
}

QH_RESULT use_name_resolve(struct request *request, const char **ret_detail)
{
    const struct view_object *key = NULL;
    struct object_context context;
    enum qh_err err = object_context_may_read(request, true);

    if (err != QH_OK) {
        *ret_detail = "only co and cu use keys by name: log in as one of them";
        return err;
    }
    view_enter();
    err = object_context_open(request, &context);
    if (err == QH_OK) {
        err = find_key(request, &context, &key, ret_detail);
    }
    if (err == QH_OK) {
        set_ref(request, key->id);
    }
    view_leave();
    return err;
}

static bool wraps(const struct object *key)
{
    return object_flag(key, CKA_WRAP) || object_flag(key, CKA_UNWRAP);
}

/* One half of a pair opens what the other has wrapped, so the flags of both count. */
static void describe_cipher(const struct request *request, const struct object *key,
                            Quadhsm__VersionUsed *version)
{
    const struct view_object *other = NULL;

    if (key->key_type == CKK_AES) {
        version->bits = 8u * (uint32_t)object_ulong(key, CKA_VALUE_LEN, 0);
    } else if (key->key_type == CKK_RSA) {
        version->bits = 8u * (uint32_t)object_bytes(key, CKA_MODULUS).size;
        other = view_named_part(request->node->view, request->message->partition.data,
                                named_beside(key, key->object_class == CKO_PUBLIC_KEY
                                                      ? KEY_NAME_KEY
                                                      : KEY_NAME_PUBLIC));
    }
    version->wraps = wraps(key) || (other != NULL && wraps(other->object));
}

QH_RESULT use_name_describe(const struct request *request, const struct object *key,
                            Quadhsm__VersionUsed **ret_version)
{
    const Quadhsm__Use *use = request->message->use;
    Quadhsm__VersionUsed *version = wire_message_new(&quadhsm__version_used__descriptor);

    if (version == NULL) {
        return QH_ENOMEM;
    }
    version->version = (uint32_t)named_version(key);
    version->created_unix_s = object_ulong(key, CKA_QUADHSM_CREATED_AT, 0);
    if (use->kind == QUADHSM__USE_KIND__USE_ENCRYPT ||
        use->kind == QUADHSM__USE_KIND__USE_DECRYPT) {
        describe_cipher(request, key, version);
    }
    version->id = wire_bytes(wire_span(use->ref->id));
    if (version->id.len == 0) {
        wire_message_free(&version->base);
        return QH_ENOMEM;
    }
    *ret_version = version;
    return QH_OK;
}
