/* Caches the objects that this process has seen. */
#include "pkcs11/table/objects.h"

#include <stdlib.h>
#include <string.h>

#include "base/os/fork.h"

/* ---- what was last read of an object ---- */

static struct objects_value *value_new(struct quadhsm_object *object, uint64_t now_ms)
{
    struct objects_value *value = calloc(1, sizeof *value);

    if (value == NULL) {
        quadhsm_object_free(object);
        return NULL;
    }
    atomic_init(&value->references, 1);
    atomic_init(&value->key, NULL);
    value->object = object;
    value->read_at_ms = now_ms;
    return value;
}

struct objects_value *objects_value_ref(struct objects_value *value)
{
    atomic_fetch_add(&value->references, 1);
    return value;
}

void objects_value_unref(struct objects_value *value)
{
    if (value == NULL || atomic_fetch_sub(&value->references, 1) > 1) {
        return;
    }
    if (atomic_load(&value->key) != NULL) {
        fork_gate_enter();
        key_free(atomic_load(&value->key));
        fork_gate_leave();
    }
    quadhsm_object_free(value->object);
    free(value);
}

/* ---- lists ---- */

static void list_append(struct objects_list *list, struct objects_entry *entry)
{
    entry->newer = NULL;
    entry->older = list->newest;
    if (list->newest != NULL) {
        list->newest->newer = entry;
    } else {
        list->oldest = entry;
    }
    list->newest = entry;
    list->count++;
}

static void list_remove(struct objects_list *list, struct objects_entry *entry)
{
    if (entry->older != NULL) {
        entry->older->newer = entry->newer;
    } else {
        list->oldest = entry->newer;
    }
    if (entry->newer != NULL) {
        entry->newer->older = entry->older;
    } else {
        list->newest = entry->older;
    }
    entry->older = NULL;
    entry->newer = NULL;
    list->count--;
}

/* ---- token objects by id ---- */

/* Ids are random, so their first bytes serve as the hash. */
static uint64_t hash_of(const uint8_t *id)
{
    uint64_t hash;

    memcpy(&hash, id, sizeof hash);
    return hash;
}

struct objects_entry *objects_find_id(struct objects *objects, uint64_t slot, const uint8_t *id)
{
    for (struct handle_item *at = handle_find(&objects->ids, hash_of(id)); at != NULL;
         at = at->next) {
        struct objects_entry *entry = (void *)((char *)at - offsetof(struct objects_entry, by_id));

        if (entry->slot == slot && !entry->has_successor &&
            memcmp(entry->id, id, sizeof entry->id) == 0) {
            return entry;
        }
    }
    return NULL;
}

/* ---- the whole ---- */

void objects_init(struct objects *objects)
{
    struct objects empty = {.handles = objects->handles};

    handle_table_init(&empty.handles, OBJECTS_HANDLES_MAX);
    *objects = empty;
}

void objects_close(struct objects *objects)
{
    struct handle_item *item;

    for (size_t i = 0; i < objects->handles.bucket_count; i++) {
        while ((item = objects->handles.buckets[i]) != NULL) {
            objects_remove(objects, (struct objects_entry *)item);
        }
    }
    handle_table_close(&objects->ids);
    handle_table_close(&objects->handles);
    objects_init(objects);
}

void objects_forget(struct objects *objects, struct objects_entry *entry)
{
    if (entry->value == NULL) {
        return;
    }
    list_remove(&objects->kept, entry);
    objects_value_unref(entry->value);
    entry->value = NULL;
}

static bool is_pending(const struct quadhsm_object *object)
{
    return attribute_flag(object, QUADHSM_CKA_PENDING, false);
}

struct objects_value *objects_renew(struct objects *objects, struct objects_entry *entry,
                                    struct quadhsm_object *object, uint64_t now_ms)
{
    struct objects_value *value = value_new(object, now_ms);

    if (value == NULL) {
        return NULL;
    }
    if (entry->session == 0) {
        if (entry->value != NULL) {
            list_remove(&objects->kept, entry);
        }
        list_append(&objects->kept, entry);
    }
    if (entry->value != NULL) {
        bool changed = entry->session != 0 || entry->value->object->revision != object->revision;

        value->is_copy = entry->value->is_copy;
        for (unsigned i = 0; i < VERDICT_KINDS; i++) {
            verdict_inherit(&value->verdicts[i], &entry->value->verdicts[i], changed);
        }
    }
    objects_value_unref(entry->value);
    value->sequence = ++objects->sequence;
    entry->value = value;
    entry->is_private = attribute_flag(object, CKA_PRIVATE, false);
    entry->was_pending = entry->was_pending || is_pending(object);
    if (objects->kept.count > OBJECTS_VALUES_MAX) {
        objects_forget(objects, objects->kept.oldest);
    }
    return value;
}

