/* Watches the threads that may block on the disk. */
#include "node/life/watchdog.h"

#include <signal.h>
#include <unistd.h>

#include "base/log.h"
#include "base/number.h"
#include "base/os/thread.h"
#include "node/control/control_private.h"
#include "base/os/log_relay.h"
#include "node/disk/pulse.h"
#include "node/usage/usage.h"

#define STACK_SIZE (1u << 20)
#define SIGNAL_COUNT 2u
#define CALM_LOOKS 3u /* the replica needs a tick to take over a stall that this thread found */

static const int stop_signals[SIGNAL_COUNT] = {SIGTERM, SIGINT};

struct watchdog {
    struct pulse control;
    /* From the control thread. */
    _Atomic unsigned replica_wait_ms; /* 0: the replica finds the disk sound */
    _Atomic bool others_serve;        /* another node with a sound disk serves clients */
    /* To the control thread. */
    _Atomic unsigned thread_wait_ms;
    /* The rest belongs to the watchdog's thread. */
    struct node *node;
    uv_loop_t loop;
    uv_timer_t timer;
    uv_signal_t signals[SIGNAL_COUNT];
    unsigned stall_ms; /* the longest wait of the stall that was logged; 0: none */
    unsigned calm_looks;
    bool stopping;
    unsigned stopping_ms;
};

/* ---- the control thread ---- */

static bool others_serve(const struct job *job, uint64_t self)
{
    bool found = false;
    VIEW_SCOPED;
    const struct directory *directory = view_directory(job->node->view);

    for (unsigned i = 0; i < directory->node_count && !found; i++) {
        const struct directory_node *other = &directory->nodes[i];

        found = other->raft_id != self && node_kind_serves(other->kind) && !other->drained &&
                replica_hears_unlocked(control_replica(job->control), other->raft_id);
    }
    return found;
}

static void exchange(struct job *job)
{
    struct watchdog *watchdog = job->state;
    struct replica *replica = control_replica(job->control);
    struct replica_status status;

    replica_note_disk_wait(replica, atomic_load(&watchdog->thread_wait_ms));
    pulse_beat(&watchdog->control);
    replica_own_status(replica, &status);
    atomic_store(&watchdog->replica_wait_ms, status.disk_wait_ms);
    atomic_store(&watchdog->others_serve, others_serve(job, status.id));
}

/* Jobs do not run while the node stops. */
static void rest(struct job *job)
{
    struct watchdog *watchdog = job->state;

    pulse_rest(&watchdog->control);
}

const struct job_type watchdog_job = {
    .state_size = sizeof(struct watchdog), .run = exchange, .stop = rest};

/* ---- requests ---- */

/* The node's own requests and those of its control socket can go to no other node. */
static bool can_go_elsewhere(const struct request *request)
{
    return request->origin != REQUEST_FROM_CONTROL && !request->answered;
}

bool watchdog_refuses(struct request *request)
{
    if (!atomic_load(&request->node->control_blocked) || !can_go_elsewhere(request)) {
        return false;
    }
    request_answer(request, QH_EBUSY, NODE_DISK_STALLED);
    return true;
}

static void refuse_waiting(struct node *node)
{
    struct request *list = inbox_take_back(&node->control->inbox, can_go_elsewhere);

    while (list != NULL) {
        struct request *request = list;

        list = request->next;
        request->next = NULL;
        request_answer(request, QH_EBUSY, NODE_DISK_STALLED);
    }
}

/* ---- the watchdog's thread ---- */

static void tell_stall(struct watchdog *watchdog, const char *waiter, unsigned wait_ms)
{
    const char *dir = watchdog->node->config->data;

    watchdog->calm_looks = 0;
    if (watchdog->stall_ms == 0) {
        log_relay_use(LOG_RELAY_ALWAYS);
        log_event(LOG_LEVEL_ERROR, LOG_EVENT_DISK_STALLED,
                  LOG_FIELDS(LOG_TEXT("dir", dir), LOG_NUMBER("wait_ms", wait_ms)),
                  "disk stalled: %s has waited for %u ms dir=%s; the other nodes take over if they "
                  "can, and this node returns when its disk does; check the disk",
                  waiter, wait_ms, dir);
    }
    watchdog->stall_ms = (unsigned)number_max(watchdog->stall_ms, wait_ms);
}

