/* Changes of the store on behalf of requests. */
#include "node/change/change.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/explain.h"
#include "base/number.h"
#include "crypto/core/seal.h"
#include "hsm/keyring.h"
#include "node/approval/text.h"
#include "node/audit/event.h"
#include "node/change/gates.h"
#include "node/change/rights.h"
#include "node/change/room.h"
#include "node/change/stored_values.h"
#include "node/change/terms.h"
#include "node/change/turns.h"
#include "node/control/change_list_private.h"
#include "node/control/freeze.h"
#include "node/control/reserve.h"
#include "node/control/wait.h"
#include "wire/frame.h"
#include "wire/operation.h"

struct change {
    struct change *next; /* in a list of struct delayed */
    struct request *request;
    change_build build;
    void (*then)(struct request *request); /* NULL: answer the request */
    void (*work)(struct request *request); /* for change_precheck(); otherwise NULL */
    void (*redo)(struct request *request); /* from change_redo(); otherwise NULL */
    uint8_t id[ONCE_ID_SIZE];              /* from bind_id(), or next_id() after a fence */
    unsigned attempts, attempts_max;
    bool before;      /* started by change_run_before() */
    struct turn turn; /* only if @before */
    uint64_t barrier; /* the barrier that retry_after_barrier() began, or 0 */
    void (*otherwise)(struct request *request); /* from change_run_optional(), or NULL */
    uint64_t until_ms;                          /* only with @otherwise */
    struct terms_place place;
};

struct delayed {
    struct change *parked;        /* the same request is already in progress */
    struct change *after_barrier; /* this node would answer them, but may be behind */
    struct turns turns;           /* of the changes of change_run_before() */
    struct terms_places places;
};

static struct delayed *delayed_of(const struct change *change)
{
    return job_state(change->request->node->control, &change_job);
}

/* Free the change, and return its request. */
static struct request *end(struct change *change)
{
    struct request *request = change->request;

    request->change = NULL;
    free(change);
    return request;
}

/* Returns when the change stops waiting for a majority. */
static uint64_t deadline_of(const struct change *change)
{
    uint64_t deadline_ms = change->request->deadline_ms;

    return change->otherwise != NULL ? number_min(change->until_ms, deadline_ms) : deadline_ms;
}

static void answer(struct change *change, enum qh_err err, const char *detail)
{
    void (*otherwise)(struct request * request) = change->otherwise;

    if (otherwise != NULL &&
        (err == QH_ENOQUORUM || err == QH_EUNKNOWN || err == QH_ETIMEOUT || err == QH_EBUSY) &&
        request_reset_response(change->request) == QH_OK) {
        otherwise(end(change));
    } else {
        request_answer(end(change), err, detail);
    }
}

/* Answer with the response as it was built, or continue with @then. The response may be a refusal:
 * for a wrong PIN, the change only counts the failure. */
static void answer_response(struct change *change)
{
    RUNNING_SCOPED(change->request->cause);
    struct request *request = change->request;
    void (*then)(struct request * request) = change->then;

    if (then == NULL || request->response->error != QH_OK) {
        answer(change, (enum qh_err)request->response->error, NULL);
    } else {
        then(end(change));
    }
}

/* The response's own revision may rise before it is sent. The objects that the change has written
 * get the exact one, because a later change can name it as its condition. */
static void set_revision(Quadhsm__Response *response, uint64_t revision)
{
    bool has_objects = response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS;

    response->revision = revision;
    for (size_t i = 0; has_objects && i < response->objects->n_objects; i++) {
        Quadhsm__Object *object = response->objects->objects[i];

        if (object->ref != NULL && object->ref->id.len > 0) {
            object->revision = revision;
        }
    }
}

/* Load the stored answer of a request that was done before. */
static QH_RESULT load_answer(struct change *change)
{
    struct request *request = change->request;
    struct control *control = request->node->control;
    uint8_t key[ONCE_KEY_SIZE];
    struct store_record record;
    ProtobufCMessage *message;
    SECRET_SCOPED struct secret *plain = NULL;
    enum qh_err err;

    txn_once_key(change->id, key);
    if (!store_get(control_store(control), (struct bytes){key, sizeof key}, &record)) {
        return QH_EUNKNOWN; /* the stored answer has expired */
    }
    err = keyring_open(control_keyring(control), record.key, record.value, &plain, NULL);
    if (err != QH_OK) {
        return err;
    }
    err = wire_unpack(&quadhsm__response__descriptor,
                      (struct bytes){secret_view(plain), secret_size(plain)}, &message);
    if (err == QH_OK) {
        wire_message_free(&request->response->base);
        request->response = (Quadhsm__Response *)message;
        set_revision(request->response, record.create_revision);
    }
    return err == QH_OK ? stored_values_fill(request) : err;
}

