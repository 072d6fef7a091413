/* Runs quadhsmd on a stopped node's data. See offline.h. */
#include "cli/core/offline.h"

#include "base/os/process_run.h"
#include "cli/core/installed.h"

QH_RESULT offline_ask(const struct cli *cli, const char *const *options, struct bytes input,
                      json_t **ret_answer)
{
    const char *config = options_text(&cli->options, "config");
    char daemon[PATH_MAX];
    struct process_run run = {
        .arguments.list = {daemon, "--config", config != NULL ? config : OFFLINE_CONFIG},
        .inputs = {{.base = input.base, .size = input.size}},
        .input_count = 1,
        .inherits_input = input.size == 0,
        .errors = PROCESS_ERRORS_SHOWN};
    enum qh_err err;

    if (!installed_daemon(options_text(&cli->options, "daemon"), daemon)) {
        return QH_ENOTFOUND;
    }
    arguments_add_all(&run.arguments, options);
    err = process_run(&run, PROCESS_FOREVER);
    if (err == QH_OK) {
        *ret_answer = run.status == 0 ? json_loads(run.out, 0, NULL) : NULL;
        err = *ret_answer != NULL ? QH_OK : QH_EREFUSED;
    } else {
        err = err == QH_ENOTFOUND || err == QH_EPERM ? QH_ENOTFOUND : QH_ESYSTEM;
    }
    process_run_close(&run);
    return err;
}

int offline_fail(struct cli *cli, enum qh_err err, const char *what)
{
    if (err == QH_EREFUSED && !cli->output.json) {
        (void)fprintf(cli->output.err, "quadhsm: %s failed: see the message of quadhsmd above\n",
                      what);
        return (int)output_exit_status(err);
    }
    return output_fail(&cli->output, err,
                       err == QH_ENOTFOUND  ? "quadhsmd was not found: give its path with --daemon"
                       : err == QH_EREFUSED ? "see the message of quadhsmd above"
                                            : NULL,
                       "%s", what);
}
