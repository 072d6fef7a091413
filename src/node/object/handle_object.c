/* Destroys objects and sets their attributes. handle_find.c finds objects, and handle_make.c makes
 * them. */

#include <string.h>

#include "base/cryptoki.h"
#include "base/cryptoki_former.h"
#include "base/explain.h"
#include "base/key_name.h"
#include "crypto/core/seal.h"
#include "hsm/lifecycle.h"
#include "hsm/named_return.h"
#include "hsm/record.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/audit/details.h"
#include "node/object/bury.h"
#include "node/object/labels.h"
#include "node/object/parts.h"
#include "node/object/shapes.h"
#include "node/object/tag_names.h"
#include "node/object/to_trash.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"
#include "wire/frame.h"
#include "wire/key_rights.h"

/* ---- destroy ---- */

static enum qh_err build_destroy(struct request *request, const struct store *store,
                                 struct change_list *changes, const char **ret_detail)
{
    const Quadhsm__Destroy *destroy = request->message->destroy;
    const struct object *object;
    struct object_context context;
    struct store_record record;
    struct record_key key;
    SCOPED(edits_close) struct edits edits = {.count = 0};
    enum qh_err err = object_context_open(request, &context);

    if (err != QH_OK) {
        return err;
    }
    key = record_key_object(context.partition->id, destroy->id.data);
    if (!store_get(store, record_key_bytes(&key), &record)) {
        return QH_ENOTFOUND;
    }
    edits_init(&edits, request, &context, store);
    object = edits_get(&edits, destroy->id.data);
    if (object_context_is_officer(request) && (object == NULL || object->is_private)) {
        err = QH_EPERM;
    } else if (destroy->if_revision != 0 && destroy->if_revision != record.mod_revision) {
        *ret_detail = object_context_changed;
        err = QH_ECONFLICT;
    } else {
        err = parts_remove(&edits, destroy->id.data, ret_detail);
    }
    if (err == QH_OK) {
        bury_destroyed(&context, store, destroy->id.data, changes);
        err = edits_commit(&edits, changes);
    }
    if (err == QH_OK) {
        err = to_trash(&context, store, destroy->id.data, record.value, changes);
    }
    return err;
}

/* The partition officer may create public objects, and may therefore also destroy them. */
static void handle_destroy(struct request *request)
{
    enum qh_err err =
        object_context_is_officer(request) ? QH_OK : object_context_may_change(request, true, true);

    if (err == QH_OK && request->message->destroy->id.len != OBJECT_ID_SIZE) {
        err = QH_EINVAL;
    }
    if (err != QH_OK) {
        object_context_answer(request, err, NULL);
    } else {
        change_run(request, build_destroy);
    }
}

/* ---- set attributes ---- */

/* Take the condition out of the template, whose list is @room, and check it. */
static QH_RESULT check_revision(struct attribute *room, struct attributes *template,
                                uint64_t revision, const char **ret_detail)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < template->count; i++) {
        if (room[i].type != CKA_QUADHSM_IF_REVISION) {
            room[kept++] = room[i];
        } else if (room[i].value.size != sizeof revision) {
            return QH_EATTRVALUE;
        } else if (object_number_of(room[i].value) != revision) {
            *ret_detail = object_context_changed;
            return QH_ECONFLICT;
        }
    }
    template->count = kept;
    return QH_OK;
}

static QH_RESULT finish_lifecycle(const struct request *request, struct object **object,
                                  const char **ret_detail)
{
    enum qh_err err = lifecycle_is_used(*object)
                          ? view_require(request->node->view, FEATURE_LIFECYCLE, ret_detail)
                          : QH_OK;

    if (err == QH_OK && object_attribute(*object, CKA_QUADHSM_FOLDER) != NULL) {
        err = view_require(request->node->view, FEATURE_RIGHTS, ret_detail);
    }
    if (err == QH_OK && named_is_head(*object)) {
        err = named_check_settings(*object, ret_detail);
    }
    return err == QH_OK ? lifecycle_stamp(object, false, node_unix_ms(request->node) / 1000u) : err;
}

