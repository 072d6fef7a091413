/* Unlocks this node with its passphrase, with shares, or with the key from a running member. */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "crypto/recovery/shamir.h"
#include "node/jobs/unlock_shares.h"
#include "node/audit/event.h"
#include "node/disk/boot.h"
#include "node/life/thread.h"
#include "node/login/login.h"
#include "node/request/descriptor.h"
#include "node/unlock/unlock.h"
#include "wire/frame.h"

struct unlock_state {
    struct control *control;
    struct secret *passphrase; /* NULL: shares have given @cmk */
    struct secret *cmk;
    enum qh_err err;
    void (*answer)(struct request *request, enum qh_err err);
};

static void free_unlock(void *data)
{
    struct unlock_state *state = data;

    (void)control_end_booting(state->control, state);
    secret_free(state->passphrase);
    secret_free(state->cmk);
    free(state);
}

/* Can the node be unlocked now? */
static QH_RESULT check_locked(const struct node *node, const char **ret_detail)
{
    const struct control *control = node->control;

    if (control_replica(control) == NULL) {
        *ret_detail = "run quadhsm node init --cluster NAME --admin NAME or quadhsm node join "
                      "--token-file FILE first";
        return QH_EUNINITIALIZED;
    }
    if (!node_kind_has_master_key(node->config->kind)) {
        *ret_detail = "a witness holds no key and has nothing to unlock";
        return QH_EINVAL;
    }
    if (control_keyring(control) != NULL || control_is_booting(control)) {
        *ret_detail = "the node is unlocked already, or being unlocked";
        return QH_EEXIST;
    }
    return QH_OK;
}

static void finish_unlock(struct request *request)
{
    struct unlock_state *state = request->state;

    if (state->err == QH_OK) {
        control_thread_unlock(request, &state->cmk, state->answer);
    } else {
        state->answer(request, state->err);
    }
}

static void find_key(struct request *request)
{
    struct unlock_state *state = request->state;
    const struct node_config *config = request->node->config;
    const uint8_t *cluster = control_cluster(state->control);

    state->err = state->passphrase != NULL
                     ? boot_open_cmk(config, cluster, state->passphrase, &state->cmk)
                     : boot_accept_cmk(config, cluster, state->cmk);
    request_run_on(request, REQUEST_CONTROL, finish_unlock);
}

/* Owns: takes the secret of @unlock. */
static void begin_unlock(struct request *request, struct unlock_state unlock)
{
    struct unlock_state *state = request_state_new(request, sizeof *state, free_unlock);

    if (state == NULL) {
        secret_free(unlock.passphrase);
        secret_free(unlock.cmk);
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    *state = unlock;
    state->control = request->node->control;
    control_begin_booting(state->control, state);
    request_run_on(request, REQUEST_SLOW, find_key);
}

/* ---- with the passphrase ---- */

static void answer_unlock(struct request *request, enum qh_err err)
{
    (void)control_end_booting(request->node->control, request->state);
    if (err == QH_EEXIST) {
        request_answer(request, QH_OK, NULL); /* a member supplied the key first */
        return;
    }
    if (err == QH_OK) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_UNLOCKED, LOG_FIELDS(LOG_TEXT("by", "passphrase")),
                  "unlocked");
        audit_event_note(request);
    } else {
        log_warning("unlocking failed: %s", err_message(err));
    }
    request_answer(request, err,
                   err == QH_EPIN
                       ? "try again with the passphrase from this node's init, join or last rekey"
                       : NULL);
}

static void handle_node_unlock(struct request *request)
{
    ProtobufCBinaryData *passphrase = &request->message->node_unlock->passphrase;
    struct unlock_state unlock = {.answer = answer_unlock};
    const char *detail = NULL;
    enum qh_err err = check_locked(request->node, &detail);

    if (err == QH_OK && passphrase->len == 0 &&
        request->node->config->unlock == CONFIG_UNLOCK_MEMBER) {
        member_ask_run(request);
        return;
    }
    if (err == QH_OK && (passphrase->len > PIN_SIZE_MAX || passphrase->len == 0)) {
        err = QH_EPINRANGE;
        detail = "a passphrase has 8 to 255 bytes";
    } else if (err == QH_OK) {
        err = login_take_pin(passphrase, &unlock.passphrase);
        detail = "the limit of locked memory may be too low (ulimit -l)";
    }
    if (err == QH_OK) {
        begin_unlock(request, unlock);
    } else {
        request_answer(request, err, detail);
    }
}

const struct descriptor descriptor_node_unlock = {
    .shape = SHAPE(FIELD(NodeUnlock, passphrase, LIMIT_NEW_PIN)),
    .handle = handle_node_unlock,
};

/* ---- with shares ---- */

/* Answer with the number of missing shares in the detail. */
static void answer_missing(struct request *request, unsigned missing)
{
    char text[12];

    (void)snprintf(text, sizeof text, "%u", missing);
    request->response->detail = wire_string(text);
    request_answer(request, request->response->detail != NULL ? QH_OK : QH_ENOMEM, NULL);
}

static void answer_shares(struct request *request, enum qh_err err)
{
    (void)control_end_booting(request->node->control, request->state);
    if (err == QH_OK) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_UNLOCKED, LOG_FIELDS(LOG_TEXT("by", "shares")),
                  "unlocked with shares");
        audit_event_note(request);
    }
    if (err == QH_OK || err == QH_EEXIST) {
        answer_missing(request, 0);
        return;
    }
    log_warning("unlocking with shares failed: %s", err_message(err));
    request_answer(
        request, err,
        err == QH_EPIN || err == QH_ENOTFOUND
            ? "the shares are right, but their key is not known to be that of this node. "
              "If unlock.method was changed without quadhsm node rekey, use the earlier "
              "unlock section again"
            : NULL);
}

static void handle_node_unlock_share(struct request *request)
{
    const ProtobufCBinaryData *share = &request->message->node_unlock_share->share;
    const char *detail = NULL;
    struct secret *cmk = NULL;
    unsigned missing = 0;
    enum qh_err err = check_locked(request->node, &detail);

    if (err == QH_OK) {
        err = unlock_shares_add(request->node->control, wire_span(*share), clock_monotonic_ms(),
                                &missing, &cmk, &detail);
    }
    if (err != QH_OK) {
        request_answer(request, err, detail);
    } else if (cmk == NULL) {
        answer_missing(request, missing);
    } else {
        begin_unlock(request, (struct unlock_state){.cmk = cmk, .answer = answer_shares});
    }
}

const struct descriptor descriptor_node_unlock_share = {
    .shape = SHAPE(FIELD(NodeUnlockShare, share,
                         AT_MOST(SHAMIR_SHARE_SIZE, QH_EINVAL, "a share has %u bytes"))),
    .handle = handle_node_unlock_share,
};
