/* Tells an officer whether a user may do something with a key, and otherwise what refuses first.
 *
 * The node makes up the request that the user would send, and puts it through the gate of real
 * requests. It opens no key, and counts no use. Where the officer leaves a choice, such as the
 * mechanism, the node tries each possibility and reports the one that gets furthest. */
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/text.h"
#include "hsm/gate/group.h"
#include "hsm/rules_judge.h"
#include "node/approval/need.h"
#include "node/login/rights_keys.h"
#include "node/login/rights_list.h"
#include "node/object/key_gate.h"
#include "node/object/key_use.h"
#include "node/object/object_context.h"
#include "node/object/resolve.h"
#include "node/object/versions.h"
#include "node/request/limited.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"
#include "wire/frame.h"

#define HASH_SIZE 32u /* of SHA-256 */
#define TRUSTED_KEYS_MAX 64u

/* These continue enum key_gate_step. An approval is named last, because it helps only if all else
 * allows the request. */
enum { STEP_APPROVAL = KEY_GATE_STEPS, STEP_ALLOWED };

struct outcome {
    enum qh_err err;
    unsigned step;
    const char *why; /* may be NULL */
};

struct rehearsal {
    const Quadhsm__RightsExplain *ask;
    const struct deed *deed;
    const struct directory_user *user;
    struct rights_keys keys;
    struct view_page trusted; /* the keys that may wrap an export */
    /* The user's request. */
    struct request request;
    Quadhsm__Request message;
    Quadhsm__Use use;
    /* The best outcome for the present key. */
    unsigned merit;
    const char *refused_by;
    CK_MECHANISM_TYPE mechanism;
    char why[EXPLAIN_ROOM];
};

struct deed {
    const char *word;
    void (*judge)(struct rehearsal *rehearsal, const struct object *key);
    enum object_use use;
    CK_FLAGS flag;         /* of its mechanisms */
    Quadhsm__UseKind kind; /* only if a Use does it */
    bool public_half;
    unsigned rights; /* only for a change */
};

/* ---- outcomes ---- */

static const char *refuser_of(struct outcome outcome)
{
    static const char *const words[] = {
        [KEY_GATE_LOGIN] = "role",  [KEY_GATE_RIGHT] = "right",   [KEY_GATE_PURPOSE] = "purpose",
        [KEY_GATE_STATE] = "state", [STEP_APPROVAL] = "approval", [STEP_ALLOWED] = ""};
    /* The key's own list of mechanisms refuses without a reason. */
    bool is_rule = outcome.err == QH_EPOLICY || outcome.err == QH_EKEYSIZE ||
                   outcome.err == QH_ECURVE ||
                   (outcome.err == QH_EMECHANISM && outcome.why != NULL);

    if (words[outcome.step] != NULL) {
        return words[outcome.step];
    }
    return is_rule ? "rule" : "key";
}

/* Among equal outcomes, a mechanism that needs a narrow right gives the better advice. */
static void keep_best(struct rehearsal *rehearsal, struct outcome outcome,
                      const struct mech_params *params)
{
    bool is_narrow =
        params != NULL && group_of(rehearsal->deed->use, params, wire_span(rehearsal->use.data)) !=
                              PURPOSE_GROUP_OTHER;
    unsigned merit = 1 + 2 * outcome.step + is_narrow;

    if (merit > rehearsal->merit) {
        rehearsal->merit = merit;
        rehearsal->refused_by = refuser_of(outcome);
        rehearsal->mechanism = params != NULL ? params->type : 0;
        (void)snprintf(rehearsal->why, sizeof rehearsal->why, "%s",
                       outcome.why != NULL ? outcome.why : err_message(outcome.err));
    }
}

static struct outcome allowed_unless(bool needs_approval)
{
    return needs_approval
               ? (struct outcome){QH_EAPPROVAL, STEP_APPROVAL,
                                  "officers must approve this: quadhsm approval list shows "
                                  "whether they have"}
               : (struct outcome){QH_OK, STEP_ALLOWED, ""};
}

