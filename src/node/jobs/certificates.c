/* Renews certificates in time. */
#include "node/jobs/certificates.h"

#include <sodium.h>
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "base/log.h"
#include "crypto/pki/pki.h"
#include "hsm/record.h"
#include "node/audit/own_change.h"
#include "node/control/control_private.h"
#include "node/disk/tls_cert.h"
#include "node/jobs/client_seen.h"
#include "node/request/own_request.h"
#include "wire/frame.h"

/* Tests build a daemon with a shorter interval. */
#ifndef CONTROL_CERT_INTERVAL_MS
#define CONTROL_CERT_INTERVAL_MS 60000u
#endif
#define TICK_MS 250u /* short, so that checks begin soon after an unlock */
#define AFTER_FAILURE_MS 3600000u
#define FIRST_AGAIN_MS 1000u /* after a power failure the other nodes are locked at first */
#define ENDED_AGAIN_MS 5000u /* short, because no peer accepts an expired certificate */
#define DAY_S 86400u
/* A leaf certificate is valid for PKI_LEAF_DAYS. The extra year is for nodes that are switched off
 * or unreachable. */
#define AUTHORITY_DAYS_LEFT (PKI_LEAF_DAYS + 365u)
#define JUMP_MS 60000 /* a step of the clock by more than this causes a check at once */
/* 2026-01-01. No cluster is older, so a clock that shows an earlier time is wrong. */
#define EARLIEST_UNIX_S 1767225600u

/* The watch belongs to the loop and is never freed, because the loop runs until the process
 * ends. */
struct watch {
    uv_timer_t timer;
    struct control *control;
    uint64_t next_ms;  /* the time of the next check */
    bool writing;      /* a transaction is under way */
    bool asking;       /* this witness waits for a new certificate */
    uint64_t again_ms; /* the pause after its last failure, which doubles; 0 after a success */
    struct client_seen seen;
    struct {
        int64_t clock_ms;  /* the wall clock minus the monotonic one */
        uint64_t revision; /* of the authority's record */
        bool ready;        /* this node leads */
    } last;                /* at the last tick */
};

/* ---- changes of records ---- */

static void on_written(void *data, const struct propose_result *result)
{
    struct watch *watch = data;

    (void)result; /* after a failure, the next check tries again */
    watch->writing = false;
}

static void tell_day(uint64_t unix_s, char *ret_text, size_t room)
{
    time_t when = (time_t)unix_s;
    struct tm parts;

    if (gmtime_r(&when, &parts) == NULL || strftime(ret_text, room, "ends=%Y-%m-%d", &parts) == 0) {
        ret_text[0] = '\0';
    }
}

/* Put @message, unless the record has changed since it was read. If @operation is not NULL, also
 * add an audit event about a certificate that expires at @until_s. */
static void write_record(struct watch *watch, const struct record_key *key,
                         const ProtobufCMessage *message, const char *operation, uint64_t until_s)
{
    struct control *control = watch->control;
    const struct store *store = replica_store(control->replica);
    struct txn_builder builder;
    struct buffer transaction;
    char details[32];
    enum qh_err err;

    own_change_begin(&builder, store);
    own_change_compare(&builder, store, key);
    if (operation != NULL) {
        tell_day(until_s, details, sizeof details);
        err = own_event_put(&builder, control, key, message, operation, details, &transaction);
    } else {
        err = own_change_put(&builder, control->keyring, store, key, message, &transaction);
    }
    if (err == QH_OK) {
        watch->writing = replica_propose(control->replica, buffer_bytes(transaction),
                                         OWN_CHANGE_TIMEOUT_MS, on_written, watch) == QH_OK;
        buffer_free(&transaction);
    }
}

/* Store the expiry time of this node's certificate, so that other nodes can show it and warn. */
static void tell_end(struct watch *watch, uint64_t raft_id)
{
    struct control *control = watch->control;
    struct record_key key = record_key_node(raft_id);
    ProtobufCMessage *message;
    struct pki_life life;

    if (watch->writing || control_is_alone(control->node) ||
        tls_cert_read(control->node->config, NULL, &life) != QH_OK ||
        record_load(control->keyring, replica_store(control->replica), &key,
                    &qhrec__node__descriptor, &message, NULL) != QH_OK) {
        return;
    }
    if (((Qhrec__Node *)message)->certificate_ends_unix_s != life.until_s) {
        ((Qhrec__Node *)message)->certificate_ends_unix_s = life.until_s;
        write_record(watch, &key, message, "node_certificate", life.until_s);
    }
    wire_message_free(message);
}

