/* Changes which partitions and roles a client may use. */
#include <string.h>

#include "base/explain.h"
#include "base/role.h"
#include "hsm/formats.h"
#include "node/access/access.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/login/role_record.h"
#include "wire/frame.h"

#define NO_ROLE (1u << HSM_ROLE_NONE)

const uint8_t access_nowhere[PARTITION_ID_SIZE];

/* ---- a client's access, as a list ---- */

/* The part of a client's record that this file changes. */
struct access {
    bool everywhere; /* all partitions, including future ones, with everywhere_roles */
    unsigned everywhere_roles;
    unsigned count;
    uint8_t partitions[PARTITIONS_MAX][PARTITION_ID_SIZE];
    unsigned roles[PARTITIONS_MAX];
};

static void access_add(struct access *access, const uint8_t *partition, unsigned roles)
{
    memcpy(access->partitions[access->count], partition, PARTITION_ID_SIZE);
    access->roles[access->count++] = roles;
}

/* Deleted partitions are left out. */
static void access_read(const struct directory *directory, const struct directory_client *client,
                        struct access *ret_access)
{
    *ret_access = (struct access){.everywhere = client->partition_count == 0,
                                  .everywhere_roles = client->roles[0]};
    for (unsigned i = 0; i < client->partition_count; i++) {
        if (directory_partition(directory, client->partitions[i]) != NULL) {
            access_add(ret_access, client->partitions[i], client->roles[i]);
        }
    }
}

/* Replace access to every partition by an explicit list of the existing partitions. */
static void access_spell_out(const struct directory *directory, struct access *access)
{
    for (unsigned i = 0; access->everywhere && i < directory->partition_count; i++) {
        access_add(access, directory->partitions[i].id, access->everywhere_roles);
    }
    access->everywhere = false;
}

/* Errors: QH_ELIMIT. */
static QH_RESULT access_set(struct access *access, const uint8_t *partition, unsigned roles,
                            const char **ret_detail)
{
    unsigned index = 0;

    while (index < access->count &&
           memcmp(access->partitions[index], partition, PARTITION_ID_SIZE) != 0) {
        index++;
    }
    if (index < access->count && roles == 0) {
        for (access->count--; index < access->count; index++) {
            memcpy(access->partitions[index], access->partitions[index + 1], PARTITION_ID_SIZE);
            access->roles[index] = access->roles[index + 1];
        }
    } else if (index < access->count) {
        access->roles[index] = roles;
    } else if (access->count == PARTITIONS_MAX) {
        return explain_limit(ret_detail,
                             "a client has at most %u partitions: deny it another one first",
                             PARTITIONS_MAX);
    } else if (roles != 0) {
        access_add(access, partition, roles);
    }
    return QH_OK;
}

static bool access_is_limited(const struct access *access)
{
    bool limited = access->everywhere && access->everywhere_roles != DIRECTORY_ROLES;

    for (unsigned i = 0; i < access->count; i++) {
        limited = limited || access->roles[i] != DIRECTORY_ROLES;
    }
    return limited;
}

/* ---- the answer ---- */

/* Report a client without partitions as "(none)". An empty list would mean every partition, also to
 * commands that do not know roles. */
static QH_RESULT tell(const struct directory *directory, const struct access *access,
                      Quadhsm__ClientInfo *info)
{
    bool told = true;

    info->roles = wire_zalloc((access->count + 1) * sizeof(uint32_t));
    if (info->roles == NULL) {
        return QH_ENOMEM;
    }
    for (unsigned i = 0; told && i < access->count; i++) {
        info->roles[info->n_roles++] = access->roles[i];
        told = request_append_text(&info->partitions, &info->n_partitions,
                                   directory_partition(directory, access->partitions[i])->name);
    }
    if (access->everywhere) {
        info->roles[info->n_roles++] = access->everywhere_roles;
    } else if (access->count == 0) {
        info->roles[info->n_roles++] = NO_ROLE;
        told = request_append_text(&info->partitions, &info->n_partitions, "(none)");
    }
    return told ? QH_OK : QH_ENOMEM;
}

