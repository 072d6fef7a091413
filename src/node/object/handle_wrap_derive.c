/* Wraps, unwraps and derives keys, and makes shared keys with key encapsulation.
 *
 * Unwrapping with RSA PKCS#1 v1.5 must not reveal whether the padding was right. Otherwise a client
 * that may unwrap, but not decrypt, could send guesses made from a wrapped key, and learn that key
 * from the guesses with right padding (Bleichenbacher). Wrong padding is therefore not an error.
 * Instead, mech_unwrap() returns bytes that depend only on the key and the ciphertext, and takes
 * the same time. These bytes are then treated like any other key: their number is checked against
 * the template (QH_ETEMPLATE, QH_EWRAPPED), and the object is made. The same guess always gives the
 * same bytes and the same check value, on every node and with every copy of the key.
 *
 * All errors before that (the mechanism, the key, the template, a ciphertext that is not as long as
 * the modulus) do not depend on the padding. Any other error depends only on the templates.
 * CKA_CHECK_VALUE in a template reveals no more than reading that attribute afterwards.
 *
 * CKM_AES_CBC_PAD has no such protection. Its padding is checked as PKCS#11 requires, so a client
 * that may unwrap with it can find out the plaintext. The same client could also do that by
 * unwrapping into a key that it may read. */

#include <sodium.h>
#include <stdlib.h>

#include "base/cryptoki.h"
#include "hsm/object_inherit.h"
#include "hsm/rule.h"
#include "node/approval/phrase.h"
#include "node/change/approval_use.h"
#include "node/jobs/soundness.h"
#include "node/object/key_use.h"
#include "node/object/new_objects.h"
#include "node/object/object_answer.h"
#include "node/object/object_context.h"
#include "node/object/shapes.h"
#include "node/view/view_origin.h"
#include "wire/frame.h"
#include "wire/key_rights.h"

#define KW_BLOCK_SIZE 8u
#define DES3_KEY_SIZE 24u

static struct bytes view_of(const struct secret *secret)
{
    return (struct bytes){secret_view(secret), secret_size(secret)};
}

/* ---- wrap ---- */

/* The approvals that are needed before a key is exported. */
struct approvals {
    bool use; /* of the wrapping key */
    struct approval_export *export;
};

/* Open the wrapping key, and the key to be wrapped with its material. Everything else is checked
 * first, so that officers are not asked to approve a request that is then refused. An approval of
 * the export names the wrapping key, and also approves its use. Call this inside view_enter().
 * Owns: the caller frees ret_key->object, also after a failure. */
static QH_RESULT open_approved(struct request *request, const struct mech_params *params,
                               struct key **ret_opened, struct key_value *ret_key,
                               struct approvals *ret_approvals)
{
    VIEW_SCOPED;
    const Quadhsm__Wrap *wrap = request->message->wrap;
    const struct object *wrapping = NULL;
    const bool approved = request->approved;
    struct object_context context;
    enum qh_err err = object_context_open(request, &context);

    if (err != QH_OK) {
        return err;
    }
    if (context.partition->rules.export == OBJECT_EXPORT_NEVER) {
        return QH_EPOLICY;
    }
    request->approved = true;
    err = key_use_open(request, wrap->wrapping, OBJECT_WRAP, params, &wrap->context_ticket,
                       ret_opened, &wrapping);
    if (err == QH_OK) {
        err = key_use_export(request, wrap->key, wrapping, params, ret_key);
    }
    request->approved = approved;
    if (err == QH_OK) {
        err = object_may_wrap(wrapping, ret_key->object, params);
    }
    /* A use that is only counted has no sentence, and should not pay for one. */
    if (err == QH_OK && context.partition->rules.uses == QUADHSM__USE_DETAIL__USE_DETAIL_ALL) {
        err = sentence_note_export(request, ret_key->object, wrapping);
    }
    if (err == QH_OK && approval_export_needed(request, ret_key->object)) {
        return approval_export_describe(request, ret_key->object, wrapping, &ret_approvals->export);
    }
    ret_approvals->use = err == QH_OK && approval_use_needed(request, wrapping);
    return err;
}

