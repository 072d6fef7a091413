/* The command `check` reads the files, and prints the verdict with its proofs. */
#include "history/judge.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>

#include "base/scoped.h"
#include "history/check.h"
#include "history/report.h"

static const char *const verdicts[] = {
    [CHECK_CORRECT] = "correct: one HSM could have given all answers",
    [CHECK_WRONG] = "wrong: no correct HSM gives these answers",
    [CHECK_UNDECIDED] = "undecided: too many calls overlap, or there are none",
};
static const int exits[] = {[CHECK_CORRECT] = JUDGE_CORRECT,
                            [CHECK_WRONG] = JUDGE_WRONG,
                            [CHECK_UNDECIDED] = JUDGE_UNDECIDED};

static void print_calls(const char *what, const struct pauses_calls *calls)
{
    (void)printf("%u %s, %u failed, longest pause %.2f s", calls->count, what, calls->failures,
                 (double)calls->pause.length_us / 1e6);
}

static void print_pauses(const struct pauses *pauses)
{
    for (unsigned i = 0; i < pauses->count; i++) {
        (void)printf("  %s: ", pauses->list[i].name);
        print_calls("signatures", &pauses->list[i].groups[STATS_USES]);
        (void)fputs("; ", stdout);
        print_calls("changes", &pauses->list[i].groups[STATS_CHANGES]);
        (void)putchar('\n');
    }
    (void)printf("  failed signatures: %" PRIu64 "\n", pauses_count_failures(pauses, STATS_USES));
}

static void print(const struct check *check, const struct pauses *pauses)
{
    const struct trace *trace = check->trace;

    findings_print(&check->findings, trace, stdout);
    (void)printf("%s\n  %" PRIu64 " calls of %u runs, %u keys, %u PINs, %" PRIu64 " signatures\n",
                 verdicts[check->verdict], trace_count_calls(trace), trace->run_count, check->keys,
                 check->pins, check->signatures.right + check->signatures.wrong);
    print_pauses(pauses);
    if (trace->slack_us > 0) {
        (void)printf("  the clocks of the hosts may differ by %.3f ms each: shorter violations "
                     "between hosts are not seen\n",
                     (double)trace->slack_us / 1000);
    }
    if (check->foreign > 0) {
        (void)printf("  %u keys of runs whose files are missing were not checked\n",
                     check->foreign);
    }
    if (check->signatures.unchecked > 0) {
        (void)printf("  %" PRIu64 " signatures of keys whose public key nobody has read were not "
                     "checked\n",
                     check->signatures.unchecked);
    }
    if (check->undecided > 0) {
        (void)printf("  %u keys or PINs have more calls at the same time than can be checked\n",
                     check->undecided);
    }
    for (uint32_t i = 0; i < pauses->miss_count; i++) {
        const struct pauses_miss *miss = &pauses->misses[i];

        (void)printf("limit exceeded: %s had %" PRIu64 " %s, and the limit is %u\n",
                     miss->application, miss->value, miss->what, miss->max);
    }
}

/* ---- JSON ---- */

static json_t *finding_json(const struct trace *trace, const struct finding *finding)
{
    json_t *lines = json_array();
    char text[TAG_TEXT_ROOM];

    for (unsigned i = 0; i < finding->proof_count; i++) {
        (void)json_array_append_new(lines, json_pack("{s:s, s:I}", "file",
                                                     trace->files[finding->proofs[i].file], "line",
                                                     (json_int_t)finding->proofs[i].line));
    }
    return json_pack("{s:s, s:s, s:o}", "violation", finding_name(finding->kind), "key",
                     tag_text(trace->keys.list[finding->key], text), "proofs", lines);
}

static json_t *calls_json(const struct pauses_calls *calls)
{
    return json_pack("{s:I, s:I, s:I, s:I}", "answered", (json_int_t)calls->count, "failed",
                     (json_int_t)calls->failures, "slowest_us", (json_int_t)calls->slowest_us,
                     "pause_us", (json_int_t)calls->pause.length_us);
}

