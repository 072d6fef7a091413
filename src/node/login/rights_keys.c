/* Resolves the KEY of a question about rights. See rights_keys.h. */
#include "node/login/rights_keys.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/text.h"
#include "node/object/key_gate.h"
#include "node/object/resolve.h"
#include "node/request/limited.h"
#include "node/view/view_named.h"
#include "wire/frame.h"

enum { CLASS_OTHER = 1, CLASS_OTHER_HALF, CLASS_WANTED };

struct search {
    struct rights_keys *keys;
    unsigned rank;                     /* of the keys so far */
    const struct object *rival;        /* has that rank, and another target */
    const struct object *other_folder; /* has any rank, and another folder */
};

struct key_rights_target rights_keys_split(const char *text)
{
    struct bytes folder = {(const uint8_t *)text, strcspn(text, "/")};

    if (text[folder.size] == '/' && (folder.size == 0 || key_name_is_folder(folder))) {
        return (struct key_rights_target){folder, text_bytes(text + folder.size + 1)};
    }
    return (struct key_rights_target){.text = text_bytes(text)};
}

static bool needs_no_login(const struct rights_keys *keys, const struct object *object)
{
    return !object->is_private && key_gate_purpose(keys->partition, false, object) == PURPOSE_NONE;
}

/* ---- choosing among objects ---- */

static unsigned rank_of_class(const struct rights_keys *keys, const struct object *object)
{
    if (object->object_class == CKO_PUBLIC_KEY || object->object_class == CKO_PRIVATE_KEY) {
        return (object->object_class == CKO_PUBLIC_KEY) == keys->public_half ? CLASS_WANTED
                                                                             : CLASS_OTHER_HALF;
    }
    return object->object_class == CKO_SECRET_KEY ? CLASS_WANTED : CLASS_OTHER;
}

static bool is_same_target(const struct object *one, const struct object *other)
{
    struct key_rights_target a = limited_target(one), b = limited_target(other);

    return bytes_compare(a.folder, b.folder) == 0 && bytes_compare(a.text, b.text) == 0;
}

/* @found may be NULL. Auditors must not learn of data objects. */
static void offer(struct search *search, const struct view_object *found)
{
    struct rights_keys *keys = search->keys;
    unsigned rank = found != NULL && found->object->object_class != CKO_DATA
                        ? rank_of_class(keys, found->object)
                        : 0;

    if (rank > 0 && keys->count > 0 &&
        bytes_compare(limited_target(keys->list[0]->object).folder,
                      limited_target(found->object).folder) != 0) {
        search->other_folder = found->object;
        return;
    }
    if (rank == 0 || rank < search->rank) {
        return;
    }
    if (rank > search->rank) {
        search->rank = rank;
        search->rival = NULL;
        keys->total = keys->count = 0;
    }
    keys->total++;
    if (keys->count > 0 && !is_same_target(keys->list[0]->object, found->object)) {
        search->rival = found->object;
    } else if (keys->count < RIGHTS_KEYS_MAX) {
        keys->list[keys->count++] = found;
    } else if (needs_no_login(keys, found->object)) {
        keys->list[RIGHTS_KEYS_MAX - 1] = found;
    }
}

/* ---- what the text means ---- */

static QH_RESULT offer_all(struct search *search, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    const struct attribute wanted = {type, value};
    struct view_query query = {.partition = search->keys->partition->id,
                               .template = {&wanted, 1},
                               .with_private = true,
                               .limit = RIGHTS_KEYS_MAX * RIGHTS_KEYS_MAX,
                               .steps = UINT_MAX,
                               .patient = true};
    struct view_page page = {.more = value.size > 0};

    while (page.more) {
        enum qh_err err = view_find(search->keys->view, &query, &page);

        if (err != QH_OK) {
            return err;
        }
        for (unsigned i = 0; i < page.count; i++) {
            offer(search, page.list[i]);
            query.after = page.list[i]->id;
            query.after_created = page.list[i]->create_revision;
        }
        free(page.list);
    }
    return QH_OK;
}

/* @member is an object of the name. @version is 0 for the whole name. */
static QH_RESULT offer_name(struct search *search, const struct keyref_object *member,
                            uint64_t version)
{
    struct rights_keys *keys = search->keys;
    const struct view_object *head = view_named_head(keys->view, keys->partition, member->name);

    if (version == 0 && keys->all_versions) {
        return offer_all(search, CKA_QUADHSM_NAME, member->name);
    }
    if (head != NULL) {
        keys->version = version;
        version = version > 0 ? version : named_version(head->object);
        offer(search, view_named_part(keys->view, keys->partition->id,
                                      (struct named_place){head->object, version, KEY_NAME_KEY}));
    }
    return QH_OK;
}