static QH_RESULT describe(const struct directory *directory, const struct directory_client *client,
                          const struct access *access, Quadhsm__ClientInfo *info)
{
    info->name = wire_string(client->name);
    info->client = wire_bytes((struct bytes){client->id, CLIENT_ID_SIZE});
    info->fingerprint = wire_bytes((struct bytes){client->fingerprint, FINGERPRINT_SIZE});
    info->admin = client->admin;
    info->monitor = client->monitor;
    info->gateway = client->gateway;
    info->enrolled_unix_s = client->enrolled_unix_s;
    return info->name != NULL && info->client.data != NULL && info->fingerprint.data != NULL
               ? tell(directory, access, info)
               : QH_ENOMEM;
}

static QH_RESULT add_info(const struct directory *directory, const struct directory_client *client,
                          const struct access *access, Quadhsm__ClientInfoList *list)
{
    Quadhsm__ClientInfo *info = wire_message_new(&quadhsm__client_info__descriptor);

    if (info == NULL) {
        return QH_ENOMEM;
    }
    list->clients[list->n_clients++] = info;
    return describe(directory, client, access, info);
}

QH_RESULT access_describe(const struct directory *directory, const struct directory_client *client,
                          Quadhsm__ClientInfo *info)
{
    struct access access;

    access_read(directory, client, &access);
    return describe(directory, client, &access, info);
}

QH_RESULT access_add_client(const struct directory *directory,
                            const struct directory_client *client, Quadhsm__ClientInfoList *list)
{
    struct access access;

    access_read(directory, client, &access);
    return add_info(directory, client, &access, list);
}

/* ---- checks ---- */

struct plan {
    const struct directory_client *client;
    struct access before, after;
    bool changes;
};

/* Can another administrator be the officer of @partition? Such an administrator must remain,
 * because only it can set the officer's PIN. A NULL @partition stands for future partitions. */
static bool other_admin(const struct directory *directory, const struct directory_client *client,
                        const uint8_t *partition)
{
    for (unsigned i = 0; i < directory->client_count; i++) {
        const struct directory_client *other = &directory->clients[i];
        unsigned roles = other->partition_count == 0 ? other->roles[0]
                         : partition != NULL         ? directory_client_roles(other, partition)
                                                     : 0;

        if (other != client && other->admin && (roles & (1u << HSM_ROLE_PO)) != 0) {
            return true;
        }
    }
    return false;
}

static QH_RESULT check_officer(const struct directory *directory, const struct plan *plan,
                               const uint8_t *partition, unsigned lost_roles,
                               const char **ret_detail)
{
    const unsigned officer = 1u << HSM_ROLE_PO;

    if (!plan->client->admin) {
        return QH_OK;
    }
    if ((lost_roles & officer) != 0 && !other_admin(directory, plan->client, partition)) {
        *ret_detail = "it is the last administrator that can be the officer of the partition, and "
                      "nobody else could "
                      "set PINs there: grant the partition to another administrator first";
        return QH_EREFUSED;
    }
    if (plan->before.everywhere && !plan->after.everywhere &&
        (plan->before.everywhere_roles & officer) != 0 &&
        !other_admin(directory, plan->client, NULL)) {
        *ret_detail =
            "it is the last administrator that may use every partition, also those that are made "
            "later: enroll another one first, with quadhsm client enroll NAME --admin --out DIR";
        return QH_EREFUSED;
    }
    return QH_OK;
}

/* ---- the change ---- */

static unsigned new_roles(const Quadhsm__ClientAccess *message, unsigned old)
{
    unsigned named = message->roles != 0 ? message->roles : DIRECTORY_ROLES;

    if (message->change == QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_DENY) {
        return old & ~named;
    }
    return old == DIRECTORY_ROLES ? named : old | named;
}

