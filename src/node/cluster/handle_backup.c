/* Makes backups, records the last one, and changes their settings. */
#include "crypto/recovery/recovery.h"
#include "hsm/reseal/custody.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/control/control.h"
#include "node/control/wait.h"
#include "node/recovery/backup.h"
#include "wire/frame.h"
#include "wire/detail.h"

#define KEEP_S_MAX 31536000u /* a year */

/* ---- making a backup ---- */

static void read_page(struct request *request)
{
    request_run_on(request, REQUEST_CONTROL, backup_answer_page);
}

/* A backup contains everything that was committed when it began, unless the caller accepts this
 * node's local state. */
static void handle_backup_read(struct request *request)
{
    const Quadhsm__BackupRead *read = request->message->backup_read;
    int readiness = atomic_load(&request->node->readiness);

    if (request->origin == REQUEST_FROM_CLIENT && !request->admin) {
        request_answer(request, QH_EPERM,
                       detail_mark(DETAIL_REASON_CLIENT,
                                   "only for clients that are enrolled as administrators"));
    } else if (readiness == QUADHSM__READINESS__READINESS_STARTING &&
               !(atomic_load(&request->node->serves_behind) && (read->page > 0 || read->local))) {
        request_answer(request, QH_EBUSY,
                       "the node is still reading its log: try again in a moment");
    } else if (read->page > 0 || read->local ||
               readiness == QUADHSM__READINESS__READINESS_UNINITIALIZED ||
               readiness == QUADHSM__READINESS__READINESS_LOCKED) {
        read_page(request);
    } else if (readiness == QUADHSM__READINESS__READINESS_STALE) {
        request_answer(request, QH_ENOQUORUM, "the cluster was recovered without this node");
    } else if (control_is_alone(request->node)) {
        request_answer(request, QH_ENOQUORUM, "no majority of the voters answers");
    } else {
        control_wait(request, 0, true, read_page);
    }
}

/* ---- the last backup ---- */

static enum qh_err build_done(struct request *request, const struct store *store,
                              struct change_list *list, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    struct record_key key = record_key_backup();
    /* The recovery secret may have been replaced while the file was written. */
    const uint8_t *sealed_to =
        backup_key_at(request->node->control, request->message->backup_done->revision);
    Qhrec__LastBackup last = QHREC__LAST_BACKUP__INIT;
    MESSAGE_SCOPED Qhrec__LastBackup *old = NULL;

    (void)store;
    if (!directory->has_backup_key) {
        *ret_detail = "the cluster has no recovery secret, so it has made no backup";
        return QH_EREFUSED;
    }
    last.made_unix_s = node_unix_ms(request->node) / 1000;
    last.backup_key = wire_lend((struct bytes){
        sealed_to != NULL ? sealed_to : directory->backup_key, RECOVERY_PUBLIC_SIZE});
    last.revision = request->message->backup_done->revision;
    last.first_unix_s = last.made_unix_s;
    if (control_load_record(request->node->control, &key, last.base.descriptor, &old) == QH_OK &&
        bytes_compare(wire_span(old->backup_key), wire_span(last.backup_key)) == 0 &&
        old->first_unix_s != 0 && old->first_unix_s < last.made_unix_s) {
        last.first_unix_s = old->first_unix_s;
    }
    return change_update_record(list, request->node->control, &key, &last.base);
}

/* ---- settings ---- */

static QH_RESULT change_key(const struct request *request, Qhrec__Settings *settings,
                            const char **ret_detail)
{
    const Quadhsm__BackupSettings *message = request->message->backup_settings;
    struct bytes key = wire_span(message->key), old = wire_span(settings->backup_key);

    if (old.size > 0 && !message->replace && bytes_compare(key, old) != 0) {
        *ret_detail = "the cluster has a recovery secret already. With --replace, new backups open "
                      "only with the new secret, and older ones still need the older secret";
        return QH_EEXIST;
    }
    if (bytes_compare(key, old) != 0) {
        settings->recovery_custody = custody_of_new(view_directory(request->node->view),
                                                    settings->recovery_custody, message->pending);
    }
    wire_allocator.free(wire_allocator.allocator_data, settings->backup_key.data);
    settings->backup_key = wire_bytes(key);
    return settings->backup_key.len == key.size ? QH_OK : QH_ENOMEM;
}

