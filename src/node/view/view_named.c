/* Looks up names and versions. */
#include "node/view/view_named.h"

#include <inttypes.h>

#include "base/assert.h"
#include "base/explain.h"
#include "hsm/lifecycle.h"

const struct view_object *view_named_head(const struct view *view,
                                          const struct directory_partition *partition,
                                          struct bytes name)
{
    const struct view_object *found;
    uint8_t id[OBJECT_ID_SIZE];

    named_id(partition->id_key, name, id);
    found = view_object(view, partition->id, id);
    return found != NULL && named_is_head(found->object) ? found : NULL;
}

struct search {
    const struct view *view;
    const uint8_t *partition;
    struct named_place place;
    const struct view_object *found;
};

/* An older node can restore a second key to a place. All nodes then choose the first one. */
static enum qh_err consider(void *data, const uint8_t id[OBJECT_ID_SIZE])
{
    struct search *search = data;
    const struct view_object *found = view_object(search->view, search->partition, id);

    if (found != NULL && named_is_at(found->object, search->place) &&
        (search->found == NULL || found->create_revision < search->found->create_revision)) {
        search->found = found;
    }
    return QH_OK;
}

const struct view_object *view_named_part(const struct view *view,
                                          const uint8_t partition[PARTITION_ID_SIZE],
                                          struct named_place place)
{
    struct search search = {view, partition, place, NULL};
    uint8_t room[NAMED_PLACE_ROOM];

    QH_ASSERT(view_name_holders(view, partition, named_place_bytes(place, room), consider,
                                &search) == QH_OK);
    return search.found;
}

const struct view_object *view_named_key_of(const struct view *view,
                                            const uint8_t partition[PARTITION_ID_SIZE],
                                            const struct object *object)
{
    enum key_name_part part = named_part(object);

    return part == KEY_NAME_PUBLIC || part == KEY_NAME_HMAC
               ? view_named_part(view, partition, named_beside(object, KEY_NAME_KEY))
               : NULL;
}

const struct view_object *view_named_last(const struct view *view,
                                          const struct directory_partition *partition,
                                          const struct object *head)
{
    const struct view_object *found = NULL;

    for (uint64_t version = named_version(head); found == NULL && version > 0; version--) {
        found =
            view_named_part(view, partition->id, (struct named_place){head, version, KEY_NAME_KEY});
    }
    return found;
}

const struct view_object *view_named_pending(const struct view *view,
                                             const struct directory_partition *partition,
                                             const struct object *head)
{
    for (uint64_t version = named_highest(head); version > named_version(head); version--) {
        const struct view_object *found =
            view_named_part(view, partition->id, (struct named_place){head, version, KEY_NAME_KEY});

        if (found != NULL && named_is_pending(head, found->object) &&
            lifecycle_state(found->object) < LIFECYCLE_DEACTIVATED) {
            return found;
        }
    }
    return NULL;
}

const struct view_object *view_named_head_of(const struct view *view,
                                             const struct directory_partition *partition,
                                             const struct object *key)
{
    struct bytes name = named_name(key);
    const struct view_object *head = name.size > 0 ? view_named_head(view, partition, name) : NULL;

    return head != NULL && named_same_series(head->object, key) ? head : NULL;
}

static QH_RESULT judge_state(const struct object *key, bool has_name, enum object_use use,
                             uint64_t now_unix_s, const char **ret_why)
{
    if (has_name && object_flag(key, CKA_QUADHSM_DISABLED)) {
        char name[NAMED_FULL_NAME_ROOM];

        *ret_why = explain_text("this version is disabled: run quadhsm key enable %s:v%" PRIu64,
                                named_full_name(key, name), named_version(key));
        return QH_EKEYUSE;
    }
    return lifecycle_may(key, use, now_unix_s, ret_why);
}

QH_RESULT view_named_may(const struct view *view, const struct directory_partition *partition,
                         const struct object *key, enum object_use use, bool was_newest,
                         uint64_t now_unix_s, const char **ret_why)
{
    const struct view_object *head = view_named_head_of(view, partition, key);
    const struct view_object *owner = view_named_key_of(view, partition->id, key);
    enum qh_err err = head != NULL ? named_may(head->object, key, use, was_newest, ret_why) : QH_OK;

    if (err == QH_OK && owner != NULL) {
        err = judge_state(owner->object, head != NULL, use, now_unix_s, ret_why);
    }
    return err == QH_OK ? judge_state(key, head != NULL, use, now_unix_s, ret_why) : err;
}
