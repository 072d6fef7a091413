/* Reports which objects a command has imported into a partition, and which were already there. */
#ifndef QH_CLI_KEY_REPORT_H
#define QH_CLI_KEY_REPORT_H

#include "cli/core/cli.h"

struct keyreport {
    json_t *made, *there; /* with --json */
    struct table table;
    unsigned made_count, there_count;
    bool stops_libp11; /* an imported key does */
};

void keyreport_begin(struct keyreport *report, const struct cli *cli);
void keyreport_add(struct keyreport *report, const struct quadhsm_object *object, bool made);
/* Print the report and release it. With --json, nothing is printed if @status is a failure. */
void keyreport_end(struct keyreport *report, const struct cli *cli, int status);

#endif
