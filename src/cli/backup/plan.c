/* Chooses records of a backup. */
#include "cli/backup/plan.h"

#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "cli/object/trash.h"

#define NAMED_MAX 64u /* halves and certificates with the given name whose companions are found */

struct search;
typedef bool (*search_wants)(struct search *search, const struct object *object, const uint8_t *id);

struct search {
    struct backup_plan *plan;
    const struct restored *backup;
    const struct directory_partition *partition;
    struct bytes label, id;
    search_wants wants;
    struct object *named[NAMED_MAX];
    unsigned named_count;
    struct secret *room;
    enum qh_err err;
};

/* ---- which objects ---- */

static struct bytes value_of(const struct object *object, CK_ATTRIBUTE_TYPE type)
{
    const struct attribute *attribute = object_attribute(object, type);

    return attribute != NULL ? attribute->value : (struct bytes){NULL, 0};
}

static bool is_same(struct bytes one, struct bytes other)
{
    return one.size > 0 && bytes_compare(one, other) == 0;
}

static bool is_any(struct search *search, const struct object *object, const uint8_t *id)
{
    (void)search;
    (void)object;
    (void)id;
    return true;
}

static bool is_named(struct search *search, const struct object *object, const uint8_t *id)
{
    return is_same(search->label, value_of(object, CKA_LABEL)) ||
           is_same(search->label, value_of(object, CKA_QUADHSM_NAME)) ||
           is_same(search->id, value_of(object, CKA_ID)) ||
           is_same(search->id, (struct bytes){id, OBJECT_ID_SIZE});
}

/* A second private or public key with the same CKA_ID is another key. */
static bool is_companion(struct search *search, const struct object *object, const uint8_t *id)
{
    struct backup_plan *plan = search->plan;
    bool related = false;

    if (is_named(search, object, id) || !trash_is_of_pair(object->object_class)) {
        return false;
    }
    for (unsigned i = 0; i < search->named_count; i++) {
        const struct object *named = search->named[i];

        if (is_same(value_of(named, CKA_ID), value_of(object, CKA_ID))) {
            if (named->object_class == object->object_class &&
                object->object_class != CKO_CERTIFICATE) {
                return false;
            }
            related = true;
        }
    }
    if (related && plan->companion_count == BACKUP_PLAN_COMPANIONS_MAX) {
        search->err = explain_limit(
            NULL, "more than %u objects have this key's id, which is the limit: name it by its id",
            BACKUP_PLAN_COMPANIONS_MAX);
    } else if (related) {
        memcpy(plan->companions[plan->companion_count++], id, OBJECT_ID_SIZE);
    }
    return related;
}

/* ---- scanning ---- */

static bool visit_object(void *data, const struct store_record *record)
{
    struct search *search = data;
    struct backup_plan *plan = search->plan;
    struct object *object = NULL;
    const uint8_t *partition, *id;
    enum qh_err err = QH_ECORRUPT;

    if (record_key_is_object(record->key, &partition, &id)) {
        err = object_open_in(search->partition->key, search->backup->head.cluster, partition, id,
                             record->value, false, search->room, &object);
    }
    if (err == QH_ENOMEM || err == QH_ESYSTEM) {
        search->err = err;
    } else if (err != QH_OK) {
        plan->damaged_count++;
    } else if (search->wants(search, object, id)) {
        plan->objects[plan->object_count++] = *record;
        if (search->wants == is_named && trash_is_of_pair(object->object_class) &&
            search->named_count < NAMED_MAX) {
            search->named[search->named_count++] = object;
            object = NULL;
        }
    }
    object_free(object);
    return search->err == QH_OK;
}

static void scan_objects(struct search *search, search_wants wants)
{
    struct record_key prefix = record_prefix_objects(search->partition->id);

    search->wants = wants;
    search->plan->damaged_count = 0;
    if (search->err == QH_OK) {
        store_scan(search->backup->store, record_key_bytes(&prefix), (struct bytes){NULL, 0},
                   visit_object, search);
    }
}

static bool visit_destroyed(void *data, const struct store_record *record)
{
    struct search *search = data;
    struct record_trash trash;

    search->plan->destroyed_count +=
        record_key_is_trash(record->key, &trash) &&
        memcmp(trash.partition, search->partition->id, PARTITION_ID_SIZE) == 0;
    return true;
}

static void search_begin(struct search *search)
{
    const struct store *store = search->backup->store;
    struct record_key objects = record_prefix_objects(search->partition->id);
    struct record_key destroyed = record_prefix("k");
    struct backup_plan *plan = search->plan;

    store_scan(store, record_key_bytes(&destroyed), (struct bytes){NULL, 0}, visit_destroyed,
               search);
    plan->objects =
        calloc(store_count_prefix(store, record_key_bytes(&objects)) + 1, sizeof *plan->objects);
    search->err =
        plan->objects != NULL ? secret_new(STORE_VALUE_SIZE_MAX, &search->room) : QH_ENOMEM;
}

static QH_RESULT search_end(struct search *search)
{
    for (unsigned i = 0; i < search->named_count; i++) {
        object_free(search->named[i]);
    }
    secret_free(search->room);
    return search->err;
}

/* ---- plans ---- */

QH_RESULT backup_plan_partition(struct backup_plan *plan, const struct restored *backup,
                                const struct directory_partition *partition)
{
    const struct directory *directory = backup->directory;
    struct search search = {.plan = plan, .backup = backup, .partition = partition};
    struct record_key key = record_key_partition(partition->id);

    (void)store_get(backup->store, record_key_bytes(&key), &plan->partition);
    plan->users = calloc(directory->user_count + 1u, sizeof *plan->users);
    if (plan->users == NULL) {
        return QH_ENOMEM;
    }
    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];

        key = record_key_user(user->id);
        if (memcmp(user->partition, partition->id, PARTITION_ID_SIZE) == 0 &&
            store_get(backup->store, record_key_bytes(&key), &plan->users[plan->user_count])) {
            plan->user_count++;
        }
    }
    search_begin(&search);
    scan_objects(&search, is_any);
    return search_end(&search);
}

QH_RESULT backup_plan_key(struct backup_plan *plan, const struct restored *backup,
                          const struct directory_partition *partition, struct bytes label,
                          struct bytes id)
{
    struct search search = {
        .plan = plan, .backup = backup, .partition = partition, .label = label, .id = id};

    search_begin(&search);
    scan_objects(&search, is_named);
    if (search.named_count > 0) {
        scan_objects(&search, is_companion);
    }
    return search_end(&search);
}

void backup_plan_close(struct backup_plan *plan)
{
    free(plan->users);
    free(plan->objects);
}
