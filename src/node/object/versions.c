/* Adds versions to names. */
#include "node/object/versions.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/explain.h"
#include "crypto/core/seal.h"
#include "hsm/named_next.h"
#include "hsm/record.h"
#include "node/audit/details.h"
#include "node/change/room.h"
#include "node/control/trash.h"
#include "node/object/tag_names.h"
#include "node/request/node.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"

#define NAME_OF(name) (int)(name).size, (const char *)(name).base

/* One addition. */
struct addition {
    const struct versions *versions;
    enum versions_way way;
    struct bytes name;
    const struct object *key, *public;
    struct object *old_head; /* NULL: the name is new */
    struct object *head;     /* as the change leaves it */
    uint64_t version;
    uint64_t now_unix_s;
    unsigned new_count; /* of records */
};

static QH_RESULT refuse(const struct addition *addition, enum qh_err err, const char *detail)
{
    *addition->versions->detail = detail;
    return err;
}

/* ---- records ---- */

static bool find_record(const struct versions *versions, const uint8_t id[OBJECT_ID_SIZE],
                        struct store_record *ret_record)
{
    struct record_key key = record_key_object(versions->context->partition->id, id);

    return store_get(versions->store, record_key_bytes(&key), ret_record);
}

QH_RESULT versions_load(const struct versions *versions, const uint8_t id[OBJECT_ID_SIZE],
                        struct object **ret_object)
{
    const struct object_context *context = versions->context;
    struct record_key key = record_key_object(context->partition->id, id);
    struct store_record record;

    change_compare_unchanged(versions->changes, versions->store, &key);
    if (!find_record(versions, id, &record)) {
        return QH_ENOTFOUND;
    }
    return object_open(context->partition->key, context->cluster, context->partition->id, id,
                       record.value, true, ret_object);
}

static QH_RESULT load_part(const struct addition *addition, uint64_t version,
                           enum key_name_part part, struct object **ret_object)
{
    uint8_t id[OBJECT_ID_SIZE];

    named_version_id(addition->old_head, version, part, id);
    return versions_load(addition->versions, id, ret_object);
}

static bool is_taken(const struct addition *addition, uint64_t version, enum key_name_part part)
{
    struct store_record record;
    uint8_t id[OBJECT_ID_SIZE];

    named_version_id(addition->old_head, version, part, id);
    return find_record(addition->versions, id, &record);
}

/* Write @object in place of its record, or as a new one. */
static QH_RESULT put(struct addition *addition, const struct object *object)
{
    const struct versions *versions = addition->versions;
    struct store_record record;
    uint8_t id[OBJECT_ID_SIZE];
    struct record_key key;
    uint64_t counter = 0;
    enum qh_err err = QH_OK;

    QH_ASSERT(object_unique_id(object_attribute(object, CKA_UNIQUE_ID)->value, id));
    key = record_key_object(versions->context->partition->id, id);
    change_compare_unchanged(versions->changes, versions->store, &key);
    if (find_record(versions, id, &record)) {
        err = seal_counter(record.value, &counter);
        counter++;
    } else {
        addition->new_count++;
    }
    return err == QH_OK
               ? object_context_put(versions->context, object, id, counter, versions->changes, NULL)
               : err;
}

static QH_RESULT answer(const struct addition *addition, const struct object *object)
{
    const struct versions *versions = addition->versions;
    uint8_t id[OBJECT_ID_SIZE];

    QH_ASSERT(object_unique_id(object_attribute(object, CKA_UNIQUE_ID)->value, id));
    return object_answer_add(versions->answer, object, versions->context->partition->rules.export,
                             id, (struct bytes){NULL, 0}, 0);
}

/* ---- checks ---- */

/* Applications that search for the label would find two keys, so a new name must not take it. */
static QH_RESULT check_label(const struct addition *addition)
{
    const struct versions *versions = addition->versions;
    const struct attribute *given = object_attribute(addition->key, CKA_LABEL);
    struct attribute wanted[] = {
        *object_attribute(addition->key, CKA_CLASS),
        {CKA_LABEL, given->value.size > 0 ? given->value : addition->name}};
    const struct view_query query = {.partition = versions->context->partition->id,
                                     .template = {wanted, 2},
                                     .with_private = true,
                                     .limit = 1,
                                     .steps = UINT_MAX};
    struct view_page page;
    enum qh_err err = view_find(versions->request->node->view, &query, &page);

    if (err != QH_OK) {
        return err;
    }
    free(page.list);
    return page.count == 0
               ? QH_OK
               : refuse(addition, QH_EEXIST,
                        "another key has this label: choose another one, or give that key the name "
                        "with quadhsm key name LABEL");
}

