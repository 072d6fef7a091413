/* Makes a node destroy its data, and lets requests wait until other nodes have destroyed theirs. */
#include "node/life/zeroize.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/distance.h"
#include "base/log.h"
#include "base/os/folder.h"
#include "base/text.h"
#include "crypto/pki/pki.h"
#include "node/control/control_private.h"
#include "node/disk/boot.h"
#include "node/disk/box.h"
#include "node/disk/path.h"
#include "node/disk/shred.h"
#include "node/disk/tls_cert.h"
#include "node/life/zeroize_report.h"
#include "wire/frame.h"

/* These times grow with the distance between the nodes: see far_ms(). */
#define SETTLE_MS 2000u   /* time until no thread of any node holds an opened key */
#define TOGETHER_MS 1000u /* a node stays this long, so that the others learn of the order */
#define DELIVER_MS 300u   /* time for the answer to leave the process */
#define NOTE_MS 500u      /* time for the event to reach the other nodes' audit trail */

#define LAST_MS 10000u  /* a node leaves after this time in any case */
#define MARK "zeroized" /* a file in the data directory that the next start reports */
#define ORDER_PURPOSE "quadhsm zeroize cluster\n"
#define ORDER_TEXT_ROOM 64u

struct waiting {
    struct waiting *next;
    struct request *request;
    uint64_t begun_ms;
    uint64_t revision; /* of the record that makes nodes compact; unused if @cluster */
    bool cluster;
    bool ended[NODES_MAX]; /* indexed by the position in the membership */
};

struct zeroize {
    struct control *control; /* set when the keys are destroyed */
    uv_timer_t timer;        /* ends the process */
    struct waiting *waiting;
    uint64_t order;    /* the revision of the last order that was checked */
    uint64_t ended_ms; /* when the keys on disk were destroyed; 0: not yet */
    uint64_t answered_ms;
    bool socket_gone;               /* another daemon can start in the directory */
    struct request *request;        /* the request of zeroize_node(), or NULL */
    Quadhsm__ZeroizeReport *report; /* the report in its response, or NULL */
};

static unsigned far_ms(const struct node *node, unsigned least_ms, unsigned round_trips)
{
    return distance_limit_ms(least_ms, round_trips, atomic_load(&node->round_trip_ms));
}

/* ---- the disk ---- */

static void add_remains(void *data, const char *text)
{
    const struct zeroize *zeroize = data;

    log_warning("zeroize: this remains: %s", text);
    if (zeroize->report != NULL) {
        zeroize_report_add(zeroize->report, "%s", text);
    }
}

/* Destroy the key files first. Without them, nothing else on the disk can be decrypted. */
static void destroy_keys(struct zeroize *zeroize, struct control *control)
{
    static const char *const names[] = {"cmk",         "cmk.next",           BOX_FILE,
                                        BOX_NEXT,      "tls/" TLS_KEY_PLAIN, "tls/" TLS_KEY_SEALED,
                                        BOX_OLD_SPARE, "tls/" TLS_KEY_NEXT};
    const struct node_config *config = control->node->config;
    struct shred shred = {.remains = add_remains, .data = zeroize};
    char *path = NULL;

    if (boot_has_next(config)) { /* The node does not record the path of that file. */
        add_remains(zeroize,
                    "the key file of an unfinished `quadhsm node rekey --file PATH`, if there "
                    "is one: destroy it, because it opens copies of the data directory");
    }
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (asprintf(&path, "%s/%s", config->data, names[i]) >= 0) {
            shred_path(&shred, path);
            free(path);
        }
    }
    if (config->unlock_file != NULL) {
        shred_with_target(&shred, config->unlock_file);
    }
    /* A rekey to another method makes this file also for a node that has an unlock.file. */
    if (path_in_state(config, ".tls-key", &path) == QH_OK) {
        shred_with_target(&shred, path);
        free(path);
    }
    if (boot_counters_path(config, &path) == QH_OK) {
        shred_path(&shred, path);
        free(path);
    }
    zeroize->control = control;
    zeroize->ended_ms = clock_monotonic_ms();
}

