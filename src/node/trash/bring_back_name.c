/* Brings objects back into their names. */
#include "node/trash/bring_back_name.h"

#include "base/number.h"
#include "hsm/named_return.h"
#include "node/object/labels.h"
#include "node/object/parts.h"
#include "node/request/node.h"
#include "node/view/view_named.h"

static bool is_same(struct bytes one, struct bytes other)
{
    return bytes_compare(one, other) == 0;
}

/* ---- name objects ---- */

/* Open the name object of @name and of the series of @member that was destroyed last. *head stays
 * as it is if there is none, or if it is set already. */
static QH_RESULT find_destroyed(const struct bring_back *back, struct bytes name,
                                const struct object *member, struct object **head)
{
    const struct object_context *context = &back->edits.context;
    struct store_record record;
    uint8_t id[OBJECT_ID_SIZE];
    uint64_t latest = *head != NULL ? UINT64_MAX : 0;
    size_t position = 0;

    named_id(context->partition->id_key, name, id);
    while (trash_index_next(&back->trash, id, &position, &record)) {
        struct object *found = NULL;
        enum qh_err err = object_context_salvage(context, id, record.value, false, &found);

        if (err != QH_OK) {
            return err;
        }
        if (found != NULL && record.mod_revision > latest && named_is_head(found) &&
            named_same_series(found, member)) {
            latest = record.mod_revision;
            object_free(*head);
            *head = found;
        } else {
            object_free(found);
        }
    }
    return QH_OK;
}

/* Make the name object of @name like @model. A spare name only opens old data, so it has no
 * schedule. A backup cannot tell which numbers were given after it. */
static QH_RESULT put_head(struct bring_back *back, struct bytes name, const struct object *model,
                          const struct object **ret_head)
{
    struct amendment amendment = {.object = model};
    struct object *head = NULL;
    enum qh_err err;

    if (!is_same(name, named_name(model))) {
        named_rename(&amendment, back->edits.context.partition->id_key, name);
        amendment_put_ulong(&amendment, CKA_QUADHSM_ROTATE_EVERY, 0);
        amendment_put_flag(&amendment, NAMED_RETURN_MOVES, true);
        named_return_forget_label(&amendment, NAMED_RETURN_LABEL);
        named_return_forget_label(&amendment, NAMED_RETURN_PUBLIC_LABEL);
    }
    if (back->from_backup) {
        amendment_put_ulong(&amendment, CKA_QUADHSM_GENERATION, NAMED_NO_GENERATION);
    }
    err = amendment_apply(&amendment, model, &head);
    if (err == QH_OK) {
        err = edits_put(&back->edits, head, (struct bytes){NULL, 0});
    }
    if (err == QH_OK) {
        *ret_head = head;
    }
    return err;
}

/* The settings of a name that was purged are unknown, so it begins disabled. */
static QH_RESULT invent_head(struct bring_back *back, struct bytes name, struct named_place place,
                             const struct object **ret_head)
{
    struct amendment amendment = {.count = 0};
    struct object *head = NULL;
    enum qh_err err = named_begin(back->edits.context.partition->id_key, name, place.member, NULL,
                                  true, node_unix_ms(back->edits.request->node) / 1000u, &head);

    if (err == QH_OK) {
        err = edits_put(&back->edits, head, (struct bytes){NULL, 0});
    }
    if (err != QH_OK) {
        return err;
    }
    amendment.object = head;
    amendment_put_ulong(&amendment, CKA_QUADHSM_VERSION, place.version);
    amendment_put_ulong(&amendment, CKA_QUADHSM_GENERATION, NAMED_NO_GENERATION);
    amendment_put_flag(&amendment, CKA_QUADHSM_DISABLED, true);
    amendment_put_flag(&amendment, NAMED_RETURN_MOVES, !is_same(name, named_name(place.member)));
    return edits_amend(&back->edits, &amendment, ret_head);
}

/* After the restore of a cluster, its trash can be older than a backup. *head from the trash
 * therefore gets the stricter of both settings. For encryption, a minimum of 0 is the strictest. */
