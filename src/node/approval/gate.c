/* The gate for changes that need an approval. */
#include "node/approval/gate.h"

#include <sodium.h>
#include <string.h>

#include "node/approval/judge.h"
#include "node/approval/need.h"
#include "node/approval/record.h"
#include "node/control/change_list_private.h"
#include "node/request/node.h"
#include "node/request/shape.h"
#include "wire/frame.h"
#include "wire/operation.h"

/* ---- the subject of the approval ---- */

struct subject {
    Quadhsm__ApprovalKind kind;
    uint8_t hash[SEAL_MAC_SIZE];
    bool by_login; /* one command sends many such requests */
    uint8_t login[SEAL_MAC_SIZE];
    /* The request, without the fields that may differ between the requests of one login. */
    Quadhsm__Request message;
    Quadhsm__RecordRestore restore;
    Quadhsm__KeptRestore trash;
    uint8_t partition[PARTITION_ID_SIZE];
    bool has_partition;
};

/* All records must belong to one partition: p/<partition> or o/<partition>/<object>. The handler
 * checks that users belong to the partition before them. */
static QH_RESULT take_restore(struct subject *subject, const char **ret_detail)
{
    const Quadhsm__RecordRestore *restore = subject->message.record_restore;

    for (size_t i = 0; i < restore->n_records; i++) {
        ProtobufCBinaryData key = restore->records[i]->key;

        if (i > 0 && key.data[0] == 'w' && restore->records[0]->key.data[0] == 'p') {
            continue;
        }
        if (key.len < 2 + PARTITION_ID_SIZE ||
            (i > 0 && memcmp(key.data + 2, subject->partition, PARTITION_ID_SIZE) != 0)) {
            *ret_detail =
                "an approval is for the records of one partition: restore one partition at a time";
            return QH_EINVAL;
        }
        memcpy(subject->partition, key.data + 2, PARTITION_ID_SIZE);
    }
    subject->has_partition = restore->n_records > 0;
    subject->restore = *restore;
    subject->restore.n_records = 0; /* the cluster itself has sealed the records */
    subject->message.record_restore = &subject->restore;
    subject->by_login = true;
    return QH_OK;
}

/* Bind the approval to the partition's id, because another partition may get the name later. */
static void take_name(struct subject *subject, const struct directory *directory, const char *name)
{
    const struct directory_partition *partition = directory_partition_by_name(directory, name);

    if (partition != NULL) {
        memcpy(subject->partition, partition->id, PARTITION_ID_SIZE);
        subject->has_partition = true;
    }
}

static void hash_subject(struct subject *subject, const struct request *request)
{
    const struct secret *key = keyring_once_key(view_keyring(request->node->view));
    const ProtobufCBinaryData *ticket = &request->message->ticket;
    uint8_t data[APPROVAL_HASH_SIZE + PARTITION_ID_SIZE + 2];

    approval_text_hash(&subject->message, data);
    memcpy(data + APPROVAL_HASH_SIZE, subject->partition, PARTITION_ID_SIZE);
    data[sizeof data - 2] = subject->has_partition;
    data[sizeof data - 1] = (uint8_t)subject->kind;
    seal_mac(key, (struct bytes){data, sizeof data}, subject->hash);
    seal_mac(key, (struct bytes){ticket->data, ticket->len}, subject->login);
    sodium_memzero(data, sizeof data);
}

static QH_RESULT take_subject(const struct request *request, Quadhsm__ApprovalKind kind,
                              struct subject *ret_subject, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    const ProtobufCBinaryData *partition = &request->message->partition;
    struct subject *subject = ret_subject;
    enum qh_err err = QH_OK;

    *subject = (struct subject){.kind = kind, .message = *request->message};
    if (partition->len == PARTITION_ID_SIZE) {
        memcpy(subject->partition, partition->data, PARTITION_ID_SIZE);
        subject->has_partition = true;
    }
    if (subject->message.op_case == QUADHSM__REQUEST__OP_RECORD_RESTORE) {
        err = take_restore(subject, ret_detail);
    } else if (subject->message.op_case == QUADHSM__REQUEST__OP_PARTITION_DELETE) {
        take_name(subject, directory, subject->message.partition_delete->name);
    } else if (subject->message.op_case == QUADHSM__REQUEST__OP_PARTITION_POLICY) {
        take_name(subject, directory, subject->message.partition_policy->name);
    }
    if (err == QH_OK) {
        hash_subject(subject, request);
    }
    return err;
}