static json_t *clients_json(const struct pauses *pauses)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < pauses->count; i++) {
        const struct pauses_application *application = &pauses->list[i];

        (void)json_array_append_new(
            list, json_pack("{s:s, s:o, s:o}", "name", application->name, "signatures",
                            calls_json(&application->groups[STATS_USES]), "changes",
                            calls_json(&application->groups[STATS_CHANGES])));
    }
    return list;
}

static json_t *misses_json(const struct pauses *pauses)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < pauses->miss_count; i++) {
        const struct pauses_miss *miss = &pauses->misses[i];

        (void)json_array_append_new(list,
                                    json_pack("{s:s, s:s, s:I, s:I}", "client", miss->application,
                                              "limit", miss->option, "max", (json_int_t)miss->max,
                                              "value", (json_int_t)miss->value));
    }
    return list;
}

static void print_json(const struct check *check, const struct pauses *pauses)
{
    static const char *const names[] = {
        [CHECK_CORRECT] = "correct", [CHECK_WRONG] = "wrong", [CHECK_UNDECIDED] = "undecided"};
    json_t *list = json_array();
    json_auto_t *object = NULL;

    for (unsigned i = 0; i < check->findings.count; i++) {
        (void)json_array_append_new(list, finding_json(check->trace, &check->findings.list[i]));
    }
    object = json_pack(
        "{s:s, s:I, s:i, s:I, s:I, s:I, s:I, s:I, s:I, s:o, s:I, s:o, s:o}", "verdict",
        names[check->verdict], "calls", (json_int_t)trace_count_calls(check->trace), "runs",
        (int)check->trace->run_count, "keys", (json_int_t)check->keys, "undecided",
        (json_int_t)check->undecided, "unchecked_keys", (json_int_t)check->foreign, "signatures",
        (json_int_t)(check->signatures.right + check->signatures.wrong), "clock_error_us",
        (json_int_t)check->trace->slack_us, "violations", (json_int_t)check->findings.total,
        "found", list, "failed_signatures", (json_int_t)pauses_count_failures(pauses, STATS_USES),
        "clients", clients_json(pauses), "exceeded", misses_json(pauses));
    if (object != NULL) {
        (void)json_dumpf(object, stdout, JSON_INDENT(2));
        (void)fputc('\n', stdout);
    }
}

static QH_RESULT read_all(const struct judge_options *options, struct trace *trace,
                          struct faults *faults)
{
    enum qh_err err = QH_OK;

    for (unsigned i = 0; err == QH_OK && i < options->file_count; i++) {
        err = trace_read(trace, options->files[i]);
    }
    for (unsigned i = 0; err == QH_OK && i < options->fault_count; i++) {
        err = faults_read(faults, options->faults[i]);
    }
    return err;
}

static int lack_memory(void)
{
    (void)fprintf(stderr, "quadhsm-history: out of memory\n");
    return JUDGE_FAILED;
}

int judge_run(const struct judge_options *options)
{
    SCOPED(trace_close) struct trace trace = {0};
    SCOPED(faults_close) struct faults faults = {0};
    SCOPED(check_close) struct check check = {&trace, &faults, .limit_us = options->limit_us};
    SCOPED(pauses_close) struct pauses pauses = {0};
    SCOPED(stats_close) struct stats stats = {0};
    const struct report report = {&trace, &faults, &check, &stats, &pauses};

    if (read_all(options, &trace, &faults) != QH_OK) {
        return JUDGE_FAILED;
    }
    trace_finish(&trace, options->clock_error_us);
    if (check_run(&check) != QH_OK || pauses_open(&trace, &pauses) != QH_OK ||
        pauses_check_goals(&pauses, options->goals) != QH_OK) {
        return lack_memory();
    }
    (options->json ? print_json : print)(&check, &pauses);
    if (options->report != NULL && stats_open(&trace, &stats) != QH_OK) {
        return lack_memory();
    }
    if (options->report != NULL && report_write(&report, options->report) != QH_OK) {
        return JUDGE_FAILED;
    }
    return pauses.miss_count > 0 ? JUDGE_WRONG : exits[check.verdict];
}
