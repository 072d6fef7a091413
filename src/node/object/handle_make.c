/* Creates, generates, replaces and copies objects. Unwrap and derive are in
 * handle_wrap_derive.c. */
#include <string.h>

#include "base/bytes.h"
#include "crypto/key/curve.h"
#include "hsm/lifecycle.h"
#include "hsm/rules_judge.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/change/change.h"
#include "node/jobs/soundness.h"
#include "node/object/key_use.h"
#include "node/object/new_objects.h"
#include "node/object/object_context.h"
#include "node/object/shapes.h"
#include "wire/frame.h"
#include "wire/key_rights.h"

/* ---- create ---- */

static void run_create(struct request *request)
{
    const Quadhsm__CreateObject *create = request->message->create;
    struct new_objects *new_objects = new_objects_new(request);
    struct attribute room[ATTRIBUTES_MAX];
    struct attributes template;
    enum qh_err err = new_objects != NULL ? QH_OK : QH_ENOMEM;

    if (err == QH_OK) {
        err = object_answer_template(create->template_, create->n_template_, room, &template);
    }
    if (err == QH_OK) {
        new_objects->officer = object_context_is_officer(request);
        err = object_create(template, new_objects->officer, &new_objects->objects[0]);
        new_objects->count = err == QH_OK ? 1 : 0;
    }
    new_objects_finish(request, err);
}

static bool names(Quadhsm__Attribute **list, size_t count, CK_ATTRIBUTE_TYPE type)
{
    for (size_t i = 0; i < count; i++) {
        if (list[i]->type == type) {
            return true;
        }
    }
    return false;
}

static void handle_create(struct request *request)
{
    const Quadhsm__CreateObject *create = request->message->create;

    /* These keys need a worker. The components of an RSA private key are checked for consistency.
     * The public half of a post-quantum key is computed, which takes up to a second for SLH-DSA. */
    if (names(create->template_, create->n_template_, CKA_PRIVATE_EXPONENT) ||
        names(create->template_, create->n_template_, CKA_PARAMETER_SET)) {
        request_run_on(request, REQUEST_WORKER, run_create);
    } else {
        run_create(request);
    }
}

/* ---- generate ---- */

static QH_RESULT generate(struct request *request, const Quadhsm__Generate *generate)
{
    struct new_objects *new_objects = new_objects_new(request);
    struct mech_params mechanism = mech_message_params(generate->mechanism);
    struct attribute room[ATTRIBUTES_MAX], private_room[ATTRIBUTES_MAX];
    struct attributes template, private_template;
    enum qh_err err =
        new_objects != NULL
            ? object_answer_template(generate->template_, generate->n_template_, room, &template)
            : QH_ENOMEM;

    if (err == QH_OK) {
        err = object_answer_template(generate->private_template, generate->n_private_template,
                                     private_room, &private_template);
    }
    if (err == QH_OK) {
        err = object_generate(&mechanism, template, private_template, &new_objects->objects[0],
                              &new_objects->objects[1]);
    }
    if (err == QH_OK) {
        new_objects->count = new_objects->objects[1] != NULL ? 2 : 1;
        err = new_objects_test(request, new_objects, mechanism.type);
    }
    return err;
}

static void run_generate(struct request *request)
{
    new_objects_finish(request, generate(request, request->message->generate));
}

static void run_slow(struct request *request)
{
    enum qh_err err = generate(request, request->message->generate);

    request_end_work(request);
    new_objects_finish(request, err);
}

static void begin_slow(struct request *request)
{
    request_begin_work(request);
    request_run_on(request, REQUEST_PRIMES, run_slow);
}

/* Check the rights first, so that no key is generated for a request that will be refused. */
static QH_RESULT may_generate(const struct request *request, bool pair)
{
    const Quadhsm__Generate *generate = request->message->generate;
    enum qh_err err =
        object_context_may_make(request, generate->template_, generate->n_template_, !pair);

    return err == QH_OK && pair ? object_context_may_make(request, generate->private_template,
                                                          generate->n_private_template, true)
                                : err;
}

/* Return CKA_MODULUS_BITS, or 0 if it is missing or not a number. */
static unsigned modulus_bits(const Quadhsm__Generate *generate)
{
    for (size_t i = 0; i < generate->n_template_; i++) {
        const Quadhsm__Attribute *attribute = generate->template_[i];

        if (attribute->type == CKA_MODULUS_BITS && attribute->value.len == sizeof(uint64_t)) {
            return (unsigned)object_number_of(wire_span(attribute->value));
        }
    }
    return 0;
}