static QH_RESULT wrap_material(struct request *request, struct key *wrapping,
                               const struct mech_params *params, struct bytes material)
{
    Quadhsm__Output *output = NULL;
    size_t room = mech_wrapped_size(wrapping, params, material.size);
    enum qh_err err;

    if (room > WRAPPED_SIZE_MAX) {
        return QH_EKEYSIZE;
    }
    err = request_output(request, room, &output);
    return err == QH_OK
               ? mech_wrap(wrapping, params, material, output->data.data, room, &output->data.len)
               : err;
}

static const char *explain_wrap(const struct request *request, enum qh_err err)
{
    if (err == QH_EPOLICY && request->response->detail[0] == '\0') {
        return "no key leaves this partition: see quadhsm partition rules";
    }
    if (err == QH_EAPPROVAL && request->response->detail[0] == '\0') {
        return "officers approve exports of keys in the store, for a public key or by a key in the "
               "store: wrap the key in the token, not a session object with its bytes";
    }
    return NULL;
}

static void run_wrap(struct request *request);

/* The response has the wrapped key. It leaves only if the caller has room for it and no approval is
 * missing. Owns: takes approvals->export. */
static void end_wrap(struct request *request, const struct mech_params *params,
                     const struct approvals *approvals)
{
    const Quadhsm__Wrap *wrap = request->message->wrap;
    size_t size = request->response->output->data.len;

    if (wrap->buffer_case == QUADHSM__WRAP__BUFFER_ROOM && wrap->room < size) {
        free(approvals->export);
        object_context_answer_size(request, size);
    } else if (!approvals->use && approvals->export == NULL) {
        key_use_encrypted(request, wrap->wrapping, params);
        request_answer(request, QH_OK, NULL);
    } else if (request_reset_response(request) != QH_OK) {
        free(approvals->export);
        request_answer(request, QH_ENOMEM, NULL);
    } else if (approvals->export != NULL) {
        approval_export_take(request, approvals->export, run_wrap);
    } else {
        approval_use_take(request, wrap->wrapping, false, run_wrap);
    }
}

static void run_wrap(struct request *request)
{
    struct mech_params params = mech_message_params(request->message->wrap->mechanism);
    struct approvals approvals = {.use = false};
    struct key_value key = {.object = NULL};
    struct key *wrapping = NULL;
    enum qh_err err = open_approved(request, &params, &wrapping, &key, &approvals);

    if (err == QH_OK) {
        err = wrap_material(request, wrapping, &params, key.bytes);
    }
    object_free(key.object);
    if (err == QH_OK) {
        end_wrap(request, &params, &approvals);
    } else {
        free(approvals.export);
        request_answer(request, err, explain_wrap(request, err));
    }
}

/* ---- the inputs of a new key ---- */

/* The fields of an Unwrap, Derive, Encapsulate or Decapsulate request. */
struct making {
    enum object_use use;
    CK_ATTRIBUTE_TYPE own_template; /* the key's attribute that is a template for the new key */
    const Quadhsm__ObjectRef *ref;
    const Quadhsm__Mechanism *mechanism;
    Quadhsm__Attribute **template;
    size_t count;
    ProtobufCBinaryData ciphertext, context_ticket;
};

