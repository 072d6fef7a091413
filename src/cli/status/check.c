/* `quadhsm cluster check`: the cluster's state for Nagios, Icinga and other monitoring systems that
 * run plugins. https://www.monitoring-plugins.org/doc/guidelines.html describes the format. */
#include "cli/status/check.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/number.h"
#include "cli/status/check_values.h"
#include "cli/status/faults.h"
#include "cli/status/gather.h"
#include "health/digest.h"

#define TIMEOUT_S 10u
#define TIMEOUT_MAX_S 600u
#define LINE_ROOM 1200u
#define THRESHOLD_MAX 1000000000ul

/* The exit statuses of the Monitoring Plugins' guidelines. */
enum check_status {
    CHECK_OK = FINDING_OK,
    CHECK_WARNING = FINDING_WARNING,
    CHECK_CRITICAL = FINDING_CRITICAL,
    CHECK_UNKNOWN,
};

/* What the check prints. A failure has only a status and a summary. */
struct result {
    enum check_status status;
    const char *summary;
    const struct facts *facts;
    const struct findings *findings;
    struct check_value values[CHECK_VALUES_MAX];
    unsigned value_count;
};

/* ---- printing ---- */

static const char *status_name(enum check_status status)
{
    return status == CHECK_UNKNOWN ? "UNKNOWN" : faults_level_name((enum finding_level)status);
}

/* A monitoring system cuts the text at "|" and at the end of a line. */
static void print_text(const struct output *output, const char *text)
{
    char safe[LINE_ROOM];

    output_safe(text, strlen(text), safe, sizeof(safe));
    for (char *at = safe; *at != '\0'; at++) {
        *at = *at == '|' ? '/' : *at;
    }
    (void)fputs(safe, output->out);
}

static void print_json(const struct output *output, const struct result *result)
{
    json_t *figures = json_object();

    for (unsigned i = 0; i < result->value_count; i++) {
        (void)json_object_set_new(figures, result->values[i].name,
                                  json_real(result->values[i].value));
    }
    output_json(output, json_pack("{s:s, s:i, s:o, s:o, s:o, s:o}", "status",
                                  status_name(result->status), "exit_status", (int)result->status,
                                  "summary", cli_json_text(result->summary), "findings",
                                  faults_json(result->facts, result->findings), "values", figures,
                                  "gateways", faults_gateways_json(result->facts)));
}

static void print_plugin(const struct output *output, const struct result *result)
{
    char text[LINE_ROOM];

    (void)fprintf(output->out, "QUADHSM %s: ", status_name(result->status));
    print_text(output, result->summary);
    for (unsigned i = 0; i < result->value_count; i++) {
        check_value_text(&result->values[i], text, sizeof(text));
        (void)fprintf(output->out, "%s%s", i == 0 ? " | " : " ", text);
    }
    (void)fputc('\n', output->out);
    for (unsigned i = 0; i < result->findings->count; i++) {
        struct finding entry;

        if (!digest_entry(result->facts, result->findings, i, &entry)) {
            continue;
        }
        (void)snprintf(text, sizeof(text), "%s: %s: %s", faults_level_name(entry.level), entry.what,
                       entry.advice);
        print_text(output, text);
        (void)fputc('\n', output->out);
    }
    for (unsigned i = 0; result->facts != NULL && i < result->facts->gateways.count; i++) {
        const struct facts_gateway *gateway = &result->facts->gateways.all[i];

        if (!gateway->missing) {
            (void)fputs("gateway ", output->out);
            print_text(output, gateway->name);
            (void)fprintf(output->out, ": %s\n", facts_gateway_seen(gateway, text));
        }
    }
}

static int report(const struct output *output, const struct result *result)
{
    (output->json ? print_json : print_plugin)(output, result);
    return (int)result->status;
}

/* Report a failure for which the state of the cluster is not available. */
static int report_failure(const struct output *output, enum check_status status, const char *why)
{
    static struct findings none; /* not const, so that its zeros are not in the program's file */

    return report(output, &(struct result){.status = status, .summary = why, .findings = &none});
}

