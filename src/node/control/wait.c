/* Lets requests wait until this node's view is new enough. A request waits for a revision that the
 * client has seen at another node, or (linearizable) for everything that was committed when it was
 * sent.
 *
 * The latter needs a barrier, which is a change without effect that is proposed and applied here.
 * One barrier runs at a time, and all requests that came before it began share it. */
#include "node/control/wait.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/distance.h"
#include "base/explain.h"
#include "node/control/change_list_private.h"
#include "node/control/control_private.h"
#include "node/control/reserve.h"

#define BARRIER_TIMEOUT_MS 5000u
_Static_assert(BARRIER_TIMEOUT_MS >= DISTANCE_FARTHEST_MS(2),
               "too short for a change over the longest distance");
_Static_assert(CONTROL_WAIT_PACE_MS == CONTROL_TICK_MS, "each tick allows one paced barrier");

struct control_wait {
    struct control_wait *next;
    struct request *request;
    uint64_t revision; /* the revision that the view must reach */
    uint64_t barrier;  /* number of the barrier that must complete; 0: none */
    bool linearizable;
    uint64_t until_ms; /* not 0: the request then runs without its barrier */
    void (*run)(struct request *request);
};

static void start_barrier(struct control *control);

/* All nodes may have the same fault. QH_ENOQUORUM lets a client do without the majority then. */
static void refuse_stalled(struct request *request, bool linearizable, const char *detail)
{
    enum qh_err err = reserve_has_fault(request->node) ? QH_ENOQUORUM : QH_EBUSY;

    request_answer(request, linearizable ? err : QH_ESTALE, detail);
}

static void finish(struct control_wait *wait, enum qh_err err)
{
    struct request *request = wait->request;
    void (*run)(struct request * request) = wait->run;
    bool linearizable = wait->linearizable;
    bool optional = wait->until_ms != 0;

    free(wait);
    if (linearizable || optional) {
        request->basis =
            err == QH_OK ? QUADHSM__BASIS__BASIS_CONFIRMED : QUADHSM__BASIS__BASIS_UNCONFIRMED;
    }
    if (err == QH_OK || optional) {
        request_run_on(request, REQUEST_CALLER, run);
    } else if (atomic_load(&request->node->withdrawn) || reserve_has_fault(request->node)) {
        refuse_stalled(request, linearizable, reserve_explain(request->node));
    } else if (err == QH_ENOSPACE) {
        request_answer(request, QH_ENOQUORUM, RESERVE_NO_BARRIER);
    } else {
        request_answer(
            request, err,
            err == QH_ENOQUORUM
                ? "this needs a majority of the voters: bring nodes back. A program can also "
                  "read at the level session or local"
                : "this node has not yet seen what the client saw at another one: ask "
                  "another node");
    }
}

static bool is_through(const struct control *control, const struct control_wait *wait)
{
    return wait->barrier <= control->barrier_done &&
           wait->revision <= view_revision(control->node->view);
}

/* Finish each wait that is satisfied, has timed out or is hopeless. The other waits keep their
 * order. */
void control_wait_check(struct control *control, uint64_t now_ms)
{
    bool hopeless = atomic_load(&control->node->withdrawn);
    bool unwritable = reserve_has_fault(control->node);
    bool alone = control_is_alone(control->node);
    struct control_wait **link = &control->waits;

    while (*link != NULL) {
        struct control_wait *wait = *link;
        bool through = is_through(control, wait);
        bool given_up = (wait->until_ms != 0 && (alone || now_ms >= wait->until_ms)) ||
                        (wait->barrier > 0 && unwritable);

        if (through || hopeless || given_up || now_ms >= wait->request->deadline_ms) {
            *link = wait->next;
            control->wait_count--;
            finish(wait, through ? QH_OK : wait->barrier > 0 ? QH_ENOQUORUM : QH_ESTALE);
        } else {
            link = &wait->next;
        }
    }
}

static void on_barrier(void *data, const struct propose_result *result)
{
    struct control *control = data;

    if (result->outcome == PROPOSE_APPLIED || result->outcome == PROPOSE_DUPLICATE) {
        control->barrier_done = control->barrier_running;
        control->barrier_since_ms = 0;
    }
    control->barrier_running = 0;
    control_wait_check(control, clock_monotonic_ms());
    start_barrier(control);
}

