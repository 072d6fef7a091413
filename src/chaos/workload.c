/* Runs the recorded clients of a game day. See workload.h. */
#include "chaos/workload.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "chaos/program.h"

#define CHANGE_TIMEOUT_MS 90000u
#define STOP_TIMEOUT_MS 120000u /* calls in progress must finish first */
#define CHECK_TIMEOUT_MS 86400000u
#define TURN_MS 100

struct recorder {
    const struct plan_client *client;
    char path[PATH_MAX];
    FILE *history; /* reads the file while it grows */
    struct process process;
    int input; /* the program ends when this pipe closes; -1: closed */
};

struct workload {
    struct workload_options options;
    char faults[PATH_MAX], report[PATH_MAX];
    bool incomplete;
    unsigned count; /* recorders whose files were created */
    struct recorder recorders[PLAN_CLIENTS_MAX];
};

/* ---- watching ---- */

const char *workload_faults(const struct workload *workload)
{
    return workload->faults;
}

bool workload_runs(struct workload *workload)
{
    for (unsigned i = 0; i < workload->count; i++) {
        if (process_wait(&workload->recorders[i].process, 0)) {
            return false;
        }
    }
    return true;
}

static bool is_acknowledged_change(const char *line)
{
    json_auto_t *json = json_loads(line, 0, NULL);
    const char *op, *result;

    return json_unpack(json, "{s:s, s:s}", "op", &op, "result", &result) == 0 &&
           strcmp(result, "ok") == 0 &&
           (strcmp(op, "create") == 0 || strcmp(op, "change") == 0 || strcmp(op, "destroy") == 0);
}

/* A line that arrives in two parts is not counted, which only makes the wait a little longer. */
static unsigned count_new_changes(FILE *history)
{
    MEMORY_SCOPED char *line = NULL;
    size_t room = 0;
    unsigned count = 0;

    clearerr(history);
    while (getline(&line, &room, history) > 0) {
        count += is_acknowledged_change(line) ? 1 : 0;
    }
    return count;
}

static bool wait_for_changes(struct workload *workload, const struct recorder *recorder,
                             unsigned changes)
{
    const volatile sig_atomic_t *stop = workload->options.stop;
    uint64_t changed_ms = clock_monotonic_ms();
    unsigned total = 0;

    while (workload_runs(workload) && (stop == NULL || *stop == 0)) {
        unsigned count = count_new_changes(recorder->history);

        total += count;
        if (total >= changes) {
            return true;
        }
        if (count > 0) {
            changed_ms = clock_monotonic_ms();
        } else if (clock_monotonic_ms() - changed_ms > CHANGE_TIMEOUT_MS) {
            (void)fprintf(stderr,
                          "client %s has made no change for %u s: run `quadhsm cluster status` "
                          "with its configuration\n",
                          recorder->client->name, CHANGE_TIMEOUT_MS / 1000);
            return false;
        }
        (void)poll(NULL, 0, TURN_MS);
    }
    return false;
}

bool workload_wait(struct workload *workload, unsigned changes)
{
    bool good = true;

    for (unsigned i = 0; i < workload->count; i++) {
        (void)fseeko(workload->recorders[i].history, 0, SEEK_END);
    }
    for (unsigned i = 0; good && i < workload->count; i++) {
        good = wait_for_changes(workload, &workload->recorders[i], changes);
    }
    return good;
}

/* ---- ending ---- */

static bool reap(struct recorder *recorder, bool early)
{
    const char *name = recorder->client->name;

    if (!process_finish(&recorder->process, STOP_TIMEOUT_MS)) {
        (void)fprintf(stderr, "client %s did not end: look for " WORKLOAD_PROGRAM " on its host\n",
                      name);
        return false;
    }
    if (recorder->process.status != 0 || early) {
        (void)fprintf(stderr,
                      "client %s %s with status %d: see the messages above, and check its entry in "
                      "workload:\n",
                      name, early ? "ended early" : "failed", recorder->process.status);
    }
    return recorder->process.status == 0;
}