/* The caller asks about approvals. */
static struct outcome pass_gate(struct rehearsal *rehearsal, const struct object *key,
                                struct key_wish wish)
{
    enum key_gate_step step = KEY_GATE_USE;
    const char *why = NULL;
    enum qh_err err;

    wish.refused_at = &step;
    rehearsal->request.approved = true;
    err = key_gate(&rehearsal->request, rehearsal->keys.partition, key, &wish, &why);
    rehearsal->request.approved = false;
    return (struct outcome){err, step, why};
}

/* ---- mechanisms ---- */

/* Take SHA-256 wherever a hash is needed, and the usual sizes for GCM. */
static struct mech_params choose_params(struct rehearsal *rehearsal, CK_MECHANISM_TYPE type)
{
    /* RFC 8017, 9.2, note 1 */
    static const uint8_t digest_info[19 + HASH_SIZE] = {0x30, 0x31, 0x30, 0x0d, 0x06, 0x09, 0x60,
                                                        0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02,
                                                        0x01, 0x05, 0x00, 0x04, 0x20};
    static const uint8_t iv[MECH_OWN_IV_SIZE] = {1};
    struct mech_params params = {
        .type = type, .hash = CKM_SHA256, .mgf = CKG_MGF1_SHA256, .tag_bits = 128};

    if (type == CKM_AES_GCM && rehearsal->deed->use == OBJECT_ENCRYPT &&
        !rehearsal->ask->caller_iv) {
        params.own_iv_size = MECH_OWN_IV_SIZE;
    } else if (type == CKM_AES_GCM) {
        params.iv = (struct bytes){iv, sizeof iv};
    }
    rehearsal->use.data = wire_lend(
        (struct bytes){digest_info, type == CKM_RSA_PKCS ? sizeof digest_info : HASH_SIZE});
    return params;
}

static void try_mechanisms(struct rehearsal *rehearsal, const struct object *key,
                           void (*try_one)(struct rehearsal *rehearsal, const struct object *key,
                                           const struct mech_params *params))
{
    CK_MECHANISM_TYPE asked = rehearsal->ask->mechanism;
    unsigned count;
    const struct mech_info *table = mech_table(&count);

    for (const struct mech_info *info = table; info < table + count; info++) {
        if ((info->flags & rehearsal->deed->flag) != 0 && (asked == 0 || asked == info->type)) {
            const struct mech_params params = choose_params(rehearsal, info->type);

            try_one(rehearsal, key, &params);
        }
    }
}

/* ---- uses ---- */

/* A name stands for the part that fits the mechanism. Returns NULL if the version lacks it. */
static const struct object *part_of(const struct rehearsal *rehearsal, const struct object *key,
                                    CK_MECHANISM_TYPE type)
{
    const struct rights_keys *keys = &rehearsal->keys;
    const struct view_object *part;

    if (!keys->by_name) {
        return key;
    }
    part = view_named_part(keys->view, keys->partition->id,
                           named_beside(key, key_use_part(key, type, keys->public_half)));
    return part != NULL ? part->object : NULL;
}

static void try_use(struct rehearsal *rehearsal, const struct object *key,
                    const struct mech_params *params)
{
    const struct object *part = part_of(rehearsal, key, params->type);
    struct outcome outcome;

    if (part == NULL || !mech_takes(mech_find(params->type), part->key_type)) {
        return;
    }
    outcome = pass_gate(rehearsal, part,
                        (struct key_wish){.use = rehearsal->deed->use, .params = params});
    if (outcome.err == QH_OK) {
        outcome = allowed_unless(approval_use_needed(&rehearsal->request, part));
    }
    keep_best(rehearsal, outcome, params);
}

static bool is_pending(const struct rights_keys *keys, const struct object *key)
{
    const struct view_object *head = view_named_head_of(keys->view, keys->partition, key);

    return head != NULL && named_is_pending(head->object, key);
}

/* The command and the module reach a pending version by its id. */
static void judge_use(struct rehearsal *rehearsal, const struct object *key)
{
    if (rehearsal->keys.by_name && !is_pending(&rehearsal->keys, key)) {
        rehearsal->use.name = wire_lend(named_name(key));
        rehearsal->use.version = (uint32_t)rehearsal->keys.version;
    }
    try_mechanisms(rehearsal, key, try_use);
}