static struct making making_of(const Quadhsm__Request *message)
{
    const Quadhsm__Unwrap *unwrap = message->unwrap;
    const Quadhsm__Derive *derive = message->derive;
    const Quadhsm__Encapsulate *encapsulate = message->encapsulate;
    const Quadhsm__Decapsulate *decapsulate = message->decapsulate;

    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_UNWRAP:
        return (struct making){.use = OBJECT_UNWRAP,
                               .own_template = CKA_UNWRAP_TEMPLATE,
                               .ref = unwrap->unwrapping,
                               .mechanism = unwrap->mechanism,
                               .template = unwrap->template_,
                               .count = unwrap->n_template_,
                               .ciphertext = unwrap->wrapped,
                               .context_ticket = unwrap->context_ticket};
    case QUADHSM__REQUEST__OP_DERIVE:
        return (struct making){.use = OBJECT_DERIVE,
                               .own_template = CKA_DERIVE_TEMPLATE,
                               .ref = derive->base_key,
                               .mechanism = derive->mechanism,
                               .template = derive->template_,
                               .count = derive->n_template_,
                               .context_ticket = derive->context_ticket};
    case QUADHSM__REQUEST__OP_ENCAPSULATE:
        return (struct making){.use = OBJECT_ENCAPSULATE,
                               .own_template = CKA_ENCAPSULATE_TEMPLATE,
                               .ref = encapsulate->key,
                               .mechanism = encapsulate->mechanism,
                               .template = encapsulate->template_,
                               .count = encapsulate->n_template_};
    default:
        return (struct making){.use = OBJECT_DECAPSULATE,
                               .own_template = CKA_DECAPSULATE_TEMPLATE,
                               .ref = decapsulate->key,
                               .mechanism = decapsulate->mechanism,
                               .template = decapsulate->template_,
                               .count = decapsulate->n_template_,
                               .ciphertext = decapsulate->ciphertext,
                               .context_ticket = decapsulate->context_ticket};
    }
}

/* The opened keys of such a request, and the attributes of the new key. */
struct source {
    struct mech_params params;
    struct attribute room[ATTRIBUTES_MAX];
    struct attributes template; /* the client's, later merged with the keys' templates */
    struct object_merged of_base, of_other;
    struct object_inherited inherited; /* only of a derivation */
    struct key *key;
    struct key_value other; /* the second key of a derivation, if there is one */
    bool exposed;           /* A thief has one of the keys, and so may compute the new one. */
    const char *detail;
};

static QH_RESULT add_template(const struct object *key, CK_ATTRIBUTE_TYPE type, struct source *what,
                              struct object_merged *merged)
{
    enum qh_err err = object_merge(key, type, what->template, merged);

    if (err == QH_OK) {
        what->template = merged->all;
    }
    return err;
}

/* Add the second key, which is the salt of HKDF or the other key of CKM_CONCATENATE_BASE_AND_KEY.
 * Its template also applies, because HKDF with a key as the salt and known bytes as the base key
 * computes the same as with that key as the base key. Call this inside view_enter(). */
static QH_RESULT add_other(struct request *request, struct source *what)
{
    const Quadhsm__ObjectRef *ref = request->message->derive->mechanism->salt_key;
    struct mech_params *params = &what->params;
    bool is_joined = params->type == CKM_CONCATENATE_BASE_AND_KEY;
    enum qh_err err;

    if (ref == NULL) {
        return is_joined ? QH_EPARAMETER : QH_OK;
    }
    if ((!is_joined && params->type != CKM_HKDF_DERIVE) || params->salt.size > 0) {
        return QH_EPARAMETER;
    }
    err = key_use_value(request, ref, OBJECT_JOIN, params, &what->other);
    if (err == QH_OK) {
        err = add_template(what->other.object, CKA_DERIVE_TEMPLATE, what, &what->of_other);
    }
    if (err == QH_OK) {
        params->salt = what->other.bytes;
        what->exposed |= what->other.object->exposed;
    }
    return err;
}

/* A client can guess a small part of a key, and then the next part. So it could take the whole key
 * by cutting it, which must not get around the export policy or the officers. */
static QH_RESULT check_exposure(const struct request *request, const struct object_context *context,
                                const struct object *base, struct source *what)
{
    if (context->partition->rules.export == OBJECT_EXPORT_NEVER) {
        what->detail = "a part of a key can be guessed, and no key leaves this partition: use a "
                       "one-way derivation, such as HKDF";
        return QH_EPOLICY;
    }
    if (object_flag(base, CKA_QUADHSM_APPROVAL) ||
        approval_wanted(view_directory(request->node->view),
                        QUADHSM__APPROVAL_KIND__APPROVAL_EXPORT)) {
        what->detail = "a part of a key can be guessed, and officers guard this key's bytes: use a "
                       "one-way derivation, such as HKDF";
        return QH_EKEYUSE;
    }
    return QH_OK;
}