static QH_RESULT offer_meant(struct search *search, const struct keyref_set *set)
{
    const struct keyref_object *member = keyref_member(set);
    struct rights_keys *keys = search->keys;
    enum qh_err err = QH_OK;

    if (member != NULL && (member->hits & (KEYREF_BY_NAME | KEYREF_BY_SERIES)) != 0) {
        err = offer_name(search, member, set->kind == KEYREF_VERSION ? member->version : 0);
        keys->by_name = keys->count > 0;
    }
    for (size_t i = 0; i < set->count; i++) {
        const struct keyref_object *object = &set->list[i];

        if (object->mark == KEYREF_NAMED && keyref_is_key(object) &&
            !(keys->by_name && keyref_same_name(member, object))) {
            offer(search, object->stored);
        }
    }
    for (size_t i = 0; search->rank <= CLASS_OTHER && i < set->count; i++) {
        if (set->list[i].mark == KEYREF_NAMED) {
            offer(search, set->list[i].stored);
        }
    }
    return err;
}

/* As in a pattern, a leading '/' means a key outside all folders. If the user's own request would
 * be refused for a missing right, the question is about that key. */
static QH_RESULT resolve_for_user(const struct rights_keys *keys, const char *text,
                                  struct resolve *resolve)
{
    const bool is_outside = text[0] == '/';
    Quadhsm__Resolve ask = {
        .key = wire_lend(text_bytes(text + is_outside)), .with_parts = true, .strict = is_outside};
    enum qh_err err;

    *resolve = (struct resolve){.view = keys->view,
                                .partition = keys->partition->id,
                                .rights = keys->rights,
                                .own_folder = is_outside ? (struct bytes){NULL, 0} : keys->home,
                                .with_private = true,
                                .is_auditor = true,
                                .with_all = true,
                                .steps = UINT_MAX};
    err = resolve_run(resolve, &ask);
    if (err == QH_OK && resolve->set.kind == KEYREF_NOTHING && resolve->forbidden == NULL &&
        is_outside) {
        resolve_close(resolve);
        ask = (Quadhsm__Resolve){.key = wire_lend(text_bytes(text)), .with_parts = true};
        resolve->own_folder = keys->home;
        err = resolve_run(resolve, &ask);
    }
    if (err == QH_OK && resolve->forbidden != NULL) {
        resolve_close(resolve);
        resolve->with_forbidden = true;
        err = resolve_run(resolve, &ask);
    }
    return err;
}

QH_RESULT rights_keys_find(struct rights_keys *keys, const char *text, const char **ret_detail)
{
    char one[KEY_RIGHTS_PATTERN_ROOM], other[KEY_RIGHTS_PATTERN_ROOM];
    struct search search = {.keys = keys};
    SCOPED(resolve_close) struct resolve resolve = {.view = NULL};
    enum qh_err err = resolve_for_user(keys, text, &resolve);

    if (err == QH_OK && keyref_has_lost_name(&resolve.set)) {
        *ret_detail = "several keys match, one by its name and another by its label: give NAME:vN, "
                      "or an id from quadhsm key list";
        return QH_EINVAL;
    }
    if (err == QH_OK) {
        err = offer_meant(&search, &resolve.set);
    }
    if (err != QH_OK) {
        return err;
    }
    if (keys->count == 0) {
        *ret_detail = "no key has this name, label or id: let co or an auditor run quadhsm key "
                      "list, and write FOLDER/ before a key in a folder";
        return QH_ENOTFOUND;
    }
    search.rival = search.rival != NULL ? search.rival : search.other_folder;
    if (search.rival != NULL) {
        (void)key_rights_pattern_for(limited_target(keys->list[0]->object), one);
        (void)key_rights_pattern_for(limited_target(search.rival), other);
        *ret_detail =
            strcmp(one, text) == 0 || strcmp(other, text) == 0
                ? "several keys match: give the id of one of them from quadhsm key list"
                : explain_text("several keys match: give one of them, such as '%s' or '%s'", one,
                               other);
        return QH_EINVAL;
    }
    return QH_OK;
}

/* ---- the answer ---- */

static bool copy_bytes(ProtobufCBinaryData *field, struct bytes value)
{
    if (value.size > 0) {
        *field = wire_bytes(value);
    }
    return field->len == value.size;
}

QH_RESULT rights_keys_describe(const struct rights_keys *keys, Quadhsm__RightsInfoList *list)
{
    list->key_count = keys->total;
    for (unsigned i = 0; i < keys->count; i++) {
        const struct view_object *found = keys->list[i];
        const struct bytes id = {found->id, found->id != NULL ? OBJECT_ID_SIZE : 0};
        struct key_rights_target target = limited_target(found->object);
        Quadhsm__RightsKey *key =
            request_append_message(&list->keys, &list->n_keys, &quadhsm__rights_key__descriptor);

        if (key == NULL || !copy_bytes(&key->object, id) ||
            !copy_bytes(&key->folder, target.folder) || !copy_bytes(&key->text, target.text)) {
            return QH_ENOMEM;
        }
        key->object_class = found->object->object_class;
        key->version = (uint32_t)named_version(found->object);
        key->no_login = needs_no_login(keys, found->object);
        key->wraps = limited_key_wraps(found->object);
    }
    return QH_OK;
}
