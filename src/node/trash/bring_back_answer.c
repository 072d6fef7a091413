/* Describes the objects that have come back, and writes their change. See bring_back.h. */
#include <string.h>

#include "base/explain.h"
#include "base/number.h"
#include "base/tags.h"
#include "hsm/lifecycle.h"
#include "node/admin/admin.h"
#include "node/change/room.h"
#include "node/login/role_record.h"
#include "node/object/labels.h"
#include "node/object/to_trash.h"
#include "node/request/node.h"
#include "node/trash/bring_back.h"
#include "node/view/view_origin.h"
#include "wire/frame.h"

static bool allows_itself(const struct bring_back *back, const struct object *key,
                          enum object_use use, uint64_t now_unix_s)
{
    const struct object *head = edits_head_of(&back->edits, key);
    const char *why = NULL;

    return (head == NULL || named_may(head, key, use, false, &why) == QH_OK) &&
           lifecycle_may(key, use, now_unix_s, &why) == QH_OK;
}

/* This is view_origin_may() for the state after the change, which may bring origins back. */
static bool allows(const struct bring_back *back, const struct object *key, enum object_use use)
{
    const struct node *node = back->edits.request->node;
    const uint64_t now_unix_s = node_unix_ms(node) / 1000u;
    bool allowed = allows_itself(back, key, use, now_unix_s);
    struct origins origins;
    const char *why = NULL;

    object_origins(key, &origins);
    for (unsigned i = 0; allowed && i < origins.count; i++) {
        const struct object *origin = edits_get(&back->edits, origins.list[i].id);

        if (origin != NULL) {
            allowed = allows_itself(back, origin, use, now_unix_s);
        } else {
            struct tombstone remains = view_origin_remains(
                node->view, back->edits.context.partition->id, key, origins.list[i].id);

            allowed = tombstone_may(&remains, use, now_unix_s, &why) == QH_OK;
        }
    }
    return allowed;
}

static QH_RESULT describe(const struct bring_back *back, const struct object *object,
                          Quadhsm__KeptInfo *info)
{
    const struct object *head =
        named_is_head(object) ? object : edits_head_of(&back->edits, object);

    if (head != NULL && edits_part(&back->edits, (struct named_place){head, named_version(head),
                                                                      KEY_NAME_KEY}) == NULL) {
        info->missing_newest = (uint32_t)named_version(head);
    }
    if (object->key_type != CK_UNAVAILABLE_INFORMATION) {
        info->usable = allows(back, object, OBJECT_SIGN)      ? QUADHSM__USABLE__USABLE_FULLY
                       : allows(back, object, OBJECT_DECRYPT) ? QUADHSM__USABLE__USABLE_OPENS
                                                              : QUADHSM__USABLE__USABLE_NOT;
    }
    return admin_item_describe(info, object);
}

struct holders {
    const struct bring_back *back;
    const uint8_t *own_id;
    struct bytes name;
};

static enum qh_err refuse_other(void *data, const uint8_t id[OBJECT_ID_SIZE])
{
    const struct holders *holders = data;

    return memcmp(id, holders->own_id, OBJECT_ID_SIZE) != 0 &&
                   tags_have_name(lifecycle_tags(edits_get(&holders->back->edits, id)),
                                  holders->name)
               ? QH_EEXIST
               : QH_OK;
}

/* A key keeps its tags Name (object/tag_names.h). Errors: QH_EEXIST, with the first shared one. */
static QH_RESULT find_shared_name(const struct bring_back *back, const uint8_t id[OBJECT_ID_SIZE],
                                  struct bytes *ret_name)
{
    struct bytes tags = lifecycle_tags(edits_get(&back->edits, id));
    struct holders holders = {.back = back, .own_id = id};
    struct bytes_reader reader;
    enum qh_err err = QH_OK;

    bytes_reader_init(&reader, tags.base, tags.size);
    while (err == QH_OK && tags_read_name(&reader, &holders.name)) {
        err = view_name_holders(back->edits.request->node->view, back->edits.context.partition->id,
                                holders.name, refuse_other, &holders);
    }
    *ret_name = holders.name;
    return err;
}

struct rivals {
    const struct edits *edits;
    const struct object *key;
};

/* Keys without a name often share a label. Beside a version, one of the two hides the other. */
static enum qh_err refuse_rival(void *data, const struct view_object *found)
{
    const struct rivals *rivals = data;
    const struct object *key = rivals->key, *other = edits_get(rivals->edits, found->id);

    return other != key && named_name(key).size + named_name(other).size > 0 &&
                   bytes_compare(object_bytes(other, CKA_LABEL), object_bytes(key, CKA_LABEL)) == 0
               ? QH_EEXIST
               : QH_OK;
}

/* Errors: QH_EEXIST, QH_ENOMEM. */
static QH_RESULT find_shared_label(const struct bring_back *back, const uint8_t id[OBJECT_ID_SIZE],
                                   struct bytes *ret_label)
{
    const struct object_context *context = &back->edits.context;
    struct rivals rivals = {&back->edits, edits_get(&back->edits, id)};
    enum qh_err err;

