/* Lists users. */
#include "node/login/user_list.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "hsm/succession.h"
#include "node/login/credential_list.h"
#include "node/request/descriptor.h"
#include "wire/frame.h"

/* Append an entry without a name to @list. Returns NULL if memory runs out. */
static Quadhsm__UserInfo *add_info(Quadhsm__UserInfoList *list, enum hsm_role role,
                                   const struct directory_partition *partition)
{
    Quadhsm__UserInfo *info = wire_message_new(&quadhsm__user_info__descriptor);

    if (info == NULL) {
        return NULL;
    }
    list->users[list->n_users++] = info;
    info->role = (Quadhsm__Role)role;
    if (partition != NULL) {
        info->partition = wire_string(partition->name);
    }
    return info->partition != NULL ? info : NULL;
}

static QH_RESULT set_name(Quadhsm__UserInfo *info, const char *name, struct bytes key)
{
    info->name = wire_string(name);
    if (key.size > 0) {
        info->public_key = wire_bytes(key);
    }
    return info->name != NULL && info->public_key.len == key.size ? QH_OK : QH_ENOMEM;
}

QH_RESULT user_list_answer_set(struct request *request, const struct directory_user *before,
                               bool with_password)
{
    const struct directory *directory = view_directory(request->node->view);
    const Quadhsm__UserSet *message = request->message->user_set;
    const ProtobufCBinaryData *id = &request->message->partition;
    struct bytes key = {message->public_key.data, message->public_key.len};
    Quadhsm__UserInfoList *list =
        request_result_list(request->response, QUADHSM__RESPONSE__RESULT_USERS, 1);
    Quadhsm__UserInfo *info =
        list == NULL ? NULL
                     : add_info(list, (enum hsm_role)message->role,
                                id->len > 0 ? directory_partition(directory, id->data) : NULL);

    if (info == NULL) {
        return QH_ENOMEM;
    }
    if (key.size == 0 && before != NULL) {
        key = (struct bytes){before->public_key, before->public_key_size};
    }
    info->has_password = with_password || (before != NULL && before->auth.verifier[0] != '\0');
    info->limited = before != NULL ? before->rights != NULL : message->rights != NULL;
    info->created_unix_s =
        before != NULL ? before->created_unix_s : node_unix_ms(request->node) / 1000;
    return set_name(info, message->name, key);
}

QH_RESULT user_list_answer_shared(struct request *request, enum hsm_role role, bool has_password)
{
    Quadhsm__UserInfoList *list =
        request_result_list(request->response, QUADHSM__RESPONSE__RESULT_USERS, 1);
    Quadhsm__UserInfo *info = list != NULL ? add_info(list, role, NULL) : NULL;

    if (info == NULL) {
        return QH_ENOMEM;
    }
    info->has_password = has_password;
    return QH_OK;
}

/* ---- the users that the caller manages or works with ---- */

unsigned user_list_locked_clients(const struct directory *directory,
                                  const struct directory_logins *logins, uint32_t tries)
{
    unsigned count = 0;

    for (unsigned i = 0; i < logins->client_count; i++) {
        count += logins->clients[i].failed >= tries &&
                 directory_credential_client(directory, logins->clients[i].client) != NULL;
    }
    return count;
}

bool user_list_is_locked(const struct directory *directory,
                         const struct directory_partition *partition, enum hsm_role role,
                         const struct directory_logins *logins)
{
    struct logins_rule rule = {role, partition != NULL ? partition->tries : LOGINS_TRIES,
                               partition != NULL ? partition->tries_total : LOGINS_TRIES_TOTAL};

    return logins_locked(logins, &rule, clock_monotonic_ms()) ||
           user_list_locked_clients(directory, logins, rule.tries) > 0;
}

/* List the password that all holders of the role share, if there is one. */
static QH_RESULT add_shared(const struct directory *directory, Quadhsm__UserInfoList *list,
                            enum hsm_role role, const struct directory_partition *partition,
                            const struct directory_role *shared)
{
    Quadhsm__UserInfo *info;

    if (shared->verifier[0] == '\0') {
        return QH_OK;
    }
    info = add_info(list, role, partition);
    if (info == NULL) {
        return QH_ENOMEM;
    }
    info->has_password = true;
    info->locked = user_list_is_locked(directory, partition, role, &shared->logins);
    return QH_OK;
}

