/* Logs why a call has failed. A call of the library logs its reason at once. During a call of the
 * PKCS#11 module the reason is kept, so that one line has the function, its result and the reason.
 *
 * Thread: any. Each thread keeps its own reason. */
#ifndef QH_CLIENT_CORE_REASON_H
#define QH_CLIENT_CORE_REASON_H

#include <stdbool.h>

#include "base/err.h"

/* The work @what has ended with @err and @detail, which may be "". QH_OK is not logged. Neither are
 * errors that depend on the application's data or PIN, because their codes explain them. */
void reason_give_error(const char *what, enum qh_err err, const char *detail);

/* Keep this thread's reasons from now on. The last one counts. */
void reason_begin(void);
/* Give the reason for the module's call. */
void reason_give(const char *format, ...) __attribute__((format(printf, 1, 2)));
bool reason_is_given(void);
/* Returns the reason since reason_begin(), or NULL. Unless the call has @failed, a reason does not
 * count if a later request has succeeded.
 * Owns: the text is valid until this thread's next reason. */
const char *reason_end(bool failed);

#endif
