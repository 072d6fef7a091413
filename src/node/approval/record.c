/* Approvals in the store. See record.h. */
#include "node/approval/record.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clocks.h"
#include "crypto/audit/approval.h"
#include "crypto/core/signer.h"
#include "hsm/formats.h"
#include "node/control/change_list.h"
#include "node/request/node.h"
#include "wire/frame.h"

#define ID_SHOWN 4u /* bytes of the id; enough to tell APPROVALS_MAX approvals apart */

static const struct directory *directory_of(const struct request *request)
{
    return view_directory(request->node->view);
}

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

static bool is_signed(const struct directory_user *user, const Quadhsm__ApprovalVote *vote,
                      struct bytes text)
{
    return signer_verify((struct bytes){user->public_key, user->public_key_size}, text,
                         (struct bytes){vote->signature.data, vote->signature.len}) == QH_OK;
}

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
    struct buffer text;

    ret_officers->count = 0;
    if (approval_signed_text(approval->text, false, &text) != QH_OK) {
        return;
    }
    for (size_t i = 0; i < approval->n_votes && ret_officers->count < APPROVAL_OFFICERS_MAX; i++) {
        const Quadhsm__ApprovalVote *vote = approval->votes[i];
        const struct directory_user *user =
            vote->user.len == USER_ID_SIZE ? directory_user(directory, vote->user.data) : NULL;

        if (user != NULL && !vote->refuse && is_officer(user) &&
            is_signed(user, vote, buffer_bytes(text))) {
            add_officer(ret_officers, user);
        }
    }
    buffer_free(&text);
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
    struct approval_record record = {.key = record_key_approval(id.base)};
    ProtobufCMessage *message;
    enum qh_err err = record_load(view_keyring(request->node->view), store, &record.key,
                                  &quadhsm__approval__descriptor, &message, &record.stored);

    if (err != QH_OK) {
        return err;
    }
    record.message = (Quadhsm__Approval *)message;
    if (!approval_record_lasts(record.message, node_unix_ms(request->node))) {
        approval_record_close(&record);
        return QH_ENOTFOUND;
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
    const struct directory *directory = directory_of(search->request);
    struct approval_record record = {.message = NULL};
    struct approval_officers officers;
    enum qh_err err = approval_record_load(search->request, search->store,
                                           (struct bytes){stored->key.base + 2, 16}, &record);

    if (err == QH_ENOMEM) {
        search->err = err;
        return false;
    }
    if (err != QH_OK || !search->is_meant(record.message, search->data)) {
        approval_record_close(&record);
        return true;
    }
    approval_record_signed(directory, record.message, &officers);
    search->complete = approval_record_complete(directory, &officers);
    if (search->complete || search->found.message == NULL) {
        approval_record_close(&search->found);
        search->found = record;
        search->officers = officers;
    } else {
        approval_record_close(&record);
    }
    return !search->complete;
}

QH_RESULT approval_record_find(const struct request *request, const struct store *store,
                               approval_is_meant is_meant, const void *data,
                               struct approval_record *ret_record,
                               struct approval_officers *ret_officers)
{
    struct search search = {.request = request, .store = store, .is_meant = is_meant, .data = data};
    struct record_key prefix = record_prefix("q");

    store_scan(store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, visit, &search);
    if (search.err != QH_OK || search.found.message == NULL) {
        approval_record_close(&search.found);
        return search.err != QH_OK ? search.err : QH_ENOTFOUND;
    }
    *ret_record = search.found;
    *ret_officers = search.officers;
    return QH_OK;
}

/* ---- complete approvals ---- */

/* Return the names as "anna, ben". Owns: free(). */
static char *join_names(const struct approval_officers *officers)
{
    size_t room = 1 + officers->count * (size_t)(USER_NAME_LENGTH_MAX + 2);
    char *names = calloc(1, room);
    size_t length = 0;

    for (unsigned i = 0; names != NULL && i < officers->count; i++) {
        length += (size_t)snprintf(names + length, room - length, "%s%s", i > 0 ? ", " : "",
                                   officers->list[i]->name);
    }
    return names;
}

