/* Collects and prints the results of `quadhsm client check`. Thread: one. */
#ifndef QH_CLI_CHECKUP_REPORT_H
#define QH_CLI_CHECKUP_REPORT_H

#include <jansson.h>

#include "cli/term/output.h"
#include "health/findings.h"

/* FINDING_CRITICAL means that an application of this user cannot work. */
struct checkup_report {
    json_t *checks; /* an array */
    enum finding_level worst;
    bool user_unchecked; /* logins depend on a named user, whom the check cannot see */
};

/* Add the result of the check @name. @advice says what to do, and is NULL for FINDING_OK. */
void checkup_report_add(struct checkup_report *report, const char *name, enum finding_level level,
                        const char *advice, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* Print the report, and release its checks. */
void checkup_report_print(struct checkup_report *report, const struct output *output);

#endif
