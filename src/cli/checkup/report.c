/* Keeps the results as JSON, from which the text for people is made. */
#include "cli/checkup/report.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "cli/core/cli.h"
#include "cli/status/faults.h"

#define TEXT_ROOM 1024u

void checkup_report_add(struct checkup_report *report, const char *name, enum finding_level level,
                        const char *advice, const char *format, ...)
{
    char what[TEXT_ROOM];

    TEXT_FORMAT(what, sizeof what, format);
    report->worst = level > report->worst ? level : report->worst;
    (void)json_array_append_new(report->checks,
                                json_pack("{s:s, s:s, s:o, s:o}", "check", name, "status",
                                          faults_level_name(level), "what", cli_json_text(what),
                                          "advice", cli_json_maybe_text(advice)));
}

static void print_check(const struct output *output, const json_t *check)
{
    const char *status = cli_json_field_text(check, "status");
    const char *what = cli_json_field_text(check, "what");
    const char *advice = json_string_value(json_object_get(check, "advice"));
    enum output_style style = strcmp(status, faults_level_name(FINDING_OK)) == 0        ? STYLE_GOOD
                              : strcmp(status, faults_level_name(FINDING_WARNING)) == 0 ? STYLE_WARN
                                                                                        : STYLE_BAD;
    char safe[TEXT_ROOM];

    output_safe(what, strlen(what), safe, sizeof safe);
    (void)fprintf(output->out, "%s%-8s%s  %-13s  %s\n", output_style(output, style), status,
                  output_plain(output), cli_json_field_text(check, "check"), safe);
    if (advice != NULL) {
        output_safe(advice, strlen(advice), safe, sizeof safe);
        (void)fprintf(output->out, "%25s%s\n", "", safe);
    }
}

void checkup_report_print(struct checkup_report *report, const struct output *output)
{
    static const char *const verdicts[] = {
        [FINDING_OK] = "this user's applications can use the cluster",
        [FINDING_WARNING] = "this user's applications can reach the cluster, but see the warnings",
        [FINDING_CRITICAL] = "this user's applications cannot use the cluster",
    };
    const char *verdict = report->worst == FINDING_OK && report->user_unchecked
                              ? "this user's applications can reach the cluster; the login of the "
                                "configuration's \"user:\" is not checked"
                              : verdicts[report->worst];

    for (size_t i = 0; !output->json && i < json_array_size(report->checks); i++) {
        print_check(output, json_array_get(report->checks, i));
    }
    (void)output_result(output,
                        json_pack("{s:s, s:o}", "status", faults_level_name(report->worst),
                                  "checks", report->checks),
                        "%s", verdict);
    report->checks = NULL;
}
