/* Judges the cluster's state for a monitoring system: what is wrong, how bad it is and what to do.
 * Pure. Thread: one. */
#ifndef QH_CLI_STATUS_CHECK_JUDGE_H
#define QH_CLI_STATUS_CHECK_JUDGE_H

#include <stdbool.h>
#include <stddef.h>

#include "cli/status/view.h"

/* The exit statuses of the Monitoring Plugins' guidelines. */
enum check_status { CHECK_OK, CHECK_WARNING, CHECK_CRITICAL, CHECK_UNKNOWN };
const char *check_status_name(enum check_status status); /* "WARNING" */

struct check_pair {
    unsigned warning, critical;
};
struct check_limits {
    struct check_pair certificate_days; /* alert if a certificate is valid for fewer days */
    struct check_pair spare;            /* alert if fewer nodes can be lost before changes stop */
    struct check_pair behind;           /* alert if a node lacks this many log entries */
    struct check_pair full_percent;     /* alert if a partition or the cluster is this full */
    unsigned backup_days;               /* warn if the last backup is this old; 0: never */
};

/* Five for each node, one for each partition, and 32 for the whole cluster. */
#define CHECK_FINDINGS_MAX (5u * NODES_MAX + PARTITIONS_MAX + 32u)
#define CHECK_TEXT_ROOM 320u

struct check_finding {
    enum check_status status;
    char what[CHECK_TEXT_ROOM];   /* "beta does not answer" */
    char advice[CHECK_TEXT_ROOM]; /* an imperative */
};
struct check_findings {
    unsigned count;
    struct check_finding all[CHECK_FINDINGS_MAX]; /* worst first */
};

/* No findings mean that the cluster is healthy. */
void check_judge(const struct status_view *view, const struct check_limits *limits,
                 struct check_findings *ret_findings);
enum check_status check_worst(const struct check_findings *findings);
/* One line with the worst findings, or with the state of a healthy cluster. */
void check_summary(const struct status_view *view, const struct check_findings *findings,
                   char *ret_text, size_t room);

/* ---- performance data (check_values.c) ---- */

#define CHECK_VALUES_MAX (NODES_MAX + 13u)

struct check_value {
    char name[NODE_NAME_LENGTH_MAX + 16u];
    const char *unit; /* "", "s", "ms", "B", "%" */
    double value;
    struct check_pair alert;
    bool alerts;    /* @alert is set */
    bool alert_low; /* alert below the limits, instead of at and above them */
    double max;     /* 0: none */
};

/* Returns the count. */
unsigned check_values(const struct status_view *view, const struct check_limits *limits,
                      struct check_value ret_values[CHECK_VALUES_MAX]);
/* 'label'=value[UOM];[warn];[crit];[min];[max] */
void check_value_text(const struct check_value *value, char *ret_text, size_t room);

#endif
