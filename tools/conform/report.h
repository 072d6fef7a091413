/* Counts checks and prints their results. A run consists of steps, a step of subjects, and a
 * subject of checks. The totals count subjects.
 *
 * Thread: one. The totals are in shared memory, so they survive the crash of a worker process. */
#ifndef QH_TOOLS_CONFORM_REPORT_H
#define QH_TOOLS_CONFORM_REPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/cryptoki.h"

#define EXIT_CANNOT_RUN 2
#define PRINTF(format_index) __attribute__((format(printf, format_index, format_index + 1)))

/* Prints an error that prevents the run, and exits with EXIT_CANNOT_RUN. */
_Noreturn void die(const char *format, ...) PRINTF(1);
/* With @strict, an unexpected error code and a missing feature are failures. Without @verbose, a
 * subject prints only its first line of each kind. */
void report_init(bool strict, bool verbose);
/* Begins a step and its first subject. */
void report_step(const char *name);
/* Begins the next subject of the step. */
void report_subject(const char *name);
/* Reports a failure, also in a subject that is skipped. */
void report_failure(const char *what);
/* Prints the totals and returns the exit status. */
int report_finish(void);

/* Each check returns whether it passed. */
bool expect(bool holds, const char *format, ...) PRINTF(2);
bool expect_rv(CK_RV rv, CK_RV wanted, const char *format, ...) PRINTF(3);
/* Accepts two codes, where the standard leaves a choice. */
bool expect_either(CK_RV rv, CK_RV wanted, CK_RV other, const char *what);
bool expect_same(const uint8_t *got, size_t got_size, const uint8_t *wanted, size_t wanted_size,
                 const char *what);
/* Reports that the module lacks something. The remaining checks of the subject do not count. */
void skip(const char *format, ...) PRINTF(1);

/* These functions return the name of a constant, or its number in a static buffer. */
const char *rv_name(CK_RV rv);
const char *mechanism_name(CK_MECHANISM_TYPE type);
const char *attribute_name(CK_ATTRIBUTE_TYPE type);

#endif