/* Compute the attributes that the new key inherits. @opened lacks the marks of its origins. */
static QH_RESULT inherit(const struct request *request, const struct object_context *context,
                         const struct object *opened, struct source *what)
{
    HSM_OBJECT_SCOPED struct object *marked = NULL;
    enum qh_err err =
        view_origin_apply(request->node->view, context->partition->id, opened, &marked);
    const struct object *base = marked != NULL ? marked : opened;

    if (err == QH_OK) {
        err = object_inherit(base, what->other.object, context->partition->rules.export,
                             &what->params, what->template, &what->inherited);
    }
    if (err == QH_EKEYUSE) {
        what->detail = "the new key would hold a trusted key, or only some bytes of an unreadable "
                       "key whose CKA_ALLOWED_MECHANISMS lacks the mechanism: use HKDF";
    }
    if (err == QH_OK && what->inherited.exposes) {
        err = check_exposure(request, context, base, what);
    }
    return err;
}

/* Call this inside view_enter(). */
static QH_RESULT open_derivation(struct request *request, const struct object *base,
                                 struct source *what)
{
    struct object_context context;
    enum qh_err err = object_context_open(request, &context);

    if (err == QH_OK) {
        err = add_other(request, what);
    }
    return err == QH_OK ? inherit(request, &context, base, what) : err;
}

/* Open the keys, and compute the attributes that the new key gets from them and their templates.
 * This must not work with the keys' bytes, because its result would be an answer that officers have
 * not approved, such as "wrong padding".
 * Owns: the caller frees what->other.object, also after a failure. */
static QH_RESULT open_source(struct request *request, const struct making *making,
                             struct source *what)
{
    const struct object *base;
    enum qh_err err =
        object_answer_template(making->template, making->count, what->room, &what->template);

    if (err != QH_OK) {
        return err;
    }
    view_enter();
    if (making->use == OBJECT_UNWRAP) {
        key_use_choose_rejection(request, &what->params);
    }
    err = key_use_open(request, making->ref, making->use, &what->params, &making->context_ticket,
                       &what->key, &base);
    if (err == QH_OK) {
        what->exposed = base->exposed;
        err = add_template(base, making->own_template, what, &what->of_base);
    }
    if (err == QH_OK && making->use == OBJECT_DERIVE) {
        err = open_derivation(request, base, what);
    }
    view_leave();
    return err == QH_OK && making->use == OBJECT_UNWRAP
               ? object_unwrap_check(&what->params, what->template)
               : err;
}

/* ---- making the key ---- */

/* Returns 0 if the template does not have the attribute. */
static uint64_t number_of(struct attributes template, CK_ATTRIBUTE_TYPE type)
{
    const struct attribute *found = template_find(template, type);

    return found != NULL ? object_number_of(found->value) : 0;
}

/* Is the rest after @size bytes the padding of CKM_AES_KEY_WRAP? Nothing else may be cut off,
 * because a short part of a key can be guessed. */
static bool is_kw_padding(struct bytes material, size_t size)
{
    return material.size - size < KW_BLOCK_SIZE &&
           sodium_is_zero(material.base + size, material.size - size) == 1;
}

/* CBC without padding and AES key wrap return whole blocks, and the last block may be filled with
 * zeroes. PKCS#11 truncates the result to the length in the template, or to the fixed length of the
 * key type. */
static struct bytes trim(struct bytes material, const struct mech_params *params,
                         struct attributes template)
{
    uint64_t size = number_of(template, CKA_VALUE_LEN);

    if (size == 0 && number_of(template, CKA_KEY_TYPE) == CKK_DES3) {
        size = DES3_KEY_SIZE;
    }
    if (size == 0 || size >= material.size) {
        return material;
    }
    if (params->type == CKM_AES_CBC || params->type == CKM_DES3_CBC ||
        (params->type == CKM_AES_KEY_WRAP && is_kw_padding(material, size))) {
        material.size = (size_t)size;
    }
    return material;
}

static QH_RESULT unwrap(struct request *request, const struct source *what, struct bytes wrapped,
                        struct object **ret_object)
{
    SECRET_SCOPED struct secret *plain = NULL;
    const char *why = NULL;
    enum qh_err err = soundness_blame(mech_unwrap(what->key, &what->params, wrapped, &plain), &why);

