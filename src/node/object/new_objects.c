/* Finishes requests that make objects. */
#include "node/object/new_objects.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/cryptoki_former.h"
#include "base/explain.h"
#include "crypto/core/seal.h"
#include "crypto/key/pq_set.h"
#include "crypto/mech/check.h"
#include "hsm/formats.h"
#include "hsm/lifecycle.h"
#include "hsm/named_return.h"
#include "hsm/record.h"
#include "hsm/rules_judge.h"
#include "node/approval/judge.h"
#include "node/audit/details.h"
#include "node/change/room.h"
#include "node/jobs/soundness.h"
#include "node/object/tag_names.h"
#include "node/object/versions.h"
#include "node/request/node.h"
#include "node/request/used_keys.h"
#include "wire/frame.h"
#include "wire/detail.h"

static void free_new_objects(void *state)
{
    struct new_objects *new_objects = state;

    for (unsigned i = 0; i < new_objects->count; i++) {
        object_free(new_objects->objects[i]);
    }
    free(new_objects);
}

struct new_objects *new_objects_new(struct request *request)
{
    QH_ASSERT(request->state == NULL);
    return request_state_new(request, sizeof(struct new_objects), free_new_objects);
}

QH_RESULT new_objects_test(const struct request *request, const struct new_objects *new_objects,
                           CK_MECHANISM_TYPE type)
{
    struct object_context context;
    const char *why = NULL;
    bool is_fips = false;
    enum qh_err err;

    view_enter();
    err = object_context_open(request, &context);
    if (err == QH_OK) {
        is_fips = context.partition->rules.fips;
        err = soundness_judge_partition(&context.partition->rules, &why);
    }
    view_leave();
    if (err == QH_OK) {
        err = soundness_judge_mechanism(type, &why);
    }
    if (err == QH_OK && is_fips && new_objects->count == 2) {
        err = object_test_pair(new_objects->objects[0], new_objects->objects[1]);
    }
    if (err == QH_ESIGNATURE) {
        mech_check_count_wrong();
        why = "the new key pair has failed its pairwise test, and was dropped: ask another node, "
              "and run quadhsm node status on this one";
    }
    if (why != NULL) {
        request_explain(request, why);
    }
    return why != NULL ? QH_ESYSTEM : err;
}

/* Check that the partition accepts keys of these kinds, and that all nodes can use them. */
static QH_RESULT check_kinds(const struct request *request, const struct object_context *context,
                             const struct new_objects *new_objects, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    unsigned format = formats_writable(directory);

    for (unsigned i = 0; i < new_objects->count; i++) {
        const struct object *object = new_objects->objects[i];
        enum qh_err err = rules_judge_made(&context->partition->rules, object, ret_detail);

        err = err == QH_OK ? named_return_check_room(object, NULL) : err;
        if (err == QH_OK && object_flag(object, CKA_QUADHSM_HAND_OUT)) {
            err = rules_judge_hand_out(&context->partition->rules, ret_detail);
        }
        if (err != QH_OK) {
            return err;
        }
        if (object_is_weak(object) && !context->partition->rules.legacy) {
            *ret_detail = key_gate_weak;
            return QH_EPOLICY;
        }
        if (lifecycle_is_used(object) &&
            formats_require(directory, FEATURE_LIFECYCLE, ret_detail) != QH_OK) {
            return QH_EUNSUPPORTED;
        }
        if (object_format(object) > format) {
            *ret_detail = detail_mark(
                DETAIL_REASON_UPGRADE_NEEDED,
                formats_advise(
                    directory,
                    "all nodes must run the new version before there can be a key of this kind: "
                    "quadhsm cluster status names those that do not"));
            return QH_EUNSUPPORTED;
        }
        if (pq_set_is_type(object->key_type) &&
            formats_require_post_quantum(directory, ret_detail) != QH_OK) {
            return QH_EUNSUPPORTED;
        }
    }
    return QH_OK;
}

