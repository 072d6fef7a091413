/* Decides which objects a text means. See keyref.h. */
#include "wire/keyref.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/cryptoki.h"
#include "base/tags.h"
#include "base/text.h"

#define BY_LABEL (KEYREF_BY_LABEL | KEYREF_BY_TAG)
#define BY_CHOSEN (KEYREF_BY_NAME | BY_LABEL | KEYREF_BY_KEY_ID) /* what users choose */
#define BY_ID (KEYREF_BY_KEY_ID | KEYREF_BY_OBJECT | KEYREF_BY_SERIES)

/* ---- objects ---- */

static bool is_same(struct bytes one, struct bytes other)
{
    return one.size > 0 && bytes_compare(one, other) == 0;
}

bool keyref_is_head(const struct keyref_object *object)
{
    return object->name.size > 0 && object->object_class == CKO_DATA;
}

bool keyref_is_version(const struct keyref_object *object)
{
    return object->name.size > 0 && object->object_class != CKO_DATA;
}

static bool is_certificate(const struct keyref_object *object)
{
    return object->object_class == CKO_CERTIFICATE;
}

/* CKA_ID ties the halves of a pair and their certificates together. */
static bool is_of_pair(const struct keyref_object *object)
{
    return object->object_class == CKO_PRIVATE_KEY || object->object_class == CKO_PUBLIC_KEY ||
           is_certificate(object);
}

bool keyref_is_key(const struct keyref_object *object)
{
    return object->object_class == CKO_SECRET_KEY ||
           (is_of_pair(object) && !is_certificate(object));
}

bool keyref_same_id(const struct keyref_object *object, const struct keyref_object *other)
{
    return memcmp(object->id, other->id, OBJECT_ID_SIZE) == 0;
}

static bool same_folder(const struct keyref_object *object, const struct keyref_object *other)
{
    return bytes_compare(object->folder, other->folder) == 0;
}

bool keyref_same_name(const struct keyref_object *object, const struct keyref_object *other)
{
    return is_same(object->name, other->name) &&
           memcmp(object->series, other->series, KEY_NAME_SERIES_SIZE) == 0;
}

static bool same_version(const struct keyref_object *object, const struct keyref_object *other)
{
    return keyref_is_version(object) && keyref_is_version(other) && object->version > 0 &&
           object->version == other->version && keyref_same_name(object, other);
}

static bool has_other_id(const struct keyref_object *object)
{
    return !sodium_is_zero(object->other_id, sizeof object->other_id);
}

bool keyref_are_twins(const struct keyref_object *object, const struct keyref_object *other)
{
    return keyref_same_id(object, other) && has_other_id(object) && has_other_id(other) &&
           memcmp(object->other_id, other->other_id, OBJECT_ID_SIZE) != 0;
}

bool keyref_is_copy(const struct keyref_object *object, const struct keyref_object *other)
{
    if (keyref_is_head(object) && keyref_is_head(other)) {
        return keyref_same_name(object, other);
    }
    return keyref_same_id(object, other) && !keyref_are_twins(object, other) &&
           (!keyref_is_version(object) || !keyref_is_version(other) ||
            bytes_compare(object->key_id, other->key_id) == 0);
}

unsigned keyref_hits(const struct keyref *ref, const struct keyref_object *object)
{
    bool needs_no_folder = object->folder.size == 0 || is_same(ref->own_folder, object->folder);
    bool in_given_folder = is_same(ref->folder, object->folder);
    bool in_reach = ref->folder.size > 0 ? in_given_folder : needs_no_folder;
    const struct bytes id = {ref->id, ref->folder.size == 0 || in_given_folder ? ref->id_size : 0};
    bool by_name =
        in_reach && is_same(ref->name, object->name) &&
        (ref->version == 0 || (keyref_is_version(object) && ref->version == object->version));
    bool by_label = (needs_no_folder && is_same(ref->text, object->label)) ||
                    (in_given_folder && is_same(ref->label, object->label));
    bool by_object = is_same(id, (struct bytes){object->id, sizeof object->id}) ||
                     (has_other_id(object) &&
                      is_same(id, (struct bytes){object->other_id, sizeof object->other_id}));
    bool by_series =
        object->name.size > 0 && is_same(id, (struct bytes){object->series, sizeof object->series});
    bool by_tag =
        object->tags.size > 0 && ((needs_no_folder && tags_have_name(object->tags, ref->text)) ||
                                  (in_given_folder && tags_have_name(object->tags, ref->label)));

    return ~ref->ignored & ((by_name ? KEYREF_BY_NAME : 0) | (by_series ? KEYREF_BY_SERIES : 0) |
                            (by_label ? KEYREF_BY_LABEL : 0) | (by_tag ? KEYREF_BY_TAG : 0) |
                            (in_reach && is_same(id, object->key_id) ? KEYREF_BY_KEY_ID : 0) |
                            (by_object ? KEYREF_BY_OBJECT : 0));
}