    if (why != NULL) {
        request_explain(request, why);
    }
    return err == QH_OK ? object_unwrap(trim(view_of(plain), &what->params, what->template),
                                        what->template, ret_object)
                        : err;
}

static QH_RESULT derive(const struct source *what, struct object **ret_object)
{
    SECRET_SCOPED struct secret *value = NULL;
    enum qh_err err = mech_derive(what->key, &what->params, what->inherited.size, &value);

    return err == QH_OK ? object_derive(what->inherited.history, view_of(value),
                                        what->inherited.all, ret_object)
                        : err;
}

static QH_RESULT share(const struct making *making, const struct source *what,
                       struct new_objects *made)
{
    SECRET_SCOPED struct secret *value = NULL;
    enum qh_err err =
        making->use == OBJECT_ENCAPSULATE
            ? mech_encapsulate(what->key, &what->params, made->ciphertext, sizeof made->ciphertext,
                               &made->ciphertext_size, &value)
            : mech_decapsulate(what->key, &what->params, wire_span(making->ciphertext), &value);

    return err == QH_OK ? object_shared(view_of(value), what->template, &made->objects[0]) : err;
}

static QH_RESULT make(struct request *request, const struct making *making, struct source *what)
{
    struct new_objects *made = new_objects_new(request);
    enum qh_err err;

    if (made == NULL) {
        return QH_ENOMEM;
    }
    made->sources = (struct sources){view_revision(request->node->view), {sources_id(making->ref)}};
    if (making->use == OBJECT_DERIVE) {
        made->sources.ids[1] = sources_id(making->mechanism->salt_key);
    }
    made->once = object_answer_flag(making->template, making->count, CKA_TOKEN, false);
    err = open_source(request, making, what);
    if (err == QH_OK && making->use == OBJECT_UNWRAP) {
        err = unwrap(request, what, wire_span(making->ciphertext), &made->objects[0]);
    } else if (err == QH_OK) {
        err = making->use == OBJECT_DERIVE ? derive(what, &made->objects[0])
                                           : share(making, what, made);
    }
    if (err == QH_OK) {
        made->count = 1;
        made->objects[0]->exposed = what->exposed;
    }
    return err;
}

/* A request that needs an approval is only checked at first, so that a refusal spends none. */
static void run_making(struct request *request)
{
    const struct making making = making_of(request->message);
    struct source what = {.params = mech_message_params(making.mechanism)};
    bool asks = making.use != OBJECT_ENCAPSULATE && approval_use_needed_ref(request, making.ref);
    enum qh_err err;

    if (asks) {
        request->approved = true;
        err = open_source(request, &making, &what);
        request->approved = false;
    } else {
        err = make(request, &making, &what);
    }
    object_free(what.other.object);
    if (asks && err == QH_OK) {
        bool stores = object_answer_flag(making.template, making.count, CKA_TOKEN, false);

        approval_use_take(request, making.ref, stores, run_making);
    } else if (asks || what.detail != NULL) {
        object_context_answer(request, err, what.detail);
    } else {
        new_objects_finish(request, err);
    }
}

static bool names_class(const struct making *making, CK_OBJECT_CLASS object_class)
{
    for (size_t i = 0; i < making->count; i++) {
        const Quadhsm__Attribute *attribute = making->template[i];

        if (attribute->type == CKA_CLASS && attribute->value.len > 0) {
            return attribute->value.data[0] == object_class;
        }
    }
    return false;
}

/* RSA is slow, and so is the consistency check of a private key. A template without a class may
 * also yield a private key, because the class may be in the CKA_UNWRAP_TEMPLATE. */
static bool is_slow(const struct request *request, const struct making *making,
                    const struct mech_info *info)
{
    return info->cost != MECH_CHEAP ||
           (making->use == OBJECT_UNWRAP ? !names_class(making, CKO_SECRET_KEY)
                                         : key_use_is_slow(request, making->ref, info));
}

/* Check the rights first, so that no work is done for a request that will be refused. Neither
 * encapsulation nor decapsulation needs a worker, because ML-KEM is fast. */
