/* Tells which key an old record is, and what the cluster has said about it since. */
#include "node/trash/bring_back.h"

#include <string.h>

#include "base/assert.h"
#include "hsm/lifecycle.h"
#include "hsm/named_return.h"
#include "node/object/labels.h"
#include "node/object/parts.h"
#include "node/request/node.h"
#include "node/trash/bring_back_name.h"
#include "node/view/view_origin.h"

#define NOTE_ROOM 512u /* bytes by which a record may grow when it is sealed again */

/* An object that is asked for, other than a name object. */
struct arrival {
    const struct object *asked;
    struct bytes sealed;
    uint8_t asked_id[OBJECT_ID_SIZE];
    uint8_t other_id[OBJECT_ID_SIZE]; /* named_return_id(), once @has_other_id is set */
    bool has_other_id;
    uint8_t id[OBJECT_ID_SIZE]; /* one of the two */
};

QH_RESULT bring_back_open(struct bring_back *back, const struct request *request,
                          const struct directory_partition *partition, const struct store *store,
                          bool from_backup, const char **ret_detail)
{
    const struct object_context context = object_context_of(request, partition);

    edits_init(&back->edits, request, &context, store);
    back->from_backup = from_backup;
    back->exposes = false;
    back->detail = ret_detail;
    back->answer_count = 0;
    return trash_index_open(&back->trash, store, partition->id);
}

void bring_back_close(struct bring_back *back)
{
    edits_close(&back->edits);
    trash_index_close(&back->trash);
}

/* ---- which key it is ---- */

static QH_RESULT find_other_id(const struct bring_back *back, struct arrival *arrival)
{
    HSM_OBJECT_SCOPED struct object *opened = NULL;
    enum qh_err err = arrival->has_other_id
                          ? QH_OK
                          : object_context_unseal(&back->edits.context, arrival->asked_id,
                                                  arrival->sealed, true, &opened);

    if (opened != NULL) {
        named_return_id(back->edits.context.partition->id_key, opened, arrival->other_id);
        arrival->has_other_id = true;
    }
    return err;
}

/* Is @opened, which has the id that is asked for, the same key? Owns: takes @opened. */
static QH_RESULT compare_key(const struct bring_back *back, struct arrival *arrival,
                             struct object *opened, bool *ret_same)
{
    uint8_t id[OBJECT_ID_SIZE];
    enum qh_err err = find_other_id(back, arrival);

    named_return_id(back->edits.context.partition->id_key, opened, id);
    object_free(opened);
    *ret_same = memcmp(id, arrival->other_id, sizeof id) == 0;
    return err;
}

/* Older builds gave the id of a version to other keys. The second key that claims such an id gets
 * another one, and keeps it from then on. */
static QH_RESULT choose_id(const struct bring_back *back, struct arrival *arrival)
{
    const struct object *holder = edits_get(&back->edits, arrival->asked_id);
    struct object *opened = NULL;
    struct store_record record;
    size_t position = 0;
    bool keeps = true;
    enum qh_err err;

    memcpy(arrival->id, arrival->asked_id, sizeof arrival->id);
    if (named_part(arrival->asked) == KEY_NAME_PARTS &&
        (holder == NULL || named_part(holder) == KEY_NAME_PARTS)) {
        return QH_OK;
    }
    err = find_other_id(back, arrival);
    if (err == QH_OK && (edits_get(&back->edits, arrival->other_id) != NULL ||
                         trash_index_next(&back->trash, arrival->other_id, &position, &record))) {
        keeps = false;
    } else if (err == QH_OK && holder != NULL) {
        err = edits_open(&back->edits, holder, &opened);
        err = err == QH_OK ? compare_key(back, arrival, opened, &keeps) : err;
    }
    if (err == QH_OK && !keeps) {
        memcpy(arrival->id, arrival->other_id, sizeof arrival->id);
        if (!parts_have_own_ids(back->edits.request)) {
            err = view_require(back->edits.request->node->view, FEATURE_VERSION_IDS, back->detail);
        }
    }
    return err;
}

/* Find the latest record of the key that the trash has under @id. *sealed stays if there is none.
 */
