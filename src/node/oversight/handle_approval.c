/* Handles approvals: the policy, the list, officers' signatures, and requests to use keys. */
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "base/explain.h"
#include "crypto/audit/approval.h"
#include "crypto/core/signer.h"
#include "hsm/formats.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/approval/record.h"
#include "node/change/approval_use.h"
#include "node/change/change.h"
#include "node/control/control.h"
#include "node/request/used_keys.h"
#include "wire/effect.h"
#include "wire/frame.h"

#define KINDS_ALL ((1u << (QUADHSM__APPROVAL_KIND__APPROVAL_NODES + 1)) - 2u)
#define OFFICERS (1u << QUADHSM__APPROVAL_KIND__APPROVAL_OFFICERS)

/* ---- answers; inside view_enter() ---- */

/* An older command shows only policy->kinds, so that field includes the implied kinds. */
static void tell_policy(unsigned needed, unsigned chosen, Quadhsm__ApprovalPolicy *policy)
{
    policy->needed = needed;
    policy->kinds = needed > 0 ? effect_kinds_in_force(chosen) : 0;
    policy->implied = policy->kinds & ~chosen;
}

/* Begin an answer. Returns NULL if memory runs out. */
static Quadhsm__ApprovalInfoList *begin_list(struct request *request)
{
    const struct directory *directory = view_directory(request->node->view);
    Quadhsm__ApprovalInfoList *list =
        request_result(request->response, QUADHSM__RESPONSE__RESULT_APPROVALS);

    if (list == NULL) {
        return NULL;
    }
    list->policy = wire_message_new(&quadhsm__approval_policy__descriptor);
    if (list->policy == NULL) {
        return NULL;
    }
    tell_policy(directory->approvals_needed, directory->approval_kinds, list->policy);
    list->policy->officers = approval_record_officers(directory);
    return list;
}

static QH_RESULT add_names(const Quadhsm__Approval *approval, const struct directory *directory,
                           Quadhsm__ApprovalInfo *info)
{
    struct approval_officers officers;

    approval_record_signed(directory, approval, &officers);
    for (unsigned i = 0; i < officers.count; i++) {
        if (!request_append_text(&info->officers, &info->n_officers, officers.list[i]->name)) {
            return QH_ENOMEM;
        }
    }
    for (size_t i = 0; i < approval->n_votes; i++) {
        if (approval->votes[i]->refuse &&
            !request_append_text(&info->refused, &info->n_refused, approval->votes[i]->name)) {
            return QH_ENOMEM;
        }
    }
    return QH_OK;
}

static QH_RESULT add_info(Quadhsm__ApprovalInfoList *list, const struct directory *directory,
                          const Quadhsm__Approval *approval)
{
    Quadhsm__ApprovalInfo *info = request_append_message(&list->approvals, &list->n_approvals,
                                                         &quadhsm__approval_info__descriptor);

    if (info == NULL) {
        return QH_ENOMEM;
    }
    info->id = wire_bytes(wire_span(approval->id));
    info->text = wire_string(approval->text);
    if (info->id.data == NULL || info->text == NULL) {
        info->text = info->text != NULL ? info->text : wire_string("");
        return QH_ENOMEM;
    }
    info->needed = directory->approvals_needed;
    info->expires_unix_ms = approval->expires_unix_ms;
    info->uses_left = approval->uses_left;
    info->kind = approval->kind;
    return add_names(approval, directory, info);
}

/* ---- list ---- */

struct listing {
    const struct request *request;
    const struct store *store;
    Quadhsm__ApprovalInfoList *list;
    struct bytes wanted; /* an id; empty: all */
    enum qh_err err;
};

static bool visit(void *data, const struct store_record *record)
{
    struct listing *listing = data;
    struct bytes id = {record->key.base + 2, record->key.size - 2};
    SCOPED(approval_record_close) struct approval_record approval = {0};
    enum qh_err err;

    if (listing->wanted.size > 0 && bytes_compare(listing->wanted, id) != 0) {
        return true;
    }
    err = approval_record_load(listing->request, listing->store, id, &approval);
    if (err == QH_OK) {
        err =
            add_info(listing->list, view_directory(listing->request->node->view), approval.message);
    }
    listing->err = err == QH_ENOMEM ? err : QH_OK;
    return listing->err == QH_OK;
}

