/* Approvals in the store. See record.h. */
#include "node/approval/record.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clocks.h"
#include "base/explain.h"
#include "base/text.h"
#include "crypto/audit/approval.h"
#include "crypto/core/signer.h"
#include "hsm/formats.h"
#include "node/audit/details.h"
#include "node/control/change_list.h"
#include "node/request/node.h"
#include "wire/frame.h"

#define ID_SHOWN 4u /* bytes of the id; enough to tell APPROVALS_MAX approvals apart */
#define EVENT_VALUE_LENGTH_MAX 128u /* characters of a label in the event of a signature */

/* ---- officers ---- */

static bool is_officer(const struct directory_user *user)
{
    return user->role == HSM_ROLE_SO && user->public_key_size > 0;
}

static bool has_key_of(const struct directory_user *user, const struct directory_user *other)
{
    return user->public_key_size == other->public_key_size &&
           memcmp(user->public_key, other->public_key, user->public_key_size) == 0;
}

unsigned approval_record_officers(const struct directory *directory)
{
    unsigned count = 0;

    for (unsigned i = 0; i < directory->user_count; i++) {
        bool counts = is_officer(&directory->users[i]);

        for (unsigned j = 0; counts && j < i; j++) {
            counts = !is_officer(&directory->users[j]) ||
                     !has_key_of(&directory->users[i], &directory->users[j]);
        }
        count += counts;
    }
    return count;
}

/* ---- signatures ---- */

static void add_officer(struct approval_officers *officers, const struct directory_user *user)
{
    for (unsigned i = 0; i < officers->count; i++) {
        if (has_key_of(user, officers->list[i])) {
            return;
        }
    }
    officers->list[officers->count++] = user;
}

void approval_record_signed(const struct directory *directory, const Quadhsm__Approval *approval,
                            struct approval_officers *ret_officers)
{
    SCOPED(buffer_free) struct buffer text = {0};

    ret_officers->count = 0;
    if (approval_signed_text(approval->text, false, &text) != QH_OK) {
        return;
    }
    for (size_t i = 0; i < approval->n_votes && ret_officers->count < APPROVAL_OFFICERS_MAX; i++) {
        const Quadhsm__ApprovalVote *vote = approval->votes[i];
        const struct directory_user *user =
            vote->user.len == USER_ID_SIZE ? directory_user(directory, vote->user.data) : NULL;

        if (user != NULL && !vote->refuse && is_officer(user) &&
            signer_verify((struct bytes){user->public_key, user->public_key_size},
                          buffer_bytes(text), wire_span(vote->signature)) == QH_OK) {
            add_officer(ret_officers, user);
        }
    }
}

bool approval_record_complete(const struct directory *directory,
                              const struct approval_officers *officers)
{
    return directory->approvals_needed > 0 && officers->count >= directory->approvals_needed;
}

/* ---- records ---- */

void approval_record_close(struct approval_record *record)
{
    wire_message_free(record->message != NULL ? &record->message->base : NULL);
    record->message = NULL;
}

QH_RESULT approval_record_load(const struct request *request, const struct store *store,
                               struct bytes id, struct approval_record *ret_record)
{
    const struct keyring *keyring = view_keyring(request->node->view);
    const ProtobufCMessageDescriptor *type = &quadhsm__approval__descriptor;
    struct approval_record record = {.key = record_key_approval(id.base),
                                     .votes_key = record_key_votes(id.base)};
    ProtobufCMessage *message;
    enum qh_err err = record_load(keyring, store, &record.key, type, &message, &record.stored);

