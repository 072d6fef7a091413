/* Adds versions to names. */
#include "node/object/versions.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/explain.h"
#include "base/text.h"
#include "hsm/named_return.h"
#include "hsm/record.h"
#include "node/audit/details.h"
#include "node/change/room.h"
#include "node/control/shared_time.h"
#include "node/control/trash.h"
#include "node/object/labels.h"
#include "node/object/parts.h"
#include "node/object/tag_names.h"
#include "node/request/node.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"
#include "hsm/rules_judge.h"

const char versions_disabled[] = "the key is disabled: run quadhsm key enable KEY first";

#define NAME_OF(name) (int)(name).size, (const char *)(name).base

/* One addition. */
struct addition {
    const struct versions *versions;
    enum versions_way way;
    struct bytes name;
    const struct object *key, *public;
    const struct object *head; /* as the change leaves it; NULL at first if the name is new */
    bool is_new;               /* the name */
    bool is_pending;           /* the version */
    uint64_t version;
    uint64_t now_unix_s;
    struct edits edits;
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
    return object_context_unseal(context, id, record.value, true, ret_object);
}

static const struct object *find_part(const struct addition *addition, enum key_name_part part)
{
    return edits_part(&addition->edits,
                      (struct named_place){addition->head, addition->version, part});
}

static QH_RESULT answer(const struct addition *addition, const struct object *object)
{
    const struct versions *versions = addition->versions;
    uint8_t id[OBJECT_ID_SIZE];

    object_id(object, id);
    return object_answer_add(versions->answer, object_context_show(versions->context, object), id,
                             (struct bytes){NULL, 0}, 0);
}

/* ---- checks ---- */

static enum qh_err refuse_any(void *data, const struct view_object *found)
{
    (void)found;
    return refuse(data, QH_EEXIST,
                  "another key has this label: choose another one, or give that key the name "
                  "with quadhsm key name LABEL");
}

/* Applications that search for the label would find two keys, so a new name must not take it. */
static QH_RESULT check_label(struct addition *addition)
{
    struct bytes given = object_bytes(addition->key, CKA_LABEL);

    return labels_visit(addition->versions->context, addition->key,
                        given.size > 0 ? given : addition->name, addition->key->object_class,
                        refuse_any, addition);
}

const struct object *versions_last(const struct versions *versions, const struct object *head,
                                   unsigned *ret_marks)
{
    const struct view *view = versions->request->node->view;
    const struct directory_partition *partition = versions->context->partition;
    const struct view_object *last = view_named_last(view, partition, head);
    struct record_key key;

    *ret_marks = named_return_was_marked(head) ? OBJECT_MARK_APPROVAL : 0;
    if (last == NULL) {
        return NULL;
    }
    key = record_key_object(partition->id, last->id);
    change_compare_unchanged(versions->changes, versions->store, &key);
    *ret_marks |= view_origin_marks(view, partition->id, last->object);
    return last->object;
}

/* A new version takes over the work of the last one, so it must not get around officers. */
static QH_RESULT check_against_last(const struct addition *addition)
{
    unsigned marks;
    const struct object *last = versions_last(addition->versions, addition->head, &marks);

    if (last != NULL && !named_same_kind(last, addition->key)) {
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
                      "next version with quadhsm key rotate KEY");
    }
    return QH_OK;
}

static QH_RESULT check_public_state(const struct addition *addition, const struct object *key)
{
    return addition->public != NULL && named_return_would_end(addition->public, key)
               ? refuse(addition, QH_ETEMPLATE,
                        "the public key is deactivated or compromised, and the parts of a version "
                        "share their state: give the private key this state with quadhsm key state "
                        "KEY STATE, or replace the public key")
               : QH_OK;
}

/* An older build may have restored later versions, or have left them in the trash, without noting
 * them in the name object. */
static bool is_used(const struct addition *addition)
{
    const struct versions *versions = addition->versions;
    uint8_t id[OBJECT_ID_SIZE];

    named_version_id(addition->head, addition->version, KEY_NAME_KEY, id);
    return find_part(addition, KEY_NAME_KEY) != NULL ||
           find_part(addition, KEY_NAME_PUBLIC) != NULL ||
           find_part(addition, KEY_NAME_HMAC) != NULL ||
           trash_has_object(versions->store, versions->context->partition->id, id);
}

static uint64_t generation_of(const struct addition *addition)
{
    return atomic_load(&addition->versions->request->node->generation);
}