/* ---- sets ---- */

static struct bytes copy_to(uint8_t **at, struct bytes bytes)
{
    if (bytes.size > 0) {
        memcpy(*at, bytes.base, bytes.size);
    }
    *at += bytes.size;
    return (struct bytes){*at - bytes.size, bytes.size};
}

QH_RESULT keyref_add(struct keyref_set *set, const struct keyref_object *object)
{
    struct keyref_object added = *object;
    uint8_t *at;

    if (!ARRAY_GROW(set->list, set->count)) {
        return QH_ENOMEM;
    }
    added.copy = at = malloc(object->label.size + object->key_id.size + object->name.size +
                             object->folder.size + object->tags.size + 1);
    if (at == NULL) {
        return QH_ENOMEM;
    }
    added.label = copy_to(&at, object->label);
    added.key_id = copy_to(&at, object->key_id);
    added.name = copy_to(&at, object->name);
    added.folder = copy_to(&at, object->folder);
    added.tags = copy_to(&at, object->tags);
    set->list[set->count++] = added;
    return QH_OK;
}

void keyref_close(struct keyref_set *set)
{
    for (size_t i = 0; i < set->count; i++) {
        free(set->list[i].copy);
    }
    free(set->list);
    *set = (struct keyref_set){0};
}

const struct keyref_object *keyref_head_of(const struct keyref_set *set, struct bytes name)
{
    for (size_t i = 0; name.size > 0 && i < set->count; i++) {
        if (keyref_is_head(&set->list[i]) && is_same(set->list[i].name, name)) {
            return &set->list[i];
        }
    }
    return NULL;
}

void keyref_drop_orphans(struct keyref_set *set)
{
    for (size_t i = 0; i < set->count; i++) {
        struct keyref_object *object = &set->list[i];
        const struct keyref_object *head =
            keyref_is_version(object) ? keyref_head_of(set, object->name) : object;

        if (head == NULL) {
            object->name.size = 0;
        } else if (head != object && !keyref_same_name(head, object)) {
            object->name.size = object->label.size = 0;
        }
    }
}

/* ---- what the text fits ---- */

/* An object in the folder that the text spells counts like one outside all folders. So a label
 * with a '/' in a third folder cannot take its place. */
static struct key_reach_object reach_of(const struct keyref *ref,
                                        const struct keyref_object *object)
{
    return (struct key_reach_object){
        .folder = is_same(ref->folder, object->folder) ? (struct bytes){NULL, 0} : object->folder,
        .right = object->right,
        .is_key = keyref_is_key(object) || keyref_is_head(object),
        .by_name = (object->hits & (KEYREF_BY_NAME | KEYREF_BY_TAG)) != 0};
}

/* The objects have their hits for any folder. Leave these only where the scope reaches. */
static void limit_hits(struct keyref_set *set, const struct keyref *ref)
{
    struct key_reach reach = {.own_folder = set->own_folder};

    for (size_t i = 0; i < set->count; i++) {
        if ((set->list[i].hits & BY_CHOSEN) != 0) {
            key_reach_offer(&reach, reach_of(ref, &set->list[i]));
        }
    }
    for (size_t i = 0; i < set->count; i++) {
        struct keyref_object *object = &set->list[i];
        const unsigned anywhere = object->hits;

        if (set->scope == KEYREF_STRICT) {
            object->hits = keyref_hits(ref, object);
        } else if (set->scope == KEYREF_NEAREST && !is_same(ref->folder, object->folder) &&
                   !key_reach_takes(&reach, reach_of(ref, object))) {
            object->hits &= ~BY_CHOSEN;
        }
        object->needs_folder = object->hits == 0 && anywhere != 0 && object->folder.size > 0;
    }
}

