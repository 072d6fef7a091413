/* Gives the names in tags to objects. */
#include "node/object/tag_names.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/tags.h"
#include "crypto/core/seal.h"
#include "hsm/lifecycle.h"
#include "hsm/named.h"
#include "hsm/record.h"
#include "node/request/node.h"

static unsigned count_names(const struct object *object)
{
    struct bytes name, tags = lifecycle_tags(object);
    struct bytes_reader reader;
    unsigned count = 0;

    bytes_reader_init(&reader, tags.base, tags.size);
    while (tags_read_name(&reader, &name)) {
        count++;
    }
    return count;
}

bool tag_names_are_among(const struct object *object, const struct object *other)
{
    struct bytes name, tags = lifecycle_tags(object);
    struct bytes_reader reader;
    bool among = count_names(object) <= count_names(other);

    bytes_reader_init(&reader, tags.base, tags.size);
    while (among && tags_read_name(&reader, &name)) {
        among = tags_have_name(lifecycle_tags(other), name);
    }
    return among;
}

QH_RESULT tag_names_check_version(const struct object *key, const char **ret_detail)
{
    if (key != NULL && object_flag(key, CKA_QUADHSM_HAND_OUT)) {
        *ret_detail = "a key that is handed out has no versions, because programs expect the same "
                      "key each time: give it only a label, and change keys in the program";
        return QH_ETEMPLATE;
    }
    if (count_names(key) == 0) {
        return QH_OK;
    }
    *ret_detail = "a key with versions cannot have the tag Name, which is unique: remove the tag, "
                  "or use a key without versions";
    return QH_ETEMPLATE;
}

/* The search for another object with a name. */
struct search {
    const struct request *request;
    const struct tag_names_claim *claim;
    struct bytes name;
};

static bool has_id(const struct object *object, const uint8_t id[OBJECT_ID_SIZE])
{
    uint8_t own[OBJECT_ID_SIZE];

    return object != NULL && object_unique_id(object_bytes(object, CKA_UNIQUE_ID), own) &&
           memcmp(own, id, sizeof own) == 0;
}

static enum qh_err refuse_holder(void *data, const uint8_t id[OBJECT_ID_SIZE])
{
    const struct search *search = data;
    const struct view_object *found =
        view_object(search->request->node->view, search->request->message->partition.data, id);
    const struct object *holder = found != NULL ? found->object : NULL;

    if (has_id(search->claim->giver, id)) {
        holder = search->claim->giver;
    }
    return tags_have_name(lifecycle_tags(holder), search->name) ? QH_EEXIST : QH_OK;
}

static bool has_same(const struct object *left, const struct object *right, CK_ATTRIBUTE_TYPE type)
{
    struct bytes value = object_bytes(left, type);

    return value.size > 0 && bytes_compare(value, object_bytes(right, type)) == 0;
}

/* Refuse the name if it is the attribute @type of another key of the class @object_class. */
static QH_RESULT refuse_bearer(const struct search *search, CK_ATTRIBUTE_TYPE type,
                               uint8_t object_class)
{
    const uint8_t number[sizeof(uint64_t)] = {object_class};
    const struct attribute wanted[] = {{type, search->name}, {CKA_CLASS, {number, sizeof number}}};
    const struct view_query query = {.partition = search->request->message->partition.data,
                                     .template = {wanted, 2},
                                     .with_private = true,
                                     .limit = 3, /* The object and the giver do not count. */
                                     .steps = UINT_MAX};
    const struct tag_names_claim *claim = search->claim;
    struct view_page page = {.list = NULL};
    enum qh_err err = view_find(search->request->node->view, &query, &page);

    for (unsigned i = 0; err == QH_OK && i < page.count; i++) {
        if (!has_id(claim->after, page.list[i]->id) && !has_id(claim->giver, page.list[i]->id) &&
            !has_same(claim->after, page.list[i]->object, CKA_PUBLIC_KEY_INFO)) {
            err = QH_EEXIST;
        }
    }
    free(page.list);
    return err;
}

