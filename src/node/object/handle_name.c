/* Gives stored keys a name, and rotates names. handle_promote.c has the second of two steps. */
#include <inttypes.h>
#include <string.h>

#include "base/explain.h"
#include "base/key_name.h"
#include "base/text.h"
#include "hsm/lifecycle.h"
#include "hsm/named.h"
#include "hsm/named_return.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/control/wear.h"
#include "node/object/labels.h"
#include "node/object/new_objects.h"
#include "node/object/versions.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"
#include "wire/key_rights.h"

/* ---- KeyName ---- */

static QH_RESULT load_unnamed(const struct versions *versions, const uint8_t *id,
                              struct object **ret_object)
{
    enum qh_err err = versions_load(versions, id, ret_object);

    if (err != QH_OK) {
        return err;
    }
    if (view_named_head_of(versions->request->node->view, versions->context->partition,
                           *ret_object) != NULL) {
        *versions->detail = "the key has a name already: quadhsm key show KEY tells it";
        return QH_EREADONLY;
    }
    if (!object_flag(*ret_object, CKA_MODIFIABLE)) {
        *versions->detail = "its CKA_MODIFIABLE is false";
        return QH_EREADONLY;
    }
    return QH_OK;
}

static QH_RESULT check_halves(const struct object *key, const struct object *public,
                              const char **ret_detail)
{
    if (key->object_class != CKO_SECRET_KEY && key->object_class != CKO_PRIVATE_KEY) {
        *ret_detail = "this object cannot have a name: give a secret or a private key";
        return QH_EKEYTYPE;
    }
    if (public != NULL && !object_are_halves(key, public)) {
        *ret_detail = "the two keys are not the halves of one pair: give the right public key";
        return QH_EKEYTYPE;
    }
    return QH_OK;
}

static enum qh_err build_name(struct request *request, const struct store *store,
                              struct change_list *changes, const char **ret_detail)
{
    const Quadhsm__KeyName *message = request->message->key_name;
    HSM_OBJECT_SCOPED struct object *key = NULL;
    HSM_OBJECT_SCOPED struct object *public = NULL;
    struct object_context context;
    struct object_answer answer;
    const struct versions versions = {request, &context, store, changes, &answer, ret_detail};
    enum qh_err err = view_require(request->node->view, FEATURE_LIFECYCLE, ret_detail);

    if (err == QH_OK) {
        err = object_context_open(request, &context);
    }
    if (err == QH_OK) {
        err = load_unnamed(&versions, message->key.data, &key);
    }
    if (err == QH_OK && message->public_key.len > 0) {
        err = load_unnamed(&versions, message->public_key.data, &public);
    }
    if (err == QH_OK) {
        err = check_halves(key, public, ret_detail);
    }
    if (err == QH_OK) {
        err = object_answer_begin(&answer, request->response, 3);
    }
    if (err == QH_OK) {
        err = versions_add(&versions, VERSIONS_ADOPTED, text_bytes(message->name), key, public);
    }
    return err;
}

/* ---- KeyRotate ---- */

#define NOT_DUE "no rotation of this name is due: log in as co with a client"

/* The last version, opened so that a worker can use it outside the view. */
struct model {
    struct object *key, *public;
};

static QH_RESULT open_model(const struct request *request, const struct object_context *context,
                            const struct view_object *stored, struct object **ret_object)
{
    struct object *object = NULL, *marked = NULL;
    enum qh_err err = object_context_unseal(context, stored->id, stored->sealed, false, &object);

    if (err == QH_OK) {
        err = view_origin_apply(request->node->view, context->partition->id, object, &marked);
    }
    if (err != QH_OK || marked != NULL) {
        object_free(object);
        object = marked;
    }
    *ret_object = object;
    return err;
}

/* Replace *key, which is the object of @amendment. */
static QH_RESULT amend_model(struct object **key, const struct amendment *amendment)
{
    struct object *changed = NULL;
    enum qh_err err = amendment_apply(amendment, *key, &changed);

    if (err == QH_OK) {
        object_free(*key);
        *key = changed;
    }
    return err;
}

static QH_RESULT label_model(struct object **key, struct bytes label)
{
    struct amendment amendment = {.object = *key};

    amendment_put(&amendment, CKA_LABEL, label);
    return amend_model(key, &amendment);
}