int check_unknown(const struct output *output, const char *why)
{
    return report_failure(output, CHECK_UNKNOWN, why);
}

/* ---- the time-out ---- */

static char late_text[256];
static size_t late_length;

/* The alarm gives the monitoring system an answer even if the check hangs. */
static void on_alarm(int number)
{
    (void)number;
    (void)!write(STDOUT_FILENO, late_text, late_length); /* a failure cannot be reported anywhere */
    _exit(CHECK_UNKNOWN);
}

static void start_alarm(const struct output *output, unsigned timeout_s)
{
    struct sigaction action = {.sa_handler = on_alarm};
    char why[128];

    (void)snprintf(
        why, sizeof(why),
        "the check took longer than %u s, run `quadhsm cluster status` or give it a longer "
        "--timeout",
        timeout_s);
    late_length = (size_t)snprintf(
        late_text, sizeof(late_text),
        output->json ? "{\"status\": \"UNKNOWN\", \"exit_status\": 3, \"summary\": \"%s\", "
                       "\"findings\": [], \"values\": {}, \"gateways\": []}\n"
                     : "QUADHSM UNKNOWN: %s\n",
        why);
    (void)sigaction(SIGALRM, &action, NULL);
    (void)alarm(timeout_s);
}

/* ---- options ---- */

/* Parse a pair of limits, such as "30,7". */
static bool parse_pair(const char *text, struct verdict_pair *ret_pair)
{
    unsigned first, second;

    text = number_scan(text, THRESHOLD_MAX, &first);
    if (text == NULL || *text != ',' || !number_parse(text + 1, 0, THRESHOLD_MAX, &second)) {
        return false;
    }
    *ret_pair = (struct verdict_pair){first, second};
    return true;
}

static bool read_limits(const struct options *options, struct verdict_limits *ret_limits,
                        char ret_error[OPTIONS_ERROR_ROOM])
{
    const struct {
        const char *name;
        struct verdict_pair *pair;
        bool low; /* low values raise the alert */
    } rows[] = {
        {"certificate-days", &ret_limits->certificate_days, true},
        {"can-lose", &ret_limits->spare, true},
        {"behind", &ret_limits->behind, false},
        {"full", &ret_limits->full_percent, false},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const char *text = options_text(options, rows[i].name);
        struct verdict_pair *pair = rows[i].pair;

        if (text != NULL &&
            (!parse_pair(text, pair) ||
             (rows[i].low ? pair->warning < pair->critical : pair->warning > pair->critical))) {
            (void)snprintf(ret_error, OPTIONS_ERROR_ROOM,
                           "--%s \"%.60s\" is wrong: write the limit for WARNING, a comma and the "
                           "limit for CRITICAL, which is not %s",
                           rows[i].name, text, rows[i].low ? "higher" : "lower");
            return false;
        }
    }
    return true;
}

/* ---- the check ---- */

/* Run @step, and capture its error messages as a single line in @ret_why. */
static int run_quietly(struct cli *cli, int (*step)(struct cli *cli), char *ret_why, size_t room)
{
    static const char prefix[] = "quadhsm: ";
    struct output output = cli->output;
    MEMORY_SCOPED char *text = NULL;
    size_t size = 0;
    FILE *memory = open_memstream(&text, &size);
    const char *why;
    int status;

    if (memory == NULL) {
        (void)snprintf(ret_why, room, "out of memory");
        return EXIT_FAILED;
    }
    cli->output.err = memory;
    cli->output.json = false;
    status = step(cli);
    cli->output = output;
    (void)fclose(memory);
    why = strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : text;
    for (char *at = text; *at != '\0'; at++) {
        *at = *at == '\n' && at[1] != '\0' ? ',' : *at == '\n' ? '\0' : *at;
    }
    (void)snprintf(ret_why, room, "%s", why);
    return status;
}

/* Each call has half of the time, so that hung nodes are detected before the alarm. */
static int log_in(struct cli *cli)
{
    int status = cli_open(cli);

    if (status != EXIT_DONE) {
        return status;
    }
    (void)quadhsm_set_timeout(cli->handle,
                              options_number(&cli->options, "timeout", TIMEOUT_S) * 1000u / 2u);
    return cli_given(cli, "user") ? cli_login_monitor(cli) : EXIT_DONE;
}