/* ---- the authority ---- */

/* An authority that begins in the future was made by a clock that was ahead. */
static bool authority_is_due(const struct pki_life *life, uint64_t now_s)
{
    return now_s + (uint64_t)AUTHORITY_DAYS_LEFT * DAY_S > life->until_s ||
           (now_s < life->from_s && now_s >= EARLIEST_UNIX_S);
}

/* Make a witness fetch the authority's renewed certificate by clearing the expiry time in its
 * record. A witness asks for a new certificate when that time differs from its certificate's, and
 * the answer includes the authority's certificate. Otherwise a witness that is switched off for a
 * long time would get it too late. */
static void remind_witness(struct watch *watch, const struct pki_life *authority, uint64_t now_s)
{
    struct control *control = watch->control;
    uint64_t life_s = (uint64_t)PKI_AUTHORITY_DAYS * DAY_S;
    uint64_t made_s = authority->until_s > life_s ? authority->until_s - life_s : 0;
    const struct directory *directory;
    struct record_key key = {.size = 0};
    ProtobufCMessage *message;

    view_enter();
    directory = view_directory(control->node->view);
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        uint64_t ends_s = node->certificate_ends_unix_s;

        if (!node_kind_has_master_key(node->kind) && made_s <= now_s && ends_s > 0 &&
            ends_s < authority->until_s && ends_s < made_s + (uint64_t)PKI_LEAF_DAYS * DAY_S) {
            key = record_key_node(node->raft_id);
        }
    }
    view_leave();
    if (key.size == 0 || watch->writing ||
        record_load(control->keyring, replica_store(control->replica), &key,
                    &qhrec__node__descriptor, &message, NULL) != QH_OK) {
        return;
    }
    ((Qhrec__Node *)message)->certificate_ends_unix_s = 0;
    write_record(watch, &key, message, NULL, 0);
    wire_message_free(message);
}

static void renew_authority(struct watch *watch, Qhrec__Authority *authority,
                            const struct secret *key, uint64_t now_s)
{
    const struct bytes before = {authority->certificate.data, authority->certificate.len};
    struct record_key record = record_key_authority();
    ProtobufCBinaryData kept = authority->certificate;
    struct pki_life life, renewed;
    struct buffer cert;
    enum qh_err err = pki_cert_life(before, &life);

    if (err != QH_OK || watch->writing) {
        return;
    }
    if (!authority_is_due(&life, now_s)) {
        remind_witness(watch, &life, now_s);
        return;
    }
    err = pki_authority_renew(before, key, now_s, &cert);
    if (err == QH_OK) {
        err = pki_cert_life(buffer_bytes(cert), &renewed);
    }
    if (err != QH_OK) {
        log_event(LOG_LEVEL_ERROR, LOG_EVENT_CERTIFICATE_ENDING,
                  LOG_FIELDS(LOG_TEXT("certificate", "authority"),
                             LOG_NUMBER("days",
                                        life.until_s > now_s ? (life.until_s - now_s) / DAY_S : 0)),
                  "the certificate of the cluster's authority cannot be renewed: %s",
                  err_message(err));
        return;
    }
    log_info("renewing the certificate of the cluster's authority, which ends in %llu days",
             (unsigned long long)(life.until_s > now_s ? (life.until_s - now_s) / DAY_S : 0));
    /* A short life is that of the owner's certificate, which older builds copied at init. */
    if (life.until_s - life.from_s < (uint64_t)PKI_AUTHORITY_DAYS * DAY_S) {
        authority->owner_ends_unix_s = life.until_s;
    }
    authority->certificate = (ProtobufCBinaryData){cert.size, cert.base};
    write_record(watch, &record, &authority->base, "authority_certificate", renewed.until_s);
    authority->certificate = kept;
    buffer_free(&cert);
}

