/* Makes the figures and the summary of `quadhsm cluster check`. The figures are performance data of
 * the Monitoring Plugins. Pure. Thread: any. */
#ifndef QH_CLI_STATUS_CHECK_VALUES_H
#define QH_CLI_STATUS_CHECK_VALUES_H

#include <stdbool.h>
#include <stddef.h>

#include "health/verdict.h"

/* One line with the worst findings, or with the state of a healthy cluster. */
void check_summary(const struct facts *facts, const struct verdict *verdict, char *ret_text,
                   size_t room);

#define CHECK_VALUES_MAX (NODES_MAX + 13u)

struct check_value {
    char name[NODE_NAME_LENGTH_MAX + 16u];
    const char *unit; /* "", "s", "ms", "B", "%" */
    double value;
    struct verdict_pair alert;
    bool alerts;    /* @alert is set */
    bool alert_low; /* alert below the limits, instead of at and above them */
    double max;     /* 0: none */
};

/* Returns the count. */
unsigned check_values(const struct facts *facts, const struct outlook *outlook,
                      const struct verdict_limits *limits,
                      struct check_value ret_values[CHECK_VALUES_MAX]);
/* 'label'=value[UOM];[warn];[crit];[min];[max] */
void check_value_text(const struct check_value *value, char *ret_text, size_t room);

#endif
