/* Decides which objects a text means. See keyref.h. */
#include "cli/object/keyref.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/cryptoki.h"
#include "base/text.h"
#include "cli/term/output.h"

#define SHOWN_MAX 8u          /* keys that an error lists */
#define SHOWN_ID_SIZE_MAX 64u /* as in the lists of keys */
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

static bool is_version(const struct keyref_object *object)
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

static bool is_key(const struct keyref_object *object)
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

static bool same_name(const struct keyref_object *object, const struct keyref_object *other)
{
    return is_same(object->name, other->name) &&
           memcmp(object->series, other->series, KEY_NAME_SERIES_SIZE) == 0;
}

static bool same_version(const struct keyref_object *object, const struct keyref_object *other)
{
    return is_version(object) && is_version(other) && object->version > 0 &&
           object->version == other->version && same_name(object, other);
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
        return same_name(object, other);
    }
    return keyref_same_id(object, other) && !keyref_are_twins(object, other) &&
           (!is_version(object) || !is_version(other) ||
            bytes_compare(object->key_id, other->key_id) == 0);
}

unsigned keyref_hits(const struct keyref *ref, const struct keyref_object *object)
{
    bool needs_no_folder = object->folder.size == 0 || is_same(ref->own_folder, object->folder);
    bool in_given_folder = is_same(ref->folder, object->folder);
    bool in_reach = ref->folder.size > 0 ? in_given_folder : needs_no_folder;
    const struct bytes id = {ref->id, ref->folder.size == 0 || in_given_folder ? ref->id_size : 0};
    bool by_name = in_reach && is_same(ref->name, object->name) &&
                   (ref->version == 0 || (is_version(object) && ref->version == object->version));
    bool by_label = (needs_no_folder && is_same(ref->text, object->label)) ||
                    (in_given_folder && is_same(ref->label, object->label));
    bool by_object = is_same(id, (struct bytes){object->id, sizeof object->id}) ||
                     (has_other_id(object) &&
                      is_same(id, (struct bytes){object->other_id, sizeof object->other_id}));
    bool by_series =
        object->name.size > 0 && is_same(id, (struct bytes){object->series, sizeof object->series});

    return (by_name ? KEYREF_BY_NAME : 0) | (by_series ? KEYREF_BY_SERIES : 0) |
           (by_label ? KEYREF_BY_LABEL : 0) |
           (in_reach && is_same(id, object->key_id) ? KEYREF_BY_KEY_ID : 0) |
           (by_object ? KEYREF_BY_OBJECT : 0);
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
                             object->folder.size + 1);
    if (at == NULL) {
        return QH_ENOMEM;
    }
    added.label = copy_to(&at, object->label);
    added.key_id = copy_to(&at, object->key_id);
    added.name = copy_to(&at, object->name);
    added.folder = copy_to(&at, object->folder);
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

/* ---- what the text fits ---- */

