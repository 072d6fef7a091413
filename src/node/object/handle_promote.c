/* Makes a pending version (hsm/named.h) the newest one of its name. This is the second step of a
 * rotation that handle_name.c has prepared. */
#include <inttypes.h>

#include "base/explain.h"
#include "base/text.h"
#include "hsm/lifecycle.h"
#include "hsm/object_origin.h"
#include "hsm/rules_judge.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/audit/details.h"
#include "node/control/shared_time.h"
#include "node/object/parts.h"
#include "node/object/versions.h"
#include "node/request/limited.h"
#include "node/view/view_named.h"
#include "wire/key_rights.h"

static uint64_t now_unix_s(const struct request *request)
{
    return shared_time_estimate_unix_ms(request->node) / 1000u;
}

/* The public half of @key, or NULL. The change is refused if it changes. */
static const struct object *read_public(const struct versions *versions, const struct object *key)
{
    const uint8_t *partition = versions->context->partition->id;
    const struct view_object *found = view_named_part(versions->request->node->view, partition,
                                                      named_beside(key, KEY_NAME_PUBLIC));
    struct record_key record;

    if (found == NULL) {
        return NULL;
    }
    record = record_key_object(partition, found->id);
    change_compare_unchanged(versions->changes, versions->store, &record);
    return found->object;
}

static bool is_current(const struct versions *versions, const struct object *last,
                       const struct object *key)
{
    const struct object *old = read_public(versions, last), *new = read_public(versions, key);

    return named_next_is_current(last, key, object_purpose(key)) &&
           (old == NULL || new == NULL || named_next_is_current(old, new, object_purpose(key)));
}

static bool lacks_hmac(const struct versions *versions, const struct object *head,
                       const struct object *key)
{
    return object_flag(head, CKA_QUADHSM_WITH_HMAC) && key->key_type != CKK_GENERIC_SECRET &&
           view_named_part(versions->request->node->view, versions->context->partition->id,
                           named_beside(key, KEY_NAME_HMAC)) == NULL;
}

/* The name or its last version may have changed since the pending one was made. A promotion must
 * not undo that. */
static QH_RESULT check_against_last(const struct versions *versions, const struct object *head,
                                    const struct object *key)
{
    unsigned marks;
    const struct object *last = versions_last(versions, head, &marks);
    unsigned groups = purpose_groups(last != NULL ? object_purpose(last) : PURPOSE_NONE);
    char name[NAMED_FULL_NAME_ROOM];
    const char *why;

    if ((marks & ~object_marks(key)) != 0 || (purpose_groups(object_purpose(key)) & ~groups) != 0) {
        why = "the newest version was restricted or marked after the pending one was made: do "
              "that to both";
    } else if (last != NULL && !is_current(versions, last, key)) {
        why = "the newest version has other uses, tags or attributes than the pending one: "
              "compare them with quadhsm key show KEY, and make the change to both";
    } else if (lacks_hmac(versions, head, key)) {
        why = "the pending version has no HMAC key: set --hmac off for this rotation";
    } else {
        return QH_OK;
    }
    *versions->detail =
        explain_text("%s, or run quadhsm key state %s:v%" PRIu64 " deactivated and prepare another",
                     why, named_full_name(head, name), named_version(key));
    return QH_EREFUSED;
}

static QH_RESULT check_key(const struct versions *versions, const struct object *head,
                           const struct object *key)
{
    const Quadhsm__KeyPromote *promote = versions->request->message->key_promote;
    enum qh_err err;

    if (key == NULL || !named_is_pending(head, key)) {
        *versions->detail = explain_text("%s has no pending version %" PRIu32
                                         ": quadhsm key versions lists its versions, and quadhsm "
                                         "key rotate KEY --prepare makes one",
                                         promote->name, promote->version);
        return QH_ENOTFOUND;
    }
    if (object_flag(head, CKA_QUADHSM_DISABLED)) {
        *versions->detail = versions_disabled;
        return QH_EKEYUSE;
    }
    err = lifecycle_may(key, OBJECT_SIGN, now_unix_s(versions->request), versions->detail);
    if (err == QH_OK) {
        err = rules_judge_made(&versions->context->partition->rules, key, versions->detail);
    }
    return err == QH_OK ? check_against_last(versions, head, key) : err;
}

/* The parts come first, so that readers of the view never find the newest version pending. */
static QH_RESULT make_newest(struct edits *edits, const struct object **head,
                             const struct object *key)
{
    struct amendment amendment = {.object = *head};
    enum qh_err err = QH_OK;

    for (enum key_name_part which = KEY_NAME_KEY; err == QH_OK && which < KEY_NAME_PARTS; which++) {
        const struct object *part = edits_part(edits, named_beside(key, which));

        err = parts_end_pending(edits, &part);
    }
    if (object_purpose(key) != PURPOSE_NONE) {
        amendment_put_ulong(&amendment, CKA_QUADHSM_PURPOSE, object_purpose(key));
    }
    if (err == QH_OK) {
        err = edits_amend(edits, &amendment, head);
    }
    return err == QH_OK
               ? parts_make_newest(edits, head, named_version(key), now_unix_s(edits->request))
               : err;
}

