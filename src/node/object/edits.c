/* Keeps the changed objects of one change above those of the view. */
#include "node/object/edits.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/explain.h"
#include "crypto/core/seal.h"
#include "hsm/lifecycle.h"
#include "hsm/named_return.h"
#include "node/request/node.h"
#include "node/view/view_named.h"

void edits_init(struct edits *edits, const struct request *request,
                const struct object_context *context, const struct store *store)
{
    *edits = (struct edits){.request = request, .context = *context, .store = store};
}

void edits_close(struct edits *edits)
{
    for (unsigned i = 0; i < edits->count; i++) {
        object_free(edits->list[i].object);
    }
    for (size_t i = 0; i < edits->outdated_count; i++) {
        object_free(edits->outdated[i]);
    }
    free(edits->outdated);
}

/* ---- reading ---- */

/* Returns edits->count if the object has no edit. */
static unsigned index_of(const struct edits *edits, const uint8_t id[OBJECT_ID_SIZE])
{
    unsigned at = 0;

    while (at < edits->count && memcmp(edits->list[at].id, id, OBJECT_ID_SIZE) != 0) {
        at++;
    }
    return at;
}

static const struct view_object *in_view(const struct edits *edits, const uint8_t *id)
{
    return view_object(edits->request->node->view, edits->context.partition->id, id);
}

const struct object *edits_get(const struct edits *edits, const uint8_t id[OBJECT_ID_SIZE])
{
    unsigned at = index_of(edits, id);
    const struct view_object *found = in_view(edits, id);

    if (at < edits->count) {
        return edits->list[at].object;
    }
    return found != NULL ? found->object : NULL;
}

const struct object *edits_head(const struct edits *edits, struct bytes name)
{
    const struct object *head;
    uint8_t id[OBJECT_ID_SIZE];

    named_id(edits->context.partition->id_key, name, id);
    head = edits_get(edits, id);
    return head != NULL && named_is_head(head) ? head : NULL;
}

const struct object *edits_head_of(const struct edits *edits, const struct object *part)
{
    const struct object *head =
        named_part(part) != KEY_NAME_PARTS ? edits_head(edits, named_name(part)) : NULL;

    return head != NULL && named_same_series(head, part) ? head : NULL;
}

const struct object *edits_part(const struct edits *edits, struct named_place place)
{
    const struct view_object *found =
        view_named_part(edits->request->node->view, edits->context.partition->id, place);

    for (unsigned i = 0; i < edits->count; i++) {
        if (edits->list[i].object != NULL && named_is_at(edits->list[i].object, place)) {
            return edits->list[i].object;
        }
    }
    return found != NULL && index_of(edits, found->id) == edits->count ? found->object : NULL;
}

QH_RESULT edits_open(const struct edits *edits, const struct object *object,
                     struct object **ret_object)
{
    uint8_t id[OBJECT_ID_SIZE];
    unsigned at;

    object_id(object, id);
    at = index_of(edits, id);
    if (at < edits->count && edits->list[at].sealed.size == 0) {
        return amendment_apply(&(struct amendment){.count = 0}, edits->list[at].object, ret_object);
    }
    return object_context_unseal(
        &edits->context, id,
        at < edits->count ? edits->list[at].sealed : in_view(edits, id)->sealed, true, ret_object);
}

/* ---- changing ---- */

/* Callers may still read the attributes. Locked memory is scarce, so the material goes now. */
static QH_RESULT keep_outdated(struct edits *edits, struct object *object)
{
    if (!ARRAY_GROW(edits->outdated, edits->outdated_count)) {
        return QH_ENOMEM;
    }
    edits->outdated[edits->outdated_count++] = object;
    object_drop_material(object);
    return QH_OK;
}

static QH_RESULT set(struct edits *edits, const uint8_t id[OBJECT_ID_SIZE], struct object *object,
                     struct bytes sealed)
{
    unsigned at = index_of(edits, id);
    enum qh_err err = QH_OK;

    if (at == EDITS_MAX) {
        err = explain_limit(NULL, "a change alters at most %u objects: ask for less at once",
                            EDITS_MAX);
    } else if (at < edits->count && edits->list[at].object != NULL) {
        err = keep_outdated(edits, edits->list[at].object);
    }
    if (err != QH_OK) {
        object_free(object);
        return err;
    }
    edits->list[at] = (struct edit){.object = object, .sealed = sealed};
    memcpy(edits->list[at].id, id, OBJECT_ID_SIZE);
    edits->count += at == edits->count;
    return QH_OK;
}

QH_RESULT edits_put(struct edits *edits, struct object *object, struct bytes sealed)
{
    uint8_t id[OBJECT_ID_SIZE];

    object_id(object, id);
    return set(edits, id, object, sealed);
}

QH_RESULT edits_remove(struct edits *edits, const uint8_t id[OBJECT_ID_SIZE])
{
    return set(edits, id, NULL, (struct bytes){NULL, 0});
}

static QH_RESULT make_amended(const struct edits *edits, const struct amendment *amendment,
                              struct object **ret_object)
{
    HSM_OBJECT_SCOPED struct object *opened = NULL;
    struct object *changed = NULL;
    enum qh_err err = edits_open(edits, amendment->object, &opened);