static QH_RESULT find_latest(const struct bring_back *back, struct arrival *arrival,
                             const uint8_t id[OBJECT_ID_SIZE], struct bytes *sealed)
{
    bool is_asked_id = memcmp(id, arrival->asked_id, OBJECT_ID_SIZE) == 0;
    struct store_record record;
    uint64_t latest = 0;
    size_t position = 0;

    while (trash_index_next(&back->trash, id, &position, &record)) {
        struct object *opened = NULL;
        enum qh_err err = QH_OK;
        bool same = !is_asked_id || bytes_compare(record.value, arrival->sealed) == 0;

        if (!same) {
            err = object_context_unseal(&back->edits.context, id, record.value, true, &opened);
            err = err == QH_OK ? compare_key(back, arrival, opened, &same) : err;
        }
        if (err == QH_ENOMEM || err == QH_ESYSTEM) {
            return err;
        }
        if (same && record.mod_revision > latest) {
            latest = record.mod_revision;
            *sealed = record.value;
        }
    }
    return QH_OK;
}

/* Open the key as the cluster knew it last, with the id that it is to have. *ret_sealed is its
 * record, or empty if the id is new. */
static QH_RESULT open_latest(const struct bring_back *back, struct arrival *arrival,
                             struct object **ret_object, struct bytes *ret_sealed)
{
    bool is_asked_id = memcmp(arrival->id, arrival->asked_id, OBJECT_ID_SIZE) == 0;
    struct bytes sealed = arrival->sealed;
    struct amendment amendment = {.count = 0};
    HSM_OBJECT_SCOPED struct object *opened = NULL;
    enum qh_err err;

    *ret_sealed = is_asked_id ? sealed : (struct bytes){NULL, 0};
    err = find_latest(back, arrival, arrival->id, ret_sealed);
    if (err != QH_OK || ret_sealed->size > 0) {
        return err == QH_OK ? object_context_unseal(&back->edits.context, arrival->id, *ret_sealed,
                                                    false, ret_object)
                            : err;
    }
    err = find_latest(back, arrival, arrival->asked_id, &sealed);
    if (err == QH_OK) {
        err = object_context_unseal(&back->edits.context, arrival->asked_id, sealed, true, &opened);
    }
    if (err == QH_OK) {
        amendment.object = opened;
        amendment_put_id(&amendment, arrival->id);
        err = amendment_apply(&amendment, opened, ret_object);
    }
    return err;
}

/* ---- where it belongs ---- */

struct first_version {
    const struct bring_back *back;
    const uint8_t *id;
    struct named_place place;
};

/* A spare name has the ids of the name that it comes from, and is longer. */
static enum qh_err consider_head(void *data, const uint8_t head_id[OBJECT_ID_SIZE])
{
    struct first_version *first = data;
    const struct object *head = edits_get(&first->back->edits, head_id);
    const struct object *best = first->place.member;
    uint8_t id[OBJECT_ID_SIZE];

    if (head != NULL && named_is_head(head) &&
        (best == NULL || named_name(head).size < named_name(best).size)) {
        named_version_id(head, 1, first->place.part, id);
        first->place.member = memcmp(id, first->id, sizeof id) == 0 ? head : best;
    }
    return QH_OK;
}

/* The member is NULL for a key without a name. A record from before a key became version 1 does not
 * tell its name, but the name object knows the id. */
static struct named_place place_of(const struct bring_back *back, const struct arrival *arrival,
                                   const struct object *key)
{
    const struct object *known =
        named_part(arrival->asked) != KEY_NAME_PARTS ? arrival->asked : key;
    struct first_version first = {
        back,
        arrival->asked_id,
        {NULL, 1, key->object_class == CKO_PUBLIC_KEY ? KEY_NAME_PUBLIC : KEY_NAME_KEY}};

    if (named_part(known) != KEY_NAME_PARTS) {
        return named_beside(known, named_part(known));
    }
    QH_ASSERT(view_name_holders(back->edits.request->node->view, back->edits.context.partition->id,
                                (struct bytes){first.id, OBJECT_ID_SIZE}, consider_head,
                                &first) == QH_OK);
    return first.place;
}

static bool must_stay_plain(const struct bring_back *back, const struct object *key,
                            struct named_place place)
{
    return named_part(key) == KEY_NAME_PARTS && place.member != NULL &&
           place.part == KEY_NAME_PUBLIC &&
           named_return_would_end(
               key, edits_part(&back->edits,
                               (struct named_place){place.member, place.version, KEY_NAME_KEY}));
}