void workload_stop(struct workload *workload)
{
    bool early[PLAN_CLIENTS_MAX] = {false};

    for (unsigned i = 0; i < workload->count; i++) {
        if (workload->recorders[i].input >= 0) {
            early[i] = process_wait(&workload->recorders[i].process, 0);
            (void)close(workload->recorders[i].input);
        }
    }
    for (unsigned i = 0; i < workload->count; i++) {
        if (workload->recorders[i].input >= 0 && !reap(&workload->recorders[i], early[i])) {
            workload->incomplete = true;
        }
        workload->recorders[i].input = -1;
    }
}

void workload_free(struct workload *workload)
{
    if (workload == NULL) {
        return;
    }
    workload_stop(workload);
    for (unsigned i = 0; i < workload->count; i++) {
        if (workload->recorders[i].history != NULL) {
            (void)fclose(workload->recorders[i].history);
        }
    }
    free(workload);
}

/* ---- starting ---- */

/* Returns the descriptor of a new file FOLDER/NAME.jsonl, or -1. */
static int create_file(const char *folder, const char *name, char ret_path[PATH_MAX])
{
    int fd = -1;

    if (snprintf(ret_path, PATH_MAX, "%s/%s.jsonl", folder, name) >= PATH_MAX) {
        errno = ENAMETOOLONG;
    } else if (mkdir(folder, 0777) == 0 || errno == EEXIST) {
        fd = open(ret_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    }
    if (fd < 0) {
        (void)fprintf(stderr, "%s: %s: name another folder with --out\n", ret_path,
                      strerror(errno));
    }
    return fd;
}

static QH_RESULT start_program(const struct workload_options *options, unsigned seed, int output,
                               struct recorder *recorder)
{
    const struct plan_client *client = recorder->client;
    char there[PATH_MAX];
    struct arguments words = {.list = {client->ssh[0] != '\0' ? there : options->program, "run",
                                       "--attached", "--seconds", "0"}};

    if (client->ssh[0] != '\0') {
        program_beside(options->ssh->program, WORKLOAD_PROGRAM, there);
    }
    arguments_add_option(&words, "--partition", options->plan->partition);
    arguments_add_option(&words, "--config", client->config);
    arguments_add_option(&words, "--module", client->module);
    arguments_add_option(&words, "--kmip", client->kmip);
    arguments_add_option(&words, "--transit", client->transit);
    arguments_add_option(&words, "--tls-ca", client->tls_ca);
    arguments_add_option(&words, "--tls-certificate", client->tls_certificate);
    arguments_add_option(&words, "--tls-key", client->tls_key);
    arguments_add_option(&words, "--token-file", client->token_file);
    arguments_add_option(&words, "--pin-file", client->pin_file);
    arguments_add_option(&words, "--po-pin-file", client->po_pin_file);
    arguments_add_option(&words, "--cu-pin-file", client->cu_pin_file);
    arguments_add_format(&words, "--processes", "%u", client->processes);
    arguments_add_format(&words, "--threads", "%u", client->threads);
    arguments_add_format(&words, "--rate", "%u", client->rate);
    arguments_add_format(&words, "--seed", "%u", seed);
    return program_start(options->ssh, client->ssh, words.list, output, &recorder->input,
                         &recorder->process);
}

static bool add_recorder(struct workload *workload, const struct plan_client *client)
{
    const struct workload_options *options = &workload->options;
    struct recorder *recorder = &workload->recorders[workload->count];
    int output = create_file(options->folder, client->name, recorder->path);
    enum qh_err err = QH_EIO;

    if (output < 0) {
        return false;
    }
    recorder->client = client;
    recorder->input = -1;
    recorder->history = fopen(recorder->path, "re");
    if (recorder->history != NULL) {
        err = start_program(options, options->seed + workload->count, output, recorder);
    }
    workload->count++;
    (void)close(output);
    if (err != QH_OK) {
        (void)fprintf(stderr, "client %s cannot start: %s: check that %s is installed\n",
                      client->name, err_message(err),
                      client->ssh[0] != '\0' ? "ssh" : options->program);
    }
    return err == QH_OK;
}

QH_RESULT workload_start(const struct workload_options *options, struct workload **ret_workload)
{
    struct workload *workload = calloc(1, sizeof(*workload));
    bool new_folder = access(options->folder, F_OK) != 0;
    bool good = true;
    int faults;

    if (workload == NULL) {
        (void)fprintf(stderr, "the clients cannot start: out of memory\n");
        return QH_ENOMEM;
    }
    faults = create_file(options->folder, PLAN_FAULTS_NAME, workload->faults);
    if (faults < 0) {
        free(workload);
        return QH_ESYSTEM;
    }
    (void)close(faults);
    workload->options = *options;
    (void)snprintf(workload->report, sizeof(workload->report), "%s/report.html", options->folder);
    for (unsigned i = 0; good && i < options->plan->client_count; i++) {
        good = add_recorder(workload, &options->plan->clients[i]);
    }
    if (!good || !workload_wait(workload, 1)) {
        for (unsigned i = 0; i < workload->count; i++) {
            (void)unlink(workload->recorders[i].path);
        }
        (void)unlink(workload->faults);
        workload_free(workload);
        if (new_folder) {
            (void)rmdir(options->folder);
        }
        return QH_ESYSTEM;
    }
    *ret_workload = workload;
    return QH_OK;
}

/* ---- the verdict ---- */

#define GOAL_OPTION(kind, key, option, ...) "--" option,

static enum workload_verdict run_checker(const struct workload *workload)
{
    static const char *const goal_options[GOAL_KINDS] = {GOAL_TABLE(GOAL_OPTION)};
    /* The index is the exit status of the checker. */
    static const enum workload_verdict verdicts[] = {WORKLOAD_CORRECT, WORKLOAD_WRONG,
                                                     WORKLOAD_UNCHECKED, WORKLOAD_UNDECIDED};
    const struct plan_workload *plan = workload->options.plan;
    RUN_SCOPED struct process_run checker = {.arguments.list = {workload->options.program, "check",
                                                                "--faults", workload->faults,
                                                                "--report", workload->report},
                                             .errors = PROCESS_ERRORS_SHOWN};
    enum qh_err err;

    if (plan->max_staleness_s > 0) {
        arguments_add_format(&checker.arguments, "--max-staleness", "%us", plan->max_staleness_s);
    }
    if (plan->has_clock_error) {
        arguments_add_format(&checker.arguments, "--clock-error-ms", "%u", plan->clock_error_ms);
    }
    for (unsigned kind = 0; kind < GOAL_KINDS; kind++) {
        if (plan->goals[kind].set) {
            arguments_add_format(&checker.arguments, goal_options[kind], "%u",
                                 plan->goals[kind].max);
        }
    }
    arguments_add(&checker.arguments, "--");
    for (unsigned i = 0; i < workload->count; i++) {
        arguments_add(&checker.arguments, workload->recorders[i].path);
    }
    err = program_run(&checker, CHECK_TIMEOUT_MS);
    if (err == QH_OK) {
        (void)fputs(checker.out, stdout);
    }
    return err == QH_OK && (size_t)checker.status < sizeof(verdicts) / sizeof(verdicts[0])
               ? verdicts[checker.status]
               : WORKLOAD_UNCHECKED;
}

enum workload_verdict workload_judge(struct workload *workload)
{
    enum workload_verdict verdict;

    (void)fflush(stdout);
    workload_stop(workload);
    verdict = run_checker(workload);
    if (verdict == WORKLOAD_UNCHECKED) {
        (void)fprintf(stderr,
                      "the checker failed: run `" WORKLOAD_PROGRAM " check` on the files in %s\n",
                      workload->options.folder);
        return verdict;
    }
    (void)printf("report: %s\n", workload->report);
    (void)fflush(stdout);
    if (workload->incomplete) {
        (void)fprintf(stderr, "this verdict does not count, because the last calls of a failed "
                              "client may be missing: repeat the run\n");
        return WORKLOAD_UNCHECKED;
    }
    return verdict;
}
