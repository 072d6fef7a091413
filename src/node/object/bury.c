/* Decides which keys leave a tombstone, and what it says. */
#include "node/object/bury.h"

#include <sodium.h>

#include "crypto/core/seal.h"
#include "hsm/named_return.h"
#include "node/request/node.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"

/* Each copy has the marks that its key was made with, and most keys never get another one. The
 * counter of the seal begins again when a key is changed on its way back. */
static bool may_have_later_marks(const struct view_object *stored)
{
    const struct object *key = stored->object;
    unsigned first = (object_flag(key, CKA_ALWAYS_SENSITIVE) ? OBJECT_MARK_SENSITIVE : 0u) |
                     (object_flag(key, CKA_NEVER_EXTRACTABLE) ? OBJECT_MARK_UNEXTRACTABLE : 0u);
    uint64_t counter = 0;

    return (object_marks(key) & ~first) != 0 &&
           (seal_counter(stored->sealed, &counter) != QH_OK || counter > 0 ||
            named_name(key).size > 0 || object_flag(key, NAMED_RETURN_FROM_BACKUP));
}

static bool can_have_copies(const struct object *object)
{
    return object->object_class == CKO_PUBLIC_KEY ||
           (object_has_secret(object) && object_purpose(object) == PURPOSE_NONE);
}

/* This node may have missed a change of the name, so the name object is compared. */
static struct tombstone describe(const struct object_context *context, const struct store *store,
                                 const struct object *key, struct change_list *changes)
{
    const struct view *view = context->request->node->view;
    const struct view_object *head = view_named_head_of(view, context->partition, key);
    const struct view_object *owner = view_named_key_of(view, context->partition->id, key);
    struct tombstone tombstone = {.flags = tombstone_flags_of(key), .marks = object_marks(key)};

    tombstone_add(&tombstone, key, head != NULL ? head->object : NULL);
    if (owner != NULL) {
        tombstone_add(&tombstone, owner->object, NULL);
    }
    if (head != NULL) {
        struct record_key name = record_key_object(context->partition->id, head->id);

        change_compare_unchanged(changes, store, &name);
    }
    randombytes_buf(tombstone.stamp, sizeof tombstone.stamp);
    return tombstone;
}

static void put(const struct object_context *context, const uint8_t *id, struct tombstone tombstone,
                struct change_list *changes)
{
    const struct node *node = context->request->node;
    struct record_key key = tombstone_key(context->partition->id, id);
    uint8_t room[TOMBSTONE_SIZE];

    if (view_origin_has_copies(node->view, context->partition->id, id)) {
        tombstone.flags |= TOMBSTONE_HAS_COPIES;
    }
    tombstone.since_unix_s = node_unix_ms(node) / 1000u;
    change_put(changes, record_key_bytes(&key), tombstone_encode(&tombstone, room));
}

void bury_destroyed(const struct object_context *context, const struct store *store,
                    const uint8_t id[OBJECT_ID_SIZE], struct change_list *changes)
{
    const struct view *view = context->request->node->view;
    const uint8_t *partition = context->partition->id;
    const struct view_object *stored = view_object(view, partition, id);
    struct tombstone tombstone;

    if (stored == NULL || !can_have_copies(stored->object)) {
        return;
    }
    tombstone = describe(context, store, stored->object, changes);
    if (tombstone_exceeds(&tombstone, &(struct tombstone){0}) || may_have_later_marks(stored) ||
        view_origin_tombstone(view, partition, id) != NULL ||
        view_origin_tombstone(view, partition, tombstone_pruned_id) != NULL) {
        put(context, id, tombstone, changes);
    }
}

void bury_zeroized(const struct object_context *context, const struct store *store,
                   const uint8_t id[OBJECT_ID_SIZE], struct change_list *changes)
{
    const struct view *view = context->request->node->view;
    const struct view_object *stored = view_object(view, context->partition->id, id);
    const struct tombstone *earlier = view_origin_tombstone(view, context->partition->id, id);
    struct record_key key = tombstone_key(context->partition->id, id);
    struct tombstone tombstone = {0};

    if (stored != NULL && !can_have_copies(stored->object)) {
        return;
    }
    if (stored != NULL) {
        tombstone = describe(context, store, stored->object, changes);
    } else if (earlier != NULL) {
        tombstone = *earlier;
    }
    tombstone.flags |= TOMBSTONE_ENDS_SESSIONS;
    change_compare_unchanged(changes, store, &key);
    put(context, id, tombstone, changes);
}

QH_RESULT bury_waive(const struct object_context *context, const struct store *store,
                     struct object **copy, struct change_list *changes)
{
    const uint8_t *partition = context->partition->id;
    uint8_t room[ORIGINS_MAX * TOMBSTONE_STAMP_SIZE];
    struct amendment amendment = {.object = *copy};
    struct bytes_writer stamps;
    struct origins origins;
    struct object *waived;
    enum qh_err err;

    bytes_writer_init(&stamps, room, sizeof room);
    object_origins(*copy, &origins);
    for (unsigned i = 0; i < origins.count; i++) {
        struct record_key key = tombstone_key(partition, origins.list[i].id);
        const struct tombstone *tombstone =
            view_origin_tombstone(context->request->node->view, partition, origins.list[i].id);

        change_compare_unchanged(changes, store, &key);
        if (tombstone != NULL) {
            bytes_write_span(&stamps, tombstone->stamp, sizeof tombstone->stamp);
        }
    }
    if (stamps.size == 0) {
        return QH_OK;
    }
    amendment_put(&amendment, TOMBSTONE_WAIVED, (struct bytes){room, stamps.size});
    err = amendment_apply(&amendment, *copy, &waived);
    if (err == QH_OK) {
        object_free(*copy);
        *copy = waived;
    }
    return err;
}
