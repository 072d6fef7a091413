/* Judges the uses of keys. */
#include "node/object/key_gate.h"

#include <string.h>

#include "base/clock.h"
#include "hsm/gate/fixed.h"
#include "hsm/rules_judge.h"
#include "node/approval/judge.h"
#include "node/approval/need.h"
#include "node/jobs/soundness.h"
#include "node/request/limited.h"
#include "node/request/node.h"
#include "node/request/rates.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"
#include "wire/frame.h"

const char key_gate_weak[] =
    "it is too weak for anything new: RSA keys have 2048 to 8192 bits, and triple DES is outdated. "
    "To decrypt and verify existing data with it, run quadhsm partition rules NAME --legacy on";

struct question {
    const struct request *request;
    const struct directory_partition *partition;
    const struct object *key;
    const struct key_wish *wish;
    bool is_limited;      /* the request's user */
    enum purpose purpose; /* PURPOSE_NONE: the key is not fixed for this request */
    const char **why;
};

static QH_RESULT refuse(const struct question *question, enum qh_err err, const char *why)
{
    *question->why = why;
    return err;
}

/* Only a Use has all of its data. */
static struct bytes data_of(const struct question *question)
{
    const Quadhsm__Request *message = question->request->message;

    return message->op_case == QUADHSM__REQUEST__OP_USE ? wire_span(message->use->data)
                                                        : (struct bytes){NULL, 0};
}

/* Raw RSA decryption also makes signatures. */
static bool decrypts_raw(const struct key_wish *wish)
{
    return wish->use == OBJECT_DECRYPT && wish->params->type == CKM_RSA_X_509;
}

/* ---- what holds for all uses ---- */

static bool is_user(enum hsm_role role)
{
    return role == HSM_ROLE_CO || role == HSM_ROLE_CU;
}

/* Check that the client gave its PIN for this operation. The error is always QH_ENOLOGIN, because
 * QH_ETICKET would end the login that the request came with. */
static QH_RESULT check_context(const struct question *question)
{
    const struct request *request = question->request;
    const struct view *view = request->node->view;
    struct bytes sealed = wire_span(*question->wish->context_ticket);
    struct ticket ticket;

    if (sealed.size == 0) {
        return refuse(question, QH_ENOLOGIN, "this key needs the PIN again before each use");
    }
    if (ticket_open(view_keyring(view), view_directory(view), sealed, request->fingerprint,
                    node_unix_ms(request->node), &ticket) != QH_OK ||
        !ticket.context || !is_user(ticket.role) ||
        memcmp(ticket.partition, question->partition->id, PARTITION_ID_SIZE) != 0) {
        return QH_ENOLOGIN;
    }
    return QH_OK;
}

static QH_RESULT check_login(const struct question *question)
{
    if ((question->key->is_private || question->purpose != PURPOSE_NONE) &&
        !is_user(question->request->ticket.role)) {
        return QH_ENOLOGIN;
    }
    return question->wish->context_ticket != NULL &&
                   object_flag(question->key, CKA_ALWAYS_AUTHENTICATE)
               ? check_context(question)
               : QH_OK;
}

/* The first origin of a session copy is the stored key that it was made from. */
static bool has_lost_source(const struct question *question)
{
    struct origins origins;

    if (question->key->token || !object_was_token(question->key)) {
        return false;
    }
    object_origins(question->key, &origins);
    return origins.count == 0 || view_object(question->request->node->view, question->partition->id,
                                             origins.list[0].id) == NULL;
}

static unsigned uses_needed(const struct question *question, const struct object *stored)
{
    const struct key_wish *wish = question->wish;
    enum purpose_group group;

    switch ((int)wish->use) {
    case OBJECT_READ:
    case OBJECT_EXPORT:
    case OBJECT_HAND_OUT:
        return KEY_RIGHT_EXPORT;
    case OBJECT_COPY:
        return LIMITED_ANY_USE;
    default:
        group = group_of(wish->use, wish->params, data_of(question));
        return group == PURPOSE_GROUP_DECRYPT && limited_key_wraps(stored) ? KEY_RIGHT_USE
                                                                           : (unsigned)group;
    }
}

static QH_RESULT check_right_on(const struct question *question, const struct object *stored)
{
    return limited_require(question->request, stored, uses_needed(question, stored), question->why);
}

/* A session object belongs to its program, unless it is a copy from before the user was limited. */
static QH_RESULT check_right_on_sources(const struct question *question)
{
    struct origins origins;
    enum qh_err err = QH_OK;

    object_origins(question->key, &origins);
    for (unsigned i = 0; err == QH_OK && i < origins.count; i++) {
        const struct view_object *found =
            view_object(question->request->node->view, question->partition->id, origins.list[i].id);

        if (found != NULL) {
            err = check_right_on(question, found->object);
        }
    }
    return err;
}

