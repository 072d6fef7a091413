/* Judges the partitions that a node shows to the client. It tries no PIN. Thread: one. */
#ifndef QH_CLI_CHECKUP_PARTITIONS_H
#define QH_CLI_CHECKUP_PARTITIONS_H

#include "cli/checkup/report.h"
#include "config/client_config.h"
#include "proto/quadhsm.pb-c.h"

/* @answer is the node's answer to Slots, which may be a refusal. @majority_age_ms is the time
 * since any node has heard from a majority. */
void checkup_partitions_judge(struct checkup_report *report, const Quadhsm__Response *answer,
                              const struct client_config *config, uint64_t majority_age_ms);

#endif