/* A fenced id cannot be used again. Every node derives the same next id, so that a later copy of
 * the request finds the outcome at any node. */
static void next_id(struct change *change)
{
    const struct control *control = change->request->node->control;
    uint8_t mac[SEAL_MAC_SIZE];

    seal_mac(keyring_once_key(control_keyring(control)),
             (struct bytes){change->id, sizeof change->id}, mac);
    memcpy(change->id, mac, sizeof change->id);
}

/* Return true if the store has the request's answer. This advances change->id past fenced ids. */
static bool was_done(struct change *change)
{
    const struct store *store = control_store(change->request->node->control);
    uint8_t key[ONCE_KEY_SIZE];
    struct store_record record;

    txn_once_key(change->id, key);
    while (store_get(store, (struct bytes){key, sizeof key}, &record)) {
        if (record.value.size > 0) {
            return true;
        }
        next_id(change);
        txn_once_key(change->id, key);
    }
    return false;
}

static void attempt(struct change *change);

static void answer_duplicate(struct change *change)
{
    enum qh_err err = load_answer(change);

    change->request->basis = QUADHSM__BASIS__BASIS_CONFIRMED;
    if (err == QH_OK) {
        answer_response(change);
    } else {
        answer(change, err, NULL);
    }
}

static QH_RESULT seal_answer(struct change *change, struct buffer *ret_sealed)
{
    struct control *control = change->request->node->control;
    uint8_t key[ONCE_KEY_SIZE];
    SCOPED(wire_frame_free) struct buffer frame = {0};
    enum qh_err err;

    /* The stored answer must not be empty, because an empty value marks a fenced id. */
    change->request->response->id = change->request->message->id;
    change->request->response->progress = false;
    if (protobuf_c_message_get_packed_size(&change->request->response->base) == 0) {
        change->request->response->revision = 1; /* load_answer() overwrites this */
    }
    err = wire_pack(&change->request->response->base, &frame);
    if (err == QH_OK) {
        err = stored_values_empty(change->request, &frame);
    }
    if (err != QH_OK) {
        return err;
    }
    txn_once_key(change->id, key);
    return keyring_seal(control_keyring(control), (struct bytes){key, sizeof key}, 0,
                        wire_frame_body(frame), ret_sealed);
}

static const char not_made[] = "the change was not made; keys without approvals stay usable; bring "
                               "a majority of the voters back";
static const char not_confirmed[] =
    "no majority of the voters confirmed the change in time, so it may still happen; keys without "
    "approvals stay usable; bring a majority of the voters back";

static const char not_subtracted[] =
    "each use of this key is subtracted from its approval, and no majority of the voters confirmed "
    "that in time";

static const char not_waited_for[] =
    "the node stopped before the change was confirmed, so it may still happen: ask another one";

static const char contended[] = "others keep changing the same thing: try again";

/* Returns true if the disk of this node, or those of too many voters, take no change now. */
static bool lacks_disks(const struct change *change)
{
    const struct node *node = change->request->node;

    return atomic_load(&node->withdrawn) || reserve_has_fault(node);
}

static void answer_no_majority(struct change *change)
{
    answer(change, QH_ENOQUORUM, change->before ? not_subtracted : not_made);
}

/* The change may be in the log of some node. The client retries at another node with the same
 * id. */
static void answer_unknown(struct change *change)
{
    const struct control *control = change->request->node->control;

    answer(change, QH_EUNKNOWN,
           control_is_stopping(control) ? not_waited_for
           : change->before             ? not_subtracted
                                        : not_confirmed);
}

static void answer_failure(struct change *change, enum qh_err err)
{
    if (lacks_disks(change)) {
        answer(change, err == QH_EUNKNOWN ? err : QH_EBUSY, reserve_explain(change->request->node));
    } else if (err == QH_ETIMEOUT) {
        answer_no_majority(change);
    } else if (err == QH_EUNKNOWN) {
        answer_unknown(change);
    } else {
        answer(change, err, "the node is stopping: ask another one");
    }
}

/* ---- changes that take turns ---- */

