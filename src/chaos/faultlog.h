/* Writes the file of faults that the checker reads (doc/history.md). Thread: any. */
#ifndef QH_CHAOS_FAULTLOG_H
#define QH_CHAOS_FAULTLOG_H

#include <stdint.h>

#include "chaos/fault.h"

/* Append a fault that began at @begin_ms (clock_unix_ms()) and ends now. @target is the name of a
 * node or a region, or "all". @to is the other side of a network fault, or "". A line that cannot
 * be written goes to standard error. */
void faultlog_append(const char *path, enum fault_kind kind, const char *target, const char *to,
                     uint64_t begin_ms);

#endif