/* An import that is repeated recognizes its objects by this flag. */
static QH_RESULT note_move(const struct request *request, const struct object *before,
                           struct object **after)
{
    struct amendment amendment = {.object = *after};

    if (object_bytes(before, CKA_QUADHSM_FOLDER).size == 0 &&
        object_bytes(*after, CKA_QUADHSM_FOLDER).size > 0 &&
        view_allows(request->node->view, FEATURE_MOVED_OBJECTS)) {
        amendment_put_flag(&amendment, CKA_QUADHSM_MOVED, true);
    }
    return amendment_replace(&amendment, after);
}

/* *object first gets the marks of its origins, so that the changed object keeps them. @revision is
 * that of its record, or 0. The caller frees *ret_object, also after an error. */
static QH_RESULT change_object(struct request *request, struct object **object, uint64_t revision,
                               struct object **ret_object, const char **ret_detail)
{
    const Quadhsm__SetAttributes *set = request->message->set_attributes;
    struct attribute room[ATTRIBUTES_MAX];
    struct attributes template;
    enum qh_err err = object_answer_template(set->template_, set->n_template_, room, &template);

    bool officer = object_context_is_officer(request);

    if (err == QH_OK && officer && (*object)->is_private) {
        err = QH_EPERM;
    }
    if (err == QH_OK) {
        err = check_revision(room, &template, revision, ret_detail);
    }
    if (err == QH_OK) {
        err = object_context_trace(request, set->ref, object);
    }
    if (err == QH_OK) {
        err = object_change(*object, template, officer, ret_object);
    }
    err = err == QH_OK ? named_return_check_room(*ret_object, *object) : err;
    if (err == QH_OK) {
        err = note_move(request, *object, ret_object);
    }
    return err == QH_OK ? finish_lifecycle(request, ret_object, ret_detail) : err;
}

/* Put the partition's record with @marked in place of its list of marked keys. */
static QH_RESULT put_marked(const struct keyring *keyring, const struct store *store,
                            const uint8_t partition[PARTITION_ID_SIZE], struct bytes marked,
                            struct change_list *changes)
{
    struct record_key key = record_key_partition(partition);
    struct store_record record;
    Qhrec__Partition changed;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err =
        record_load(keyring, store, &key, &qhrec__partition__descriptor, &message, &record);

    if (err != QH_OK) {
        return err;
    }
    changed = *(Qhrec__Partition *)message; /* The message keeps its own list. */
    changed.marked = wire_lend(marked);
    return change_put_record(changes, keyring, &key, &record, &changed.base);
}

/* Copies from before the mark may exist, and no node knows the session objects among them. The
 * partition therefore remembers the mark, for the time when the key is destroyed. */
static QH_RESULT remember_mark(const struct request *request, const struct object_context *context,
                               const struct store *store, struct bytes ids,
                               struct change_list *changes, const char **ret_detail)
{
    struct bytes before = buffer_bytes(context->partition->marked);
    struct bytes_writer writer;
    SCOPED(buffer_free) struct buffer marked = {0};
    enum qh_err err;

    if (before.size + ids.size > VIEW_ORIGIN_MARKED_MAX * OBJECT_ID_SIZE) {
        return explain_limit(
            ret_detail,
            "%u existing keys of this partition were already marked, which is the limit, and "
            "destroying them frees no place: make a new key with quadhsm key generate --approval, "
            "or copy this key with the mark and destroy the original",
            VIEW_ORIGIN_MARKED_MAX);
    }
    err = buffer_new(before.size + ids.size, &marked);
    if (err != QH_OK) {
        return err;
    }
    bytes_writer_init(&writer, marked.base, marked.size);
    bytes_write_span(&writer, before.base, before.size);
    bytes_write_span(&writer, ids.base, ids.size);
    return put_marked(view_keyring(request->node->view), store, context->partition->id,
                      buffer_bytes(marked), changes);
}

static void note_if_marked(struct bytes_writer *ids, const uint8_t *id, const struct object *before,
                           const struct object *after)
{
    if ((object_marks(after) & ~object_marks(before) & OBJECT_MARK_APPROVAL) != 0) {
        bytes_write_span(ids, id, OBJECT_ID_SIZE);
    }
}

