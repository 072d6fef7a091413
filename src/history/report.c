/* Writes the report's head, verdict and findings, and puts the page together. */
#include "history/report.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/html.h"
#include "base/text.h"
#include "history/report_private.h"

#define US_PER_S 1000000u
#define US_PER_MS 1000u
#define FINDINGS_SHOWN 200u

/* ---- texts ---- */

const char *report_number(uint64_t number, char ret_text[REPORT_NUMBER_ROOM])
{
    char digits[24];
    int length = snprintf(digits, sizeof digits, "%" PRIu64, number);
    char *at = ret_text;

    for (int i = 0; i < length; i++) {
        if (i > 0 && (length - i) % 3 == 0) {
            *at++ = ',';
        }
        *at++ = digits[i];
    }
    *at = '\0';
    return ret_text;
}

const char *report_time(uint64_t time_us, char ret_text[REPORT_TIME_ROOM])
{
    if (time_us < 10 * US_PER_MS) {
        (void)snprintf(ret_text, REPORT_TIME_ROOM, "%.2f ms", (double)time_us / US_PER_MS);
    } else if (time_us < US_PER_S) {
        (void)snprintf(ret_text, REPORT_TIME_ROOM, "%" PRIu64 " ms", time_us / US_PER_MS);
    } else if (time_us < 100 * UINT64_C(1000000)) {
        (void)snprintf(ret_text, REPORT_TIME_ROOM, "%.1f s", (double)time_us / US_PER_S);
    } else {
        (void)snprintf(ret_text, REPORT_TIME_ROOM, "%" PRIu64 " min", time_us / US_PER_S / 60);
    }
    return ret_text;
}

const char *report_clock(uint64_t time_us, char ret_text[REPORT_TIME_ROOM])
{
    return text_time(time_us / US_PER_S, "%H:%M:%S", ret_text, REPORT_TIME_ROOM);
}

/* ---- the verdict ---- */

static void print_figure(FILE *file, const char *name, uint64_t number)
{
    char text[REPORT_NUMBER_ROOM];

    (void)fprintf(file, "<div><dt>%s</dt><dd>%s</dd></div>", name, report_number(number, text));
}

/* Print the limits of the verdict. */
static void print_limits(const struct check *check, FILE *file)
{
    char text[REPORT_TIME_ROOM], number[REPORT_NUMBER_ROOM];

    if (check->trace->slack_us > 0) {
        (void)fprintf(file,
                      "<p class=\"dim\">The clocks of the hosts may differ by %s each, so shorter "
                      "violations between hosts are not seen.</p>",
                      report_time(check->trace->slack_us, text));
    }
    if (check->foreign > 0) {
        (void)fprintf(file,
                      "<p class=\"dim\">%s keys of runs whose files are missing were not "
                      "checked.</p>",
                      report_number(check->foreign, number));
    }
    if (check->signatures.unchecked > 0) {
        (void)fprintf(file,
                      "<p class=\"dim\">%s signatures of keys whose public key nobody has read "
                      "were not checked.</p>",
                      report_number(check->signatures.unchecked, number));
    }
}

static void print_verdict(const struct report *report, FILE *file)
{
    static const struct {
        const char *class, *title, *text;
    } verdicts[] = {
        [CHECK_CORRECT] = {"good", "Correct", "One correct HSM could have given all answers."},
        [CHECK_WRONG] = {"wrong", "Wrong", "No correct HSM gives these answers."},
        [CHECK_UNDECIDED] = {"unsure", "Undecided",
                             "Too many calls overlap to decide it, or there are none."},
    };
    const struct check *check = report->check;
    char text[REPORT_TIME_ROOM];

    (void)fprintf(file, "<div class=\"card verdict %s\"><strong>%s</strong><p>%s</p><dl>",
                  verdicts[check->verdict].class, verdicts[check->verdict].title,
                  verdicts[check->verdict].text);
    print_figure(file, "Calls", trace_count_calls(report->trace));
    print_figure(file, "Clients", report->pauses->count);
    print_figure(file, "Keys", check->keys);
    print_figure(file, "Right signatures", check->signatures.right);
    print_figure(file, "Failed signatures", pauses_count_failures(report->pauses, STATS_USES));
    print_figure(file, "Faults", report->faults->count);
    print_figure(file, "Violations", check->findings.total);
    (void)fprintf(file, "<div><dt>Time</dt><dd>%s</dd></div></dl>",
                  report_time(report->stats->end_us - report->stats->start_us, text));
    print_limits(check, file);
    (void)fputs("</div>\n", file);
}

/* ---- findings ---- */

static void print_proof(const struct report *report, const struct finding_proof *proof, FILE *file)
{
    char text[FINDING_TEXT_ROOM];

    (void)fputs("<li><code>", file);
    html_text(file, report->trace->files[proof->file]);
    (void)fprintf(file, ":%u</code>", proof->line);
    if (proof->call != NULL) {
        (void)fputs("<br>", file);
        finding_call_text(report->trace, proof->call, text);
        html_text(file, text);
    }
    (void)fputs("</li>", file);
}

static void print_findings(const struct report *report, FILE *file)
{
    const struct findings *findings = &report->check->findings;
    char key[TAG_TEXT_ROOM], number[REPORT_NUMBER_ROOM];

    if (findings->total == 0) {
        return;
    }
    (void)fputs("<h2>Violations</h2>\n<div class=\"card\">", file);
    for (unsigned i = 0; i < findings->count && i < FINDINGS_SHOWN; i++) {
        const struct finding *finding = &findings->list[i];

        (void)fprintf(file, "<details%s><summary><b>%s</b> <code>%s</code></summary><p>%s</p><ul>",
                      i < 3 ? " open" : "", finding_name(finding->kind),
                      tag_text(report->trace->keys.list[finding->key], key),
                      finding_meaning(finding->kind));
        for (unsigned j = 0; j < finding->proof_count; j++) {
            print_proof(report, &finding->proofs[j], file);
        }
        (void)fputs("</ul></details>\n", file);
    }
    if (findings->total > FINDINGS_SHOWN) {
        (void)fprintf(file, "<p class=\"dim\">and %s more</p>",
                      report_number(findings->total - FINDINGS_SHOWN, number));
    }
    (void)fputs("</div>\n", file);
}

/* ---- the page ---- */

static void print_head(const struct report *report, FILE *file)
{
    char day[REPORT_TIME_ROOM];

    (void)text_time(report->stats->start_us / US_PER_S, "%Y-%m-%d", day, sizeof day);
    (void)fprintf(file,
                  "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n"
                  "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; "
                  "style-src 'unsafe-inline'\">\n"
                  "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\n"
                  "<title>Quadhsm history, %s</title>\n<style>\n%s</style></head>\n"
                  "<body><main><h1>Quadhsm history, %s</h1>\n",
                  day, report_style, day);
}

void report_print(const struct report *report, FILE *file)
{
    print_head(report, file);
    print_verdict(report, file);
    print_findings(report, file);
    report_applications(report, file);
    report_panels(report, file);
    report_faults(report, file);
    report_clients(report, file);
    (void)fputs("</main></body></html>\n", file);
}

QH_RESULT report_write(const struct report *report, const char *path)
{
    FILE *file = fopen(path, "we");
    bool failed = file == NULL;

    if (file != NULL) {
        report_print(report, file);
        failed = ferror(file) != 0;
        failed = fclose(file) != 0 || failed;
    }
    if (failed) {
        (void)fprintf(stderr, "quadhsm-history: %s: %s\n", path, strerror(errno));
    }
    return failed ? QH_EIO : QH_OK;
}