QH_RESULT versions_check_rules(const struct rules *rules, const struct object *key,
                               const char **ret_detail)
{
    CK_MECHANISM_TYPE type;
    enum qh_err err = named_next_mechanism(key, &type, ret_detail);

    if (err == QH_OK) {
        err = rules_judge_generate(
            rules, type, key->object_class == CKO_SECRET_KEY ? CKF_GENERATE : CKF_GENERATE_KEY_PAIR,
            0, ret_detail);
    }
    return err == QH_OK ? rules_judge_made(rules, key, ret_detail) : err;
}

/* A version from a backup may have been promoted since, so the advice keeps it able to decrypt. The
 * leader logs the refusal of a scheduled rotation only if it lacks the name. */
QH_RESULT versions_check_pending(const struct request *request,
                                 const struct directory_partition *partition,
                                 const struct object *head, const char **ret_detail)
{
    const struct view_object *key = view_named_pending(request->node->view, partition, head);
    char name[NAMED_FULL_NAME_ROOM];

    if (key == NULL) {
        return QH_OK;
    }
    (void)named_full_name(head, name);
    *ret_detail =
        versions_is_scheduled(request)
            ? "a version is pending: promote or deactivate it"
            : explain_text("version %" PRIu64 " is pending: make it the newest with quadhsm key "
                           "rotate %s --promote, or give it up with quadhsm key state %s:v%" PRIu64
                           " deactivated",
                           named_version(key->object), name, name, named_version(key->object));
    return QH_EKEYUSE;
}

bool versions_is_scheduled(const struct request *request)
{
    return request->message->op_case == QUADHSM__REQUEST__OP_KEY_ROTATE_DUE;
}

bool versions_prepares(const struct request *request)
{
    return request->message->op_case == QUADHSM__REQUEST__OP_KEY_PREPARE;
}

const Quadhsm__KeyRotate *versions_rotation(const struct request *request)
{
    return versions_is_scheduled(request) ? request->message->key_rotate_due
           : versions_prepares(request)   ? request->message->key_prepare
                                          : request->message->key_rotate;
}

/* Ciphertexts name their versions by number, so a rotation gives no number again. */
static QH_RESULT choose_next(struct addition *addition)
{
    uint64_t if_revision = versions_rotation(addition->versions->request)->if_revision;
    struct store_record record;
    uint8_t id[OBJECT_ID_SIZE];

    named_id(addition->versions->context->partition->id_key, addition->name, id);
    if (!find_record(addition->versions, id, &record)) {
        return QH_ENOTFOUND;
    }
    if (if_revision != 0 && if_revision != record.mod_revision) {
        return refuse(addition, QH_ECONFLICT, object_context_changed);
    }
    if (object_flag(addition->head, CKA_QUADHSM_DISABLED)) {
        return refuse(addition, QH_EKEYUSE, versions_disabled);
    }
    addition->version =
        named_next_number(addition->head, generation_of(addition), addition->now_unix_s);
    while (is_used(addition)) {
        addition->version++;
    }
    return QH_OK;
}

static QH_RESULT choose_version(struct addition *addition)
{
    uint64_t given = addition->way == VERSIONS_GIVEN ? named_version(addition->key) : 0;
    char name[NAMED_FULL_NAME_ROOM];

    if (addition->way == VERSIONS_ROTATED) {
        return choose_next(addition);
    }
    addition->version = given > 0 ? given : 1;
    if (addition->is_new) {
        return addition->way == VERSIONS_GIVEN ? check_label(addition) : QH_OK;
    }
    if (given == 0) {
        return refuse(
            addition, QH_EEXIST,
            explain_text("the name %.*s is taken: choose another one, or make its next version "
                         "with quadhsm key rotate KEY, or import one with --version",
                         NAME_OF(addition->name)));
    }
    if (find_part(addition, KEY_NAME_KEY) != NULL || find_part(addition, KEY_NAME_PUBLIC) != NULL) {
        return refuse(addition, QH_EEXIST,
                      explain_text("%.*s has a version %" PRIu64
                                   " already, and old data names its version by number: "
                                   "choose another name, or if that version was never used run "
                                   "quadhsm key destroy %s:v%" PRIu64,
                                   NAME_OF(addition->name), given,
                                   named_full_name(addition->head, name), given));
    }
    if (find_part(addition, KEY_NAME_HMAC) != NULL) {
        return refuse(addition, QH_EEXIST,
                      explain_text("the HMAC key of another key has this number: give another one, "
                                   "or run quadhsm key destroy %s:hmac:v%" PRIu64,
                                   named_full_name(addition->head, name), given));
    }
    return named_has_settings(addition->key)
               ? refuse(addition, QH_ETEMPLATE,
                        "the name exists, and a further version cannot change its settings: "
                        "leave them out, and see quadhsm key set --help")
               : QH_OK;
}

/* ---- writing ---- */