static void answer_crowded(struct change *change)
{
    answer(change, QH_EBUSY,
           "earlier uses of this key still wait to be subtracted from its approval: use the key "
           "from fewer threads, or allow more time");
}

/* An approved use that is spent after the client has given up is lost. The request may have taken
 * long to come here, and so may its answer. It therefore waits for only half of its time. */
static bool is_late(const struct change *change)
{
    const struct request *request = change->request;
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t waited_ms = now_ms - request->began_ns / 1000000u;
    uint64_t commits_ms = change->turn.commit_ms * TURN_SPARE_COMMITS;

    return now_ms + (waited_ms > commits_ms ? waited_ms : commits_ms) >= request->deadline_ms;
}

/* Answer a change that waits for its turn, if it needs none or cannot use it. */
static bool leaves_line(struct turn *turn)
{
    struct change *change = turn->data;
    const struct request *request = change->request;

    if (was_done(change) && load_answer(change) == QH_OK) {
        answer_response(change); /* another node made it meanwhile */
    } else if (lacks_disks(change) || control_is_stopping(request->node->control)) {
        answer_failure(change, QH_EBUSY);
    } else if (atomic_load(&request->caller->gone)) {
        answer(change, QH_ECANCELED, "the connection was closed");
    } else if (control_is_alone(request->node)) {
        answer_no_majority(change);
    } else if (is_late(change)) {
        answer_crowded(change);
    } else {
        return false;
    }
    return true;
}

static void take_turn(struct turn *turn)
{
    if (!leaves_line(turn)) {
        attempt(turn->data);
    }
}

/* Returns false if the change may be built now. */
static bool waits_for_turn(struct change *change)
{
    enum turn_wait wait = turns_wait(&delayed_of(change)->turns, &change->turn);

    if (wait == TURN_LINE_FULL) {
        answer_crowded(change);
    }
    return wait != TURN_FREE;
}

/* ---- proposals ---- */

static void take_result(struct change *change, const struct propose_result *result)
{
    RUNNING_SCOPED(change->request->cause);

    if (result->outcome != PROPOSE_FAILED) {
        change->request->basis = QUADHSM__BASIS__BASIS_CONFIRMED;
    }
    switch (result->outcome) {
    case PROPOSE_APPLIED:
        set_revision(change->request->response, result->answer.revision);
        audit_event_log(change->request);
        answer_response(change);
        return;
    case PROPOSE_DUPLICATE:
        attempt(change); /* finds the stored answer, or the next id if this one was fenced */
        return;
    case PROPOSE_REFUSED:
        if (result->fenced) {
            next_id(change);
        }
        if (change->before && !result->fenced) {
            take_turn(&change->turn);
        } else {
            attempt(change);
        }
        return;
    case PROPOSE_FAILED:
        if (result->err == QH_EBUSY) {
            answer(change, QH_EBUSY, terms_refuse(change->request, result->retry_after_ms));
        } else {
            answer_failure(change, result->err);
        }
        return;
    }
}

static void on_result(void *data, const struct propose_result *result)
{
    struct change *change = data;
    struct turn_line line = STAILQ_HEAD_INITIALIZER(line);
    struct turns *turns;

    terms_end(&change->place);
    if (!change->before) {
        take_result(change, result);
        return;
    }
    turns = &delayed_of(change)->turns;
    turns_end(&change->turn, result->outcome != PROPOSE_FAILED && !result->fenced,
              clock_monotonic_ms(), &line);
    take_result(change, result);
    turns_pass(turns, &line, take_turn);
}

/* Propose @list as a transaction that also stores the answer under r/<id>. */
static QH_RESULT propose_list(struct change *change, const struct change_list *list)
{
    struct request *request = change->request;
    struct control *control = request->node->control;
    uint64_t now_ms = clock_monotonic_ms();
    SCOPED(buffer_free) struct buffer sealed = {0};
    SCOPED(buffer_free) struct buffer encoded = {0};
    struct propose_terms terms;
    enum qh_err err;

    if (now_ms >= deadline_of(change)) {
        return QH_ETIMEOUT;
    }
    err = seal_answer(change, &sealed);
    if (err != QH_OK) {
        return err;
    }
    err = change_list_encode(list, change->id, control_store(control), buffer_bytes(sealed),
                             &encoded);
    if (err != QH_OK) {
        return err;
    }
    terms = terms_begin(&delayed_of(change)->places, &change->place, request,
                        (unsigned)(deadline_of(change) - now_ms));
    return replica_propose(control_replica(control), buffer_bytes(encoded), &terms, on_result,
                           change);
}

