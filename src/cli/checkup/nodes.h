/* Judges the results of a survey: names, nodes, the clock, settings and partitions. Thread: one. */
#ifndef QH_CLI_CHECKUP_NODES_H
#define QH_CLI_CHECKUP_NODES_H

#include "cli/checkup/report.h"
#include "cli/checkup/survey.h"

/* A difference of the clocks up to this one is not reported. */
#define CHECKUP_CLOCK_TOLERANCE_MS 60000

/* A fault of a name or a node is critical only if no node serves the client. */
void checkup_nodes_judge(struct checkup_report *report, const struct survey *survey,
                         const struct client_config *config);

/* Returns true if no address has answered, not even with a refusal. */
bool checkup_nodes_unreachable(const struct survey *survey);

#endif