static QH_RESULT answer(const struct versions *versions, const struct edits *edits,
                        const struct object *head)
{
    const struct object *objects[] = {
        head, edits_part(edits, (struct named_place){head, named_version(head), KEY_NAME_PUBLIC}),
        edits_part(edits, (struct named_place){head, named_version(head), KEY_NAME_KEY})};
    const unsigned count = sizeof objects / sizeof objects[0];
    struct request *request = versions->request;
    enum qh_err err = object_answer_begin(versions->answer, request->response, count);

    for (unsigned i = 0; err == QH_OK && i < count; i++) {
        uint8_t id[OBJECT_ID_SIZE];

        if (objects[i] != NULL) {
            object_id(objects[i], id);
            err = object_answer_add(versions->answer,
                                    object_context_show(versions->context, objects[i]), id,
                                    (struct bytes){NULL, 0}, 0);
        }
    }
    return err == QH_OK
               ? audit_details_replace(request, explain_text("name=\"%s\", version=%" PRIu64,
                                                             request->message->key_promote->name,
                                                             named_version(head)))
               : err;
}

static QH_RESULT promote(const struct versions *versions, struct edits *edits)
{
    const struct request *request = versions->request;
    const Quadhsm__KeyPromote *message = request->message->key_promote;
    const struct object *head = edits_head(edits, text_bytes(message->name)), *key;
    enum qh_err err = QH_OK;

    if (head == NULL) {
        *versions->detail = object_context_no_name(message->name);
        return QH_ENOTFOUND;
    }
    /* A user without the right does not learn which versions exist. */
    if (limited_rights(request) != NULL) {
        err = limited_require(request, head, KEY_RIGHT_CREATE, versions->detail);
    }
    key = edits_part(edits, (struct named_place){head, message->version, KEY_NAME_KEY});
    if (err == QH_OK) {
        err = check_key(versions, head, key);
    }
    if (err == QH_OK) {
        err = make_newest(edits, &head, key);
    }
    if (err == QH_OK) {
        err = answer(versions, edits, head);
    }
    return err == QH_OK ? edits_commit(edits, versions->changes) : err;
}

static enum qh_err build_promote(struct request *request, const struct store *store,
                                 struct change_list *changes, const char **ret_detail)
{
    struct object_context context;
    struct object_answer list;
    const struct versions versions = {request, &context, store, changes, &list, ret_detail};
    SCOPED(edits_close) struct edits edits = {.count = 0};
    enum qh_err err = view_require(request->node->view, FEATURE_PENDING_VERSIONS, ret_detail);

    if (err == QH_OK) {
        err = object_context_open(request, &context);
    }
    if (err != QH_OK) {
        return err;
    }
    edits_init(&edits, request, &context, store);
    return promote(&versions, &edits);
}

/* ---- the descriptor ---- */

/* What a promotion concerns. Each field may be NULL. */
struct concerned {
    const struct view_object *head, *pending, *last;
};

static struct concerned concerned_by(const struct view *view, const struct directory *directory,
                                     const Quadhsm__Request *message)
{
    const struct directory_partition *partition =
        directory_partition(directory, message->partition.data);
    const Quadhsm__KeyPromote *promote = message->key_promote;
    struct concerned found = {NULL, NULL, NULL};

    if (partition != NULL) {
        found.head = view_named_head(view, partition, text_bytes(promote->name));
    }
    if (found.head != NULL) {
        found.pending = view_named_part(
            view, partition->id,
            (struct named_place){found.head->object, promote->version, KEY_NAME_KEY});
        found.last = view_named_last(view, partition, found.head->object);
    }
    return found;
}

static void sentence_key_promote(struct draft *draft)
{
    const Quadhsm__KeyPromote *promote = draft->message->key_promote;
    const struct concerned found =
        concerned_by(draft->request->node->view, draft->directory, draft->message);

    SAY(draft, "promote version %" PRIu32 " of the name ", promote->version);
    approval_text_name(draft->text, promote->name);
    phrase_place(draft);
    if (found.pending != NULL) {
        SAY(draft, ": ");
        phrase_object(draft, found.pending->object, found.pending->id);
        SAY(draft, " takes over");
    }
    if (found.pending != NULL && found.last != NULL) {
        SAY(draft, " from version %" PRIu64 ", ", named_version(found.last->object));
        phrase_object(draft, found.last->object, found.last->id);
    }
}

static struct judgment judge_key_promote(const struct trial *trial)
{
    const struct concerned found =
        concerned_by(trial->request->node->view, trial->directory, trial->message);

    return judge_harmless_if(trial, found.pending != NULL &&
                                        !judge_is_marked(trial, found.pending->id) &&
                                        !judge_is_name_marked(trial, found.head));
}

static enum qh_err check_spelling(const Quadhsm__Request *message, const char **ret_detail)
{
    return key_name_valid(text_bytes(message->key_promote->name))
               ? QH_OK
               : shape_fail(QH_EINVAL, key_name_rule, ret_detail);
}

const struct descriptor descriptor_key_promote = {
    .shape = SHAPE(SHAPE_CHECK(check_spelling), FIELD(KeyPromote, name, LIMIT_FRAME),
                   FIELD(KeyPromote, version,
                         AT_MOST(KEY_VERSIONS_MAX, QH_EINVAL, "a name has at most %u versions"))),
    .rated = true,
    .key_rights = KEY_RIGHT_CREATE,
    .build = build_promote,
    .judge = judge_key_promote,
    .sentence = {sentence_key_promote, .fields = "name version"},
};