static QH_RESULT begin_name(struct addition *addition)
{
    struct object *head = NULL;
    enum qh_err err =
        named_begin(addition->versions->context->partition->id_key, addition->name, addition->key,
                    addition->public, false, addition->now_unix_s, &head);

    addition->head = head;
    return err == QH_OK ? edits_put(&addition->edits, head, (struct bytes){NULL, 0}) : err;
}

static QH_RESULT put_part(struct addition *addition, const struct object *key,
                          enum key_name_part part)
{
    HSM_OBJECT_SCOPED struct object *pending = NULL;
    struct object *joined = NULL;
    uint8_t id[OBJECT_ID_SIZE];
    enum qh_err err;

    if (addition->is_pending) {
        struct amendment amendment = {.object = key};

        amendment_put_flag(&amendment, CKA_QUADHSM_PENDING, true);
        err = amendment_apply(&amendment, key, &pending);
        if (err != QH_OK) {
            return err;
        }
        key = pending;
    }
    named_version_id(addition->head, addition->version, part, id);
    err = named_make_part(key, (struct named_place){addition->head, addition->version, part},
                          parts_have_own_ids(addition->versions->request) ? NULL : id,
                          addition->now_unix_s, &joined);
    return err == QH_OK ? edits_put(&addition->edits, joined, (struct bytes){NULL, 0}) : err;
}

static QH_RESULT put_hmac(struct addition *addition)
{
    HSM_OBJECT_SCOPED struct object *hmac = NULL;
    enum qh_err err;

    if (!object_flag(addition->head, CKA_QUADHSM_WITH_HMAC) ||
        addition->key->key_type == CKK_GENERIC_SECRET) {
        return QH_OK;
    }
    err = named_next_hmac(addition->key, &hmac);
    return err == QH_OK ? put_part(addition, hmac, KEY_NAME_HMAC) : err;
}

static enum purpose purpose_of(const struct addition *addition)
{
    return addition->key != NULL ? object_purpose(addition->key) : PURPOSE_NONE;
}

/* The name object is written in any case, so that two additions cannot take one place. */
static QH_RESULT put_head(struct addition *addition)
{
    struct amendment amendment = {.object = addition->head};
    struct object *head = NULL;
    enum qh_err err;

    /* A stored key may have had this name and later versions before a restore or a recovery. */
    if (addition->way == VERSIONS_ADOPTED &&
        (generation_of(addition) > 1 || object_flag(addition->key, NAMED_RETURN_FROM_BACKUP))) {
        amendment_put_ulong(&amendment, CKA_QUADHSM_GENERATION, NAMED_NO_GENERATION);
    } else if (addition->is_new || addition->way == VERSIONS_ROTATED) {
        amendment_put_ulong(&amendment, CKA_QUADHSM_GENERATION, generation_of(addition));
    }
    if (addition->key != NULL) {
        amendment_put_flag(&amendment, NAMED_RETURN_MOVES, false);
    }
    if (addition->is_pending && addition->version > named_highest(addition->head)) {
        amendment_put_ulong(&amendment, CKA_QUADHSM_HIGHEST_VERSION, addition->version);
    }
    if (!addition->is_pending && purpose_of(addition) != PURPOSE_NONE &&
        addition->version >= named_version(addition->head)) {
        amendment_put_ulong(&amendment, CKA_QUADHSM_PURPOSE, purpose_of(addition));
    }
    err = amendment_apply(&amendment, addition->head, &head);
    if (err == QH_OK) {
        addition->head = head;
        err = edits_put(&addition->edits, head, (struct bytes){NULL, 0});
    }
    if (err == QH_OK && addition->key != NULL && !addition->is_pending &&
        addition->version > named_version(head)) {
        err = parts_make_newest(&addition->edits, &addition->head, addition->version,
                                addition->now_unix_s);
    }
    return err;
}

/* The keys come first, so that readers of the view find those of the newest version. */
static QH_RESULT put_version(struct addition *addition)
{
    enum qh_err err = addition->is_new ? begin_name(addition) : QH_OK;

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
        err = put_head(addition);
    }
    return err == QH_OK ? named_check_settings(addition->head, addition->versions->detail) : err;
}

static QH_RESULT add_version(struct addition *addition)
{
    const struct versions *versions = addition->versions;
    enum qh_err err = choose_version(addition);

    if (err == QH_OK && addition->way == VERSIONS_GIVEN && !addition->is_new &&
        addition->version > named_version(addition->head)) {
        err = versions_check_pending(versions->request, versions->context->partition,
                                     addition->head, versions->detail);
    }
    if (err == QH_OK) {
        err = check_public_state(addition, addition->key);
    }
    if (err == QH_OK && !addition->is_new) {
        err = check_against_last(addition);
    }
    if (err == QH_OK && addition->version > KEY_VERSIONS_MAX) {
        err = explain_limit(addition->versions->detail,
                            "a name has at most %u versions: go on with a new name",
                            KEY_VERSIONS_MAX);
    }
    return err == QH_OK ? put_version(addition) : err;
}

