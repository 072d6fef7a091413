/* Enrolls, revokes and lists clients. */
#include <sodium.h>

#include "base/clock.h"
#include "base/explain.h"
#include "crypto/pki/pki.h"
#include "hsm/directory_credential.h"
#include "hsm/formats.h"
#include "node/access/access.h"
#include "node/access/revoked.h"
#include "node/admin/admin.h"
#include "node/control/client_times.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/login/role_record.h"
#include "wire/frame.h"
#include "wire/operation.h"

/* ---- enroll ---- */

/* Translate the names of partitions into ids. Errors: QH_ENOTFOUND. */
static QH_RESULT find_partitions(const struct directory *directory,
                                 const Quadhsm__ClientEnroll *enroll,
                                 ProtobufCBinaryData ret_ids[PARTITIONS_MAX],
                                 const char **ret_detail)
{
    for (size_t i = 0; i < enroll->n_partitions; i++) {
        const struct directory_partition *partition =
            directory_partition_by_name(directory, enroll->partitions[i]);

        if (partition == NULL) {
            *ret_detail = "one of the named partitions does not exist: see quadhsm partition list";
            return QH_ENOTFOUND;
        }
        ret_ids[i] = wire_lend((struct bytes){partition->id, PARTITION_ID_SIZE});
    }
    return QH_OK;
}

static bool is_monitor(const struct request *request)
{
    return request->message->op_case == QUADHSM__REQUEST__OP_MONITOR_ENROLL;
}

static bool is_gateway(const struct request *request)
{
    return request->message->op_case == QUADHSM__REQUEST__OP_GATEWAY_ENROLL;
}

static const Quadhsm__ClientEnroll *enroll_of(const struct request *request)
{
    return (const Quadhsm__ClientEnroll *)operation_message(request->message);
}

QH_RESULT access_put_certificate(const struct node *node, Qhrec__Client client,
                                 const Quadhsm__ClientCertificate *answer, struct change_list *list)
{
    struct record_key key = record_key_client(answer->client.data);
    Quadhsm__IssuedCertificate issued = QUADHSM__ISSUED_CERTIFICATE__INIT;
    uint8_t fingerprint[FINGERPRINT_SIZE];
    struct pki_life life;
    enum qh_err err = pki_fingerprint(wire_span(answer->certificate), fingerprint);

    if (err == QH_OK) {
        err = pki_cert_life(wire_span(answer->certificate), &life);
    }
    if (err != QH_OK) {
        return err;
    }
    client.fingerprint = (ProtobufCBinaryData){sizeof fingerprint, fingerprint};
    client.certificate_ends_unix_s = life.until_s;
    err = change_update_record(list, node->control, &key, &client.base);
    if (err != QH_OK || !view_allows(node->view, FEATURE_RENEWAL)) {
        return err;
    }
    key = record_key_issued(answer->client.data);
    issued.certificate = answer->certificate;
    return change_update_record(list, node->control, &key, &issued.base);
}

/* A gateway may have a limit from its predecessor already, and keeps the roles that both allow. */
static void limit_roles(const Quadhsm__ClientEnroll *enroll, Qhrec__Client *client)
{
    size_t count = client->n_partitions > 0 ? client->n_partitions : 1;

    for (size_t i = 0; i < count; i++) {
        uint32_t wanted = enroll->roles[enroll->n_partitions > 0 ? i : 0];
        uint32_t had = i < client->n_roles ? client->roles[i] : 0;

        client->roles[i] = wanted == 0 ? had : (had & wanted) != 0 ? had & wanted : wanted;
    }
    client->n_roles = count;
}

static QH_RESULT put_client(const struct request *request, ProtobufCBinaryData *partitions,
                            const Quadhsm__ClientCertificate *answer, struct change_list *list)
{
    const Quadhsm__ClientEnroll *enroll = enroll_of(request);
    uint32_t roles[PARTITIONS_MAX];
    Qhrec__Client client;

    qhrec__client__init(&client);
    client.id = answer->client;
    client.name = enroll->name;
    client.n_partitions = enroll->n_partitions;
    client.partitions = partitions;
    client.admin = enroll->admin;
    client.monitor = is_monitor(request);
    client.gateway = is_gateway(request);
    client.enrolled_unix_s = clock_unix_ms() / 1000;
    client.roles = roles;
    if (client.gateway) {
        revoked_limit_successor(view_directory(request->node->view), &client);
    }
    if (enroll->n_roles > 0) {
        limit_roles(enroll, &client);
    }
    return access_put_certificate(request->node, client, answer, list);
}

