/* Lets requests wait until this node's view is new enough. */
#ifndef QH_NODE_CONTROL_WAIT_H
#define QH_NODE_CONTROL_WAIT_H

#include <stdbool.h>
#include <stdint.h>

#include "node/request/node.h"
#include "node/request/request.h"

/* Call @run on the request's service thread when the view has reached @revision. With
 * @linearizable, also wait until the view has everything that was committed before this call. At
 * the deadline the request is answered with QH_ENOQUORUM if @linearizable is set, else with
 * QH_ESTALE. QH_ENOQUORUM comes at once if the disks allow no barrier (reserve.h). Thread: any that
 * owns the request. */
void control_wait(struct request *request, uint64_t revision, bool linearizable,
                  void (*run)(struct request *request));

/* Call @run on the request's service thread after a paced barrier, or at @until_ms without it.
 * request->basis then says which it was. Thread: any that owns the request. */
void control_wait_confirm(struct request *request, uint64_t until_ms,
                          void (*run)(struct request *request));

/* The functions below are for the control thread. */
/* Continue the requests whose revision was reached or whose deadline has passed. */
void control_wait_check(struct control *control, uint64_t now_ms);
/* The same, and start a barrier if a request needs one. */
void control_wait_tick(struct control *control, uint64_t now_ms);
void control_wait_cancel(struct control *control);

/* Ask for a barrier that begins now or later. Several waits share one. Returns its number. When it
 * is done, the view has everything that was committed before this call. */
uint64_t control_wait_begin_barrier(struct control *control);
/* The same for a barrier that a mere refusal can cause. These are paced, so that a flood of bad
 * requests does not fill the log: after a burst, one begins in each CONTROL_WAIT_PACE_MS. */
#define CONTROL_WAIT_PACE_MS 20u
#define CONTROL_WAIT_BURST 8u
uint64_t control_wait_paced_barrier(struct control *control);
bool control_wait_barrier_done(const struct control *control, uint64_t number);

#endif