/* The status is CRITICAL if no node answers or can report the state. Other errors are this
 * client's, and give UNKNOWN. */
static enum check_status judge_failure(enum qh_err err)
{
    switch ((int)err) {
    case QH_ECONN:
    case QH_ETIMEOUT:
    case QH_EUNKNOWN:
    case QH_ENOQUORUM:
    case QH_ELOCKED:
    case QH_ESTALE:
    case QH_EBUSY:
    case QH_ECANCELED:
        return CHECK_CRITICAL;
    default:
        return CHECK_UNKNOWN;
    }
}

static int fail(const struct cli *cli, enum qh_err err)
{
    bool silent = err == QH_ECONN || err == QH_ETIMEOUT || err == QH_EUNKNOWN;
    const char *detail = quadhsm_error_detail();
    char why[LINE_ROOM];

    (void)snprintf(why, sizeof(why), "%s%s%.900s",
                   silent ? "no node answers, start quadhsmd on the nodes or check the network"
                          : err_message(err),
                   detail[0] != '\0' ? ": " : "", detail);
    for (char *at = why; *at != '\0'; at++) {
        *at = *at == '\n' ? ',' : *at;
    }
    return report_failure(&cli->output, judge_failure(err), why);
}

static int check(struct cli *cli, const struct verdict_limits *limits)
{
    static struct facts facts; /* large, as is the verdict */
    static struct verdict verdict;
    ProtobufCBinaryData ticket = {.data = cli->so_ticket, .len = cli->so_ticket_size};
    char summary[LINE_ROOM];
    struct result result = {.summary = summary, .facts = &facts, .findings = &verdict.findings};
    enum qh_err err = status_gather(cli->handle, ticket, &facts);

    (void)alarm(0);
    if (err != QH_OK) {
        return fail(cli, err);
    }
    verdict_judge(&facts, limits, &verdict);
    check_summary(&facts, &verdict, summary, sizeof(summary));
    result.status = (enum check_status)verdict.level;
    result.value_count = check_values(&facts, &verdict.outlook, limits, result.values);
    return report(&cli->output, &result);
}

int check_run(struct cli *cli)
{
    unsigned timeout_s = options_number(&cli->options, "timeout", TIMEOUT_S);
    struct verdict_limits limits = verdict_default_limits;
    char why[LINE_ROOM];
    int status;

    limits.backup_days = options_number(&cli->options, "backup-days", limits.backup_days);
    if (!read_limits(&cli->options, &limits, why)) {
        return check_unknown(&cli->output, why);
    }
    start_alarm(&cli->output, timeout_s);
    status = run_quietly(cli, log_in, why, sizeof(why));
    if (status != EXIT_DONE) {
        (void)alarm(0);
        return status == EXIT_UNREACHABLE || status == EXIT_NO_QUORUM
                   ? report_failure(&cli->output, CHECK_CRITICAL, why)
                   : check_unknown(&cli->output, why);
    }
    return check(cli, &limits);
}

const struct option_spec check_options[] = {
    OPT_NUMBER("timeout", "SECONDS", 1, TIMEOUT_MAX_S, "time limit for the check (default: 10)"),
    OPT_TEXT("certificate-days", "W,C", "days left until a certificate expires (default: 30,7)"),
    OPT_TEXT("can-lose", "W,C",
             "nodes that can be lost before changes wait (default: 0,0, no alert)"),
    OPT_TEXT("behind", "W,C", "log entries that a node is behind (default: 1000,100000)"),
    OPT_TEXT("full", "W,C", "percent used of the object or client limit (default: 80,95)"),
    OPT_NUMBER("backup-days", "N", 0, THRESHOLD_MAX,
               "warn if the last checked backup is N days old (default: 2; 0: never)"),
    OPT_USER_PASSWORD,
    CLI_USER_OPTIONS,
    OPT_END,
};
