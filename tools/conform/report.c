/* Counts checks and prints their results. This file never calls the module. */
#include "tools/conform/report.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/conform/worker.h"

#define TEXT_SIZE 200u
#define NUMBER_SIZE 24u

/* A subject has the highest result of its checks. */
enum result { EMPTY, PASSED, OTHER_CODE, SKIPPED, FAILED, RESULTS };

static struct {
    bool strict, verbose;
    char step[TEXT_SIZE], subject[TEXT_SIZE];
    enum result result; /* of the current subject */
    unsigned subjects[RESULTS], checks;
} * report;

void die(const char *format, ...)
{
    va_list list;

    fputs("qh-conform: ", stderr);
    va_start(list, format);
    vfprintf(stderr, format, list);
    va_end(list);
    fputc('\n', stderr);
    exit(EXIT_CANNOT_RUN);
}

void report_init(bool strict, bool verbose)
{
    report = shared_memory(sizeof *report);
    report->strict = strict;
    report->verbose = verbose;
}

void report_subject(const char *name)
{
    report->subjects[report->result]++;
    report->result = EMPTY;
    snprintf(report->subject, sizeof report->subject, "%s", name);
}

void report_step(const char *name)
{
    report_subject("");
    snprintf(report->step, sizeof report->step, "%s", name);
}

static void print(enum result result, const char *what, const char *detail)
{
    static const char *const words[RESULTS] = {
        [OTHER_CODE] = "other code", [SKIPPED] = "not exercised", [FAILED] = "FAILED"};

    printf("%s: %s%s%s: %s%s\n", words[result], report->step,
           report->subject[0] != '\0' ? ", " : "", report->subject, what, detail);
}

void report_failure(const char *what)
{
    print(FAILED, what, "");
    report->result = FAILED;
}

static bool note(enum result result, const char *what, const char *detail)
{
    if (report->result == SKIPPED) {
        return result == PASSED;
    }
    if (report->strict && result != PASSED) {
        result = FAILED;
    }
    if (result != PASSED && (report->verbose || result > report->result)) {
        print(result, what, detail);
    }
    if (result > report->result) {
        report->result = result;
    }
    report->checks++;
    return result == PASSED;
}

int report_finish(void)
{
    const unsigned *subjects = report->subjects;

    report_subject("");
    printf("%u checks; %u subjects with other error codes, %u not exercised\n", report->checks,
           subjects[OTHER_CODE], subjects[SKIPPED]);
    printf("%u passed, %u failed\n", subjects[PASSED], subjects[FAILED]);
    return subjects[FAILED] > 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}

/* ---- checks ---- */

bool expect(bool holds, const char *format, ...)
{
    char what[TEXT_SIZE];
    va_list list;

    va_start(list, format);
    vsnprintf(what, sizeof what, format, list);
    va_end(list);
    return note(holds ? PASSED : FAILED, "expected: ", what);
}

static bool is_refusal(CK_RV rv)
{
    return rv != CKR_OK && rv != CKR_BUFFER_TOO_SMALL;
}

static enum result judge(CK_RV rv, CK_RV wanted)
{
    if (rv == CKR_FUNCTION_NOT_SUPPORTED) {
        return SKIPPED;
    }
    return is_refusal(rv) && is_refusal(wanted) ? OTHER_CODE : FAILED;
}

bool expect_rv(CK_RV rv, CK_RV wanted, const char *format, ...)
{
    char what[TEXT_SIZE], detail[TEXT_SIZE];
    va_list list;

    if (rv == wanted) {
        return note(PASSED, "", "");
    }
    va_start(list, format);
    vsnprintf(what, sizeof what, format, list);
    va_end(list);
    snprintf(detail, sizeof detail, ": got %s, expected %s", rv_name(rv), rv_name(wanted));
    return note(judge(rv, wanted), what, detail);
}

bool expect_either(CK_RV rv, CK_RV wanted, CK_RV other, const char *what)
{
    bool use_other = rv == other || (rv != wanted && !is_refusal(wanted));

    return expect_rv(rv, use_other ? other : wanted, "%s", what);
}

bool expect_same(const uint8_t *got, size_t got_size, const uint8_t *wanted, size_t wanted_size,
                 const char *what)
{
    if (got_size != wanted_size) {
        return expect(false, "%s (got %zd bytes instead of %zu)", what, (ssize_t)got_size,
                      wanted_size);
    }
    return expect(got_size == 0 || memcmp(got, wanted, got_size) == 0, "%s (got other bytes)",
                  what);
}

void skip(const char *format, ...)
{
    char why[TEXT_SIZE];
    va_list list;

    va_start(list, format);
    vsnprintf(why, sizeof why, format, list);
    va_end(list);
    note(SKIPPED, why, "");
}

/* ---- names ---- */

static const char *constant_name(const char *prefix, CK_ULONG value, char number[NUMBER_SIZE])
{
    static const struct {
        const char *name;
        CK_ULONG value;
    } constants[] = {
#include "tools/conform/constants.inc"
    };

    for (size_t i = 0; i < sizeof constants / sizeof constants[0]; i++) {
        if (constants[i].value == value &&
            strncmp(constants[i].name, prefix, strlen(prefix)) == 0) {
            return constants[i].name;
        }
    }
    snprintf(number, NUMBER_SIZE, "%s0x%lx", prefix, value);
    return number;
}

const char *rv_name(CK_RV rv)
{
    static char number[NUMBER_SIZE];

    return constant_name("CKR_", rv, number);
}

const char *mechanism_name(CK_MECHANISM_TYPE type)
{
    static char number[NUMBER_SIZE];

    return constant_name("CKM_", type, number);
}

const char *attribute_name(CK_ATTRIBUTE_TYPE type)
{
    static char number[NUMBER_SIZE];

    return constant_name("CKA_", type, number);
}
