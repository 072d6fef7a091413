/* Asks the members for the cluster's key, on behalf of a locked node. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "node/admin/admin.h"
#include "node/member/member_query.h"
#include "node/disk/boot.h"
#include "node/jobs/member_key.h"
#include "node/life/thread.h"
#include "node/unlock/unlock.h"
#include "wire/frame.h"
#include "wire/detail.h"

struct asking { /* request->state */
    Quadhsm__NodeKey message;
    uint8_t box_public[crypto_box_PUBLICKEYBYTES];
    struct secret *box_secret, *cmk;
    struct member_query query;
    enum qh_err err;
    bool removed; /* a member has said that this node was removed or left out */
};

static void free_asking(void *data)
{
    struct asking *asking = data;

    secret_free(asking->box_secret);
    secret_free(asking->cmk);
    member_query_close(&asking->query);
    free(asking);
}

/* ---- on a worker ---- */

static QH_RESULT prepare(struct asking *asking)
{
    enum qh_err err = secret_new(crypto_box_SECRETKEYBYTES, &asking->box_secret);

    if (err == QH_OK) {
        (void)crypto_box_keypair(asking->box_public, secret_bytes(asking->box_secret));
        err = member_query_load(&asking->query);
    }
    asking->message.key_box_pk =
        (ProtobufCBinaryData){sizeof asking->box_public, asking->box_public};
    asking->message.certificate = wire_lend(buffer_bytes(asking->query.certificate));
    return err;
}

static enum qh_err fill(void *data, const uint8_t exporter[32], Quadhsm__Request *request)
{
    struct asking *asking = data;
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err = handle_node_key_hash(&asking->message, exporter, hash);

    request->op_case = QUADHSM__REQUEST__OP_NODE_KEY;
    request->node_key = &asking->message;
    return err == QH_OK ? member_query_sign(&asking->query, hash, &asking->message.signature) : err;
}

static QH_RESULT open_answer(struct asking *asking, const Quadhsm__Response *response)
{
    if (response->error != QH_OK) {
        asking->removed |= detail_reason_of(response->error, response->reason, response->detail) ==
                           DETAIL_REASON_NODE_REMOVED;
        return (enum qh_err)response->error;
    }
    if (response->result_case != QUADHSM__RESPONSE__RESULT_JOIN) {
        return QH_EMALFORMED;
    }
    return admin_open_cmk(response->join, asking->box_public, asking->box_secret, &asking->cmk);
}

static enum qh_err ask_members(const struct node *node, struct asking *asking)
{
    const struct member_query *query = &asking->query;
    enum qh_err result = QH_ECONN;

    for (unsigned i = 0; i < query->count; i++) {
        MESSAGE_SCOPED Quadhsm__Response *response = NULL;
        enum qh_err err = join_client_exchange(query->authority, &query->members[i],
                                               node->config->peer_source, fill, asking, &response);

        if (err == QH_OK) {
            err = open_answer(asking, response);
            asking->removed &= !query->members[i].left_out;
        }
        if (err == QH_OK || asking->removed) {
            return err;
        }
        /* Report the most useful error: a refusal first, then a locked member, then no answer. */
        if (result == QH_ECONN || (result == QH_ELOCKED && err != QH_ECONN)) {
            result = err;
        }
    }
    return result;
}

static void finish(struct request *request);

static void run(struct request *request)
{
    struct asking *asking = request->state;
    const struct node *node = request->node;

    asking->err = prepare(asking);
    if (asking->err == QH_OK) {
        asking->err = ask_members(node, asking);
    }
    if (asking->err == QH_OK) {
        asking->err = boot_accept_cmk(node->config, control_cluster(node->control), asking->cmk);
    }
    request_run_on(request, REQUEST_CONTROL, finish);
}

/* ---- on the control thread ---- */

static const char *what_to_do(const struct asking *asking, enum qh_err err)
{
    if (asking->removed) {
        return MEMBER_KEY_NEVER;
    }
    switch ((int)err) {
    case QH_ECONN:
        return "no other node can be reached: start one, or unlock this one with shares: quadhsm "
               "node unlock --share FILE";
    case QH_ELOCKED:
        return "all nodes that answer are locked: unlock one with shares, and the others follow: "
               "quadhsm node unlock --share FILE";
    case QH_ESTALE:
        return "the unlocked nodes are left out, or past a partition's max-staleness: bring back "
               "a majority with an unlocked voter, or unlock this node with shares: quadhsm node "
               "unlock "
               "--share FILE";
    case QH_EREFUSED:
    case QH_EPERM:
        return "see `quadhsm cluster unlock-policy` and the logs of the other nodes, or unlock "
               "this node with shares: quadhsm node unlock --share FILE";
    default:
        return "see the node's log";
    }
}

static void answer_unlock(struct request *request, enum qh_err err)
{
    if (err == QH_OK) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_UNLOCKED, LOG_FIELDS(LOG_TEXT("by", "member")),
                  "unlocked: a running node gave the cluster's key");
    } else if (control_keyring(request->node->control) != NULL) {
        err = QH_OK; /* the node was unlocked meanwhile */
    }
    request_answer(request, err, err == QH_OK ? NULL : what_to_do(request->state, err));
}

static void finish(struct request *request)
{
    struct asking *asking = request->state;

    if (asking->err == QH_OK) {
        control_thread_unlock(request, &asking->cmk, answer_unlock);
    } else {
        answer_unlock(request, asking->err);
    }
}

void member_ask_run(struct request *request)
{
    const struct node *node = request->node;
    struct asking *asking = request_state_new(request, sizeof *asking, free_asking);

    if (asking == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    member_query_init(&asking->query, node, false);
    member_query_shorten(&asking->query);
    quadhsm__node_key__init(&asking->message);
    asking->message.raft_id = asking->query.raft_id;
    asking->message.node = wire_borrow(node->config->node);
    /* The RSA thread is idle here, because a locked node makes no keys. */
    request_run_on(request, REQUEST_PRIMES, run);
}