/* Check that the partition's rules allow this mechanism and key size. Call this inside
 * view_enter(). */
static QH_RESULT judge(const struct request *request, const char **ret_why)
{
    const Quadhsm__Generate *generate = request->message->generate;
    const struct mech_info *info = mech_find(generate->mechanism->type);
    struct object_context context;
    enum qh_err err = object_context_open(request, &context);

    if (err == QH_OK) {
        err = soundness_judge_mechanism(info->type, ret_why);
    }
    return err == QH_OK ? rules_judge_generate(&context.partition->rules, info->type,
                                               info->flags & (CKF_GENERATE | CKF_GENERATE_KEY_PAIR),
                                               modulus_bits(generate), ret_why)
                        : err;
}

/* This change never makes the key. It runs so that a retry of a request that succeeded before the
 * rule was set gets its original answer. */
static enum qh_err build_refused(struct request *request, const struct store *store,
                                 struct change_list *changes, const char **ret_detail)
{
    enum qh_err err = judge(request, ret_detail);

    (void)store;
    (void)changes;
    return err != QH_OK ? err : change_restart(request);
}

static bool keeps_any(const Quadhsm__Generate *generate)
{
    return object_answer_flag(generate->template_, generate->n_template_, CKA_TOKEN, false) ||
           object_answer_flag(generate->private_template, generate->n_private_template, CKA_TOKEN,
                              false);
}

/* Generating an EC key pair takes from 20 us to several milliseconds, depending on the curve. */
static bool is_heavy(const Quadhsm__Generate *generate, const struct mech_info *info)
{
    for (size_t i = 0; info->cost == MECH_HEAVY && i < generate->n_template_; i++) {
        const Quadhsm__Attribute *attribute = generate->template_[i];
        struct bytes value = {attribute->value.data, attribute->value.len};

        if (attribute->type == CKA_EC_PARAMS && curve_is_quick(info->key_type, value)) {
            return false;
        }
    }
    return info->cost == MECH_HEAVY;
}

static void handle_generate(struct request *request)
{
    const Quadhsm__Generate *wanted = request->message->generate;
    const struct mech_info *info =
        wanted->mechanism != NULL ? mech_find(wanted->mechanism->type) : NULL;
    const char *why = NULL;
    enum qh_err err = info != NULL
                          ? may_generate(request, (info->flags & CKF_GENERATE_KEY_PAIR) != 0)
                          : QH_EMECHANISM;

    if (err != QH_OK) {
        object_context_answer(request, err, NULL);
        return;
    }
    view_enter();
    err = judge(request, &why);
    view_leave();
    if (err != QH_OK && keeps_any(wanted)) {
        change_run(request, build_refused);
    } else if (err != QH_OK) {
        request_answer(request, err, why);
    } else if (info->cost == MECH_SLOW && keeps_any(wanted)) {
        change_precheck(request, begin_slow);
    } else if (info->cost == MECH_SLOW) {
        begin_slow(request);
    } else if (is_heavy(wanted, info)) {
        request->cost_class = (uint32_t)info->type;
        request_run_on(request, REQUEST_WORKER, run_generate);
    } else {
        run_generate(request);
    }
}

/* ---- replace ---- */

/* new_objects_finish() changes the old key. */
static void handle_replace(struct request *request)
{
    const Quadhsm__Replace *replace = request->message->replace;
    const Quadhsm__Generate *wanted = replace->generate;
    const struct mech_info *info = mech_find(wanted->mechanism->type);
    struct new_objects *new_objects;
    enum qh_err err;

    if (info == NULL || (info->flags & CKF_GENERATE) == 0 ||
        !object_answer_flag(wanted->template_, wanted->n_template_, CKA_TOKEN, false) ||
        names(wanted->template_, wanted->n_template_, CKA_QUADHSM_NAME)) {
        request_answer(request, QH_ETEMPLATE,
                       "the new key must be a secret token key without versions");
        return;
    }
    err = generate(request, wanted);
    new_objects = request->state;
    if (err == QH_OK) {
        err = lifecycle_link(&new_objects->objects[0], CKA_QUADHSM_REPLACES, replace->id.data);
    }
    new_objects_finish(request, err);
}

/* ---- copy ---- */

