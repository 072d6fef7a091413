/* Draws the charts of the status page as SVG. Thread: the one that uses @out. */
#ifndef QH_NODE_PAGE_CHART_H
#define QH_NODE_PAGE_CHART_H

#include <stdio.h>

#include "node/metrics/trend.h"

/* Draw the number of uses of keys per second, and mark the times at which uses failed. */
void page_chart_rates(FILE *out, const struct trend *trend);
/* Draw the median and the 99th percentile of the duration of a use. */
void page_chart_times(FILE *out, const struct trend *trend);

/* Return the top of a chart's scale, which is the smallest of 0.001, 0.002, 0.005, 0.01 ... that is
 * not below @value. Returns 1 if @value is 0. */
double page_chart_top(double value);

#endif