static enum qh_err build_enroll(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    const struct directory *directory = view_directory(view);
    const Quadhsm__ClientEnroll *enroll = enroll_of(request);
    ProtobufCBinaryData partitions[PARTITIONS_MAX];
    struct record_key prefix = record_prefix("a");
    Quadhsm__ClientCertificate *answer;
    uint8_t id[CLIENT_ID_SIZE];
    enum qh_err err;

    if (is_monitor(request) &&
        formats_require(directory, FEATURE_MONITOR_CLIENTS, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    if (is_gateway(request) &&
        formats_require(directory, FEATURE_CREDENTIALS, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    if (enroll->n_roles > 0 &&
        formats_require(directory, FEATURE_ENROLL_ROLES, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    if (directory_client_by_name(directory, enroll->name) != NULL) {
        *ret_detail = "there is a client of this name: revoke it first, or choose another name";
        return QH_EEXIST;
    }
    if (record_count(store, prefix) >= CLIENTS_MAX) {
        return explain_limit(ret_detail,
                             "the cluster has the maximum number of clients, %u, which cannot be "
                             "raised: revoke one first",
                             CLIENTS_MAX);
    }
    answer = request_result(request->response, QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE);
    if (answer == NULL) {
        return QH_ENOMEM;
    }
    randombytes_buf(id, sizeof id);
    answer->client = wire_bytes((struct bytes){id, sizeof id});
    err = answer->client.data != NULL ? find_partitions(directory, enroll, partitions, ret_detail)
                                      : QH_ENOMEM;
    if (err == QH_OK) {
        err = admin_issue_client(view_keyring(view), store, enroll->name, wire_span(enroll->csr),
                                 clock_unix_ms() / 1000, answer, ret_detail);
    }
    if (err == QH_OK) {
        change_compare(list, TXN_FEWER_THAN, record_key_bytes(&prefix), CLIENTS_MAX);
        err = put_client(request, partitions, answer, list);
    }
    return err == QH_OK ? role_record_touch_settings(view_keyring(view), store, list) : err;
}

static void handle_client_enroll(struct request *request)
{
    const Quadhsm__ClientEnroll *enroll = enroll_of(request);

    if (!pki_client_name_valid(enroll->name)) {
        request_answer(request, QH_EINVAL,
                       "a client's name has 1 to 57 letters, digits, '-', '.' and '_', with a "
                       "letter or digit at both ends");
    } else if (is_monitor(request) &&
               (enroll->admin || enroll->n_partitions > 0 || enroll->n_roles > 0)) {
        request_answer(
            request, QH_EINVAL,
            "a client that monitors the cluster cannot be an administrator or use a partition");
    } else if (is_gateway(request) && enroll->admin) {
        request_answer(request, QH_EINVAL,
                       "a gateway cannot be an administrator: enroll another client for that");
    } else {
        change_run(request, build_enroll);
    }
}

/* ---- revoke ---- */

static enum qh_err build_revoke(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    const struct directory *directory = view_directory(view);
    const struct directory_client *client =
        directory_client_by_name(directory, request->message->client_revoke->name);
    struct record_key key, issued;
    struct store_record record;
    enum qh_err err;

    *ret_detail = "there is no client of this name: see quadhsm client list";
    if (client == NULL) {
        return QH_ENOTFOUND;
    }
    key = record_key_client(client->id);
    if (!store_get(store, record_key_bytes(&key), &record)) {
        return QH_ENOTFOUND;
    }
    *ret_detail = NULL;
    change_compare(list, TXN_AT_REVISION, record_key_bytes(&key), record.mod_revision);
    change_delete(list, record_key_bytes(&key));
    issued = record_key_issued(client->id);
    change_delete(list, record_key_bytes(&issued)); /* it may not exist */
    err = revoked_keep(request->node, client, list);
    if (err != QH_OK) {
        return err;
    }
    /* If two administrators revoke each other at once, only one of them succeeds. */
    return role_record_touch_settings(view_keyring(view), store, list);
}

/* ---- list ---- */

static void fill_times(const struct directory_client *client, const struct client_times *times,
                       uint64_t now_unix_s, Quadhsm__ClientInfo *info)
{
    info->certificate_ends_unix_s = directory_client_ends_unix_s(client);
    info->last_seen_unix_s = client_times_last(times);
    if (client_times_uses_old(client, times, now_unix_s)) {
        info->old_certificate_ends_unix_s = client->old_ends_unix_s;
    }
}

static bool is_refresher(const struct directory *directory, const struct directory_client *client)
{
    for (unsigned i = 0; i < directory->issuer_count; i++) {
        if (directory_issuer_has_refresher(&directory->issuers[i], client->id)) {
            return true;
        }
    }
    return false;
}

static enum qh_err fill_list(struct request *request)
{
    const struct directory *directory = view_directory(request->node->view);
    Quadhsm__ClientInfoList *list = request_result_list(
        request->response, QUADHSM__RESPONSE__RESULT_CLIENTS, directory->client_count);
    uint64_t now_unix_s = node_unix_ms(request->node) / 1000;
    MEMORY_SCOPED struct client_times *times = NULL;
    enum qh_err err =
        list != NULL ? client_times_load(request->node->control, directory, &times) : QH_ENOMEM;

    for (unsigned i = 0; err == QH_OK && i < directory->client_count; i++) {
        err = access_add_client(directory, &directory->clients[i], list);
        if (err == QH_OK) {
            fill_times(&directory->clients[i], &times[i], now_unix_s, list->clients[i]);
            list->clients[i]->refresher = is_refresher(directory, &directory->clients[i]);
        }
    }
    return err == QH_OK ? revoked_list(directory, list) : err;
}

/* ---- the descriptors ---- */

static void say_limit(struct draft *draft, const Quadhsm__ClientEnroll *enroll, size_t index)
{
    if (index < enroll->n_roles && enroll->roles[index] != 0) {
        SAY(draft, " as ");
        access_say_roles(draft, enroll->roles[index]);
    }
}

/* The handler refuses a gateway or monitor that is an administrator, and a monitor with partitions.
 */
static void sentence_enroll(struct draft *draft)
{
    const Quadhsm__ClientEnroll *enroll = enroll_of(draft->request);

    SAY(draft, "enroll the %s ",
        is_monitor(draft->request)   ? "monitoring client"
        : is_gateway(draft->request) ? "gateway"
        : enroll->admin              ? "administrator's client"
                                     : "client");
    approval_text_name(draft->text, enroll->name);
    if (enroll->fixed_csr) {
        SAY(draft, " with the certificate request that has the SHA-256 ");
        approval_text_sha256(draft->text, wire_span(enroll->csr));
    } else {
        SAY(draft, " with any key that the asker chooses");
    }
    if (is_monitor(draft->request)) {
        SAY(draft, ", for health and metrics only");
        return;
    }
    SAY(draft, enroll->n_partitions == 0 ? ", for all present and future partitions" : ", for ");
    if (enroll->n_partitions == 0) {
        say_limit(draft, enroll, 0);
    }
    for (size_t i = 0; i < enroll->n_partitions; i++) {
        phrase_clause(draft);
        phrase_partition_named(draft, enroll->partitions[i]);
        say_limit(draft, enroll, i);
    }
}

static struct judgment judge_client_enroll(const struct trial *trial)
{
    return judge_harmless_if(trial, !trial->message->client_enroll->admin ||
                                        trial->request->origin != REQUEST_FROM_CLIENT);
}

static void sentence_client_revoke(struct draft *draft)
{
    SAY(draft, "revoke ");
    phrase_client(draft, draft->message->client_revoke->name);
    SAY(draft, " for good");
}

static struct judgment judge_client_revoke(const struct trial *trial)
{
    const struct directory_client *client =
        directory_client_by_name(trial->directory, trial->message->client_revoke->name);

    return judge_harmless_if(trial, client != NULL && !client->admin);
}

static bool has_roles_of_partitions(const void *message)
{
    const Quadhsm__ClientEnroll *enroll = message;

    for (size_t i = 0; i < enroll->n_roles; i++) {
        if ((enroll->roles[i] & ~DIRECTORY_ROLES) != 0) {
            return false;
        }
    }
    return enroll->n_roles == 0 ||
           enroll->n_roles == (enroll->n_partitions > 0 ? enroll->n_partitions : 1);
}

static const struct shape_row enroll_shape[] = {
    FIELD(ClientEnroll, name, LIMIT_NAME),
    FIELD(ClientEnroll, csr, LIMIT_CSR),
    SHAPE_COUNT(
        ClientEnroll, partitions,
        AT_MOST(PARTITIONS_MAX, QH_ELIMIT, "a client is enrolled for at most %u partitions")),
    SHAPE_EACH(ClientEnroll, partitions, LIMIT_NAME),
    SHAPE_COUNT(ClientEnroll, roles, LIMIT_FRAME),
    SHAPE_RULE(has_roles_of_partitions,
               "a client has one set of the roles po, co and cu for each of its partitions"),
    {.kind = SHAPE_KIND_END},
};

const struct descriptor descriptor_client_enroll = {
    .shape = enroll_shape,
    .handle = handle_client_enroll,
    .judge = judge_client_enroll,
    .sentence = {sentence_enroll, .fields = "name partitions admin fixed_csr roles",
                 .varying = "csr"},
};

const struct descriptor descriptor_monitor_enroll = {
    .shape = enroll_shape,
    .handle = handle_client_enroll,
    .sentence = {sentence_enroll, .fields = "name partitions admin fixed_csr roles",
                 .varying = "csr"},
};

const struct descriptor descriptor_gateway_enroll = {
    .shape = enroll_shape,
    .handle = handle_client_enroll,
    .sentence = {sentence_enroll, .fields = "name partitions admin fixed_csr roles",
                 .varying = "csr"},
};

const struct descriptor descriptor_client_revoke = {
    .shape = SHAPE(FIELD(ClientRevoke, name, LIMIT_NAME)),
    .build = build_revoke,
    .judge = judge_client_revoke,
    .sentence = {sentence_client_revoke, .fields = "name"},
};

/* This runs on the control thread, because the view lacks the records with the last-seen times. */
const struct descriptor descriptor_client_list = {.read_store = fill_list};