/* An earlier copy of the request is still in progress on this node, and its client may have
 * disconnected. Keep the change until change_job finds the outcome of that copy. */
static void park(struct change *change)
{
    struct delayed *delayed = delayed_of(change);

    change->attempts--;
    change->next = delayed->parked;
    delayed->parked = change;
}

static void propose_or_park(struct change *change, const struct change_list *list,
                            const char *detail)
{
    enum qh_err err = propose_list(change, list);

    if (err != QH_OK) {
        terms_end(&change->place);
    }
    if (err == QH_EEXIST) {
        park(change);
    } else if (err == QH_ETIMEOUT) {
        answer(change, err, "the change was not made: its deadline had passed");
    } else if (err != QH_OK) {
        answer(change, err, detail);
    } else if (change->before) {
        turns_begin(&delayed_of(change)->turns, &change->turn, clock_monotonic_ms());
    }
}

/* Delay an answer that no transaction confirms: a refusal with @err, or a success with nothing to
 * write. This node may lag behind or be a deposed leader, so either can be wrong. This is the rule
 * of node/confirmation.h for a request that cannot run again from its beginning: the node waits for
 * a barrier, and then builds the change again. A change that @writes has passed the gates, so the
 * reserve allows its barrier. Returns false if the answer is final. */
static bool retry_after_barrier(struct change *change, enum qh_err err, bool writes)
{
    struct request *request = change->request;
    struct control *control = request->node->control;
    struct delayed *delayed;

    if (control_is_sole_voter(control)) {
        request->basis = QUADHSM__BASIS__BASIS_CONFIRMED;
    }
    if (request->basis == QUADHSM__BASIS__BASIS_CONFIRMED || err == QH_ENOMEM ||
        err == QH_ESYSTEM) {
        return false;
    }
    if (!control_is_started(control) || (err != QH_OK && control_is_alone(request->node))) {
        request->basis = QUADHSM__BASIS__BASIS_UNCONFIRMED;
        return false;
    }
    if (!writes && !reserve_take_barrier(request)) {
        request->basis = QUADHSM__BASIS__BASIS_UNCONFIRMED;
        if (err == QH_OK) {
            answer(change, QH_ENOQUORUM, RESERVE_NO_BARRIER);
        }
        return err == QH_OK;
    }
    delayed = job_state(control, &change_job);
    change->next = delayed->after_barrier;
    delayed->after_barrier = change;
    change->barrier = control_wait_paced_barrier(control);
    return true;
}

/* Build the change, let the gates judge it, and add its audit event. */
static QH_RESULT build_list(const struct change *change, struct change_list *list,
                            const char **ret_detail)
{
    VIEW_SCOPED;
    struct request *request = change->request;
    const struct control *control = request->node->control;
    const struct store *store = control_store(control);
    enum qh_err err = rights_check(request, ret_detail);

    if (err == QH_OK) {
        err = change->build(request, store, list, ret_detail);
    }
    if (err == QH_OK) {
        err = gates_pass(request, list, ret_detail);
    }
    if (err == QH_ELIMIT && *ret_detail == NULL) {
        *ret_detail = explain_take_limit();
    }
    return err == QH_OK ? list->err : err;
}

QH_RESULT change_redo(struct request *request, void (*redo)(struct request *request))
{
    request->change->redo = redo;
    return QH_ECONFLICT;
}

/* The request keeps its id, so it spends no second approval. */
static void restart(struct request *request)
{
    if (request_rewind(request) == QH_OK) {
        request_run_on(request, REQUEST_CALLER, request->node->begin);
    } else {
        request_answer(request, QH_ENOMEM, NULL);
    }
}

QH_RESULT change_restart(struct request *request)
{
    return change_redo(request, restart);
}

static void hand_back(struct change *change)
{
    void (*redo)(struct request * request) = change->redo;

    if (clock_monotonic_ms() >= change->request->deadline_ms) {
        answer(change, QH_ECONFLICT, contended);
    } else {
        redo(end(change));
    }
}

/* Another node's copy of the request may have been applied since the last look, even in the batch
 * that refused this one. Built again, the change would be refused for its own effect. */