    if (err != QH_OK) {
        return err;
    }
    record.message = (Quadhsm__Approval *)message;
    record.in_use = record.message->uses_left > 0 && record.message->within_s == 0;
    err = record_load(keyring, store, &record.votes_key, type, &message, NULL);
    if (err == QH_OK) {
        ((Quadhsm__Approval *)message)->uses_left = record.message->uses_left;
        approval_record_close(&record);
        record.message = (Quadhsm__Approval *)message;
    }
    err = err == QH_ENOTFOUND ? QH_OK : err;
    if (err != QH_OK || !approval_record_lasts(record.message, node_unix_ms(request->node))) {
        approval_record_close(&record);
        return err != QH_OK ? err : QH_ENOTFOUND;
    }
    *ret_record = record;
    return QH_OK;
}

struct search {
    const struct request *request;
    const struct store *store;
    approval_is_meant is_meant;
    const void *data;
    struct approval_record found;
    struct approval_officers officers;
    bool complete;
    enum qh_err err;
};

static bool visit(void *data, const struct store_record *stored)
{
    struct search *search = data;
    const struct directory *directory = view_directory(search->request->node->view);
    SCOPED(approval_record_close) struct approval_record record = {.message = NULL};
    struct approval_officers officers;
    enum qh_err err = approval_record_load(search->request, search->store,
                                           (struct bytes){stored->key.base + 2, 16}, &record);

    if (err == QH_ENOMEM) {
        search->err = err;
        return false;
    }
    if (err != QH_OK || !search->is_meant(record.message, search->data)) {
        return true;
    }
    approval_record_signed(directory, record.message, &officers);
    search->complete = approval_record_complete(directory, &officers);
    if (search->complete || search->found.message == NULL) {
        approval_record_close(&search->found);
        search->found = record;
        search->officers = officers;
        record.message = NULL;
    }
    return !search->complete;
}

QH_RESULT approval_record_find(const struct request *request, const struct store *store,
                               approval_is_meant is_meant, const void *data,
                               struct approval_record *ret_record,
                               struct approval_officers *ret_officers)
{
    struct search search = {.request = request, .store = store, .is_meant = is_meant, .data = data};

    record_scan(store, record_prefix("q"), visit, &search);
    if (search.err != QH_OK || search.found.message == NULL) {
        approval_record_close(&search.found);
        return search.err != QH_OK ? search.err : QH_ENOTFOUND;
    }
    *ret_record = search.found;
    *ret_officers = search.officers;
    return QH_OK;
}

/* ---- complete approvals ---- */

/* Note the approval for the request's event, with the names of @officers, which may be NULL. */
static QH_RESULT note(struct request *request, ProtobufCBinaryData id,
                      const struct approval_officers *officers)
{
    char names[APPROVAL_OFFICERS_MAX * (USER_NAME_LENGTH_MAX + 2)] = "";

    for (unsigned i = 0; officers != NULL && i < officers->count; i++) {
        (void)text_join(names, sizeof names, ", ", "%s", officers->list[i]->name);
    }
    free(request->officers);
    request->officers = strdup(names);
    memcpy(request->approval_id, id.data, sizeof request->approval_id);
    return request->officers != NULL ? QH_OK : QH_ENOMEM;
}

QH_RESULT approval_record_rely(struct request *request, const struct store *store,
                               const struct approval_record *record,
                               const struct approval_officers *officers, struct change_list *list)
{
    change_compare(list, TXN_AT_REVISION, record_key_bytes(&record->key),
                   record->stored.mod_revision);
    if (record->in_use) {
        change_compare_unchanged(list, store, &record->votes_key);
    }
    for (unsigned i = 0; i < officers->count; i++) {
        struct record_key key = record_key_user(officers->list[i]->id);

        change_compare_unchanged(list, store, &key);
    }
    return note(request, record->message->id, officers);
}

/* ---- new approvals ---- */

