/* Keeps the certificates of this node and of the cluster's authority valid.
 *
 * A node with the cluster key also has the key of the authority, and issues its own certificate. A
 * witness asks the other nodes for a new one. The leader renews the authority's certificate. Every
 * node also writes to its records when its certificate expires, and which clients it has seen
 * (client_seen.h).
 *
 * Thread: control. */
#include "node/jobs/jobs.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "crypto/pki/pki.h"
#include "node/audit/event.h"
#include "node/disk/tls_cert.h"
#include "node/control/client_seen.h"
#include "wire/frame.h"

/* Tests build a daemon with a shorter interval. */
#ifndef CERTIFICATES_INTERVAL_MS
#define CERTIFICATES_INTERVAL_MS 60000u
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

struct certificates {
    uint64_t check_ms; /* the time of the next check */
    uint64_t again_ms; /* a witness's pause, which doubles with each failure; 0 after a success */
    struct {
        int64_t clock_ms;  /* the wall clock minus the monotonic one */
        uint64_t revision; /* of the authority's record */
        bool ready;        /* this node leads */
    } last;                /* at the last run */
};

struct life {
    char text[48];
};

/* tls_cert_check() also gives 0 days for a certificate that has expired or is dated ahead. */
static struct life life_of(unsigned days_left)
{
    struct life life = {"is not valid now or ends within a day"};

    if (days_left > 0) {
        (void)snprintf(life.text, sizeof life.text, "ends in %u day%s", days_left,
                       days_left == 1 ? "" : "s");
    }
    return life;
}

/* Is it time for a check, or has something happened that the next one would notice too late? */
static bool check_is_due(const struct job *job)
{
    struct certificates *state = job->state;
    int64_t clock_ms = (int64_t)node_unix_ms(job->node) - (int64_t)job->now_ms;
    bool ready = control_is_leader(job->control);
    struct record_key key = record_key_authority();
    struct store_record record = {0};
    bool news;

    (void)store_get(control_store(job->control), record_key_bytes(&key), &record);
    news = llabs(clock_ms - state->last.clock_ms) > JUMP_MS ||
           record.mod_revision != state->last.revision || (ready && !state->last.ready);
    state->last.clock_ms = clock_ms;
    state->last.revision = record.mod_revision;
    state->last.ready = ready;
    return news || job->now_ms >= state->check_ms;
}

/* ---- changes of records ---- */

/* Put @message, with an audit event about a certificate that expires at @until_s. */
static QH_RESULT update_record(const struct job *job, const struct record_key *key,
                               const ProtobufCMessage *message, const char *operation,
                               uint64_t until_s, struct change_list *list)
{
    char details[32];

    (void)text_time(until_s, "ends=%Y-%m-%d", details, sizeof details);
    return audit_own_update(list, job->node, key, message, operation, details);
}

/* Store the expiry time of this node's certificate, so that other nodes can show it and warn. */
static QH_RESULT note_expiry(const struct job *job, struct change_list *list)
{
    struct record_key key = record_key_node(control_raft_id(job->control));
    MESSAGE_SCOPED Qhrec__Node *self = NULL;
    struct pki_life life;

    if (control_is_alone(job->node) || tls_cert_read(job->node->config, NULL, &life) != QH_OK ||
        control_load_record(job->control, &key, &qhrec__node__descriptor, &self) != QH_OK ||
        self->certificate_ends_unix_s == life.until_s) {
        return QH_ENOTFOUND;
    }
    self->certificate_ends_unix_s = life.until_s;
    return update_record(job, &key, &self->base, "node_certificate", life.until_s, list);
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
static QH_RESULT remind_witness(const struct job *job, const struct pki_life *authority,
                                uint64_t now_s, struct change_list *list)
{
    uint64_t life_s = (uint64_t)PKI_AUTHORITY_DAYS * DAY_S;
    uint64_t made_s = authority->until_s > life_s ? authority->until_s - life_s : 0;
    const struct directory *directory = view_directory(job->node->view);
    struct record_key key = {.size = 0};
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        uint64_t ends_s = node->certificate_ends_unix_s;

        if (!node_kind_has_master_key(node->kind) && made_s <= now_s && ends_s > 0 &&
            ends_s < authority->until_s && ends_s < made_s + (uint64_t)PKI_LEAF_DAYS * DAY_S) {
            key = record_key_node(node->raft_id);
        }
    }
    if (key.size == 0 ||
        control_load_record(job->control, &key, &qhrec__node__descriptor, &message) != QH_OK) {
        return QH_ENOTFOUND;
    }
    ((Qhrec__Node *)message)->certificate_ends_unix_s = 0;
    return change_update_record(list, job->control, &key, message);
}

