/* One node without threads, disks and Raft. */
#include "tests/search/rig.h"

#include <errno.h>
#include <pthread.h>
#include <sodium.h>
#include <string.h>

#include "base/log.h"
#include "base/number.h"
#include "node/approval/expire.h"
#include "node/audit/blocks.h"
#include "node/audit/retention.h"
#include "node/change/change.h"
#include "node/control/control_private.h"
#include "node/control/wait.h"
#include "node/descriptors.h"
#include "node/dispatch.h"
#include "node/jobs/sweep.h"
#include "node/jobs/tombstones.h"
#include "node/life/zeroize.h"
#include "node/login/login_pending.h"
#include "node/login/pincache.h"
#include "node/recovery/backup.h"
#include "node/request/streams.h"
#include "node/usage/queue.h"
#include "node/usage/usage.h"
#include "node/view/keycache.h"
#include "node/view/view_rcu.h"
#include "store/store_private.h"
#include "tests/search/must.h"
#include "wire/frame.h"

#define FIRST_UNIX_S 1800000000u
#define TASKS_MAX 8192u /* A view that is replaced releases each tombstone in a task. */
#define HELD_MAX (RIG_CALLS_MAX * USE_ITEMS_MAX)
#define UNDO_MAX 16u
#define TICKS_MAX 12u
#define SLOW_MS 4000u

/* Work that another thread would do. It runs when the present call has returned. */
struct task {
    struct request *request;   /* to continue, or to deliver if it is answered */
    struct buffer transaction; /* or this one to apply */
    uint8_t id[ONCE_ID_SIZE];  /* of the transaction */
    propose_cb applied;
    void *data;
    struct rcu_head *garbage; /* or this to release */
    void (*release)(struct rcu_head *head);
    void (*call)(void); /* or this to call */
};

struct connection {
    struct caller caller; /* first, so that request->caller points to the whole */
    struct rig_answer *answer;
};

static struct {
    struct node node;
    struct control control;
    struct node_config config;
    struct store *store;
    uint64_t unix_s;
    uint64_t version, last_version;
    struct task tasks[TASKS_MAX];
    unsigned task_first, task_end;
    struct rig_log log;
    Quadhsm__Response *response; /* of the last rig_ask() */
    uint64_t now_ms;
    /* The node uses @view, or @old_view while it lags. No transaction is applied to @old_view. */
    struct view *view, *old_view;
    uint64_t old_version;
    const struct store *old_store;
    enum rig_lag lag;
    bool follows;
    struct task held[HELD_MAX]; /* proposals that are slow, or lost and without a transaction */
    unsigned held_count;
    bool concurrent; /* several requests are under way */
    /* The transactions since the view showed @undo_version. 0: the view must be loaded again. */
    uint64_t undo_version;
    struct buffer undo[UNDO_MAX];
    unsigned undo_count;
} rig = {.now_ms = 1000000};

/* ---- in place of threads ---- */

static void later(struct task task)
{
    QH_ASSERT(rig.task_end - rig.task_first < TASKS_MAX);
    rig.tasks[rig.task_end++ % TASKS_MAX] = task;
}

void rig_later(void (*call)(void))
{
    later((struct task){.call = call});
}

static bool resume(struct request *request)
{
    later((struct task){.request = request});
    return true;
}

static bool post(struct request *request, enum request_place place)
{
    (void)place;
    return resume(request);
}

WRAPS(urcu_memb_call_rcu);
void __wrap_urcu_memb_call_rcu(struct rcu_head *head, void (*release)(struct rcu_head *head))
{
    later((struct task){.garbage = head, .release = release});
}

WRAPS(urcu_memb_synchronize_rcu);
void __wrap_urcu_memb_synchronize_rcu(void)
{
}

/* The usage log believes that it has a thread, and usage_queue_push() below does its work. The view
 * loads its objects by itself if it gets no thread. */
WRAPS(pthread_create);
int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes,
                          void *(*run)(void *data), void *data)
{
    (void)attributes;
    (void)run;
    (void)data;
    *thread = pthread_self();
    return rig.node.usage == NULL ? 0 : EAGAIN;
}

static struct buffer copy_of(struct bytes bytes)
{
    struct buffer copy;

