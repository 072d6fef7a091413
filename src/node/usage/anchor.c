/* Anchors the usage log in the audit trail. */
#include "node/usage/anchor.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/distance.h"
#include "base/log.h"
#include "node/audit/event.h"
#include "node/control/reserve.h"
#include "node/usage/usage.h"

#define PAUSE_MS 60000u   /* minimum time between two anchors */
#define CREDIT_MS 600000u /* time between anchors once the credit is used up */
#define CREDIT_MAX 10u
#define STOP_POLL_MS 5u
#define STOP_MS 3000u /* how long a stopping node waits for its last anchor */
_Static_assert(STOP_MS >= DISTANCE_FARTHEST_MS(2),
               "too short for a change over the longest distance");

struct anchors {
    uint64_t proposed; /* the number of the last use in the newest proposal */
    uint64_t anchored; /* the same if that proposal was applied, otherwise 0 */
    unsigned credit;   /* anchors that may follow without a longer pause */
    uint64_t credit_ms;
    struct {
        uv_timer_t timer;
        uint64_t until_ms;
        bool anchoring;           /* the usage log has ended, and its last anchor was attempted */
        void (*then)(void *data); /* NULL before usage_anchor_stop() */
        void *data;
    } stop;
};

void usage_anchor_text(const struct usage_head *head, char ret_text[USAGE_ANCHOR_TEXT_ROOM])
{
    char chain[2 * AUDIT_CHAIN_SIZE + 1], link[2 * AUDIT_LINK_SIZE + 1];

    (void)sodium_bin2hex(chain, sizeof chain, head->chain, sizeof head->chain);
    (void)sodium_bin2hex(link, sizeof link, head->link, sizeof head->link);
    (void)snprintf(ret_text, USAGE_ANCHOR_TEXT_ROOM,
                   "chain=%s first=%" PRIu64 " last=%" PRIu64 " link=%s", chain, head->first,
                   head->last, link);
}

/* Return true if a recorded use has no anchor yet. */
static bool is_behind(const struct job *job, struct usage_head *ret_head)
{
    const struct anchors *anchors = job->state;
    struct usage_place place;

    return job->node->usage != NULL && usage_look(job->node->usage, &place, ret_head) &&
           ret_head->last >= ret_head->first && ret_head->last != anchors->anchored;
}

static bool take_credit(struct anchors *anchors, uint64_t now_ms)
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

static enum qh_err build(struct job *job, struct change_list *list)
{
    struct anchors *anchors = job->state;
    char text[USAGE_ANCHOR_TEXT_ROOM];
    struct usage_head head;

    if (reserve_level(job->node) == DISK_SPACE_RESERVE || !is_behind(job, &head)) {
        return QH_ENOTFOUND;
    }
    job->next_ms = job->now_ms + PAUSE_MS;
    if ((!anchors->stop.anchoring && !take_credit(anchors, job->now_ms)) ||
        !view_allows(job->node->view, FEATURE_AUDIT)) {
        return QH_ENOTFOUND;
    }
    anchors->proposed = head.last;
    usage_anchor_text(&head, text);
    return audit_own_put(list, job->node, "uses_anchor", text);
}

static void done(struct job *job, bool applied)
{
    struct anchors *anchors = job->state;

    anchors->anchored = applied ? anchors->proposed : 0;
}

const struct job_type usage_anchor_job = {
    .needs = JOB_UNLOCKED, .state_size = sizeof(struct anchors), .build = build, .done = done};

/* ---- the stop ---- */

/* Wait until the usage log has ended, and make one attempt to anchor its end. */
static void on_stop_poll(uv_timer_t *timer)
{
    struct job *job = timer->data;
    struct anchors *anchors = job->state;

    if (clock_monotonic_ms() >= anchors->stop.until_ms) {
        log_warning("the end of the usage log has no anchor in the audit trail: no majority of "
                    "the nodes answered; it gets one when the node starts again");
    } else if (!usage_ended(job->node->usage) || job->busy) {
        return;
    } else if (!anchors->stop.anchoring) {
        anchors->stop.anchoring = true;
        job_run_now(job);
        if (job->busy) {
            return;
        }
    }
    (void)uv_timer_stop(timer);
    anchors->stop.then(anchors->stop.data);
}

void usage_anchor_stop(struct control *control, void (*then)(void *data), void *data)
{
    struct job *job = job_find(control, &usage_anchor_job);
    struct anchors *anchors = job->state;

    if (job->node->usage == NULL || control_replica(control) == NULL ||
        control_keyring(control) == NULL) {
        then(data);
        return;
    }
    if (anchors->stop.then != NULL) {
        return; /* a second signal */
    }
    anchors->stop.until_ms = clock_monotonic_ms() + STOP_MS;
    anchors->stop.then = then;
    anchors->stop.data = data;
    usage_end(job->node->usage);
    (void)uv_timer_init(control_loop(control), &anchors->stop.timer);
    anchors->stop.timer.data = job;
    (void)uv_timer_start(&anchors->stop.timer, on_stop_poll, 0, STOP_POLL_MS);
}