static QH_RESULT answer(struct request *request, const struct plan *plan)
{
    const struct directory *directory = view_directory(request->node->view);
    Quadhsm__ClientInfoList *list =
        request_result_list(request->response, QUADHSM__RESPONSE__RESULT_CLIENTS, 2);
    enum qh_err err =
        list != NULL ? add_info(directory, plan->client, &plan->before, list) : QH_ENOMEM;

    return err == QH_OK ? add_info(directory, plan->client, &plan->after, list) : err;
}

static QH_RESULT make_plan(const struct directory *directory, const Quadhsm__ClientAccess *message,
                           struct plan *plan, const char **ret_detail)
{
    const struct directory_partition *partition =
        directory_partition_by_name(directory, message->partition);
    unsigned old, roles;
    enum qh_err err;

    plan->client = directory_client_by_name(directory, message->name);
    if (plan->client == NULL) {
        *ret_detail = "there is no client of this name: see quadhsm client list";
        return QH_ENOTFOUND;
    }
    if (plan->client->monitor) {
        *ret_detail = "this client only monitors the cluster: enroll another one for partitions";
        return QH_EREFUSED;
    }
    if (partition == NULL) {
        *ret_detail = "there is no partition of this name: see quadhsm partition list";
        return QH_ENOTFOUND;
    }
    access_read(directory, plan->client, &plan->before);
    plan->after = plan->before;
    old = directory_client_roles(plan->client, partition->id);
    roles = new_roles(message, old);
    plan->changes = roles != old;
    if (!plan->changes) {
        return QH_OK;
    }
    access_spell_out(directory, &plan->after);
    err = access_set(&plan->after, partition->id, roles, ret_detail);
    if (err == QH_OK) {
        err = check_officer(directory, plan, partition->id, old & ~roles, ret_detail);
    }
    if (err == QH_OK && access_is_limited(&plan->after)) {
        err = formats_require(directory, FEATURE_CLIENT_ROLES, ret_detail);
    }
    return err;
}

static bool visit_deleted(void *data, const struct store_record *record)
{
    struct access *access = data;
    struct record_trash trash;

    if (access->count < PARTITIONS_MAX && record_key_is_trash(record->key, &trash)) {
        access_add(access, trash.partition, access->everywhere_roles);
    }
    return true;
}

/* A deleted partition may be restored, so the client's record keeps its access while there is room.
 */
static void access_keep_deleted(const struct directory *directory, const struct store *store,
                                const struct directory_client *client, struct access *access)
{
    if (client->partition_count == 0) {
        record_scan(store, record_prefix("d"), visit_deleted, access);
    }
    for (unsigned i = 0; i < client->partition_count && access->count < PARTITIONS_MAX; i++) {
        if (directory_partition(directory, client->partitions[i]) == NULL &&
            memcmp(client->partitions[i], access_nowhere, PARTITION_ID_SIZE) != 0) {
            access_add(access, client->partitions[i], client->roles[i]);
        }
    }
}

/* The record keeps any fields that this build does not know. */
static QH_RESULT put_access(const struct control *control, const uint8_t *id,
                            const struct access *after, struct change_list *list)
{
    struct record_key key = record_key_client(id);
    ProtobufCBinaryData partitions[PARTITIONS_MAX];
    uint32_t roles[PARTITIONS_MAX];
    MESSAGE_SCOPED Qhrec__Client *stored = NULL;
    Qhrec__Client client;
    enum qh_err err = control_load_record(control, &key, &qhrec__client__descriptor, &stored);

    if (err != QH_OK) {
        return err;
    }
    for (unsigned i = 0; i < after->count; i++) {
        partitions[i] = wire_lend((struct bytes){after->partitions[i], PARTITION_ID_SIZE});
        roles[i] = after->roles[i];
    }
    if (after->count == 0) {
        partitions[0] = wire_lend((struct bytes){access_nowhere, PARTITION_ID_SIZE});
    }
    client = *stored; /* The stored message keeps its own lists. */
    client.partitions = partitions;
    client.n_partitions = after->count > 0 ? after->count : 1;
    client.roles = roles;
    client.n_roles = access_is_limited(after) ? after->count : 0;
    return change_update_record(list, control, &key, &client.base);
}