static void attempt(struct change *change)
{
    RUNNING_SCOPED(change->request->cause);
    struct request *request = change->request;
    struct change_list list = {.err = QH_OK};
    const char *detail = NULL;
    enum qh_err err, refusal;
    bool compared;

    if (was_done(change)) {
        answer_duplicate(change);
        return;
    }
    if (change->before && waits_for_turn(change)) {
        return;
    }
    if (change->attempts++ == change->attempts_max) {
        answer(change, QH_ECONFLICT, contended);
        return;
    }
    err = request_reset_response(request);
    if (err == QH_OK) {
        err = build_list(change, &list, &detail);
    }
    if (change->redo != NULL) {
        change_list_clear(&list);
        hand_back(change);
        return;
    }
    /* A refusal with a text of its own is in the response. One that proposes an approval counts
     * too, because the cluster may have that approval, already signed. */
    refusal = err == QH_OK && (list.count == 0 || request->response->error == QH_EAPPROVAL)
                  ? (enum qh_err)request->response->error
                  : err;
    /* An administrative change does not compare all that it reads. If its first barrier has come
     * too late, it therefore needs another one. */
    compared = err == QH_OK && list.count > 0 && rights_compare(request, &list) &&
               request->basis != QUADHSM__BASIS__BASIS_UNCONFIRMED;
    if ((refusal == QH_OK && compared) ||
        !retry_after_barrier(change, refusal, err == QH_OK && list.count > 0)) {
        if (err != QH_OK) {
            answer(change, err, detail);
        } else if (list.count == 0) {
            answer_response(change);
        } else {
            propose_or_park(change, &list, detail);
        }
    }
    change_list_clear(&list);
}

#define ID_DATA_SIZE \
    (ONCE_ID_SIZE + 1u + 4u + FINGERPRINT_SIZE + 1u + PARTITION_ID_SIZE + APPROVAL_HASH_SIZE)

/* Derive the id under which the answer is stored. The id depends on the caller, the operation and
 * the partition. For change_run_before() it also depends on the operation's data. Otherwise one
 * approval would cover any number of signatures that are requested with the same id. */
static void bind_id(struct change *change, const struct keyring *keyring)
{
    const struct request *request = change->request;
    const ProtobufCBinaryData *partition = &request->message->partition;
    uint8_t data[ID_DATA_SIZE], mac[SEAL_MAC_SIZE], hash[APPROVAL_HASH_SIZE];
    struct bytes_writer writer;

    bytes_writer_init(&writer, data, sizeof data);
    bytes_write_span(&writer, request->message->request_id.data, ONCE_ID_SIZE);
    bytes_write_u8(&writer, (uint8_t)request->origin);
    bytes_write_u32(&writer, (uint32_t)request->message->op_case);
    bytes_write_span(&writer, request->fingerprint, FINGERPRINT_SIZE);
    bytes_write_u8(&writer, (uint8_t)partition->len);
    bytes_write_span(&writer, partition->data, partition->len);
    if (change->before) {
        approval_text_hash(request->message->op_case, operation_message(request->message), hash);
        bytes_write_span(&writer, hash, sizeof hash);
    }
    QH_ASSERT(!writer.failed);
    seal_mac(keyring_once_key(keyring), (struct bytes){data, writer.size}, mac);
    memcpy(change->id, mac, sizeof change->id);
}

static void begin(struct request *request)
{
    struct change *change = request->change;
    void (*work)(struct request * request) = change->work;
    struct control *control = request->node->control;

    if (control_replica(control) == NULL) {
        answer(change, QH_EUNINITIALIZED,
               "run quadhsm node init --cluster NAME --admin NAME or quadhsm node join "
               "--token-file FILE on it");
        return;
    }
    if (control_keyring(control) == NULL) {
        answer(change, QH_ELOCKED, "run quadhsm node unlock on it, or ask another node");
        return;
    }
    bind_id(change, control_keyring(control));
    if (was_done(change)) {
        if (request->response == NULL && request_reset_response(request) != QH_OK) {
            answer(change, QH_ENOMEM, NULL);
            return;
        }
        answer_duplicate(change);
    } else if (lacks_disks(change)) {
        answer_failure(change, QH_EBUSY);
    } else if (control_is_alone(request->node)) {
        answer_no_majority(change);
    } else if (work != NULL && freeze_revision(control_store(control)) == 0 &&
               !room_is_lacking(request)) {
        work(end(change));
    } else {
        attempt(change);
    }
}