    *ret_label = object_bytes(rivals.key, CKA_LABEL);
    if (ret_label->size == 0 || rivals.key->key_type == CK_UNAVAILABLE_INFORMATION) {
        return QH_OK;
    }
    if (rivals.key->object_class == CKO_PUBLIC_KEY) {
        return labels_visit(context, rivals.key, *ret_label, CKO_PUBLIC_KEY, refuse_rival, &rivals);
    }
    err = labels_visit(context, rivals.key, *ret_label, CKO_SECRET_KEY, refuse_rival, &rivals);
    return err == QH_OK ? labels_visit(context, rivals.key, *ret_label, CKO_PRIVATE_KEY,
                                       refuse_rival, &rivals)
                        : err;
}

static QH_RESULT note_shared(const struct bring_back *back, const uint8_t id[OBJECT_ID_SIZE],
                             Quadhsm__KeptInfoList *answer)
{
    struct bytes text;
    enum qh_err err = find_shared_name(back, id, &text);

    if (err == QH_OK) {
        err = find_shared_label(back, id, &text);
    }
    if (err != QH_EEXIST) {
        return err;
    }
    if (answer->shared_names == NULL) {
        answer->shared_names = wire_zalloc(EDITS_MAX * sizeof *answer->shared_names);
    }
    if (answer->shared_names == NULL) {
        return QH_ENOMEM;
    }
    text.size = number_min(text.size, KEY_NAME_SIZE_MAX); /* The answer must fit into a record. */
    answer->shared_names[answer->n_shared_names] = wire_bytes(text);
    return answer->shared_names[answer->n_shared_names++].len == text.size ? QH_OK : QH_ENOMEM;
}

QH_RESULT bring_back_answer(struct bring_back *back, const struct object *object,
                            const struct brought_back *result, Quadhsm__KeptInfoList *answer)
{
    Quadhsm__KeptInfo *info;

    if (back->answer_count == EDITS_MAX) {
        return explain_limit(NULL, "a change alters at most %u objects: ask for less at once",
                             EDITS_MAX);
    }
    info = admin_items_add(answer, back->edits.context.partition->id);
    if (info == NULL) {
        return QH_ENOMEM;
    }
    memcpy(back->answers[back->answer_count].id, result->id, OBJECT_ID_SIZE);
    back->answers[back->answer_count++].info = info;
    info->object = wire_bytes((struct bytes){result->id, OBJECT_ID_SIZE});
    if (result->is_displaced) {
        info->former_name = wire_bytes(named_name(object));
    }
    back->answer = answer;
    return info->object.len > 0 && (info->former_name.len > 0) == result->is_displaced ? QH_OK
                                                                                       : QH_ENOMEM;
}

/* A key that is back from a backup leaves the trash, as far as the change has room. *count is the
 * number of its writes. */
static QH_RESULT leave_trash(const struct bring_back *back, const uint8_t id[OBJECT_ID_SIZE],
                             struct change_list *changes, unsigned *count)
{
    HSM_OBJECT_SCOPED struct object *object = NULL;
    struct store_record record;
    enum qh_err err = QH_OK;
    size_t position = 0;

    while (err == QH_OK && *count < EDITS_MAX &&
           trash_index_next(&back->trash, id, &position, &record)) {
        err =
            object == NULL ? edits_open(&back->edits, edits_get(&back->edits, id), &object) : QH_OK;
        if (err == QH_OK) {
            err = to_trash_drop(&back->edits.context, object, &record, changes, count);
        }
    }
    return err;
}

/* A later object can change the label of an earlier one, so all are described at the end. */
QH_RESULT bring_back_commit(const struct bring_back *back, struct request *request,
                            struct change_list *changes)
{
    enum qh_err err = edits_commit(&back->edits, changes);
    unsigned count = back->edits.count;

    for (unsigned i = 0; err == QH_OK && i < back->answer_count; i++) {
        err = describe(back, edits_get(&back->edits, back->answers[i].id), back->answers[i].info);
        err = err == QH_OK ? note_shared(back, back->answers[i].id, back->answer) : err;
        if (err == QH_OK && back->from_backup && back->answers[i].info->former_name.len == 0) {
            err = leave_trash(back, back->answers[i].id, changes, &count);
        }
    }
    return err == QH_OK
               ? room_for_objects(request, back->edits.store, back->edits.context.partition,
                                  edits_count_new(&back->edits), changes)
               : err;
}

QH_RESULT bring_back_renew_warning(const struct request *request, const struct store *store,
                                   struct change_list *changes)
{
    const struct control *control = request->node->control;
    struct record_key key = record_key_settings();
    MESSAGE_SCOPED Qhrec__Settings *settings = NULL;
    enum qh_err err = control_load_record(control, &key, &qhrec__settings__descriptor, &settings);

    if (err != QH_OK) {
        return err;
    }
    if (!settings->exposure_acknowledged) {
        return role_record_touch_settings(control_keyring(control), store, changes);
    }
    settings->exposure_acknowledged = false;
    return change_update_record(changes, control, &key, &settings->base);
}
