/* Chooses records of a backup. */
#include "cli/backup/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/text.h"
#include "cli/object/find.h"
#include "hsm/object_origin.h"

/* ---- walking ---- */

struct walk {
    const struct restored *backup;
    const struct directory_partition *partition;
    backup_plan_visit visit;
    void *data;
    unsigned origin_count; /* of the object that is being visited */
    uint64_t damaged_count;
    enum qh_err err;
};

/* Give the object the form that the client library gives it, which the other commands know. */
static QH_RESULT visit_opened(struct walk *walk, const struct store_record *record,
                              const uint8_t *id, const struct object *from)
{
    MEMORY_SCOPED struct quadhsm_attribute *attributes =
        calloc(from->attribute_count + 1u, sizeof *attributes);
    struct quadhsm_object object = {.attributes = attributes,
                                    .attribute_count = from->attribute_count};
    struct origins origins;

    if (attributes == NULL) {
        return QH_ENOMEM;
    }
    memcpy(object.id, id, sizeof object.id);
    for (unsigned i = 0; i < from->attribute_count; i++) {
        attributes[i] = quadhsm_bytes(from->attributes[i].type, from->attributes[i].value.base,
                                      from->attributes[i].value.size);
    }
    if (from->exposed) {
        attributes[object.attribute_count++] = quadhsm_flag(CKA_QUADHSM_EXPOSED, true);
    }
    object_origins(from, &origins);
    walk->origin_count = origins.count;
    return walk->visit(walk->data, record, &object);
}

static bool visit_record(void *data, const struct store_record *record)
{
    struct walk *walk = data;
    HSM_OBJECT_SCOPED struct object *object = NULL;
    const uint8_t *partition, *id;
    enum qh_err err = QH_ECORRUPT;

    if (record_key_is_object(record->key, &partition, &id)) {
        err = object_open(walk->partition->seal_key, walk->backup->head.cluster, partition, id,
                          record->value, false, &object);
    }
    if (err == QH_OK) {
        walk->err = visit_opened(walk, record, id, object);
    } else if (err == QH_ENOMEM || err == QH_ESYSTEM) {
        walk->err = err;
    } else {
        walk->damaged_count++;
    }
    return walk->err == QH_OK;
}

QH_RESULT backup_plan_walk(const struct restored *backup,
                           const struct directory_partition *partition, backup_plan_visit visit,
                           void *data, uint64_t *ret_damaged_count)
{
    struct walk walk = {.backup = backup, .partition = partition, .visit = visit, .data = data};

    record_scan(backup->store, record_prefix_objects(partition->id), visit_record, &walk);
    *ret_damaged_count = walk.damaged_count;
    return walk.err;
}

/* ---- searching ---- */

struct search {
    struct backup_plan *plan;
    const struct directory_partition *partition;
    bool whole;            /* all objects are chosen */
    struct keyref_set set; /* The sources are elements of plan->objects. */
    struct walk walk;
    uint8_t *origin_counts; /* for each element of plan->objects */
};

static void search_close(struct search *search)
{
    keyref_close(&search->set);
    free(search->origin_counts);
}

/* The order matters only within names, so a whole partition needs no other descriptions. */
static QH_RESULT note_object(void *data, const struct store_record *record,
                             struct quadhsm_object *object)
{
    struct search *search = data;
    struct keyref_object described;