/* ---- exports ---- */

static void try_wrapping(struct rehearsal *rehearsal, const struct object *key,
                         const struct object *wrapping, const struct mech_params *params)
{
    const struct key_wish wish = {.use = OBJECT_EXPORT, .params = params, .wrapping = wrapping};
    const struct request *request = &rehearsal->request;
    struct outcome outcome = pass_gate(rehearsal, key, wish);

    if (outcome.err == QH_OK && wrapping->token) {
        outcome =
            pass_gate(rehearsal, wrapping, (struct key_wish){.use = OBJECT_WRAP, .params = params});
    } else if (outcome.err == QH_OK) {
        /* The user's own key does not exist yet, so the rules judge only the mechanism. */
        outcome.err = rules_judge_generate(&rehearsal->keys.partition->rules, params->type,
                                           CKF_WRAP, 0, &outcome.why);
    }
    if (outcome.err == QH_OK) {
        outcome = (struct outcome){object_may_wrap(wrapping, key, params), KEY_GATE_USE, NULL};
    }
    if (outcome.err == QH_OK) {
        outcome = allowed_unless(approval_export_needed(request, key) ||
                                 approval_use_needed(request, wrapping));
    }
    keep_best(rehearsal, outcome, params);
}

/* The user can take a trusted key, or bring a session key of its own. */
static void try_export(struct rehearsal *rehearsal, const struct object *key,
                       const struct mech_params *params)
{
    const struct mech_info *info = mech_find(params->type);
    struct attribute label = {.type = CKA_LABEL};
    const struct object own = {.object_class =
                                   info->key_type == CKK_RSA ? CKO_PUBLIC_KEY : CKO_SECRET_KEY,
                               .key_type = info->key_type,
                               .attribute_count = 1,
                               .attributes = &label};

    for (unsigned i = 0; i < rehearsal->trusted.count; i++) {
        const struct object *trusted = rehearsal->trusted.list[i]->object;

        if (mech_takes(info, trusted->key_type)) {
            try_wrapping(rehearsal, key, trusted, params);
        }
    }
    try_wrapping(rehearsal, key, &own, params);
}

/* A copy leaves only as its origins may today. */
static void judge_export(struct rehearsal *rehearsal, const struct object *key)
{
    HSM_OBJECT_SCOPED struct object *marked = NULL;
    enum qh_err err =
        view_origin_apply(rehearsal->keys.view, rehearsal->keys.partition->id, key, &marked);

    if (err != QH_OK) {
        keep_best(rehearsal, (struct outcome){err, KEY_GATE_ORIGINS, NULL}, NULL);
    } else {
        try_mechanisms(rehearsal, marked != NULL ? marked : key, try_export);
    }
}

/* The rule on exports also stops the wrapping key. */
static void judge_wrap(struct rehearsal *rehearsal, const struct object *key)
{
    static const struct outcome never = {
        QH_EPOLICY, KEY_GATE_USE, "no key leaves this partition: see quadhsm partition rules"};

    if (rehearsal->keys.partition->rules.export == OBJECT_EXPORT_NEVER) {
        keep_best(rehearsal, never, NULL);
    } else if (rehearsal->deed->use == OBJECT_WRAP) {
        judge_use(rehearsal, key);
    } else {
        judge_export(rehearsal, key);
    }
}

static void judge_hand_out(struct rehearsal *rehearsal, const struct object *key)
{
    struct outcome outcome = pass_gate(rehearsal, key, (struct key_wish){.use = OBJECT_HAND_OUT});

    if (outcome.err == QH_OK) {
        outcome = allowed_unless(approval_use_needed(&rehearsal->request, key));
    }
    keep_best(rehearsal, outcome, NULL);
}

static bool is_key(void *data, const struct object *object)
{
    (void)data;
    return object->key_type != CK_UNAVAILABLE_INFORMATION;
}

