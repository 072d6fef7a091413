/* Reads the objects that a text can mean. See keyref_gather.h. */
#include "wire/keyref_gather.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/tags.h"
#include "base/text.h"
#include "wire/frame.h"

#define TAG_HEAD_SIZE (sizeof TAGS_NAME + 4u) /* the bytes of a tag Name before its value */

/* The first error ends it. Later steps then do nothing. */
struct gathering {
    const Quadhsm__Resolve *ask;
    keyref_search search;
    void *data;
    struct keyref_set *set;
    struct keyref ref;
    enum qh_err err;
};

static const struct bytes no_folder = {NULL, 0};

/* A client searches twice for one query, so a short result may also repeat itself. */
static void drop_repeated(struct keyref_set *set, size_t before)
{
    const bool may_repeat = set->count - before <= 2 * ((size_t)KEYREF_KEYS_MAX + 1);
    size_t kept = before;

    for (size_t i = before; i < set->count; i++) {
        bool is_new = true;

        for (size_t k = 0; is_new && k < (may_repeat ? kept : before); k++) {
            is_new = !keyref_same_id(&set->list[i], &set->list[k]);
        }
        if (is_new) {
            set->list[kept++] = set->list[i];
        } else {
            free(set->list[i].copy);
        }
    }
    set->count = kept;
}

/* Read the matches of @query in @folder, or in any folder if that is empty. */
static void read_in(struct gathering *gathering, struct bytes folder, struct keyref_query query)
{
    const size_t before = gathering->set->count;

    if (gathering->err != QH_OK || (query.way & gathering->ref.ignored) != 0) {
        return;
    }
    if (folder.size > 0) {
        query.terms[query.count++] = (struct keyref_term){CKA_QUADHSM_FOLDER, folder};
        query.has_folder = true;
    }
    if (gathering->ask->object_class.len > 0) {
        query.terms[query.count++] =
            (struct keyref_term){CKA_CLASS, wire_span(gathering->ask->object_class)};
    }
    gathering->err = gathering->search(gathering->data, &query, gathering->set);
    drop_repeated(gathering->set, before);
}

static struct keyref_query query_of(unsigned way, uint64_t type, struct bytes value)
{
    return (struct keyref_query){.terms = {{type, value}}, .count = 1, .way = way};
}

static void read_label(struct gathering *gathering, struct bytes folder, struct bytes label)
{
    const struct tag tag = {TAGS_NAME_TYPE, TAGS_NAME, label};
    uint8_t room[TAGS_SIZE_MAX];
    struct bytes_writer writer;

    if (label.size == 0) {
        return;
    }
    if (label.size <= sizeof room - TAG_HEAD_SIZE) {
        bytes_writer_init(&writer, room, sizeof room);
        tags_write(&writer, &tag);
        read_in(gathering, folder,
                query_of(KEYREF_BY_TAG, CKA_QUADHSM_TAGS,
                         (struct bytes){room, TAG_HEAD_SIZE + label.size}));
    }
    read_in(gathering, folder, query_of(KEYREF_BY_LABEL, CKA_LABEL, label));
}

/* The label is in the index, and no version has it. */
static void read_head(struct gathering *gathering, struct bytes folder, struct bytes name)
{
    struct keyref_query query = query_of(KEYREF_BY_NAME, CKA_QUADHSM_NAME, name);
    char label[KEY_NAME_LABEL_ROOM] = "";

    (void)text_append(label, sizeof label, "%.*s" KEY_NAME_SUFFIX, (int)name.size,
                      name.size > 0 ? (const char *)name.base : "");
    query.terms[query.count++] = (struct keyref_term){CKA_LABEL, text_bytes(label)};
    read_in(gathering, folder, query);
}

/* Read the name object of @name and the parts of @version, which is 0 for the newest one. */
static void read_version(struct gathering *gathering, struct bytes folder, struct bytes name,
                         uint32_t version)
{
    struct keyref_query query = query_of(KEYREF_BY_NAME, CKA_QUADHSM_NAME, name);
    const struct keyref_object *head = keyref_head_of(gathering->set, name);
    uint8_t number[sizeof(uint64_t)];
    struct bytes_writer writer;

    if (head == NULL) {
        read_head(gathering, folder, name);
        head = keyref_head_of(gathering->set, name);
    }
    if (head != NULL) {
        bytes_writer_init(&writer, number, sizeof number);
        bytes_write_u64(&writer, version > 0 ? version : head->version);
        query.terms[query.count++] =
            (struct keyref_term){CKA_QUADHSM_VERSION, {number, sizeof number}};
        read_in(gathering, no_folder, query);
    }
}

