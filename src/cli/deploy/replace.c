/* `quadhsm deploy replace` rebuilds the nodes and gateways of the hosts that it names. */
#include "cli/deploy/deploy.h"

#include <string.h>

#include "cli/deploy/runner.h"

static int read_hosts(const struct deploy *deploy, struct deploy_goal *goal)
{
    const struct deploy_config *config = deploy->config;
    const struct options *options = &deploy->cli->options;

    for (unsigned i = 1; i < options->argument_count; i++) {
        const char *name = options_argument(options, i);
        uint64_t nodes = deploy_hosts_named(config, name), gateways = 0;

        for (unsigned k = 0; k < config->gateway_count; k++) {
            gateways |= strcmp(config->gateways[k].host.name, name) == 0 ? DEPLOY_HOST(k) : 0;
        }
        if ((nodes | gateways) == 0) {
            return output_misuse(&deploy->cli->output, "%s has no host, gateway or region %s",
                                 options_argument(options, 0), name);
        }
        goal->nodes |= nodes;
        goal->gateways |= gateways;
    }
    return EXIT_DONE;
}

static int confirm(struct deploy *deploy, const struct deploy_plan *plan)
{
    const struct output *output = &deploy->cli->output;

    if (plan->count == 0) {
        if (plan->unreached[0] == '\0') {
            output_say(output, "nothing to do: these hosts belong to the cluster, and run. To "
                               "rebuild one all the same, stop its service first");
        }
        return EXIT_DONE;
    }
    if (deploy_plan_hosts(plan, STEP_REPLACE) != 0) {
        output_say(
            output,
            "what may be lost: no key or change that the cluster has. A former node never works "
            "again, and the audit trail loses the uses of keys that only this node has recorded");
    }
    if (deploy_plan_hosts(plan, STEP_GATEWAY_REVOKE) != 0) {
        output_say(output, "what may be lost: a gateway stores nothing, but it refuses the users "
                           "of each partition until that partition's officer has consented");
    }
    return cli_confirm(deploy->cli, "rebuild these hosts");
}

static int replace(struct deploy *deploy)
{
    struct deploy_runner runner = {.deploy = deploy, .goal.rebuilds = true, .confirm = confirm};
    int status = read_hosts(deploy, &runner.goal);

    if (status == EXIT_DONE) {
        status = deploy_need_client(deploy);
    }
    if (status == EXIT_DONE) {
        status = deploy_runner_init(&runner);
    }
    return status == EXIT_DONE ? deploy_runner_finish(&runner) : status;
}

int deploy_run_replace(struct cli *cli)
{
    return deploy_session(cli, replace);
}
