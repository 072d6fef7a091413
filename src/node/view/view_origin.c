/* Looks up the origins of an object, and collects their marks. */
#include "node/view/view_origin.h"

#include <string.h>

#include "node/view/view_named.h"
#include "node/view/view_private.h"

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

const struct tombstone *view_origin_tombstone(const struct view *view,
                                              const uint8_t partition[PARTITION_ID_SIZE],
                                              const uint8_t id[OBJECT_ID_SIZE])
{
    const struct view_index *index = view_index_for(view, partition);

    return index != NULL ? view_lineage_tombstone(view_index_lineage(index), partition, id) : NULL;
}

bool view_origin_has_copies(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                            const uint8_t id[OBJECT_ID_SIZE])
{
    const struct view_index *index = view_index_for(view, partition);

    return index != NULL && view_lineage_has_copies(view_index_lineage(index), partition, id);
}

static bool descends_from(const struct object *object, const uint8_t id[OBJECT_ID_SIZE])
{
    struct origins origins;

    object_origins(object, &origins);
    for (unsigned i = 0; i < origins.count; i++) {
        if (memcmp(origins.list[i].id, id, OBJECT_ID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

/* A stored copy is a key of its own, and its session copies share its fate. Returns the nearest
 * stored key between @copy and its origin @id, which may be @copy itself, or NULL. */
static const struct object *find_heir(const struct view *view, const uint8_t *partition,
                                      const struct object *copy, const uint8_t *id)
{
    struct origins origins;

    if (copy->token) {
        return copy;
    }
    object_origins(copy, &origins);
    for (unsigned i = 0; i < origins.count; i++) {
        const struct view_object *found = view_object(view, partition, origins.list[i].id);

        if (found != NULL && descends_from(found->object, id)) {
            return found->object;
        }
    }
    return NULL;
}

struct tombstone view_origin_remains(const struct view *view,
                                     const uint8_t partition[PARTITION_ID_SIZE],
                                     const struct object *copy, const uint8_t id[OBJECT_ID_SIZE])
{
    const struct tombstone *found = view_origin_tombstone(view, partition, id);
    const struct object *heir = find_heir(view, partition, copy, id);
    struct tombstone remains = {0};

    if (found != NULL) {
        remains = *found;
    } else if (view_origin_tombstone(view, partition, tombstone_pruned_id) != NULL) {
        remains.flags = TOMBSTONE_ENDS_SESSIONS;
    }
    if (heir != NULL) {
        remains.flags &= ~(unsigned)TOMBSTONE_ENDS_SESSIONS;
        tombstone_apply_waiver(&remains, heir);
    }
    return remains;
}

QH_RESULT view_origin_may(const struct view *view, const struct directory_partition *partition,
                          const struct object *key, enum object_use use, bool was_newest,
                          uint64_t now_unix_s, const char **ret_why)
{
    enum qh_err err = view_named_may(view, partition, key, use, was_newest, now_unix_s, ret_why);
    struct origins origins;

    object_origins(key, &origins);
    for (unsigned i = 0; err == QH_OK && i < origins.count; i++) {
        const struct view_object *found = view_object(view, partition->id, origins.list[i].id);

        if (found != NULL) {
            err = view_named_may(view, partition, found->object, use, false, now_unix_s, ret_why);
        } else {
            struct tombstone remains =
                view_origin_remains(view, partition->id, key, origins.list[i].id);

            err = tombstone_may(&remains, use, now_unix_s, ret_why);
        }
    }
    return err;
}

static unsigned marks_of_destroyed(const struct view *view, const uint8_t *partition,
                                   const uint8_t *id)
{
    const struct tombstone *tombstone = view_origin_tombstone(view, partition, id);
    unsigned marks = tombstone != NULL ? tombstone->marks : 0;

    if (view_origin_was_marked(view, partition, id)) {
        marks |= OBJECT_MARK_APPROVAL | OBJECT_MARK_UNEXTRACTABLE;
    }
    return marks;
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
        } else {
            marks |= marks_of_destroyed(view, partition, origins.list[i].id);
        }
    }
    return marks;
}

/* The own state of a session object does not count, because its holder can change it. */
static bool may_forget(const struct view *view, const uint8_t *partition,
                       const struct object *object, const struct origin *origin)
{
    struct tombstone remains, own = {0};

    if (origin->is_root || view_object(view, partition, origin->id) != NULL) {
        return false;
    }
    if (object->token) {
        tombstone_add(&own, object, NULL);
    }
    remains = view_origin_remains(view, partition, object, origin->id);
    return !tombstone_exceeds(&remains, &own);
}

/* Returns true if the list was full and has lost an entry. */
static bool make_room(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                      const struct object *object, struct origins *origins)
{
    for (unsigned i = 0; origins->count == ORIGINS_MAX && i < origins->count; i++) {
        struct origin *origin = &origins->list[i];

        if (may_forget(view, partition, object, origin)) {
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
    if (make_room(view, partition, object, &origins) ||
        (marks != 0 && marks != object_marks(object))) {
        return object_with_origins(object, &origins, marks, ret_object);
    }
    *ret_object = NULL;
    return QH_OK;
}