/* A new version takes over the work of the last one, so it must not get around officers. */
static QH_RESULT check_against_last(const struct addition *addition)
{
    const struct view *view = addition->versions->request->node->view;
    const struct directory_partition *partition = addition->versions->context->partition;
    const struct view_object *last = view_named_last(view, partition, addition->old_head);
    struct record_key key;
    unsigned marks;

    if (last == NULL) {
        return QH_OK;
    }
    key = record_key_object(partition->id, last->id);
    change_compare_unchanged(addition->versions->changes, addition->versions->store, &key);
    marks = view_origin_marks(view, partition->id, last->object);
    if (!named_same_kind(last->object, addition->key)) {
        return refuse(
            addition, QH_EKEYTYPE,
            "the other versions of this name have another type or size: use another name");
    }
    if (addition->way == VERSIONS_ROTATED && (marks & ~object_marks(addition->key)) != 0) {
        return refuse(addition, QH_ECONFLICT, "the key was restricted meanwhile: rotate it again");
    }
    if (addition->way == VERSIONS_GIVEN && (marks & OBJECT_MARK_APPROVAL) != 0) {
        return refuse(addition, QH_EREFUSED,
                      "officers approve the uses of this name, so it takes no other keys: make the "
                      "next version with quadhsm key rotate");
    }
    return QH_OK;
}

static bool is_in_trash(const struct addition *addition)
{
    const struct versions *versions = addition->versions;
    uint8_t id[OBJECT_ID_SIZE];

    named_version_id(addition->old_head, addition->version, KEY_NAME_KEY, id);
    return trash_has_object(versions->store, versions->context->partition->id, id);
}

bool versions_is_scheduled(const struct request *request)
{
    return request->message->op_case == QUADHSM__REQUEST__OP_KEY_ROTATE_DUE;
}

const Quadhsm__KeyRotate *versions_rotation(const struct request *request)
{
    return versions_is_scheduled(request) ? request->message->key_rotate_due
                                          : request->message->key_rotate;
}

/* After a restore of the name object, versions above its newest one may exist, also in the trash.
 * Ciphertexts name them by their numbers, so these numbers are not used again. */
static QH_RESULT choose_next(struct addition *addition)
{
    uint64_t if_revision = versions_rotation(addition->versions->request)->if_revision;
    struct store_record record;
    uint8_t id[OBJECT_ID_SIZE];

    named_id(addition->versions->context->partition->key, addition->name, id);
    if (!find_record(addition->versions, id, &record)) {
        return QH_ENOTFOUND;
    }
    if (if_revision != 0 && if_revision != record.mod_revision) {
        return refuse(addition, QH_ECONFLICT, object_context_changed);
    }
    if (object_flag(addition->old_head, CKA_QUADHSM_DISABLED)) {
        return refuse(addition, QH_EKEYUSE, "the key is disabled: run quadhsm key enable first");
    }
    addition->version = named_version(addition->old_head) + 1;
    while (is_taken(addition, addition->version, KEY_NAME_KEY) ||
           is_taken(addition, addition->version, KEY_NAME_PUBLIC) ||
           is_taken(addition, addition->version, KEY_NAME_HMAC) || is_in_trash(addition)) {
        addition->version++;
    }
    return QH_OK;
}