static QH_RESULT find_trusted(struct rehearsal *rehearsal)
{
    static const uint8_t yes = CK_TRUE;
    const struct attribute wanted = {CKA_TRUSTED, {&yes, sizeof yes}};
    const struct view_query query = {.partition = rehearsal->keys.partition->id,
                                     .template = {&wanted, 1},
                                     .with_private = true,
                                     .admits = is_key,
                                     .limit = TRUSTED_KEYS_MAX,
                                     .steps = UINT_MAX};

    return view_find(rehearsal->keys.view, &query, &rehearsal->trusted);
}

/* ---- changes ---- */

static struct outcome judge_rotation(const struct rehearsal *rehearsal, const struct object *key)
{
    const struct rights_keys *keys = &rehearsal->keys;
    const struct view_object *head = view_named_head(keys->view, keys->partition, named_name(key));
    const char *why = NULL;
    enum qh_err err = versions_check_rules(&keys->partition->rules, key, &why);

    if (err != QH_OK) {
        return (struct outcome){err, KEY_GATE_USE, why};
    }
    if (head != NULL && object_flag(head->object, CKA_QUADHSM_DISABLED)) {
        return (struct outcome){QH_EKEYUSE, KEY_GATE_STATE, versions_disabled};
    }
    if (head != NULL &&
        versions_check_pending(&rehearsal->request, keys->partition, head->object, &why) != QH_OK) {
        return (struct outcome){QH_EKEYUSE, KEY_GATE_STATE, why};
    }
    return allowed_unless(approval_use_needed(&rehearsal->request, key));
}

/* Rules and approvals depend on the attributes of a change, which are known only for a rotation.
 * Otherwise only the role and the right count. */
static void judge_change(struct rehearsal *rehearsal, const struct object *key)
{
    struct outcome outcome = {object_context_may_change(&rehearsal->request, true, true),
                              KEY_GATE_LOGIN,
                              "only co makes and changes stored keys: take a user of that role"};

    if (outcome.err == QH_OK) {
        outcome.step = KEY_GATE_RIGHT;
        outcome.err =
            limited_require(&rehearsal->request, key, rehearsal->deed->rights, &outcome.why);
    }
    if (outcome.err == QH_OK) {
        bool rotates = rehearsal->deed->rights == KEY_RIGHT_CREATE && rehearsal->keys.by_name;

        outcome = rotates ? judge_rotation(rehearsal, key) : allowed_unless(false);
    }
    keep_best(rehearsal, outcome, NULL);
}

/* ---- the operation ---- */

#define KIND(name) QUADHSM__USE_KIND__USE_##name

static const struct deed deeds[] = {
    {"sign", judge_use, OBJECT_SIGN, .flag = CKF_SIGN, .kind = KIND(SIGN)},
    {"verify", judge_use, OBJECT_VERIFY, .flag = CKF_VERIFY, .kind = KIND(VERIFY),
     .public_half = true},
    {"encrypt", judge_use, OBJECT_ENCRYPT, .flag = CKF_ENCRYPT, .kind = KIND(ENCRYPT),
     .public_half = true},
    {"decrypt", judge_use, OBJECT_DECRYPT, .flag = CKF_DECRYPT, .kind = KIND(DECRYPT)},
    {"wrap", judge_wrap, OBJECT_WRAP, .flag = CKF_WRAP, .public_half = true},
    {"unwrap", judge_use, OBJECT_UNWRAP, .flag = CKF_UNWRAP},
    {"derive", judge_use, OBJECT_DERIVE, .flag = CKF_DERIVE},
    {"encapsulate", judge_use, OBJECT_ENCAPSULATE, .flag = CKF_ENCAPSULATE, .public_half = true},
    {"decapsulate", judge_use, OBJECT_DECAPSULATE, .flag = CKF_DECAPSULATE},
    {"export", judge_wrap, OBJECT_EXPORT, .flag = CKF_WRAP},
    {"hand-out", judge_hand_out, .use = OBJECT_HAND_OUT},
    {"create", judge_change, .rights = KEY_RIGHT_CREATE},
    {"import", judge_change, .rights = KEY_RIGHT_CREATE | KEY_RIGHT_EXPORT},
    {"manage", judge_change, .rights = KEY_RIGHT_MANAGE},
};

