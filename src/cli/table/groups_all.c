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

/* clang-format off */
static const char *const client_outline[] = {
    "Let machines connect", "enroll", "request", "list", "check", "renew",
    "Change or end their access", "grant", "deny", "revoke",
    NULL};
/* Only `quadhsm deploy` itself runs relay. */
static const char *const deploy_outline[] = {
    "Set up and maintain", "plan", "apply", "status", "upgrade", "restart",
    "After a loss or a theft", "replace", "recover", "restore", "reseal",
    NULL};
static const char *const node_outline[] = {
    "Start this machine's node", "init", "join", "unlock", "status", "show-admin",
    "Maintain it", "rekey", "check", "clear-crashes",
    "Change the members", "list", "drain", "undrain", "promote", "demote", "replace", "remove",
    NULL};
static const char *const cluster_outline[] = {
    "Watch the cluster", "status", "check", "monitor",
    "Add and restart nodes", "token", "prepare", "roll", "unlock-policy", "unlock-shares",
    "Place the leader and the votes", "transfer", "prefer", "repair",
    "Limits and formats", "limits", "format",
    "After a loss or a theft", "recover", "freeze", "exposure", "stolen", "removed",
    NULL};
static const char *const backup_outline[] = {
    "Make backups, beginning with the secret", "secret", "create", "copy", "record", "handed-out",
        "show",
    "Test a backup", "verify", "contents", "drill",
    "Restore", "restore-key", "restore-partition", "restore", "reseal",
    NULL};
/* clang-format on */

const struct group groups_table[] = {
    {"Try it", "dev", "run a throw-away cluster", dev_commands, NULL},
    {NULL, "status", "show the cluster's health", status_commands, NULL},
    {NULL, "doctor", "check it for production", doctor_commands, NULL},
    {NULL, "bench", "measure its speed", bench_commands, NULL},
    {"Keys", "key", "make, use and rotate keys", key_commands, groups_key_outline},
    {NULL, "trash", "if on, undo a deletion", trash_commands, NULL},
    {NULL, "migrate", "copy keys from another HSM", migrate_commands, NULL},
    {NULL, "zeroize", "destroy keys permanently", zeroize_commands, NULL},
    {NULL, "random", "get random bytes", random_commands, NULL},
    {"Access", "partition", "separate key stores", partition_commands, NULL},
    {NULL, "role", "the PINs of a partition", role_commands, NULL},
    {NULL, "user", "named people and programs", user_commands, NULL},
    {NULL, "rights", "limit a user to some keys", rights_commands, NULL},
    {NULL, "client", "machines that may connect", client_commands, client_outline},
    {NULL, "login", "log in for some minutes", login_commands, NULL},
    {NULL, "logout", "remove the kept logins", logout_commands, NULL},
    {"Programs", "gateway", "serve Transit, KMIP, KMS", gateway_commands, NULL},
    {NULL, "credential", "tokens and certificates", credential_commands, NULL},
    {NULL, "issuer", "issuers of JWTs", issuer_commands, NULL},
    {"Cluster", "deploy", "set hosts up from a file", deploy_commands, deploy_outline},
    {NULL, "node", "join, drain, remove nodes", node_commands, node_outline},
    {NULL, "cluster", "leader, limits, recovery", cluster_commands, cluster_outline},
    {NULL, "backup", "back up, drill, restore", backup_commands, backup_outline},
    {"Oversight and help", "approval", "M-of-N approvals", approval_commands, NULL},
    {NULL, "audit", "who did what, and when", audit_commands, NULL},
    {NULL, "support", "write a support bundle", support_commands, NULL},
    {NULL, "completion", "print a shell's completion", completion_commands, NULL},
    {NULL, "version", "print the version", groups_version_commands, NULL},
    {.name = NULL},
};

const struct old_command groups_old_commands[] = {
    GROUPS_OLD_KEY_COMMANDS,
    {"backup", "keep", "trash", "keep", NULL},
    {"backup", "key", "backup", "secret", NULL},
    {"cluster", "backup", "backup", "create", NULL},
    {"cluster", "nodes", "node", "list", NULL},
    {"cluster", "restore", "backup", "restore", NULL},
    {"partition", "deleted", "trash", "list-partitions", NULL},
    {"partition", "init", "partition", "reset", NULL},
    {"partition", "policy", "partition", "rules", &partition_policy_command},
    {"partition", "purge", "trash", "purge-partition", NULL},
    {"partition", "undelete", "trash", "restore-partition", NULL},
    {.group = NULL},
};

const struct groups_monitor groups_monitor = {check_run, check_unknown};

const char groups_others[] = "";

void groups_setup(void)
{
    partition_rules_setup();
}
