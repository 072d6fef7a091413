/* `quadhsm deploy`: clusters described in a file, over ssh. */
#include "cli/deploy/deploy.h"

#include "cli/backup/reseal_job.h"
#include "cli/shares/backup_input.h"

#define DEPLOY_WAIT_OPTION(otherwise) \
    OPT_TEXT("wait", "TIME", "how long to wait for approvals, such as 30m (default: " otherwise ")")
#define DEPLOY_GATEWAY_OPTIONS                                                                     \
    OPT_MANY("pin-file", "[P=]FILE", "the PIN of po, to give replaced gateways their users back"), \
        OPT_MANY("po-user", "[P=]NAME", "the named partition officer whose password that is")
#define DEPLOY_SHARE_OPTION \
    OPT_MANY("share", "FILE", "a share of the unlock secret (without it: typed)")
#define ABORT_OPTION OPT_FLAG("abort", "end the unfinished job, and leave the hosts as they are")
#define WAIT_OPTION DEPLOY_WAIT_OPTION("1h on a terminal")
#define PACKAGES_OPTION \
    OPT_TEXT("packages", "DIR", "the folder with the packages (default: packages: in the file)")
#define ADOPT_OPTION \
    OPT_MANY("adopt", "HOST", "take over its configuration, which was written by hand")
#define CLIENT_OPTION          \
    OPT_TEXT("config", "FILE", \
             "the client.yaml of an administrator (default: the admin in the file)")

static const struct option_spec officer_options[] = {
    OPT_SO_PASSWORD,
    CLI_USER_OPTIONS,
    CLIENT_OPTION,
    OPT_END,
};
static const struct option_spec plan_options[] = {
    PACKAGES_OPTION,
    ADOPT_OPTION,
    OPT_FLAG("offline", "only check the file, and show the plan for new hosts"),
    OPT_END,
};
static const struct option_spec apply_options[] = {
    PACKAGES_OPTION,
    ADOPT_OPTION,
    DEPLOY_WAIT_OPTION("0s"),
    OPT_END,
};
static const struct option_spec replace_options[] = {
    PACKAGES_OPTION, WAIT_OPTION, DEPLOY_GATEWAY_OPTIONS, OPT_YES, OPT_END,
};
static const struct option_spec recover_options[] = {
    OPT_MANY("keep", "REGION|NODE", "the survivors"),
    OPT_MANY("fenced", "NODE,...", "confirm that all other nodes are off or fenced"),
    DEPLOY_SHARE_OPTION,
    PACKAGES_OPTION,
    WAIT_OPTION,
    OPT_FLAG("yes", "do not ask, except for the names of --fenced"),
    OPT_END,
};
static const struct option_spec restore_options[] = {
    BACKUP_INPUT_RECOVERY,
    BACKUP_INPUT_PUBLIC_KEY,
    OPT_TEXT("members", "allow", "let members unlock each other, although the backup denies it"),
    OPT_FLAG("continue", "finish the unfinished restore; this needs no backup"),
    ABORT_OPTION,
    PACKAGES_OPTION,
    WAIT_OPTION,
    DEPLOY_GATEWAY_OPTIONS,
    OPT_YES,
    OPT_END,
};
static const struct option_spec reseal_options[] = {
    BACKUP_INPUT_RECOVERY,
    OPT_MANY("stolen", "NODE", "a thief has this node; its machine is never contacted"),
    OPT_FLAG("exposed", "a thief has the master key, but no host of the file"),
    RESEAL_JOB_OPTIONS,
    OPT_TEXT("new-password-file", "FILE", "the new shared password of so (default: a random one)"),
    OPT_TEXT("backup", "FILE", "reseal this earlier backup, and lose all later changes"),
    OPT_FLAG("continue", "finish the last reseal; after its restore, this needs no secret"),
    OPT_FLAG("abort", "go back, unless the resealed backup was restored"),
    DEPLOY_SHARE_OPTION,
    PACKAGES_OPTION,
    WAIT_OPTION,
    OPT_YES,
    OPT_END,
};
static const struct option_spec upgrade_options[] = {
    PACKAGES_OPTION,
    OPT_FLAG("hold", "hold the format, so that the nodes can go back without a loss"),
    OPT_TEXT("back", "DIR", "go back to the older packages in this folder"),
    ABORT_OPTION,
    OPT_END,
};
static const struct option_spec restart_options[] = {ABORT_OPTION, OPT_YES, OPT_END};

