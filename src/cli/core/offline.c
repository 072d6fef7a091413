/* Makes a stopped survivor a cluster of its own. The work is the daemon's, because this command has
 * no libraft. */
#include "cli/core/offline.h"

#include <unistd.h>

#include "base/os/process_run.h"

#define CONFIG "/etc/quadhsm/node.yaml"

#define DAEMON_OPTIONS                                                           \
    OPT_TEXT("config", "FILE", "the stopped node's configuration (" CONFIG ")"), \
        OPT_TEXT("daemon", "FILE", "the path of quadhsmd, if it is not in PATH or an sbin folder")

const struct option_spec recover_daemon_options[] = {DAEMON_OPTIONS, OPT_END};

const struct option_spec recover_options[] = {
    DAEMON_OPTIONS,
    OPT_FLAG("show", "show what the node has, and change nothing"),
    OPT_YES,
    OPT_END,
};

/* ---- running the daemon ---- */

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

QH_RESULT recover_ask_daemon(const struct cli *cli, const char *const *options, struct bytes input,
                             json_t **ret_answer)
{
    const char *config = options_text(&cli->options, "config");
    struct process_run run = {
        .arguments.list = {find_daemon(cli), "--config", config != NULL ? config : CONFIG},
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

int recover_fail_daemon(struct cli *cli, enum qh_err err, const char *what)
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

static QH_RESULT ask_daemon(const struct cli *cli, const char *mode, json_t **ret_answer)
{
    const char *const options[] = {mode, NULL};

    return recover_ask_daemon(cli, options, (struct bytes){NULL, 0}, ret_answer);
}

/* ---- the command ---- */

static void say_found(const struct cli *cli, const json_t *found)
{
    const json_t *others = json_object_get(found, "others");
    size_t count = json_array_size(others);

    output_say(&cli->output, "%s: generation %lld, its log ends with entry %lld of term %lld",
               json_string_value(json_object_get(found, "node")),
               cli_json_field(found, "generation"), cli_json_field(found, "last_index"),
               cli_json_field(found, "last_term"));
    for (size_t i = 0; i < count; i++) {
        output_say(&cli->output, "  leaves out %s", json_string_value(json_array_get(others, i)));
    }
    if (json_is_true(json_object_get(found, "needs_shares"))) {
        output_say(
            &cli->output,
            "Its unlock.method is member, so have the shares ready for `quadhsm node unlock`. "
            "Without them, keep the other nodes running and start this one again: see "
            "doc/guides/operating.md.");
    }
}

static int confirm(struct cli *cli, const json_t *found)
{
    const char *node = json_string_value(json_object_get(found, "node"));

    output_say(&cli->output,
               "Recover only if the other nodes never come back. If several are left, run this "
               "with --show on each, and recover the one with the highest term or, if terms are "
               "equal, the highest entry. Changes that only other nodes have are lost.");
    return cli_confirm_word(cli, node != NULL ? node : "",
                            "make this node the only one of the cluster");
}

static int recover(struct cli *cli, json_t *found)
{
    json_t *done;
    enum qh_err err = ask_daemon(cli, "--recover", &done);

    if (err != QH_OK) {
        return recover_fail_daemon(cli, err, "recovering the node");
    }
    (void)json_object_update(found, done);
    json_decref(done);
    output_say(&cli->output, "recovered: generation %lld", cli_json_field(found, "generation"));
    output_say(
        &cli->output,
        "next: start the node, then `quadhsm node replace NAME` or `quadhsm node remove NAME` "
        "for each of the others. Their old directories never work again");
    return EXIT_DONE;
}

int recover_run(struct cli *cli)
{
    json_t *found;
    enum qh_err err;
    int status = EXIT_DONE;

    cli->output.local = true;
    err = ask_daemon(cli, "--show-survivor", &found);
    if (err != QH_OK) {
        return recover_fail_daemon(cli, err, "looking at the node");
    }
    say_found(cli, found);
    if (!options_flag(&cli->options, "show")) {
        status = confirm(cli, found);
        status = status == EXIT_DONE ? recover(cli, found) : status;
    }
    if (status == EXIT_DONE && cli->output.json) {
        output_json(&cli->output, found);
    } else {
        json_decref(found);
    }
    return status;
}
