/* Anchors the record of uses in the audit trail. */
#include "node/usage/anchor.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "node/audit/event.h"
#include "node/audit/own.h"
#include "node/control/control_private.h"
#include "node/control/own_change.h"
#include "node/usage/usage.h"

#define PAUSE_MS 60000u   /* minimum time between two anchors */
#define CREDIT_MS 600000u /* time between anchors once the credit is used up */
#define CREDIT_MAX 10u
#define STOP_LOOK_MS 5u
#define STOP_MS 3000u /* how long a stopping node waits for its last anchor */

void usage_anchor_text(const struct usage_head *head, char ret_text[USAGE_ANCHOR_TEXT_ROOM])
{
    char chain[2 * AUDIT_CHAIN_SIZE + 1], link[2 * AUDIT_LINK_SIZE + 1];

    (void)sodium_bin2hex(chain, sizeof chain, head->chain, sizeof head->chain);
    (void)sodium_bin2hex(link, sizeof link, head->link, sizeof head->link);
    (void)snprintf(ret_text, USAGE_ANCHOR_TEXT_ROOM,
                   "chain=%s first=%" PRIu64 " last=%" PRIu64 " link=%s", chain, head->first,
                   head->last, link);
}

/* Inside view_enter(). Errors: QH_ENOTFOUND (the cluster's format has no events), and others. */
static QH_RESULT build(const struct control *control, const struct usage_head *head,
                       struct buffer *ret_transaction)
{
    const struct store *store = replica_store(control->replica);
    char text[USAGE_ANCHOR_TEXT_ROOM];
    struct txn_builder builder;
    enum qh_err err, built;

    if (!view_allows(control->node->view, FEATURE_AUDIT)) {
        return QH_ENOTFOUND;
    }
    usage_anchor_text(head, text);
    own_change_begin(&builder, store);
    err = audit_own_put(&builder, control->node, control->keyring, store, "uses_anchor", text);
    built = txn_build_end(&builder, ret_transaction);
    if (err != QH_OK && built == QH_OK) {
        buffer_free(ret_transaction);
    }
    return err != QH_OK ? err : built;
}

/* After a failure, forget the anchored number, so that a later tick tries again. */
static void on_done(void *data, const struct propose_result *result)
{
    struct control *control = data;

    control->usage.proposed = false;
    if (result->outcome != PROPOSE_APPLIED) {
        control->usage.noted = 0;
    }
}

static bool propose(struct control *control, const struct usage_head *head)
{
    struct buffer transaction;
    enum qh_err err;

    view_enter();
    err = build(control, head, &transaction);
    view_leave();
    if (err != QH_OK) {
        return false;
    }
    control->usage.noted = head->last;
    control->usage.proposed = replica_propose(control->replica, buffer_bytes(transaction),
                                              OWN_CHANGE_TIMEOUT_MS, on_done, control) == QH_OK;
    buffer_free(&transaction);
    if (!control->usage.proposed) {
        control->usage.noted = 0;
    }
    return control->usage.proposed;
}

/* Return true if a recorded use has no anchor yet. */
static bool is_behind(const struct control *control, struct usage_head *ret_head)
{
    struct usage_place place;

    return control->node->usage != NULL && usage_look(control->node->usage, &place, ret_head) &&
           ret_head->last >= ret_head->first && ret_head->last != control->usage.noted;
}

static bool take_credit(struct usage_anchors *anchors, uint64_t now_ms)
{
    if (anchors->credit_ms == 0 || now_ms - anchors->credit_ms >= CREDIT_MS * CREDIT_MAX) {
        anchors->credit = CREDIT_MAX;
        anchors->credit_ms = now_ms;
    }
    while (now_ms - anchors->credit_ms >= CREDIT_MS) {
        anchors->credit += anchors->credit < CREDIT_MAX ? 1 : 0;
        anchors->credit_ms += CREDIT_MS;
    }
    if (anchors->credit == 0) {
        return false;
    }
    anchors->credit--;
    return true;
}

void usage_anchor_tick(struct control *control, uint64_t now_ms)
{
    struct usage_head head;

    if (control->usage.proposed || now_ms < control->usage.next_ms || !is_behind(control, &head)) {
        return;
    }
    control->usage.next_ms = now_ms + PAUSE_MS;
    if (take_credit(usage_anchors(control->node->usage), now_ms)) {
        (void)propose(control, &head);
    }
}

/* ---- the stop ---- */

/*    ENDING --the record has its end--> ANCHORING --confirmed, or no time left--> then() */
struct stop {
    uv_timer_t timer; /* must be first, because the callbacks cast it to the stop */
    struct control *control;
    uint64_t until_ms;
    bool anchoring;
    void (*then)(void *data);
    void *data;
};

static void on_closed(uv_handle_t *handle)
{
    struct stop *stop = (struct stop *)(void *)handle;
    void (*then)(void *data) = stop->then;
    void *data = stop->data;

    free(stop);
    then(data);
}

static void finish(struct stop *stop)
{
    uv_close((uv_handle_t *)&stop->timer, on_closed);
}

static void on_look(uv_timer_t *timer)
{
    struct stop *stop = (struct stop *)(void *)timer;
    struct control *control = stop->control;
    struct usage_head head;

    if (clock_monotonic_ms() >= stop->until_ms) {
        log_warning(
            "the end of the record of uses has no anchor in the audit trail: no majority of "
            "the nodes answered; it gets one when the node starts again");
        finish(stop);
    } else if (!usage_ended(control->node->usage) || control->usage.proposed) {
        return;
    } else if (!is_behind(control, &head)) {
        finish(stop);
    } else if (stop->anchoring || !propose(control, &head)) {
        finish(stop); /* the only attempt failed, or no attempt is possible */
    } else {
        stop->anchoring = true;
    }
}

void usage_anchor_stop(struct control *control, void (*then)(void *data), void *data)
{
    struct stop *stop = NULL;

    if (control->node->usage != NULL && control->replica != NULL && control->keyring != NULL) {
        stop = calloc(1, sizeof *stop);
    }
    if (stop == NULL) {
        then(data);
        return;
    }
    *stop = (struct stop){
        .control = control, .until_ms = clock_monotonic_ms() + STOP_MS, .then = then, .data = data};
    usage_end(control->node->usage);
    (void)uv_timer_init(control->loop, &stop->timer);
    (void)uv_timer_start(&stop->timer, on_look, 0, STOP_LOOK_MS);
}