/* A key of the partition moves only if it has no name, or a spare one. */
static QH_RESULT move_present(struct bring_back *back, const struct arrival *arrival,
                              const struct object *present, bool *ret_moved)
{
    struct named_place place = place_of(back, arrival, present);
    const struct object *before = edits_head_of(&back->edits, present), *home = NULL;
    bool is_plain = named_part(present) == KEY_NAME_PARTS;
    enum qh_err err = QH_OK;

    if (place.member != NULL && !must_stay_plain(back, present, place) &&
        (before == NULL || named_return_is_spare(named_name(before), named_name(place.member)))) {
        err = bring_back_name_find(back, present, present, place, &home);
    }
    *ret_moved = home != NULL && home != before;
    if (err == QH_OK && *ret_moved && is_plain && place.part == KEY_NAME_KEY) {
        struct amendment stricter = {.object = present};

        named_return_restrict(&stricter, arrival->asked);
        err = edits_amend(&back->edits, &stricter, &present);
        err = err == QH_OK ? bring_back_name_lead(back, &home, place.version) : err;
    }
    if (err != QH_OK || !*ret_moved) {
        return err;
    }
    return bring_back_name_settle(
        back, present,
        object_bytes(is_plain && named_version(home) == place.version ? present : arrival->asked,
                     CKA_LABEL),
        place, home);
}

/* The note is left out if the record has no room for it. Such a key cannot get a name either. */
static QH_RESULT note_backup(struct bring_back *back, const struct object *key, struct bytes sealed)
{
    struct amendment amendment = {.object = key};
    enum qh_err err;

    if ((key->object_class == CKO_SECRET_KEY || key->object_class == CKO_PRIVATE_KEY) &&
        sealed.size < STORE_VALUE_SIZE_MAX - NOTE_ROOM && parts_have_own_ids(back->edits.request)) {
        amendment_put_flag(&amendment, NAMED_RETURN_FROM_BACKUP, true);
    }
    err = edits_amend(&back->edits, &amendment, NULL);
    return err == QH_ELIMIT ? QH_OK : err;
}

/* A key has the attributes of its backup, unless only its record @latest in the trash tells its
 * present id or name. */
static bool is_backup_enough(const struct bring_back *back, const struct arrival *arrival,
                             const struct object *latest, struct bytes sealed)
{
    enum key_name_part part = named_part(arrival->asked);

    return back->from_backup && sealed.base != arrival->sealed.base &&
           memcmp(arrival->id, arrival->asked_id, OBJECT_ID_SIZE) == 0 &&
           (named_part(latest) == KEY_NAME_PARTS ||
            (part != KEY_NAME_PARTS && named_is_at(latest, named_beside(arrival->asked, part))));
}

/* Either of the trash and a backup may have the later word. The key of @amendment is the backup's
 * if the record @destroyed is given. That record knows the label of a version that was the newest
 * again. */
static void merge_records(struct amendment *amendment, const struct arrival *arrival,
                          const struct object *destroyed)
{
    named_return_restrict(amendment, destroyed != NULL ? destroyed : arrival->asked);
    if (destroyed != NULL && named_part(destroyed) != KEY_NAME_PARTS &&
        named_is_retired(amendment->object)) {
        amendment_put(amendment, CKA_LABEL, object_bytes(destroyed, CKA_LABEL));
    }
    if (destroyed != NULL && !object_flag(destroyed, CKA_QUADHSM_PENDING)) {
        amendment_put_flag(amendment, CKA_QUADHSM_PENDING, false);
    }
}

static QH_RESULT put_absent(struct bring_back *back, struct arrival *arrival)
{
    const struct view *view = back->edits.request->node->view;
    const struct object *key = NULL, *home = NULL;
    struct amendment stricter = {.count = 0};
    struct object *latest = NULL;
    HSM_OBJECT_SCOPED struct object *destroyed = NULL;
    struct named_place place;
    struct bytes sealed;
    enum qh_err err = open_latest(back, arrival, &latest, &sealed);
    bool stays_plain =
        err == QH_OK && must_stay_plain(back, latest, place_of(back, arrival, latest));

    if (err == QH_OK && !stays_plain && is_backup_enough(back, arrival, latest, sealed)) {
        destroyed = latest;
        latest = NULL;
        sealed = arrival->sealed;
        err = object_context_unseal(&back->edits.context, arrival->id, sealed, false, &latest);
    }
    if (err != QH_OK) {
        return err;
    }
    place = place_of(back, arrival, latest);
    if (place.member != NULL && !stays_plain) {
        err = bring_back_name_find(back, latest, NULL, place, &home);
    }
    if (err != QH_OK) {
        object_free(latest);
        return err;
    }
    stricter.object = latest;
    if (back->from_backup) {
        merge_records(&stricter, arrival, destroyed);
    }
    if (home != NULL && place.part == KEY_NAME_KEY &&
        bring_back_name_disables(back, place.member, home)) {
        amendment_put_flag(&stricter, CKA_QUADHSM_DISABLED, true);
    }
    if (view_origin_was_marked(view, back->edits.context.partition->id, arrival->asked_id)) {
        lifecycle_mark(&stricter);
    }
    err = edits_put(&back->edits, latest, sealed);
    if (err == QH_OK) {
        err = edits_amend(&back->edits, &stricter, &key);
    }
    if (err == QH_OK && home != NULL) {
        return bring_back_name_settle(back, key, object_bytes(arrival->asked, CKA_LABEL), place,
                                      home);
    }
    return err == QH_OK && back->from_backup ? note_backup(back, key, sealed) : err;
}