/* An older node has allowed other labels, so the right one can be set again. */
static QH_RESULT check_head_label(const struct object *head, const char **ret_detail)
{
    struct bytes label = object_bytes(head, CKA_LABEL), name = named_name(head);

    if (label.size == name.size + strlen(KEY_NAME_SUFFIX) &&
        memcmp(label.base, name.base, name.size) == 0 &&
        memcmp(label.base + name.size, KEY_NAME_SUFFIX, strlen(KEY_NAME_SUFFIX)) == 0) {
        return QH_OK;
    }
    *ret_detail = "commands find a name by the label of this object: change that of its newest key";
    return QH_EREADONLY;
}

/* Write what follows from the change of one object: the other parts of its version, the label of
 * its name, and the partition's list of marked keys. */
static QH_RESULT change_others(const struct object_context *context, const struct store *store,
                               const struct object *before, const struct object *after,
                               struct change_list *changes, const char **ret_detail)
{
    const struct request *request = context->request;
    const Quadhsm__SetAttributes *set = request->message->set_attributes;
    uint8_t ids[KEY_NAME_PARTS * OBJECT_ID_SIZE];
    struct attribute room[ATTRIBUTES_MAX];
    struct attributes template;
    struct bytes_writer marked;
    SCOPED(edits_close) struct edits edits = {.count = 0};
    enum qh_err err = object_answer_template(set->template_, set->n_template_, room, &template);

    edits_init(&edits, request, context, store);
    edits_compare_version(&edits, after, changes);
    if (err == QH_OK) {
        err = parts_share(&edits, after, template);
    }
    if (err == QH_OK && edits.count > 0 && object_context_is_officer(request)) {
        *ret_detail = "this would change all keys of the version: log in as co";
        err = QH_EPERM;
    }
    if (err == QH_OK &&
        bytes_compare(object_bytes(before, CKA_LABEL), object_bytes(after, CKA_LABEL)) != 0) {
        err = named_is_head(after) ? check_head_label(after, ret_detail)
                                   : labels_adopt(&edits, after);
    }
    bytes_writer_init(&marked, ids, sizeof ids);
    note_if_marked(&marked, set->ref->id.data, before, after);
    for (unsigned i = 0; i < edits.count; i++) {
        const struct edit *edit = &edits.list[i];

        note_if_marked(&marked, edit->id,
                       view_object(request->node->view, context->partition->id, edit->id)->object,
                       edit->object);
    }
    if (err == QH_OK && marked.size > 0) {
        err = remember_mark(request, context, store, (struct bytes){ids, marked.size}, changes,
                            ret_detail);
    }
    return err == QH_OK ? edits_commit(&edits, changes) : err;
}

/* The other keys with these bytes could open all that this one wraps. */
static QH_RESULT check_trust(const struct object_context *context, const struct object *before,
                             const struct object *after, const char **ret_detail)
{
    if (context->partition->rules.fixed_keys && object_was_trusted(after) &&
        !object_was_trusted(before) && object_was_token(after)) {
        *ret_detail = "this key is a copy of another one, so it cannot be trusted: trust a public "
                      "key with quadhsm key trust FILE";
        return QH_EREADONLY;
    }
    return QH_OK;
}

static bool enables(const Quadhsm__SetAttributes *set)
{
    return !object_answer_flag(set->template_, set->n_template_, CKA_QUADHSM_DISABLED, true);
}

/* Open the object that the request names, as the store has it, and write the changed object
 * back. */
static enum qh_err build_set(struct request *request, const struct store *store,
                             struct change_list *changes, const char **ret_detail)
{
    const uint8_t *id = request->message->set_attributes->ref->id.data;
    HSM_OBJECT_SCOPED struct object *object = NULL;
    HSM_OBJECT_SCOPED struct object *changed = NULL;
    struct object_context context;
    struct object_answer list;
    struct store_record record;
    struct record_key key;
    uint64_t counter;
    enum qh_err err = object_context_open(request, &context);

