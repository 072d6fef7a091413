/* Lets a majority confirm answers. See confirmation.h. */
#include "node/confirmation.h"

#include "base/clock.h"
#include "base/number.h"
#include "node/authorize.h"
#include "node/control/control.h"
#include "node/control/wait.h"
#include "node/usage/health_check.h"
#include "wire/basis.h"

static bool is_cut_off(const struct node *node)
{
    return node_is_stalled(node) || (!atomic_load(&node->has_leader) && control_is_alone(node));
}

static bool is_administrative_change(const struct operation *operation)
{
    return operation->access == OPERATION_CHANGES && operation->confirm == OPERATION_CONFIRM_FIRST;
}

/* An administrative change does not compare all that it reads, so an earlier barrier of its client
 * is not enough. */
static bool is_wanted(const struct request *request)
{
    const Quadhsm__Request *message = request->message;

    return request->basis == QUADHSM__BASIS__BASIS_UNSTATED &&
           message->level != QUADHSM__LEVEL__LEVEL_LOCAL &&
           (message->confirm != QUADHSM__CONFIRM__CONFIRM_NOTHING ||
            is_administrative_change(operation_find(message->op_case)));
}

/* The request keeps half of its remaining time for its work. */
static uint64_t wait_end_ms(const struct request *request)
{
    const struct operation *operation = operation_find(request->message->op_case);
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t left_ms = request->deadline_ms - number_min(request->deadline_ms, now_ms);

    /* Without a majority this change fails anyway, so an early end of the wait gains nothing. */
    if (is_administrative_change(operation)) {
        return now_ms + left_ms / 2u;
    }
    if (request->message->confirm_ms == 0) {
        return now_ms + number_min(CONFIRMATION_DEFAULT_MS, left_ms / 5u);
    }
    return now_ms + number_min(request->message->confirm_ms, left_ms / 2u);
}

/* ---- before the request runs ---- */

/* The commit of a change is linearizable by itself. Some administrative changes also have a form
 * that only reads, which a client marks by this level. The control socket always has the level. */
static bool is_linearizable(const struct request *request, const struct operation *operation)
{
    return request->message->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE &&
           (operation->access != OPERATION_CHANGES ||
            (operation->confirm == OPERATION_CONFIRM_FIRST &&
             request->origin == REQUEST_FROM_CLIENT));
}

static bool lacks_revision(const struct request *request)
{
    return request->message->level != QUADHSM__LEVEL__LEVEL_LOCAL &&
           request->message->min_revision > view_revision(request->node->view);
}

/* Older gateways check their health with a list that they may not read. */
static bool confirms_first(const struct request *request, const struct operation *operation)
{
    return operation->confirm == OPERATION_CONFIRM_FIRST && is_wanted(request) &&
           !health_check_is(request->message);
}

void confirmation_begin(struct request *request, const struct operation *operation,
                        void (*run)(struct request *request))
{
    const char *detail = NULL;
    enum qh_err err;

    if (operation->confirm == OPERATION_CONFIRM_NEVER ||
        request->basis == QUADHSM__BASIS__BASIS_CONFIRMED) {
        run(request);
        return;
    }
    request->basis = is_cut_off(request->node) ? QUADHSM__BASIS__BASIS_UNCONFIRMED
                                               : QUADHSM__BASIS__BASIS_UNSTATED;
    if (!is_linearizable(request, operation) && !lacks_revision(request) &&
        !confirms_first(request, operation)) {
        run(request);
        return;
    }
    err = authorize_wait(request, operation, &detail);
    if (err != QH_OK) {
        request_answer(request, err, detail);
    } else if (is_linearizable(request, operation)) {
        control_wait(request, request->message->min_revision, true, run);
    } else if (confirms_first(request, operation) && !lacks_revision(request)) {
        control_wait_confirm(request, wait_end_ms(request), run);
    } else {
        control_wait(request, request->message->min_revision, false,
                     confirms_first(request, operation) ? request->node->begin : run);
    }
}

/* ---- in place of an answer ---- */

static bool is_unconfirmed_no(const struct request *request, enum qh_err err)
{
    return basis_is_no(request->message, err, request->response) && is_wanted(request) &&
           operation_find(request->message->op_case)->confirm == OPERATION_CONFIRM_IF_NO;
}

bool confirmation_hold_back(struct request *request, enum qh_err err,
                            void (*run)(struct request *request))
{
    uint64_t until_ms;

    if (request->needs_majority && atomic_load(&request->node->has_leader)) {
        until_ms = request->deadline_ms;
    } else if (!request->needs_majority && is_unconfirmed_no(request, err)) {
        until_ms = wait_end_ms(request);
    } else {
        return false;
    }
    if (is_cut_off(request->node) || request_rewind(request) != QH_OK) {
        request->basis = QUADHSM__BASIS__BASIS_UNCONFIRMED;
        return false;
    }
    control_wait_confirm(request, until_ms, run);
    return true;
}