/* A preview is a change that writes nothing, so a node that lags catches up before it answers. */
static enum qh_err build_access(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    struct plan plan;
    enum qh_err err =
        make_plan(view_directory(view), request->message->client_access, &plan, ret_detail);
    bool writes = err == QH_OK && plan.changes && !request->message->client_access->look;

    if (writes) {
        struct access stored = plan.after;

        access_keep_deleted(view_directory(view), store, plan.client, &stored);
        err = put_access(request->node->control, plan.client->id, &stored, list);
    }
    /* If two administrators deny each other a partition at once, only one of them succeeds. */
    if (err == QH_OK && writes) {
        err = role_record_touch_settings(view_keyring(view), store, list);
    }
    return err == QH_OK ? answer(request, &plan) : err;
}

void access_say_roles(struct draft *draft, unsigned roles)
{
    const char *between = "";

    for (unsigned role = HSM_ROLE_PO; role <= HSM_ROLE_CU; role++) {
        if ((roles & (1u << role)) != 0) {
            SAY(draft, "%s%s", between, role_word(role, "none"));
            between = "+";
        }
    }
    if (between[0] == '\0') {
        SAY(draft, "none");
    }
}

/* A client for all partitions has no names, and one entry of roles. */
static unsigned roles_in(const Quadhsm__ClientInfo *client, const char *partition)
{
    for (size_t i = 0; i < client->n_partitions; i++) {
        if (strcmp(client->partitions[i], partition) == 0) {
            return client->roles[i];
        }
    }
    return client->n_partitions == 0 ? client->roles[0] : 0;
}

/* The answer has the client before and after the change. */
static void sentence_client_access(struct draft *draft)
{
    const Quadhsm__ClientAccess *access = draft->message->client_access;
    const Quadhsm__ClientInfo *before = draft->request->response->clients->clients[0];
    const Quadhsm__ClientInfo *after = draft->request->response->clients->clients[1];

    SAY(draft, "change the roles of ");
    phrase_client(draft, access->name);
    SAY(draft, " in ");
    phrase_partition_named(draft, access->partition);
    SAY(draft, " from ");
    access_say_roles(draft, roles_in(before, access->partition));
    SAY(draft, " to ");
    access_say_roles(draft, roles_in(after, access->partition));
    if (before->n_partitions == 0 && after->n_partitions > 0) {
        SAY(draft, ", and end its access to partitions that are made later");
    }
}

/* A grant also takes access away if the client had every role, or every future partition. */
static struct judgment judge_client_access(const struct trial *trial)
{
    const Quadhsm__ClientAccess *access = trial->message->client_access;
    const struct directory_client *client =
        directory_client_by_name(trial->directory, access->name);
    const struct directory_partition *partition =
        directory_partition_by_name(trial->directory, access->partition);
    bool only_adds;

    if (client == NULL || partition == NULL) {
        return trial->worst;
    }
    only_adds = access->change == QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_GRANT &&
                client->partition_count > 0 &&
                directory_client_roles(client, partition->id) != DIRECTORY_ROLES;
    return judge_harmless_if(trial, !client->admin || only_adds);
}

static bool has_roles_of_partitions(const void *message)
{
    return (((const Quadhsm__ClientAccess *)message)->roles & ~DIRECTORY_ROLES) == 0;
}

const struct descriptor descriptor_client_access = {
    .shape =
        SHAPE(SHAPE_RULE(has_roles_of_partitions, "a client has the roles po, co and cu"),
              FIELD(ClientAccess, change,
                    AT_MOST(QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_DENY, QH_EINVAL,
                            "this change is not known")),
              FIELD(ClientAccess, name, LIMIT_FRAME), FIELD(ClientAccess, partition, LIMIT_FRAME)),
    .build = build_access,
    .judge = judge_client_access,
    .sentence = {sentence_client_access, .fields = "name partition roles change look"},
};
