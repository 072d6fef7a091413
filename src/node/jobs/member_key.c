/* Gets the cluster's key from another member. */
#include "node/jobs/member_key.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "crypto/pki/pki.h"
#include "node/disk/boot.h"
#include "node/disk/tls_cert.h"
#include "wire/frame.h"

#define ASK_AGAIN_MS 1000u    /* short, so that nodes unlock soon after the first one */
#define NOTE_AGAIN_MS 250u    /* short, because a rekey may be waiting for the record */
#define NOTED_AGAIN_MS 60000u /* while the record is up to date */
#define ANNOUNCE_MS 15000u

QH_RESULT member_key_put(const struct node *node, uint64_t raft_id, struct bytes certificate,
                         struct change_list *list)
{
    struct record_key key = record_key_member(raft_id);
    Quadhsm__UnlockMember member = QUADHSM__UNLOCK_MEMBER__INIT;
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err;

    if (!view_allows(node->view, FEATURE_MEMBER_KEYS)) {
        return QH_OK;
    }
    err = pki_cert_pin(certificate, hash);
    member.key_hash = (ProtobufCBinaryData){sizeof hash, hash};
    return err == QH_OK ? change_update_record(list, node->control, &key, &member.base) : err;
}

bool member_key_is_noted(const struct control *control, uint64_t raft_id, struct bytes certificate)
{
    struct record_key key = record_key_member(raft_id);
    MESSAGE_SCOPED Quadhsm__UnlockMember *member = NULL;
    uint8_t hash[FINGERPRINT_SIZE];

    return pki_cert_pin(certificate, hash) == QH_OK &&
           control_load_record(control, &key, &quadhsm__unlock_member__descriptor, &member) ==
               QH_OK &&
           member->key_hash.len == sizeof hash &&
           sodium_memcmp(member->key_hash.data, hash, sizeof hash) == 0;
}

/* ---- a locked node asks ---- */

struct logged { /* the reason for the missing key that was last logged */
    enum qh_err err;
    char detail[256];
};

static void log_failure(enum qh_err err, const char *detail)
{
    if (err == QH_EREFUSED || err == QH_EPERM) {
        log_error("locked: the other nodes refuse to give the cluster's key: %s; %s",
                  err_message(err), detail);
    } else if (err == QH_EPIN) {
        log_error("locked: the key that another node gave is not that of this node's cluster, or "
                  "unlock.method was changed without `quadhsm node rekey`; use the earlier unlock "
                  "section again");
    } else if (err == QH_ESTALE) {
        log_warning("locked: %s", detail);
    } else if (err != QH_OK) {
        log_warning("locked: no running node gives the cluster's key: %s; asking again until one "
                    "does, or until this node is unlocked with shares: quadhsm node unlock --share "
                    "FILE",
                    err_message(err));
    }
}

static void answered(struct job *job, enum qh_err err, const char *detail)
{
    struct logged *logged = job->state, now = {.err = err};

    (void)snprintf(now.detail, sizeof now.detail, "%s", detail != NULL ? detail : "");
    if (control_is_locked(job->control) && memcmp(&now, logged, sizeof now) != 0) {
        *logged = now;
        log_failure(err, detail);
    }
    job->next_ms = clock_monotonic_ms() + ASK_AGAIN_MS;
}

bool member_key_is_refused(const struct node *node)
{
    const struct logged *logged = job_state(node->control, &member_key_ask_job);

    return control_is_locked(node->control) && strcmp(logged->detail, MEMBER_KEY_NEVER) == 0;
}

/* Send this node a NodeUnlock request without a passphrase. Its handler asks the other nodes. */
static void ask(struct job *job)
{
    Quadhsm__Request message = QUADHSM__REQUEST__INIT;
    Quadhsm__NodeUnlock unlock = QUADHSM__NODE_UNLOCK__INIT;

    if (!control_is_locked(job->control) || job->node->config->unlock != CONFIG_UNLOCK_MEMBER ||
        member_key_is_refused(job->node)) {
        return;
    }
    message.id = 1;
    message.op_case = QUADHSM__REQUEST__OP_NODE_UNLOCK;
    message.node_unlock = &unlock;
    job_ask(job, &message);
}