/* Note the hits. A label such as "db 01" is taken for a pasted id only if no object has it. */
static void note_hits(struct keyref_set *set, const struct keyref *ref)
{
    struct keyref inside = *ref;
    unsigned seen = 0;

    for (size_t i = 0; i < set->count; i++) {
        inside.own_folder = set->list[i].folder;
        set->list[i].mark = KEYREF_UNRELATED;
        set->list[i].hits = keyref_hits(&inside, &set->list[i]);
    }
    limit_hits(set, ref);
    for (size_t i = 0; i < set->count; i++) {
        seen |= set->list[i].hits;
    }
    if ((seen & ~BY_ID) != 0 &&
        (ref->folder.size > 0 ? ref->label : ref->text).size != 2 * ref->id_size) {
        for (size_t i = 0; i < set->count; i++) {
            set->list[i].hits &= ~BY_ID;
        }
    }
}

/* Returns true if the text is a name, which wins over other keys with this label. It loses if none
 * of its own versions has the label, because applications then get the other key. Between the
 * user's folder and the keys outside, neither wins. */
static bool does_name_win(const struct keyref_set *set)
{
    const struct keyref_object *member = NULL;
    bool own_label = false, other_label = false;

    for (size_t i = 0; member == NULL && i < set->count; i++) {
        member = (set->list[i].hits & KEYREF_BY_NAME) != 0 ? &set->list[i] : NULL;
    }
    for (size_t i = 0; member != NULL && i < set->count; i++) {
        const struct keyref_object *object = &set->list[i];

        if ((object->hits & BY_LABEL) == 0 || !keyref_is_key(object)) {
            continue;
        }
        if ((object->hits & KEYREF_BY_NAME) != 0) {
            own_label = true;
        } else if (!same_folder(member, object)) {
            return false;
        } else {
            other_label = true;
        }
    }
    return member != NULL && (own_label || !other_label);
}

/* NAME.restored has the series of NAME, and an object id of its own. */
static void drop_spare_names(struct keyref_set *set)
{
    size_t shortest = SIZE_MAX;

    for (size_t i = 0; i < set->count; i++) {
        if ((set->list[i].hits & KEYREF_BY_SERIES) != 0 && set->list[i].name.size < shortest) {
            shortest = set->list[i].name.size;
        }
    }
    for (size_t i = 0; i < set->count; i++) {
        if (set->list[i].name.size > shortest) {
            set->list[i].hits &= ~KEYREF_BY_SERIES;
        }
    }
}

/* Does the text stand for the whole name of @object, which it fits? */
static bool is_whole(const struct keyref *ref, const struct keyref_object *object)
{
    return (object->hits & KEYREF_BY_SERIES) != 0 ||
           ((object->hits & KEYREF_BY_OBJECT) != 0 && keyref_is_head(object)) ||
           ((object->hits & KEYREF_BY_NAME) != 0 && ref->version == 0);
}

static enum keyref_mark first_mark(const struct keyref *ref, const struct keyref_object *object,
                                   bool name_wins)
{
    if ((object->hits & (KEYREF_BY_KEY_ID | KEYREF_BY_OBJECT)) != 0) {
        return KEYREF_NAMED;
    }
    if ((object->hits & KEYREF_BY_SERIES) != 0) {
        return KEYREF_PART;
    }
    if ((object->hits & KEYREF_BY_NAME) != 0) {
        return !name_wins                                          ? KEYREF_RIVAL
               : ref->version > 0 && object->part != KEY_NAME_HMAC ? KEYREF_NAMED
                                                                   : KEYREF_PART;
    }
    if ((object->hits & BY_LABEL) != 0) {
        return name_wins && keyref_is_key(object) ? KEYREF_RIVAL : KEYREF_NAMED;
    }
    return KEYREF_UNRELATED;
}

