/* Makes backups, records the last one, and changes their settings. */
#include "hsm/last_backup.h"
#include "node/admin/handlers.h"
#include "node/control/control.h"
#include "node/control/wait.h"
#include "node/recovery/backup.h"
#include "node/request/node.h"
#include "wire/frame.h"

/* ---- making a backup ---- */

static void read_page(struct request *request)
{
    request_run_on(request, REQUEST_CONTROL, backup_answer_page);
}

/* A backup contains everything that was committed when it began, unless the caller accepts this
 * node's local state. */
void handle_backup_read(struct request *request)
{
    const Quadhsm__BackupRead *read = request->message->backup_read;
    int readiness = atomic_load(&request->node->readiness);

    if (request->origin == REQUEST_FROM_CLIENT && !request->admin) {
        request_answer(request, QH_EPERM, "only for clients that are enrolled as administrators");
    } else if (readiness == QUADHSM__READINESS__READINESS_STARTING &&
               !(atomic_load(&request->node->serves_behind) && (read->page > 0 || read->local))) {
        request_answer(request, QH_EBUSY,
                       "the node is still reading its log: try again in a moment");
    } else if (read->page > 0 || read->local || readiness != QUADHSM__READINESS__READINESS_READY) {
        read_page(request);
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
    const struct view *view = request->node->view;
    struct record_key key = record_key_backup();
    struct store_record old;
    Qhrec__LastBackup last;

    if (!view_directory(view)->has_backup_key) {
        *ret_detail = "the cluster has no recovery secret, so it has made no backup";
        return QH_EREFUSED;
    }
    qhrec__last_backup__init(&last);
    last.made_unix_s = node_unix_ms(request->node) / 1000;
    last.revision = request->message->backup_done->revision;
    return change_put_record(list, view_keyring(view), &key,
                             store_get(store, record_key_bytes(&key), &old) ? &old : NULL,
                             &last.base);
}

void handle_backup_done(struct request *request)
{
    change_run(request, build_done);
}

/* ---- settings ---- */

static QH_RESULT change_key(const Quadhsm__BackupSettings *message, Qhrec__Settings *settings,
                            const char **ret_detail)
{
    struct bytes key = {message->key.data, message->key.len};
    struct bytes old = {settings->backup_key.data, settings->backup_key.len};

    if (old.size > 0 && !message->replace && bytes_compare(key, old) != 0) {
        *ret_detail = "the cluster has a recovery secret already. With --replace, new backups open "
                      "only with the new secret, and older ones still need the older secret";
        return QH_EEXIST;
    }
    wire_allocator.free(wire_allocator.allocator_data, settings->backup_key.data);
    settings->backup_key = wire_bytes(key);
    return settings->backup_key.len == key.size ? QH_OK : QH_ENOMEM;
}

static enum qh_err build_settings(struct request *request, const struct store *store,
                                  struct change_list *list, const char **ret_detail)
{
    const Quadhsm__BackupSettings *message = request->message->backup_settings;
    const struct keyring *keyring = view_keyring(request->node->view);
    bool keeps = message->keep_case == QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S;
    struct record_key key = record_key_settings();
    struct store_record record;
    ProtobufCMessage *loaded;
    Qhrec__Settings *settings;
    enum qh_err err;

    if (keeps && message->keep_s > 0 &&
        view_require(request->node->view, FEATURE_TRASH, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    err = record_load(keyring, store, &key, &qhrec__settings__descriptor, &loaded, &record);
    if (err != QH_OK) {
        return err;
    }
    settings = (Qhrec__Settings *)loaded;
    if (message->key.len > 0) {
        err = change_key(message, settings, ret_detail);
    }
    if (keeps) {
        settings->keep_s = message->keep_s;
    }
    if (err == QH_OK) {
        err = change_put_record(list, keyring, &key, &record, loaded);
    }
    wire_message_free(loaded);
    return err;
}

void handle_backup_settings(struct request *request)
{
    change_run(request, build_settings);
}