static QH_RESULT choose_version(struct addition *addition)
{
    uint64_t given = addition->way == VERSIONS_GIVEN ? named_version(addition->key) : 0;

    if (addition->way == VERSIONS_ROTATED) {
        return choose_next(addition);
    }
    addition->version = given > 0 ? given : 1;
    if (addition->old_head == NULL) {
        return addition->way == VERSIONS_GIVEN ? check_label(addition) : QH_OK;
    }
    if (given == 0) {
        return refuse(addition, QH_EEXIST,
                      explain_text("the name %.*s is taken: choose another one, or make its next "
                                   "version with quadhsm key rotate, or import one with --version",
                                   NAME_OF(addition->name)));
    }
    if (is_taken(addition, given, KEY_NAME_KEY) || is_taken(addition, given, KEY_NAME_PUBLIC)) {
        return refuse(addition, QH_EEXIST,
                      explain_text("%.*s has a version %" PRIu64 " already: give another number",
                                   NAME_OF(addition->name), given));
    }
    return named_has_settings(addition->key)
               ? refuse(addition, QH_ETEMPLATE,
                        "the name exists, and a further version cannot change its settings: "
                        "leave them out, and run quadhsm key set")
               : QH_OK;
}

/* ---- writing ---- */

static QH_RESULT make_head(struct addition *addition)
{
    const struct object *before = addition->old_head;
    struct object *begun = NULL;
    enum qh_err err = QH_OK;

    if (addition->version > KEY_VERSIONS_MAX) {
        return explain_limit(addition->versions->detail,
                             "a name has at most %u versions: go on with a new name",
                             KEY_VERSIONS_MAX);
    }
    if (before == NULL) {
        err = named_begin(addition->versions->context->partition->key, addition->name,
                          addition->key, addition->public, addition->now_unix_s, &begun);
        before = begun;
    }
    if (err == QH_OK && addition->version > named_version(before)) {
        err = named_advance(before, addition->version, addition->now_unix_s, &addition->head);
    } else if (err == QH_OK) {
        err = named_advance(before, named_version(before),
                            object_ulong(before, CKA_QUADHSM_ROTATED_AT, 0), &addition->head);
    }
    object_free(begun);
    return err == QH_OK ? named_check_settings(addition->head, addition->versions->detail) : err;
}

static QH_RESULT put_part(struct addition *addition, const struct object *key,
                          enum key_name_part part)
{
    struct object *joined = NULL;
    enum qh_err err =
        named_join(addition->head, key, addition->version, part, addition->now_unix_s, &joined);

    if (err == QH_OK) {
        err = put(addition, joined);
    }
    if (err == QH_OK && part != KEY_NAME_HMAC) {
        err = answer(addition, joined);
    }
    object_free(joined);
    return err;
}

static QH_RESULT put_hmac(struct addition *addition)
{
    struct object *hmac = NULL;
    enum qh_err err;

    if (!object_flag(addition->head, CKA_QUADHSM_WITH_HMAC) ||
        addition->key->key_type == CKK_GENERIC_SECRET ||
        (addition->old_head != NULL && is_taken(addition, addition->version, KEY_NAME_HMAC))) {
        return QH_OK;
    }
    err = named_next_hmac(addition->key, &hmac);
    if (err == QH_OK) {
        err = put_part(addition, hmac, KEY_NAME_HMAC);
    }
    object_free(hmac);
    return err;
}

static QH_RESULT retire(struct addition *addition, enum key_name_part part)
{
    struct object *old = NULL, *retired = NULL;
    enum qh_err err = load_part(addition, named_version(addition->old_head), part, &old);

    if (err == QH_OK) {
        err = named_retire(old, &retired);
    }
    if (err == QH_OK) {
        err = put(addition, retired);
    }
    object_free(old);
    object_free(retired);
    /* A key that is gone or damaged is a reason to rotate, and no obstacle. */
    return err == QH_ENOTFOUND || err == QH_ECORRUPT || err == QH_EMALFORMED ? QH_OK : err;
}

/* The view takes the writes in this order, so readers find the keys of the newest version, and
 * always some key with the label. */
static QH_RESULT put_all(struct addition *addition)
{
    bool replaces =
        addition->old_head != NULL && addition->version > named_version(addition->old_head);
    enum qh_err err = addition->way != VERSIONS_GIVEN ? answer(addition, addition->head) : QH_OK;

    if (err == QH_OK && addition->public != NULL) {
        err = put_part(addition, addition->public, KEY_NAME_PUBLIC);
    }
    if (err == QH_OK) {
        err = put_part(addition, addition->key, KEY_NAME_KEY);
    }
    if (err == QH_OK) {
        err = put_hmac(addition);
    }
    if (err == QH_OK) {
        err = put(addition, addition->head);
    }
    if (err == QH_OK && replaces) {
        err = retire(addition, KEY_NAME_KEY);
    }
    return err == QH_OK && replaces ? retire(addition, KEY_NAME_PUBLIC) : err;
}

