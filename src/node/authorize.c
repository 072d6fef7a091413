/* Authorizes requests by the table of operations. See authorize.h. */
#include "node/authorize.h"

#include <sodium.h>
#include <string.h>

#include "base/clock.h"
#include "base/explain.h"
#include "node/jobs/soundness.h"
#include "node/login/ticket_judge.h"
#include "node/request/descriptor.h"
#include "node/request/rates.h"
#include "node/usage/health_check.h"
#include "wire/detail.h"
#include "wire/frame.h"

struct verdict {
    enum qh_err err;
    const char *detail; /* advice for the user, or NULL */
};

static struct verdict allowed(void)
{
    return (struct verdict){.err = QH_OK};
}

static struct verdict refused(enum qh_err err, const char *detail)
{
    return (struct verdict){.err = err, .detail = detail};
}

/* Is this node ready for requests that need its keys and records? */
static struct verdict check_node(const struct node *node)
{
    switch (atomic_load_explicit(&node->readiness, memory_order_relaxed)) {
    case QUADHSM__READINESS__READINESS_DRAINING:
        return refused(QH_ECANCELED, "the node is stopping or drained: ask another one");
    case QUADHSM__READINESS__READINESS_STALE:
        return refused(QH_ESTALE, "the cluster was recovered without this node: ask another one");
    case QUADHSM__READINESS__READINESS_STARTING:
        if (atomic_load_explicit(&node->serves_behind, memory_order_relaxed)) {
            break;
        }
        if (atomic_load(&node->doubtful)) {
            return refused(QH_EBUSY, "the node's disk was rolled back, and it has not caught up: "
                                     "ask another one, or see `quadhsm cluster status`");
        }
        return refused(QH_EBUSY,
                       "the node is still reading its log, or its records differ from "
                       "the leader's: ask another one, or see `quadhsm node status` there");
    case QUADHSM__READINESS__READINESS_UNINITIALIZED:
        return refused(QH_EUNINITIALIZED, NULL);
    default:
        break;
    }
    if (view_keyring(node->view) == NULL) {
        return refused(QH_ELOCKED, "ask another node, or run quadhsm node unlock on this one");
    }
    return allowed();
}

static const char monitor_off[] = "the security officer has switched the monitor role off";

static struct verdict not_enrolled(void)
{
    return refused(QH_ENOTENROLLED, detail_mark(DETAIL_REASON_CLIENT,
                                                "this client is not enrolled; an administrator can "
                                                "enroll it: quadhsm client enroll NAME --out DIR"));
}

/* Note the client in the request. Returns NULL if it is not enrolled. */
static const struct directory_client *identify_client(struct request *request)
{
    const struct directory_client *client =
        directory_client(view_directory(request->node->view), request->fingerprint);

    request->caller->cache.enrolled = client != NULL;
    if (client != NULL) {
        memcpy(request->client, client->id, sizeof request->client);
        memcpy(request->client_name, client->name, sizeof request->client_name);
        request->admin = client->admin;
        request->gateway = client->gateway;
    }
    return client;
}

/* While its role is off, a monitoring client still keeps its certificate and its issuers fresh. */
static bool is_monitoring(const Quadhsm__Request *message)
{
    return message->op_case != QUADHSM__REQUEST__OP_CLIENT_RENEW &&
           message->op_case != QUADHSM__REQUEST__OP_ISSUER_ASSIGNED &&
           message->op_case != QUADHSM__REQUEST__OP_ISSUER_REFRESH;
}

static struct verdict check_client_rights(const struct request *request,
                                          const struct operation *operation,
                                          const struct directory_client *client)
{
    if (client == NULL) {
        return not_enrolled();
    }
    if (client->monitor && !operation->monitors) {
        return refused(QH_EPERM,
                       detail_mark(DETAIL_REASON_CLIENT, "this client only monitors the cluster"));
    }
    if (client->monitor && view_directory(request->node->view)->monitor_off &&
        is_monitoring(request->message)) {
        return refused(QH_EPERM, monitor_off);
    }
    if (operation->admin && !client->admin) {
        return refused(QH_EPERM,
                       detail_mark(DETAIL_REASON_CLIENT,
                                   "only for clients that are enrolled as administrators"));
    }
    return allowed();
}

