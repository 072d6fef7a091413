/* Reads the named users of the directory. */
#include <stdlib.h>
#include <string.h>

#include "hsm/directory_private.h"
#include "wire/key_rights.h"

/* A role of the cluster has no partition, and the others have one. */
static bool read_partition(const Qhrec__User *message, struct directory_user *user)
{
    if (hsm_role_is_of_cluster(user->role)) {
        return message->partition.len == 0;
    }
    return directory_copy_bytes(user->partition, PARTITION_ID_SIZE, message->partition);
}

bool directory_read_role(const Qhrec__RoleAuth *message, struct directory_role *ret_role)
{
    ret_role->epoch = message->epoch;
    ret_role->old_epoch = message->old_epoch;
    ret_role->old_until_unix_ms = message->old_until_unix_ms;
    ret_role->exposed = message->exposed;
    ret_role->old_exposed = message->old_exposed;
    return directory_copy_text(ret_role->verifier, sizeof ret_role->verifier, message->verifier) &&
           directory_copy_text(ret_role->old_verifier, sizeof ret_role->old_verifier,
                               message->old_verifier);
}

bool directory_read_user(const struct store_record *record, const Qhrec__User *message,
                         struct directory_user *ret_user)
{
    if (!directory_id_is_key(record->key, message->id) ||
        !directory_copy_bytes(ret_user->id, USER_ID_SIZE, message->id) ||
        !directory_copy_text(ret_user->name, sizeof ret_user->name, message->name) ||
        message->auth == NULL || message->auth->role == HSM_ROLE_NONE ||
        message->auth->role >= HSM_ROLES || message->public_key.len > PUBLIC_KEY_SIZE_MAX) {
        return false;
    }
    ret_user->role = (enum hsm_role)message->auth->role;
    ret_user->public_key_size = message->public_key.len;
    if (message->public_key.len > 0) {
        memcpy(ret_user->public_key, message->public_key.data, message->public_key.len);
    }
    ret_user->created_unix_s = message->created_unix_s;
    ret_user->generation = message->generation;
    return directory_read_role(message->auth, &ret_user->auth) && read_partition(message, ret_user);
}

/* A user whose rights cannot be read is left out, and so never counts as unlimited. */
QH_RESULT directory_read_access(const struct directory *directory, const Qhrec__User *message,
                                struct directory_user *user)
{
    const char *why = NULL;
    enum qh_err err = key_rights_read(message->rights, &user->rights, &why);

    if (err != QH_OK) {
        return err == QH_ENOMEM ? err : QH_ECORRUPT;
    }
    err = directory_read_credentials(directory, message, user);
    if (err != QH_OK) {
        free(user->rights);
    }
    return err;
}

bool directory_has_ended(const struct directory *directory, const struct directory_user *user)
{
    const struct directory_partition *partition;

    if (user->role != HSM_ROLE_CO && user->role != HSM_ROLE_CU) {
        return false;
    }
    partition = directory_partition(directory, user->partition);
    return partition != NULL && partition->generation != user->generation;
}

void directory_note_owner(struct directory *directory, const struct directory_user *user)
{
    for (unsigned i = 0; !hsm_role_is_of_cluster(user->role) && i < directory->partition_count;
         i++) {
        if (memcmp(directory->partitions[i].id, user->partition, PARTITION_ID_SIZE) == 0) {
            directory->partitions[i].claimable = false;
        }
    }
}

static int user_order(const void *id, const void *element)
{
    return memcmp(id, ((const struct directory_user *)element)->id, USER_ID_SIZE);
}

const struct directory_user *directory_user(const struct directory *directory,
                                            const uint8_t id[USER_ID_SIZE])
{
    return directory->user_count > 0 ? bsearch(id, directory->users, directory->user_count,
                                               sizeof *directory->users, user_order)
                                     : NULL;
}

bool directory_role_has_users(const struct directory *directory,
                              const uint8_t partition[PARTITION_ID_SIZE], enum hsm_role role)
{
    for (unsigned i = 0; i < directory->user_count; i++) {
        if (directory->users[i].role == role &&
            memcmp(directory->users[i].partition, partition, PARTITION_ID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

const struct directory_user *directory_user_by_name(const struct directory *directory,
                                                    enum hsm_role role,
                                                    const uint8_t partition[PARTITION_ID_SIZE],
                                                    const char *name)
{
    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];

        if (user->role == role && strcmp(user->name, name) == 0 &&
            (hsm_role_is_of_cluster(role) ||
             memcmp(user->partition, partition, PARTITION_ID_SIZE) == 0)) {
            return user;
        }
    }
    return NULL;
}
