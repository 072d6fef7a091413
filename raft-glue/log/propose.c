/* The proposals of this node, from submission to the answer. propose_private.h names the other
 * parts. */
#include "raft-glue/log/propose.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "raft-glue/base/heap.h"
#include "raft-glue/log/propose_private.h"
#include "store/txn.h"

static int compare_ids(const void *left, const void *right)
{
    const struct proposal *a = left;
    const struct proposal *b = right;

    return memcmp(a->id, b->id, ONCE_ID_SIZE);
}

struct proposal *propose_find(const struct propose *propose, const uint8_t id[ONCE_ID_SIZE])
{
    struct proposal key;
    struct proposal *const *node;

    memcpy(key.id, id, ONCE_ID_SIZE);
    node = tfind(&key, &propose->index, compare_ids);
    return node == NULL ? NULL : *node;
}

bool propose_find_answer(const struct propose *propose, const uint8_t id[ONCE_ID_SIZE],
                         struct store_record *ret_record)
{
    uint8_t key[ONCE_KEY_SIZE];

    txn_once_key(id, key);
    return store_get(propose->ops.store(propose->ops.data),
                     (struct bytes){.base = key, .size = sizeof key}, ret_record);
}

static void free_proposal(struct proposal *proposal)
{
    heap_release(proposal->transaction);
    free(proposal);
}

/* Remove the proposal from the pending ones. Its callback waits for propose_deliver(). */
static void finish_proposal(struct propose *propose, struct proposal *proposal,
                            struct propose_result result)
{
    proposal->result = result;
    admit_end(&propose->uplink, &proposal->flight, result.outcome != PROPOSE_FAILED,
              propose->now_ms);
    propose_queue_forget(propose, proposal);
    (void)tdelete(proposal, &propose->index, compare_ids);
    TAILQ_REMOVE(&propose->pending, proposal, link);
    propose->pending_count--;
    propose->pending_size -= proposal->size;
    TAILQ_INSERT_TAIL(&propose->done, proposal, link);
    propose->ops.wake(propose->ops.data);
}

static void finish_failed(struct propose *propose, struct proposal *proposal, enum qh_err err)
{
    finish_proposal(propose, proposal,
                    (struct propose_result){.outcome = PROPOSE_FAILED, .err = err});
}

void propose_refuse(struct propose *propose, struct proposal *proposal, uint32_t retry_after_ms)
{
    if (propose_is_unwanted(proposal)) {
        finish_failed(propose, proposal, QH_ECANCELED);
        return;
    }
    propose->counters.busy++;
    finish_proposal(propose, proposal,
                    (struct propose_result){.outcome = PROPOSE_FAILED,
                                            .err = QH_EBUSY,
                                            .retry_after_ms = retry_after_ms});
}

/* The request was already done or fenced. In both cases r/<id> has the answer, and the caller reads
 * it there. */
static void finish_duplicate(struct propose *propose, struct proposal *proposal)
{
    struct store_answer answer = {
        .status = STORE_COMPARE_FAILED,
        .revision = store_revision(propose->ops.store(propose->ops.data)),
    };

    propose->counters.duplicates++;
    finish_proposal(propose, proposal,
                    (struct propose_result){.outcome = PROPOSE_DUPLICATE, .answer = answer});
}

static void finish_refused(struct propose *propose, struct proposal *proposal,
                           const struct store_answer *answer, bool fenced)
{
    finish_proposal(
        propose, proposal,
        (struct propose_result){.outcome = PROPOSE_REFUSED, .answer = *answer, .fenced = fenced});
}

/* Send @proposal on its way. If this node leads, it goes into the own queue, otherwise to the
 * leader. If there is none, it waits. */
static void dispatch_proposal(struct propose *propose, struct proposal *proposal)
{
    if (propose->role.leading && proposal->queued == NULL) {
        propose_queue_push_own(propose, proposal);
    } else if (!propose->role.leading && propose->role.leader != 0) {
        propose_forward_send(propose, proposal);
    }
}

