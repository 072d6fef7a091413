/* Unlocks this node with shares. */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "crypto/recovery/shamir.h"
#include "node/audit/event.h"
#include "node/disk/boot.h"
#include "node/jobs/unlock_shares.h"
#include "node/life/thread.h"
#include "node/request/descriptor.h"
#include "node/unlock/unlock.h"
#include "wire/frame.h"

struct share_state {
    struct control *control;
    struct secret *cmk;
    enum qh_err err;
};

static void free_state(void *data)
{
    struct share_state *state = data;

    (void)control_end_booting(state->control, state);
    secret_free(state->cmk);
    free(state);
}

/* Answer with the number of missing shares in the detail. */
static void answer_missing(struct request *request, unsigned missing)
{
    char text[12];

    (void)snprintf(text, sizeof text, "%u", missing);
    request->response->detail = wire_string(text);
    request_answer(request, request->response->detail != NULL ? QH_OK : QH_ENOMEM, NULL);
}

static void answer_unlock(struct request *request, enum qh_err err)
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

static void finish(struct request *request)
{
    struct share_state *state = request->state;

    if (state->err == QH_OK) {
        control_thread_unlock(request, &state->cmk, answer_unlock);
    } else {
        answer_unlock(request, state->err);
    }
}

static void check_key(struct request *request)
{
    struct share_state *state = request->state;

    state->err =
        boot_accept_cmk(request->node->config, control_cluster(state->control), state->cmk);
    request_run_on(request, REQUEST_CONTROL, finish);
}

static void use_key(struct request *request, struct secret *cmk)
{
    struct share_state *state = request_state_new(request, sizeof *state, free_state);

    if (state == NULL) {
        secret_free(cmk);
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    state->control = request->node->control;
    state->cmk = cmk;
    control_begin_booting(state->control, state);
    request_run_on(request, REQUEST_SLOW, check_key);
}

static void handle_node_unlock_share(struct request *request)
{
    const ProtobufCBinaryData *share = &request->message->node_unlock_share->share;
    struct control *control = request->node->control;
    char text[UNLOCK_SHARES_DETAIL_ROOM];
    const char *detail = NULL;
    struct secret *cmk = NULL;
    unsigned missing = 0;
    enum qh_err err = handle_node_unlock_check(request->node, &detail);

    if (err == QH_OK) {
        err = unlock_shares_add(control, wire_span(*share), clock_monotonic_ms(), &missing, &cmk,
                                text);
        detail = text[0] != '\0' ? text : NULL;
    }
    if (err != QH_OK) {
        request_answer(request, err, detail);
    } else if (cmk == NULL) {
        answer_missing(request, missing);
    } else {
        use_key(request, cmk);
    }
}

const struct descriptor descriptor_node_unlock_share = {
    .shape = SHAPE(FIELD(NodeUnlockShare, share,
                         AT_MOST(SHAMIR_SHARE_SIZE, QH_EINVAL, "a share has %u bytes"))),
    .handle = handle_node_unlock_share,
};