/* ---- a node with the cluster key ---- */

/* Returns the time until the next check, in milliseconds. */
static uint64_t renew_own(struct watch *watch, const struct bytes ca_cert, const struct secret *key,
                          uint64_t now_s)
{
    struct control *control = watch->control;
    const struct node_config *config = control->node->config;
    unsigned days_left = 0;
    bool due = false;
    enum qh_err err = tls_cert_check(config, now_s, &due, &days_left);

    if (err == QH_OK && !due && tls_cert_trusts(config, ca_cert)) {
        return CONTROL_CERT_INTERVAL_MS;
    }
    if (err == QH_OK) {
        err = tls_cert_renew(config, control->cluster, ca_cert, key, now_s);
    }
    if (err == QH_OK) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_CERTIFICATE_RENEWED,
                  LOG_FIELDS(LOG_TEXT("certificate", "node")),
                  "the node's certificate is renewed: new connections use it");
        return CONTROL_CERT_INTERVAL_MS;
    }
    log_event(
        LOG_LEVEL_ERROR, LOG_EVENT_CERTIFICATE_ENDING,
        LOG_FIELDS(LOG_TEXT("certificate", "node"), LOG_NUMBER("days", days_left)),
        "the node's certificate ends in %u days and cannot be renewed: %s; fix the cause, and "
        "the node tries again within an hour",
        days_left, err_message(err));
    return AFTER_FAILURE_MS;
}

static uint64_t look_with_key(struct watch *watch, uint64_t now_s)
{
    SECRET_SCOPED struct secret *key = NULL;
    struct control *control = watch->control;
    struct record_key name = record_key_authority();
    struct replica_status status;
    Qhrec__Authority *authority;
    ProtobufCMessage *message;
    uint64_t pause_ms = TICK_MS; /* the log is still being read */

    if (record_load(control->keyring, replica_store(control->replica), &name,
                    &qhrec__authority__descriptor, &message, NULL) != QH_OK) {
        return pause_ms;
    }
    authority = (Qhrec__Authority *)message;
    if (secret_from(authority->key.data, authority->key.len, &key) == QH_OK) {
        const struct bytes ca_cert = {authority->certificate.data, authority->certificate.len};

        pause_ms = renew_own(watch, ca_cert, key, now_s);
        replica_status(control->replica, &status);
        if (status.ready) {
            renew_authority(watch, authority, key, now_s);
        }
        tell_end(watch, status.id);
        client_seen_write(control, &watch->seen);
    }
    wire_message_free(message);
    return pause_ms;
}

/* ---- a witness ---- */

static uint64_t pause_after_failure_ms(const struct watch *watch, unsigned days_left)
{
    uint64_t max_ms = days_left == 0 ? ENDED_AGAIN_MS : AFTER_FAILURE_MS;
    uint64_t pause_ms = watch->again_ms == 0 ? FIRST_AGAIN_MS : 2 * watch->again_ms;

    return pause_ms < max_ms ? pause_ms : max_ms;
}

static void on_renewed(void *data, enum qh_err err, const char *detail)
{
    struct watch *watch = data;
    const struct node *node = watch->control->node;
    unsigned days_left = 0;
    bool due = false;
    enum qh_err checked = tls_cert_check(node->config, node_unix_ms(node) / 1000, &due, &days_left);

    (void)detail;
    if (err == QH_OK) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_CERTIFICATE_RENEWED,
                  LOG_FIELDS(LOG_TEXT("certificate", "node")),
                  "the certificate of this witness is renewed: new connections use it");
    } else if (due || checked != QH_OK) {
        log_event(LOG_LEVEL_ERROR, LOG_EVENT_CERTIFICATE_ENDING,
                  LOG_FIELDS(LOG_TEXT("certificate", "node"), LOG_NUMBER("days", days_left)),
                  "the certificate of this witness ends in %u days and no node has renewed it: %s; "
                  "check that they are unlocked, and that their client addresses can be reached "
                  "from here",
                  days_left, err_message(err));
    }
    watch->asking = false;
    watch->again_ms = err == QH_OK ? 0 : pause_after_failure_ms(watch, days_left);
    watch->next_ms =
        clock_monotonic_ms() + (err == QH_OK ? CONTROL_CERT_INTERVAL_MS : watch->again_ms);
}