static QH_RESULT note(struct request *request, ProtobufCBinaryData id,
                      const struct approval_officers *officers)
{
    char *names = join_names(officers);

    if (names == NULL) {
        return QH_ENOMEM;
    }
    free(request->officers);
    request->officers = names;
    memcpy(request->approval_id, id.data, sizeof request->approval_id);
    return QH_OK;
}

QH_RESULT approval_record_note(struct request *request, ProtobufCBinaryData id)
{
    static const struct approval_officers nobody = {.count = 0};

    return note(request, id, &nobody);
}

QH_RESULT approval_record_rely(struct request *request, const struct store *store,
                               const struct approval_record *record,
                               const struct approval_officers *officers, struct change_list *list)
{
    change_compare(list, TXN_AT_REVISION, record_key_bytes(&record->key),
                   record->stored.mod_revision);
    for (unsigned i = 0; i < officers->count; i++) {
        struct record_key key = record_key_user(officers->list[i]->id);

        change_compare_unchanged(list, store, &key);
    }
    return note(request, record->message->id, officers);
}

/* ---- new approvals ---- */

static void add_time(struct approval_text *text, uint64_t unix_ms)
{
    time_t seconds = (time_t)(unix_ms / 1000u);
    char written[32];
    struct tm parts;

    if (gmtime_r(&seconds, &parts) != NULL &&
        strftime(written, sizeof written, "%Y-%m-%d %H:%M:%S UTC", &parts) > 0) {
        approval_text_add(text, "%s", written);
    }
}

void approval_record_begin_text(const struct request *request, const Quadhsm__Approval *approval,
                                struct approval_text *text)
{
    const char *cluster = directory_of(request)->cluster_name;
    const char *client = request->client_name;

    text->base[0] = '\0';
    text->length = 0;
    text->failed = false;
    approval_text_add(text, "cluster: ");
    approval_text_quote(text, cluster, strlen(cluster));
    approval_text_add(text, " ");
    approval_text_hex(text, keyring_cluster(view_keyring(request->node->view)), 16);
    approval_text_add(text, "\napproval: ");
    approval_text_hex(text, approval->id.data, approval->id.len);
    approval_text_add(text, "\nasked for by: ");
    approval_text_add(text, "%s%s", client[0] != '\0' ? "client " : "node ",
                      client[0] != '\0' ? client : request->node->config->node);
    if (request->user_name[0] != '\0') {
        approval_text_add(text, ", user %s", request->user_name);
    }
    approval_text_add(text, "\nto be signed and used before: ");
    add_time(text, approval->expires_unix_ms);
    approval_text_add(text, "\n");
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
                                  Quadhsm__Approval *approval, const struct approval_text *text,
                                  struct change_list *list, const char **ret_detail)
{
    struct record_key key = record_key_approval(approval->id.data);
    struct record_key prefix = record_prefix("q");
    enum qh_err err;

    err = formats_require(directory_of(request), FEATURE_APPROVALS, ret_detail);
    if (err != QH_OK) {
        return err;
    }
    if (text->failed) {
        *ret_detail = "the request is too long for officers to read and sign: ask for less at once";
        return QH_ELIMIT;
    }
    if (store_count_prefix(store, record_key_bytes(&prefix)) >= APPROVALS_MAX) {
        *ret_detail = "too many approvals are open: quadhsm approval list shows them, and quadhsm "
                      "approval cancel takes one back";
        return QH_ELIMIT;
    }
    approval->text = wire_borrow(text->base);
    change_compare(list, TXN_FEWER_THAN, record_key_bytes(&prefix), APPROVALS_MAX);
    err = change_put_record(list, view_keyring(request->node->view), &key, NULL, &approval->base);
    return err == QH_OK ? approval_record_note(request, approval->id) : err;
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
    unsigned needed = directory_of(request)->approvals_needed;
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
