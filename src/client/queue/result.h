/* Builds the results that quadhsm_collect() returns. A result is allocated when its call is
 * submitted, so that a lack of memory cannot lose it. Its contents are added later.
 * Thread: any; one at a time for each struct. */
#ifndef QH_CLIENT_QUEUE_RESULT_H
#define QH_CLIENT_QUEUE_RESULT_H

#include "base/buffer.h"
#include "base/err.h"
#include "client/quadhsm_queue.h"
#include "proto/quadhsm.pb-c.h"

struct result {
    struct quadhsm_result shown; /* first, so that quadhsm_result_free() finds the rest */
    struct buffer memory;        /* that the pointers of @shown point into */
    struct result *next;         /* in the mailbox */
};

/* Make contents, without an id. Owns: pass them to mailbox_deliver() or result_close(). */

/* This has no detail, and needs no memory. */
struct result result_of_code(int error);
/* This has the thread's detail, node and time to retry, as far as memory allows. */
struct result result_of_error(enum qh_err err);
/* This has the thread's node, and that node's @output for @use, which may be NULL. It becomes an
 * error if @output is malformed, or if there is no memory. */
struct result result_of_output(const Quadhsm__Use *use, const Quadhsm__Output *output);

/* Wipe and release the contents. All zeros are allowed, and remain. */
void result_close(struct result *result);

#endif
