/* The control thread's infrastructure: its queue, its tick, the start and the stop. */
#include "node/life/thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/scoped.h"
#include "hsm/formats.h"
#include "hsm/record.h"
#include "node/approval/expire.h"
#include "node/audit/blocks.h"
#include "node/audit/recovery.h"
#include "node/audit/retention.h"
#include "node/change/change.h"
#include "node/control/concerns.h"
#include "node/control/control_private.h"
#include "node/control/leadership.h"
#include "node/control/left_out.h"
#include "node/control/quorum_contact_tick.h"
#include "node/control/recovered.h"
#include "node/control/reserve.h"
#include "node/control/wait.h"
#include "node/disk/boot.h"
#include "node/disk/boot_watch.h"
#include "node/jobs/addresses.h"
#include "node/jobs/announce.h"
#include "node/jobs/jobs.h"
#include "node/control/client_seen.h"
#include "node/jobs/formats.h"
#include "node/jobs/login_clear.h"
#include "node/jobs/member_key.h"
#include "node/jobs/membership.h"
#include "node/jobs/names.h"
#include "node/jobs/soundness.h"
#include "node/jobs/sweep.h"
#include "node/jobs/tombstones.h"
#include "node/jobs/crashes.h"
#include "node/jobs/unlock_shares.h"
#include "node/jobs/watch.h"
#include "node/control/wear.h"
#include "node/control/zero_iv.h"
#include "node/life/founding.h"
#include "node/life/readiness.h"
#include "node/life/socket.h"
#include "node/life/watchdog.h"
#include "node/life/zeroize.h"
#include "node/recovery/backup.h"
#include "node/usage/anchor.h"
#include "raft-glue/base/tick.h"

/* The jobs, in the order in which they run within a tick. */
static const struct job_type *const jobs[] = {
    &watchdog_job, /* first, because any of the others may block on the disk */
    &reserve_job,        &reserve_refill_job,  &reserve_compact_job,
    &quorum_contact_job, &audit_recovery_job,  &membership_job,
    &formats_job,        &clocks_job,          &events_job,
    &watch_job,          &change_job,          &backup_job,
    &sweep_job,          &audit_blocks_job,    &audit_retention_job,
    &usage_anchor_job,   &approval_expire_job, &member_key_record_job,
    &member_key_ask_job, &unlock_shares_job,   &names_job,
    &announce_job,       &certificates_job,    &certificates_witness_job,
    &adopt_job,          &client_seen_job, /* after the certificates, whose check makes it write */
    &left_out_job,       &zeroize_job,         &repair_job,
    &rotation_job,       &sweep_expired_job,   &tombstones_job,
    &soundness_job,      &wear_count_job,      &wear_sweep_job,
    &zero_iv_job,        &credentials_job,     &concerns_job,
    &founding_job,       &successors_job,      &overload_job,
    &login_clear_job,    &former_keys_job,     &control_socket_job,
    &returns_job,        &crashes_job,         &crashes_trail_job,
};

static void open_own_files(struct control *control)
{
    quorum_contact_started(control);
    if (node_kind_serves(control->node->config->kind)) {
        crashes_start(control->node);
    }
}

/* Finish an init once the cluster's first records are on disk. The directory is then a node. */
static void note_founded(struct control *control)
{
    struct record_key key = record_key_settings();
    struct store_record record;

    if (control->founding &&
        store_get(replica_store(control->replica), record_key_bytes(&key), &record)) {
        control->founding = false;
        if (boot_commit(control->node->config) != QH_OK) {
            log_error("cannot remove %s/boot: remove it by hand, or the node will not start again",
                      control->node->config->data);
        }
        open_own_files(control);
    }
}

/* The format comes first, because it ends a node that cannot read the records. */
static void follow_records(struct control *control)
{
    view_enter();
    formats_job_changed(control, view_directory(control->node->view));
    leadership_follow(control->replica, view_directory(control->node->view));
    view_leave();
    membership_changed(control);
}

