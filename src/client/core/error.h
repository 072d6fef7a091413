/* Error details, reasons and the name of the node of this thread's last call. */
#ifndef QH_CLIENT_CORE_ERROR_H
#define QH_CLIENT_CORE_ERROR_H

#include <stddef.h>

#include "base/err.h"
#include "wire/detail.h"

#define ERROR_DETAIL_ROOM 768u

/* Clear them, at the beginning of each public function. */
void error_clear(void);
/* Set what quadhsm_error_detail() and quadhsm_last_node() return in this thread. */
void error_set_detail(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Append a clause to the detail. If both do not fit, the end of the old text gives way. */
void error_add_detail(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Begins the last clause of a refusal that depends on the client, which names its configuration. */
#define ERROR_CLIENT_CLAUSE "this is client "
void error_drop_client(void);

/* Returns true if a call was stopped because it seems to crash nodes. A change then fails with
 * QUADHSM_EUNKNOWN, and its detail @text has this clause. */
#define ERROR_CRASH_CLAUSE "have ended one after the other"
bool error_tells_of_crash(int error, const char *text);
/* Remove that clause. */
/* The length of @text, which is a detail, without that clause. */
size_t error_length_without_client(const char *text);

/* The reasons are a set, because several nodes may refuse one call for different reasons. */
void error_add_reason(enum detail_reason reason);
bool error_has_reason(enum detail_reason reason);
/* The first reason of the set that goes with @err, or DETAIL_REASON_NONE. */
enum detail_reason error_reason_for(int err);
/* Replace the set by @reason. */
void error_set_reason(enum detail_reason reason);

void error_set_node(const char *node);
void error_set_retry_after(unsigned after_ms); /* for quadhsm_error_retry_after_ms() */
/* Translate @err for applications. Internal errors become the public error that fits best. */
int error_public(enum qh_err err);

#endif
