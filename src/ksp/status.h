/* Translates errors into the status codes of CNG, and returns results as CNG's callers expect them.
 *
 * Thread: any. */
#ifndef QH_KSP_STATUS_H
#define QH_KSP_STATUS_H

#include <stddef.h>

#include "base/bytes.h"
#include "client/core/reason.h"
#include "ksp/cng.h"

/* @error is an enum quadhsm_error or an enum qh_err, which have the same numbers. */
#define status_of(error) status_translate((enum qh_err)(error))
CNG_RESULT status_translate(enum qh_err err);

/* "NTE_PERM" and so on. Owns: static storage. */
const char *status_name(enum cng_status status);

/* Give the reason for the log. The value is @status. */
#define status_because(status, ...) (reason_give(__VA_ARGS__), (enum cng_status)(status))

/* Returns CNG_BAD_FLAGS if @flags has others than @allowed and CNG_COMMON_FLAGS. */
CNG_RESULT status_check_flags(uint32_t flags, uint32_t allowed);

/* A caller's buffer. If @base is NULL, the caller only asks for the size. */
struct status_output {
    uint8_t *base;
    uint32_t room;
    uint32_t *ret_size;
};

/* Report that the result has @size bytes. Errors: CNG_BUFFER_TOO_SMALL. */
CNG_RESULT status_announce(struct status_output output, size_t size);
/* The same, and copy the result. */
CNG_RESULT status_deliver(struct status_output output, const void *base, size_t size);

#endif
