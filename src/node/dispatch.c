/* Authorizes requests by the table of operations, and calls their handlers. */
#include "node/dispatch.h"

#include <sodium.h>
#include <string.h>

#include "base/clock.h"
#include "base/explain.h"
#include "node/change/change.h"
#include "node/control/wait.h"
#include "node/jobs/soundness.h"
#include "node/login/ticket_judge.h"
#include "node/request/descriptor.h"
#include "node/request/rates.h"
#include "node/usage/health_check.h"
#include "wire/frame.h"
#include "wire/operation.h"
#include "wire/detail.h"

static unsigned origin_bit(enum request_origin origin)
{
    switch (origin) {
    case REQUEST_FROM_CLIENT:
        return OPERATION_FROM_CLIENT;
    case REQUEST_FROM_JOINER:
        return OPERATION_FROM_JOINER;
    case REQUEST_FROM_CONTROL:
        return OPERATION_FROM_CONTROL | OPERATION_FROM_LOCAL_ADMIN;
    }
    return 0;
}

/* ---- Authorization, all inside view_enter(). */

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

static struct verdict check_client(struct request *request, const struct operation *operation,
                                   const struct directory_client **ret_client)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_client *client = directory_client(directory, request->fingerprint);

    request->caller->cache.enrolled = client != NULL;
    if (client == NULL) {
        return refused(QH_ENOTENROLLED, detail_mark(DETAIL_REASON_CLIENT,
                                                    "this client is not enrolled; an administrator "
                                                    "can enroll it: quadhsm client enroll"));
    }
    if (client->monitor && !operation->monitors) {
        return refused(QH_EPERM,
                       detail_mark(DETAIL_REASON_CLIENT, "this client only monitors the cluster"));
    }
    if (client->monitor && directory->monitor_off &&
        request->message->op_case != QUADHSM__REQUEST__OP_CLIENT_RENEW) {
        return refused(QH_EPERM, monitor_off);
    }
    memcpy(request->client, client->id, sizeof request->client);
    memcpy(request->client_name, client->name, sizeof request->client_name);
    request->admin = client->admin;
    request->gateway = client->gateway;
    *ret_client = client;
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

    if (operation->partition == OPERATION_PARTITION_IGNORED ||
        (operation->partition == OPERATION_PARTITION_MAY && id->len == 0)) {
        return allowed();
    }
    if (id->len == 0) {
        return refused(QH_EINVAL, "a partition must be named");
    }
    /* Both cases get the same answer, so that a client cannot probe for other partitions. */
    partition = directory_partition(directory, id->data);
    if (!directory_client_may(client, id->data) || partition == NULL) {
        return refused(QH_ENOTFOUND, detail_mark(DETAIL_REASON_PARTITION_DENIED,
                                                 "there is no such partition for this client"));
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
                        "the partition's keys are still being restored: wait for `quadhsm "
                        "backup restore-partition`, or repeat it if it has stopped"));
    }
    why = ticket_judge_staleness(request->node, partition);
    return why == NULL ? allowed() : refused(QH_ESTALE, why);
}

/* Only marked operations count, so officers can change a limit that an application exhausts. */
static struct verdict check_rate(const struct request *request,
                                 const struct directory_partition *partition)
{
    if (!descriptor_of(request)->rated ||
        rates_allow(&partition->rules, partition->id, clock_monotonic_ms())) {
        return allowed();
    }
    return refused(
        QH_EBUSY,
        explain_text(
            "the partition's rules allow no more operations in this second; the limit is %u: the "
            "security officer raises it with quadhsm partition rules %s --operations N",
            (unsigned)partition->rules.operations_max, partition->name));
}

/* A node that is drained or stopping sends clients away. These are the exceptions. */
static bool serves_while_draining(const struct request *request, const struct operation *operation)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_client *client;
    const struct directory_node *self;

    /* A restarted member may need its key from here. */
    if (request->origin == REQUEST_FROM_JOINER) {
        return operation->access == OPERATION_READS;
    }
    /* A client that is sent away must learn where the others are. */
    if (request->message->op_case == QUADHSM__REQUEST__OP_ENDPOINTS) {
        return true;
    }
    /* An administrator may reach no other node, and must be able to end the drain. */
    self = directory_node_by_name(directory, request->node->config->node);
    client = directory_client(directory, request->fingerprint);
    return self != NULL && self->drained && client != NULL && client->admin &&
           !operation->objects && !descriptor_of(request)->rated;
}

static struct verdict check_node_for(const struct request *request,
                                     const struct operation *operation)
{
    struct verdict verdict = check_node(request->node);
    bool draining = verdict.err == QH_ECANCELED;

    if ((!draining && verdict.err != QH_EBUSY) || view_keyring(request->node->view) == NULL) {
        return verdict;
    }
    /* No other node has its uses of keys, and they must be exported before it is removed. */
    return request->message->op_case == QUADHSM__REQUEST__OP_USES_READ ||
                   (draining && serves_while_draining(request, operation))
               ? allowed()
               : verdict;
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
    verdict = check_client(request, operation, &client);
    if (verdict.err == QH_OK && operation->admin && !client->admin) {
        verdict =
            refused(QH_EPERM, detail_mark(DETAIL_REASON_CLIENT,
                                          "only for clients that are enrolled as administrators"));
    }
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
    if (verdict.err == QH_OK && (operation->roles != 0 || operation->ticket_optional)) {
        verdict = check_ticket(request, operation);
    }
    return verdict;
}