static QH_RESULT take_settings(struct bring_back *back, const struct object **head,
                               const struct object *given)
{
    static const CK_ATTRIBUTE_TYPE rising[] = {CKA_QUADHSM_ROTATED_AT,
                                               CKA_QUADHSM_MIN_DECRYPT_VERSION};
    uint64_t least = number_max(object_ulong(*head, CKA_QUADHSM_MIN_DECRYPT_VERSION, 0),
                                object_ulong(given, CKA_QUADHSM_MIN_DECRYPT_VERSION, 0));
    uint64_t own_new = object_ulong(*head, CKA_QUADHSM_MIN_ENCRYPT_VERSION, 0);
    uint64_t given_new = object_ulong(given, CKA_QUADHSM_MIN_ENCRYPT_VERSION, 0);
    uint64_t strictest = number_max(least, number_max(own_new, given_new));
    uint64_t every_s = object_ulong(given, CKA_QUADHSM_ROTATE_EVERY, 0);
    uint64_t own_every_s = object_ulong(*head, CKA_QUADHSM_ROTATE_EVERY, 0);
    struct amendment amendment = {.object = *head};

    for (size_t i = 0; i < sizeof rising / sizeof rising[0]; i++) {
        if (object_ulong(given, rising[i], 0) > object_ulong(*head, rising[i], 0)) {
            amendment_put_ulong(&amendment, rising[i], object_ulong(given, rising[i], 0));
        }
    }
    /* If the trash knows the backup's newest version, that rotation was undone. */
    if (named_version(given) > named_version(*head) &&
        (named_version(given) > named_highest(*head) || strictest > named_version(*head))) {
        amendment_put_ulong(&amendment, CKA_QUADHSM_VERSION, named_version(given));
    }
    if (own_new > 0) {
        amendment_put_ulong(&amendment, CKA_QUADHSM_MIN_ENCRYPT_VERSION,
                            given_new > 0 ? strictest : 0);
    }
    if (every_s > 0 && (own_every_s == 0 || every_s < own_every_s) &&
        is_same(named_name(given), named_name(*head))) {
        amendment_put_ulong(&amendment, CKA_QUADHSM_ROTATE_EVERY, every_s);
    }
    if (object_flag(given, CKA_QUADHSM_WITH_HMAC)) {
        amendment_put_flag(&amendment, CKA_QUADHSM_WITH_HMAC, true);
    }
    return edits_amend(&back->edits, &amendment, head);
}

/* Make the missing name object of @name from the best record that there is: its own in the trash,
 * that of a @living name of the same keys, that of the first name in the trash, or the one that
 * was @given. Both may be NULL. */
static QH_RESULT make_head(struct bring_back *back, struct bytes name, struct named_place place,
                           const struct object *living, const struct object *given,
                           const struct object **ret_head)
{
    HSM_OBJECT_SCOPED struct object *destroyed = NULL;
    enum qh_err err = find_destroyed(back, name, place.member, &destroyed);
    const struct object *model;

    if (err == QH_OK && living == NULL) {
        err = find_destroyed(back, named_name(place.member), place.member, &destroyed);
    }
    model = destroyed != NULL ? destroyed : living != NULL ? living : given;
    if (err == QH_OK && model != NULL) {
        err = put_head(back, name, model, ret_head);
    } else if (err == QH_OK && !back->from_backup) {
        err = invent_head(back, name, place, ret_head);
    }
    if (err == QH_OK && given != NULL && back->from_backup) {
        err = take_settings(back, ret_head, given);
    }
    return err;
}

/* Return the name object with this @number among the names of @member (named_return_spare()), if it
 * is there and stands for the keys of @member. */
static const struct object *find_related(const struct bring_back *back, const struct object *member,
                                         unsigned number)
{
    char room[KEY_NAME_SIZE_MAX + 1];
    const struct object *head =
        edits_head(&back->edits, named_return_spare(named_name(member), number, room));

    return head != NULL && named_same_series(head, member) ? head : NULL;
}

/* A crypto officer can take any spare name for good, so their numbers have no end. */
static bool is_searched(const struct bring_back *back, const struct object *member, unsigned number)
{
    char room[KEY_NAME_SIZE_MAX + 1];

    return number <= NAMED_SPARES_SEARCHED ||
           edits_head(&back->edits, named_return_spare(named_name(member), number, room)) != NULL;
}

static const struct object *find_first_related(const struct bring_back *back,
                                               const struct object *member)
{
    const struct object *head = NULL;

    for (unsigned number = 0; head == NULL && is_searched(back, member, number); number++) {
        head = find_related(back, member, number);
    }
    return head;
}

/* A spare name that was rotated keeps its versions. Elsewhere one could become the newest again. */
static bool has_settled(const struct object *head, const struct object *member)
{
    return head != NULL && !object_flag(head, NAMED_RETURN_MOVES) &&
           named_return_is_spare(named_name(head), named_name(member));
}

/* A number above the highest one shows that the name object has missed rotations. */
static void note_number(struct amendment *amendment, uint64_t number)
{
    if (number > named_highest(amendment->object)) {
        amendment_put_ulong(amendment, CKA_QUADHSM_HIGHEST_VERSION, number);
        amendment_put_ulong(amendment, CKA_QUADHSM_GENERATION, NAMED_NO_GENERATION);
    }
}