static void run(struct request *request, const struct change *what)
{
    struct change *change;

    if (request->message->request_id.len != ONCE_ID_SIZE) {
        request_answer(request, QH_EINVAL, "a change needs a request id of 16 bytes");
        return;
    }
    change = calloc(1, sizeof *change);
    if (change == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    QH_ASSERT(request->change == NULL);
    *change = *what;
    change->request = request;
    change->turn.data = change;
    request->change = change;
    if (what->work == NULL) {
        request_forbid_repeat(request);
    }
    request_run_on(request, REQUEST_CONTROL, begin);
}

void change_run_then(struct request *request, change_build build,
                     void (*then)(struct request *request))
{
    run(request,
        &(struct change){.build = build, .then = then, .attempts_max = CHANGE_ATTEMPTS_MAX});
}

/* A follower loses against the leader's own changes until those pause. Only the deadline ends its
 * attempts, because a conflict would end the call while another node may still make the change. */
void change_run_before(struct request *request, const uint8_t key[OBJECT_ID_SIZE],
                       change_build build, void (*then)(struct request *request))
{
    struct change change = {.build = build, .then = then, .attempts_max = UINT_MAX, .before = true};

    memcpy(change.turn.key, key, sizeof change.turn.key);
    run(request, &change);
}

void change_run_contended(struct request *request, change_build build)
{
    run(request, &(struct change){.build = build, .attempts_max = CHANGE_CONTENDED_ATTEMPTS_MAX});
}

void change_run_optional(struct request *request, change_build build, uint64_t until_ms,
                         void (*otherwise)(struct request *request))
{
    run(request, &(struct change){.build = build,
                                  .attempts_max = CHANGE_CONTENDED_ATTEMPTS_MAX,
                                  .otherwise = otherwise,
                                  .until_ms = until_ms});
}

/* This node may lag behind the end of a freeze, so its refusal is confirmed like any other. */
static enum qh_err build_precheck(struct request *request, const struct store *store,
                                  struct change_list *list, const char **ret_detail)
{
    enum qh_err err = freeze_check(store, ret_detail);

    (void)list;
    if (err == QH_OK) {
        err = room_precheck(request, ret_detail);
    }
    return err == QH_OK ? change_redo(request, request->change->work) : err;
}

void change_precheck(struct request *request, void (*work)(struct request *request))
{
    run(request, &(struct change){
                     .build = build_precheck, .work = work, .attempts_max = CHANGE_ATTEMPTS_MAX});
}

void change_run(struct request *request, change_build build)
{
    change_run_then(request, build, NULL);
}

/* Build the changes that retry_after_barrier() delayed again, once this node has caught up. */
static void look_again(const struct job *job)
{
    const struct control *control = job->control;
    struct delayed *delayed = job->state;
    struct change *after_barrier = delayed->after_barrier;

    delayed->after_barrier = NULL;
    while (after_barrier != NULL) {
        struct change *change = after_barrier;

        after_barrier = change->next;
        if (was_done(change) || control_wait_barrier_done(control, change->barrier)) {
            change->request->basis = QUADHSM__BASIS__BASIS_CONFIRMED;
            attempt(change);
        } else if (lacks_disks(change) || control_is_stopping(control)) {
            answer_failure(change, QH_EBUSY);
        } else if (control_is_alone(job->node) || job->now_ms >= deadline_of(change)) {
            answer_no_majority(change); /* This node's own answer may be wrong. */
        } else {
            change->next = delayed->after_barrier;
            delayed->after_barrier = change;
        }
    }
}

static bool is_of_client(const void *data)
{
    const struct change *change = data;

    return change->request->caller->principal.origin == REQUEST_FROM_CLIENT;
}

static void continue_delayed(struct job *job)
{
    struct delayed *delayed = job->state;
    struct change *parked = delayed->parked;

    delayed->parked = NULL; /* both loops may park a change */
    if (control_replica(job->control) != NULL &&
        (control_is_alone(job->node) || reserve_has_fault(job->node))) {
        /* Only this node may be cut off, so its clients get time to ask another one. */
        replica_abandon(control_replica(job->control), on_result, is_of_client);
    }
    turns_sift(&delayed->turns, leaves_line);
    look_again(job);
    while (parked != NULL) {
        struct change *change = parked;

        parked = change->next;
        if (was_done(change)) {
            answer_duplicate(change);
        } else if (lacks_disks(change)) {
            answer_failure(change, QH_EUNKNOWN);
        } else if (control_is_stopping(job->control) || job->now_ms >= deadline_of(change)) {
            answer_unknown(change);
        } else {
            attempt(change);
        }
    }
}

const struct job_type change_job = {
    .state_size = sizeof(struct delayed), .run = continue_delayed, .stop = continue_delayed};