/* ---- the old key of a replacement ---- */

/* Changes the old key of a Replace, in the transaction that makes the new one. Thread: control,
 * inside view_enter(). */

static QH_RESULT refuse(const struct versions *work, enum qh_err err, const char *detail)
{
    *work->detail = detail;
    return err;
}

static bool has_successor(const struct versions *work, const struct object *old)
{
    const struct attribute *link = object_attribute(old, CKA_QUADHSM_REPLACED_BY);

    return link != NULL && link->value.size == OBJECT_ID_SIZE &&
           view_object(work->request->node->view, work->context->partition->id, link->value.base) !=
               NULL;
}

static QH_RESULT check_old(const struct versions *work, const struct object *old)
{
    if (old->object_class != CKO_SECRET_KEY || named_name(old).size > 0) {
        return refuse(work, QH_EKEYTYPE,
                      "only a secret key without versions is replaced: run quadhsm key rotate KEY");
    }
    if (object_flag(old, CKA_QUADHSM_DISABLED)) {
        return refuse(work, QH_EKEYUSE, "the key is disabled: run quadhsm key enable KEY first");
    }
    /* Programs follow the name, so a new key that took it would get around the officers. */
    if (approval_guards(work->request, old)) {
        return refuse(work, QH_EREFUSED,
                      "officers approve the uses and changes of this key: make a new key, and let "
                      "them approve that the old one gives up its name");
    }
    return has_successor(work, old)
               ? refuse(work, QH_EEXIST, "this key was replaced already: replace its successor")
               : QH_OK;
}

static QH_RESULT change_old(const struct versions *work, const struct object *old,
                            struct object **ret_changed)
{
    const Quadhsm__Replace *replace = work->request->message->replace;
    struct attribute room[ATTRIBUTES_MAX];
    struct attributes changes;
    enum qh_err err = object_answer_template(replace->changes, replace->n_changes, room, &changes);

    for (unsigned i = 0; err == QH_OK && i < changes.count; i++) {
        if (room[i].type != CKA_LABEL && room[i].type != CKA_QUADHSM_TAGS) {
            err = refuse(work, QH_ETEMPLATE,
                         "a replacement changes only the label and the tags of the old key: set "
                         "other attributes afterwards");
        }
    }
    return err == QH_OK ? object_change(old, changes, false, ret_changed) : err;
}

/* Those who could use the key need it for their old data, as with the old versions of a name. */
static QH_RESULT keep_label(const struct versions *work, const struct object *old,
                            struct object **changed)
{
    struct amendment amendment = {.object = *changed};

    if (object_bytes(old, CKA_LABEL).size > 0 && object_bytes(*changed, CKA_LABEL).size == 0 &&
        view_allows(work->request->node->view, FEATURE_FORMER_LABELS)) {
        amendment_put(&amendment, CKA_QUADHSM_FORMER_LABEL, object_bytes(old, CKA_LABEL));
    }
    return amendment_replace(&amendment, changed);
}

static QH_RESULT check_request(const struct versions *work, const struct store_record *record)
{
    const Quadhsm__Replace *replace = work->request->message->replace;
    enum qh_err err = view_require(work->request->node->view, FEATURE_TAG_NAMES, work->detail);

    if (err == QH_OK && replace->if_revision != 0 && replace->if_revision != record->mod_revision) {
        return refuse(work, QH_ECONFLICT, object_context_changed);
    }
    return err == QH_OK ? rules_judge_generate(&work->context->partition->rules,
                                               replace->generate->mechanism->type, CKF_GENERATE, 0,
                                               work->detail)
                        : err;
}

/* Write the old key with the request's changes and a link to @successor, and add it to the answer.
 * Errors: QH_ENOTFOUND, QH_ECONFLICT, QH_EEXIST (it has a successor), QH_EKEYTYPE, QH_EREFUSED,
 * QH_EKEYUSE (disabled), QH_EUNSUPPORTED, and those of object_change().
 * Owns: release *ret_old with object_free(), also after an error. */
