/* Compares the records that the earlier work of a handler rests on. See sources.h. */
#include "node/change/sources.h"

#include <string.h>

#include "hsm/gate/tombstone.h"
#include "node/request/node.h"
#include "node/request/used_keys.h"
#include "node/view/view_named.h"

struct comparison {
    const struct view *view;
    const struct directory_partition *partition;
    const struct store *store;
    struct change_list *list;
    uint64_t revision;
    bool changed;
};

const uint8_t *sources_id(const Quadhsm__ObjectRef *ref)
{
    return ref != NULL && ref->id.len == OBJECT_ID_SIZE ? ref->id.data : NULL;
}

/* Returns false if there is no such record. */
static bool compare_record(struct comparison *comparison, struct record_key key)
{
    struct store_record record;
    bool exists = store_get(comparison->store, record_key_bytes(&key), &record);

    if (exists && record.mod_revision > comparison->revision) {
        comparison->changed = true;
    }
    change_compare_unchanged(comparison->list, comparison->store, &key);
    return exists;
}

/* The parts of a version share their state, so a change of another part also writes this one. */
static bool compare_object(struct comparison *comparison, const uint8_t id[OBJECT_ID_SIZE])
{
    const struct directory_partition *partition = comparison->partition;
    const struct view *view = comparison->view;
    const struct view_object *found = view_object(view, partition->id, id);
    const struct view_object *head =
        found != NULL ? view_named_head_of(view, partition, found->object) : NULL;

    if (head != NULL) {
        (void)compare_record(comparison, record_key_object(partition->id, head->id));
    } else if (found == NULL) {
        (void)compare_record(comparison, tombstone_key(partition->id, id));
    }
    return compare_record(comparison, record_key_object(partition->id, id));
}

static bool is_same(const uint8_t *id, const uint8_t other[OBJECT_ID_SIZE])
{
    return id != NULL && memcmp(id, other, OBJECT_ID_SIZE) == 0;
}

bool sources_compare(const struct sources *sources, const struct request *request,
                     const struct store *store, struct change_list *list)
{
    const struct used_keys *keys = request->used_keys;
    struct comparison comparison = {
        .view = request->node->view, .store = store, .list = list, .revision = sources->revision};

    if (sources->revision == 0) {
        return true;
    }
    comparison.partition =
        directory_partition(view_directory(comparison.view), request->message->partition.data);
    if (comparison.partition == NULL) {
        return false;
    }
    (void)compare_record(&comparison, record_key_partition(comparison.partition->id));
    (void)compare_record(&comparison, record_key_settings()); /* has the approval policy */
    for (size_t i = 0; i < sizeof sources->ids / sizeof sources->ids[0]; i++) {
        if (sources->ids[i] != NULL && !compare_object(&comparison, sources->ids[i])) {
            return false;
        }
    }
    /* An origin need not exist, because its copies outlive it. */
    for (unsigned i = 0; keys != NULL && i < keys->count; i++) {
        const uint8_t *id = keys->list[i].object;

        if (!is_same(sources->ids[0], id) && !is_same(sources->ids[1], id)) {
            (void)compare_object(&comparison, id);
        }
    }
    return !comparison.changed;
}