/* Note the hits. A label such as "db 01" is taken for a pasted id only if no object has it. */
static void note_hits(struct keyref_set *set, const struct keyref *ref)
{
    struct keyref inside = *ref;
    unsigned seen = 0;

    for (size_t i = 0; i < set->count; i++) {
        struct keyref_object *object = &set->list[i];

        object->mark = KEYREF_UNRELATED;
        object->hits = keyref_hits(ref, object);
        seen |= object->hits;
        inside.own_folder = object->folder;
        object->needs_folder = object->hits == 0 && keyref_hits(&inside, object) != 0;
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

        if ((object->hits & KEYREF_BY_LABEL) == 0 || !is_key(object)) {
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
    if ((object->hits & KEYREF_BY_LABEL) != 0) {
        return name_wins && is_key(object) ? KEYREF_RIVAL : KEYREF_NAMED;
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

        if (same_name(member, object) && object->version > newest[rank]) {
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

        if (!same_name(member, object)) {
            object->mark = object->mark == KEYREF_PART ? KEYREF_RIVAL : object->mark;
            set->several = set->several || (object->mark == KEYREF_NAMED &&
                                            (is_key(object) || keyref_is_head(object)));
            continue;
        }
        if (object->mark == KEYREF_PART && is_version(object) && object->version == newest &&
            object->part != KEY_NAME_HMAC) {
            object->mark = KEYREF_NAMED;
        }
        object->mark = object->mark == KEYREF_NAMED ? KEYREF_NAMED : KEYREF_PART;
        has_named = has_named || object->mark == KEYREF_NAMED;
    }
    for (size_t i = 0; !has_named && i < set->count; i++) {
        if (keyref_is_head(&set->list[i]) && same_name(member, &set->list[i])) {
            set->list[i].mark = KEYREF_NAMED;
        }
    }
}

/* ---- a key or a version ---- */

/* Do two objects that the text fits make one key? Live halves need a CKA_ID to prove it. */
static bool is_one_key(const struct keyref_object *object, const struct keyref_object *other)
{
    bool kept = object->until_unix_s > 0 && other->until_unix_s > 0;

    if (keyref_is_copy(object, other)) {
        return true;
    }
    if (is_version(object) && is_version(other)) {
        return same_name(object, other) && object->version == other->version &&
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

            if (!(stays && has_other) && !is_one_key(named[i], named[k])) {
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
            !(is_version(chosen[i]) && is_version(object) && !same_name(chosen[i], object))) {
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
        if (is_version(named[i])) {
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

        if ((object->hits & (KEYREF_BY_NAME | KEYREF_BY_LABEL | KEYREF_BY_KEY_ID)) != 0) {
            first = first != NULL ? first : object;
            if (!same_folder(first, object) && !keyref_is_copy(first, object)) {
                return true;
            }
        }
    }
    return false;
}

void keyref_resolve(struct keyref_set *set, const char *text)
{
    const struct keyref_object *whole;
    struct keyref ref;
    bool name_wins;

    keyref_read(text, &ref);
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

const struct keyref_object *keyref_member(const struct keyref_set *set)
{
    for (size_t i = 0; set->kind >= KEYREF_VERSION && i < set->count; i++) {
        const struct keyref_object *object = &set->list[i];

        if (object->mark >= KEYREF_PART &&
            (set->kind == KEYREF_NAME ? (object->hits & KEYREF_BY_SERIES) != 0
                                      : is_version(object))) {
            return object;
        }
    }
    return NULL;
}

bool keyref_is_meant(const struct keyref_set *set, const struct keyref_object *object)
{
    return object->mark >= KEYREF_PART &&
           (set->kind == KEYREF_KEY || object->name.size > 0 || is_key(object));
}

/* ---- several keys ---- */

static bool is_shown_whole(const struct keyref_object *object)
{
    return keyref_is_head(object) || (object->hits & KEYREF_BY_SERIES) != 0;
}

static bool is_shown_with(const struct keyref_object *object, const struct keyref_object *shown)
{
    return is_shown_whole(object) || is_shown_whole(shown) ? same_name(object, shown)
                                                           : is_one_key(object, shown);
}

/* Return an id that stands only for the key or name of @shown. */
static struct bytes id_among(const struct keyref_set *set, const struct keyref_object *shown)
{
    const struct bytes own = {shown->id, sizeof shown->id};
    const struct bytes series = {shown->series, sizeof shown->series};
    bool whole = is_shown_whole(shown);

    for (size_t i = 0; !whole && i < set->count; i++) {
        if (keyref_are_twins(shown, &set->list[i])) {
            return (struct bytes){shown->other_id, sizeof shown->other_id};
        }
    }
    if (whole ? !keyref_is_head(shown)
              : shown->key_id.size == 0 || shown->key_id.size > SHOWN_ID_SIZE_MAX) {
        return whole ? series : own;
    }
    for (size_t i = 0; i < set->count; i++) {
        const struct keyref_object *other = &set->list[i];

        if (whole && keyref_same_id(shown, other) && !same_name(shown, other)) {
            return series;
        }
        if (!whole && !is_one_key(shown, other) &&
            (is_same(shown->key_id, other->key_id) ||
             ((shown->hits & KEYREF_BY_KEY_ID) != 0 && other->hits != 0))) {
            return own;
        }
    }
    return whole ? own : shown->key_id;
}

static void show(const struct keyref_set *set, const struct keyref_object *shown,
                 char detail[KEYREF_DETAIL_ROOM])
{
    char hex[2 * SHOWN_ID_SIZE_MAX + 1], until[OUTPUT_TIME_ROOM] = "", what[128];
    struct bytes id = id_among(set, shown);
    const struct bytes folder = id.base == shown->key_id.base ? shown->folder : (struct bytes){0};
    size_t versions = 0;

    for (size_t i = 0; i < set->count; i++) {
        const struct keyref_object *other = &set->list[i];

        versions += is_version(other) && other->part == KEY_NAME_KEY && same_name(shown, other);
    }
    if (keyref_live_copy(set, shown) != NULL) {
        (void)snprintf(what, sizeof what, "an old record of a key that is in use again");
    } else if (is_shown_whole(shown) && shown->until_unix_s > 0) {
        (void)snprintf(what, sizeof what, "a name with %zu version%s", versions,
                       versions == 1 ? "" : "s");
    } else {
        (void)snprintf(what, sizeof what, "%s",
                       is_shown_whole(shown) ? "a name with all its versions"
                       : is_version(shown)   ? "a version of a name"
                       : is_key(shown)       ? "a key without a name"
                                             : "an object that is no key");
    }
    if (shown->folder.size > 0) {
        (void)text_append(what, sizeof what, " in the folder %.*s", (int)shown->folder.size,
                          (const char *)shown->folder.base);
    }
    if (shown->until_unix_s > 0) {
        (void)output_time(shown->until_unix_s, TIME_SECOND, until);
    }
    (void)text_append(detail, KEYREF_DETAIL_ROOM, "\n%.*s%s%s  %s%s%s%s", (int)folder.size,
                      folder.size > 0 ? (const char *)folder.base : "", folder.size > 0 ? "/" : "",
                      sodium_bin2hex(hex, sizeof hex, id.base, id.size), what,
                      until[0] != '\0' ? ", destroyed and kept until " : "", until,
                      until[0] != '\0' ? " UTC" : "");
}

/* A key is shown by its most telling object. */
static unsigned rank_of(const struct keyref_object *object)
{
    return keyref_is_head(object)                                     ? 0
           : is_key(object) && object->object_class != CKO_PUBLIC_KEY ? 1
                                                                      : 2;
}

/* Within a rank, live keys come first, and then the key that was destroyed last. */
static bool is_shown_before(const struct keyref_object *object, const struct keyref_object *other)
{
    if (rank_of(object) != rank_of(other)) {
        return rank_of(object) < rank_of(other);
    }
    if (object->until_unix_s == 0 || other->until_unix_s == 0) {
        return other->until_unix_s > 0;
    }
    return object->destroyed_revision != other->destroyed_revision
               ? object->destroyed_revision > other->destroyed_revision
               : object->until_unix_s > other->until_unix_s;
}

const char *keyref_explain(const struct keyref_set *set, char ret_detail[KEYREF_DETAIL_ROOM])
{
    const struct keyref_object *shown[SHOWN_MAX + 1] = {NULL};

    (void)snprintf(ret_detail, KEYREF_DETAIL_ROOM,
                   "this name matches several keys; give one of these ids instead:");
    for (size_t count = 0; count <= SHOWN_MAX; count++) {
        for (size_t i = 0; i < set->count; i++) {
            const struct keyref_object *object = &set->list[i];
            bool is_next = object->hits != 0 && object->mark != KEYREF_UNRELATED &&
                           (shown[count] == NULL || is_shown_before(object, shown[count]));

            for (size_t k = 0; is_next && k < count; k++) {
                is_next = !is_shown_with(object, shown[k]);
            }
            shown[count] = is_next ? object : shown[count];
        }
        if (shown[count] == NULL) {
            return ret_detail;
        }
        if (count < SHOWN_MAX) {
            show(set, shown[count], ret_detail);
        }
    }
    (void)text_append(ret_detail, KEYREF_DETAIL_ROOM,
                      "\nand more, which `quadhsm key list` and `quadhsm key deleted` show");
    return ret_detail;
}

/* ---- the label of a name ---- */

/* An older version keeps a label that somebody has chosen for it. */
static bool is_older(const struct keyref_set *set, const struct keyref_object *object)
{
    for (size_t i = 0; object->until_unix_s == 0 && i < set->count; i++) {
        const struct keyref_object *head = &set->list[i];

        if (keyref_is_head(head) && head->until_unix_s == 0 && same_name(head, object)) {
            return object->version != head->version;
        }
    }
    return false;
}

const struct keyref_object *keyref_label_holder(const struct keyref_set *set)
{
    const struct keyref_object *holder = NULL;

    for (size_t i = 0; set->kind == KEYREF_VERSION && !set->contested && i < set->count; i++) {
        const struct keyref_object *object = &set->list[i];

        if (object->mark != KEYREF_NAMED || !is_key(object)) {
            continue;
        }
        if (object->hits != KEYREF_BY_LABEL || !is_version(object) ||
            object->part == KEY_NAME_HMAC || is_older(set, object) ||
            (holder != NULL && !same_name(holder, object))) {
            return NULL;
        }
        holder = holder == NULL || object->until_unix_s == 0 ? object : holder;
    }
    return holder;
}

const char *keyref_explain_label(const struct keyref_set *set, char ret_detail[KEYREF_DETAIL_ROOM])
{
    const struct keyref_object *holder = keyref_label_holder(set);

    for (size_t i = 0; holder != NULL && i < set->count; i++) {
        const struct keyref_object *other = &set->list[i];

        if (is_version(other) && same_name(holder, other) && other->version != holder->version) {
            char name[KEYREF_NAME_ROOM];

            (void)keyref_full_name(holder, name);
            (void)snprintf(ret_detail, KEYREF_DETAIL_ROOM,
                           "nothing was changed, because this label moves between the versions of "
                           "a name: give the name %s, or one version such as %s:v%" PRIu32,
                           name, name, holder->version);
            return ret_detail;
        }
    }
    return NULL;
}