static QH_RESULT renew_authority(const struct job *job, const Qhrec__Authority *authority,
                                 const struct secret *key, uint64_t now_s, struct change_list *list)
{
    const struct bytes before = {authority->certificate.data, authority->certificate.len};
    struct record_key record = record_key_authority();
    Qhrec__Authority changed = *authority;
    struct pki_life life, renewed;
    unsigned long long days_left;
    SCOPED(buffer_free) struct buffer cert = {0};
    enum qh_err err = pki_cert_life(before, &life);

    if (err != QH_OK) {
        return err;
    }
    if (!authority_is_due(&life, now_s)) {
        return remind_witness(job, &life, now_s, list);
    }
    days_left = life.until_s > now_s ? (life.until_s - now_s) / DAY_S : 0;
    err = pki_authority_renew(before, key, now_s, &cert);
    if (err == QH_OK) {
        err = pki_cert_life(buffer_bytes(cert), &renewed);
    }
    if (err != QH_OK) {
        log_event(LOG_LEVEL_ERROR, LOG_EVENT_CERTIFICATE_ENDING,
                  LOG_FIELDS(LOG_TEXT("certificate", "authority"), LOG_NUMBER("days", days_left)),
                  "the certificate of the cluster's authority cannot be renewed: %s",
                  err_message(err));
        return err;
    }
    log_info("renewing the certificate of the cluster's authority, which ends in %llu days",
             days_left);
    /* A short life is that of the owner's certificate, which older builds copied at init. */
    if (life.until_s - life.from_s < (uint64_t)PKI_AUTHORITY_DAYS * DAY_S) {
        changed.owner_ends_unix_s = life.until_s;
    }
    changed.certificate = (ProtobufCBinaryData){cert.size, cert.base};
    return update_record(job, &record, &changed.base, "authority_certificate", renewed.until_s,
                         list);
}

/* ---- a node with the cluster key ---- */

/* Returns the time until the next check, in milliseconds. */
static uint64_t renew_own(const struct node *node, const struct bytes ca_cert,
                          const struct secret *key, uint64_t now_s)
{
    const struct node_config *config = node->config;
    unsigned days_left = 0;
    bool due = false;
    enum qh_err err = tls_cert_check(config, now_s, &due, &days_left);

    if (err == QH_OK && !due && tls_cert_trusts(config, ca_cert)) {
        return CERTIFICATES_INTERVAL_MS;
    }
    if (err == QH_OK) {
        err = tls_cert_renew(config, control_cluster(node->control), ca_cert, key, now_s);
    }
    if (err == QH_OK) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_CERTIFICATE_RENEWED,
                  LOG_FIELDS(LOG_TEXT("certificate", "node")),
                  "the node's certificate is renewed: new connections use it");
        return CERTIFICATES_INTERVAL_MS;
    }
    log_event(LOG_LEVEL_ERROR, LOG_EVENT_CERTIFICATE_ENDING,
              LOG_FIELDS(LOG_TEXT("certificate", "node"), LOG_NUMBER("days", days_left)),
              "the node's certificate %s and cannot be renewed: %s; fix the cause, and "
              "the node tries again within an hour",
              life_of(days_left).text, err_message(err));
    return AFTER_FAILURE_MS;
}

/* One check makes at most one change. The authority comes first. */
static enum qh_err check_with_key(struct job *job, struct change_list *list)
{
    SECRET_SCOPED struct secret *key = NULL;
    struct certificates *state = job->state;
    uint64_t now_s = node_unix_ms(job->node) / 1000;
    struct record_key name = record_key_authority();
    MESSAGE_SCOPED Qhrec__Authority *authority = NULL;
    enum qh_err err;