static void on_applied(void *data, struct bytes transaction, const struct store_answer *answer)
{
    struct control *control = data;

    if (control->replica != NULL && answer->status == STORE_APPLIED) {
        view_applied(control->node->view, replica_store(control->replica), transaction,
                     answer->revision);
        control_wait_check(control, clock_monotonic_ms());
        note_founded(control);
        readiness_publish(control);
        follow_records(control);
    }
}

/* @err is the result of loading the view. A node without its new view would answer from records
 * that it has told its peers are replaced. */
static void follow_load(struct control *control, enum qh_err err)
{
    if (err != QH_OK) {
        log_error("cannot open the records: %s; the limit of locked memory may be too low "
                  "(ulimit -l)",
                  err_message(err));
        _exit(err == QH_ENOMEM || err == QH_ESYSTEM ? REPLICA_EXIT_RESTART : REPLICA_EXIT_FATAL);
    }
    follow_records(control);
}

static void load_view(struct control *control)
{
    follow_load(control,
                view_load(control->node->view, control->keyring, replica_store(control->replica)));
}

static void on_restored(void *data)
{
    struct control *control = data;

    if (control->replica != NULL) {
        load_view(control);
    }
}

static void on_changed(void *data)
{
    struct control *control = data;

    readiness_tick(control, clock_monotonic_ms());
}

static void on_tick(uv_timer_t *timer)
{
    struct control *control = timer->data;
    uint64_t now_ms = clock_monotonic_ms();

    tick_schedule(timer, on_tick, CONTROL_TICK_MS);
    readiness_tick(control, now_ms);
    readiness_publish(control);
    readiness_tell_probes(control, now_ms); /* A job may ask this node's own probe port. */
    job_tick_all(control, now_ms);
    view_tick(control->node->view);
    control_wait_tick(control, now_ms);
}

static void on_posted(void *data, struct request *posted)
{
    struct control *control = data;

    while (posted != NULL) {
        struct request *request = posted;

        posted = request->next;
        request->next = NULL;
        if (control->state == CONTROL_STOPPING && !request->answered) {
            request_answer(request, QH_ECANCELED, "the node is stopping: ask another one");
        } else {
            request_step(request);
        }
    }
}

static bool post(struct request *request, enum request_place place)
{
    (void)place;
    request->next = NULL;
    return watchdog_refuses(request) || inbox_post(&request->node->control->inbox, request);
}

/* libuv calls this before the loop blocks. One log entry answers many changes, so the answers of
 * one loop iteration go to the service threads together. */
static void on_turn(uv_prepare_t *turn)
{
    const struct node *node = turn->data;

    node->gather(false);
    node->gather(true);
}

/* ---- unlocking ---- */

static void take_key(struct control *control, struct secret **cmk, struct keyring *keyring)
{
    control->cmk = *cmk;
    control->keyring = keyring;
    *cmk = NULL;
    member_key_look(control);
}

struct unlocking {
    uv_work_t work;
    struct request *request;
    struct secret **cmk;
    void (*done)(struct request *request, enum qh_err err);
    struct keyring *keyring;
    struct view_loading *loading;
};

static void open_objects(uv_work_t *work)
{
    struct unlocking *unlocking = work->data;

    view_thread_begin();
    view_loading_run(unlocking->loading);
    view_thread_end();
}

static void finish_unlock(uv_work_t *work, int status)
{
    struct unlocking *unlocking = work->data;
    struct control *control = unlocking->request->node->control;
    bool stopping = control->state == CONTROL_STOPPING;

    (void)status;
    control->unlocking = false;
    if (stopping) {
        view_loading_cancel(unlocking->loading);
        keyring_free(unlocking->keyring);
    } else {
        take_key(control, unlocking->cmk, unlocking->keyring);
        replica_set_key(control->replica, keyring_history_key(control->keyring));
        follow_load(control, view_loading_end(unlocking->loading, replica_store(control->replica)));
        readiness_publish(control);
    }
    unlocking->done(unlocking->request, stopping ? QH_ECANCELED : QH_OK);
    free(unlocking);
}