static void destroy_data(struct zeroize *zeroize)
{
    const struct node_config *config = zeroize->control->node->config;
    struct shred shred = {.remains = add_remains, .data = zeroize};
    static const uint8_t text[] = "This node was zeroized.\n";
    enum qh_err err;

    shred_below(&shred, config->data, MARK);
    err = folder_replace(config->data, MARK, (struct bytes){text, sizeof text - 1});
    if (err != QH_OK && err != QH_ENOTFOUND) {
        log_warning("the next start will not say that the node was zeroized: %s", err_message(err));
    }
}

/* ---- the end ---- */

static bool has_no_socket(const struct zeroize *zeroize)
{
    return access(zeroize->control->node->config->control, F_OK) != 0;
}

static void on_last(uv_timer_t *timer)
{
    struct zeroize *zeroize = timer->data;

    zeroize->report = NULL;
    /* Files may have been written since on_stopped(). A new control socket, however, belongs to a
     * daemon that was started meanwhile, and so do the files. */
    if (!zeroize->socket_gone || has_no_socket(zeroize)) {
        destroy_data(zeroize);
    }
    _exit(0);
}

static void on_stopped(void *data)
{
    struct zeroize *zeroize = data;
    struct request *request = zeroize->request;

    (void)uv_timer_stop(&zeroize->control->tick); /* the tick has no work left */
    destroy_data(zeroize);
    zeroize->socket_gone = has_no_socket(zeroize);
    log_event(LOG_LEVEL_WARNING, LOG_EVENT_ZEROIZED, NULL,
              "zeroized: the keys and data of this node are destroyed node=%s dir=%s; a start "
              "finds an empty node, which waits for init or join",
              zeroize->control->node->config->node, zeroize->control->node->config->data);
    if (request != NULL) {
        zeroize->request = NULL;
        request_answer(request, QH_OK, NULL);
    }
    uv_update_time(zeroize->control->loop); /* destroying the data took a while */
    (void)uv_timer_init(zeroize->control->loop, &zeroize->timer);
    zeroize->timer.data = zeroize;
    (void)uv_timer_start(&zeroize->timer, on_last, DELIVER_MS, 0);
}

static void cancel_waiting(struct job *job)
{
    struct zeroize *zeroize = job->state;

    while (zeroize->waiting != NULL) {
        struct waiting *waiting = zeroize->waiting;

        zeroize->waiting = waiting->next;
        request_answer(waiting->request, QH_ECANCELED,
                       "it is done, but the node stops before the others have followed: ask again");
        free(waiting);
    }
}

void zeroize_node(struct request *request)
{
    struct control *control = request->node->control;
    struct zeroize *zeroize = job_state(control, &zeroize_job);

    if (control->replica == NULL) {
        request_answer(request, QH_EUNINITIALIZED, "there is nothing to destroy");
        return;
    }
    if (zeroize->ended_ms != 0 || control->state != CONTROL_STARTED) {
        request_answer(request, QH_ECONFLICT, "the node is stopping, or destroys its keys already");
        return;
    }
    zeroize->report = request_result(request->response, QUADHSM__RESPONSE__RESULT_ZEROIZED);
    zeroize->request = request;
    log_warning("zeroize: this node destroys its keys and data, as asked at its control socket");
    destroy_keys(zeroize, control);
    if (zeroize->report != NULL) {
        zeroize_report_add(zeroize->report,
                           "other data nodes, if any are left: they keep the keys; with a "
                           "majority, `quadhsm node remove %s` ends this membership",
                           control->node->config->node);
        zeroize_report_backups(zeroize->report, control->keyring, replica_store(control->replica));
        zeroize_report_add(zeroize->report, "this machine's audit.file and /var/backups/quadhsm, "
                                            "and copies of its disk, such as snapshots");
    }
}

/* ---- the cluster's order ---- */

struct bytes zeroize_order_key(void)
{
    return text_bytes("s/zeroize");
}

static struct bytes order_text(const struct control *control, uint8_t room[ORDER_TEXT_ROOM])
{
    struct bytes_writer writer;
    struct replica_status status;

    control_own_status(control, &status);
    bytes_writer_init(&writer, room, ORDER_TEXT_ROOM);
    bytes_write_span(&writer, ORDER_PURPOSE, strlen(ORDER_PURPOSE));
    bytes_write_span(&writer, control->cluster, sizeof control->cluster);
    bytes_write_u64(&writer, status.generation);
    return (struct bytes){room, writer.size};
}