static QH_RESULT find_deed(struct rehearsal *rehearsal, const char **ret_detail)
{
    char words[EXPLAIN_ROOM] = "";

    for (size_t i = 0; i < sizeof deeds / sizeof deeds[0]; i++) {
        if (strcmp(deeds[i].word, rehearsal->ask->use) == 0) {
            rehearsal->deed = &deeds[i];
            return QH_OK;
        }
        (void)text_join(words, sizeof words, ", ", "%s", deeds[i].word);
    }
    *ret_detail = explain_text("this is no single use of a key: give one of %s", words);
    return QH_EINVAL;
}

static void make_up_request(struct rehearsal *rehearsal, const struct request *officers)
{
    const struct directory_user *user = rehearsal->user;
    struct request *request = &rehearsal->request;

    request->node = officers->node;
    request->message = &rehearsal->message;
    request->ticket.role = user->role;
    memcpy(request->ticket.user, user->id, USER_ID_SIZE);
    memcpy(request->ticket.partition, user->partition, PARTITION_ID_SIZE);
    (void)snprintf(request->user_name, sizeof request->user_name, "%s", user->name);
    rehearsal->message.partition = officers->message->partition;
    if (object_use_group(rehearsal->deed->use) != PURPOSE_GROUP_OTHER) {
        rehearsal->message.op_case = QUADHSM__REQUEST__OP_USE;
        rehearsal->message.use = &rehearsal->use;
        rehearsal->use.kind = rehearsal->deed->kind;
    }
}

static QH_RESULT judge_key(struct rehearsal *rehearsal, const struct object *key,
                           Quadhsm__RightsKey *verdict)
{
    static const struct outcome unfit = {
        QH_EKEYTYPE, KEY_GATE_USE,
        "the key's type does not fit this use or mechanism: see quadhsm key show KEY"};

    rehearsal->merit = 0;
    rehearsal->deed->judge(rehearsal, key);
    if (rehearsal->merit == 0) {
        keep_best(rehearsal, unfit, NULL);
    }
    verdict->mechanism = rehearsal->mechanism;
    verdict->refused_by = wire_string(rehearsal->refused_by);
    verdict->why = wire_string(rehearsal->why);
    return verdict->refused_by != NULL && verdict->why != NULL ? QH_OK : QH_ENOMEM;
}

static QH_RESULT judge_keys(struct rehearsal *rehearsal, const struct rights_keys *keys,
                            struct request *request)
{
    enum qh_err err = rights_list_answer(request, rehearsal->user, rehearsal->user->rights);

    if (err == QH_OK) {
        err = rights_keys_describe(keys, request->response->rights);
    }
    for (unsigned i = 0; err == QH_OK && i < keys->count; i++) {
        err = judge_key(rehearsal, keys->list[i]->object, request->response->rights->keys[i]);
    }
    return err;
}

/* A new key goes into the folder of its maker, whatever folder the maker asks for. */
static QH_RESULT judge_new_key(struct rehearsal *rehearsal, struct request *request,
                               const char **ret_detail)
{
    struct key_rights_target target = rights_keys_split(rehearsal->ask->key);
    struct bytes folder = rehearsal->keys.home.size > 0 ? rehearsal->keys.home : target.folder;
    struct attribute attributes[] = {{CKA_LABEL, target.text}, {CKA_QUADHSM_FOLDER, folder}};
    const struct object key = {.object_class = CKO_SECRET_KEY,
                               .token = true,
                               .is_private = true,
                               .attribute_count = sizeof attributes / sizeof attributes[0],
                               .attributes = attributes};
    const struct view_object planned = {.object = &key};
    const struct rights_keys keys = {
        .partition = rehearsal->keys.partition, .list = {&planned}, .count = 1, .total = 1};

    if (target.folder.base != NULL && bytes_compare(target.folder, folder) != 0) {
        *ret_detail = "the user makes new keys only in its own folder: give only the label";
        return QH_EINVAL;
    }
    return judge_keys(rehearsal, &keys, request);
}