const struct job_type member_key_ask_job = {.every_ms = ASK_AGAIN_MS,
                                            .state_size = sizeof(struct logged),
                                            .run = ask,
                                            .answered = answered};

bool member_key_is_near(const struct node *node)
{
    const struct logged *logged = job_state(node->control, &member_key_ask_job);

    return node->config->unlock == CONFIG_UNLOCK_MEMBER &&
           (logged->err == QH_OK || logged->err == QH_ECONN) &&
           clock_monotonic_ms() - node->started_ms < MEMBER_KEY_NEAR_MS;
}

/* ---- an unlocked node keeps its record ---- */

struct noting {
    bool awaits;             /* this node will ask for the key after a restart */
    struct request *waiting; /* until this node's record is written, or until @until_ms */
    void (*then)(struct request *request);
    uint64_t until_ms;
};

void member_key_look(struct control *control)
{
    struct job *job = job_find(control, &member_key_record_job);
    struct noting *noting = job->state;

    noting->awaits =
        node_kind_has_master_key(job->node->config->kind) && boot_awaits_member(job->node->config);
    job->next_ms = 0;
}

/* Errors: QH_EEXIST if the record is up to date. */
static QH_RESULT put_record(const struct job *job, uint64_t raft_id, struct change_list *list)
{
    SCOPED(buffer_free) struct buffer certificate = {0};
    struct pki_life life;
    enum qh_err err = tls_cert_read(job->node->config, &certificate, &life);

    if (err != QH_OK) {
        return err;
    }
    return member_key_is_noted(job->control, raft_id, buffer_bytes(certificate))
               ? QH_EEXIST
               : member_key_put(job->node, raft_id, buffer_bytes(certificate), list);
}

/* Write or delete the record. Errors: QH_EEXIST if the store already is as it should be. */
static QH_RESULT correct_record(const struct job *job, bool awaits, struct change_list *list)
{
    uint64_t raft_id = control_raft_id(job->control);
    struct record_key key = record_key_member(raft_id);
    struct store_record record;

    if (!view_allows(job->node->view, FEATURE_MEMBER_KEYS) ||
        !atomic_load(&job->node->has_leader) || control_is_alone(job->node)) {
        return QH_ENOTFOUND;
    }
    if (awaits) {
        return put_record(job, raft_id, list);
    }
    if (!store_get(control_store(job->control), record_key_bytes(&key), &record)) {
        return QH_EEXIST;
    }
    change_compare(list, TXN_AT_REVISION, record.key, record.mod_revision);
    change_delete(list, record.key);
    return QH_OK;
}

static void end_waiting(struct job *job, bool noted)
{
    struct noting *noting = job->state;
    struct request *request = noting->waiting;

    if (request == NULL || (!noted && job->now_ms < noting->until_ms)) {
        return;
    }
    noting->waiting = NULL;
    if (noted) {
        noting->then(request);
        return;
    }
    member_key_look(job->control);
    request_answer(request, QH_ENOQUORUM,
                   "the cluster could not note that this node will ask for its key: nothing is "
                   "changed");
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    const struct noting *noting = job->state;
    enum qh_err err = correct_record(job, noting->awaits, list);

    if (err == QH_EEXIST) {
        job->next_ms = job->now_ms + NOTED_AGAIN_MS;
    }
    end_waiting(job, err == QH_EEXIST);
    return err;
}

const struct job_type member_key_record_job = {
    .every_ms = NOTE_AGAIN_MS,
    .needs = JOB_UNLOCKED,
    .state_size = sizeof(struct noting),
    .build = build,
};

void member_key_announce(struct control *control, struct request *request,
                         void (*then)(struct request *request))
{
    struct job *job = job_find(control, &member_key_record_job);
    struct noting *noting = job->state;

    QH_ASSERT(noting->waiting == NULL);
    *noting = (struct noting){.awaits = true,
                              .waiting = request,
                              .then = then,
                              .until_ms = clock_monotonic_ms() + ANNOUNCE_MS};
    job->next_ms = 0;
}