static enum qh_err refuse_rival(void *key, const struct view_object *found)
{
    return named_same_series(found->object, key) ? QH_OK : QH_EEXIST;
}

/* Give the model the label of its name (labels.h), if it has another one. No version has that label
 * then, so another key may have taken it. The name is the label in that case. */
static QH_RESULT choose_label(const struct object_context *context, struct model *model,
                              const struct object *head)
{
    struct bytes label = named_return_label(head), public_label;
    bool has_label = named_return_has_label(head, model->key);
    enum qh_err err;

    if (has_label && named_version(model->key) == named_version(head)) {
        return QH_OK;
    }
    if (has_label && !named_is_retired(model->key)) {
        label = object_bytes(model->key, CKA_LABEL);
    }
    err = labels_visit(context, model->key, label, CKO_SECRET_KEY, refuse_rival, model->key);
    if (err == QH_OK) {
        err = labels_visit(context, model->key, label, CKO_PRIVATE_KEY, refuse_rival, model->key);
    }
    public_label = named_return_public_label(head, label);
    if (err == QH_EEXIST) {
        public_label = label = named_name(head);
        err = QH_OK;
    }
    if (err == QH_OK && model->public != NULL) {
        err = label_model(&model->public, public_label);
    }
    return err == QH_OK ? label_model(&model->key, label) : err;
}

/* Inside view_enter(). */
static QH_RESULT find_model(const struct request *request, struct model *model,
                            const char **ret_detail)
{
    const struct view *view = request->node->view;
    const char *name = versions_rotation(request)->name;
    const struct view_object *head, *key, *public;
    struct object_context context;
    enum qh_err err = object_context_open(request, &context);

    if (err != QH_OK) {
        return err;
    }
    head = view_named_head(view, context.partition, text_bytes(name));
    if (versions_is_scheduled(request) &&
        (head == NULL || head->mod_revision != versions_rotation(request)->if_revision)) {
        *ret_detail = NOT_DUE;
        return QH_EPERM;
    }
    err = head != NULL
              ? versions_check_pending(request, context.partition, head->object, ret_detail)
              : QH_OK;
    if (err != QH_OK) {
        return err;
    }
    key = head != NULL ? view_named_last(view, context.partition, head->object) : NULL;
    if (key == NULL) {
        *ret_detail = head == NULL
                          ? object_context_no_name(name)
                          : "all versions of this name were destroyed: restore one with quadhsm "
                            "trash restore KEY, or destroy the name and make it again";
        return QH_ENOTFOUND;
    }
    public =
        view_named_part(view, context.partition->id, named_beside(key->object, KEY_NAME_PUBLIC));
    err = versions_check_rules(&context.partition->rules, key->object, ret_detail);
    if (err == QH_OK) {
        err = open_model(request, &context, key, &model->key);
    }
    /* The mark of the newest version outlives its key. */
    if (err == QH_OK && named_return_was_marked(head->object)) {
        struct amendment amendment = {.object = model->key};

        lifecycle_mark(&amendment);
        err = amend_model(&model->key, &amendment);
    }
    if (err == QH_OK && public != NULL) {
        err = open_model(request, &context, public, &model->public);
    }
    return err == QH_OK ? choose_label(&context, model, head->object) : err;
}

/* The new key was made outside the change, from a model that may have changed since. Another
 * rotation leaves an equal model, so rotations that compete keep their keys. */
static QH_RESULT compare_model(const struct versions *versions)
{
    struct request *request = versions->request;
    const struct new_objects *made = request->state;
    uint8_t hash[NAMED_NEXT_HASH_SIZE], id[OBJECT_ID_SIZE];
    struct model model = {NULL, NULL};
    enum qh_err err = find_model(request, &model, versions->detail);

    if (err == QH_OK) {
        named_next_hash(model.key, model.public, hash);
        err = memcmp(hash, made->template_hash, sizeof hash) == 0 ? QH_OK : change_restart(request);
    }
    /* versions_add() compares the name and its last key. */
    if (err == QH_OK && model.public != NULL) {
        struct record_key key;

        object_id(model.public, id);
        key = record_key_object(versions->context->partition->id, id);
        change_compare_unchanged(versions->changes, versions->store, &key);
    }
    object_free(model.key);
    object_free(model.public);
    return err;
}