static QH_RESULT rehearse(struct rehearsal *rehearsal, struct request *request,
                          const char **ret_detail)
{
    const struct key_rights *rights = rehearsal->user->rights;
    struct rights_keys *keys = &rehearsal->keys;
    enum qh_err err;

    make_up_request(rehearsal, request);
    keys->view = request->node->view;
    keys->partition = directory_partition(view_directory(keys->view), rehearsal->user->partition);
    keys->rights = rights;
    keys->home = text_bytes(rights != NULL ? rights->folder : "");
    keys->public_half = rehearsal->deed->public_half;
    if (keys->partition == NULL) {
        return QH_ENOTFOUND;
    }
    err = rights_keys_find(keys, rehearsal->ask->key, ret_detail);
    /* Only a name gets a further version. A label gets another key. */
    if ((rehearsal->deed->rights & KEY_RIGHT_CREATE) != 0 && !keys->by_name) {
        *ret_detail = NULL;
        return judge_new_key(rehearsal, request, ret_detail);
    }
    if (err == QH_OK && rehearsal->deed->use == OBJECT_EXPORT) {
        err = find_trusted(rehearsal);
    }
    return err == QH_OK ? judge_keys(rehearsal, keys, request) : err;
}

/* A use by name looks only at names, and a name is unique in the partition. Returns NULL if the
 * verdict also holds for the text as a name. */
static const char *remark_on_name(const struct rehearsal *rehearsal)
{
    const struct rights_keys *keys = &rehearsal->keys;
    const bool creates = (rehearsal->deed->rights & KEY_RIGHT_CREATE) != 0;
    const struct view_object *head = NULL;
    const char *why = NULL;
    char name[NAMED_FULL_NAME_ROOM];

    if (rehearsal->deed->use == OBJECT_SIGN && rehearsal->deed->rights == 0 && keys->count > 0 &&
        is_pending(keys, keys->list[0]->object)) {
        return "the version is pending, so a use by name, as in Transit, does not sign with it";
    }
    if (creates) {
        head = view_named_head(keys->view, keys->partition,
                               rights_keys_split(rehearsal->ask->key).text);
    } else if (rehearsal->message.op_case != QUADHSM__REQUEST__OP_USE ||
               resolve_name(&rehearsal->request, keys->partition, text_bytes(rehearsal->ask->key),
                            &head, &why) != QH_OK) {
        return why != NULL ? "a use by name, as in Transit, is refused, because a label in the "
                             "user's folder hides the name in another folder"
                           : NULL;
    }
    if (head == NULL ||
        (keys->by_name && !(creates && keys->home.size > 0 &&
                            bytes_compare(limited_target(head->object).folder, keys->home) != 0))) {
        return NULL;
    }
    (void)named_full_name(head->object, name);
    return creates ? explain_text("the name is taken by %s, so another key can have this text only "
                                  "as its label",
                                  name)
                   : explain_text(
                         "a use by name, as in Transit, means another key: ask about %s:v%" PRIu64,
                         name, named_version(head->object));
}

/* A worker runs this, because the search for trusted keys examines all objects. */
static void handle_explain(struct request *request)
{
    const Quadhsm__RightsExplain *ask = request->message->rights_explain;
    struct rehearsal rehearsal = {.ask = ask};
    const char *detail = NULL, *remark;
    enum qh_err err = find_deed(&rehearsal, &detail);

    view_enter();
    if (err == QH_OK) {
        err = rights_list_find(request, ask->role, ask->name, &rehearsal.user, &detail);
    }
    if (err == QH_OK) {
        err = rehearse(&rehearsal, request, &detail);
    }
    remark = err == QH_OK ? remark_on_name(&rehearsal) : NULL;
    if (remark != NULL) {
        request->response->rights->remark = wire_bytes(text_bytes(remark));
    }
    view_leave();
    free(rehearsal.trusted.list);
    request_answer(request, err, detail);
}

const struct descriptor descriptor_rights_explain = {
    .shape = SHAPE(
        FIELD(RightsExplain, role, LIMIT_RIGHTS_ROLE), FIELD(RightsExplain, name, LIMIT_USER_NAME),
        FIELD(RightsExplain, use, LIMIT_NAME), FIELD(RightsExplain, key, LIMIT_RIGHTS_KEY)),
    .on_slow = handle_explain,
};