/* Dispatch the proposals that wait, and are @urgent or not. The leader may refuse them at once. */
static void dispatch_waiting(struct propose *propose, bool urgent)
{
    struct proposal *proposal = TAILQ_FIRST(&propose->pending);

    while (proposal != NULL) {
        struct proposal *next = TAILQ_NEXT(proposal, link);

        if (proposal->state == PROPOSAL_QUEUED && proposal->terms.urgent == urgent) {
            dispatch_proposal(propose, proposal);
        }
        proposal = next;
    }
}

static void dispatch_all(struct propose *propose)
{
    propose->uplink_blocked = false;
    dispatch_waiting(propose, true);
    dispatch_waiting(propose, false);
    admit_set_full(&propose->uplink, propose->uplink_blocked, propose->now_ms);
    propose_append_flush(propose);
}

/* Propose again what was sent to an old leader or over a lost connection, because its outcome is
 * unknown. */
static void dispatch_again(struct propose *propose)
{
    struct proposal *proposal;

    TAILQ_FOREACH(proposal, &propose->pending, link)
    {
        proposal->state = PROPOSAL_QUEUED;
    }
    propose_forward_reset(propose);
    dispatch_all(propose);
}

/* Replace a refused proposal by its fence. This is a transaction with the same id that only stores
 * an empty answer. When it is applied, no copy of the original that may still be on its way can be
 * applied. */
static void fence_proposal(struct propose *propose, struct proposal *proposal,
                           const struct store_answer *refusal)
{
    const struct store *store = propose->ops.store(propose->ops.data);
    struct txn_builder builder;
    struct buffer encoded;
    enum qh_err err;

    txn_build_once(&builder, proposal->id, store_revision(store), (struct bytes){0});
    err = txn_build_end(&builder, &encoded);
    if (err != QH_OK) {
        finish_failed(propose, proposal, QH_EUNKNOWN);
        return;
    }
    propose_queue_forget(propose, proposal);
    heap_release(proposal->transaction);
    propose->pending_size -= proposal->size;
    memcpy(&proposal->transaction, &encoded.base, sizeof proposal->transaction);
    proposal->size = encoded.size;
    propose->pending_size += proposal->size;
    proposal->fence = true;
    proposal->terms.urgent = true;
    proposal->terms.gone = NULL;
    proposal->refusal = *refusal;
    proposal->state = PROPOSAL_QUEUED;
    propose->ops.wake(propose->ops.data);
}

static bool is_present_transaction(const struct proposal *proposal, struct bytes transaction)
{
    return transaction.size == proposal->size &&
           memcmp(transaction.base, proposal->transaction, proposal->size) == 0;
}

/* Handle the answer of the replica to a transaction with this proposal's id. The transaction may
 * not be ours: the client may also have sent the same request to another node, which made its own
 * transaction or fence. The outcome of that one says nothing about ours, except that r/<id> now
 * exists. */
static void resolve_proposal(struct propose *propose, struct proposal *proposal,
                             struct bytes transaction, const struct store_answer *answer)
{
    bool own = is_present_transaction(proposal, transaction);

    propose->counters.answered += own;
    if (answer->status == STORE_APPLIED && own && !proposal->fence) {
        finish_proposal(propose, proposal,
                        (struct propose_result){.outcome = PROPOSE_APPLIED, .answer = *answer});
    } else if (answer->status == STORE_APPLIED && own) {
        finish_refused(propose, proposal, &proposal->refusal, true);
    } else if (answer->status == STORE_APPLIED ||
               (answer->status == STORE_COMPARE_FAILED && answer->compare_index == 0)) {
        finish_duplicate(propose, proposal);
    } else if (!own) {
        return;
    } else if (answer->status == STORE_COMPARE_FAILED && proposal->copies > 1 && !proposal->fence) {
        fence_proposal(propose, proposal, answer);
    } else {
        /* Either the only copy was refused, or all copies are too late or are not transactions. If
         * the fence is too late, so is every older copy. */
        finish_refused(propose, proposal, proposal->fence ? &proposal->refusal : answer, false);
    }
}

void propose_applied(struct propose *propose, struct bytes transaction,
                     const struct store_answer *answer)
{
    struct proposal *proposal;

    propose->applied_ms = propose->now_ms;
    if (transaction.size < TXN_HEADER_SIZE) {
        return;
    }
    proposal = propose_find(propose, transaction.base + TXN_ID_OFFSET);
    if (proposal != NULL) {
        resolve_proposal(propose, proposal, transaction, answer);
    }
}