/* Older commands find the sentence by its first word, after a line end. */
static void write_text(const struct request *request, const Quadhsm__Approval *approval,
                       const struct sentence *sentence, struct approval_text *text)
{
    approval_text_add(text, "cluster: ");
    approval_text_name(text, view_directory(request->node->view)->cluster_name);
    approval_text_add(text, " ");
    approval_text_hex(text, (struct bytes){keyring_cluster(view_keyring(request->node->view)), 16});
    approval_text_add(text, "\napproval: ");
    approval_text_hex(text, wire_span(approval->id));
    approval_text_add(text, "\nasked for by: ");
    asker_describe(request, text);
    approval_text_add(text, "\nto be signed%s before: ", approval->within_s > 0 ? "" : " and used");
    approval_text_time(text, approval->expires_unix_ms / 1000u);
    approval_text_add(text, "\n");
    approval_text_fold(text, &sentence->text);
}

static bool count_long(void *data, const struct store_record *record)
{
    unsigned *count = data;

    *count += record->value.size > APPROVAL_SHORT_LENGTH_MAX ? 1 : 0;
    return true;
}

static bool is_named_officer(const struct request *request)
{
    return request->ticket.role == HSM_ROLE_SO &&
           !sodium_is_zero(request->ticket.user, USER_ID_SIZE);
}

static bool is_asked_by(const Quadhsm__Approval *approval, const void *user)
{
    return bytes_compare(wire_span(approval->officer), (struct bytes){user, USER_ID_SIZE}) == 0;
}

/* Each named officer has one place beyond the limit. Otherwise one person could keep the table
 * full, and nobody could ask for that person's removal. */
static bool has_own_place(const struct request *request, const struct store *store)
{
    SCOPED(approval_record_close) struct approval_record record = {.message = NULL};
    struct approval_officers officers;

    return is_named_officer(request) &&
           approval_record_find(request, store, is_asked_by, request->ticket.user, &record,
                                &officers) == QH_ENOTFOUND;
}

/* All open approvals must fit into one answer, because every command lists them first. */
static QH_RESULT check_room(const struct request *request, const struct store *store, size_t length,
                            struct change_list *list, const char **ret_detail)
{
    struct record_key prefix = record_prefix("q");
    uint64_t count = record_count(store, prefix);
    bool is_long = length > APPROVAL_SHORT_LENGTH_MAX;
    unsigned long_count = 0;

    if (count >= APPROVALS_MAX && !is_long && has_own_place(request, store)) {
        change_compare(list, TXN_FEWER_THAN, record_key_bytes(&prefix), count + 1);
        return QH_OK;
    }
    if (is_long) {
        record_scan(store, prefix, count_long, &long_count);
    }
    if (count >= APPROVALS_MAX || long_count >= APPROVALS_LONG_MAX) {
        return explain_limit(
            ret_detail,
            "too many approvals are open; the limit is %u, and %u with a long text: quadhsm "
            "approval list shows them, and quadhsm approval cancel ID takes one back",
            APPROVALS_MAX, APPROVALS_LONG_MAX);
    }
    change_compare(list, TXN_FEWER_THAN, record_key_bytes(&prefix),
                   is_long ? count + 1 : APPROVALS_MAX);
    return QH_OK;
}

void approval_record_init(const struct request *request, uint8_t room[16],
                          Quadhsm__Approval *ret_approval)
{
    quadhsm__approval__init(ret_approval);
    randombytes_buf(room, 16);
    ret_approval->id = (ProtobufCBinaryData){.data = room, .len = 16};
    ret_approval->expires_unix_ms = node_unix_ms(request->node) + APPROVAL_LIFETIME_S * 1000u;
}