    MUST(buffer_copy(bytes, &copy));
    return copy;
}

static void deliver(struct request *request)
{
    struct rig_answer *answer = ((struct connection *)request->caller)->answer;

    QH_ASSERT(answer->response == NULL);
    *answer = (struct rig_answer){.response = request->response,
                                  .logged_in = request->ticket.role != HSM_ROLE_NONE,
                                  .uses_before = rig.log.use_count};
    if (request->state_free != NULL) {
        request->state_free(request->state); /* which may read the response */
        request->state_free = NULL;
    }
    request->response = NULL;
    request_free(request);
}

WRAPS(usage_queue_push);
bool __wrap_usage_queue_push(struct usage_queue *queue, struct usage_entry *entry)
{
    (void)queue;
    QH_ASSERT(rig.log.use_count < RIG_EVENTS_MAX);
    rig.log.uses[rig.log.use_count++] = copy_of((struct bytes){entry->event, entry->size});
    if (entry->request != NULL) {
        entry->request->run = request_deliver;
        (void)resume(entry->request);
    }
    free(entry);
    return true;
}

/* ---- in place of Raft and of the other nodes ---- */

WRAPS(replica_store);
const struct store *__wrap_replica_store(const struct replica *replica)
{
    (void)replica;
    return rig.lag == RIG_CURRENT ? rig.store : rig.old_store;
}