/* ---- a name ---- */

/* Applications get the live version with the label. Otherwise the live name object knows best, then
 * one in the trash, and then the keys. */
static uint32_t newest_of(const struct keyref_set *set, const struct keyref_object *member)
{
    uint32_t newest[4] = {0};

    for (size_t i = 0; i < set->count; i++) {
        const struct keyref_object *object = &set->list[i];
        bool live = object->until_unix_s == 0;
        unsigned rank = keyref_is_head(object)                          ? (live ? 1 : 2)
                        : live && (object->hits & KEYREF_BY_LABEL) != 0 ? 0
                                                                        : 3;

        if (keyref_same_name(member, object) && object->version > newest[rank]) {
            newest[rank] = object->version;
        }
    }
    return newest[0] > 0   ? newest[0]
           : newest[1] > 0 ? newest[1]
           : newest[2] > 0 ? newest[2]
                           : newest[3];
}

/* A name without its newest version stands for its name object. */
static void mark_name(struct keyref_set *set, const struct keyref_object *member)
{
    uint32_t newest = newest_of(set, member);
    bool has_named = false;

    for (size_t i = 0; i < set->count; i++) {
        struct keyref_object *object = &set->list[i];

        if (!keyref_same_name(member, object)) {
            object->mark = object->mark == KEYREF_PART ? KEYREF_RIVAL : object->mark;
            set->several = set->several || (object->mark == KEYREF_NAMED &&
                                            (keyref_is_key(object) || keyref_is_head(object)));
            continue;
        }
        if (object->mark == KEYREF_PART && keyref_is_version(object) && object->version == newest &&
            object->part != KEY_NAME_HMAC) {
            object->mark = KEYREF_NAMED;
        }
        object->mark = object->mark == KEYREF_NAMED ? KEYREF_NAMED : KEYREF_PART;
        has_named = has_named || object->mark == KEYREF_NAMED;
    }
    for (size_t i = 0; !has_named && i < set->count; i++) {
        if (keyref_is_head(&set->list[i]) && keyref_same_name(member, &set->list[i])) {
            set->list[i].mark = KEYREF_NAMED;
        }
    }
}

/* ---- a key or a version ---- */

/* Live halves need a CKA_ID to prove it. */
bool keyref_is_one_key(const struct keyref_object *object, const struct keyref_object *other)
{
    bool kept = object->until_unix_s > 0 && other->until_unix_s > 0;

    if (keyref_is_copy(object, other)) {
        return true;
    }
    if (keyref_is_version(object) && keyref_is_version(other)) {
        return keyref_same_name(object, other) && object->version == other->version &&
               object->part != other->part;
    }
    if (bytes_compare(object->key_id, other->key_id) != 0) {
        return false;
    }
    if (object->object_class == other->object_class) {
        return kept && is_certificate(object);
    }
    return is_of_pair(object) && is_of_pair(other) && (object->key_id.size > 0 || kept);
}

/* A live certificate stays when its key goes, so it does not count beside a key. */
static bool are_one_key(struct keyref_object *const *named, size_t count)
{
    bool has_other = false;

    for (size_t i = 0; i < count; i++) {
        has_other = has_other || !is_certificate(named[i]);
    }
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < i; k++) {
            bool stays = (is_certificate(named[i]) && named[i]->until_unix_s == 0) ||
                         (is_certificate(named[k]) && named[k]->until_unix_s == 0);

            if (!(stays && has_other) && !keyref_is_one_key(named[i], named[k])) {
                return false;
            }
        }
    }
    return true;
}

static bool is_kin(const struct keyref_object *object, const struct keyref_object *other)
{
    return is_same(object->key_id, other->key_id) ||
           (other->part != KEY_NAME_PUBLIC && object->part != KEY_NAME_PUBLIC &&
            object->created_unix_s > 0 && object->created_unix_s == other->created_unix_s);
}

/* Return the only object that is this @part of the version of @named, or NULL. With @kin it must
 * also have been made together with @named. Sets *several if there is more than one. */
