/* Writes the successors of revoked gateways into the records of their users (hsm/succession.h).
 * This changes no rights, because the directory already shows them. Thread: control. */
#include "node/jobs/jobs.h"

#include <string.h>

#include "hsm/directory_credential.h"
#include "wire/frame.h"

#define BATCH_USERS_MAX (STORE_WRITES_MAX / 2u)
#define BATCH_SIZE STORE_VALUE_SIZE_MAX /* The last record of a batch may exceed it. */

static void overwrite(ProtobufCBinaryData old, const uint8_t id[CLIENT_ID_SIZE])
{
    if (old.len == CLIENT_ID_SIZE) {
        memcpy(old.data, id, CLIENT_ID_SIZE);
    }
}

/* The record has the gateways and the credentials in the order of the directory. */
static QH_RESULT put_user(const struct job *job, const struct directory_user *user,
                          struct change_list *list, size_t *size)
{
    struct record_key key = record_key_user(user->id);
    const struct view *view = job->node->view;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    const Qhrec__User *record;
    struct store_record old;
    enum qh_err err = record_load(view_keyring(view), control_store(job->control), &key,
                                  &qhrec__user__descriptor, &message, &old);

    if (err != QH_OK) {
        return err;
    }
    if (old.mod_revision > view_directory(view)->revision) {
        return QH_ESTALE;
    }
    record = (const Qhrec__User *)message;
    for (size_t i = 0; i < record->n_gateways && i < user->gateway_count; i++) {
        overwrite(record->gateways[i], user->gateways[i]);
    }
    for (size_t i = 0; i < record->n_credentials && i < user->credential_count; i++) {
        overwrite(record->credentials[i]->client, user->credentials[i].client);
    }
    *size += old.value.size;
    return change_put_record(list, view_keyring(view), &key, &old, message);
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    const struct directory *directory = view_directory(job->node->view);
    unsigned count = 0;
    size_t size = 0;

    if (control_is_alone(job->node)) {
        return QH_ENOTFOUND;
    }
    for (unsigned i = 0; i < directory->user_count && count < BATCH_USERS_MAX && size < BATCH_SIZE;
         i++) {
        if (directory->users[i].reassigned) {
            enum qh_err err = put_user(job, &directory->users[i], list, &size);

            if (err != QH_OK) {
                return err;
            }
            count++;
        }
    }
    return count > 0 ? QH_OK : QH_ENOTFOUND;
}

/* Each node runs it, because the leader may have an older build. */
const struct job_type successors_job = {.every_ms = 1000, .needs = JOB_UNLOCKED, .build = build};