/* An import makes the two halves of a pair with two requests. */
static QH_RESULT add_public(struct addition *addition)
{
    const struct object *private;
    enum qh_err err;

    addition->version = named_version(addition->public) > 0 ? named_version(addition->public) : 1;
    private = !addition->is_new ? find_part(addition, KEY_NAME_KEY) : NULL;
    if (private == NULL || !object_are_halves(private, addition->public)) {
        return refuse(
            addition, QH_ETEMPLATE,
            "a public key gets the name and version of its private key: import that first");
    }
    if (find_part(addition, KEY_NAME_PUBLIC) != NULL) {
        return refuse(addition, QH_EEXIST, "this version has its public key already: use that one");
    }
    addition->is_pending = named_is_pending(addition->head, private);
    err = check_public_state(addition, private);
    if (err == QH_OK) {
        err = put_part(addition, addition->public, KEY_NAME_PUBLIC);
    }
    if (err == QH_OK) {
        err = put_head(addition);
    }
    return err == QH_OK ? labels_adopt(&addition->edits, find_part(addition, KEY_NAME_PUBLIC))
                        : err;
}

/* Another part knows its key, and begins with the key's restrictions. */
static QH_RESULT tie_part(struct addition *addition, enum key_name_part part,
                          const struct object **ret_part)
{
    struct amendment amendment = {.object = find_part(addition, part)};
    uint8_t id[OBJECT_ID_SIZE];
    enum qh_err err;

    if (amendment.object == NULL) {
        return QH_OK;
    }
    if (parts_have_own_ids(addition->versions->request)) {
        object_id(find_part(addition, KEY_NAME_KEY), id);
        amendment_put(&amendment, NAMED_RETURN_OWNER, (struct bytes){id, sizeof id});
    }
    err = edits_amend(&addition->edits, &amendment, ret_part);
    return err == QH_OK ? parts_restrict(&addition->edits, ret_part) : err;
}

static QH_RESULT finish_version(struct addition *addition)
{
    const struct object *public = NULL, *hmac = NULL;
    enum qh_err err = tie_part(addition, KEY_NAME_PUBLIC, &public);

    if (err == QH_OK && addition->key != NULL) {
        err = tie_part(addition, KEY_NAME_HMAC, &hmac);
    }
    if (err == QH_OK && addition->way != VERSIONS_GIVEN) {
        err = answer(addition, addition->head);
    }
    if (err == QH_OK && public != NULL) {
        err = answer(addition, public);
    }
    if (err == QH_OK && addition->key != NULL) {
        err = answer(addition, find_part(addition, KEY_NAME_KEY));
    }
    return err == QH_OK ? edits_commit(&addition->edits, addition->versions->changes) : err;
}

static QH_RESULT describe(const struct addition *addition)
{
    struct request *request = addition->versions->request;
    char details[AUDIT_DETAILS_LENGTH_MAX + 1];

    (void)snprintf(details, sizeof details, "name=\"%.*s\", version=%" PRIu64 "%s",
                   NAME_OF(addition->name), addition->version,
                   versions_is_scheduled(request) ? ", scheduled=yes" : "");
    if (purpose_of(addition) != PURPOSE_NONE) {
        (void)text_append(details, sizeof details, ", purpose=%s",
                          purpose_name(purpose_of(addition)));
    }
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
                                .is_pending = versions_prepares(versions->request),
                                .now_unix_s =
                                    shared_time_estimate_unix_ms(versions->request->node) / 1000u};
    HSM_OBJECT_SCOPED struct object *head = NULL;
    uint8_t id[OBJECT_ID_SIZE];
    enum qh_err err;

    edits_init(&addition.edits, versions->request, versions->context, versions->store);
    named_id(partition->id_key, name, id);
    err = versions_load(versions, id, &head);
    addition.head = head;
    addition.is_new = err == QH_ENOTFOUND;
    if (err == QH_OK && !named_is_head(head)) {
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
        err = finish_version(&addition);
    }
    if (err == QH_OK) {
        err = room_for_objects(versions->request, versions->store, partition,
                               edits_count_new(&addition.edits), versions->changes);
    }
    if (err == QH_OK) {
        err = describe(&addition);
    }
    edits_close(&addition.edits);
    return err;
}