QH_RESULT zeroize_order_make(const struct control *control, const struct secret *ca_key,
                             uint8_t ret_value[SIGNER_SIGNATURE_SIZE_MAX], size_t *ret_size)
{
    uint8_t room[ORDER_TEXT_ROOM];

    return signer_sign(ca_key, order_text(control, room), ret_value, ret_size);
}

static QH_RESULT check_order(const struct control *control, struct bytes signature)
{
    uint8_t room[ORDER_TEXT_ROOM];
    SCOPED(buffer_free) struct buffer cert = {NULL, 0};
    enum qh_err err = tls_cert_read_authority(control->node->config, &cert);

    return err == QH_OK ? pki_signed_check(buffer_bytes(cert), order_text(control, room), signature)
                        : err;
}

static void look_for_order(struct zeroize *zeroize, struct control *control)
{
    struct store_record record;
    enum qh_err err;

    if (!store_get(replica_store(control->replica), zeroize_order_key(), &record) ||
        record.mod_revision == zeroize->order) {
        return;
    }
    zeroize->order = record.mod_revision;
    err = check_order(control, record.value);
    if (err != QH_OK) {
        log_error("an order to destroy the cluster is refused: %s; it is not signed by the "
                  "cluster's authority for this generation: see who leads the cluster",
                  err_message(err));
        return;
    }
    log_warning("zeroize: the security officer destroys the cluster, and this node its keys");
    destroy_keys(zeroize, control);
    replica_tell_ended(control->replica);
}

/* Nodes leave together, so that each learns that the change is committed. */
static bool may_leave(const struct zeroize *zeroize, uint64_t now_ms)
{
    const struct node *node = zeroize->control->node;
    struct replica_status status;

    if (zeroize->request != NULL) {
        /* Only this node is destroyed, so it need not wait for its peers. */
        return now_ms >= zeroize->ended_ms + far_ms(node, NOTE_MS, 1);
    }
    if (zeroize->waiting != NULL || now_ms < zeroize->ended_ms + far_ms(node, TOGETHER_MS, 1) ||
        now_ms < zeroize->answered_ms + far_ms(node, DELIVER_MS, 0)) {
        return false;
    }
    if (now_ms >= zeroize->ended_ms + LAST_MS) {
        return true;
    }
    replica_status(zeroize->control->replica, &status);
    for (unsigned i = 0; i < status.peer_count; i++) {
        if (status.peers[i].connected && !status.peers[i].ended) {
            return false;
        }
    }
    return true;
}

/* ---- requests that wait ---- */

static void report_cluster(Quadhsm__ZeroizeReport *report, const struct waiting *waiting,
                           const struct replica_status *status)
{
    for (unsigned i = 0; i < status->peer_count; i++) {
        if (!waiting->ended[i]) {
            zeroize_report_add(report,
                               "node %s: it was not reached and still has all keys; run `quadhsm "
                               "zeroize node` on its machine",
                               status->peers[i].name);
        }
    }
}

static bool is_over(struct waiting *waiting, const struct replica_status *status, uint64_t now_ms)
{
    const struct node *node = waiting->request->node;
    bool all = true;

    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct replica_peer_status *peer = &status->peers[i];

        waiting->ended[i] = waiting->ended[i] || peer->ended;
        /* A node announces that it has ended before it closes its connection. */
        all = all && (waiting->cluster ? waiting->ended[i] || !peer->connected
                                       : peer->compacted >= waiting->revision || !peer->connected);
    }
    return (all && now_ms >= waiting->begun_ms + far_ms(node, SETTLE_MS, 4)) ||
           now_ms >= waiting->begun_ms + ZEROIZE_WAIT_MS ||
           now_ms + far_ms(node, ZEROIZE_ANSWER_MS, 1) >= waiting->request->deadline_ms;
}

/* Begin the report. It replaces the list of objects that the response held for the audit event. */
static Quadhsm__ZeroizeReport *begin_report(Quadhsm__Response *response)
{
    if (response->result_case == QUADHSM__RESPONSE__RESULT_KEPT) {
        wire_message_free(&response->kept->base);
        response->kept = NULL;
        response->result_case = QUADHSM__RESPONSE__RESULT__NOT_SET;
    }
    return request_result(response, QUADHSM__RESPONSE__RESULT_ZEROIZED);
}

