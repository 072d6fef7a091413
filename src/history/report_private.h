/* Declares the parts of the page, which report.c puts together. */
#ifndef QH_HISTORY_REPORT_PRIVATE_H
#define QH_HISTORY_REPORT_PRIVATE_H

#include "history/report.h"

#define REPORT_TIME_ROOM 32u
#define REPORT_NUMBER_ROOM 32u

/* The style sheet. */
extern const char report_style[];

/* Print the timeline: panels with rates and the slowest calls, drawn over the faults. */
void report_panels(const struct report *report, FILE *file);
/* Print a table with the pauses and failures of each application. */
void report_applications(const struct report *report, FILE *file);
/* Print a row for each instance of the client library, with its pauses on the timeline. */
void report_clients(const struct report *report, FILE *file);
/* Print a table of the faults and of the pauses during each fault. */
void report_faults(const struct report *report, FILE *file);

/* Format a number as in "1,234,567". */
const char *report_number(uint64_t number, char ret_text[REPORT_NUMBER_ROOM]);
/* Format a duration as in "0.35 ms", "12 ms" or "1.3 s". */
const char *report_time(uint64_t time_us, char ret_text[REPORT_TIME_ROOM]);
/* Format a time of day in UTC, as in "20:15:04". */
const char *report_clock(uint64_t time_us, char ret_text[REPORT_TIME_ROOM]);

#endif