/* Send this node a NodeJoin request. Its handler asks the other nodes, which needs a worker. */
static void ask_others(struct watch *watch)
{
    Quadhsm__Request message;
    Quadhsm__NodeJoin join;

    quadhsm__request__init(&message);
    quadhsm__node_join__init(&join);
    join.renew = true;
    message.id = 1;
    message.op_case = QUADHSM__REQUEST__OP_NODE_JOIN;
    message.node_join = &join;
    watch->asking = own_request_send(watch->control->node, &message, on_renewed, watch) == QH_OK;
}

/* The node that renews a witness's certificate also records the expiry time, if it can. If the
 * record lacks that time, this returns false and the witness asks again. */
static bool is_noted(const struct control *control)
{
    const struct directory_node *self;
    struct replica_status status;
    struct pki_life life;
    bool noted;

    replica_status(control->replica, &status);
    view_enter();
    self = directory_node(view_directory(control->node->view), status.id);
    noted = self == NULL || control_is_alone(control->node) ||
            tls_cert_read(control->node->config, NULL, &life) != QH_OK ||
            self->certificate_ends_unix_s == life.until_s;
    view_leave();
    return noted;
}

static uint64_t look_as_witness(struct watch *watch, uint64_t now_s)
{
    unsigned days_left;
    bool due;

    if (tls_cert_check(watch->control->node->config, now_s, &due, &days_left) != QH_OK) {
        return AFTER_FAILURE_MS;
    }
    if (due) {
        log_info("the certificate of this witness ends in %u days: asking the other nodes for a "
                 "new one",
                 days_left);
    }
    if (due || !is_noted(watch->control)) {
        ask_others(watch);
    }
    return CONTROL_CERT_INTERVAL_MS;
}

/* ---- the timer ---- */

static void note_clients(struct watch *watch, uint64_t now_s)
{
    view_enter();
    client_seen_note(&watch->seen, view_directory(watch->control->node->view), now_s);
    view_leave();
}

/* Has something happened that the next regular check would notice too late? */
static bool has_news(struct watch *watch, uint64_t now_ms)
{
    const struct control *control = watch->control;
    int64_t clock_ms = (int64_t)node_unix_ms(control->node) - (int64_t)now_ms;
    struct record_key key = record_key_authority();
    struct store_record record = {0};
    struct replica_status status;
    bool news;

    replica_status(control->replica, &status);
    (void)store_get(replica_store(control->replica), record_key_bytes(&key), &record);
    news = llabs(clock_ms - watch->last.clock_ms) > JUMP_MS ||
           record.mod_revision != watch->last.revision || (status.ready && !watch->last.ready);
    watch->last.clock_ms = clock_ms;
    watch->last.revision = record.mod_revision;
    watch->last.ready = status.ready;
    return news;
}

static void on_timer(uv_timer_t *timer)
{
    struct watch *watch = timer->data;
    struct control *control = watch->control;
    bool has_key = node_kind_has_master_key(control->node->config->kind);
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t now_s = node_unix_ms(control->node) / 1000;

    if (control->state != CONTROL_STARTED || (control->keyring == NULL && has_key)) {
        return;
    }
    note_clients(watch, now_s);
    if (watch->asking || watch->writing || (!has_news(watch, now_ms) && now_ms < watch->next_ms)) {
        return;
    }
    watch->next_ms =
        now_ms + (has_key ? look_with_key(watch, now_s) : look_as_witness(watch, now_s));
}

QH_RESULT control_cert_start(struct control *control)
{
    struct watch *watch = calloc(1, sizeof *watch);

    if (watch == NULL) {
        return QH_ENOMEM;
    }
    watch->control = control;
    (void)uv_timer_init(control->loop, &watch->timer);
    watch->timer.data = watch;
    (void)uv_timer_start(&watch->timer, on_timer, 0, TICK_MS);
    /* This timer must not keep the loop alive. */
    uv_unref((uv_handle_t *)&watch->timer);
    return QH_OK;
}
