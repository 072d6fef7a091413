/* Lists the logins of co and cu with their rights. */
#include "node/login/rights_list.h"

#include <sodium.h>
#include <string.h>

#include "node/login/credential_list.h"
#include "node/login/rights_keys.h"
#include "node/login/rights_patterns.h"
#include "node/request/descriptor.h"
#include "wire/frame.h"

QH_RESULT rights_list_find(const struct request *request, Quadhsm__Role role, const char *name,
                           const struct directory_user **ret_user, const char **ret_detail)
{
    const struct directory_user *user =
        directory_user_by_name(view_directory(request->node->view), (enum hsm_role)role,
                               request->message->partition.data, name);

    if (user == NULL) {
        *ret_detail = "the role has no such user: see quadhsm rights list";
        return QH_ENOTFOUND;
    }
    *ret_user = user;
    return QH_OK;
}

static void hash_text(crypto_hash_sha256_state *state, const char *text)
{
    (void)crypto_hash_sha256_update(state, (const uint8_t *)text, strlen(text) + 1);
}

const char *rights_list_revision(const struct directory_user *user, const struct key_rights *rights,
                                 char ret_text[RIGHTS_LIST_REVISION_ROOM])
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    char pattern[KEY_RIGHTS_PATTERN_ROOM];
    crypto_hash_sha256_state state;

    (void)crypto_hash_sha256_init(&state);
    (void)crypto_hash_sha256_update(&state, user->id, USER_ID_SIZE);
    if (rights != NULL) {
        hash_text(&state, rights->folder);
        for (unsigned i = 0; i < rights->count; i++) {
            (void)crypto_hash_sha256_update(&state, &rights->list[i].uses, 1);
            hash_text(&state, key_rights_pattern_text(&rights->list[i], pattern));
        }
    }
    (void)crypto_hash_sha256_final(&state, hash);
    return sodium_bin2hex(ret_text, RIGHTS_LIST_REVISION_ROOM, hash, RIGHTS_LIST_REVISION_ROOM / 2);
}

/* Append an entry without a name to @list. Returns NULL if memory runs out. */
static Quadhsm__RightsInfo *add_info(Quadhsm__RightsInfoList *list, enum hsm_role role)
{
    Quadhsm__RightsInfo *info = wire_message_new(&quadhsm__rights_info__descriptor);

    if (info != NULL) {
        list->users[list->n_users++] = info;
        info->role = (Quadhsm__Role)role;
    }
    return info;
}

static QH_RESULT add_user(Quadhsm__RightsInfoList *list, const struct directory_user *user,
                          const struct key_rights *rights)
{
    Quadhsm__RightsInfo *info = add_info(list, user->role);
    char revision[RIGHTS_LIST_REVISION_ROOM];

    if (info == NULL) {
        return QH_ENOMEM;
    }
    info->name = wire_string(user->name);
    info->revision = wire_string(rights_list_revision(user, rights, revision));
    if (info->name == NULL || info->revision == NULL) {
        return QH_ENOMEM;
    }
    return key_rights_write(rights, &info->rights);
}

QH_RESULT rights_list_answer(struct request *request, const struct directory_user *user,
                             const struct key_rights *rights)
{
    Quadhsm__RightsInfoList *list =
        request_result_list(request->response, QUADHSM__RESPONSE__RESULT_RIGHTS, 1);

    return list != NULL ? add_user(list, user, rights) : QH_ENOMEM;
}

/* ---- the operation ---- */

static QH_RESULT add_shared(Quadhsm__RightsInfoList *list,
                            const struct directory_partition *partition)
{
    for (enum hsm_role role = HSM_ROLE_CO; role <= HSM_ROLE_CU; role++) {
        if (partition->roles[role].verifier[0] != '\0' && add_info(list, role) == NULL) {
            return QH_ENOMEM;
        }
    }
    return QH_OK;
}

static QH_RESULT add_keys(struct request *request, const struct directory_partition *partition)
{
    struct rights_keys keys = {
        .view = request->node->view, .partition = partition, .all_versions = true};
    const char *detail = NULL;
    enum qh_err err = rights_keys_find(&keys, request->message->rights_list->key, &detail);

    if (err == QH_OK) {
        return rights_keys_describe(&keys, request->response->rights);
    }
    /* request_answer() keeps the detail only in a response without a result. */
    if (detail != NULL && request_reset_response(request) == QH_OK) {
        request_explain(request, detail);
    }
    return err;
}

