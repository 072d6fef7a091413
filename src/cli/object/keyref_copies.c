/* Finds the records of one key in a set, and puts the set in order. See keyref.h. */
#include <string.h>

#include "cli/core/cli.h"
#include "cli/object/keyref.h"

/* An application may have changed CKA_ID between two records. */
static bool is_same_key(const struct keyref_object *object, const struct keyref_object *other)
{
    return keyref_same_id(object, other) && !keyref_are_twins(object, other) &&
           (keyref_is_copy(object, other) ||
            (object->created_unix_s > 0 && object->created_unix_s == other->created_unix_s &&
             memcmp(object->series, other->series, KEY_NAME_SERIES_SIZE) == 0));
}

const struct keyref_object *keyref_live_copy(const struct keyref_set *set,
                                             const struct keyref_object *object)
{
    for (size_t i = 0; object->until_unix_s > 0 && i < set->count; i++) {
        if (set->list[i].until_unix_s == 0 && is_same_key(object, &set->list[i])) {
            return &set->list[i];
        }
    }
    return NULL;
}

void keyref_mark_copies(struct keyref_set *set)
{
    for (size_t i = 0; i < set->count; i++) {
        for (size_t k = 0; set->list[i].mark >= KEYREF_PART && k < set->count; k++) {
            if (set->list[k].mark < KEYREF_PART && is_same_key(&set->list[i], &set->list[k])) {
                set->list[k].mark = KEYREF_PART;
            }
        }
    }
}

static int compare_numbers(uint64_t left, uint64_t right)
{
    return (left > right) - (left < right);
}

/* A live object comes first, because its 0 wraps around. The period may have changed between two
 * destructions, so the end of it tells their order only at an older node. */
static int compare_ends(const struct keyref_object *a, const struct keyref_object *b)
{
    int order = compare_numbers(b->destroyed_revision - 1, a->destroyed_revision - 1);

    return order != 0 ? order : compare_numbers(b->until_unix_s - 1, a->until_unix_s - 1);
}

static int compare_copies(const void *left, const void *right)
{
    const struct keyref_object *a = left, *b = right;
    int order = memcmp(a->id, b->id, OBJECT_ID_SIZE);

    return order != 0 ? order : compare_ends(a, b);
}

static int compare_for_restore(const void *left, const void *right)
{
    const struct keyref_object *a = left, *b = right;
    int order = keyref_is_head(b) - keyref_is_head(a);

    order = order != 0 ? order : bytes_compare(a->name, b->name);
    if (order == 0 && !keyref_is_head(a)) {
        order = compare_numbers(b->version, a->version);
        order = order != 0 ? order : compare_numbers(a->part, b->part);
    }
    order = order != 0 ? order : compare_ends(a, b);
    return order != 0 ? order : memcmp(a->id, b->id, OBJECT_ID_SIZE);
}

void keyref_sort(struct keyref_set *set)
{
    cli_sort(set->list, set->count, sizeof *set->list, compare_for_restore);
}

void keyref_drop_copies(struct keyref_set *set, bool by_id)
{
    cli_sort(set->list, set->count, sizeof *set->list, compare_copies);
    for (size_t i = 1; i < set->count; i++) {
        struct keyref_object *object = &set->list[i];

        for (size_t k = i; k-- > 0 && keyref_same_id(object, &set->list[k]);) {
            if (set->list[k].mark != KEYREF_UNRELATED &&
                (by_id || keyref_is_copy(object, &set->list[k]))) {
                object->mark = KEYREF_UNRELATED;
            }
        }
    }
    keyref_sort(set);
}