static void tell_calm(struct watchdog *watchdog)
{
    const char *dir = watchdog->node->config->data;

    if (watchdog->stall_ms == 0) {
        log_relay_use(LOG_RELAY_IF_FULL);
    } else if (++watchdog->calm_looks == CALM_LOOKS) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_DISK_RECOVERED,
                  LOG_FIELDS(LOG_TEXT("dir", dir), LOG_NUMBER("wait_ms", watchdog->stall_ms)),
                  "disk recovered: the longest wait was %u ms dir=%s", watchdog->stall_ms, dir);
        watchdog->stall_ms = 0;
    }
}

static void look_at_threads(struct watchdog *watchdog)
{
    struct node *node = watchdog->node;
    unsigned replica_ms = atomic_load(&watchdog->replica_wait_ms);
    unsigned control_ms = pulse_look(&watchdog->control, WATCHDOG_LOOK_MS);
    unsigned writer_ms = node->usage != NULL ? usage_wait_ms(node->usage, WATCHDOG_LOOK_MS) : 0;
    bool blocked = control_ms >= REPLICA_DISK_LIMIT_MS;

    atomic_store(&watchdog->thread_wait_ms, (unsigned)number_max(control_ms, writer_ms));
    atomic_store(&node->control_blocked, blocked);
    if (blocked) {
        tell_stall(watchdog, "the control thread", control_ms);
        refuse_waiting(node);
    } else if (writer_ms >= REPLICA_DISK_LIMIT_MS) {
        tell_stall(watchdog, "a write of the usage log or the audit file", writer_ms);
    } else if (replica_ms != 0) {
        tell_stall(watchdog, "a write", replica_ms);
    } else {
        tell_calm(watchdog);
    }
    if (node->usage != NULL) {
        usage_send_away(node->usage,
                        watchdog->stall_ms != 0 && atomic_load(&watchdog->others_serve));
    }
}

/* The kernel prefers the control thread for a signal, even if it is in an uninterruptible sleep. No
 * handler runs then, and the signal stays pending. */
static bool stop_is_pending(void)
{
    sigset_t pending;

    return sigpending(&pending) == 0 &&
           (sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1);
}

/* Ending the process at any moment is safe, because the node must also survive a crash. */
static void look_at_stop(struct watchdog *watchdog)
{
    watchdog->stopping = watchdog->stopping || stop_is_pending();
    watchdog->stopping_ms += watchdog->stopping ? WATCHDOG_LOOK_MS : 0;
    if (watchdog->stopping_ms >= WATCHDOG_STOP_MS) {
        log_relay_use(LOG_RELAY_ALWAYS);
        log_event(LOG_LEVEL_ERROR, LOG_EVENT_NODE_STOPPED,
                  LOG_FIELDS(LOG_TEXT("reason", "an orderly stop took too long")),
                  "node stopped: an orderly stop took more than %u s dir=%s; check the disk "
                  "(nothing that the node acknowledged is lost)",
                  WATCHDOG_STOP_MS / 1000, watchdog->node->config->data);
        _exit(REPLICA_EXIT_FATAL);
    }
}

/* Time is counted in looks, so that a process that did not run blames nothing. */
static void on_timer(uv_timer_t *timer)
{
    look_at_threads(timer->data);
    look_at_stop(timer->data);
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct watchdog *watchdog = handle->data;

    (void)number;
    uv_signal_stop(handle);
    watchdog->stopping = true;
}

static void *run(void *data)
{
    struct watchdog *watchdog = data;

    thread_set_name("watchdog");
    view_thread_begin();
    (void)uv_run(&watchdog->loop, UV_RUN_DEFAULT);
    return NULL;
}

QH_RESULT watchdog_start(struct node *node)
{
    struct watchdog *watchdog = job_state(node->control, &watchdog_job);
    struct thread thread;

    watchdog->node = node;
    if (uv_loop_init(&watchdog->loop) != 0) {
        return QH_ESYSTEM;
    }
    for (unsigned i = 0; i < SIGNAL_COUNT; i++) {
        (void)uv_signal_init(&watchdog->loop, &watchdog->signals[i]);
        watchdog->signals[i].data = watchdog;
        (void)uv_signal_start(&watchdog->signals[i], on_signal, stop_signals[i]);
    }
    (void)uv_timer_init(&watchdog->loop, &watchdog->timer);
    watchdog->timer.data = watchdog;
    (void)uv_timer_start(&watchdog->timer, on_timer, WATCHDOG_LOOK_MS, WATCHDOG_LOOK_MS);
    return thread_start(run, watchdog, STACK_SIZE, &thread);
}