static bool is_asked_for(const struct request *request, const struct directory_user *user)
{
    const char *name = request->message->rights_list->user;

    return (user->role == HSM_ROLE_CO || user->role == HSM_ROLE_CU) &&
           memcmp(user->partition, request->message->partition.data, PARTITION_ID_SIZE) == 0 &&
           (name[0] == '\0' || strcmp(name, user->name) == 0);
}

/* co gets only its own rights, and none with the shared PIN. */
static QH_RESULT fill_own(struct request *request)
{
    const struct directory_user *user =
        directory_user(view_directory(request->node->view), request->ticket.user);

    if (user != NULL) {
        return rights_list_answer(request, user, user->rights);
    }
    return request_result_list(request->response, QUADHSM__RESPONSE__RESULT_RIGHTS, 1) != NULL
               ? QH_OK
               : QH_ENOMEM;
}

static QH_RESULT fill_all(struct request *request)
{
    const Quadhsm__RightsList *ask = request->message->rights_list;
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_partition *partition =
        directory_partition(directory, request->message->partition.data);
    Quadhsm__RightsInfoList *list = request_result_list(
        request->response, QUADHSM__RESPONSE__RESULT_RIGHTS, directory->user_count + HSM_ROLES);
    struct user_range range;
    enum qh_err err = QH_OK;

    if (partition == NULL) {
        return QH_ENOTFOUND;
    }
    if (list == NULL || credential_list_page(directory, ask->from, &list->next, &range) != QH_OK) {
        return QH_ENOMEM;
    }
    if (range.is_first_page && ask->user[0] == '\0') {
        err = add_shared(list, partition);
    }
    for (unsigned i = range.first; err == QH_OK && i < range.end; i++) {
        if (is_asked_for(request, &directory->users[i])) {
            err = add_user(list, &directory->users[i], directory->users[i].rights);
        }
    }
    if (err == QH_OK && range.is_first_page && ask->key[0] != '\0') {
        err = add_keys(request, partition);
    }
    return err;
}

static QH_RESULT fill_doubts(struct request *request)
{
    const Quadhsm__RightsList *ask = request->message->rights_list;
    const struct view *view = request->node->view;
    const struct directory_partition *partition =
        directory_partition(view_directory(view), request->message->partition.data);
    Quadhsm__RightsInfoList *list =
        request_result_list(request->response, QUADHSM__RESPONSE__RESULT_RIGHTS, 1);
    enum qh_err err = list != NULL ? QH_OK : QH_ENOMEM;

    if (partition == NULL) {
        return QH_ENOTFOUND;
    }
    for (size_t i = 0; err == QH_OK && i < ask->n_patterns; i++) {
        err = rights_patterns_judge(view, partition, ask->patterns[i], list);
    }
    return err;
}

static QH_RESULT fill(struct request *request)
{
    if (request->message->rights_list->n_patterns > 0) {
        return fill_doubts(request);
    }
    return request->ticket.role == HSM_ROLE_CO ? fill_own(request) : fill_all(request);
}

static enum qh_err admit(struct request *request, const char **ret_detail)
{
    const bool has_key = request->message->rights_list->key[0] != '\0';

    if (request->message->rights_list->n_patterns > 0 && request->ticket.role != HSM_ROLE_PO) {
        *ret_detail = "only the partition officer grants rights: log in as po";
        return QH_EPERM;
    }
    if (has_key && request->ticket.role == HSM_ROLE_CO) {
        *ret_detail = "co does not see the rights of others: log in as po or as an auditor";
        return QH_EPERM;
    }
    if (has_key && request->ticket.role == HSM_ROLE_SO) {
        *ret_detail = "the security officer does not see the keys of a partition: log in as po or "
                      "as an auditor";
        return QH_EPERM;
    }
    return QH_OK;
}

const struct descriptor descriptor_rights_list = {
    .shape =
        SHAPE(FIELD(RightsList, user, LIMIT_USER_NAME), FIELD(RightsList, from, LIMIT_USER_FROM),
              FIELD(RightsList, key, LIMIT_RIGHTS_KEY),
              SHAPE_COUNT(RightsList, patterns,
                          AT_MOST(KEY_RIGHTS_MAX, QH_ELIMIT, "a user has at most %u rights")),
              SHAPE_EACH(RightsList, patterns, LIMIT_RIGHTS_KEY)),
    .admit = admit,
    .read = fill,
};