static QH_RESULT copy(struct request *request)
{
    VIEW_SCOPED;
    const Quadhsm__CopyObject *message = request->message->copy;
    struct new_objects *new_objects = new_objects_new(request);
    struct attribute room[ATTRIBUTES_MAX];
    struct key_value source = {.object = NULL};
    struct attributes template;
    enum qh_err err;

    if (new_objects == NULL) {
        return QH_ENOMEM;
    }
    err = object_answer_template(message->template_, message->n_template_, room, &template);
    if (err == QH_OK) {
        new_objects->once = object_answer_flag(message->template_, message->n_template_, CKA_TOKEN,
                                               message->ref->id.len > 0) &&
                            object_context_may_change(request, true, true) == QH_OK;
        new_objects->sources =
            (struct sources){view_revision(request->node->view), {sources_id(message->ref)}};
        err = key_use_value(request, message->ref, OBJECT_COPY, NULL, &source);
    }
    if (err == QH_OK) {
        err = object_copy(source.object, template, &new_objects->objects[0]);
        new_objects->count = err == QH_OK ? 1 : 0;
    }
    object_free(source.object);
    return err;
}

static void handle_copy(struct request *request)
{
    enum qh_err err = object_context_check_ref(request->message->copy->ref);

    if (err == QH_OK) {
        err = copy(request);
    }
    new_objects_finish(request, err);
}

/* ---- the descriptors ---- */

static void sentence_copy(struct draft *draft)
{
    const Quadhsm__CopyObject *copy = draft->message->copy;

    SAY(draft, "copy ");
    phrase_stored(draft, copy->ref->id);
    SAY(draft, ", and change in the copy");
    phrase_template(draft, phrase_find(draft, copy->ref->id), copy->template_, copy->n_template_);
}

static bool changes_attribute(const Quadhsm__CopyObject *copy, const struct object *source)
{
    for (size_t i = 0; i < copy->n_template_; i++) {
        const struct attribute *old = object_attribute(source, copy->template_[i]->type);

        if (old == NULL || bytes_compare(old->value, wire_span(copy->template_[i]->value)) != 0) {
            return true;
        }
    }
    return false;
}

/* A copy with other attributes is as good as a changed key. The handler refuses a session object
 * of a marked key. */
static struct judgment judge_copy(const struct trial *trial)
{
    const Quadhsm__CopyObject *copy = trial->message->copy;
    const struct view_object *source;

    if (copy->ref->id.len != OBJECT_ID_SIZE) {
        return judge_harmless;
    }
    source =
        view_object(trial->request->node->view, trial->message->partition.data, copy->ref->id.data);
    return judge_harmless_if(trial, (source != NULL && !changes_attribute(copy, source->object)) ||
                                        !judge_is_marked(trial, copy->ref->id.data));
}

#define NO_REPLACEMENT "a replacement has the id of a key, and describes a new one"

static const struct shape_row generate_shape[] = {
    SHAPE_MECHANISM(Generate),
    SHAPE_TEMPLATE(Generate, template_),
    SHAPE_TEMPLATE(Generate, private_template),
    {.kind = SHAPE_KIND_END},
};

const struct descriptor descriptor_create = {
    .shape = SHAPE(SHAPE_TEMPLATE(CreateObject, template_)),
    .rated = true,
    .key_rights = KEY_RIGHT_CREATE | KEY_RIGHT_EXPORT,
    .handle = handle_create,
};

const struct descriptor descriptor_generate = {
    .shape = generate_shape,
    .rated = true,
    .key_rights = KEY_RIGHT_CREATE,
    .handle = handle_generate,
};

static void audit_replace(const Quadhsm__Request *message, ProtobufCBinaryData ret_ids[])
{
    ret_ids[0] = message->replace->id;
}

const struct descriptor descriptor_replace = {
    .shape = SHAPE(FIELD(Replace, id, EXACTLY(OBJECT_ID_SIZE, NO_REPLACEMENT)),
                   SHAPE_GIVEN(Replace, generate, NO_REPLACEMENT), SHAPE_TEMPLATE(Replace, changes),
                   SHAPE_MESSAGE(Replace, generate, generate_shape)),
    .rated = true,
    .key_rights = KEY_RIGHT_CREATE,
    .handle = handle_replace,
    .audit.objects = audit_replace,
};

const struct descriptor descriptor_copy = {
    .shape = SHAPE(SHAPE_REF(CopyObject, ref), SHAPE_TEMPLATE(CopyObject, template_)),
    .rated = true,
    .key_rights = KEY_RIGHT_CREATE | KEY_RIGHT_EXPORT,
    .handle = handle_copy,
    .judge = judge_copy,
    .sentence = {sentence_copy, .fields = "ref template"},
};