bool objects_is_newer(const struct objects_entry *entry, uint64_t sequence)
{
    return entry->value != NULL && entry->value->sequence > sequence;
}

/* Add an entry without a value to the tables. */
static QH_RESULT entry_new(struct objects *objects, uint64_t slot, uint64_t session,
                           const uint8_t *id, struct objects_entry **ret_entry)
{
    struct objects_entry *entry = calloc(1, sizeof *entry);
    enum qh_err err;

    if (entry == NULL) {
        return QH_ENOMEM;
    }
    entry->slot = slot;
    entry->session = session;
    memcpy(entry->id, id, sizeof entry->id);
    entry->by_id.handle = hash_of(id);
    err = handle_add(&objects->handles, &entry->item);
    if (err != QH_OK) {
        free(entry);
        return err;
    }
    if (session != 0) {
        list_append(&objects->session, entry);
    } else if (handle_insert(&objects->ids, &entry->by_id) != QH_OK) {
        handle_remove(&objects->handles, &entry->item);
        free(entry);
        return QH_ENOMEM;
    }
    *ret_entry = entry;
    return QH_OK;
}

QH_RESULT objects_put(struct objects *objects, uint64_t slot, uint64_t session,
                      struct quadhsm_object *object, uint64_t now_ms, uint64_t *ret_handle)
{
    struct objects_entry *entry = session == 0 ? objects_find_id(objects, slot, object->id) : NULL;
    bool known = entry != NULL;
    enum qh_err err = QH_OK;

    if (known && entry->was_pending && !is_pending(object)) {
        entry->has_successor = true;
        objects_forget(objects, entry);
        known = false;
    }
    if (!known) {
        err = entry_new(objects, slot, session, object->id, &entry);
    }
    if (err != QH_OK) {
        quadhsm_object_free(object);
        return err;
    }
    if (objects_renew(objects, entry, object, now_ms) == NULL) {
        if (!known) {
            objects_remove(objects, entry);
        }
        return QH_ENOMEM;
    }
    *ret_handle = entry->item.handle;
    return QH_OK;
}

struct objects_entry *objects_find(struct objects *objects, uint64_t slot, uint64_t handle)
{
    struct objects_entry *entry = (struct objects_entry *)handle_find(&objects->handles, handle);

    if (entry == NULL || entry->slot != slot) {
        return NULL;
    }
    if (entry->session == 0 && entry->value != NULL) {
        list_remove(&objects->kept, entry);
        list_append(&objects->kept, entry);
    }
    return entry;
}

void objects_remove(struct objects *objects, struct objects_entry *entry)
{
    if (entry->session != 0) {
        list_remove(&objects->session, entry);
    } else {
        handle_remove(&objects->ids, &entry->by_id);
        objects_forget(objects, entry);
    }
    handle_remove(&objects->handles, &entry->item);
    objects_value_unref(entry->value);
    free(entry);
}

void objects_remove_session(struct objects *objects, uint64_t session)
{
    struct objects_entry *entry = objects->session.oldest;

    while (entry != NULL) {
        struct objects_entry *newer = entry->newer;

        if (entry->session == session) {
            objects_remove(objects, entry);
        }
        entry = newer;
    }
}

static void remove_all(struct objects *objects, uint64_t slot, bool private_only)
{
    struct handle_item *item;
    struct handle_item *next;

    for (size_t i = 0; i < objects->handles.bucket_count; i++) {
        for (item = objects->handles.buckets[i]; item != NULL; item = next) {
            struct objects_entry *entry = (struct objects_entry *)item;

            next = item->next;
            if (entry->slot == slot && (entry->is_private || !private_only)) {
                objects_remove(objects, entry);
            }
        }
    }
}

void objects_remove_private(struct objects *objects, uint64_t slot)
{
    remove_all(objects, slot, true);
}

void objects_remove_token(struct objects *objects, uint64_t slot)
{
    remove_all(objects, slot, false);
}