    keyfind_describe(object, &described);
    search->origin_counts[search->plan->object_count] = (uint8_t)search->walk.origin_count;
    described.source = &search->plan->objects[search->plan->object_count++];
    described.mark = KEYREF_NAMED;
    *(struct store_record *)described.source = *record;
    return search->whole && described.name.size == 0 ? QH_OK : keyref_add(&search->set, &described);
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

static QH_RESULT search_all(struct search *search, const struct restored *backup)
{
    const struct record_key objects = record_prefix_objects(search->partition->id);
    const size_t room = record_count(backup->store, objects) + 1;
    struct backup_plan *plan = search->plan;

    record_scan(backup->store, record_prefix("k"), visit_destroyed, search);
    plan->objects = calloc(room, sizeof *plan->objects);
    search->origin_counts = calloc(room, sizeof *search->origin_counts);
    if (plan->objects == NULL || search->origin_counts == NULL) {
        return QH_ENOMEM;
    }
    search->walk = (struct walk){
        .backup = backup, .partition = search->partition, .visit = note_object, .data = search};
    record_scan(backup->store, objects, visit_record, &search->walk);
    plan->damaged_count = search->walk.damaged_count;
    return search->walk.err;
}

/* Put the marked objects first, in the order of keyref_sort(). Those without a description follow.
 * A copy comes after its origins, because they decide whether the node calls it usable. */
static QH_RESULT order_objects(struct search *search)
{
    struct backup_plan *plan = search->plan;
    struct store_record *ordered = calloc(plan->object_count + 1, sizeof *ordered);
    size_t count = 0;

    if (ordered == NULL) {
        return QH_ENOMEM;
    }
    keyref_sort(&search->set);
    for (size_t i = 0; i < search->set.count; i++) {
        struct store_record *record = search->set.list[i].source;

        if (search->set.list[i].mark != KEYREF_UNRELATED) {
            ordered[count++] = *record;
        }
        record->key.size = 0;
    }
    for (unsigned origin_count = 0; origin_count <= ORIGINS_MAX; origin_count++) {
        for (size_t i = 0; i < plan->object_count; i++) {
            if (plan->objects[i].key.size > 0 && search->origin_counts[i] == origin_count) {
                ordered[count++] = plan->objects[i];
            }
        }
    }
    free(plan->objects);
    plan->objects = ordered;
    plan->object_count = count;
    return QH_OK;
}

/* ---- plans ---- */

QH_RESULT backup_plan_partition(struct backup_plan *plan, const struct restored *backup,
                                const struct directory_partition *partition)
{
    const struct directory *directory = backup->directory;
    struct search search = {.plan = plan, .partition = partition, .whole = true};
    struct record_key key = record_key_partition(partition->id);
    enum qh_err err;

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
    err = search_all(&search, backup);
    err = err == QH_OK ? order_objects(&search) : err;
    search_close(&search);
    return err;
}

/* A version comes back into its name, which the cluster may lack. */
static void mark_heads(struct keyref_set *set)
{
    for (size_t i = 0; i < set->count; i++) {
        const struct keyref_object *key = &set->list[i];
        bool lacks_head = key->name.size > 0 && key->hits != 0 &&
                          (key->hits & KEYREF_BY_SERIES) == 0 && key->mark != KEYREF_UNRELATED;

        for (size_t k = 0; lacks_head && k < set->count; k++) {
            if (keyref_is_head(&set->list[k]) && set->list[k].mark == KEYREF_UNRELATED &&
                bytes_compare(set->list[k].name, key->name) == 0 &&
                memcmp(set->list[k].series, key->series, sizeof key->series) == 0) {
                set->list[k].mark = KEYREF_COMPANION;
            }
        }
    }
}

/* A node passes only the objects that a request names, because officers approve these names. */
static QH_RESULT note_companions(struct backup_plan *plan, const struct keyref_set *set,
                                 const char *text)
{
    const struct keyref_object *member = set->kind == KEYREF_NAME ? keyref_member(set) : NULL;
    struct bytes label = {(const uint8_t *)text, strlen(text)};

    if (member != NULL && bytes_compare(member->name, label) != 0) {
        label = member->name;
        (void)snprintf(plan->label, sizeof plan->label, "%.*s", (int)label.size,
                       (const char *)label.base);
    }
    for (size_t i = 0; i < set->count; i++) {
        const struct keyref_object *object = &set->list[i];

        if (object->mark == KEYREF_UNRELATED ||
            (object->hits & (KEYREF_BY_KEY_ID | KEYREF_BY_OBJECT)) != 0 ||
            bytes_compare(object->label, label) == 0 || bytes_compare(object->name, label) == 0) {
            continue;
        }
        if (plan->companion_count == BACKUP_PLAN_COMPANIONS_MAX) {
            return explain_limit(NULL,
                                 "more than %u objects have this key's id, which is the limit: "
                                 "name it by the label or the CKA_ID that they share",
                                 BACKUP_PLAN_COMPANIONS_MAX);
        }
        memcpy(plan->companions[plan->companion_count++], object->id, OBJECT_ID_SIZE);
    }
    return QH_OK;
}

/* Labels, names and ids repeat in other folders, which an approval must not cover. */
static QH_RESULT note_folders(struct backup_plan *plan, const struct keyref_set *set)
{
    for (size_t i = 0; i < set->count; i++) {
        const struct bytes folder = set->list[i].folder;
        size_t at = 0;

        while (at < plan->folder_count && !text_equals(folder, plan->folders[at])) {
            at++;
        }
        if (set->list[i].mark == KEYREF_UNRELATED || at < plan->folder_count) {
            continue;
        }
        if (at == KEPT_FOLDERS_MAX) {
            return explain_limit(NULL,
                                 "the objects are in more than %u folders, which is the limit: "
                                 "name the key by its object id",
                                 KEPT_FOLDERS_MAX);
        }
        if (folder.size > 0) {
            (void)snprintf(plan->folders[at], sizeof plan->folders[at], "%.*s", (int)folder.size,
                           (const char *)folder.base);
        }
        plan->folder_count++;
    }
    return QH_OK;
}

QH_RESULT backup_plan_key(struct backup_plan *plan, const struct restored *backup,
                          const struct directory_partition *partition, const char *text)
{
    struct search search = {.plan = plan, .partition = partition};
    enum qh_err err = search_all(&search, backup);

    if (err == QH_OK) {
        keyref_resolve(&search.set, text);
        mark_heads(&search.set);
        plan->has_name = search.set.kind >= KEYREF_VERSION;
        (void)keyref_explain_folder(&search.set, text, NULL, plan->folder_advice);
        err = note_companions(plan, &search.set, text);
    }
    if (err == QH_OK) {
        err = note_folders(plan, &search.set);
    }
    err = err == QH_OK ? order_objects(&search) : err;
    search_close(&search);
    return err;
}

void backup_plan_close(struct backup_plan *plan)
{
    free(plan->users);
    free(plan->objects);
}
