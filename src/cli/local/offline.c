/* Runs quadhsmd on a stopped node's data. See offline.h. */
#include "cli/local/offline.h"

#include "base/duration.h"
#include "base/key_name.h"
#include "base/os/memory.h"
#include "base/os/process_run.h"
#include "cli/local/installed.h"
#include "config/node_config.h"

#define ANSWER_SIZE_MAX (64u << 20) /* The report of a drill has a line for each bad key. */

static int fail(const struct cli *cli, const struct process_run *run, enum qh_err err,
                const char *doing)
{
    const char *daemon = options_text(&cli->options, "daemon");
    char problem[PROCESS_ERR_ROOM + 512] = "see the message of quadhsmd above";

    if (err == QH_ENOTFOUND && daemon == NULL) {
        (void)snprintf(problem, sizeof problem,
                       "quadhsmd was not found: run this on the node's machine, or give its path "
                       "with --daemon");
    } else if (err != QH_OK) {
        (void)snprintf(
            problem, sizeof problem,
            "%.200s cannot be run (%s): give the path of the program quadhsmd with --daemon",
            daemon != NULL ? daemon : "quadhsmd",
            run->err[0] != '\0' ? run->err : "it is missing or not executable");
    } else if (run->status > PROCESS_SIGNALED) {
        (void)snprintf(problem, sizeof problem,
                       "signal %d has ended quadhsmd: check the free memory, and try again",
                       run->status - PROCESS_SIGNALED);
    } else if (run->status != 1) {
        (void)snprintf(problem, sizeof problem,
                       "%.200s has ended with status %d and without an answer: check that it is "
                       "quadhsmd, in the version of this command",
                       run->arguments.list[0], run->status);
    } else if (!cli->output.json) {
        (void)fprintf(cli->output.err, "quadhsm: %s failed: %s\n", doing, problem);
        return (int)output_exit_status(QH_EREFUSED);
    }
    return output_fail(&cli->output,
                       err == QH_OK                             ? QH_EREFUSED
                       : err == QH_ENOTFOUND || err == QH_EPERM ? QH_ENOTFOUND
                                                                : QH_ESYSTEM,
                       problem, "%s", doing);
}

void offline_share_memory_rule(const struct cli *cli)
{
    const char *path = options_text(&cli->options, "config");
    struct node_config *config = NULL;
    MEMORY_SCOPED char *error = NULL;

    if (node_config_load(path != NULL ? path : OFFLINE_CONFIG, &config, &error) == QH_OK &&
        config->memory_unlocked && !memory_has_swap()) {
        memory_forgo_locks();
    }
    node_config_free(config);
}

int offline_run(const struct cli *cli, const char *const *options, struct bytes input,
                const char *doing, json_t **ret_answer)
{
    char daemon[PATH_MAX];
    SCOPED(process_run_close)
    struct process_run run = {.arguments.list = {daemon},
                              .out_size_max = ANSWER_SIZE_MAX,
                              .inputs = {{.base = input.base, .size = input.size}},
                              .input_count = 1,
                              .inherits_input = input.size == 0,
                              .errors = PROCESS_ERRORS_SHOWN};
    enum qh_err err;

    if (!installed_daemon(options_text(&cli->options, "daemon"), daemon)) {
        return fail(cli, &run, QH_ENOTFOUND, doing);
    }
    arguments_add_all(&run.arguments, options);
    err = process_run(&run, PROCESS_FOREVER);
    *ret_answer = err == QH_OK && run.status == 0 ? json_loads(run.out, 0, NULL) : NULL;
    return *ret_answer != NULL ? EXIT_DONE : fail(cli, &run, err, doing);
}

int offline_ask(const struct cli *cli, const char *const *options, struct bytes input,
                const char *doing, json_t **ret_answer)
{
    const char *config = options_text(&cli->options, "config");
    struct arguments all = {.list = {"--config", config != NULL ? config : OFFLINE_CONFIG}};

    arguments_add_all(&all, options);
    return offline_run(cli, all.list, input, doing, ret_answer);
}

void offline_warn_of_clock(const struct cli *cli, uint64_t behind_s)
{
    char period[DURATION_WORDS_ROOM];

    if (behind_s == 0) {
        return;
    }
    (void)duration_words(behind_s - behind_s % 60, period);
    (void)fprintf(cli->output.err,
                  "quadhsm: warning: this machine's clock is %s behind the data, so an earlier "
                  "recovery or restore may outrank this one: correct the clock first, unless it "
                  "was ahead before\n",
                  period);
}

void offline_say_skips(const struct cli *cli)
{
    output_say(&cli->output,
               "the next rotation of each key with a name skips at least %u version numbers, and "
               "one more for each period that its schedule has missed, because lost versions may "
               "have them. `quadhsm backup restore-key FILE KEY --partition P` brings such "
               "versions back from a newer backup",
               KEY_NAME_MARGIN);
}