static QH_RESULT replaced_put(const struct versions *work, const struct object *successor,
                              struct object **ret_old)
{
    const uint8_t *id = work->request->message->replace->id.data;
    struct record_key key = record_key_object(work->context->partition->id, id);
    uint8_t successor_id[OBJECT_ID_SIZE];
    struct store_record record;
    HSM_OBJECT_SCOPED struct object *old = NULL;
    uint64_t counter;
    enum qh_err err;

    object_id(successor, successor_id);
    if (!store_get(work->store, record_key_bytes(&key), &record)) {
        return QH_ENOTFOUND;
    }
    err = check_request(work, &record);
    err = err == QH_OK ? seal_counter(record.value, &counter) : err;
    err = err == QH_OK ? versions_load(work, id, &old) : err;
    err = err == QH_OK ? check_old(work, old) : err;
    err = err == QH_OK ? change_old(work, old, ret_old) : err;
    err = err == QH_OK ? keep_label(work, old, ret_old) : err;
    err = err == QH_OK ? named_return_check_room(*ret_old, old) : err;
    err = err == QH_OK ? lifecycle_link(ret_old, CKA_QUADHSM_REPLACED_BY, successor_id) : err;
    if (err == QH_OK && !tag_names_are_among(*ret_old, old)) {
        err = refuse(work, QH_ETEMPLATE,
                     "a key that is replaced gets no new name: give it the name afterwards");
    }
    if (err == QH_OK) {
        err = object_context_put(work->context, *ret_old, id, counter + 1, work->changes,
                                 work->answer);
    }
    return err;
}

/* ---- the change and the answer ---- */

/* The rules may have changed while the key was generated. check_kinds() judges its size. */
static QH_RESULT check_generator(const struct object_context *context, const char **ret_detail)
{
    const struct mech_info *info = mech_find(context->request->message->generate->mechanism->type);

    return rules_judge_generate(&context->partition->rules, info->type,
                                info->flags & (CKF_GENERATE | CKF_GENERATE_KEY_PAIR), 0,
                                ret_detail);
}

static QH_RESULT put_made(const struct new_objects *new_objects,
                          const struct object_context *context, struct change_list *changes,
                          struct object_answer *list)
{
    enum qh_err err = QH_OK;

    for (unsigned i = 0; err == QH_OK && i < new_objects->count; i++) {
        uint8_t id[OBJECT_ID_SIZE];
        struct record_key key;

        if (!new_objects->objects[i]->token) {
            err = object_context_put_session(context, new_objects->objects[i], list);
            continue;
        }
        object_id(new_objects->objects[i], id);
        key = record_key_object(context->partition->id, id);
        change_compare(changes, TXN_ABSENT, record_key_bytes(&key), 0);
        err = object_context_put(context, new_objects->objects[i], id, 0, changes, list);
    }
    return err;
}

/* The answer to Encapsulate has the ciphertext beside the object. */
static QH_RESULT add_ciphertext(const struct new_objects *new_objects, Quadhsm__Response *response)
{
    Quadhsm__ObjectList *list = response->objects;
    Quadhsm__Encapsulated *answer;

    if (new_objects->ciphertext_size == 0) {
        return QH_OK;
    }
    answer = wire_message_new(&quadhsm__encapsulated__descriptor);
    if (answer == NULL) {
        return QH_ENOMEM;
    }
    QH_ASSERT(list->n_objects == 1);
    answer->object = list->objects[0];
    list->n_objects = 0;
    wire_message_free(&list->base);
    response->result_case = QUADHSM__RESPONSE__RESULT_ENCAPSULATED;
    response->encapsulated = answer;
    answer->ciphertext =
        wire_bytes((struct bytes){new_objects->ciphertext, new_objects->ciphertext_size});
    return answer->ciphertext.len > 0 ? QH_OK : QH_ENOMEM;
}