static const struct keyref_object *only_part(const struct keyref_set *set,
                                             const struct keyref_object *named,
                                             enum key_name_part part, bool kin, bool *several)
{
    const struct keyref_object *only = NULL;

    for (size_t i = 0; i < set->count; i++) {
        const struct keyref_object *object = &set->list[i];

        if (object->part != part || !same_version(named, object) ||
            (kin && !is_kin(named, object))) {
            continue;
        }
        if (only != NULL && !keyref_is_copy(only, object)) {
            *several = true;
            return NULL;
        }
        only = object;
    }
    return only;
}

/* Only the key stands for its whole version. If two keys have one number, a part stays out unless
 * it is clear whose it is. */
static void mark_parts(struct keyref_set *set, const struct keyref_object *named)
{
    enum keyref_mark mark = named->part == KEY_NAME_KEY ? KEYREF_PART : KEYREF_COMPANION;
    bool twins = false;

    for (enum key_name_part part = KEY_NAME_KEY; part < KEY_NAME_PARTS; part++) {
        (void)only_part(set, named, part, false, &twins);
    }
    for (enum key_name_part part = KEY_NAME_KEY; part < KEY_NAME_PARTS; part++) {
        const struct keyref_object *only =
            part != named->part ? only_part(set, named, part, twins, &twins) : NULL;

        for (size_t i = 0; only != NULL && i < set->count; i++) {
            if (set->list[i].mark < mark && keyref_is_copy(only, &set->list[i])) {
                set->list[i].mark = mark;
            }
        }
    }
}

/* Applications give a key's CKA_ID to its successor. Does the label of @object tie it to another
 * object that has the place of @chosen? */
static bool has_other_owner(const struct keyref_set *set, const struct keyref_object *chosen,
                            const struct keyref_object *object)
{
    for (size_t i = 0; !is_same(chosen->label, object->label) && i < set->count; i++) {
        const struct keyref_object *other = &set->list[i];

        if (other->object_class == chosen->object_class && is_same(other->key_id, chosen->key_id) &&
            is_same(other->label, object->label) && !keyref_is_copy(other, chosen)) {
            return true;
        }
    }
    return false;
}

/* A second private or public key with the same CKA_ID is another key. */
static bool is_companion(const struct keyref_set *set, struct keyref_object *const *chosen,
                         size_t count, const struct keyref_object *object)
{
    bool related = false;

    for (size_t i = 0; i < count; i++) {
        if (same_folder(chosen[i], object) && is_of_pair(chosen[i]) &&
            is_same(chosen[i]->key_id, object->key_id) &&
            !(keyref_is_version(chosen[i]) && keyref_is_version(object) &&
              !keyref_same_name(chosen[i], object))) {
            if (chosen[i]->object_class == object->object_class && !is_certificate(object)) {
                return false;
            }
            related = related || !has_other_owner(set, chosen[i], object);
        }
    }
    return related;
}

/* Append the objects with @mark to @list, as far as they fit. Returns false if some do not. */
static bool collect(struct keyref_set *set, enum keyref_mark mark,
                    struct keyref_object *list[KEYREF_KEYS_MAX], size_t *count)
{
    for (size_t i = 0; i < set->count; i++) {
        if (set->list[i].mark == mark) {
            if (*count == KEYREF_KEYS_MAX) {
                return false;
            }
            list[(*count)++] = &set->list[i];
        }
    }
    return true;
}

static void mark_companions(struct keyref_set *set)
{
    struct keyref_object *chosen[KEYREF_KEYS_MAX];
    size_t count = 0;

    (void)collect(set, KEYREF_NAMED, chosen, &count);
    (void)collect(set, KEYREF_RIVAL, chosen, &count);
    (void)collect(set, KEYREF_PART, chosen, &count);
    for (size_t i = 0; i < set->count; i++) {
        struct keyref_object *object = &set->list[i];

        if (object->mark == KEYREF_UNRELATED && is_of_pair(object) &&
            is_companion(set, chosen, count, object)) {
            object->mark = KEYREF_COMPANION;
        }
    }
}

