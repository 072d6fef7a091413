/* `quadhsm cluster monitor` switches the monitor role on or off. */
#include <string.h>

#include "cli/core/cli.h"
#include "wire/frame.h"

static int send_switch(struct cli *cli, bool off)
{
    Quadhsm__Request request;
    Quadhsm__MonitorSet set;
    Quadhsm__Response *response = NULL;
    int status = cli_login_so(cli);

    quadhsm__request__init(&request);
    quadhsm__monitor_set__init(&set);
    if (status != EXIT_DONE) {
        return status;
    }
    set.off = off;
    request.op_case = QUADHSM__REQUEST__OP_MONITOR_SET;
    request.monitor_set = &set;
    status = cli_call(cli, &request, "switching the monitor role", &response);
    if (status == EXIT_DONE) {
        wire_message_free(&response->base);
    }
    return status;
}

static int run_monitor(struct cli *cli)
{
    const char *state = options_argument(&cli->options, 0);
    bool off = strcmp(state, "off") == 0;
    int status;

    if (!off && strcmp(state, "on") != 0) {
        return output_misuse(&cli->output, "write \"on\" or \"off\" to switch the monitor role");
    }
    status = send_switch(cli, off);
    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json) {
        output_json(&cli->output, json_pack("{s:b}", "monitor", (int)!off));
    } else {
        output_say(&cli->output, off ? "clients that only monitor see nothing any more"
                                     : "clients that only monitor see the cluster's health");
    }
    return EXIT_DONE;
}

const struct command cluster_monitor_commands[] = {
    {"cluster", "monitor", "on|off", 1, 1, "Switch the monitor role on or off.",
     "Clients that were enrolled with --monitor, and users of the role, see the health of the\n"
     "whole cluster and no keys. While the role is off, they see nothing. It is on by default.",
     "quadhsm cluster monitor off", NULL, cli_so_options, run_monitor},
    {.run = NULL},
};