static unsigned count_token(const struct new_objects *new_objects)
{
    unsigned count = 0;

    for (unsigned i = 0; i < new_objects->count; i++) {
        count += new_objects->objects[i]->token;
    }
    return count;
}

QH_RESULT new_objects_check(struct request *request, const struct object_context *context,
                            const char **ret_detail)
{
    struct new_objects *made = request->state;
    enum qh_err err =
        imposed_apply(&made->imposed, context, made->objects, made->count, ret_detail);

    if (err == QH_ECONFLICT) {
        return change_restart(request);
    }
    return err == QH_OK ? check_kinds(request, context, made, ret_detail) : err;
}

/* The private key of a pair comes last, and has the name for both halves. */
static const struct object *last_of(const struct new_objects *new_objects)
{
    return new_objects->objects[new_objects->count - 1];
}

static QH_RESULT put_named(const struct versions *versions, const struct new_objects *new_objects)
{
    const struct object *last = last_of(new_objects);

    if (last->object_class == CKO_PUBLIC_KEY) {
        return versions_add(versions, VERSIONS_GIVEN, named_name(last), NULL, last);
    }
    return versions_add(versions, VERSIONS_GIVEN, named_name(last), last,
                        new_objects->count > 1 ? new_objects->objects[0] : NULL);
}

/* A replaced key is written first. Readers of the view then never find a name twice, and those that
 * do not find it ask again. */
static QH_RESULT put_unnamed(const struct versions *work, const struct new_objects *new_objects)
{
    HSM_OBJECT_SCOPED struct object *old = NULL;
    enum qh_err err = work->request->message->op_case == QUADHSM__REQUEST__OP_REPLACE
                          ? replaced_put(work, new_objects->objects[0], &old)
                          : QH_OK;
    struct tag_names_claim claim = {.giver = old};

    /* The halves of a pair may share a name. */
    for (unsigned i = 0; err == QH_OK && i < new_objects->count; i++) {
        if (new_objects->objects[i]->token) {
            claim.after = new_objects->objects[i];
            err = tag_names_claim(work->request, work->store, &claim, work->changes, work->detail);
            claim.before = claim.after;
        }
    }
    return err == QH_OK ? put_made(new_objects, work->context, work->changes, work->answer) : err;
}

/* A trusted public key decides who can read exports, so its event says which key it is. */
static QH_RESULT note_trust(struct request *request, const struct object *key)
{
    struct bytes info = object_bytes(key, CKA_PUBLIC_KEY_INFO);
    uint8_t hash[crypto_hash_sha256_BYTES];
    char hex[2 * sizeof hash + 1];

    if (key->object_class != CKO_PUBLIC_KEY || !object_flag(key, CKA_TRUSTED)) {
        return QH_OK;
    }
    (void)crypto_hash_sha256(hash, info.base, info.size);
    (void)sodium_bin2hex(hex, sizeof hex, hash, sizeof hash);
    return audit_details_replace(request, explain_text("trusted=yes, sha256=%s", hex));
}

static enum qh_err build_made(struct request *request, const struct store *store,
                              struct change_list *changes, const char **ret_detail)
{
    const struct new_objects *new_objects = request->state;
    struct object_answer list;
    struct object_context context;
    const struct versions versions = {request, &context, store, changes, &list, ret_detail};
    bool is_named = named_name(last_of(new_objects)).size > 0;
    enum qh_err err = object_context_open(request, &context);

