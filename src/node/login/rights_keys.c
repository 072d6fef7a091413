/* Resolves the KEY of a question about rights. See rights_keys.h. */
#include "node/login/rights_keys.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/paste.h"
#include "base/text.h"
#include "node/object/key_gate.h"
#include "node/request/limited.h"
#include "node/view/view_named.h"
#include "wire/frame.h"

enum { CLASS_OTHER = 1, CLASS_OTHER_HALF, CLASS_WANTED, RANK_OF_NAME };

struct search {
    struct rights_keys *keys;
    struct bytes folder;               /* base NULL: the user's own one, or none */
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

/* Returns 0 for an object that is not meant. Auditors must not learn of data objects. */
static unsigned rank_of(const struct search *search, const struct object *object)
{
    struct bytes folder = limited_target(object).folder;
    bool in_reach = search->folder.base != NULL
                        ? bytes_compare(folder, search->folder) == 0
                        : folder.size == 0 || bytes_compare(folder, search->keys->home) == 0;

    return object->object_class != CKO_DATA && in_reach ? rank_of_class(search->keys, object) : 0;
}

static bool is_same_target(const struct object *one, const struct object *other)
{
    struct key_rights_target a = limited_target(one), b = limited_target(other);

    return bytes_compare(a.folder, b.folder) == 0 && bytes_compare(a.text, b.text) == 0;
}

/* @found may be NULL. */
static void offer(struct search *search, const struct view_object *found)
{
    struct rights_keys *keys = search->keys;
    unsigned rank = found != NULL ? rank_of(search, found->object) : 0;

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

/* ---- the readings ---- */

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

/* Returns 0 unless @suffix is ":vN". */
static uint64_t version_in(const char *suffix)
{
    bool is_version =
        strncmp(suffix, ":v", 2) == 0 && suffix[2 + strspn(suffix + 2, "0123456789")] == '\0';

    return is_version ? strtoull(suffix + 2, NULL, 10) : 0;
}

static QH_RESULT offer_name(struct search *search, const char *text)
{
    struct rights_keys *keys = search->keys;
    const struct bytes name = {(const uint8_t *)text, strcspn(text, ":")};
    const struct view_object *head =
        key_name_valid(name) ? view_named_head(keys->view, keys->partition, name) : NULL;
    uint64_t version = version_in(text + name.size);

    if (head == NULL || (version == 0 && text[name.size] != '\0')) {
        return QH_OK;
    }
    if (version == 0 && keys->all_versions) {
        return offer_all(search, CKA_QUADHSM_NAME, name);
    }
    keys->version = version;
    version = version > 0 ? version : named_version(head->object);
    offer(search, view_named_part(keys->view, keys->partition->id,
                                  (struct named_place){head->object, version, KEY_NAME_KEY}));
    return QH_OK;
}

static QH_RESULT offer_id(struct search *search, const char *text)
{
    uint8_t id[RIGHTS_KEYS_TEXT_LENGTH_MAX / 2];
    size_t size = paste_id(text, id, sizeof id);
    const struct view_object *found =
        size == OBJECT_ID_SIZE ? view_object(search->keys->view, search->keys->partition->id, id)
                               : NULL;

    if (found != NULL && search->folder.base == NULL) {
        search->folder = object_bytes(found->object, CKA_QUADHSM_FOLDER);
    }
    offer(search, found);
    return search->keys->count > 0 ? QH_OK : offer_all(search, CKA_ID, (struct bytes){id, size});
}

static QH_RESULT offer_readings(struct search *search, const char *text)
{
    struct rights_keys *keys = search->keys;
    struct key_rights_target target = rights_keys_split(text);
    const char *rest = text + strlen(text) - target.text.size;
    enum qh_err err;

    search->folder = target.folder;
    err = offer_name(search, rest);
    keys->by_name = keys->count > 0;
    keys->version = keys->by_name ? keys->version : 0;
    search->rank = keys->by_name ? RANK_OF_NAME : 0;
    if (err == QH_OK) {
        err = offer_all(search, CKA_LABEL, target.text);
    }
    if (err == QH_OK && keys->count == 0) {
        err = offer_id(search, rest);
    }
    search->folder = (struct bytes){NULL, 0};
    if (err == QH_OK && keys->count == 0 && target.folder.base != NULL) {
        err = offer_all(search, CKA_LABEL, text_bytes(text)); /* A label may have a '/'. */
    }
    return err;
}

QH_RESULT rights_keys_find(struct rights_keys *keys, const char *text, const char **ret_detail)
{
    char one[KEY_RIGHTS_PATTERN_ROOM], other[KEY_RIGHTS_PATTERN_ROOM];
    struct search search = {.keys = keys};
    enum qh_err err = offer_readings(&search, text);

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
        *ret_detail =
            explain_text("several keys match: give one of them, such as '%s' or '%s'",
                         key_rights_pattern_for(limited_target(keys->list[0]->object), one),
                         key_rights_pattern_for(limited_target(search.rival), other));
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