static QH_RESULT fill_list(struct request *request)
{
    struct listing listing = {.request = request,
                              .store = control_store(request->node->control),
                              .list = begin_list(request),
                              .wanted = wire_span(request->message->approval_list->id)};

    if (listing.list == NULL) {
        return QH_ENOMEM;
    }
    record_scan(listing.store, record_prefix("q"), visit, &listing);
    return listing.err == QH_OK && listing.wanted.size > 0 && listing.list->n_approvals == 0
               ? QH_ENOTFOUND
               : listing.err;
}

/* ---- policy ---- */

/* A policy that needs all officers cannot be met or changed once one of them loses a key. */
static QH_RESULT check_policy(const struct directory *directory,
                              const Quadhsm__ApprovalPolicy *policy, const char **ret_detail)
{
    unsigned officers = approval_record_officers(directory);

    if ((policy->kinds & ~KINDS_ALL) != 0) {
        *ret_detail = "this kind of approval is not known";
        return QH_EINVAL;
    }
    if (formats_require(directory, FEATURE_APPROVALS, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    if (policy->needed > APPROVAL_OFFICERS_MAX) {
        return explain_limit(ret_detail, "a policy can ask for at most %u officers",
                             APPROVAL_OFFICERS_MAX);
    }
    if (policy->needed > officers) {
        *ret_detail = "there are fewer officers with a key, so nobody could fulfil it: first add "
                      "officers with quadhsm user add NAME --role so --key FILE";
        return QH_EINVAL;
    }
    if (policy->needed > 0 && policy->needed == officers && !policy->all) {
        *ret_detail = "it asks for all officers with a key, so that nobody could replace one who "
                      "is gone: add another officer, or give --all if you accept this";
        return QH_EINVAL;
    }
    return QH_OK;
}

static enum qh_err change_policy(struct request *request, Qhrec__Settings *settings,
                                 const char **ret_detail)
{
    const Quadhsm__ApprovalPolicy *policy = request->message->approval_policy;
    Quadhsm__ApprovalInfoList *answer;
    enum qh_err err = check_policy(view_directory(request->node->view), policy, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    answer = begin_list(request);
    if (answer == NULL) {
        return QH_ENOMEM;
    }
    settings->approvals_needed = policy->needed;
    settings->approval_kinds = policy->needed > 0 ? policy->kinds | OFFICERS : 0;
    tell_policy(settings->approvals_needed, settings->approval_kinds, answer->policy);
    return QH_OK;
}

/* ---- signatures ---- */

/* Return the vote of @officer, and add it if it is missing. Returns NULL if memory runs out. */
static Quadhsm__ApprovalVote *vote_of(Quadhsm__Approval *approval,
                                      const struct directory_user *officer)
{
    Quadhsm__ApprovalVote *vote;

    for (size_t i = 0; i < approval->n_votes; i++) {
        vote = approval->votes[i];
        if (vote->user.len == USER_ID_SIZE &&
            memcmp(vote->user.data, officer->id, USER_ID_SIZE) == 0) {
            return vote;
        }
    }
    vote = request_append_message(&approval->votes, &approval->n_votes,
                                  &quadhsm__approval_vote__descriptor);
    if (vote == NULL) {
        return NULL;
    }
    vote->user = wire_bytes((struct bytes){officer->id, USER_ID_SIZE});
    vote->name = wire_string(officer->name);
    return vote->user.data != NULL && vote->name != NULL ? vote : NULL;
}

/* Find the officer whose key verifies the signature. If the request names an officer, only that
 * officer's key is tried. */
static QH_RESULT find_officer(const Quadhsm__ApprovalSign *sign, const Quadhsm__Approval *approval,
                              const struct directory *directory,
                              const struct directory_user **ret_officer)
{
    enum qh_err err = QH_ENOTFOUND;
    SCOPED(buffer_free) struct buffer text = {0};

    if (approval_signed_text(approval->text, sign->refuse, &text) != QH_OK) {
        return QH_ENOMEM;
    }
    for (unsigned i = 0; i < directory->user_count && err != QH_OK; i++) {
        const struct directory_user *user = &directory->users[i];

        if (user->role != HSM_ROLE_SO || user->public_key_size == 0 ||
            (sign->officer[0] != '\0' && strcmp(sign->officer, user->name) != 0)) {
            continue;
        }
        err = signer_verify((struct bytes){user->public_key, user->public_key_size},
                            buffer_bytes(text), wire_span(sign->signature));
        *ret_officer = user;
    }
    return err;
}

/* Have so many officers refused that the others cannot complete the approval? */
static bool is_hopeless(const struct directory *directory, const Quadhsm__Approval *approval)
{
    unsigned refused = 0;

    for (size_t i = 0; i < approval->n_votes; i++) {
        const Quadhsm__ApprovalVote *vote = approval->votes[i];

        refused += vote->refuse && vote->user.len == USER_ID_SIZE &&
                   directory_user(directory, vote->user.data) != NULL;
    }
    return approval_record_officers(directory) < directory->approvals_needed + refused;
}

/* The period of a time-limited approval starts with the last signature that it needs. */
static void begin_time(const struct request *request, Quadhsm__Approval *approval)
{
    struct approval_officers officers;

    approval_record_signed(view_directory(request->node->view), approval, &officers);
    if (approval->within_s > 0 &&
        approval_record_complete(view_directory(request->node->view), &officers)) {
        approval->expires_unix_ms =
            node_unix_ms(request->node) + (uint64_t)approval->within_s * 1000u;
        approval->within_s = 0;
    }
}

static QH_RESULT add_vote(const struct request *request, const struct directory_user *officer,
                          Quadhsm__Approval *approval)
{
    const Quadhsm__ApprovalSign *sign = request->message->approval_sign;
    Quadhsm__ApprovalVote *vote = vote_of(approval, officer);

    if (vote == NULL) {
        return QH_ENOMEM;
    }
    wire_allocator.free(wire_allocator.allocator_data, vote->signature.data);
    vote->signature = wire_bytes(wire_span(sign->signature));
    vote->refuse = sign->refuse;
    return vote->signature.data != NULL ? QH_OK : QH_ENOMEM;
}

/* Each use rewrites the record, so with a compare a busy application would always win. */
static void end_approval(const struct approval_record *record, struct change_list *list)
{
    if (record->message->uses_left <= 1) {
        change_compare(list, TXN_AT_REVISION, record_key_bytes(&record->key),
                       record->stored.mod_revision);
    }
    change_delete(list, record_key_bytes(&record->key));
}

static QH_RESULT sign_record(struct request *request, struct approval_record *record,
                             struct change_list *list, const char **ret_detail)
{
    const Quadhsm__ApprovalSign *sign = request->message->approval_sign;
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_user *officer = NULL;
    Quadhsm__ApprovalInfoList *answer = begin_list(request);
    enum qh_err err = find_officer(sign, record->message, directory, &officer);

    if (err != QH_OK) {
        *ret_detail = err == QH_ENOTFOUND
                          ? "there is no officer of this name with a key: see quadhsm user list"
                          : "it was not made with the key of an officer: quadhsm user list shows "
                            "the officers and their keys";
        return err;
    }
    err = answer != NULL ? add_vote(request, officer, record->message) : QH_ENOMEM;
    if (err == QH_OK) {
        err = approval_record_tell(request, record->message, sign->refuse ? "refused" : "signed",
                                   officer->name);
    }
    if (err != QH_OK) {
        return err;
    }
    if (request->ticket.role == HSM_ROLE_NONE) { /* the signature takes the place of a login */
        memcpy(request->user_name, officer->name, sizeof request->user_name);
    }
    if (is_hopeless(directory, record->message)) {
        end_approval(record, list);
        return QH_OK;
    }
    begin_time(request, record->message);
    err = record->in_use && formats_allow(directory, FEATURE_LATE_VOTES)
              ? change_update_record(list, request->node->control, &record->votes_key,
                                     &record->message->base)
              : change_put_record(list, view_keyring(request->node->view), &record->key,
                                  &record->stored, &record->message->base);
    return err == QH_OK ? add_info(answer, directory, record->message) : err;
}

/* The event of a vote on uses of a key names that key. */
static QH_RESULT note_key(struct request *request, const Quadhsm__Approval *approval)
{
    const struct view_object *key =
        approval->partition.len == PARTITION_ID_SIZE && approval->key.len == OBJECT_ID_SIZE
            ? view_object(request->node->view, approval->partition.data, approval->key.data)
            : NULL;

    return key != NULL ? used_keys_add(request, NULL, key->object) : QH_OK;
}

static enum qh_err build_sign(struct request *request, const struct store *store,
                              struct change_list *list, const char **ret_detail)
{
    const Quadhsm__ApprovalSign *sign = request->message->approval_sign;
    SCOPED(approval_record_close) struct approval_record record = {0};
    enum qh_err err = approval_record_load(request, store, wire_span(sign->id), &record);

    if (err == QH_ENOTFOUND) {
        *ret_detail = "there is no such approval: it was used or cancelled, or has "
                      "expired; see quadhsm approval list";
    }
    err = err == QH_OK ? note_key(request, record.message) : err;
    if (err != QH_OK) {
        return err;
    }
    if (!sign->cancel) {
        return sign_record(request, &record, list, ret_detail);
    }
    end_approval(&record, list);
    return begin_list(request) != NULL
               ? approval_record_tell(request, record.message, "cancelled", NULL)
               : QH_ENOMEM;
}

static void handle_approval_sign(struct request *request)
{
    if (request->message->approval_sign->cancel && request->ticket.role != HSM_ROLE_SO) {
        request_answer(request, QH_ENOLOGIN,
                       "only the security officer cancels approvals: log in as so");
        return;
    }
    change_run_contended(request, build_sign);
}

/* ---- uses of keys ---- */

static enum qh_err build_ask(struct request *request, const struct store *store,
                             struct change_list *list, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    Quadhsm__ApprovalInfoList *answer = begin_list(request);
    Quadhsm__Approval approval;
    MEMORY_SCOPED struct sentence *sentence = NULL;
    uint8_t id[16];
    enum qh_err err;

    if (answer == NULL) {
        return QH_ENOMEM;
    }
    if (directory->approvals_needed == 0) {
        *ret_detail = approval_use_off;
        return QH_EAPPROVAL;
    }
    approval_record_init(request, id, &approval);
    err = approval_use_describe(request, &approval, ret_detail);
    if (err == QH_OK) {
        err = sentence_of_request(request, store, false, &sentence, ret_detail);
    }
    if (err == QH_OK) {
        err = approval_record_propose(request, store, &approval, sentence, list, ret_detail);
    }
    if (err == QH_OK) {
        err = approval_record_tell(request, &approval, "asked for", NULL);
    }
    return err == QH_OK ? add_info(answer, directory, &approval) : err;
}

static void handle_approval_ask(struct request *request)
{
    const Quadhsm__ApprovalAsk *ask = request->message->approval_ask;

    if (ask->uses == 0 || ask->uses > APPROVAL_USES_MAX || ask->within_s == 0 ||
        ask->within_s > APPROVAL_WITHIN_MAX_S) {
        request_answer(request, QH_EINVAL,
                       "an approval is for 1 to 1,000,000 uses within 1 second to 30 days");
        return;
    }
    change_run(request, build_ask);
}

/* ---- the descriptors ---- */

/* The kinds have the names of `quadhsm approval policy --for`: APPROVAL_DELETE is "delete". */
static void say_policy(struct draft *draft, unsigned needed, unsigned kinds)
{
    const ProtobufCEnumDescriptor *type = &quadhsm__approval_kind__descriptor;
    const char *between = "";

    if (needed == 0) {
        SAY(draft, "off");
        return;
    }
    SAY(draft, "%u signature%s needed (for ", needed, needed == 1 ? "" : "s");
    for (unsigned i = 0; i < type->n_values; i++) {
        if ((kinds & (1u << type->values[i].value)) == 0) {
            continue;
        }
        SAY(draft, "%s", between);
        for (const char *at = strchr(type->values[i].name, '_') + 1; *at != '\0'; at++) {
            SAY(draft, "%c", tolower((unsigned char)*at));
        }
        between = ", ";
    }
    SAY(draft, ")");
}

/* The answer has the policy with the kinds that the request implies. */
static void sentence_approval_policy(struct draft *draft)
{
    const Quadhsm__ApprovalPolicy *after = draft->request->response->approvals->policy;

    SAY(draft, "change the policy on approvals from ");
    say_policy(draft, draft->directory->approvals_needed,
               effect_kinds_in_force(draft->directory->approval_kinds));
    SAY(draft, " to ");
    say_policy(draft, after->needed, after->kinds);
    if (after->needed == 0) {
        SAY(draft, ", so that one security officer can do everything alone");
    } else if (draft->message->approval_policy->all) {
        SAY(draft, ", even if that needs all officers and none can be replaced");
    }
}

/* A cancellation ignores the fields of a signature, and a signature needs no approval. */
static void sentence_approval_sign(struct draft *draft)
{
    if (!draft->message->approval_sign->cancel) {
        phrase_unknown(draft);
    }
    SAY(draft, "cancel the approval ");
    approval_text_hex(draft->text, wire_span(draft->message->approval_sign->id));
    SAY(draft, " with the signatures that it has");
}

/* An officer who could cancel every proposal of the others could never be removed. */
static struct judgment judge_approval_sign(const struct trial *trial)
{
    const Quadhsm__ApprovalSign *sign = trial->message->approval_sign;
    const struct directory_user *asker = NULL;
    SCOPED(approval_record_close) struct approval_record record = {0};

    if (!sign->cancel) {
        return judge_harmless;
    }
    if (approval_record_load(trial->request, trial->store, wire_span(sign->id), &record) != QH_OK) {
        return trial->worst;
    }
    if (record.message->officer.len == USER_ID_SIZE) {
        asker = directory_user(trial->directory, record.message->officer.data);
    }
    return judge_harmless_if(trial,
                             asker == NULL || asker->role != HSM_ROLE_SO ||
                                 memcmp(asker->id, trial->request->ticket.user, USER_ID_SIZE) == 0);
}

static void sentence_approval_ask(struct draft *draft)
{
    const Quadhsm__ApprovalAsk *ask = draft->message->approval_ask;

    SAY(draft, "%" PRIu32 " use%s of ", ask->uses, ask->uses == 1 ? "" : "s");
    phrase_stored(draft, ask->key);
    SAY(draft, " for any data, within ");
    approval_text_duration(draft->text, ask->within_s);
    SAY(draft, " of the last signature, by ");
    if (ask->client[0] != '\0') {
        phrase_client(draft, ask->client);
    } else {
        SAY(draft, "any client that may use the partition");
    }
}

const struct descriptor descriptor_approval_policy = {
    .setting = change_policy,
    .sentence = {sentence_approval_policy, .fields = "needed kinds all"},
};

const struct descriptor descriptor_approval_list = {
    .shape = SHAPE(FIELD(ApprovalList, id, EMPTY_OR(16, "an approval's id has %u bytes"))),
    .read_store = fill_list,
};

const struct descriptor descriptor_approval_sign = {
    .shape = SHAPE(FIELD(ApprovalSign, id, EXACTLY(16, "an approval's id has %u bytes")),
                   FIELD(ApprovalSign, officer,
                         AT_MOST(USER_NAME_LENGTH_MAX, QH_EINVAL,
                                 "the officer's name is too long: it has at most %u characters")),
                   FIELD(ApprovalSign, signature,
                         AT_MOST(SIGNER_SIGNATURE_SIZE_MAX, QH_ESIGNATURESIZE, NULL))),
    .handle = handle_approval_sign,
    .judge = judge_approval_sign,
    .sentence = {sentence_approval_sign, .fields = "id officer signature refuse cancel"},
};

static void audit_ask(const Quadhsm__Request *message, ProtobufCBinaryData ret_ids[])
{
    ret_ids[0] = message->approval_ask->key;
}

const struct descriptor descriptor_approval_ask = {
    .shape =
        SHAPE(FIELD(ApprovalAsk, key, LIMIT_OBJECT_ID), FIELD(ApprovalAsk, client, LIMIT_FRAME)),
    .handle = handle_approval_ask,
    .sentence = {sentence_approval_ask, .fields = "key uses within_s client"},
    .audit = {audit_ask, .always = true},
};