/* Both cases get the same answer, so that a client cannot probe for other partitions. */
static struct verdict check_admission(const struct directory_client *client,
                                      const struct directory_partition *partition)
{
    if (partition == NULL || !directory_client_may(client, partition->id)) {
        return refused(QH_ENOTFOUND, detail_mark(DETAIL_REASON_PARTITION_DENIED,
                                                 "there is no such partition for this client"));
    }
    return allowed();
}

/* Compares in constant time. sodium_memcmp() takes single bytes, and would cost a small use of a
 * key a tenth of its time. */
static bool is_same_ticket(const uint8_t *left, const uint8_t *right, size_t size)
{
    int differs = 0;
    size_t at = 0;

    for (; size - at >= crypto_verify_16_BYTES; at += crypto_verify_16_BYTES) {
        differs |= crypto_verify_16(left + at, right + at);
    }
    return (differs | sodium_memcmp(left + at, right + at, size - at)) == 0;
}

/* Was this ticket already opened against the same directory, and is it still valid? */
static bool cache_holds(const struct caller_cache *cache, const struct directory *directory,
                        struct bytes sealed, uint64_t now_unix_ms)
{
    return cache->sealed_size == sealed.size && cache->directory == directory &&
           cache->revision == directory->revision &&
           is_same_ticket(cache->sealed, sealed.base, sealed.size) &&
           now_unix_ms < cache->ticket.expires_unix_ms;
}

static QH_RESULT open_ticket(struct request *request, const char **ret_detail)
{
    const struct view *view = request->node->view;
    const struct directory *directory = view_directory(view);
    struct caller_cache *cache = &request->caller->cache;
    struct bytes sealed = {request->message->ticket.data, request->message->ticket.len};
    uint64_t now_unix_ms = node_unix_ms(request->node);
    enum qh_err err;

    if (!cache_holds(cache, directory, sealed, now_unix_ms)) {
        cache->sealed_size = 0;
        err = ticket_judge(request, sealed, now_unix_ms, &cache->ticket, ret_detail);
        /* The trail says whose login has ended. The request gets no role. */
        if (err == QH_ETICKET && ticket_read(view_keyring(view), sealed, &cache->ticket)) {
            memcpy(request->ticket.user, cache->ticket.user, USER_ID_SIZE);
            memcpy(request->ticket.credential, cache->ticket.credential, CREDENTIAL_ID_SIZE);
        }
        if (err != QH_OK) {
            return err;
        }
        memcpy(cache->sealed, sealed.base, sealed.size);
        cache->sealed_size = sealed.size;
        cache->directory = directory;
        cache->revision = directory->revision;
    }
    request->ticket = cache->ticket;
    return QH_OK;
}

/* Note the user's name for the audit trail. */
static void note_user(struct request *request)
{
    const struct directory_user *user =
        directory_user(view_directory(request->node->view), request->ticket.user);

    if (user != NULL) {
        memcpy(request->user_name, user->name, sizeof request->user_name);
    }
}

static struct verdict check_ticket(struct request *request, const struct operation *operation)
{
    ProtobufCBinaryData partition = request->message->partition;
    const struct ticket *ticket = &request->ticket;
    struct verdict verdict = {.err = QH_OK};

    if (request->message->ticket.len == 0) {
        return operation->roles == 0 ? allowed() : refused(QH_ENOLOGIN, NULL);
    }
    verdict.err = open_ticket(request, &verdict.detail);
    note_user(request);
    if (verdict.err != QH_OK) {
        return verdict;
    }
    /* A ticket that proves the PIN for a single operation is not a login. */
    if (ticket->context) {
        return refused(QH_ETICKET, NULL);
    }
    if (!hsm_role_is_of_cluster(ticket->role) &&
        (partition.len != PARTITION_ID_SIZE ||
         memcmp(partition.data, ticket->partition, PARTITION_ID_SIZE) != 0)) {
        return refused(QH_ETICKET, "the login is for another partition");
    }
    if (operation->roles != 0 && (operation->roles & (1u << ticket->role)) == 0) {
        return refused(QH_EPERM, "this needs another role: log in as that role");
    }
    if (ticket->role == HSM_ROLE_MONITOR && view_directory(request->node->view)->monitor_off) {
        return refused(QH_EPERM, monitor_off);
    }
    return allowed();
}