/* Anybody can use a public key by its id. Its name is private, and so needs the right. */
static QH_RESULT check_right(const struct question *question)
{
    const Quadhsm__Request *message = question->request->message;
    const struct object *key = question->key;
    bool is_by_name = message->op_case == QUADHSM__REQUEST__OP_USE && message->use->name.len > 0;

    if (!question->is_limited || (!limited_guards(key) && !is_by_name)) {
        return QH_OK;
    }
    /* Only such a key is not fixed for a limited user. */
    if (question->wish->use == OBJECT_COPY && object_flag(key, CKA_QUADHSM_HAND_OUT)) {
        return limited_refuse("copy a key", question->why);
    }
    return key->token ? check_right_on(question, key) : check_right_on_sources(question);
}

static QH_RESULT check_purpose(const struct question *question)
{
    const struct key_wish *wish = question->wish;
    const struct fixed_use use = {wish->use, wish->params, data_of(question), wish->wrapping};

    if (question->purpose != PURPOSE_NONE && has_lost_source(question)) {
        return refuse(question, QH_EKEYUSE,
                      "it is a session copy of a fixed key, and has ended with that key: restore "
                      "the key with quadhsm trash restore KEY, or use another one");
    }
    return fixed_may(question->key, question->purpose, &use, question->why);
}

static bool is_pending(const struct question *question)
{
    const struct view_object *head =
        object_flag(question->key, CKA_QUADHSM_PENDING)
            ? view_named_head_of(question->request->node->view, question->partition, question->key)
            : NULL;

    return head != NULL && named_is_pending(head->object, question->key);
}

static QH_RESULT check_state(const struct question *question)
{
    const struct request *request = question->request;
    const Quadhsm__Request *message = request->message;
    bool is_by_name = message->op_case == QUADHSM__REQUEST__OP_USE && message->use->name.len > 0;
    bool was_newest = is_by_name && message->use->version == 0;
    bool signs = question->purpose != PURPOSE_NONE && decrypts_raw(question->wish);

    /* The callers of a gateway know no version above the newest one. */
    if (is_by_name && !was_newest && question->wish->use == OBJECT_SIGN && is_pending(question)) {
        return refuse(question, QH_EKEYUSE, named_explain_pending(question->key));
    }
    return view_origin_may(request->node->view, question->partition, question->key,
                           signs ? OBJECT_SIGN : question->wish->use, was_newest,
                           node_unix_ms(request->node) / 1000u, question->why);
}

/* An officer trusts a secret key to wrap others because it cannot open what it has wrapped. A key
 * with the same bytes must not do so either. */
static bool betrays_trust(unsigned origin_flags, enum object_use use)
{
    return (origin_flags & TOMBSTONE_TRUSTED) != 0 &&
           ((use == OBJECT_DECRYPT && (origin_flags & TOMBSTONE_NO_DECRYPT) != 0) ||
            (use == OBJECT_UNWRAP && (origin_flags & TOMBSTONE_NO_UNWRAP) != 0));
}

/* The state of a signing key may forbid signatures. */
static bool signs_raw(unsigned origin_flags, const struct key_wish *wish)
{
    return decrypts_raw(wish) && (origin_flags & TOMBSTONE_NO_DECRYPT) != 0;
}

static QH_RESULT check_origins(const struct question *question)
{
    const struct directory_partition *partition = question->partition;
    const struct view *view = question->request->node->view;
    enum object_use use = question->wish->use;
    struct origins origins;
    enum qh_err err = QH_OK;

    object_origins(question->key, &origins);
    for (unsigned i = 0; err == QH_OK && i < origins.count; i++) {
        const uint8_t *id = origins.list[i].id;
        const struct view_object *found = view_object(view, partition->id, id);
        unsigned flags = found != NULL
                             ? tombstone_flags_of(found->object)
                             : view_origin_remains(view, partition->id, question->key, id).flags;

        if (found != NULL && found->object->is_private &&
            !is_user(question->request->ticket.role)) {
            err = QH_ENOLOGIN; /* Older nodes derived public twins of private keys. */
        } else if (betrays_trust(flags, use)) {
            err =
                refuse(question, QH_EKEYUSE,
                       "it holds the bytes of a trusted key that may not do this: use another key");
        } else if (signs_raw(flags, question->wish)) {
            err = refuse(question, QH_EKEYUSE,
                         "it is a copy of a key that may not decrypt, and CKM_RSA_X_509 could "
                         "sign: use a padding");
        } else if (found != NULL) {
            err = rules_judge_origin(&partition->rules, found->object, use, question->why);
        }
    }
    return err;
}

/* ---- what depends on the use ---- */

static const char only_opens[] =
    "it is too weak for anything new: it only decrypts, unwraps and verifies";

static QH_RESULT check_mechanism(const struct question *question)
{
    const struct rules *rules = &question->partition->rules;
    const struct key_wish *wish = question->wish;
    enum qh_err err = soundness_judge_mechanism(wish->params->type, question->why);

    if (err != QH_OK) {
        return err;
    }
    if (wish->use == OBJECT_WRAP && object_flag(question->key, OBJECT_MAY_BE_FORGED)) {
        return refuse(question, QH_EKEYUSE,
                      "it comes from a session key that a stolen master key has sealed, and so "
                      "may not wrap: make or import the wrapping key again");
    }
    if (approval_use_needed(question->request, question->key)) {
        return QH_EAPPROVAL;
    }
    err = object_may(question->key, wish->use, wish->params);
    if (err != QH_OK) {
        return refuse(question, err, err == QH_EKEYSIZE ? only_opens : NULL);
    }
    if (object_is_weak(question->key) && !rules->legacy) {
        return refuse(question, QH_EPOLICY, key_gate_weak);
    }
    return rules_judge_use(rules, question->key, wish->use, wish->params, data_of(question),
                           question->why);
}