const struct command deploy_commands[] = {
    {"deploy", "plan", "FILE", 1, 1, "Show what `deploy apply` would do, and change nothing.",
     "FILE describes the hosts, partitions and clients of a cluster; conf/deploy/ has examples.\n"
     "The hosts are reached with ssh, which must work without a prompt. The command needs a\n"
     "login only if the file has officers or shares, or unlocks a node by members.\n\n"
     "The Debian package installs the examples in /usr/share/doc/quadhsm/examples. ssh\n"
     "uses its own configuration, keys and known hosts. quadhsm.yaml(5) describes FILE.",
     "quadhsm deploy plan quad.yaml", plan_options, officer_options, deploy_run_plan},
    {"deploy", "apply", "FILE", 1, 1, "Make the cluster that a file describes.",
     "Installs the packages, writes the configurations, starts the nodes, makes the cluster,\n"
     "joins the other nodes, makes partitions and enrolls clients. The clients' folders are\n"
     "written on this machine. Skips everything that already matches the file, so you can run\n"
     "the same command again after an interruption, or when officers have approved a step.\n\n"
     "The first hsm host makes the cluster. The clients' folders appear in the folder that\n"
     "the file calls output. For a new cluster the command asks for the new password of\n"
     "the security officer. For an existing one it logs in like other commands, and asks\n"
     "once. With chaos: true in the file, this command and `quadhsm deploy upgrade FILE` also\n"
     "install quadhsm-chaos(1). A node whose role in the file has changed between hsm and\n"
     "replica is promoted or demoted, unless repair is on. Gateways are installed, enrolled\n"
     "and started one after the other. The approval policy comes last. A configuration that\n"
     "was edited on its host is kept. A service that does not start gets its old one back.\n"
     "While the cluster has a majority, hosts that ssh does not reach are passed over, and the\n"
     "exit status is then 3.",
     "quadhsm deploy apply quad.yaml --packages build/package", apply_options, officer_options,
     deploy_run_apply},
    {"deploy", "replace", "FILE HOST...", 2, OPTIONS_ARGUMENTS_MAX,
     "Rebuild lost nodes and gateways.",
     "HOST is a node, a gateway, or a region for all its nodes. The cluster must have a majority.\n"
     "A host that works is left alone, so the same command goes on after an interruption.\n\n"
     "A node's old data is moved aside, and the command reports whether it had changes that\n"
     "the cluster lacks. A gateway's old certificate is revoked, and the new gateway gets its\n"
     "users back with the PIN of the partition officer. All approvals are opened at once.",
     "quadhsm deploy replace quad.yaml alpha beta", replace_options, officer_options,
     deploy_run_replace},
    {"deploy", "recover", "FILE", 1, 1, "Give the survivors of a lost majority a new one.",
     "The survivor with the newest log becomes the cluster, and the others join it anew. With two\n"
     "survivors, applications can use their keys all the time. Changes that only lost nodes\n"
     "or a witness have are lost. The same command goes on after an interruption.\n\n"
     "The command refuses while it sees a majority, or a running node that is not kept. You\n"
     "confirm by name that all other nodes are off or fenced. No node stops before the command\n"
     "has checked its key file, or the shares. `quadhsm deploy replace FILE HOST` later rebuilds\n"
     "the rest.",
     "quadhsm deploy recover quad.yaml --keep west", recover_options, officer_options,
     deploy_run_recover},
    {"deploy", "restore", "FILE [BACKUP]", 1, 2, "Bring a lost cluster back on empty hosts.",
     "BACKUP is a file, a folder, or REMOTE:PATH of rclone. The command restores it on one host,\n"
     "joins the others, and rebuilds the gateways. Log in as an officer of the backup's time.\n"
     "The same command or --continue goes on after an interruption, on any machine.\n\n"
     "The command refuses if a host has keys, or if a node of the cluster still answers. The\n"
     "backup and the recovery secret go to the first host through ssh, and are not stored there.",
     "quadhsm deploy restore quad.yaml vault:hsm --recovery recovery.txt", restore_options,
     officer_options, deploy_run_restore},
    {"deploy", "reseal", "FILE", 1, 1, "Replace the master key, by plan or after a theft.",
     "Freezes the cluster, reseals its last backup, restores that on one node, and lets the "
     "others\n"
     "join anew. Applications use their keys all the time, and changes pause. The new secrets\n"
     "appear in the output folder. The same command or --continue goes on, on any machine.\n\n"
     "No node is wiped before the new backup and its secret were read back, and never the last\n"
     "one that serves. So a pair with a stolen node needs a new host in the file. If the stolen\n"
     "nodes have taken the majority, a survivor is recovered first, which may need --share. A\n"
     "gateway on a stolen machine is revoked. No later deploy command contacts that machine.",
     "quadhsm deploy reseal quad.yaml --recovery recovery.txt --stolen gamma --grace 24h",
     reseal_options, officer_options, deploy_run_reseal},
    {"deploy", "upgrade", "FILE", 1, 1, "Install other packages, one node after the other.",
     "Each node is drained, gets the packages, restarts, and serves clients again before the next\n"
     "one follows. Stops at the first problem. The command first writes a backup to the output\n"
     "folder. --back returns to older packages until the cluster moves to a newer format. It does\n"
     "so after the last node, unless --hold or hold_format: in the file holds the format.\n"
     "The node at which the command stops stays drained. A host that is not reached is passed\n"
     "over while that costs no majority, and the exit status is then 3. Gateways follow the nodes.",
     "quadhsm deploy upgrade quad.yaml --packages build/package --hold", upgrade_options,
     officer_options, deploy_run_upgrade},
    {"deploy", "restart", "FILE [HOST...]", 1, OPTIONS_ARGUMENTS_MAX,
     "Restart nodes and gateways, one after the other.",
     "Use it after the hosts got new libraries. Without HOST, all nodes and gateways restart.\n"
     "Each node is drained, restarts, and serves clients again before the next one follows.\n"
     "The command refuses to stop a node that would stay locked.\n\n"
     "A host that is not reached is passed over while that costs no majority, and the exit\n"
     "status is then 3. If you repeat an interrupted command within a day, it continues.",
     "quadhsm deploy restart quad.yaml", restart_options, officer_options, deploy_run_restart},
    {"deploy", "status", "FILE", 1, 1, "Show each host's packages, service and node.",
     "The exit status is 3 if a host was not reached, and 1 if a node or a gateway is down. It\n"
     "logs in only with --user, as a monitor or a security officer. It also names stolen hosts,\n"
     "and an unfinished job with the command that goes on with it.",
     "quadhsm deploy status quad.yaml", NULL, officer_options, deploy_run_status},
    {"deploy", "relay", "", 0, 0, "Connect standard input and output with this machine's node.",
     "`deploy apply` runs this on the first host, through ssh. It has no other use.",
     "quadhsm deploy relay", NULL, NULL, deploy_run_relay},
    {.run = NULL},
};