    if (err == QH_OK && !sources_compare(&new_objects->sources, request, store, changes)) {
        return change_restart(request);
    }
    if (err == QH_OK && request->message->op_case == QUADHSM__REQUEST__OP_GENERATE) {
        err = check_generator(&context, ret_detail);
    }
    if (err == QH_OK) {
        err = new_objects_check(request, &context, ret_detail);
    }
    if (err == QH_OK && !is_named) {
        err =
            room_for_objects(request, store, context.partition, count_token(new_objects), changes);
    }
    if (err == QH_OK) {
        err = object_answer_begin(&list, request->response, NEW_OBJECTS_MAX);
    }
    if (err == QH_OK) {
        err = is_named ? put_named(&versions, new_objects) : put_unnamed(&versions, new_objects);
    }
    if (err == QH_OK) {
        err = note_trust(request, new_objects->objects[0]);
    }
    if (err == QH_OK) {
        err = add_ciphertext(new_objects, request->response);
    }
    return err;
}

/* Answer a request that made only session objects. */
static QH_RESULT answer_session(struct request *request, const struct new_objects *new_objects,
                                const char **ret_detail)
{
    struct object_answer list;
    struct object_context context;
    VIEW_SCOPED;
    enum qh_err err = object_context_open(request, &context);

    if (err == QH_OK) {
        err = new_objects_check(request, &context, ret_detail);
    }
    if (err == QH_OK) {
        err = object_answer_begin(&list, request->response, new_objects->count);
    }
    for (unsigned i = 0; err == QH_OK && i < new_objects->count; i++) {
        err = object_context_put_session(&context, new_objects->objects[i], &list);
    }
    if (err == QH_OK) {
        err = add_ciphertext(new_objects, request->response);
    }
    return err;
}

/* The source key is gone, and the request is no retry of one that has succeeded. */
static void refuse_gone(struct request *request)
{
    request_answer(request, QH_ENOTFOUND, NULL);
}

static QH_RESULT check_naming(const struct request *request, const struct new_objects *new_objects,
                              const char **ret_detail)
{
    const struct object *first = new_objects->objects[0], *last = last_of(new_objects);
    bool is_named = named_name(last).size > 0;

    if (named_name(first).size > 0 && bytes_compare(named_name(first), named_name(last)) != 0) {
        *ret_detail = "the halves of a pair have one name: put it into the private key's template";
    } else if (!is_named &&
               (named_has_settings(last) || named_version(last) > 0 || named_version(first) > 0)) {
        *ret_detail = "a version or a setting belongs to a name: also give QUADHSM_CKA_NAME";
    } else if (is_named && count_token(new_objects) < new_objects->count) {
        *ret_detail = "a session object cannot have a name: set CKA_TOKEN";
    } else {
        return is_named ? object_context_may_change(request, true, true) : QH_OK;
    }
    return QH_ETEMPLATE;
}

void new_objects_finish(struct request *request, enum qh_err err)
{
    struct new_objects *new_objects = request->state;
    const char *detail = NULL;

    if (err == QH_ENOTFOUND && new_objects->once &&
        request->message->request_id.len == ONCE_ID_SIZE) {
        change_precheck(request, refuse_gone);
        return;
    }
    for (unsigned i = 0; err == QH_OK && i < new_objects->count; i++) {
        const struct object *object = new_objects->objects[i];

        if (!new_objects->officer || object->is_private) {
            err = object_context_may_change(request, object->token, object->is_private);
        }
        if (err == QH_OK) {
            err = lifecycle_stamp(&new_objects->objects[i], true,
                                  node_unix_ms(request->node) / 1000u);
        }
    }
    if (err == QH_OK) {
        err = check_naming(request, new_objects, &detail);
    }
    if (err == QH_OK && count_token(new_objects) > 0) {
        change_run(request, build_made);
        return;
    }
    if (err == QH_OK) {
        err = answer_session(request, new_objects, &detail);
    }
    if (err == QH_EUNSUPPORTED && detail == NULL) {
        detail = formats_needs_openssl;
    }
    if (err == QH_ELIMIT && request->used_keys != NULL && request->used_keys->count > ORIGINS_MAX) {
        detail = "the new key would hold bytes of more than 8 keys in the token: make it from the "
                 "first key instead of a copy, or destroy copies that are no longer needed";
    }
    object_context_answer(request, err, detail);
}