/* The partition may have version 1 of the name of @newest as a key without a name, with the same
 * label. That key joins the name, or applications would find both. */
static QH_RESULT join_first(struct bring_back *back, const struct object *newest)
{
    struct named_place place = {edits_head_of(&back->edits, newest), 1, named_part(newest)};
    struct amendment early = {.count = 0};
    uint8_t id[OBJECT_ID_SIZE];
    enum qh_err err;

    if (place.member == NULL || place.part == KEY_NAME_HMAC ||
        named_version(newest) != named_version(place.member) ||
        edits_part(&back->edits, place) != NULL) {
        return QH_OK;
    }
    named_version_id(place.member, 1, place.part, id);
    early.object = edits_get(&back->edits, id);
    if (early.object == NULL || named_part(early.object) != KEY_NAME_PARTS ||
        must_stay_plain(back, early.object, place) ||
        bytes_compare(object_bytes(early.object, CKA_LABEL), object_bytes(newest, CKA_LABEL)) !=
            0) {
        return QH_OK;
    }
    amendment_put_flag(&early, NAMED_RETURN_EARLY, true);
    err = edits_amend(&back->edits, &early, &early.object);
    return err == QH_OK
               ? bring_back_name_settle(back, early.object, object_bytes(newest, CKA_LABEL), place,
                                        place.member)
               : err;
}

/* The record of a key that join_first() has taken into its name counts as if it came with it. */
static QH_RESULT complete_early(struct bring_back *back, const struct arrival *arrival,
                                const struct object *present)
{
    struct amendment amendment = {.object = present};

    named_return_restrict(&amendment, arrival->asked);
    amendment_put_flag(&amendment, NAMED_RETURN_EARLY, false);
    return edits_amend(&back->edits, &amendment, NULL);
}

static QH_RESULT bring_key(struct bring_back *back, struct arrival *arrival,
                           struct brought_back *result)
{
    const struct object *present;
    struct store_record record;
    struct record_key key;
    bool moved = false;
    enum qh_err err = choose_id(back, arrival);

    if (err != QH_OK) {
        return err;
    }
    memcpy(result->id, arrival->id, sizeof result->id);
    key = record_key_object(back->edits.context.partition->id, arrival->id);
    present = edits_get(&back->edits, arrival->id);
    if (present != NULL && object_flag(present, NAMED_RETURN_EARLY) &&
        named_part(arrival->asked) != KEY_NAME_PARTS) {
        moved = true;
        err = complete_early(back, arrival, present);
    } else if (present != NULL) {
        err = move_present(back, arrival, present, &moved);
    } else if (!store_get(back->edits.store, record_key_bytes(&key), &record)) {
        moved = true;
        err = put_absent(back, arrival);
    }
    result->was_there = !moved;
    if (err != QH_OK || !moved) {
        return err;
    }
    err = join_first(back, edits_get(&back->edits, arrival->id));
    return err == QH_OK
               ? labels_sort_certificates(&back->edits, edits_get(&back->edits, arrival->id))
               : err;
}

QH_RESULT bring_back_object(struct bring_back *back, const struct object *object,
                            struct bytes sealed, struct brought_back *ret_result)
{
    struct arrival arrival = {.asked = object, .sealed = sealed};
    struct brought_back result = {.was_there = false};
    const struct object *now = NULL;
    enum qh_err err;

    if (named_is_head(object)) {
        err = bring_back_name_head(back, object, &now, &result.was_there);
    } else {
        object_id(object, arrival.asked_id);
        err = bring_key(back, &arrival, &result);
        now = edits_get(&back->edits, result.id);
    }
    if (err != QH_OK) {
        return err;
    }
    if (now != NULL && named_name(now).size > 0) {
        object_id(now, result.id);
        back->edits.returns_names = true;
        result.is_displaced = named_return_is_spare(named_name(now), named_name(object));
    }
    back->exposes |= object->exposed && !result.was_there;
    *ret_result = result;
    return QH_OK;
}
