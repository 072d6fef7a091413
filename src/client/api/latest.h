/* Reads that a majority confirms if there is one. A node that is a little behind may not know an
 * object that another client has just made or changed. Without a majority, the answer of such a
 * node is the best that there is. Thread: any. */
#ifndef QH_CLIENT_API_LATEST_H
#define QH_CLIENT_API_LATEST_H

#include "base/err.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

#define LATEST_WAIT_MS 2000u /* for the majority, in the reads of latest_for_thread() */

/* While this is on, this thread's quadhsm_find(), quadhsm_find_page() and quadhsm_read() are such
 * reads. It is for the gateway, whose threads share a handle and so its level. */
void latest_for_thread(bool on);

/* These are like token_call(). The first is for searches, and obeys latest_for_thread(). The
 * second asks the majority only if latest_is_absent() is true of the first answer. */
QH_RESULT latest_call(struct quadhsm_token *token, Quadhsm__Request *request,
                      Quadhsm__Response **ret_response);
QH_RESULT latest_call_if_absent(struct quadhsm_token *token, Quadhsm__Request *request,
                                Quadhsm__Response **ret_response);
/* Is the outcome QH_ENOTFOUND, or an empty list of objects? */
bool latest_is_absent(enum qh_err err, const Quadhsm__Response *response);

#endif