/* A snapshot has replaced the store. Proposals that were applied in between have left their answer
 * in r/<id>. */
void propose_restored(struct propose *propose)
{
    struct proposal *proposal = TAILQ_FIRST(&propose->pending);

    while (proposal != NULL) {
        struct proposal *next = TAILQ_NEXT(proposal, link);
        struct store_record record;

        if (propose_find_answer(propose, proposal->id, &record)) {
            if (proposal->fence && record.value.size == 0) {
                finish_refused(propose, proposal, &proposal->refusal, true);
            } else {
                finish_duplicate(propose, proposal);
            }
        }
        proposal = next;
    }
}

/* Only a transaction that happens once may be proposed repeatedly. */
static bool is_once_transaction(const struct txn *txn)
{
    uint8_t key[ONCE_KEY_SIZE];
    struct bytes once = {.base = key, .size = sizeof key};

    txn_once_key(txn->id, key);
    return txn->compare_count > 0 && txn->write_count > 0 && txn->compares[0].kind == TXN_ABSENT &&
           bytes_compare(txn->compares[0].key, once) == 0 && txn->writes[0].kind == TXN_PUT &&
           bytes_compare(txn->writes[0].key, once) == 0 && txn->writes[0].value.size > 0 &&
           txn->writes[0].expires_after >= ONCE_EXPIRES_AFTER && txn->valid_until != 0;
}

static QH_RESULT make_proposal(struct bytes transaction, const struct txn *txn,
                               struct proposal **ret_proposal)
{
    struct proposal *proposal = calloc(1, sizeof *proposal);

    if (proposal == NULL) {
        return QH_ENOMEM;
    }
    proposal->transaction = malloc(transaction.size);
    if (proposal->transaction == NULL) {
        free(proposal);
        return QH_ENOMEM;
    }
    memcpy(proposal->transaction, transaction.base, transaction.size);
    proposal->size = transaction.size;
    memcpy(proposal->id, txn->id, ONCE_ID_SIZE);
    *ret_proposal = proposal;
    return QH_OK;
}

QH_RESULT propose_submit(struct propose *propose, struct bytes transaction,
                         const struct propose_terms *terms, uint64_t now_ms, propose_cb cb,
                         void *data)
{
    struct store_record record;
    struct proposal *proposal;
    struct txn txn;
    enum qh_err err;

    if (propose->closing) {
        return QH_ECANCELED;
    }
    if (txn_decode(transaction, &txn) != QH_OK || !is_once_transaction(&txn)) {
        return QH_EINVAL;
    }
    if (propose_find(propose, txn.id) != NULL) {
        return QH_EEXIST;
    }
    if (propose->pending_count >= PROPOSE_PENDING_MAX ||
        propose->pending_size + transaction.size > PROPOSE_QUEUE_SIZE_MAX) {
        return QH_EBUSY;
    }
    err = make_proposal(transaction, &txn, &proposal);
    if (err != QH_OK) {
        return err;
    }
    if (tsearch(proposal, &propose->index, compare_ids) == NULL) {
        free_proposal(proposal);
        return QH_ENOMEM;
    }
    proposal->terms = *terms;
    proposal->deadline_ms = now_ms + terms->timeout_ms;
    proposal->cb = cb;
    proposal->data = data;
    TAILQ_INSERT_TAIL(&propose->pending, proposal, link);
    propose->pending_count++;
    propose->pending_size += proposal->size;
    propose->now_ms = now_ms;
    if (propose_find_answer(propose, proposal->id, &record)) {
        finish_duplicate(propose, proposal);
        return QH_OK;
    }
    dispatch_proposal(propose, proposal);
    propose_append_flush(propose);
    return QH_OK;
}

void propose_abandon(struct propose *propose, propose_cb cb, bool (*which)(const void *data))
{
    struct proposal *proposal;

    TAILQ_FOREACH(proposal, &propose->pending, link)
    {
        if (proposal->cb == cb && which(proposal->data)) {
            proposal->deadline_ms = 0;
        }
    }
}