static struct verdict check_partition(struct request *request, const struct operation *operation,
                                      const struct directory_client *client,
                                      const struct directory_partition **ret_partition)
{
    const struct directory *directory = view_directory(request->node->view);
    const ProtobufCBinaryData *id = &request->message->partition;
    const struct directory_partition *partition;
    const bool needs_keys = operation->objects || health_check_is(request->message);
    const char *why = NULL;
    struct verdict verdict;

    if (operation->partition == OPERATION_PARTITION_IGNORED ||
        (operation->partition == OPERATION_PARTITION_MAY && id->len == 0)) {
        return allowed();
    }
    if (id->len == 0) {
        return refused(QH_EINVAL, "a partition must be named");
    }
    partition = directory_partition(directory, id->data);
    verdict = check_admission(client, partition);
    if (verdict.err != QH_OK) {
        return verdict;
    }
    request->has_partition = true;
    *ret_partition = partition;
    if (operation->objects && soundness_judge_partition(&partition->rules, &why) != QH_OK) {
        return refused(QH_ESYSTEM, why);
    }
    /* A key that seems to be missing would be made again, or left out of a change. */
    if (needs_keys && partition->returning) {
        return refused(QH_EBUSY,
                       detail_mark(DETAIL_REASON_PARTITION_RESTORING,
                                   "the partition's keys are still being restored, which needs a "
                                   "majority of the voters: try again later"));
    }
    if (needs_keys && partition->incomplete) {
        return refused(
            QH_EBUSY,
            detail_mark(DETAIL_REASON_PARTITION_RESTORING,
                        "the partition's keys are still being restored: wait for `quadhsm backup "
                        "restore-partition FILE PARTITION`, or repeat it if it has stopped"));
    }
    why = ticket_judge_staleness(request->node, partition);
    return why == NULL ? allowed() : refused(QH_ESTALE, why);
}

/* Only marked operations count, so officers can change a limit that an application exhausts. */
static struct verdict check_rate(struct request *request,
                                 const struct directory_partition *partition)
{
    if (!descriptor_of(request)->rated || request->rate_counted ||
        rates_allow(&partition->rules, partition->id, clock_monotonic_ms())) {
        request->rate_counted = true;
        return allowed();
    }
    return refused(
        QH_EBUSY,
        explain_text(
            "the partition's rules allow no more operations in this second; the limit is %u: the "
            "security officer raises it with quadhsm partition rules %s --operations N",
            (unsigned)partition->rules.operations_max, partition->name));
}

static bool is_admin_at_drained_node(const struct request *request)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_node *self =
        directory_node_by_name(directory, request->node->config->node);
    const struct directory_client *client = directory_client(directory, request->fingerprint);

    return self != NULL && self->drained && client != NULL && client->admin;
}

/* A doubtful node must learn where its leader is. If all nodes are doubtful, nobody else can tell
 * an administrator what has happened. */
static bool serves_in_doubt(const struct request *request)
{
    const struct directory_client *client =
        directory_client(view_directory(request->node->view), request->fingerprint);

    return atomic_load(&request->node->doubtful) &&
           (request->message->op_case == QUADHSM__REQUEST__OP_ANNOUNCE ||
            (request->message->op_case == QUADHSM__REQUEST__OP_CLUSTER_STATUS && client != NULL &&
             client->admin));
}

/* Does the node serve the request although check_node() has said @err? */
static bool serves_anyway(const struct request *request, const struct operation *operation,
                          enum qh_err err)
{
    if (err == QH_ESTALE) { /* A left-out node tells its old peers. */
        return request->message->op_case == QUADHSM__REQUEST__OP_ANNOUNCE;
    }
    if (err == QH_EBUSY && serves_in_doubt(request)) {
        return true;
    }
    switch (operation->drained) {
    case OPERATION_DRAINED_NOBODY:
        break;
    case OPERATION_DRAINED_ADMINS:
        return err == QH_ECANCELED && is_admin_at_drained_node(request);
    case OPERATION_DRAINED_ANYBODY:
        return err == QH_ECANCELED;
    case OPERATION_DRAINED_ALWAYS:
        return err == QH_ECANCELED || err == QH_EBUSY;
    }
    return false;
}

static struct verdict check_node_for(const struct request *request,
                                     const struct operation *operation)
{
    struct verdict verdict = check_node(request->node);

    if (verdict.err != QH_OK && view_keyring(request->node->view) != NULL &&
        serves_anyway(request, operation, verdict.err)) {
        return allowed();
    }
    return verdict;
}