/* An older @record changes nothing for the keys that *head has. */
static QH_RESULT note_record(struct bring_back *back, const struct object **head,
                             const struct object *record)
{
    struct amendment amendment = {.object = *head};

    note_number(&amendment, named_highest(record));
    if (is_same(named_name(record), named_name(*head)) &&
        !object_flag(record, NAMED_RETURN_MOVES)) {
        amendment_put_flag(&amendment, NAMED_RETURN_MOVES, false);
    }
    if (back->from_backup) {
        amendment_put_flag(&amendment, NAMED_RETURN_DISABLES,
                           object_flag(record, CKA_QUADHSM_DISABLED));
    }
    return edits_amend(&back->edits, &amendment, head);
}

QH_RESULT bring_back_name_head(struct bring_back *back, const struct object *head,
                               const struct object **ret_home, bool *ret_was_there)
{
    *ret_home = find_first_related(back, head);
    *ret_was_there = has_settled(*ret_home, head);
    if (*ret_was_there) {
        return note_record(back, ret_home, head);
    }
    for (unsigned number = 0;; number++) {
        char room[KEY_NAME_SIZE_MAX + 1];
        struct bytes name = named_return_spare(named_name(head), number, room);
        enum qh_err err = QH_OK;

        *ret_home = edits_head(&back->edits, name);
        *ret_was_there = *ret_home != NULL;
        if (*ret_home == NULL) {
            err = make_head(back, name, (struct named_place){.member = head}, NULL, head, ret_home);
        }
        if (err != QH_OK || named_same_series(*ret_home, head)) {
            return err == QH_OK ? note_record(back, ret_home, head) : err;
        }
    }
}

bool bring_back_name_disables(const struct bring_back *back, const struct object *member,
                              const struct object *home)
{
    const struct object *first = find_first_related(back, member);

    return back->from_backup && first != NULL && object_flag(first, NAMED_RETURN_DISABLES) &&
           !object_flag(home, CKA_QUADHSM_DISABLED);
}

/* ---- parts of versions ---- */

/* An import can give a name that has lost all its keys another type. */
static bool is_of_other_kind(const struct bring_back *back, const struct object *key,
                             const struct object *head)
{
    const struct view_object *last =
        view_named_last(back->edits.request->node->view, back->edits.context.partition, head);

    return last != NULL && !named_same_kind(last->object, key);
}

static bool has_room(const struct bring_back *back, const struct object *key,
                     const struct object *present, struct named_place place)
{
    if (present != NULL && named_is_at(present, place)) {
        return true;
    }
    for (enum key_name_part part = KEY_NAME_KEY; part < KEY_NAME_PARTS; part++) {
        const struct object *other =
            edits_part(&back->edits, (struct named_place){place.member, place.version, part});

        if (other != NULL && (part == place.part || !named_return_fits(key, place.part, other))) {
            return false;
        }
    }
    return place.part != KEY_NAME_KEY || !is_of_other_kind(back, key, place.member);
}

/* Return the name object under which the key of this public half or HMAC key is, or NULL. */
static const struct object *find_owner(const struct bring_back *back, const struct object *part,
                                       const struct object *present, struct named_place place)
{
    for (unsigned number = 0; place.part != KEY_NAME_KEY && is_searched(back, place.member, number);
         number++) {
        const struct object *head = find_related(back, place.member, number);

        if (head != NULL &&
            edits_part(&back->edits, (struct named_place){head, place.version, KEY_NAME_KEY}) !=
                NULL &&
            has_room(back, part, present, (struct named_place){head, place.version, place.part})) {
            return head;
        }
    }
    return NULL;
}

/* *ret_head is the name object that @key had last, or NULL. Owns: object_free() of *destroyed. */
static QH_RESULT find_former(const struct bring_back *back, const struct object *key,
                             struct object **destroyed, const struct object **ret_head)
{
    enum qh_err err = QH_OK;

    *ret_head = edits_head_of(&back->edits, key);
    if (*ret_head == NULL && named_part(key) != KEY_NAME_PARTS) {
        err = find_destroyed(back, named_name(key), key, destroyed);
        *ret_head = *destroyed;
    }
    return err;
}

static QH_RESULT find_first_home(struct bring_back *back, const struct object *key,
                                 const struct object *present, const struct object *former,
                                 struct named_place place, const struct object **ret_home)
{
    const struct object *living = NULL;
    unsigned first = has_settled(former, place.member)
                         ? named_return_number(named_name(former), named_name(place.member))
                         : 0;

    for (unsigned number = first;; number++) {
        char room[KEY_NAME_SIZE_MAX + 1];
        struct bytes name = named_return_spare(named_name(place.member), number, room);
        struct named_place there = {edits_head(&back->edits, name), place.version, place.part};
        bool is_new = there.member == NULL;
        enum qh_err err =
            is_new ? make_head(back, name, place, living, NULL, &there.member) : QH_OK;

        if (err != QH_OK || there.member == NULL) {
            return err;
        }
        if (!named_same_series(there.member, place.member)) {
            continue;
        }
        if (is_new || has_room(back, key, present, there)) {
            *ret_home = there.member;
            return QH_OK;
        }
        living = living != NULL ? living : there.member;
    }
}