    if (!check_is_due(job)) {
        return QH_ENOTFOUND;
    }
    state->check_ms = job->now_ms; /* the next run tries again if the log is still being read */
    err = control_load_record(job->control, &name, &qhrec__authority__descriptor, &authority);
    if (err == QH_OK) {
        err = secret_from(authority->key.data, authority->key.len, &key);
    }
    if (err == QH_OK) {
        state->check_ms += renew_own(job->node, wire_span(authority->certificate), key, now_s);
        if (!control_is_leader(job->control) ||
            renew_authority(job, authority, key, now_s, list) != QH_OK) {
            change_list_clear(list);
            err = note_expiry(job, list);
        }
        client_seen_flush(job->control);
    }
    return err;
}

const struct job_type certificates_job = {
    .every_ms = TICK_MS,
    .needs = JOB_UNLOCKED,
    .state_size = sizeof(struct certificates),
    .build = check_with_key,
};

/* ---- a witness ---- */

static uint64_t pause_after_failure_ms(const struct certificates *state, unsigned days_left)
{
    uint64_t max_ms = days_left == 0 ? ENDED_AGAIN_MS : AFTER_FAILURE_MS;
    uint64_t pause_ms = state->again_ms == 0 ? FIRST_AGAIN_MS : 2 * state->again_ms;

    return pause_ms < max_ms ? pause_ms : max_ms;
}

static void on_renewed(struct job *job, enum qh_err err, const char *detail)
{
    struct certificates *state = job->state;
    unsigned days_left = 0;
    bool due = false;
    enum qh_err checked =
        tls_cert_check(job->node->config, node_unix_ms(job->node) / 1000, &due, &days_left);

    (void)detail;
    if (err == QH_OK) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_CERTIFICATE_RENEWED,
                  LOG_FIELDS(LOG_TEXT("certificate", "node")),
                  "the certificate of this witness is renewed: new connections use it");
    } else if (due || checked != QH_OK) {
        log_event(LOG_LEVEL_ERROR, LOG_EVENT_CERTIFICATE_ENDING,
                  LOG_FIELDS(LOG_TEXT("certificate", "node"), LOG_NUMBER("days", days_left)),
                  "the certificate of this witness %s and no node has renewed it: %s; "
                  "check that they are unlocked, and that their client addresses can be reached "
                  "from here",
                  life_of(days_left).text, err_message(err));
    }
    state->again_ms = err == QH_OK ? 0 : pause_after_failure_ms(state, days_left);
    state->check_ms =
        clock_monotonic_ms() + (err == QH_OK ? CERTIFICATES_INTERVAL_MS : state->again_ms);
}

/* Send this node a NodeJoin request. Its handler asks the other nodes, which needs a worker. */
static void ask_others(struct job *job)
{
    Quadhsm__Request message = QUADHSM__REQUEST__INIT;
    Quadhsm__NodeJoin join;

    quadhsm__node_join__init(&join);
    join.renew = true;
    message.id = 1;
    message.op_case = QUADHSM__REQUEST__OP_NODE_JOIN;
    message.node_join = &join;
    job_ask(job, &message);
}

/* The node that renews a witness's certificate also records the expiry time, if it can. If the
 * record lacks that time, this returns false and the witness asks again. */
static bool is_noted(const struct node *node)
{
    struct pki_life life;
    VIEW_SCOPED;
    const struct directory_node *self =
        directory_node(view_directory(node->view), control_raft_id(node->control));

    return self == NULL || control_is_alone(node) ||
           tls_cert_read(node->config, NULL, &life) != QH_OK ||
           self->certificate_ends_unix_s == life.until_s;
}

static void check_as_witness(struct job *job)
{
    const struct node_config *config = job->node->config;
    struct certificates *state = job->state;
    unsigned days_left;
    bool due;

    if (node_kind_has_master_key(config->kind) || !check_is_due(job)) {
        return;
    }
    if (tls_cert_check(config, node_unix_ms(job->node) / 1000, &due, &days_left) != QH_OK) {
        state->check_ms = job->now_ms + AFTER_FAILURE_MS;
        return;
    }
    state->check_ms = job->now_ms + CERTIFICATES_INTERVAL_MS;
    if (due) {
        log_info("the certificate of this witness %s: asking the other nodes for a new one",
                 life_of(days_left).text);
    }
    if (due || !is_noted(job->node)) {
        ask_others(job);
    }
}

const struct job_type certificates_witness_job = {
    .every_ms = TICK_MS,
    .state_size = sizeof(struct certificates),
    .run = check_as_witness,
    .answered = on_renewed,
};
