/* Words what a text means, if that is not one key. See keyref.h. */
#include <inttypes.h>
#include <sodium.h>

#include "base/cryptoki.h"
#include "base/text.h"
#include "cli/object/keyref.h"
#include "cli/term/output.h"

#define SHOWN_MAX 8u          /* keys that an error lists */
#define SHOWN_ID_SIZE_MAX 64u /* as in the lists of keys */

static bool is_shown_whole(const struct keyref_object *object)
{
    return keyref_is_head(object) || (object->hits & KEYREF_BY_SERIES) != 0;
}

static bool is_shown_with(const struct keyref_object *object, const struct keyref_object *shown)
{
    return is_shown_whole(object) || is_shown_whole(shown) ? keyref_same_name(object, shown)
                                                           : keyref_is_one_key(object, shown);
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

        if (whole && keyref_same_id(shown, other) && !keyref_same_name(shown, other)) {
            return series;
        }
        if (!whole && !keyref_is_one_key(shown, other) &&
            (bytes_compare(shown->key_id, other->key_id) == 0 ||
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

        versions += keyref_is_version(other) && other->part == KEY_NAME_KEY &&
                    keyref_same_name(shown, other);
    }
    if (keyref_live_copy(set, shown) != NULL) {
        (void)snprintf(what, sizeof what, "an old record of a key that is in use again");
    } else if (is_shown_whole(shown) && shown->until_unix_s > 0) {
        (void)snprintf(what, sizeof what, "a name with %zu version%s", versions,
                       versions == 1 ? "" : "s");
    } else {
        (void)snprintf(what, sizeof what, "%s",
                       is_shown_whole(shown)      ? "a name with all its versions"
                       : keyref_is_version(shown) ? "a version of a name"
                       : keyref_is_key(shown)     ? "a key with only a label"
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
    return keyref_is_head(object)                                            ? 0
           : keyref_is_key(object) && object->object_class != CKO_PUBLIC_KEY ? 1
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

const char *keyref_noun(const struct keyref_set *set)
{
    unsigned hits = 0;

    for (size_t i = 0; i < set->count; i++) {
        hits |= set->list[i].hits;
    }
    return hits == KEYREF_BY_LABEL ? "label" : hits == KEYREF_BY_KEY_ID ? "id" : "name";
}

const char *keyref_explain(const struct keyref_set *set, char ret_detail[KEYREF_DETAIL_ROOM])
{
    const struct keyref_object *shown[SHOWN_MAX + 1] = {NULL};

    (void)snprintf(
        ret_detail, KEYREF_DETAIL_ROOM,
        "this %s matches several keys; give one of these ids instead:", keyref_noun(set));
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
                      "\nand more, which `quadhsm key list` and `quadhsm trash list` show");
    return ret_detail;
}

/* ---- the label of a name ---- */

/* An older version keeps a label that somebody has chosen for it. */
static bool is_older(const struct keyref_set *set, const struct keyref_object *object)
{
    for (size_t i = 0; object->until_unix_s == 0 && i < set->count; i++) {
        const struct keyref_object *head = &set->list[i];

        if (keyref_is_head(head) && head->until_unix_s == 0 && keyref_same_name(head, object)) {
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

        if (object->mark != KEYREF_NAMED || !keyref_is_key(object)) {
            continue;
        }
        if (object->hits != KEYREF_BY_LABEL || !keyref_is_version(object) ||
            object->part == KEY_NAME_HMAC || is_older(set, object) ||
            (holder != NULL && !keyref_same_name(holder, object))) {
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

        if (keyref_is_version(other) && keyref_same_name(holder, other) &&
            other->version != holder->version) {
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

/* ---- another folder ---- */

const char *keyref_explain_folder(const struct keyref_set *set, const char *text,
                                  const char *otherwise, char ret_detail[KEYREF_DETAIL_ROOM])
{
    const struct bytes folder = keyref_elsewhere(set);

    if (folder.size == 0) {
        return otherwise;
    }
    (void)snprintf(ret_detail, KEYREF_DETAIL_ROOM,
                   "there is such a key only in a folder: if you mean it, write %.*s/%s",
                   (int)folder.size, (const char *)folder.base, text);
    return ret_detail;
}