static QH_RESULT add_version(struct addition *addition)
{
    enum qh_err err = choose_version(addition);

    if (err == QH_OK && addition->old_head != NULL) {
        err = check_against_last(addition);
    }
    if (err == QH_OK) {
        err = make_head(addition);
    }
    return err == QH_OK ? put_all(addition) : err;
}

/* An import makes the two halves of a pair with two requests. */
static QH_RESULT add_public(struct addition *addition)
{
    struct object *private = NULL;
    enum qh_err err = QH_ENOTFOUND;

    addition->version = named_version(addition->public) > 0 ? named_version(addition->public) : 1;
    if (addition->old_head != NULL) {
        err = load_part(addition, addition->version, KEY_NAME_KEY, &private);
    }
    if (err == QH_ENOTFOUND || (err == QH_OK && !object_are_halves(private, addition->public))) {
        err =
            refuse(addition, QH_ETEMPLATE,
                   "a public key gets the name and version of its private key: import that first");
    } else if (err == QH_OK && is_taken(addition, addition->version, KEY_NAME_PUBLIC)) {
        err = refuse(addition, QH_EEXIST, "this version has its public key already: use that one");
    }
    object_free(private);
    addition->head = addition->old_head;
    addition->old_head = NULL;
    return err == QH_OK ? put_part(addition, addition->public, KEY_NAME_PUBLIC) : err;
}

static QH_RESULT describe(const struct addition *addition)
{
    struct request *request = addition->versions->request;
    char details[AUDIT_DETAILS_LENGTH_MAX + 1];

    (void)snprintf(details, sizeof details, "name=\"%.*s\", version=%" PRIu64 "%s",
                   NAME_OF(addition->name), addition->version,
                   versions_is_scheduled(request) ? ", scheduled=yes" : "");
    return audit_details_replace(request, details);
}

QH_RESULT versions_add(const struct versions *versions, enum versions_way way, struct bytes name,
                       const struct object *key, const struct object *public)
{
    const struct directory_partition *partition = versions->context->partition;
    struct addition addition = {.versions = versions,
                                .way = way,
                                .name = name,
                                .key = key,
                                .public = public,
                                .now_unix_s = node_unix_ms(versions->request->node) / 1000u};
    uint8_t id[OBJECT_ID_SIZE];
    enum qh_err err;

    named_id(partition->key, name, id);
    err = versions_load(versions, id, &addition.old_head);
    if (err == QH_OK && !named_is_head(addition.old_head)) {
        err = QH_ECORRUPT;
    }
    if (err == QH_OK || err == QH_ENOTFOUND) {
        err = tag_names_check_version(key, versions->detail);
    }
    if (err == QH_OK) {
        err = tag_names_check_version(public, versions->detail);
    }
    if (err == QH_OK) {
        err = key != NULL ? add_version(&addition) : add_public(&addition);
    }
    if (err == QH_OK) {
        err = room_for_objects(versions->request, versions->store, partition, addition.new_count,
                               versions->changes);
    }
    if (err == QH_OK) {
        err = describe(&addition);
    }
    object_free(addition.old_head);
    object_free(addition.head);
    return err;
}

QH_RESULT versions_check_empty(const struct request *request,
                               const struct directory_partition *partition,
                               const struct object *head, const char **ret_detail)
{
    struct bytes name = named_name(head);

    for (uint64_t version = named_version(head); version > 0; version--) {
        for (enum key_name_part part = KEY_NAME_KEY; part < KEY_NAME_PARTS; part++) {
            if (view_named_version(request->node->view, partition, head, version, part) != NULL) {
                *ret_detail = explain_text("this object stands for a name that still has keys: "
                                           "destroy them all with quadhsm key destroy %.*s",
                                           NAME_OF(name));
                return QH_EREADONLY;
            }
        }
    }
    return QH_OK;
}
