/* Writes one HTML page with the verdict, the findings, and a timeline of faults, rates and pauses.
 * The page needs no other file, no script and no network. All text from outside is escaped. */
#ifndef QH_HISTORY_REPORT_H
#define QH_HISTORY_REPORT_H

#include <stdio.h>

#include "history/check.h"
#include "history/stats.h"

struct report {
    const struct trace *trace;
    const struct faults *faults;
    const struct check *check;
    const struct stats *stats;
    const struct pauses *pauses;
};

/* Write the page to @path, replacing any existing file. Failures are explained on standard error.
 * Errors: QH_EIO. */
QH_RESULT report_write(const struct report *report, const char *path);

/* Print the page to @file. This is public for tests. */
void report_print(const struct report *report, FILE *file);

#endif