static void read_ids(struct gathering *gathering)
{
    static const uint8_t data[sizeof(uint64_t)] = {CKO_DATA};
    const struct keyref *ref = &gathering->ref;
    struct keyref_query heads =
        query_of(KEYREF_BY_SERIES, CKA_APPLICATION, text_bytes(KEY_NAME_APPLICATION));
    char hex[2 * OBJECT_ID_SIZE + 1];

    read_in(gathering, ref->folder,
            query_of(KEYREF_BY_KEY_ID, CKA_ID, (struct bytes){ref->id, ref->id_size}));
    if (ref->id_size == OBJECT_ID_SIZE) {
        (void)sodium_bin2hex(hex, sizeof hex, ref->id, OBJECT_ID_SIZE);
        read_in(gathering, no_folder, query_of(KEYREF_BY_OBJECT, CKA_UNIQUE_ID, text_bytes(hex)));
    }
    /* No index has the series, but a partition has few names. */
    if (gathering->ask->with_parts && ref->id_size == KEY_NAME_SERIES_SIZE &&
        gathering->set->count == 0) {
        heads.terms[heads.count++] = (struct keyref_term){CKA_CLASS, {data, sizeof data}};
        read_in(gathering, no_folder, heads);
    }
}

/* An id or a label may stand for a part of a version, whose name has not been read yet. */
static void read_rest(struct gathering *gathering)
{
    keyref_choose(gathering->set, gathering->ref);
    for (size_t i = 0; i < gathering->set->count; i++) {
        const struct keyref_object object = gathering->set->list[i];

        if (object.name.size > 0 && object.hits != 0 && (object.hits & KEYREF_BY_NAME) == 0) {
            read_version(gathering, object.folder, object.name, object.version);
            return;
        }
    }
}

static void read_all(struct gathering *gathering)
{
    const struct keyref *ref = &gathering->ref;

    read_label(gathering, no_folder, ref->text);
    read_label(gathering, ref->folder, ref->label);
    if (ref->name.size > 0) {
        read_version(gathering, ref->folder, ref->name, ref->version);
    }
    if (ref->id_size > 0) {
        read_ids(gathering);
    }
    if (gathering->ask->with_parts) {
        read_rest(gathering);
    }
    keyref_drop_orphans(gathering->set);
}

QH_RESULT keyref_gather(const Quadhsm__Resolve *ask, keyref_search search, void *data,
                        struct keyref_set *set)
{
    static const unsigned ways[] = {[QUADHSM__RESOLVE_AS__RESOLVE_AS_ARGUMENT] = ~0u,
                                    [QUADHSM__RESOLVE_AS__RESOLVE_AS_LABEL] = KEYREF_BY_LABEL,
                                    [QUADHSM__RESOLVE_AS__RESOLVE_AS_KMIP_NAME] =
                                        KEYREF_BY_LABEL | KEYREF_BY_TAG,
                                    [QUADHSM__RESOLVE_AS__RESOLVE_AS_NAME] = KEYREF_BY_NAME};
    struct gathering gathering = {.ask = ask, .search = search, .data = data, .set = set};
    const struct key_rights_target target = key_reach_split(wire_span(ask->key));

    keyref_read_bytes(wire_span(ask->key), &gathering.ref);
    gathering.ref.ignored = ~ways[ask->as];
    if (ask->as == QUADHSM__RESOLVE_AS__RESOLVE_AS_NAME) {
        read_head(&gathering, target.folder, target.text);
    } else {
        read_all(&gathering);
    }
    keyref_choose(set, gathering.ref);
    return gathering.err;
}

bool keyref_gather_has(const struct keyref_set *set, const struct keyref_object *object)
{
    bool may_be_kin = object->name.size > 0 && set->kind != KEYREF_NOTHING;

    for (size_t i = 0; object->hits == 0 && may_be_kin && i < set->count; i++) {
        if (set->list[i].hits != 0 && keyref_same_name(&set->list[i], object)) {
            return true;
        }
    }
    return object->hits != 0;
}

bool keyref_gather_overflows(const struct keyref_set *set)
{
    size_t count = 0;

    for (size_t i = 0; i < set->count; i++) {
        count += set->list[i].hits != 0;
    }
    return count > KEYREF_KEYS_MAX;
}
