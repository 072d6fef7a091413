/* Keeps the list of the stored keys that a request has worked with. */
#include "node/request/used_keys.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/cryptoki.h"
#include "base/explain.h"
#include "base/number.h"
#include "base/text.h"
#include "hsm/named.h"
#include "node/request/node.h"
#include "wire/frame.h"

/* Where a key is, and which version. */
struct place {
    bool is_known;
    struct bytes folder, name;
    uint64_t version;
};

static struct place place_of(const struct object *key)
{
    const struct bytes name = named_name(key);

    return (struct place){true, object_bytes(key, CKA_QUADHSM_FOLDER), name,
                          name.size > 0 ? named_version(key) : 0};
}

static size_t copy_name(uint8_t *to, struct bytes from)
{
    if (from.size > 0) {
        memcpy(to, from.base, from.size);
    }
    return from.size;
}

static QH_RESULT add(struct request *request, const Quadhsm__ObjectRef *ref,
                     const struct origin *origin, CK_OBJECT_CLASS object_class, struct place place)
{
    struct used_keys *keys = request->used_keys;
    struct used_key *key;

    if (keys == NULL) {
        keys = request->used_keys = calloc(1, sizeof *keys);
    }
    if (keys == NULL) {
        return QH_ENOMEM;
    }
    for (key = keys->list; key < keys->list + keys->count; key++) {
        if (key->ref == ref && memcmp(key->object, origin->id, sizeof key->object) == 0) {
            return QH_OK;
        }
    }
    if (keys->count == USED_KEYS_MAX) {
        return explain_limit(NULL,
                             "a key holds bytes of at most %u keys in the token: make it from the "
                             "first key instead of a copy",
                             ORIGINS_MAX);
    }
    keys->count++;
    key->ref = ref;
    memcpy(key->object, origin->id, sizeof key->object);
    key->object_class = object_class;
    key->label_size = copy_name(key->label, origin->label);
    key->id_size = copy_name(key->id, origin->key_id);
    QH_ASSERT(place.folder.size <= sizeof key->folder && place.name.size <= sizeof key->name);
    key->has_place = place.is_known;
    key->folder_size = copy_name(key->folder, place.folder);
    key->name_size = copy_name(key->name, place.name);
    key->version = place.version;
    return QH_OK;
}

QH_RESULT used_keys_add(struct request *request, const Quadhsm__ObjectRef *ref,
                        const struct object *object)
{
    unsigned before = request->used_keys != NULL ? request->used_keys->count : 0;
    struct origins origins;
    struct origin itself;
    enum qh_err err = QH_OK;

    if (object->key_type != CK_UNAVAILABLE_INFORMATION && object_as_origin(object, &itself)) {
        err = add(request, ref, &itself, object->object_class, place_of(object));
    }
    object_origins(object, &origins);
    for (unsigned i = 0; err == QH_OK && i < origins.count; i++) {
        struct origin *origin = &origins.list[i];
        const struct view_object *found =
            request->message->partition.len == PARTITION_ID_SIZE
                ? view_object(request->node->view, request->message->partition.data, origin->id)
                : NULL;

        /* An origin that still exists is noted with the name that it has now. */
        if (found != NULL) {
            (void)object_as_origin(found->object, origin);
        }
        err = add(request, ref, origin, object->object_class,
                  found != NULL ? place_of(found->object) : (struct place){.is_known = false});
    }
    if (err == QH_ELIMIT) {
        request->used_keys->count = before;
    } else if (request->used_keys != NULL && object_flag(object, CKA_QUADHSM_HAND_OUT)) {
        request->used_keys->has_hand_out = true;
    }
    return err;
}

QH_RESULT used_keys_add_kept(struct request *request)
{
    const Quadhsm__Response *response = request->response;
    bool has_items = response->result_case == QUADHSM__RESPONSE__RESULT_KEPT;
    enum qh_err err = QH_OK;

    for (size_t i = 0; has_items && err == QH_OK && i < response->kept->n_kept; i++) {
        const Quadhsm__KeptInfo *info = response->kept->kept[i];
        struct origin key = {
            .label = {(const uint8_t *)info->label, strnlen(info->label, ORIGIN_LABEL_SIZE_MAX)},
            .key_id = {info->id.data, number_min(info->id.len, ORIGIN_ID_SIZE_MAX)}};

        if (info->object.len == OBJECT_ID_SIZE && info->name != NULL && info->name[0] == '\0' &&
            (request->used_keys == NULL || request->used_keys->count < USED_KEYS_MAX)) {
            memcpy(key.id, info->object.data, OBJECT_ID_SIZE);
            err = add(request, NULL, &key, info->object_class,
                      (struct place){true, text_bytes(info->folder), wire_span(info->key_name),
                                     info->version});
        }
    }
    return err;
}

const struct used_key *used_keys_first(const struct request *request, const Quadhsm__ObjectRef *ref)
{
    const struct used_keys *keys = request->used_keys;

    for (unsigned i = 0; keys != NULL && i < keys->count; i++) {
        if (keys->list[i].ref == ref) {
            return &keys->list[i];
        }
    }
    return NULL;
}
