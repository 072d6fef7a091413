/* Finds a node's control socket and sends requests to it. */
#include "cli/core/node_socket.h"

#include <string.h>
#include <unistd.h>

#include "cli/core/control.h"
#include "cli/core/variables.h"
#include "cli/term/progress.h"
#include "config/node_config.h"
#include "client/core/error.h"

#define CONFIG_DEFAULT "/etc/quadhsm/node.yaml"
#define CONTROL_DEFAULT "/run/quadhsm/control.sock"

const struct option_spec node_socket_options[] = {
    OPT_CONTROL,
    OPT_TEXT("config", "NODE.yaml",
             "the node's configuration, which names the socket (default: " CONFIG_DEFAULT ")"),
    OPT_END,
};

/* The caller frees *ret_path. */
static int find_control(struct cli *cli, char **ret_path)
{
    const char *path = options_text(&cli->options, "control");
    const char *config_path = options_text(&cli->options, "config");
    struct node_config *config = NULL;
    MEMORY_SCOPED char *error = NULL;
    enum qh_err err;

    cli->output.local = true;
    if (path == NULL && config_path == NULL) {
        path = variables_dev_socket();
    }
    if (path == NULL && config_path == NULL && access(CONFIG_DEFAULT, F_OK) != 0) {
        path = CONTROL_DEFAULT;
    }
    if (path == NULL) {
        err = node_config_load(config_path != NULL ? config_path : CONFIG_DEFAULT, &config, &error);
        if (err != QH_OK) {
            return output_fail(&cli->output, err, error, "reading the node's configuration");
        }
        path = config->control;
    }
    *ret_path = strdup(path);
    node_config_free(config);
    return *ret_path != NULL ? EXIT_DONE
                             : output_fail(&cli->output, QH_ENOMEM, NULL, "finding the socket");
}

int node_socket_open(struct cli *cli)
{
    MEMORY_SCOPED char *path = NULL;
    enum qh_err err;
    int status = find_control(cli, &path);

    if (status != EXIT_DONE) {
        return status;
    }
    cli->at_socket = true;
    variables_note_socket(path);
    err = control_open(path, &cli->socket);
    return err == QH_OK ? EXIT_DONE : cli_fail(cli, (int)err, "opening the control socket");
}

int node_socket_open_or_client(struct cli *cli)
{
    return options_maybe_text(&cli->options, "control") != NULL && !cli->at_socket
               ? node_socket_open(cli)
               : cli_open(cli);
}

static void show_progress(void *data, const char *text)
{
    progress_set(data, text);
}

int node_socket_ask(struct cli *cli, const Quadhsm__Request *request, const char *doing,
                    enum detail_reason harmless, Quadhsm__Response **ret_response)
{
    char detail[CONTROL_DETAIL_ROOM] = "";
    bool quick = request->op_case == QUADHSM__REQUEST__OP_NODE_STATUS;
    struct progress *progress;
    MEMORY_SCOPED char *path = NULL;
    enum qh_err err;
    int status = find_control(cli, &path);

    if (status != EXIT_DONE) {
        return status;
    }
    progress = progress_begin(&cli->output, quick, doing);
    err = control_call(path, request, show_progress, progress, ret_response, detail);
    progress_end(progress);
    return err == QH_OK || error_has_reason(harmless) ? EXIT_DONE
                                                      : cli_report(cli, err, detail, doing);
}