static void handle_making(struct request *request)
{
    const struct making making = making_of(request->message);
    const struct mech_info *info = mech_find(making.mechanism->type);
    bool shares = making.use == OBJECT_ENCAPSULATE || making.use == OBJECT_DECAPSULATE;
    enum qh_err err = shares || info != NULL
                          ? object_context_may_make(request, making.template, making.count, true)
                          : QH_EMECHANISM;

    if (err != QH_OK) {
        object_context_answer(request, err, NULL);
    } else if (!shares && is_slow(request, &making, info)) {
        request->cost_class = key_use_cost_class(request, making.ref, info, true);
        request_run_on(request, REQUEST_WORKER, run_making);
    } else {
        run_making(request);
    }
}

/* ---- the descriptors ---- */

static void sentence_wrap(struct draft *draft)
{
    const struct attribute *info = object_attribute(draft->wrapping, CKA_PUBLIC_KEY_INFO);
    char number[RULES_TEXT_MECHANISM_ROOM];

    SAY(draft, "export ");
    phrase_by_unique_id(draft, draft->key);
    phrase_place(draft);
    if (draft->wrapping->object_class == CKO_PUBLIC_KEY && info != NULL) {
        SAY(draft, ", wrapped for the public key with the SHA-256 ");
        approval_text_sha256(draft->text, info->value);
    } else {
        SAY(draft, ", wrapped by ");
        phrase_by_unique_id(draft, draft->wrapping);
    }
    SAY(draft, ", with %s and any parameters",
        rules_text_mechanism(draft->message->wrap->mechanism->type, number));
}

/* Wrapping needs no worker, because operations with public RSA keys are fast. */
const struct descriptor descriptor_wrap = {
    .shape = SHAPE(SHAPE_REF(Wrap, wrapping), SHAPE_REF(Wrap, key), SHAPE_MECHANISM(Wrap),
                   SHAPE_CONTEXT_TICKET(Wrap)),
    .rated = true,
    .handle = run_wrap,
    .sentence = {sentence_wrap, .varying = "wrapping key mechanism context_ticket room"},
};

const struct descriptor descriptor_unwrap = {
    .shape = SHAPE(
        SHAPE_REF(Unwrap, unwrapping), SHAPE_MECHANISM(Unwrap),
        FIELD(Unwrap, wrapped,
              AT_MOST(WRAPPED_SIZE_MAX, QH_EWRAPPEDSIZE, "a wrapped key has at most %u bytes")),
        SHAPE_TEMPLATE(Unwrap, template_), SHAPE_CONTEXT_TICKET(Unwrap)),
    .rated = true,
    .key_rights = KEY_RIGHT_CREATE | KEY_RIGHT_EXPORT,
    .handle = handle_making,
};

const struct descriptor descriptor_derive = {
    .shape = SHAPE(SHAPE_REF(Derive, base_key), SHAPE_MECHANISM(Derive),
                   SHAPE_TEMPLATE(Derive, template_), SHAPE_CONTEXT_TICKET(Derive)),
    .rated = true,
    .key_rights = KEY_RIGHT_CREATE | KEY_RIGHT_EXPORT,
    .handle = handle_making,
};

const struct descriptor descriptor_encapsulate = {
    .shape = SHAPE(SHAPE_REF(Encapsulate, key), SHAPE_MECHANISM(Encapsulate),
                   SHAPE_TEMPLATE(Encapsulate, template_)),
    .rated = true,
    .key_rights = KEY_RIGHT_CREATE | KEY_RIGHT_EXPORT,
    .handle = handle_making,
};

const struct descriptor descriptor_decapsulate = {
    .shape =
        SHAPE(SHAPE_REF(Decapsulate, key), SHAPE_MECHANISM(Decapsulate),
              FIELD(Decapsulate, ciphertext, AT_MOST(WRAPPED_SIZE_MAX, QH_ECIPHERTEXTSIZE, NULL)),
              SHAPE_TEMPLATE(Decapsulate, template_), SHAPE_CONTEXT_TICKET(Decapsulate)),
    .rated = true,
    .key_rights = KEY_RIGHT_CREATE | KEY_RIGHT_EXPORT,
    .handle = handle_making,
};
