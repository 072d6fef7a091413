/* Lets returning credentials yield to present ones. See credential_return.h. */
#include "node/login/credential_return.h"

#include <string.h>

#include "hsm/directory_credential.h"
#include "node/request/node.h"
#include "wire/frame.h"

#define RETURN_USERS_MAX 48u
#define RETURN_SIZE_MAX 65536u /* bytes of their records; the last one may exceed it */

static bool is_of_certificates(unsigned kind)
{
    return kind == DIRECTORY_CREDENTIAL_KIND(CERTIFICATE) ||
           kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY);
}

static bool is_younger_copy(struct directory_credential_match match, void *data)
{
    const Qhrec__Credential *back = data;
    const struct directory_credential *other = match.credential;

    return other->kind == back->kind && other->created_unix_ms >= back->created_unix_ms &&
           back->hash.len == FINGERPRINT_SIZE &&
           memcmp(back->hash.data, other->hash, FINGERPRINT_SIZE) == 0 &&
           strcmp(back->jwt_subject, other->jwt.subject) == 0 &&
           (back->common_name[0] == '\0' || strcmp(back->common_name, other->common_name) == 0);
}

/* Find a credential that would lose against the returning one. Unknown issuers can link any two
 * with the same common name, and the record of a single certificate can lack that name. */
static bool would_lose(struct directory_credential_match match, void *data)
{
    const Qhrec__Credential *back = data;
    const struct directory_credential *other = match.credential;
    bool single = back->kind == DIRECTORY_CREDENTIAL_KIND(CERTIFICATE);
    const char *name = single ? back->subject : back->common_name;

    if (back->kind == DIRECTORY_CREDENTIAL_KIND(JWT)) {
        return other->created_unix_ms >= back->created_unix_ms &&
               strcmp(back->jwt_subject, other->jwt.subject) == 0 &&
               strcmp(back->jwt_issuer, other->jwt.issuer) == 0 && other->kind == back->kind;
    }
    if (!is_of_certificates(other->kind) || other->created_unix_ms < back->created_unix_ms) {
        return false;
    }
    if (single && other->kind == back->kind) {
        return is_younger_copy(match, data);
    }
    return name[0] == '\0' || other->common_name[0] == '\0' ||
           strcmp(name, other->common_name) == 0;
}

bool credential_return_user(const struct request *request, Qhrec__User *user, bool undeleted)
{
    const struct directory *directory = view_directory(request->node->view);
    uint64_t now_unix_ms = node_unix_ms(request->node);
    bool changed = false;

    for (size_t i = 0; i < user->n_credentials; i++) {
        Qhrec__Credential *back = user->credentials[i];
        struct directory_credential_match other;

        while ((is_of_certificates(back->kind) || back->kind == DIRECTORY_CREDENTIAL_KIND(JWT)) &&
               (other = directory_credential_find(directory, now_unix_ms, !undeleted,
                                                  undeleted ? is_younger_copy : would_lose, back))
                       .user != NULL) {
            uint64_t after_ms = other.credential->created_unix_ms + 1; /* Renewals add to it. */

            back->created_unix_ms = after_ms > now_unix_ms ? after_ms : now_unix_ms;
            changed = true;
        }
    }
    return changed;
}

QH_RESULT credential_return_partition(const struct request *request, const struct store *store,
                                      const uint8_t partition[PARTITION_ID_SIZE],
                                      struct change_list *list)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct keyring *keyring = view_keyring(request->node->view);
    enum qh_err err = QH_OK;
    size_t count = 0, size = 0;

    for (unsigned i = 0; err == QH_OK && i < directory->user_count && count < RETURN_USERS_MAX &&
                         size < RETURN_SIZE_MAX;
         i++) {
        const struct directory_user *user = &directory->users[i];
        struct record_key key = record_key_user(user->id);
        MESSAGE_SCOPED ProtobufCMessage *message = NULL;
        struct store_record record;

        if (user->credential_count == 0 ||
            memcmp(user->partition, partition, PARTITION_ID_SIZE) != 0) {
            continue;
        }
        err = record_load(keyring, store, &key, &qhrec__user__descriptor, &message, &record);
        if (err == QH_OK && credential_return_user(request, (Qhrec__User *)message, true)) {
            err = change_put_record(list, keyring, &key, &record, message);
            count++;
            size += record.value.size;
        }
    }
    return err;
}