static enum qh_err build_rotate(struct request *request, const struct store *store,
                                struct change_list *changes, const char **ret_detail)
{
    const struct new_objects *made = request->state;
    struct object_context context;
    struct object_answer answer;
    const struct versions versions = {request, &context, store, changes, &answer, ret_detail};
    enum qh_err err = object_context_open(request, &context);

    if (err == QH_OK) {
        err = compare_model(&versions);
    }
    if (err == QH_OK) {
        err = new_objects_check(request, &context, ret_detail);
    }
    if (err == QH_OK) {
        err = object_answer_begin(&answer, request->response, 3);
    }
    return err == QH_OK ? versions_add(&versions, VERSIONS_ROTATED,
                                       text_bytes(versions_rotation(request)->name),
                                       made->objects[0], made->objects[1])
                        : err;
}

static void run_rotate(struct request *request)
{
    struct new_objects *made = new_objects_new(request);
    struct model model = {NULL, NULL};
    const char *detail = NULL;
    CK_MECHANISM_TYPE type = 0;
    enum qh_err err = QH_ENOMEM;

    if (made != NULL) {
        view_enter();
        err = find_model(request, &model, &detail);
        view_leave();
    }
    if (err == QH_OK) {
        named_next_hash(model.key, model.public, made->template_hash);
        err = named_next_generate(model.key, model.public, &made->objects[0], &made->objects[1]);
    }
    if (err == QH_OK) {
        made->count = made->objects[1] != NULL ? 2 : 1;
        err = named_next_mechanism(model.key, &type, &detail);
    }
    if (err == QH_OK) {
        err = new_objects_test(request, made, type);
    }
    object_free(model.key);
    object_free(model.public);
    request_end_work(request);
    if (err == QH_OK) {
        change_run_contended(request, build_rotate);
    } else {
        /* Another node may have the OpenSSL that a post-quantum key needs. */
        request_answer(request, err == QH_EUNSUPPORTED ? QH_EVERSION : err, detail);
    }
}

/* No login stands behind a scheduled rotation, so it may only do what the schedule says. */
static void begin_rotate(struct request *request)
{
    const struct node *node = request->node;
    const struct view_object *head = NULL, *key = NULL;
    struct object_context context;
    bool allowed = !versions_is_scheduled(request), slow;

    view_enter();
    if (object_context_open(request, &context) == QH_OK) {
        head = view_named_head(node->view, context.partition,
                               text_bytes(versions_rotation(request)->name));
    }
    if (head != NULL) {
        key = view_named_last(node->view, context.partition, head->object);
        allowed = allowed || wear_name_is_due(node, context.partition, head->object,
                                              node_unix_ms(node) / 1000u);
    }
    slow =
        key != NULL && (key->object->key_type == CKK_RSA || key->object->key_type == CKK_SLH_DSA);
    view_leave();
    if (!allowed) {
        request_answer(request, QH_EPERM, NOT_DUE);
        return;
    }
    request_begin_work(request);
    request_run_on(request, slow ? REQUEST_PRIMES : REQUEST_WORKER, run_rotate);
}

static void handle_key_rotate(struct request *request)
{
    enum feature feature =
        versions_prepares(request) ? FEATURE_PENDING_VERSIONS : FEATURE_LIFECYCLE;
    const char *detail = NULL;
    enum qh_err err = request->node->view != NULL
                          ? view_require(request->node->view, feature, &detail)
                          : QH_ELOCKED;

    if (err != QH_OK) {
        request_answer(request, err, detail);
    } else {
        change_precheck(request, begin_rotate);
    }
}

static enum qh_err admit_due(struct request *request, const char **ret_detail)
{
    (void)ret_detail;
    return change_begin_local(request);
}

/* ---- the descriptors ---- */

static void sentence_key_name(struct draft *draft)
{
    const Quadhsm__KeyName *naming = draft->message->key_name;

    SAY(draft, "make ");
    phrase_stored(draft, naming->key);
    if (naming->public_key.len > 0) {
        SAY(draft, ", with ");
        phrase_object(draft, phrase_find(draft, naming->public_key), naming->public_key.data);
        SAY(draft, ",");
    }
    SAY(draft, " version 1 of the name ");
    approval_text_name(draft->text, naming->name);
}

