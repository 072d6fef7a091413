/* Draws the charts of the status page as SVG. Thread: the one that uses @out. */
#ifndef QH_NODE_PAGE_CHART_H
#define QH_NODE_PAGE_CHART_H

#include <stdio.h>

#include "node/metrics/trend.h"

/* Draw the number of uses of keys per second, and mark the times at which uses failed. */
void page_chart_rates(FILE *out, const struct trend *trend);
/* Draw the median and the 99th percentile of the duration of a use. */
void page_chart_times(FILE *out, const struct trend *trend);

#endif