    if (err == QH_OK) {
        err = object_answer_begin(&list, request->response, 1);
    }
    if (err != QH_OK) {
        return err;
    }
    key = record_key_object(context.partition->id, id);
    if (!store_get(store, record_key_bytes(&key), &record)) {
        return QH_ENOTFOUND;
    }
    err = seal_counter(record.value, &counter);
    if (err == QH_OK) {
        err = object_context_unseal(&context, id, record.value, true, &object);
    }
    if (err == QH_OK) {
        err = change_object(request, &object, record.mod_revision, &changed, ret_detail);
    }
    if (err == QH_OK) {
        err = check_trust(&context, object, changed, ret_detail);
    }
    if (err == QH_OK) {
        err = tag_names_claim(request, store,
                              &(struct tag_names_claim){.before = object, .after = changed},
                              changes, ret_detail);
    }
    if (err == QH_OK) {
        err = change_others(&context, store, object, changed, changes, ret_detail);
    }
    if (err == QH_OK) {
        char details[AUDIT_DETAILS_LENGTH_MAX + 1];

        audit_object_changes(object, changed, details);
        err = audit_details_replace(request, details);
    }
    if (err == QH_OK && enables(request->message->set_attributes)) {
        err = bury_waive(&context, store, &changed, changes);
    }
    if (err == QH_OK) {
        change_compare(changes, TXN_AT_REVISION, record_key_bytes(&key), record.mod_revision);
        err = object_context_put(&context, changed, id, counter + 1, changes, &list);
    }
    return err;
}

static QH_RESULT set_session(struct request *request)
{
    HSM_OBJECT_SCOPED struct object *object = NULL;
    HSM_OBJECT_SCOPED struct object *changed = NULL;
    struct object_answer list;
    struct object_context context;
    const char *detail = NULL;
    VIEW_SCOPED;
    enum qh_err err = object_context_open(request, &context);

    if (err == QH_OK) {
        err = object_context_session(request, &context, request->message->set_attributes->ref,
                                     &object);
    }
    if (err == QH_OK) {
        err = change_object(request, &object, 0, &changed, &detail);
    }
    if (detail != NULL) {
        request_explain(request, detail);
    }
    if (err == QH_OK) {
        err = object_answer_begin(&list, request->response, 1);
    }
    if (err == QH_OK) {
        err = object_context_put_session(&context, changed, &list);
    }
    return err;
}

static void handle_set_attributes(struct request *request)
{
    const Quadhsm__ObjectRef *ref = request->message->set_attributes->ref;
    enum qh_err err = object_context_check_ref(ref);

    if (err == QH_OK && ref->session.len > 0) {
        err = set_session(request);
    } else if (err == QH_OK) {
        err = object_context_is_officer(request) ? QH_OK
                                                 : object_context_may_change(request, true, true);
        if (err == QH_OK) {
            change_run(request, build_set);
            return;
        }
    }
    object_context_answer(request, err, NULL);
}

/* ---- the descriptors ---- */

static void sentence_destroy(struct draft *draft)
{
    SAY(draft, "destroy ");
    phrase_stored(draft, draft->message->destroy->id);
    phrase_kept(draft);
}

/* Officers guard a marked key, and also decide about its end. */
static struct judgment judge_destroy(const struct trial *trial)
{
    return judge_harmless_if(trial, !judge_is_marked(trial, trial->message->destroy->id.data));
}

static void sentence_set_attributes(struct draft *draft)
{
    const Quadhsm__SetAttributes *set = draft->message->set_attributes;
    const struct object *object = phrase_find(draft, set->ref->id);
    const struct view_object *key =
        object != NULL
            ? view_named_key_of(draft->request->node->view, draft->message->partition.data, object)
            : NULL;

    SAY(draft, "change ");
    phrase_stored(draft, set->ref->id);
    if (key != NULL) {
        SAY(draft, ", which shares its state and its mark with ");
        phrase_object(draft, key->object, key->id);
    }
    phrase_template(draft, object, set->template_, set->n_template_);
}

/* A key that is deactivated or compromised never signs or encrypts again. A public key is no loss,
 * because anybody can make it again. Neither is a key that is handed out, because programs fetch it
 * in every state. */