static void answer(const struct control *control, const struct waiting *waiting,
                   const struct replica_status *status)
{
    struct request *request = waiting->request;
    Quadhsm__ZeroizeReport *report = begin_report(request->response);

    if (report == NULL) {
        request_answer(request, QH_ENOMEM, "it is done, but the node cannot say what remains");
        return;
    }
    if (waiting->cluster) {
        report_cluster(report, waiting, status);
    } else {
        zeroize_report_nodes(report, status, waiting->revision);
        if (atomic_load(&control->node->generation) > 1) {
            zeroize_report_add(
                report, "old data: folders that were set aside after a recovery or restore may "
                        "have it, encrypted; `quadhsm deploy status FILE` lists its own");
        }
    }
    view_enter();
    zeroize_report_outsiders(report, view_directory(control->node->view), status);
    view_leave();
    zeroize_report_backups(report, control->keyring, replica_store(control->replica));
    if (request->message->partition.len > 0) {
        zeroize_report_add(report,
                           "copies inside: keys that were copied from it or imported again; "
                           "check `quadhsm key list` and `quadhsm trash list`");
        if (!view_allows(control->node->view, FEATURE_FIXED_KEYS)) {
            zeroize_report_add(report, "session copies: nodes of an older version still use them; "
                                       "upgrade all nodes, or restart the applications");
        }
    }
    zeroize_report_add(report,
                       "copies outside: keys that were exported or wrapped, and files that they "
                       "were imported from; the cluster does not know of them");
    request_answer(request, QH_OK, NULL);
}

static void look_at_waiting(struct zeroize *zeroize, const struct control *control, uint64_t now_ms)
{
    struct waiting **at = &zeroize->waiting;
    struct replica_status status;

    if (*at == NULL) {
        return;
    }
    replica_status(control->replica, &status);
    while (*at != NULL) {
        struct waiting *waiting = *at;

        if (!is_over(waiting, &status, now_ms)) {
            at = &waiting->next;
            continue;
        }
        answer(control, waiting, &status);
        zeroize->answered_ms = now_ms;
        *at = waiting->next;
        free(waiting);
    }
}

void zeroize_wait(struct request *request)
{
    struct control *control = request->node->control;
    struct job *job = job_find(control, &zeroize_job);
    struct zeroize *zeroize = job->state;
    struct waiting *waiting = calloc(1, sizeof *waiting);
    struct store_record record;

    if (waiting == NULL) {
        request_answer(request, QH_ENOMEM, "it is done, but the node cannot say what remains");
        return;
    }
    waiting->request = request;
    waiting->begun_ms = clock_monotonic_ms();
    waiting->cluster = request->message->zeroize->cluster;
    if (store_get(replica_store(control->replica), replica_compact_key(), &record)) {
        waiting->revision = record.mod_revision;
    }
    waiting->next = zeroize->waiting;
    zeroize->waiting = waiting;
    if (control_is_stopping(control)) {
        cancel_waiting(job);
    }
}

/* ---- the job ---- */

static void run(struct job *job)
{
    struct zeroize *zeroize = job->state;

    if (zeroize->ended_ms == 0) {
        look_for_order(zeroize, job->control);
    }
    look_at_waiting(zeroize, job->control, job->now_ms);
    if (zeroize->ended_ms != 0 && may_leave(zeroize, job->now_ms)) {
        job->control->stop(job->control, on_stopped, zeroize);
    }
}

const struct job_type zeroize_job = {
    .every_ms = 40, .state_size = sizeof(struct zeroize), .run = run, .stop = cancel_waiting};

/* The mark is removed when the directory holds a node again. */
void zeroize_tell_mark(const struct control *control)
{
    const struct node_config *config = control->node->config;
    bool marked = folder_has(config->data, MARK);

    if (marked && control->replica != NULL) {
        (void)!folder_remove(config->data, MARK);
    } else if (marked) {
        log_warning("this node was zeroized: it has no keys and no data node=%s; make it a node "
                    "again with `quadhsm node join --token-file FILE`, or a new cluster with "
                    "`quadhsm node init --cluster NAME --admin NAME`",
                    config->node);
    }
}