void propose_role_changed(struct propose *propose, struct propose_role role, uint64_t now_ms)
{
    bool same;

    role.leading = role.leading || role.leader_ready;
    same = role.leading == propose->role.leading &&
           role.leader_ready == propose->role.leader_ready && role.leader == propose->role.leader &&
           role.term == propose->role.term;

    propose->now_ms = now_ms;
    if (same) {
        return;
    }
    propose->digest_due = role.leader_ready;
    propose->pads_due = 0;
    propose->role = role;
    if (!role.leading) {
        propose_queue_clear(propose);
    }
    dispatch_again(propose);
}

void propose_peer_up(struct propose *propose, uint64_t peer, uint64_t now_ms)
{
    propose->now_ms = now_ms;
    if (peer == propose->role.leader && peer != 0) {
        dispatch_again(propose);
    }
}

void propose_send(struct propose *propose, uint64_t peer, const struct offer *offer)
{
    uint8_t message[OFFER_HEAD_SIZE];
    struct bytes_writer writer;

    bytes_writer_init(&writer, message, sizeof message);
    offer_encode(offer, &writer);
    (void)!propose->ops.forward(propose->ops.data, peer, (struct bytes){message, writer.size});
}

void propose_forwarded(struct propose *propose, uint64_t from, struct bytes message)
{
    struct offer offer;

    if (propose->ops.may_propose != NULL && !propose->ops.may_propose(propose->ops.data, from)) {
        return;
    }
    if (!offer_decode(message, &offer)) {
        offer = (struct offer){.kind = OFFER_TRANSACTION, .transaction = message};
    }
    if (offer.kind == OFFER_TRANSACTION) {
        propose_queue_offered(propose, from, &offer);
    } else if (offer.kind == OFFER_WITHDRAW) {
        propose_queue_withdraw(propose, from, &offer);
    } else if (from == propose->role.leader) {
        propose_forward_answered(propose, &offer);
    }
}

/* The leader has answered that it does not lead. If the role does not change before, the next tick
 * tries again. */
void propose_rejected(struct propose *propose, uint64_t from, const uint8_t id[ONCE_ID_SIZE])
{
    struct proposal *proposal = propose_find(propose, id);

    if (proposal != NULL && from == propose->role.leader) {
        proposal->state = PROPOSAL_QUEUED;
    }
}

void propose_digest(struct propose *propose)
{
    propose->digest_due = true;
    propose->ops.wake(propose->ops.data);
}

void propose_pad(struct propose *propose, unsigned count)
{
    propose->pads_due = count;
    propose_digest(propose);
}

void propose_deliver(struct propose *propose)
{
    struct proposal *proposal;

    propose->delivering = true;
    while ((proposal = TAILQ_FIRST(&propose->done)) != NULL) {
        TAILQ_REMOVE(&propose->done, proposal, link);
        proposal->cb(proposal->data, &proposal->result);
        free_proposal(proposal);
    }
    propose->delivering = false;
    dispatch_all(propose);
    propose_queue_tell(propose);
}

/* While the log moves, a late proposal is probably in a queue. Copies would lengthen that queue
 * until all proposals are late. */
static uint64_t patience_ms(const struct propose *propose)
{
    bool moves =
        propose->applied_ms != 0 && propose->now_ms < propose->applied_ms + propose->resend_ms;

    return (uint64_t)propose->resend_ms * (moves ? PROPOSE_MOVING_PATIENCE : 1u);
}

static bool is_overdue(const struct propose *propose, const struct proposal *proposal)
{
    return proposal->state == PROPOSAL_SENT && propose->role.leader != 0 &&
           propose->now_ms >= propose->held_until_ms &&
           propose->now_ms - proposal->sent_ms >= patience_ms(propose);
}

static bool is_congested(const struct propose *propose)
{
    return admit_state(&propose->log, propose->now_ms) == ADMIT_CONGESTED ||
           admit_state(&propose->uplink, propose->now_ms) == ADMIT_CONGESTED;
}

