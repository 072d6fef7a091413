/* Prints what a stolen node had, and what to do about it. No network. Thread: one. */
#ifndef QH_CLI_CLUSTER_EXPOSURE_REPORT_H
#define QH_CLI_CLUSTER_EXPOSURE_REPORT_H

#include "cli/term/output.h"
#include "health/facts.h"
#include "proto/quadhsm.pb-c.h"

/* Begin with zeros. */
struct exposure_report {
    struct facts_master_key master_key;
    json_t *pins, *credentials, *deleted_partitions;
    Quadhsm__Response **answers;
    Quadhsm__ExposedObject **objects; /* These point into the answers. */
    size_t answer_count, object_count;
};

/* Add a page. Errors: QH_ENOMEM. Owns: the report takes @answer, whatever is returned. */
QH_RESULT exposure_report_add(struct exposure_report *report, Quadhsm__Response *answer);
/* The report must have at least one page. */
void exposure_report_print(struct exposure_report *report, const struct output *output);
void exposure_report_close(struct exposure_report *report);

#endif