/* Does the name only move from a key to its replacement? */
static bool is_moved(const struct search *search)
{
    const struct object *giver = search->claim->giver;
    const struct view_object *stored;
    uint8_t id[OBJECT_ID_SIZE];

    if (giver == NULL || !object_unique_id(object_bytes(giver, CKA_UNIQUE_ID), id)) {
        return false;
    }
    stored = view_object(search->request->node->view, search->request->message->partition.data, id);
    return stored != NULL && tags_have_name(lifecycle_tags(stored->object), search->name);
}

/* KMIP shows the label of a key as its Name, and commands find keys by labels and by the names of
 * versions. Any key can get such a label later, which must not keep a key from being replaced. */
static QH_RESULT refuse_other_keys(const struct search *search)
{
    static const uint8_t classes[] = {CKO_SECRET_KEY, CKO_PRIVATE_KEY, CKO_PUBLIC_KEY};
    enum qh_err err;

    if (search->name.size == 0 || is_moved(search)) {
        return QH_OK;
    }
    err = refuse_bearer(search, CKA_QUADHSM_NAME, CKO_DATA);
    for (size_t i = 0; err == QH_OK && i < sizeof classes; i++) {
        err = refuse_bearer(search, CKA_LABEL, classes[i]);
    }
    return err;
}

/* The hash has a key, so that the record tells nothing about the name. */
static unsigned guard_of(const struct request *request, struct bytes name)
{
    uint8_t mac[SEAL_MAC_SIZE];

    seal_mac(keyring_once_key(view_keyring(request->node->view)), name, mac);
    return (mac[0] * 256u + mac[1]) % TAG_NAMES_GUARDS;
}

static void write_guards(const bool wanted[TAG_NAMES_GUARDS], const struct store *store,
                         struct change_list *changes)
{
    for (unsigned guard = 0; guard < TAG_NAMES_GUARDS; guard++) {
        if (wanted[guard]) {
            struct record_key key =
                record_key_name_guard((const uint8_t[]){(uint8_t)(guard >> 8), (uint8_t)guard});

            change_compare_unchanged(changes, store, &key);
            change_put(changes, record_key_bytes(&key), (struct bytes){NULL, 0});
        }
    }
}

static QH_RESULT check_object(const struct request *request, const struct object *object,
                              const char **ret_detail)
{
    if (count_names(object) > TAGS_NAMES_MAX) {
        return explain_limit(ret_detail, "an object has at most %u tags Name: remove some",
                             TAGS_NAMES_MAX);
    }
    if (named_name(object).size > 0) {
        return tag_names_check_version(object, ret_detail);
    }
    return view_require(request->node->view, FEATURE_TAG_NAMES, ret_detail);
}

QH_RESULT tag_names_claim(const struct request *request, const struct store *store,
                          const struct tag_names_claim *claim, struct change_list *changes,
                          const char **ret_detail)
{
    struct search search = {.request = request, .claim = claim};
    struct bytes tags = lifecycle_tags(claim->after);
    bool guards[TAG_NAMES_GUARDS] = {false};
    struct bytes_reader reader;
    enum qh_err err;

    if (tag_names_are_among(claim->after, claim->before)) {
        return QH_OK;
    }
    err = check_object(request, claim->after, ret_detail);
    bytes_reader_init(&reader, tags.base, tags.size);
    while (err == QH_OK && tags_read_name(&reader, &search.name)) {
        if (!tags_have_name(lifecycle_tags(claim->before), search.name)) {
            guards[guard_of(request, search.name)] = true;
            err = view_name_holders(request->node->view, request->message->partition.data,
                                    search.name, refuse_holder, &search);
            err = err == QH_OK ? refuse_other_keys(&search) : err;
        }
    }
    if (err == QH_EEXIST) {
        *ret_detail =
            "another object of the partition has this name or label: choose another one, or "
            "rename or destroy that object";
    }
    if (err == QH_OK) {
        write_guards(guards, store, changes);
    }
    return err;
}