    if (err == QH_OK) {
        err = amendment_apply(amendment, opened, &changed);
    }
    /* A full key keeps its own label instead of a long one from another record. */
    if (err == QH_OK && object_bytes(changed, CKA_LABEL).size > KEY_NAME_LABEL_ROOM &&
        named_return_check_room(changed, opened) != QH_OK) {
        HSM_OBJECT_SCOPED struct object *full = changed;
        struct amendment own = {.object = full};

        changed = NULL;
        amendment_put(&own, CKA_LABEL, object_bytes(opened, CKA_LABEL));
        err = amendment_apply(&own, full, &changed);
    }
    if (err == QH_OK) {
        err = lifecycle_stamp(&changed, false, node_unix_ms(edits->request->node) / 1000u);
    }
    if (err != QH_OK) {
        object_free(changed);
        return err;
    }
    *ret_object = changed;
    return QH_OK;
}

QH_RESULT edits_amend(struct edits *edits, const struct amendment *amendment,
                      const struct object **ret_object)
{
    const struct object *result = amendment->object;
    struct object *changed = NULL;
    enum qh_err err = amendment->count > 0 ? make_amended(edits, amendment, &changed) : QH_OK;

    if (changed != NULL) {
        result = changed;
        err = edits_put(edits, changed, (struct bytes){NULL, 0});
    }
    if (err == QH_OK && ret_object != NULL) {
        *ret_object = result;
    }
    return err;
}

/* ---- writing ---- */

unsigned edits_count_new(const struct edits *edits)
{
    unsigned count = 0;

    for (unsigned i = 0; i < edits->count; i++) {
        struct record_key key = record_key_object(edits->context.partition->id, edits->list[i].id);
        struct store_record record;

        count += !store_get(edits->store, record_key_bytes(&key), &record);
    }
    return count;
}

static QH_RESULT write_edit(const struct edits *edits, const struct edit *edit,
                            struct change_list *changes)
{
    struct record_key key = record_key_object(edits->context.partition->id, edit->id);
    struct store_record record;
    uint64_t counter = 0;

    change_compare_unchanged(changes, edits->store, &key);
    if (edit->object == NULL) {
        change_delete(changes, record_key_bytes(&key));
        return QH_OK;
    }
    if (edit->sealed.size > 0) {
        change_put(changes, record_key_bytes(&key), edit->sealed);
        return QH_OK;
    }
    if (store_get(edits->store, record_key_bytes(&key), &record) &&
        seal_counter(record.value, &counter) == QH_OK) {
        counter++;
    }
    return object_context_put(&edits->context, edit->object, edit->id, counter, changes, NULL);
}

static bool changes_name(const struct edits *edits)
{
    for (unsigned i = 0; i < edits->count; i++) {
        const struct view_object *before = in_view(edits, edits->list[i].id);

        if (before != NULL && named_is_head(before->object)) {
            return true;
        }
    }
    return false;
}

static struct record_key returned_guard(const struct edits *edits)
{
    return record_key_name_guard((const uint8_t[]){0xff, edits->context.partition->id[0]});
}

/* The changes of a name take turns, because each writes the name object. A restore has no room to
 * write that of each version. It therefore conflicts with the changes of all names of its
 * partition, which still do not conflict with each other. The two records for this are above those
 * of tag_names.h. */
static void write_guards(const struct edits *edits, struct change_list *changes)
{
    uint8_t partition = edits->context.partition->id[0];
    struct record_key changed = record_key_name_guard((const uint8_t[]){0xfe, partition});
    struct record_key returned = returned_guard(edits);

    change_compare_unchanged(changes, edits->store, edits->returns_names ? &changed : &returned);
    change_put(changes, record_key_bytes(&changed), (struct bytes){NULL, 0});
    if (edits->returns_names) {
        change_put(changes, record_key_bytes(&returned), (struct bytes){NULL, 0});
    }
}

QH_RESULT edits_commit(const struct edits *edits, struct change_list *changes)
{
    enum qh_err err = QH_OK;

    for (unsigned i = 0; err == QH_OK && i < edits->count; i++) {
        err = write_edit(edits, &edits->list[i], changes);
    }
    if (edits->count > 0 && (edits->returns_names || changes_name(edits))) {
        write_guards(edits, changes);
    }
    return err;
}

static void compare_object(const struct edits *edits, const struct object *object,
                           struct change_list *changes)
{
    uint8_t id[OBJECT_ID_SIZE];
    struct record_key key;

    if (object != NULL) {
        object_id(object, id);
        key = record_key_object(edits->context.partition->id, id);
        change_compare_unchanged(changes, edits->store, &key);
    }
}

/* A restored part writes the guard, and an imported public half writes the name object. That object
 * is compared only where the half is missing, because rotations must not hold up a restriction. */
void edits_compare_version(const struct edits *edits, const struct object *part,
                           struct change_list *changes)
{
    struct record_key returned = returned_guard(edits);

    if (named_part(part) == KEY_NAME_PARTS) {
        return;
    }
    change_compare_unchanged(changes, edits->store, &returned);
    if (part->object_class == CKO_PRIVATE_KEY &&
        edits_part(edits, named_beside(part, KEY_NAME_PUBLIC)) == NULL) {
        compare_object(edits, edits_head_of(edits, part), changes);
    }
    for (enum key_name_part other = KEY_NAME_KEY; other < KEY_NAME_PARTS; other++) {
        compare_object(edits, edits_part(edits, named_beside(part, other)), changes);
    }
}