static void start_barrier(struct control *control)
{
    struct change_list nothing = {.err = QH_OK};

    if (control->barrier_running != 0 || control->barrier_wanted == control->barrier_done ||
        control->replica == NULL) {
        return;
    }
    if (control->barrier_urgent <= control->barrier_done) {
        if (control->barriers_paced == CONTROL_WAIT_BURST) {
            return;
        }
        control->barriers_paced++;
    }
    if (control->barrier_since_ms == 0) {
        control->barrier_since_ms = clock_monotonic_ms();
    }
    control->barrier_running = control->barrier_wanted;
    if (change_list_propose(&nothing, control->replica, BARRIER_TIMEOUT_MS, on_barrier, control) !=
        QH_OK) {
        control->barrier_running = 0; /* the next tick tries again */
    }
}

static uint64_t want_barrier(struct control *control)
{
    /* A running barrier is not enough, because it may have begun before a change that the caller
     * must see. */
    if (control->barrier_wanted == control->barrier_running ||
        control->barrier_wanted == control->barrier_done) {
        control->barrier_wanted++;
    }
    return control->barrier_wanted;
}

uint64_t control_wait_begin_barrier(struct control *control)
{
    control->barrier_urgent = want_barrier(control);
    start_barrier(control);
    return control->barrier_urgent;
}

uint64_t control_wait_paced_barrier(struct control *control)
{
    uint64_t number = want_barrier(control);

    start_barrier(control);
    return number;
}

bool control_wait_barrier_done(const struct control *control, uint64_t number)
{
    return control->barrier_done >= number;
}

/* A barrier that has been under way for longer than the request may wait shows that the next one
 * would come too late. Refusals then do not pile up in front of a client's other requests. */
static bool is_in_vain(const struct control *control, const struct control_wait *wait)
{
    uint64_t now_ms = clock_monotonic_ms();

    return control->replica == NULL || control->wait_count >= CONTROL_WAITING_MAX ||
           (control->barrier_since_ms != 0 &&
            now_ms + (now_ms - control->barrier_since_ms) > wait->until_ms);
}

static void begin_wait(struct request *request)
{
    struct control *control = request->node->control;
    struct control_wait *wait = request->state;
    bool needs_barrier;

    request->state = NULL;
    request->state_free = NULL;
    if (wait->until_ms != 0 && is_in_vain(control, wait)) {
        finish(wait, QH_ENOQUORUM);
        return;
    }
    if (control->wait_count >= CONTROL_WAITING_MAX) {
        free(wait);
        request_answer(request, QH_EBUSY,
                       explain_text("too many requests wait for this node to catch up; the limit "
                                    "is %u: ask another one",
                                    CONTROL_WAITING_MAX));
        return;
    }
    needs_barrier = wait->linearizable || (wait->until_ms != 0 && !control_is_sole_voter(control));
    if (needs_barrier && (reserve_has_fault(control->node) || !reserve_take_barrier(request))) {
        finish(wait, QH_ENOSPACE);
        return;
    }
    if (needs_barrier) {
        wait->barrier = wait->linearizable ? control_wait_begin_barrier(control)
                                           : control_wait_paced_barrier(control);
    }
    if (is_through(control, wait)) {
        finish(wait, QH_OK);
        return;
    }
    wait->next = control->waits;
    control->waits = wait;
    control->wait_count++;
}

static void post_wait(const struct control_wait *wanted)
{
    struct control_wait *wait = request_state_new(wanted->request, sizeof *wait, free);

    if (wait == NULL) {
        request_answer(wanted->request, QH_ENOMEM, NULL);
        return;
    }
    *wait = *wanted;
    request_run_on(wanted->request, REQUEST_CONTROL, begin_wait);
}

void control_wait(struct request *request, uint64_t revision, bool linearizable,
                  void (*run)(struct request *request))
{
    if (node_is_stalled(request->node)) {
        refuse_stalled(request, linearizable, reserve_explain_own(request->node));
        return;
    }
    post_wait(&(struct control_wait){
        .request = request, .revision = revision, .linearizable = linearizable, .run = run});
}

void control_wait_confirm(struct request *request, uint64_t until_ms,
                          void (*run)(struct request *request))
{
    post_wait(&(struct control_wait){.request = request, .until_ms = until_ms, .run = run});
}

void control_wait_tick(struct control *control, uint64_t now_ms)
{
    if (control->barriers_paced > 0) {
        control->barriers_paced--;
    }
    start_barrier(control);
    control_wait_check(control, now_ms);
}

void control_wait_cancel(struct control *control)
{
    while (control->waits != NULL) {
        struct control_wait *wait = control->waits;

        control->waits = wait->next;
        control->wait_count--;
        request_answer(wait->request, QH_ECANCELED, "the node is stopping: ask another one");
        free(wait);
    }
}