static QH_RESULT begin_unlock(struct control *control, struct unlocking *unlocking)
{
    enum qh_err err;

    if (control->keyring != NULL || control->unlocking) {
        return control->unlocking ? QH_EBUSY : QH_EEXIST;
    }
    err = keyring_new(*unlocking->cmk, control->cluster, &unlocking->keyring);
    if (err == QH_OK) {
        err = view_loading_begin(control->node->view, unlocking->keyring,
                                 replica_store(control->replica), &unlocking->loading);
    }
    if (err != QH_OK) {
        keyring_free(unlocking->keyring);
    }
    control->unlocking = err == QH_OK;
    return err;
}

void control_thread_unlock(struct request *request, struct secret **cmk,
                           void (*done)(struct request *request, enum qh_err err))
{
    struct control *control = request->node->control;
    struct unlocking *unlocking = malloc(sizeof *unlocking);
    enum qh_err err = QH_ENOMEM;

    if (unlocking != NULL) {
        *unlocking = (struct unlocking){
            .work.data = unlocking, .request = request, .cmk = cmk, .done = done};
        err = begin_unlock(control, unlocking);
    }
    if (err != QH_OK) {
        free(unlocking);
        done(request, err);
    } else if (store_record_count(replica_store(control->replica)) <= CONTROL_UNLOCK_AT_ONCE_MAX ||
               uv_queue_work(control->loop, &unlocking->work, open_objects, finish_unlock) != 0) {
        view_loading_run(unlocking->loading);
        finish_unlock(&unlocking->work, 0);
    }
}

/* ---- the start ---- */

static QH_RESULT start_replica(struct control *control, struct replica_config *replica)
{
    const struct node_config *config = control->node->config;
    struct replica_callbacks callbacks = {
        .data = control, .changed = on_changed, .applied = on_applied, .restored = on_restored};
    MEMORY_SCOPED char *counters = NULL;
    SCOPED(boot_tls_close) struct boot_tls tls = {0};
    enum qh_err err = boot_tls_open(config, control->cluster, &tls);

    if (err != QH_OK) {
        return err;
    }
    err = boot_counters_path(config, &counters);
    if (err == QH_OK) {
        replica->counters = counters;
        replica->mac_format = formats_version(FEATURE_ENTRY_MACS);
        replica->tls = (struct transport_tls){.ca_file = tls.ca_file,
                                              .cert_file = tls.cert_file,
                                              .key = tls.key,
                                              .format = formats_current()};
        err = replica_start(control->loop, replica, callbacks, &control->replica);
    }
    return err;
}

/* Start the replica, load the view and open the client port. The directory must be complete. */
static QH_RESULT open_cluster(struct control *control)
{
    const struct node_config *config = control->node->config;
    struct replica_config replica = {
        .dir = config->data,
        .self = {.port = config->peer_listen.port, .kind = config->kind},
        .preset = config->cross_region ? REPLICA_CROSS_REGION : REPLICA_REGION,
        .source = config->peer_source,
        .isolated = control->node->isolated};
    enum qh_err err;

    log_info("opening the data directory, which waits for its disk: dir=%s", config->data);
    (void)snprintf(replica.self.name, sizeof replica.self.name, "%s", config->node);
    (void)snprintf(replica.self.host, sizeof replica.self.host, "%s", config->peer_listen.host);
    err = addresses_load(&replica);
    if (err == QH_OK) {
        replica.left_out = left_out_load(control);
        err = start_replica(control, &replica);
    }
    if (err == QH_OK) {
        err = recovered_load(control);
    }
    if (err == QH_OK) {
        /* This must precede replica_set_key(), which can call on_changed(). */
        readiness_started(control, clock_monotonic_ms());
        if (control->keyring != NULL) {
            replica_set_key(control->replica, keyring_history_key(control->keyring));
        }
        control->state = CONTROL_STARTED;
        if (!control->founding) { /* They would keep boot_tidy() from removing a failed init. */
            open_own_files(control);
        }
        load_view(control);
        readiness_publish(control);
    }
    if (err == QH_OK && node_kind_serves(config->kind) && !control->node->isolated) {
        err = control->node->open_port(control->node);
    }
    return err;
}

