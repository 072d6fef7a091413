/* Runs quadhsmd on a stopped node's data. See offline.h. */
#include "cli/core/offline.h"

#include <unistd.h>

#include "base/os/process_run.h"

/* Administrators' paths often lack the sbin folders. */
static const char *find_daemon(const struct cli *cli)
{
    static const char *const places[] = {"/usr/sbin/quadhsmd", "/usr/local/sbin/quadhsmd"};
    const char *named = options_text(&cli->options, "daemon");

    for (size_t i = 0; named == NULL && i < sizeof places / sizeof places[0]; i++) {
        if (access(places[i], X_OK) == 0) {
            return places[i];
        }
    }
    return named != NULL ? named : "quadhsmd";
}

QH_RESULT offline_ask(const struct cli *cli, const char *const *options, struct bytes input,
                      json_t **ret_answer)
{
    const char *config = options_text(&cli->options, "config");
    struct process_run run = {
        .arguments.list = {find_daemon(cli), "--config", config != NULL ? config : OFFLINE_CONFIG},
        .inputs = {{.base = input.base, .size = input.size}},
        .input_count = 1,
        .inherits_input = input.size == 0,
        .errors = PROCESS_ERRORS_SHOWN};
    enum qh_err err;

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