static void mark_key(struct keyref_set *set)
{
    struct keyref_object *named[KEYREF_KEYS_MAX];
    size_t count = 0;
    bool fit = collect(set, KEYREF_NAMED, named, &count);

    if (count == 0) { /* Of a version, only the HMAC key may be left. */
        fit = collect(set, KEYREF_PART, named, &count);
    }
    set->kind = count > 0 ? KEYREF_KEY : KEYREF_NOTHING;
    set->several = !fit || !are_one_key(named, count);
    for (size_t i = 0; i < set->count; i++) {
        if (set->list[i].mark == KEYREF_PART && named[0]->mark == KEYREF_NAMED) {
            set->list[i].mark = KEYREF_UNRELATED; /* until it is clear whose part it is */
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (keyref_is_version(named[i])) {
            set->kind = KEYREF_VERSION;
            mark_parts(set, named[i]);
        }
    }
}

/* ---- the result ---- */

/* Of two names of one spelling, a use takes the live one. */
static const struct keyref_object *choose_whole(const struct keyref_set *set,
                                                const struct keyref *ref)
{
    const struct keyref_object *chosen = NULL;

    for (size_t i = 0; i < set->count; i++) {
        const struct keyref_object *object = &set->list[i];

        if (object->mark >= KEYREF_PART && is_whole(ref, object) &&
            (chosen == NULL || object->until_unix_s == 0)) {
            chosen = object;
        }
    }
    return chosen;
}

static bool straddles(const struct keyref_set *set)
{
    const struct keyref_object *first = NULL;

    for (size_t i = 0; i < set->count; i++) {
        const struct keyref_object *object = &set->list[i];

        if ((object->hits & BY_CHOSEN) != 0) {
            first = first != NULL ? first : object;
            if (!same_folder(first, object) && !keyref_is_copy(first, object)) {
                return true;
            }
        }
    }
    return false;
}

void keyref_choose(struct keyref_set *set, struct keyref ref)
{
    const struct keyref_object *whole;
    bool name_wins;

    ref.own_folder = set->own_folder;
    note_hits(set, &ref);
    name_wins = does_name_win(set);
    drop_spare_names(set);
    for (size_t i = 0; i < set->count; i++) {
        set->list[i].mark = first_mark(&ref, &set->list[i], name_wins);
    }
    set->several = set->contested = false;
    whole = choose_whole(set, &ref);
    if (whole != NULL) {
        set->kind = KEYREF_NAME;
        mark_name(set, whole);
    } else {
        mark_key(set);
    }
    mark_companions(set);
    for (size_t i = 0; i < set->count; i++) {
        struct keyref_object *object = &set->list[i];

        set->contested = set->contested || object->mark == KEYREF_RIVAL;
        if (is_whole(&ref, object)) {
            object->hits |= KEYREF_BY_SERIES;
        }
    }
    set->straddles = straddles(set);
    set->several = set->several || set->contested || set->straddles;
}

void keyref_resolve(struct keyref_set *set, const char *text)
{
    struct keyref ref;

    keyref_read(text, &ref);
    keyref_choose(set, ref);
}

bool keyref_has_lost_name(const struct keyref_set *set)
{
    for (size_t i = 0; i < set->count; i++) {
        if (set->list[i].mark == KEYREF_RIVAL && (set->list[i].hits & KEYREF_BY_NAME) != 0) {
            return true;
        }
    }
    return false;
}

const struct keyref_object *keyref_member(const struct keyref_set *set)
{
    for (size_t i = 0; set->kind >= KEYREF_VERSION && i < set->count; i++) {
        const struct keyref_object *object = &set->list[i];

        if (object->mark >= KEYREF_PART &&
            (set->kind == KEYREF_NAME ? (object->hits & KEYREF_BY_SERIES) != 0
                                      : keyref_is_version(object))) {
            return object;
        }
    }
    return NULL;
}

bool keyref_is_meant(const struct keyref_set *set, const struct keyref_object *object)
{
    return object->mark >= KEYREF_PART &&
           (set->kind == KEYREF_KEY || object->name.size > 0 || keyref_is_key(object));
}