QH_RESULT bring_back_name_find(struct bring_back *back, const struct object *key,
                               const struct object *present, struct named_place place,
                               const struct object **ret_home)
{
    const struct object *former = NULL;
    HSM_OBJECT_SCOPED struct object *destroyed = NULL;
    enum qh_err err = find_former(back, key, &destroyed, &former);

    *ret_home = find_owner(back, key, present, place);
    if (err == QH_OK && *ret_home == NULL) {
        err = find_first_home(back, key, present, former, place, ret_home);
    }
    return err;
}

/* A key that leaves a spare name stays out of service if that name has stopped it. */
static QH_RESULT move(struct bring_back *back, const struct object **key, struct bytes label,
                      bool is_displaced, struct named_place place)
{
    struct amendment amendment = {.object = *key};
    const struct object *before = NULL;
    HSM_OBJECT_SCOPED struct object *destroyed = NULL;
    const char *why = NULL;
    enum qh_err err;

    if (named_is_at(*key, place)) {
        return QH_OK;
    }
    err = find_former(back, *key, &destroyed, &before);
    named_join(&amendment, place);
    if (is_displaced) {
        named_retire(&amendment, place);
    } else {
        amendment_put(&amendment, CKA_LABEL, label);
    }
    if (before != NULL && named_may(before, *key, OBJECT_READ, false, &why) != QH_OK) {
        amendment_put_flag(&amendment, CKA_QUADHSM_DISABLED, true);
    }
    return err == QH_OK ? edits_amend(&back->edits, &amendment, key) : err;
}

/* Only the newest version has the label. Another label that somebody has chosen stays. */
static QH_RESULT relabel(struct bring_back *back, const struct object *key,
                         struct named_place place)
{
    const struct object *head = place.member;
    const struct object *newest =
        edits_part(&back->edits, (struct named_place){head, named_version(head), place.part});
    struct bytes label = object_bytes(key, CKA_LABEL);
    struct amendment amendment = {.object = key};
    enum qh_err err;

    if (place.version == named_version(head)) {
        if (place.part != KEY_NAME_HMAC && named_is_retired(key)) {
            label = named_return_label(head);
            amendment_put(&amendment, CKA_LABEL,
                          place.part == KEY_NAME_PUBLIC ? named_return_public_label(head, label)
                                                        : label);
        }
    } else if (is_same(label, named_name(head)) ||
               (newest != NULL && is_same(label, named_return_label(head))) ||
               (newest != NULL && is_same(label, object_bytes(newest, CKA_LABEL)))) {
        named_retire(&amendment, place);
    }
    err = edits_amend(&back->edits, &amendment, &key);
    return err == QH_OK ? labels_adopt(&back->edits, key) : err;
}

QH_RESULT bring_back_name_lead(struct bring_back *back, const struct object **home,
                               uint64_t version)
{
    const struct object *head = *home;

    if (version >= named_version(head) || named_return_was_marked(head) ||
        !parts_may_lead(head, version) ||
        edits_part(&back->edits, (struct named_place){head, named_version(head), KEY_NAME_KEY}) !=
            NULL) {
        return QH_OK;
    }
    return parts_make_newest(&back->edits, home, version,
                             object_ulong(head, CKA_QUADHSM_ROTATED_AT, 0));
}

QH_RESULT bring_back_name_settle(struct bring_back *back, const struct object *key,
                                 struct bytes label, struct named_place place,
                                 const struct object *home)
{
    bool is_displaced = !is_same(named_name(home), named_name(place.member));
    uint64_t rotated_unix_s = object_ulong(home, CKA_QUADHSM_ROTATED_AT, 0);
    uint64_t made_unix_s = object_ulong(key, CKA_QUADHSM_CREATED_AT, 0);
    struct amendment amendment = {.object = home};
    enum qh_err err;

    note_number(&amendment, place.version);
    err = edits_amend(&back->edits, &amendment, &home);
    place.member = home;
    if (err == QH_OK) {
        err = move(back, &key, label, is_displaced, place);
    }
    if (err == QH_OK && place.version == named_version(home)) {
        err = parts_end_pending(&back->edits, &key);
    }
    if (err == QH_OK) {
        err = parts_restrict_returned(&back->edits, &key);
    }
    if (err != QH_OK) {
        return err;
    }
    err = place.part == KEY_NAME_KEY && place.version > named_version(home) &&
                  !named_is_pending(home, key)
              ? parts_make_newest(&back->edits, &home, place.version,
                                  number_max(made_unix_s, rotated_unix_s))
              : relabel(back, key, place);
    return err == QH_OK && place.version == named_version(home)
               ? labels_retire_namesakes(&back->edits, place)
               : err;
}