static struct judgment judge_key_name(const struct trial *trial)
{
    return judge_harmless_if(trial, !judge_is_marked(trial, trial->message->key_name->key.data));
}

static void sentence_key_rotate(struct draft *draft)
{
    const bool prepares = draft->message->op_case == QUADHSM__REQUEST__OP_KEY_PREPARE;
    const Quadhsm__KeyRotate *rotate =
        prepares ? draft->message->key_prepare : draft->message->key_rotate;
    const struct view *view = draft->request->node->view;
    const struct directory_partition *partition =
        directory_partition(draft->directory, draft->message->partition.data);
    const struct view_object *head =
        partition != NULL ? view_named_head(view, partition, text_bytes(rotate->name)) : NULL;
    const struct view_object *last =
        head != NULL ? view_named_last(view, partition, head->object) : NULL;

    SAY(draft, prepares ? "make a pending version of the name " : "rotate the name ");
    approval_text_name(draft->text, rotate->name);
    phrase_place(draft);
    if (last != NULL) {
        SAY(draft, ": a new key %s version %" PRIu64 ", ",
            prepares ? "gets the attributes of" : "takes over from", named_version(last->object));
        phrase_object(draft, last->object, last->id);
    }
    if (rotate->purpose != PURPOSE_NONE) {
        SAY(draft, ", and is fixed with the purpose %s", purpose_name(rotate->purpose));
    }
    if (rotate->if_revision != 0) {
        SAY(draft, ", only if the name still has revision %" PRIu64, rotate->if_revision);
    }
}

static struct judgment judge_key_rotate(const struct trial *trial)
{
    const char *name = versions_rotation(trial->request)->name;
    const struct view_object *head = view_named_head(
        trial->request->node->view,
        directory_partition(trial->directory, trial->message->partition.data), text_bytes(name));

    return judge_harmless_if(trial, head != NULL && !judge_is_name_marked(trial, head));
}

static void audit_key_name(const Quadhsm__Request *message, ProtobufCBinaryData ret_ids[])
{
    ret_ids[0] = message->key_name->key;
}

static enum qh_err check_spelling(const Quadhsm__Request *message, const char **ret_detail)
{
    const char *name = message->op_case == QUADHSM__REQUEST__OP_KEY_NAME
                           ? message->key_name->name
                           : message->key_rotate->name;

    return key_name_valid(text_bytes(name)) ? QH_OK
                                            : shape_fail(QH_EINVAL, key_name_rule, ret_detail);
}

const struct descriptor descriptor_key_name = {
    .shape = SHAPE(FIELD(KeyName, key, LIMIT_OBJECT_ID),
                   FIELD(KeyName, public_key, LIMIT_OBJECT_ID_OR_NONE), SHAPE_CHECK(check_spelling),
                   FIELD(KeyName, name, LIMIT_FRAME)),
    .key_rights = KEY_RIGHT_MANAGE,
    .build = build_name,
    .judge = judge_key_name,
    .sentence = {sentence_key_name, .fields = "name key public_key"},
    .audit.objects = audit_key_name,
};

static const struct shape_row rotation_shape[] = {
    SHAPE_CHECK(check_spelling),
    FIELD(KeyRotate, name, LIMIT_FRAME),
    FIELD(KeyRotate, purpose,
          AT_MOST(PURPOSE_GENERAL, QH_EINVAL, "this node knows only the purposes 1 to %u")),
    {.kind = SHAPE_KIND_END},
};

const struct descriptor descriptor_key_rotate = {
    .shape = rotation_shape,
    .rated = true,
    .key_rights = KEY_RIGHT_CREATE,
    .handle = handle_key_rotate,
    .judge = judge_key_rotate,
    .sentence = {sentence_key_rotate, .fields = "name if_revision purpose"},
};

const struct descriptor descriptor_key_prepare = {
    .shape = rotation_shape,
    .rated = true,
    .key_rights = KEY_RIGHT_CREATE,
    .handle = handle_key_rotate,
    .judge = judge_key_rotate,
    .sentence = {sentence_key_rotate, .fields = "name if_revision purpose"},
};

const struct descriptor descriptor_key_rotate_due = {
    .shape = SHAPE(SHAPE_CHECK(check_spelling), FIELD(KeyRotate, name, LIMIT_FRAME)),
    .admit = admit_due,
    .handle = handle_key_rotate,
};