static enum qh_err change_settings(struct request *request, Qhrec__Settings *settings,
                                   const char **ret_detail)
{
    const Quadhsm__BackupSettings *message = request->message->backup_settings;
    bool keeps = message->keep_case == QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S;

    if (keeps && message->keep_s > 0 &&
        view_require(request->node->view, FEATURE_TRASH, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    if (keeps) {
        settings->keep_s = message->keep_s;
    }
    return message->key.len > 0 ? change_key(request, settings, ret_detail) : QH_OK;
}

/* ---- secrets that are handed out ---- */

static bool is_id_of(ProtobufCBinaryData id, ProtobufCBinaryData public)
{
    uint8_t own[RECOVERY_ID_SIZE];

    if (public.len != RECOVERY_PUBLIC_SIZE) {
        return false;
    }
    recovery_id(public.data, own);
    return bytes_compare(wire_span(id), (struct bytes){own, sizeof own}) == 0;
}

/* The ids keep a caller from confirming a secret that somebody else has made meanwhile. A change of
 * the shares also writes the settings, so it cannot overtake this one. */
static enum qh_err hand_out(struct request *request, Qhrec__Settings *settings,
                            const char **ret_detail)
{
    const Quadhsm__SecretsHandedOut *message = request->message->secrets_handed_out;
    struct record_key key = record_key_unlock();
    MESSAGE_SCOPED Quadhsm__UnlockShares *shares = NULL;
    enum qh_err err = control_load_record(request->node->control, &key,
                                          &quadhsm__unlock_shares__descriptor, &shares);

    if (err != QH_OK && err != QH_ENOTFOUND) {
        return err;
    }
    for (size_t i = 0; i < message->n_ids; i++) {
        if (is_id_of(message->ids[i], settings->backup_key)) {
            settings->recovery_custody = CUSTODY(HANDED_OUT);
        } else if (shares != NULL && is_id_of(message->ids[i], shares->share_key)) {
            settings->shares_custody = CUSTODY(HANDED_OUT);
        } else {
            *ret_detail = "this is neither the cluster's present recovery secret nor its present "
                          "set of shares: ask who has replaced it, or make a new one";
            return QH_ECONFLICT;
        }
    }
    return QH_OK;
}

static void sentence_handed_out(struct draft *draft)
{
    const Quadhsm__SecretsHandedOut *message = draft->message->secrets_handed_out;

    for (size_t i = 0; i < message->n_ids; i++) {
        char id[RECOVERY_ID_ROOM];

        recovery_id_text(message->ids[i].data, id);
        phrase_clause(draft);
        SAY(draft, "confirm that the secret %s is handed out", id);
    }
}

const struct descriptor descriptor_secrets_handed_out = {
    .shape = SHAPE(
        SHAPE_COUNT(SecretsHandedOut, ids, BETWEEN(1, 2, QH_EINVAL, "name one or two secrets")),
        SHAPE_EACH(SecretsHandedOut, ids, EXACTLY(RECOVERY_ID_SIZE, "a secret's id has %u bytes"))),
    .setting = hand_out,
    .sentence = {sentence_handed_out, .fields = "ids"},
};

/* ---- the descriptors ---- */

static void say_keep(struct draft *draft, uint32_t keep_s)
{
    if (keep_s > 0) {
        approval_text_duration(draft->text, keep_s);
    } else {
        SAY(draft, "no time at all");
    }
}

static void sentence_backup_settings(struct draft *draft)
{
    const Quadhsm__BackupSettings *settings = draft->message->backup_settings;

    if (settings->key.len > 0) {
        phrase_clause(draft);
        SAY(draft, "change the recovery secret, which opens all keys in new backups, from ");
        if (draft->directory->has_backup_key) {
            phrase_key_id(draft, draft->directory->backup_key);
        } else {
            SAY(draft, "none");
        }
        SAY(draft, " to ");
        phrase_key_id(draft, settings->key.data);
        SAY(draft, "%s", settings->pending ? ", which is not handed out yet" : "");
    }
    if (settings->keep_case == QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S) {
        phrase_clause(draft);
        SAY(draft, "change how long deleted keys and partitions are kept from ");
        say_keep(draft, draft->directory->keep_s);
        SAY(draft, " to ");
        say_keep(draft, settings->keep_s);
    }
    phrase_end_clauses(draft);
}

static struct judgment judge_backup_settings(const struct trial *trial)
{
    const Quadhsm__BackupSettings *settings = trial->message->backup_settings;
    bool shortens = settings->keep_case == QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S &&
                    settings->keep_s < trial->directory->keep_s;

    if (settings->key.len > 0) {
        return trial->worst;
    }
    return shortens ? judge_loses : judge_harmless;
}

static bool names_setting(const void *message)
{
    const Quadhsm__BackupSettings *settings = message;

    return settings->key.len > 0 || settings->keep_case == QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S;
}

const struct descriptor descriptor_backup_read = {
    .shape = SHAPE(FIELD(BackupRead, backup, EXACTLY(16, "a backup's id has %u bytes"))),
    .handle = handle_backup_read,
};

const struct descriptor descriptor_backup_done = {.build = build_done};

const struct descriptor descriptor_backup_settings = {
    .shape = SHAPE(
        FIELD(BackupSettings, key,
              EMPTY_OR(RECOVERY_PUBLIC_SIZE, "the public half of a recovery secret has %u bytes")),
        FIELD(BackupSettings, keep_s,
              AT_MOST(KEEP_S_MAX, QH_ELIMIT,
                      "what is deleted can be kept for at most a year (%u seconds)")),
        SHAPE_RULE(names_setting, "the request names nothing to change")),
    .setting = change_settings,
    .judge = judge_backup_settings,
    .sentence = {sentence_backup_settings, .fields = "key replace keep_s pending"},
};