static bool is_pending(const uint8_t id[ONCE_ID_SIZE])
{
    for (unsigned i = rig.task_first; i != rig.task_end + rig.held_count; i++) {
        const struct task *task =
            i < rig.task_end ? &rig.tasks[i % TASKS_MAX] : &rig.held[i - rig.task_end];

        if (task->applied != NULL && memcmp(task->id, id, ONCE_ID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

WRAPS(replica_propose);
QH_RESULT __wrap_replica_propose(struct replica *replica, struct bytes transaction,
                                 const struct propose_terms *terms, propose_cb cb, void *data)
{
    struct task task = {.applied = cb, .data = data};
    struct txn txn;

    (void)replica;
    (void)terms;
    MUST(txn_decode(transaction, &txn));
    if (is_pending(txn.id)) {
        return QH_EEXIST;
    }
    memcpy(task.id, txn.id, sizeof task.id);
    rig.log.proposed = true;
    if (rig.lag < RIG_UNANSWERED) {
        task.transaction = copy_of(transaction);
    }
    if (rig.lag < RIG_SLOW) {
        later(task);
    } else {
        QH_ASSERT(rig.held_count < HELD_MAX);
        rig.held[rig.held_count++] = task;
    }
    return QH_OK;
}

WRAPS(replica_hears);
bool __wrap_replica_hears(const struct replica *replica, uint64_t id)
{
    const struct directory_node *node = directory_node(rig_directory(), id);

    (void)replica;
    return node != NULL && strcmp(node->name, RIG_SILENT_NODE) != 0;
}

WRAPS(replica_hears_unlocked);
bool __wrap_replica_hears_unlocked(const struct replica *replica, uint64_t id)
{
    return __wrap_replica_hears(replica, id);
}

WRAPS(replica_stores);
bool __wrap_replica_stores(const struct replica *replica, uint64_t id)
{
    return __wrap_replica_hears(replica, id);
}

WRAPS(replica_may_take_over);
bool __wrap_replica_may_take_over(const struct replica *replica, uint64_t id)
{
    return __wrap_replica_hears(replica, id);
}

WRAPS(replica_hears_serving);
bool __wrap_replica_hears_serving(const struct replica *replica, uint64_t id)
{
    return __wrap_replica_hears_unlocked(replica, id);
}

WRAPS(replica_status);
void __wrap_replica_status(const struct replica *replica, struct replica_status *ret_status)
{
    const struct directory *directory = rig_directory();
    bool leads = !rig.follows || rig.lag == RIG_DEPOSED;

    *ret_status = (struct replica_status){
        .id = 1, .generation = 1, .leader = 1, .leading = leads, .ready = leads};
    for (unsigned i = 0; i < directory->node_count; i++) {
        struct replica_peer_status *peer = &ret_status->peers[ret_status->peer_count++];

        peer->id = directory->nodes[i].raft_id;
        peer->voter = node_kind_votes(directory->nodes[i].kind);
        peer->standby = !peer->voter;
        peer->clock_known = true;
        peer->connected = __wrap_replica_hears(replica, peer->id);
        memcpy(peer->name, directory->nodes[i].name, sizeof peer->name);
    }
}

WRAPS(replica_own_status);
void __wrap_replica_own_status(const struct replica *replica, struct replica_status *ret_status)
{
    __wrap_replica_status(replica, ret_status);
    ret_status->peer_count = 0;
}

WRAPS(zeroize_wait);
void __wrap_zeroize_wait(struct request *request)
{
    request_answer(request, QH_OK, NULL);
}

static void note_writes(struct bytes transaction)
{
    struct txn txn;

    MUST(txn_decode(transaction, &txn));
    for (unsigned i = 0; i < txn.write_count; i++) {
        struct bytes key = txn.writes[i].key;

        rig.log.written |= RIG_LETTER(key.base[0]);
        if (key.base[0] == 'e' && txn.writes[i].kind == TXN_PUT) {
            QH_ASSERT(rig.log.event_count < RIG_EVENTS_MAX);
            memcpy(rig.log.events[rig.log.event_count].base, key.base, key.size);
            rig.log.events[rig.log.event_count++].size = key.size;
        } else if (key.base[0] != 'r' && key.base[0] != 'q' && key.base[0] != 'b') {
            rig.log.changed = true;
            rig.version = ++rig.last_version;
        }
    }
}

static void catch_up(void)
{
    rig.lag = RIG_CURRENT;
    rig.node.view = rig.view;
    rig.node.has_leader = true;
}

static void note_undo(struct bytes transaction)
{
    if (rig.undo_version != 0 && rig.undo_count < UNDO_MAX) {
        rig.undo[rig.undo_count++] = copy_of(transaction);
    } else {
        rig.undo_version = 0;
    }
}

/* The store refuses only a transaction of a node that lags, or one of concurrent requests. */
static struct store_answer apply(struct bytes transaction)
{
    struct store_answer answer = store_apply(rig.store, transaction);

    QH_ASSERT(answer.status == STORE_APPLIED || rig.follows || rig.concurrent);
    catch_up();
    if (answer.status == STORE_APPLIED) {
        note_writes(transaction);
        note_undo(transaction);
        view_applied(rig.view, rig.store, transaction, answer.revision);
    }
    return answer;
}

static void end_proposal(struct task *task)
{
    struct propose_result result = {.outcome = PROPOSE_FAILED, .err = QH_EUNKNOWN};

    if (task->transaction.size > 0) {
        result = (struct propose_result){.answer = apply(buffer_bytes(task->transaction))};
        result.outcome = result.answer.status == STORE_APPLIED ? PROPOSE_APPLIED : PROPOSE_REFUSED;
        buffer_free(&task->transaction);
    }
    task->applied(task->data, &result);
}

static void run_tasks(void)
{
    while (rig.task_first != rig.task_end) {
        struct task task = rig.tasks[rig.task_first++ % TASKS_MAX];

        if (task.request != NULL) {
            task.request->run(task.request);
        } else if (task.garbage != NULL) {
            task.release(task.garbage);
        } else if (task.call != NULL) {
            task.call();
        } else {
            end_proposal(&task);
        }
    }
}

/* ---- in place of the clocks ---- */

WRAPS(clock_unix_ms);
uint64_t __wrap_clock_unix_ms(void)
{
    return rig.unix_s * 1000;
}

/* This time passes only in tick(), so no deadline depends on the speed of the machine. */
WRAPS(clock_monotonic_ms);
uint64_t __wrap_clock_monotonic_ms(void)
{
    return rig.now_ms;
}

WRAPS(clock_monotonic_ns);
uint64_t __wrap_clock_monotonic_ns(void)
{
    return __wrap_clock_monotonic_ms() * 1000000;
}

/* The time of a move has really passed, so no record is overdue. */
WRAPS(grace_watch);
void __wrap_grace_watch(struct grace *grace, const struct store *store, uint64_t unix_ms,
                        uint64_t now_ms, uint32_t keep_s)
{
    (void)store;
    (void)now_ms;
    (void)keep_s;
    *grace = (struct grace){.now_unix_s = unix_ms / 1000};
}

/* ---- the node ---- */

static const struct job_type *const periodic[] = {
    &sweep_expired_job, &sweep_job, &approval_expire_job, &audit_blocks_job, &audit_retention_job};

static void drop_line(void *data, enum log_level level, const char *line)
{
    (void)data;
    if (level == LOG_LEVEL_ERROR) {
        DIE("the node logs an error: %s", line);
    }
}

void rig_open(void)
{
    log_set_level(LOG_LEVEL_ERROR);
    log_set_sink(drop_line, NULL);
    rig.config = (struct node_config){.node = "one", .request_timeout_ms = 60000};
    rig.config.data = rig.config.state = wire_borrow("/nonexistent");
    rig.node = (struct node){.config = &rig.config,
                             .control = &rig.control,
                             .readiness = QUADHSM__READINESS__READINESS_READY,
                             .has_leader = true,
                             .generation = 1,
                             .descriptors = descriptors,
                             .begin = dispatch_begin};
    for (unsigned i = 0; i < REQUEST_PLACES; i++) {
        rig.node.post[i] = post;
    }
    rig.control.node = &rig.node;
    rig.control.state = CONTROL_STARTED;
    rig.control.replica = (struct replica *)&rig; /* only compared with NULL */
    MUST(secret_new(KEYRING_CMK_SIZE, &rig.control.cmk));
    randombytes_buf(secret_bytes(rig.control.cmk), KEYRING_CMK_SIZE);
    randombytes_buf(rig.control.cluster, sizeof rig.control.cluster);
    MUST(keyring_new(rig.control.cmk, rig.control.cluster, &rig.control.keyring));
    MUST(view_new(&rig.view));
    MUST(view_new(&rig.old_view));
    rig.node.view = rig.view;
    MUST(streams_new(&rig.node.streams));
    MUST(usage_start(&rig.node));
    MUST(job_add(&rig.control, &change_job));
    MUST(job_add(&rig.control, &backup_job));
    MUST(job_add(&rig.control, &tombstones_job));
    for (size_t i = 0; i < COUNT(periodic); i++) {
        MUST(job_add(&rig.control, periodic[i]));
    }
}

/* A view that lacked objects would refuse moves, and so hide what they can do. */
static void load_view(void)
{
    rig.undo_version = 0;
    MUST(view_load(rig.node.view, rig.control.keyring, rig.store));
    for (unsigned i = 0; i < rig_directory()->partition_count; i++) {
        const uint8_t *id = rig_directory()->partitions[i].id;
        struct record_key objects = record_prefix_objects(id);

        QH_ASSERT(view_object_count(rig.node.view, id) ==
                  store_count_prefix(rig.store, record_key_bytes(&objects)));
    }
    keycache_clear(keycache_mine()); /* revisions repeat */
}

/* Give @view the revision of @store, whose records it shows already. */
static void show_revision(struct view *view, const struct store *store)
{
    static const uint8_t nothing[TXN_HEADER_SIZE] = {TXN_VERSION};

    view_applied(view, store, (struct bytes){nothing, sizeof nothing}, store_revision(store));
}

void rig_reset(void)
{
    store_free(rig.store);
    MUST(store_new(&rig.store));
    rig.unix_s = FIRST_UNIX_S;
    rig.version = ++rig.last_version;
    load_view();
}

void rig_put_plain(struct record_key key, struct bytes value)
{
    static const uint8_t id[ONCE_ID_SIZE];
    struct txn_builder builder;
    struct buffer encoded;

    txn_build_plain(&builder, id, 0);
    txn_build_put(&builder, record_key_bytes(&key), value, 0);
    MUST(txn_build_end(&builder, &encoded));
    QH_ASSERT(apply(buffer_bytes(encoded)).status == STORE_APPLIED);
    run_tasks();
    buffer_free(&encoded);
}

void rig_put(struct record_key key, const ProtobufCMessage *message)
{
    struct buffer value;

    MUST(record_seal(rig.control.keyring, &key, (struct bytes){NULL, 0}, message, &value));
    rig_put_plain(key, buffer_bytes(value));
    buffer_free(&value);
}

void rig_prune(void)
{
    struct job *job = job_find(&rig.control, &tombstones_job);
    const struct record_key *place = job->state;

    do {
        job_run_now(job);
        run_tasks();
    } while (place->size > 0);
}

/* A node is busy for these requests until the sweep has ended, and a client waits for that. The
 * sweep's changes are not those of the request. */
static void wait_for_sweep(const Quadhsm__Request *message)
{
    struct record_key marks = record_prefix("u");
    bool changed = rig.log.changed;
    unsigned written = rig.log.written;

    if (message->op_case == QUADHSM__REQUEST__OP_RECORD_RESTORE ||
        store_count_prefix(rig.store, record_key_bytes(&marks)) > 0) {
        job_run_now(job_find(&rig.control, &sweep_job));
        run_tasks();
        rig.log.changed = changed;
        rig.log.written = written;
    }
}

/* Let time pass for the requests that wait. Slow proposals arrive, and lost ones time out. */
static void tick(uint64_t passed_ms)
{
    rig.now_ms += passed_ms;
    if (passed_ms >= SLOW_MS) {
        for (unsigned i = 0; i < rig.held_count; i++) {
            later(rig.held[i]);
        }
        rig.held_count = 0;
    }
    control_wait_tick(&rig.control, rig.now_ms);
    run_tasks();
    job_run_now(job_find(&rig.control, &change_job));
    run_tasks();
}

void rig_lag(enum rig_lag lag, const struct rig_saved *old)
{
    if (lag == RIG_CURRENT) {
        return;
    }
    if (rig.old_version != old->version) {
        rig.old_version = old->version;
        MUST(view_load(rig.old_view, rig.control.keyring, old->store));
    }
    show_revision(rig.old_view, old->store);
    rig.old_store = old->store;
    rig.node.view = rig.old_view;
    rig.node.has_leader = lag != RIG_ALONE;
    rig.lag = lag;
    rig.follows = true;
}

/* A node that was cut off remembers the wrong PINs that it could not count, until they expire. */
static void end_lag(void)
{
    uint64_t passed_ms = rig.lag == RIG_CURRENT ? 0 : LOGIN_PENDING_MS;

    catch_up();
    rig.follows = false;
    tick(passed_ms);
}

void rig_send(struct rig_call *calls, unsigned count)
{
    struct connection connections[RIG_CALLS_MAX];
    unsigned ticks = 0;

    QH_ASSERT(count > 0 && count <= RIG_CALLS_MAX);
    if (rig.lag == RIG_CURRENT) {
        wait_for_sweep(calls[0].message);
    }
    rig.concurrent = count > 1 || calls[0].message->op_case == QUADHSM__REQUEST__OP_USE_MANY;
    for (unsigned i = 0; i < count; i++) {
        struct request *request;

        calls[i].answer.response = NULL;
        connections[i] = (struct connection){.caller = {.node = &rig.node,
                                                        .principal = calls[i].principal,
                                                        .resume = resume,
                                                        .deliver = deliver},
                                             .answer = &calls[i].answer};
        request = request_new(&connections[i].caller, calls[i].message);
        QH_ASSERT(request != NULL);
        request_submit(request);
    }
    run_tasks();
    for (unsigned i = 0; i < count; i++) {
        for (; calls[i].answer.response == NULL; ticks++) {
            if (ticks == TICKS_MAX) {
                DIE("a request gets no answer");
            }
            tick((UINT64_C(1) << 2 * ticks) - 1);
        }
    }
    if (rig.follows) {
        end_lag();
    }
    rig.concurrent = false;
}

struct rig_answer rig_ask(Quadhsm__Request *message, const uint8_t *fingerprint)
{
    struct rig_call call = {.message = message, .principal.origin = REQUEST_FROM_JOINER};
    bool follows = rig.follows;
    uint8_t id[ONCE_ID_SIZE];

    wire_message_free(rig.response != NULL ? &rig.response->base : NULL);
    if (fingerprint != NULL) {
        call.principal.origin = REQUEST_FROM_CLIENT;
        memcpy(call.principal.fingerprint, fingerprint, FINGERPRINT_SIZE);
    }
    randombytes_buf(id, sizeof id);
    message->id = 1;
    message->request_id = wire_bytes((struct bytes){id, sizeof id});
    rig_send(&call, 1);
    rig.response = call.answer.response;
    if (rig.response->result_case == QUADHSM__RESPONSE__RESULT_USE_RESULTS) {
        rig.response->error = rig.response->use_results->results[0]->error; /* a move has one */
        rig.response->basis = rig.response->use_results->results[0]->basis;
    }
    if (!follows && rig.response->error == QH_EBUSY) {
        DIE("an earlier request has left something in the node: %s", rig.response->detail);
    }
    return call.answer;
}

void rig_settle(void)
{
    tick(number_max(STREAMS_IDLE_MS, BACKUP_IDLE_MS) + 1);
    pincache_clear();
    streams_expire(rig.node.streams, rig.now_ms);
    job_run_now(job_find(&rig.control, &backup_job));
    run_tasks();
}

void rig_wait(uint64_t seconds)
{
    rig.unix_s += seconds;
    rig.log.changed = true;
    for (size_t i = 0; i < COUNT(periodic); i++) {
        job_run_now(job_find(&rig.control, periodic[i]));
        run_tasks();
    }
}

const struct rig_log *rig_log(void)
{
    return &rig.log;
}

void rig_forget(void)
{
    while (rig.log.use_count > 0) {
        buffer_free(&rig.log.uses[--rig.log.use_count]);
    }
    rig.log.event_count = rig.log.written = 0;
    rig.log.changed = rig.log.proposed = false;
}

struct node *rig_node(void)
{
    return &rig.node;
}

const struct store *rig_store(void)
{
    return rig.store;
}

const struct directory *rig_directory(void)
{
    return view_directory(rig.node.view);
}

const struct keyring *rig_keyring(void)
{
    return rig.control.keyring;
}

struct bytes rig_master_key(void)
{
    return (struct bytes){secret_view(rig.control.cmk), KEYRING_CMK_SIZE};
}

uint64_t rig_unix_s(void)
{
    return rig.unix_s;
}

/* ---- saving ---- */

/* The store's trees are copied on write, so two stores can share them. */
static struct store *share(const struct store *store)
{
    struct store *copy;

    MUST(store_new(&copy));
    copy->now = store->now;
    copy->now.records = tree_share(&store->now.records);
    copy->expiring = tree_share(&store->expiring);
    return copy;
}

struct rig_saved rig_save(void)
{
    return (struct rig_saved){share(rig.store), rig.unix_s, rig.version};
}

void rig_restore(const struct rig_saved *saved)
{
    store_free(rig.store);
    rig.store = share(saved->store);
    rig.unix_s = saved->unix_s;
    if (rig.version != saved->version) {
        rig.version = saved->version;
        load_view();
    }
    show_revision(rig.view, rig.store);
}

/* A partition that comes, goes or gets another key takes its objects with it. */
static bool can_undo(const struct store *store)
{
    bool partitions = false, objects = false;
    struct store_record record;
    struct txn txn;

    for (unsigned at = 0; at < rig.undo_count; at++) {
        MUST(txn_decode(buffer_bytes(rig.undo[at]), &txn));
        for (const struct txn_write *write = txn.writes; write < txn.writes + txn.write_count;
             write++) {
            if (write->key.base[0] == 'p' &&
                (write->kind != TXN_PUT || !store_get(store, write->key, &record))) {
                return false;
            }
            partitions = partitions || write->key.base[0] == 'p';
            objects = objects || write->key.base[0] == 'o';
        }
    }
    return !partitions || !objects;
}

/* The view takes only the keys from a transaction, and reads their records from the store. So the
 * same transactions lead it back. */
void rig_undo(const struct rig_saved *saved)
{
    bool undoes = rig.undo_version == saved->version && rig.version != saved->version &&
                  can_undo(saved->store);

    for (; rig.undo_count > 0; buffer_free(&rig.undo[--rig.undo_count])) {
        if (undoes) {
            view_applied(rig.view, saved->store, buffer_bytes(rig.undo[rig.undo_count - 1]),
                         store_revision(saved->store));
        }
    }
    if (undoes) {
        run_tasks();
        keycache_clear(keycache_mine());
        rig.version = saved->version;
    }
    rig_restore(saved);
    rig.undo_version = saved->version;
}

void rig_saved_close(struct rig_saved *saved)
{
    store_free(saved->store);
    saved->store = NULL;
}
