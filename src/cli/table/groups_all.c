/* Lists all commands of `quadhsm`. Declared in groups.h. */
#include <string.h>

#include "cli/checkup/checkup.h"
#include "cli/cluster/commands.h"
#include "cli/core/cli.h"
#include "cli/dev/dev.h"
#include "cli/partition/rules.h"
#include "cli/status/check.h"
#include "cli/table/groups.h"
#include "cli/table/shells.h"
#include "cli/use/use.h"

static int run_completion(struct cli *cli)
{
    static const struct {
        const char *shell, *script;
    } scripts[] = {{"bash", shells_bash}, {"zsh", shells_zsh}, {"fish", shells_fish}};
    const char *shell = options_argument(&cli->options, 0);

    for (size_t i = 0; i < sizeof(scripts) / sizeof(scripts[0]); i++) {
        if (strcmp(scripts[i].shell, shell) != 0) {
            continue;
        }
        if (cli->output.json) {
            return output_result(&cli->output, json_pack("{s:s}", "script", scripts[i].script),
                                 "%s", shell);
        }
        (void)fputs(scripts[i].script, cli->output.out);
        return EXIT_DONE;
    }
    return output_misuse(&cli->output, "there is no completion for \"%s\"; write bash, zsh or fish",
                         shell);
}

static const struct command completion_commands[] = {
    {"completion", "", "bash|zsh|fish", 1, 1,
     "Print the script with which a shell completes commands.",
     "The script completes groups, commands, options and files, and needs no cluster. The\n"
     "Debian package and `make install` install all three scripts. Otherwise add one line\n"
     "to the shell's start-up file:\n"
     "  ~/.bashrc                    source <(quadhsm completion bash)\n"
     "  ~/.zshrc                     source <(quadhsm completion zsh)\n"
     "  ~/.config/fish/config.fish   quadhsm completion fish | source",
     "quadhsm completion fish >~/.config/fish/completions/quadhsm.fish", NULL, NULL,
     run_completion},
    {.run = NULL},
};

/* The overview has two columns for the commands without a second word, so their text has at most 28
 * characters. The text of another group has at most 67. */
const struct group groups_table[] = {
    {"approval", "actions that several officers must approve", approval_commands},
    {"audit", "who changed what, and who used which key", audit_commands},
    {"backup", "backups, and restoring a cluster, a partition or a key", backup_commands},
    {"bench", "measure the cluster's speed", bench_commands},
    {"client", "who may use the cluster", client_commands},
    {"cluster", "the cluster as a whole", cluster_commands},
    {"completion", "print a shell's completion", completion_commands},
    {"credential", "bearer tokens and certificates for programs", credential_commands},
    {"deploy", "clusters described in a file, over ssh", deploy_commands},
    {"dev", "run a throw-away cluster", dev_commands},
    {"doctor", "check fitness for production", doctor_commands},
    {"gateway", "set up a gateway, and connect programs to it", gateway_commands},
    {"issuer", "issuers of JWTs, and the refresh of their keys", issuer_commands},
    {"key", "make keys, and sign, verify, encrypt and decrypt with them", key_commands},
    {"login", "log in for the next minutes", login_commands},
    {"logout", "remove the kept logins", logout_commands},
    {"migrate", "copy keys from another token into a partition", migrate_commands},
    {"node", "this machine's node, and the cluster's membership", node_commands},
    {"partition", "separate key stores within the cluster", partition_commands},
    {"random", "get random bytes", random_commands},
    {"rights", "what each user may do with single keys", rights_commands},
    {"role", "the PIN of each partition role", role_commands},
    {"status", "show the cluster's health", status_commands},
    {"support", "write a support bundle", support_commands},
    {"user", "people, each with a password or key of their own", user_commands},
    {"version", "print the version", groups_version_commands},
    {"zeroize", "destroy keys permanently", zeroize_commands},
    {.name = NULL},
};

const struct old_command groups_old_commands[] = {
    {"backup", "key", "backup", "secret", NULL},
    {"cluster", "backup", "backup", "create", NULL},
    {"cluster", "nodes", "node", "list", NULL},
    {"cluster", "restore", "backup", "restore", NULL},
    {"partition", "policy", "partition", "rules", &partition_policy_command},
    {.group = NULL},
};

const struct groups_monitor groups_monitor = {check_run, check_unknown};

const char groups_others[] = "";

void groups_setup(void)
{
    partition_rules_setup();
}
