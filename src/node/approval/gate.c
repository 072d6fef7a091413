/* The gate for changes that need an approval. */
#include "node/approval/gate.h"

#include <sodium.h>
#include <stdlib.h>

#include "node/approval/judge.h"
#include "node/approval/legacy.h"
#include "node/approval/need.h"
#include "node/approval/record.h"
#include "node/control/change_list_private.h"
#include "node/request/node.h"
#include "node/request/shape.h"
#include "node/request/used_keys.h"
#include "wire/frame.h"

/* ---- the subject of the approval ---- */

struct subject {
    const struct request *request;
    Quadhsm__ApprovalKind kind;
    struct sentence *sentence;
    bool whole_command;
    uint64_t destroyed_revision; /* with @whole_command: of the request's newest item */
    uint8_t login[SEAL_MAC_SIZE];
};

static bool is_same(ProtobufCBinaryData data, const uint8_t *hash)
{
    return data.len == SEAL_MAC_SIZE && sodium_memcmp(data.data, hash, SEAL_MAC_SIZE) == 0;
}

static bool is_meant(const Quadhsm__Approval *approval, const void *data)
{
    const struct subject *subject = data;
    uint8_t legacy[SEAL_MAC_SIZE];

    if (approval->login.len > 0 && !is_same(approval->login, subject->login)) {
        return false;
    }
    if (approval->binding.len > 0) {
        return is_same(approval->binding, subject->sentence->binding) &&
               subject->destroyed_revision <= approval->revision;
    }
    approval_legacy_subject(subject->request, approval->kind, subject->whole_command, legacy);
    return approval_legacy_fits(subject->request, legacy, approval);
}

static bool is_taken(const Quadhsm__Approval *approval, const void *data)
{
    return approval->login.len > 0 && is_meant(approval, data);
}

static uint64_t newest_item(const Quadhsm__Request *message, const struct store *store)
{
    uint64_t newest = 0;

    for (size_t i = 0; i < message->kept_restore->n_items; i++) {
        const Quadhsm__KeptItem *item = message->kept_restore->items[i];
        struct record_key key =
            record_key_destroyed(item->until_unix_s, message->partition.data, item->id.data);
        struct store_record record;

        if (store_get(store, record_key_bytes(&key), &record) && record.mod_revision > newest) {
            newest = record.mod_revision;
        }
    }
    return newest;
}

static QH_RESULT describe(struct subject *subject, const struct store *store, bool whole_command,
                          const char **ret_detail)
{
    free(subject->sentence);
    subject->sentence = NULL;
    subject->whole_command = whole_command;
    subject->destroyed_revision = whole_command ? newest_item(subject->request->message, store) : 0;
    return sentence_of_request(subject->request, store, whole_command, &subject->sentence,
                               ret_detail);
}

/* A command that restores or purges many destroyed objects sends full requests, and then one with
 * the rest. The approval of the first request is therefore for all objects that it lists. Without
 * a list, it is for all objects that the trash of the partition has at that time. */
static QH_RESULT describe_trash(struct subject *subject, const struct store *store,
                                const char **ret_detail)
{
    struct approval_officers officers;
    const Quadhsm__KeptRestore *restore = subject->request->message->kept_restore;
    SCOPED(approval_record_close) struct approval_record record = {0};
    enum qh_err err = describe(subject, store, true, ret_detail);

    if (err != QH_OK || restore->n_listed > 0 || restore->n_items == TRASH_ITEMS_MAX) {
        return err;
    }
    err = approval_record_find(subject->request, store, is_taken, subject, &record, &officers);
    /* Without an earlier request, this one is a whole command. */
    return err == QH_ENOTFOUND ? describe(subject, store, false, ret_detail) : err;
}

/* Owns: free() of subject->sentence, also after a failure. */
static QH_RESULT take_subject(const struct request *request, const struct store *store,
                              struct subject *subject, const char **ret_detail)
{
    const Quadhsm__Request *message = request->message;

    subject->request = request;
    seal_mac(keyring_once_key(view_keyring(request->node->view)), wire_span(message->ticket),
             subject->login);
    return message->op_case == QUADHSM__REQUEST__OP_KEPT_RESTORE && message->partition.len > 0
               ? describe_trash(subject, store, ret_detail)
               : describe(subject, store, false, ret_detail);
}