static bool is_same(ProtobufCBinaryData data, const uint8_t *hash)
{
    return data.len == SEAL_MAC_SIZE && sodium_memcmp(data.data, hash, SEAL_MAC_SIZE) == 0;
}

static bool is_meant(const Quadhsm__Approval *approval, const void *data)
{
    const struct subject *subject = data;

    return approval->kind == subject->kind && is_same(approval->subject, subject->hash) &&
           (approval->login.len == 0 || is_same(approval->login, subject->login));
}

static bool is_taken(const Quadhsm__Approval *approval, const void *data)
{
    return approval->login.len > 0 && is_meant(approval, data);
}

/* A command that restores or purges many destroyed objects sends full requests, and then one with
 * the rest. The approval of the first request is therefore for all such objects of the partition.
 */
static QH_RESULT widen_to_trash(const struct request *request, const struct store *store,
                                struct subject *subject)
{
    struct approval_officers officers;
    struct approval_record record;
    enum qh_err err;

    subject->trash = *request->message->kept_restore;
    subject->trash.n_items = 0;
    subject->message.kept_restore = &subject->trash;
    subject->by_login = true;
    hash_subject(subject, request);
    if (request->message->kept_restore->n_items == TRASH_ITEMS_MAX) {
        return QH_OK;
    }
    err = approval_record_find(request, store, is_taken, subject, &record, &officers);
    if (err == QH_OK) {
        approval_record_close(&record);
    } else if (err == QH_ENOTFOUND) { /* this request is a whole command */
        subject->message.kept_restore = request->message->kept_restore;
        subject->by_login = false;
        hash_subject(subject, request);
        err = QH_OK;
    }
    return err;
}

/* ---- proposing an approval ---- */

static void write_text(const struct request *request, const struct subject *subject,
                       const Quadhsm__Approval *approval, struct approval_text *text)
{
    approval_record_begin_text(request, approval, text);
    approval_text_add(text, "allows %s: %s\n", subject->by_login ? "in one login" : "once",
                      operation_find(subject->message.op_case)->name);
    if (subject->has_partition) {
        approval_use_add_partition(text, request->node, subject->partition);
    }
    if (subject->message.kept_restore == &subject->trash) {
        approval_text_add(text, "  items: all destroyed objects\n");
    }
    approval_text_fields(text, operation_message(&subject->message));
}

static QH_RESULT propose(struct request *request, const struct store *store,
                         const struct subject *subject, struct change_list *list,
                         const char **ret_detail)
{
    Quadhsm__Approval approval;
    struct approval_text text;
    uint8_t id[16];
    enum qh_err err;

    approval_record_init(request, id, &approval);
    approval.kind = subject->kind;
    approval.subject = wire_lend((struct bytes){subject->hash, sizeof subject->hash});
    write_text(request, subject, &approval, &text);
    err = approval_record_propose(request, store, &approval, &text, list, ret_detail);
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

    if (err == QH_OK && subject->by_login) {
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
    struct approval_record record;
    enum qh_err err = approval_record_find(request, store, is_meant, subject, &record, &officers);

    if (err == QH_ENOTFOUND) {
        change_list_clear(list);
        return propose(request, store, subject, list, ret_detail);
    }
    if (err != QH_OK) {
        return err;
    }
    if (approval_record_complete(directory, &officers)) {
        err = spend(request, store, subject, &record, &officers, list);
    } else {
        change_list_clear(list);
        err = approval_record_refuse(request, record.message, officers.count);
    }
    approval_record_close(&record);
    return err;
}

/* ---- the gate ---- */

QH_RESULT approval_gate(struct request *request, const struct store *store,
                        struct change_list *list, const char **ret_detail)
{
    Quadhsm__ApprovalKind kind;
    struct subject subject;
    enum qh_err err;

    if (request->response->error != QH_OK) {
        return QH_OK;
    }
    kind = approval_judge(request, store, list);
    if (kind == QUADHSM__APPROVAL_KIND__APPROVAL_NONE) {
        return approval_mark_check(request, ret_detail);
    }
    err = take_subject(request, kind, &subject, ret_detail);
    if (err == QH_OK && request->message->op_case == QUADHSM__REQUEST__OP_KEPT_RESTORE &&
        subject.has_partition) {
        err = widen_to_trash(request, store, &subject);
    }
    if (err == QH_OK) {
        err = pass(request, store, &subject, list, ret_detail);
    }
    return err;
}
