/* Looks up the origins of an object, and collects their marks. */
#include "node/view/view_origin.h"

#include <string.h>

#include "node/view/view_named.h"

bool view_origin_was_marked(const struct view *view, const uint8_t partition_id[PARTITION_ID_SIZE],
                            const uint8_t id[OBJECT_ID_SIZE])
{
    const struct directory_partition *partition =
        directory_partition(view_directory(view), partition_id);

    for (size_t at = 0; partition != NULL && at < partition->marked.size; at += OBJECT_ID_SIZE) {
        if (memcmp(partition->marked.base + at, id, OBJECT_ID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

/* An older node marks the key of a version without its HMAC key. */
static unsigned marks_of(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                         const struct object *object)
{
    const struct view_object *key =
        named_part(object) == KEY_NAME_HMAC ? view_named_key_of(view, partition, object) : NULL;

    return object_marks(object) |
           (key != NULL ? object_marks(key->object) & OBJECT_MARK_APPROVAL : 0);
}

unsigned view_origin_marks(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                           const struct object *object)
{
    unsigned marks = marks_of(view, partition, object);
    struct origins origins;

    object_origins(object, &origins);
    for (unsigned i = 0; i < origins.count; i++) {
        const struct view_object *found = view_object(view, partition, origins.list[i].id);

        if (found != NULL) {
            marks |= marks_of(view, partition, found->object);
        } else if (view_origin_was_marked(view, partition, origins.list[i].id)) {
            marks |= OBJECT_MARK_APPROVAL | OBJECT_MARK_UNEXTRACTABLE;
        }
    }
    return marks;
}

/* Returns true if the list was full and has lost an entry. */
static bool make_room(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                      struct origins *origins)
{
    for (unsigned i = 0; origins->count == ORIGINS_MAX && i < origins->count; i++) {
        struct origin *origin = &origins->list[i];

        if (!origin->is_root && view_object(view, partition, origin->id) == NULL) {
            origins->count--;
            memmove(origin, origin + 1, (origins->count - i) * sizeof *origin);
            return true;
        }
    }
    return false;
}

QH_RESULT view_origin_apply(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                            const struct object *object, struct object **ret_object)
{
    struct origins origins;
    unsigned marks;

    object_origins(object, &origins);
    marks = origins.count > 0 ? view_origin_marks(view, partition, object) : 0;
    if ((marks & OBJECT_MARK_APPROVAL) != 0 && !object->token) {
        return QH_EAPPROVAL;
    }
    if (make_room(view, partition, &origins) || (marks != 0 && marks != object_marks(object))) {
        return object_with_origins(object, &origins, marks, ret_object);
    }
    *ret_object = NULL;
    return QH_OK;
}