/* The second key contributes as much as the base key, so it must also allow the derivation. */
static QH_RESULT check_join(const struct question *question)
{
    const struct object *key = question->key;

    if (key->object_class != CKO_SECRET_KEY) {
        return QH_EKEYTYPE;
    }
    /* An approval covers only the base key. */
    if (!object_flag(key, CKA_DERIVE) || approval_guards(question->request, key)) {
        return QH_EKEYUSE;
    }
    if (object_is_weak(key)) {
        return refuse(question, QH_EKEYSIZE, only_opens);
    }
    return object_allows(key, question->wish->params->type)
               ? rules_judge_origin(&question->partition->rules, key, OBJECT_JOIN, question->why)
               : QH_EMECHANISM;
}

/* A key that was made to be handed out leaves in no way without the rule. The handlers ask for the
 * approvals of exports, because these name the whole request. */
static QH_RESULT check_leaving(const struct question *question)
{
    if (object_flag(question->key, CKA_QUADHSM_HAND_OUT)) {
        return rules_judge_hand_out(&question->partition->rules, question->why);
    }
    return question->wish->use != OBJECT_HAND_OUT
               ? QH_OK
               : refuse(
                     question, QH_EUNEXTRACTABLE,
                     "this key was not made to be handed out, and cannot become such a key: use "
                     "it in the cluster, or make a new one in a partition with the rule hand-out");
}

static QH_RESULT check_use(const struct question *question)
{
    switch (question->wish->use) {
    case OBJECT_SIGN:
    case OBJECT_VERIFY:
    case OBJECT_ENCRYPT:
    case OBJECT_DECRYPT:
    case OBJECT_WRAP:
    case OBJECT_UNWRAP:
    case OBJECT_DERIVE:
    case OBJECT_ENCAPSULATE:
    case OBJECT_DECAPSULATE:
        return check_mechanism(question);
    case OBJECT_JOIN:
        return check_join(question);
    case OBJECT_READ:
    case OBJECT_EXPORT:
    case OBJECT_HAND_OUT:
        return check_leaving(question);
    case OBJECT_COPY:
        break; /* the copy keeps the key's restrictions */
    }
    return QH_OK;
}

/* ---- the gate ---- */

static enum qh_err (*const checks[KEY_GATE_STEPS])(const struct question *question) = {
    [KEY_GATE_LOGIN] = check_login,     [KEY_GATE_RIGHT] = check_right,
    [KEY_GATE_PURPOSE] = check_purpose, [KEY_GATE_STATE] = check_state,
    [KEY_GATE_USE] = check_use,         [KEY_GATE_ORIGINS] = check_origins,
};

enum purpose key_gate_purpose(const struct directory_partition *partition, bool is_limited,
                              const struct object *key)
{
    return fixed_purpose(key, partition->rules.fixed_keys || is_limited);
}

QH_RESULT key_gate(const struct request *request, const struct directory_partition *partition,
                   const struct object *key, const struct key_wish *wish, const char **ret_why)
{
    bool is_limited = limited_rights(request) != NULL;
    const struct question question = {.request = request,
                                      .partition = partition,
                                      .key = key,
                                      .wish = wish,
                                      .is_limited = is_limited,
                                      .purpose = key_gate_purpose(partition, is_limited, key),
                                      .why = ret_why};
    enum qh_err err = QH_OK;

    for (enum key_gate_step step = KEY_GATE_LOGIN; err == QH_OK && step < KEY_GATE_STEPS; step++) {
        err = checks[step](&question);
        if (err != QH_OK && wish->refused_at != NULL) {
            *wish->refused_at = step;
        }
    }
    if (err == QH_OK && wish->is_further &&
        !rates_allow(&partition->rules, partition->id, clock_monotonic_ms())) {
        err = QH_EBUSY;
    }
    return err;
}

QH_RESULT key_gate_read(const struct request *request, const struct directory_partition *partition,
                        const struct object *key, bool is_further)
{
    const struct key_wish wish = {.use = OBJECT_READ, .is_further = is_further};
    const char *why = NULL;

    if (!object_shows(key, partition->rules.export) ||
        (view_origin_marks(request->node->view, partition->id, key) &
         (OBJECT_MARK_SENSITIVE | OBJECT_MARK_UNEXTRACTABLE)) != 0) {
        return QH_EUNEXTRACTABLE;
    }
    return key_gate(request, partition, key, &wish, &why);
}

struct key_shown key_gate_show(const struct request *request,
                               const struct directory_partition *partition,
                               const struct object *object)
{
    struct key_shown shown = {*object, partition->rules.export};

    if (object->material != NULL && key_gate_read(request, partition, object, false) != QH_OK) {
        shown.object.material = NULL;
    }
    return shown;
}