static struct verdict authorize(struct request *request, const struct operation *operation)
{
    const struct directory_partition *partition = NULL;
    const struct directory_client *client = NULL;
    struct verdict verdict = check_node_for(request, operation);

    if (verdict.err != QH_OK) {
        /* A node that is locked or not ready cannot look up clients. For operations marked as
         * locked, a certificate from the authority is enough. */
        return operation->locked ? allowed() : verdict;
    }
    if (request->origin == REQUEST_FROM_JOINER) {
        return allowed(); /* the handler checks the token or the proof */
    }
    client = identify_client(request);
    verdict = check_client_rights(request, operation, client);
    if (verdict.err == QH_OK) {
        verdict = check_partition(request, operation, client, &partition);
    }
    if (verdict.err == QH_OK && (operation->roles != 0 || operation->ticket_optional)) {
        verdict = check_ticket(request, operation);
    }
    /* The older form of the health check reaches no handler. */
    if (verdict.err == QH_ENOLOGIN && partition != NULL && health_check_is(request->message)) {
        const char *why = NULL;
        enum qh_err err = health_check_usage_log(request, &why);

        return err == QH_OK ? verdict : refused(err, why);
    }
    return verdict.err == QH_OK && partition != NULL ? check_rate(request, partition) : verdict;
}

/* A drained or stale node sends clients away, but still serves its control socket. */
static struct verdict check_local_node(const struct node *node)
{
    struct verdict verdict = check_node(node);

    if (verdict.err == QH_EUNINITIALIZED || verdict.err == QH_EBUSY) {
        return verdict;
    }
    return view_keyring(node->view) != NULL
               ? allowed()
               : refused(QH_ELOCKED,
                         "the node has no keys: run `quadhsm node unlock`, or ask another node");
}

static struct verdict authorize_local(struct request *request, const struct operation *operation)
{
    struct verdict verdict = check_local_node(request->node);

    request->admin = true;
    if (verdict.err == QH_OK && request->message->partition.len > 0) {
        verdict = refused(QH_EPERM, "the control socket serves no partition: use a client");
    }
    if (verdict.err == QH_OK && !operation->local_without_login &&
        (operation->roles != 0 || operation->ticket_optional)) {
        verdict = check_ticket(request, operation);
    }
    return verdict;
}

/* Only the rights count here. The state of the node and the rate were judged at the beginning, and
 * a login that has expired since then may finish its request. */
static enum qh_err authorize_again(const struct request *request, const char **ret_detail)
{
    const Quadhsm__Request *message = request->message;
    const struct directory *directory = view_directory(request->node->view);
    struct verdict verdict = allowed();

    if (request->origin == REQUEST_FROM_CLIENT) {
        const struct directory_client *client = directory_client(directory, request->fingerprint);

        verdict = check_client_rights(request, operation_find(message->op_case), client);
        if (verdict.err == QH_OK && request->has_partition) {
            verdict =
                check_admission(client, directory_partition(directory, message->partition.data));
        }
    }
    if (verdict.err == QH_OK && request->ticket.expires_unix_ms != 0) {
        verdict.err = ticket_judge_again(request, &verdict.detail);
    }
    *ret_detail = verdict.detail;
    return verdict.err;
}

QH_RESULT authorize_request(struct request *request, const struct operation *operation,
                            const char **ret_detail)
{
    VIEW_SCOPED;
    struct verdict verdict = request->origin == REQUEST_FROM_CONTROL
                                 ? authorize_local(request, operation)
                                 : authorize(request, operation);

    if (request->origin != REQUEST_FROM_JOINER) {
        request->authorize_again = authorize_again;
    }
    *ret_detail = verdict.detail;
    return verdict.err;
}

QH_RESULT authorize_wait(struct request *request, const struct operation *operation,
                         const char **ret_detail)
{
    VIEW_SCOPED;
    bool local = request->origin == REQUEST_FROM_CONTROL;
    struct verdict verdict =
        local ? check_local_node(request->node) : check_node_for(request, operation);

    if (verdict.err == QH_OK && !local && identify_client(request) == NULL) {
        verdict = not_enrolled();
    }
    *ret_detail = verdict.detail;
    return verdict.err;
}