void propose_tick(struct propose *propose, uint64_t now_ms)
{
    struct proposal *proposal, *next;

    propose->now_ms = now_ms;
    propose_queue_tick(propose);
    propose_forward_tick(propose);
    for (proposal = TAILQ_FIRST(&propose->pending); proposal != NULL; proposal = next) {
        next = TAILQ_NEXT(proposal, link);
        if (is_overdue(propose, proposal)) {
            proposal->state = PROPOSAL_QUEUED;
        }
        if (now_ms >= proposal->deadline_ms) {
            finish_failed(propose, proposal, proposal->copies > 0 ? QH_EUNKNOWN : QH_ETIMEOUT);
        } else if (propose_is_unwanted(proposal) &&
                   (proposal->state == PROPOSAL_QUEUED || proposal->queued != NULL)) {
            finish_failed(propose, proposal, proposal->copies > 0 ? QH_EUNKNOWN : QH_ECANCELED);
        }
    }
    if (is_congested(propose)) {
        propose->congested_until_ms = now_ms + PROPOSE_CONGESTION_END_MS;
    }
    propose_deliver(propose);
}

void propose_count_share(struct propose *propose, const uint8_t partition[PARTITION_ID_SIZE],
                         size_t size)
{
    struct propose_share *share = &propose->share;

    if (memcmp(share->partition, partition, PARTITION_ID_SIZE) == 0) {
        share->lead_size = number_min(share->lead_size + size, PROPOSE_SHARE_LEAD_SIZE_MAX);
    } else if (share->lead_size >= size) {
        share->lead_size -= size;
    } else {
        share->lead_size = size - share->lead_size;
        memcpy(share->partition, partition, PARTITION_ID_SIZE);
    }
}

bool propose_is_bystander(const struct propose *propose, const struct admit *line,
                          const uint8_t partition[PARTITION_ID_SIZE])
{
    return admit_state(line, propose->now_ms) == ADMIT_CONGESTED &&
           memcmp(partition, propose->share.partition, PARTITION_ID_SIZE) != 0;
}

struct propose_load propose_load(const struct propose *propose)
{
    uint64_t now_ms = propose->now_ms;
    struct propose_load load = {
        .changes_held = admit_holds(&propose->log, now_ms) ||
                        admit_holds(&propose->uplink, now_ms) || now_ms < propose->held_until_ms,
        .congested = now_ms < propose->congested_until_ms,
        .commits_slowly = admit_is_slow(&propose->log, now_ms),
    };

    if (load.congested) {
        memcpy(load.partition, propose->share.partition, PARTITION_ID_SIZE);
    }
    return load;
}

void propose_expire(struct propose *propose)
{
    struct proposal *proposal;

    while ((proposal = TAILQ_FIRST(&propose->pending)) != NULL) {
        finish_failed(propose, proposal, proposal->copies > 0 ? QH_EUNKNOWN : QH_ETIMEOUT);
    }
}

QH_RESULT propose_new(struct propose_ops ops, unsigned resend_ms, struct propose **ret_propose)
{
    struct propose *propose = calloc(1, sizeof *propose);

    if (propose == NULL) {
        return QH_ENOMEM;
    }
    propose->ops = ops;
    propose->resend_ms = resend_ms;
    TAILQ_INIT(&propose->pending);
    TAILQ_INIT(&propose->done);
    for (unsigned rank = 0; rank < QUEUE_RANKS; rank++) {
        TAILQ_INIT(&propose->queues[rank]);
    }
    TAILQ_INIT(&propose->appended);
    propose_forward_reset(propose);
    propose_append_reset(propose);
    *ret_propose = propose;
    return QH_OK;
}

void propose_set_resend(struct propose *propose, unsigned resend_ms)
{
    propose->resend_ms = resend_ms;
}

void propose_free(struct propose *propose)
{
    struct proposal *proposal;

    propose->role = (struct propose_role){0};
    propose->closing = true; /* callbacks may still call propose_submit() */
    while ((proposal = TAILQ_FIRST(&propose->pending)) != NULL) {
        finish_failed(propose, proposal, proposal->copies > 0 ? QH_EUNKNOWN : QH_ECANCELED);
    }
    propose_deliver(propose);
    propose_queue_clear(propose);
    free(propose);
}

unsigned propose_pending(const struct propose *propose)
{
    return propose->pending_count;
}

const struct propose_counters *propose_counters(const struct propose *propose)
{
    return &propose->counters;
}