/* ---- proposing an approval ---- */

static QH_RESULT propose(struct request *request, const struct store *store,
                         const struct subject *subject, struct change_list *list,
                         const char **ret_detail)
{
    uint8_t id[16], legacy[SEAL_MAC_SIZE];
    Quadhsm__Approval approval;
    enum qh_err err;

    approval_record_init(request, id, &approval);
    approval.kind = subject->kind;
    if (request->message->op_case == QUADHSM__REQUEST__OP_RECORD_RESTORE) { /* judge_is_empty() */
        approval.partition = (ProtobufCBinaryData){
            PARTITION_ID_SIZE, request->message->record_restore->records[0]->key.data + 2};
    }
    approval.binding = wire_lend((struct bytes){subject->sentence->binding, SEAL_MAC_SIZE});
    approval_legacy_subject(request, subject->kind, subject->whole_command, legacy);
    approval_legacy_offer(request, legacy, &approval);
    err = approval_record_propose(request, store, &approval, subject->sentence, list, ret_detail);
    return err == QH_OK ? approval_record_refuse(request, &approval, 0) : err;
}

/* ---- spending an approval ---- */

/* Later requests of the same login reuse the approval that the first request took. */
static QH_RESULT keep_for_login(struct request *request, const struct subject *subject,
                                const struct approval_record *record, struct change_list *list)
{
    Quadhsm__Approval *approval = record->message;

    if (approval->login.len > 0) {
        return QH_OK;
    }
    approval->login = wire_bytes((struct bytes){subject->login, sizeof subject->login});
    approval->expires_unix_ms = node_unix_ms(request->node) + APPROVAL_LOGIN_S * 1000u;
    return approval->login.data == NULL
               ? QH_ENOMEM
               : change_put_record(list, view_keyring(request->node->view), &record->key,
                                   &record->stored, &approval->base);
}

static QH_RESULT spend(struct request *request, const struct store *store,
                       const struct subject *subject, const struct approval_record *record,
                       const struct approval_officers *officers, struct change_list *list)
{
    enum qh_err err = approval_record_rely(request, store, record, officers, list);

    if (err == QH_OK && subject->sentence->by_login) {
        err = keep_for_login(request, subject, record, list);
    } else if (err == QH_OK) {
        change_delete(list, record_key_bytes(&record->key));
    }
    return err;
}

static QH_RESULT pass(struct request *request, const struct store *store,
                      const struct subject *subject, struct change_list *list,
                      const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    struct approval_officers officers;
    SCOPED(approval_record_close) struct approval_record record = {0};
    enum qh_err err = approval_record_find(request, store, is_meant, subject, &record, &officers);

    if (err == QH_ENOTFOUND) {
        change_list_clear(list);
        return propose(request, store, subject, list, ret_detail);
    }
    if (err != QH_OK) {
        return err;
    }
    if (approval_record_complete(directory, &officers)) {
        return spend(request, store, subject, &record, &officers, list);
    }
    change_list_clear(list);
    return approval_record_refuse(request, record.message, officers.count);
}

/* ---- the gate ---- */

QH_RESULT approval_gate(struct request *request, const struct store *store,
                        struct change_list *list, const char **ret_detail)
{
    struct subject subject = {.sentence = NULL};
    enum qh_err err;

    if (request->response->error != QH_OK) {
        return QH_OK;
    }
    subject.kind = approval_judge(request, store, list);
    if (subject.kind == QUADHSM__APPROVAL_KIND__APPROVAL_NONE) {
        return approval_mark_check(request, ret_detail);
    }
    err = take_subject(request, store, &subject, ret_detail);
    /* A refusal drops the answer, which names the objects of a restore or a purge. */
    if (err == QH_OK && descriptor_of(request)->audit.objects == NULL) {
        err = used_keys_add_kept(request);
    }
    if (err == QH_OK) {
        err = pass(request, store, &subject, list, ret_detail);
    }
    free(subject.sentence);
    return err;
}