static bool ends_key(const Quadhsm__SetAttributes *set, const struct view_object *stored)
{
    for (size_t i = 0; i < set->n_template_; i++) {
        if (set->template_[i]->type == CKA_QUADHSM_STATE &&
            object_number_of(wire_span(set->template_[i]->value)) >= LIFECYCLE_DEACTIVATED) {
            return stored == NULL || (stored->object->object_class != CKO_PUBLIC_KEY &&
                                      !object_flag(stored->object, CKA_QUADHSM_HAND_OUT) &&
                                      lifecycle_state(stored->object) < LIFECYCLE_DEACTIVATED);
        }
    }
    return false;
}

/* The part @which of the version of @part, if the change passes on to that part. */
static const struct view_object *find_sharer(const struct trial *trial, const struct object *part,
                                             enum key_name_part which)
{
    const Quadhsm__SetAttributes *set = trial->message->set_attributes;
    const struct view_object *other =
        named_part(part) != KEY_NAME_PARTS
            ? view_named_part(trial->request->node->view, trial->message->partition.data,
                              named_beside(part, which))
            : NULL;
    struct amendment amendment = {.object = other != NULL ? other->object : NULL};

    for (size_t i = 0; other != NULL && i < set->n_template_; i++) {
        const Quadhsm__Attribute *change = set->template_[i];

        lifecycle_share(&amendment, &(struct attribute){change->type, wire_span(change->value)},
                        false);
    }
    return amendment.count > 0 ? other : NULL;
}

/* A destroyed key takes the state of its public half when it comes back. */
static bool ends_destroyed_key(const struct trial *trial, const struct object *part)
{
    return named_part(part) == KEY_NAME_PUBLIC && lifecycle_state(part) < LIFECYCLE_DEACTIVATED &&
           view_named_key_of(trial->request->node->view, trial->message->partition.data, part) ==
               NULL &&
           ends_key(trial->message->set_attributes, NULL);
}

/* Other attributes would let an approved use do something else than the officers expect. */
static struct judgment judge_set_attributes(const struct trial *trial)
{
    const Quadhsm__SetAttributes *set = trial->message->set_attributes;
    const struct view_object *stored =
        view_object(trial->request->node->view, trial->message->partition.data, set->ref->id.data);
    bool marked = stored != NULL && named_is_head(stored->object)
                      ? judge_is_name_marked(trial, stored)
                      : judge_is_marked(trial, set->ref->id.data);
    bool ends =
        ends_key(set, stored) || (stored != NULL && ends_destroyed_key(trial, stored->object));

    for (enum key_name_part part = KEY_NAME_KEY; stored != NULL && part < KEY_NAME_PARTS; part++) {
        const struct view_object *sharer = find_sharer(trial, stored->object, part);

        marked = marked || (sharer != NULL && judge_is_marked(trial, sharer->id));
        ends = ends || (sharer != NULL && ends_key(set, sharer));
    }
    if (marked) {
        return trial->worst;
    }
    return ends ? judge_loses : judge_harmless;
}

static void audit_destroy(const Quadhsm__Request *message, ProtobufCBinaryData ret_ids[])
{
    ret_ids[0] = message->destroy->id;
}

static void audit_set_attributes(const Quadhsm__Request *message, ProtobufCBinaryData ret_ids[])
{
    ret_ids[0] = message->set_attributes->ref->id;
}

const struct descriptor descriptor_destroy = {
    .shape = SHAPE(FIELD(Destroy, id, LIMIT_OBJECT_ID)),
    .key_rights = KEY_RIGHT_MANAGE,
    .handle = handle_destroy,
    .judge = judge_destroy,
    .sentence = {sentence_destroy, .fields = "id", .varying = "if_revision"},
    .audit = {audit_destroy, .always = true},
};

const struct descriptor descriptor_set_attributes = {
    .shape = SHAPE(SHAPE_REF(SetAttributes, ref), SHAPE_TEMPLATE(SetAttributes, template_)),
    .rated = true,
    .key_rights = KEY_RIGHT_MANAGE,
    .handle = handle_set_attributes,
    .judge = judge_set_attributes,
    .sentence = {sentence_set_attributes, .fields = "ref template"},
    .audit.objects = audit_set_attributes,
};