QH_RESULT control_thread_open_cluster(struct control *control, const uint8_t cluster[16],
                                      struct secret **cmk, bool founding)
{
    memcpy(control->cluster, cluster, sizeof control->cluster);
    if (*cmk != NULL) {
        struct keyring *keyring;
        enum qh_err err = keyring_new(*cmk, control->cluster, &keyring);

        if (err != QH_OK) {
            return err;
        }
        take_key(control, cmk, keyring);
        readiness_publish(control);
    }
    control->founding = founding;
    return open_cluster(control);
}

/* Open the cluster if the data directory holds a node. Otherwise wait for an init or join. */
static QH_RESULT open_directory(struct control *control)
{
    SECRET_SCOPED struct secret *cmk = NULL; /* NULL again if the thread has taken it */
    uint8_t cluster[16];
    enum qh_err err = boot_inspect(control->node->config, cluster);

    if (err == QH_ENOTFOUND) {
        log_info("waiting for init or join: node=%s control=%s", control->node->config->node,
                 control->node->config->control);
        return QH_OK;
    }
    if (err == QH_OK && node_kind_has_master_key(control->node->config->kind)) {
        err = boot_load_cmk(control->node->config, cluster, &cmk);
    }
    return err == QH_OK ? control_thread_open_cluster(control, cluster, &cmk, false) : err;
}

/* The wait for the names is not the disk's, and is therefore not watched. */
static QH_RESULT load(struct control *control)
{
    const struct node_config *config = control->node->config;
    struct boot_watch watch;
    enum qh_err err;

    boot_watch_begin(&watch, config->data);
    boot_tidy(config);
    names_load(config);
    boot_watch_end(&watch);
    (void)names_await(config); /* a listener without an address fails when it is opened */
    boot_watch_begin(&watch, config->data);
    err = open_directory(control);
    if (err == QH_OK) {
        readiness_publish(control);
        err = control->node->isolated ? QH_OK : control_socket_open(control);
    }
    boot_watch_end(&watch);
    return err;
}

QH_RESULT control_thread_start(struct node *node, uv_loop_t *loop)
{
    struct control *control = calloc(1, sizeof *control);
    enum qh_err err;

    if (control == NULL) {
        return QH_ENOMEM;
    }
    node->control = control;
    node->post[REQUEST_CONTROL] = post;
    control->node = node;
    control->loop = loop;
    control->stop = control_thread_stop;
    for (size_t i = 0; i < sizeof jobs / sizeof jobs[0]; i++) {
        if (job_add(control, jobs[i]) != QH_OK) {
            return QH_ENOMEM;
        }
    }
    if (inbox_init(&control->inbox, loop, CONTROL_POSTED_MAX, on_posted, control) != QH_OK) {
        return QH_ESYSTEM;
    }
    (void)uv_timer_init(loop, &control->tick);
    control->tick.data = control;
    (void)uv_prepare_init(loop, &control->turn);
    control->turn.data = node;
    (void)uv_prepare_start(&control->turn, on_turn);
    view_thread_begin();
    err = load(control);
    if (err == QH_OK) {
        zeroize_tell_mark(control);
        tick_schedule(&control->tick, on_tick, CONTROL_TICK_MS);
    }
    return err;
}

static void finish_stop(void *data)
{
    struct control *control = data;

    if (control->node->services != NULL) {
        control->node->close_port(control->node);
    }
    control->stopped(control->stopped_data);
}

void control_thread_stop(struct control *control, void (*stopped)(void *data), void *data)
{
    if (control->state == CONTROL_STOPPING) {
        return;
    }
    control->state = CONTROL_STOPPING;
    control->stopped = stopped;
    control->stopped_data = data;
    /* Deliver the gathered answers now. The loop may not run again, and the service threads wait
     * for all answers. */
    (void)uv_prepare_stop(&control->turn);
    control->node->gather(false);
    /* Clients learn at their next ping that they must use another node. */
    readiness_publish(control);
    control_socket_close(control);
    control_wait_cancel(control);
    job_stop_all(control);
    if (control->replica == NULL) {
        finish_stop(control);
    } else {
        replica_stop(control->replica, finish_stop, control);
    }
}