QH_RESULT approval_record_propose(struct request *request, const struct store *store,
                                  Quadhsm__Approval *approval, struct sentence *sentence,
                                  struct change_list *list, const char **ret_detail)
{
    struct approval_text *text = &sentence->whole;
    struct record_key key = record_key_approval(approval->id.data);
    enum qh_err err =
        formats_require(view_directory(request->node->view), FEATURE_APPROVALS, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    text->length = 0;
    write_text(request, approval, sentence, text);
    QH_ASSERT(!text->failed);
    err = check_room(request, store, text->length, list, ret_detail);
    if (err != QH_OK) {
        return err;
    }
    approval->text = wire_borrow(text->base);
    free(request->details); /* of the change that is not made */
    request->details = NULL;
    approval->revision = store_revision(store);
    if (is_named_officer(request)) {
        approval->officer = wire_lend((struct bytes){request->ticket.user, USER_ID_SIZE});
    }
    err = change_put_record(list, view_keyring(request->node->view), &key, NULL, &approval->base);
    return err == QH_OK ? note(request, approval->id, NULL) : err;
}

/* ---- events ---- */

/* Copy the sentence of @text as one line. An event has little room, so long values and then the
 * end of the line give way to "...". The event names the approval, whose text the officers have. */
static void put_sentence(const char *text, char *ret_line, size_t room)
{
    const char *at = strstr(text, "\nallows");
    size_t length = 0, quoted = 0; /* characters of the value so far, with its quote */

    for (at = at != NULL ? at + 1 : ""; *at != '\0' && length + sizeof "......" < room; at++) {
        if (quoted > 0 && strncmp(at, "\"\n \"", 4) == 0) { /* the value goes on */
            at += 3;
            continue;
        }
        quoted = *at == '"' ? quoted == 0 : quoted + (quoted > 0);
        if (*at != '\n' && quoted <= EVENT_VALUE_LENGTH_MAX + 1) {
            ret_line[length++] = *at;
        } else if (quoted == EVENT_VALUE_LENGTH_MAX + 2) {
            length += (size_t)snprintf(ret_line + length, room - length, "...");
        }
    }
    (void)snprintf(ret_line + length, room - length, "%s", *at != '\0' ? "..." : "");
}

QH_RESULT approval_record_tell(struct request *request, const Quadhsm__Approval *approval,
                               const char *verb, const char *officer)
{
    /* The text of an older node can have the public half of a recovery secret. */
    bool shown = approval->binding.len > 0 || approval->subject.len == 0;
    char details[AUDIT_DETAILS_LENGTH_MAX + 1];
    size_t length =
        (size_t)snprintf(details, sizeof details, "%s%s%s%s", verb, officer != NULL ? " by " : "",
                         officer != NULL ? officer : "", shown ? ": " : "");

    if (shown) {
        put_sentence(approval->text, details + length, sizeof details - length);
    }
    return audit_details_replace(request, details) == QH_OK ? note(request, approval->id, NULL)
                                                            : QH_ENOMEM;
}

/* ---- the answer ---- */

QH_RESULT approval_record_refuse_text(struct request *request, const char *detail)
{
    /* The old response may describe a change that was not made. */
    if (request_reset_response(request) != QH_OK) {
        return QH_ENOMEM;
    }
    request->response->error = QH_EAPPROVAL;
    request->response->detail = wire_string(detail);
    return request->response->detail != NULL ? QH_OK : QH_ENOMEM;
}

QH_RESULT approval_record_refuse(struct request *request, const Quadhsm__Approval *approval,
                                 unsigned signatures)
{
    unsigned needed = view_directory(request->node->view)->approvals_needed;
    unsigned missing = needed > signatures ? needed - signatures : 0;
    char id[2 * ID_SHOWN + 1];
    char detail[320];

    (void)sodium_bin2hex(id, sizeof id, approval->id.data, ID_SHOWN);
    (void)snprintf(detail, sizeof detail,
                   "approval %s needs %u more signature%s: officers run `quadhsm approval sign %s "
                   "--key KEY`%s; then run this command again",
                   id, missing, missing == 1 ? "" : "s", id,
                   request->origin == REQUEST_FROM_CONTROL
                       ? ", with --control SOCKET if they have no administrator's client"
                       : "");
    return approval_record_refuse_text(request, detail);
}

bool approval_record_lasts(const Quadhsm__Approval *approval, uint64_t now_unix_ms)
{
    return clocks_before(now_unix_ms, approval->expires_unix_ms,
                         APPROVAL_WITHIN_MAX_S * UINT64_C(1000));
}