/* ---- Dispatching. */

static void read_store(struct request *request)
{
    if (control_keyring(request->node->control) == NULL) {
        request_answer(request, QH_ELOCKED, NULL);
    } else {
        request_answer_from_view(request, descriptor_of(request)->read_store);
    }
}

static enum qh_err build_setting(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    const struct keyring *keyring = view_keyring(request->node->view);
    struct record_key key = record_key_settings();
    struct store_record record;
    MESSAGE_SCOPED ProtobufCMessage *settings = NULL;
    enum qh_err err =
        record_load(keyring, store, &key, &qhrec__settings__descriptor, &settings, &record);

    if (err == QH_OK) {
        err = descriptor_of(request)->setting(request, (Qhrec__Settings *)settings, ret_detail);
    }
    return err == QH_OK ? change_put_record(list, keyring, &key, &record, settings) : err;
}

void dispatch_handle(struct request *request)
{
    const struct descriptor *descriptor = descriptor_of(request);
    const char *detail = NULL;
    enum qh_err err = descriptor->admit != NULL ? descriptor->admit(request, &detail) : QH_OK;

    if (err != QH_OK) {
        request_answer(request, err, detail);
    } else if (descriptor->handle != NULL) {
        descriptor->handle(request);
    } else if (descriptor->on_control != NULL) {
        request_run_on(request, REQUEST_CONTROL, descriptor->on_control);
    } else if (descriptor->on_slow != NULL) {
        request_run_on(request, REQUEST_SLOW, descriptor->on_slow);
    } else if (descriptor->read != NULL) {
        request_answer_from_view(request, descriptor->read);
    } else if (descriptor->read_store != NULL) {
        request_run_on(request, REQUEST_CONTROL, read_store);
    } else {
        change_run(request, descriptor->build != NULL ? descriptor->build : build_setting);
    }
}

static void run(struct request *request)
{
    const struct operation *operation = operation_find(request->message->op_case);
    bool local = request->origin == REQUEST_FROM_CONTROL;
    struct verdict verdict;

    view_enter();
    verdict = local ? authorize_local(request, operation) : authorize(request, operation);
    view_leave();
    if (verdict.err == QH_ESTALE && ticket_judge_again(request, run)) {
        return;
    }
    if (verdict.err == QH_OK && local) {
        verdict.err = change_begin_local(request);
    }
    if (verdict.err != QH_OK) {
        request_answer(request, verdict.err, verdict.detail);
        return;
    }
    dispatch_handle(request);
}

/* Only an enrolled client or the control socket may make the control thread wait. */
static bool may_wait(struct request *request, const struct operation *operation)
{
    bool local = request->origin == REQUEST_FROM_CONTROL;
    const struct directory_client *client = NULL;
    struct verdict verdict;

    view_enter();
    verdict = local ? check_local_node(request->node) : check_node_for(request, operation);
    if (verdict.err == QH_OK && !local) {
        verdict = check_client(request, operation, &client);
    }
    view_leave();
    if (verdict.err != QH_OK) {
        request_answer(request, verdict.err, verdict.detail);
    }
    return verdict.err == QH_OK;
}

/* A change is always computed against the newest state, so it waits only for the revision that its
 * client has seen. */
static bool must_wait(const struct request *request, const struct operation *operation)
{
    const Quadhsm__Request *message = request->message;

    if (!operation->waits || message->level == QUADHSM__LEVEL__LEVEL_LOCAL) {
        return false;
    }
    return message->min_revision > view_revision(request->node->view) ||
           (message->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE &&
            operation->access != OPERATION_CHANGES);
}

void dispatch_begin(struct request *request)
{
    const Quadhsm__Request *message = request->message;
    const struct operation *operation = operation_find(request->message->op_case);
    const char *detail = NULL;
    enum qh_err err =
        operation != NULL && (operation->from & origin_bit(request->origin)) == 0
            ? shape_fail(QH_EPERM, "this operation is not available on this kind of connection",
                         &detail)
            : descriptor_check(request->node->descriptors, message, &detail);

    if (err != QH_OK) {
        request_answer(request, err, detail);
    } else if (operation == NULL) {
        request_answer(request, QH_EUNSUPPORTED, "this node does not know the operation");
    } else if (request->origin == REQUEST_FROM_CONTROL &&
               (operation->from & OPERATION_FROM_CONTROL) != 0) {
        dispatch_handle(request);
    } else if (!must_wait(request, operation)) {
        run(request);
    } else if (may_wait(request, operation)) {
        control_wait(request, message->min_revision,
                     message->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE &&
                         operation->access != OPERATION_CHANGES,
                     run);
    }
}
