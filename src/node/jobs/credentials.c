/* Writes what this node has noticed of credentials into their users' records: the day of the last
 * use, a weak certificate, and a clash (hsm/directory_credential.h). Only a login shows the last
 * two, because a record may lack the certificate or its issuers. Thread: control. */
#include "node/jobs/jobs.h"

#include "hsm/directory_credential.h"
#include "node/control/reserve.h"
#include "wire/frame.h"

static bool has_unwritten(struct directory_credential_match match, void *data)
{
    (void)data;
    return match.credential->notes.unwritten;
}

/* The record has the credentials in the order of the directory. A new directory follows the change,
 * and keeps only those notes as unwritten that the record still lacks. */
static enum qh_err build(struct job *job, struct change_list *list)
{
    const struct directory_user *user =
        directory_credential_find(view_directory(job->node->view), 0, false, has_unwritten, NULL)
            .user;
    MESSAGE_SCOPED Qhrec__User *record = NULL;
    struct record_key key;
    enum qh_err err;

    if (user == NULL || reserve_defers_notes(job->node)) {
        return QH_ENOTFOUND;
    }
    key = record_key_user(user->id);
    err = control_load_record(job->control, &key, &qhrec__user__descriptor, &record);
    if (err != QH_OK) {
        return err;
    }
    for (size_t i = 0; i < record->n_credentials && i < user->credential_count; i++) {
        const struct directory_credential_notes *notes = &user->credentials[i].notes;

        record->credentials[i]->used_unix_s = notes->used_unix_s;
        record->credentials[i]->weak = notes->weak;
        record->credentials[i]->rival = notes->rival;
    }
    return change_update_record(list, job->control, &key, &record->base);
}

const struct job_type credentials_job = {.every_ms = 1000, .needs = JOB_UNLOCKED, .build = build};