static QH_RESULT add_awaited(const struct directory *directory, const struct directory_user *user,
                             Quadhsm__UserInfo *info)
{
    for (unsigned i = 0; i < directory->succession_count; i++) {
        const char *name = directory->successions[i].revoked.name;

        if (succession_user_waits(directory, user, name) &&
            succession_last(directory, name) == &directory->successions[i] &&
            !request_append_text(&info->awaited_gateways, &info->n_awaited_gateways, name)) {
            return QH_ENOMEM;
        }
    }
    return QH_OK;
}

static QH_RESULT add_named(const struct directory *directory, Quadhsm__UserInfoList *list,
                           const struct directory_user *user,
                           const struct directory_partition *partition)
{
    Quadhsm__UserInfo *info = add_info(list, user->role, partition);

    if (info == NULL) {
        return QH_ENOMEM;
    }
    info->has_password = user->auth.verifier[0] != '\0';
    info->locked = user_list_is_locked(directory, partition, user->role, &user->auth.logins);
    info->created_unix_s = user->created_unix_s;
    info->credential_count = user->credential_count;
    info->limited = user->rights != NULL;
    if (credential_list_gateways(directory, user, &info->gateways, &info->n_gateways) != QH_OK ||
        add_awaited(directory, user, info) != QH_OK) {
        return QH_ENOMEM;
    }
    return set_name(info, user->name, (struct bytes){user->public_key, user->public_key_size});
}

static int by_name(const void *one, const void *other)
{
    const Quadhsm__UserInfo *const *users[] = {one, other};

    return strcmp((*users[0])->name, (*users[1])->name);
}

/* List the shared password first, then the users by name. @partition is NULL for a cluster role. */
static QH_RESULT add_role(const struct directory *directory, struct user_range range,
                          enum hsm_role role, const struct directory_partition *partition,
                          Quadhsm__UserInfoList *list)
{
    static const struct directory_role nobody;
    const struct directory_role *shared = partition != NULL     ? &partition->roles[role]
                                          : role == HSM_ROLE_SO ? &directory->so
                                                                : &nobody;
    enum qh_err err =
        range.is_first_page ? add_shared(directory, list, role, partition, shared) : QH_OK;
    size_t first = list->n_users;

    for (unsigned i = range.first; err == QH_OK && i < range.end; i++) {
        const struct directory_user *user = &directory->users[i];

        if (user->role == role &&
            (partition == NULL || memcmp(user->partition, partition->id, PARTITION_ID_SIZE) == 0)) {
            err = add_named(directory, list, user, partition);
        }
    }
    if (err == QH_OK) {
        qsort(list->users + first, list->n_users - first, sizeof(Quadhsm__UserInfo *), by_name);
    }
    return err;
}

/* List the roles of the cluster, and the officers of the partitions that the client may see. */
static QH_RESULT add_cluster(const struct request *request, struct user_range range,
                             Quadhsm__UserInfoList *list)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_client *client = directory_client(directory, request->fingerprint);
    enum qh_err err = add_role(directory, range, HSM_ROLE_SO, NULL, list);

    if (err == QH_OK) {
        err = add_role(directory, range, HSM_ROLE_AUDITOR, NULL, list);
    }
    if (err == QH_OK) {
        err = add_role(directory, range, HSM_ROLE_MONITOR, NULL, list);
    }
    for (unsigned i = 0; err == QH_OK && client != NULL && i < directory->partition_count; i++) {
        if (directory_client_may(client, directory->partitions[i].id)) {
            err = add_role(directory, range, HSM_ROLE_PO, &directory->partitions[i], list);
        }
    }
    return err;
}

static QH_RESULT fill(struct request *request)
{
    const struct directory *directory = view_directory(request->node->view);
    const ProtobufCBinaryData *id = &request->message->partition;
    const struct directory_partition *partition =
        id->len > 0 ? directory_partition(directory, id->data) : NULL;
    Quadhsm__UserInfoList *list =
        request_result_list(request->response, QUADHSM__RESPONSE__RESULT_USERS,
                            directory->user_count + HSM_ROLES * (directory->partition_count + 1u));
    struct user_range range;
    enum qh_err err = QH_OK;

    if (list == NULL || credential_list_page(directory, request->message->user_list->from,
                                             &list->next, &range) != QH_OK) {
        return QH_ENOMEM;
    }
    list->monitor_off = directory->monitor_off;
    if (id->len == 0) {
        return add_cluster(request, range, list);
    }
    for (enum hsm_role role = HSM_ROLE_PO; partition != NULL && err == QH_OK && role <= HSM_ROLE_CU;
         role++) {
        err = add_role(directory, range, role, partition, list);
    }
    return err;
}

const struct descriptor descriptor_user_list = {
    .shape = SHAPE(FIELD(UserList, from, LIMIT_USER_FROM)),
    .read = fill,
};
