/* The command `cluster freeze`. */
#include "cli/cluster/commands.h"
#include "cli/cluster/preview.h"
#include "cli/login/manager.h"
#include "cli/reach/cluster_state.h"

int cluster_run_freeze(struct cli *cli)
{
    static struct facts view;
    Quadhsm__ClusterFreeze freeze = {.off = options_flag(&cli->options, "off")};
    const char *doing = freeze.off ? "lifting the freeze" : "freezing the cluster";
    int status = preview_ask(cli, &view);

    if (status != EXIT_DONE) {
        return status;
    }
    status = cluster_state_check_format(cli, view.format, FEATURE_FREEZE, doing);
    if (status != EXIT_DONE) {
        return status;
    }
    status = manager_ask(cli, QUADHSM__ROLE__ROLE_SO, CLI_OP(cluster_freeze, &freeze), doing);
    if (status != EXIT_DONE) {
        return status;
    }
    if (freeze.off && (view.master_key.recovery_pending || view.master_key.shares_pending)) {
        (void)fputs("quadhsm: warning: new secrets are not handed out, so new keys may get lost: "
                    "see `quadhsm status`\n",
                    cli->output.err);
    }
    return output_result(&cli->output, json_pack("{s:b}", "frozen", !freeze.off), "%s",
                         freeze.off ? "the cluster is not frozen: changes work"
                                    : "the cluster is frozen: keys stay usable, and changes are "
                                      "refused until `quadhsm cluster freeze --off`");
}
