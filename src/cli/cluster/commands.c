/* The tables of `quadhsm node` and `quadhsm cluster`: commands, options and help. */
#include "cli/cluster/commands.h"

#include "base/limits.h"
#include "cli/cluster/join_token.h"
#include "cli/core/node_socket.h"
#include "cli/local/offline.h"
#include "cli/shares/share_sheets.h"
#include "cli/status/check.h"

/* ---- node ---- */

static const struct option_spec init_options[] = {
    OPT_REQUIRED("cluster", "NAME", "the new cluster's name"),
    OPT_REQUIRED("admin", "NAME", "the name of the first client, which is an administrator"),
    OPT_TEXT("out", "DIR", "the folder for its certificate, key and configuration"),
    OPT_TEXT("csr", "FILE", "its certificate request, instead of --out (-: standard input)"),
    OPT_TEXT("password-file", "FILE", "the security officer's new password (-: standard input)"),
    OPT_TEXT("ca-cert", "FILE",
             "an authority of your own that signs the cluster's certificates (default: a new one)"),
    OPT_TEXT("ca-key", "FILE", "its private key, as PEM"),
    OPT_NODE_PASSPHRASE,
    OPT_END,
};
static const struct option_spec join_options[] = {
    OPT_REQUIRED("token-file", "FILE",
                 "the token from `quadhsm cluster token` (-: standard input)"),
    OPT_NODE_PASSPHRASE,
    OPT_END,
};
static const struct option_spec node_status_options[] = {
    OPT_FLAG("ready", "print one word, and fail unless the node is ready, as /readyz does"),
    OPT_END,
};
static const struct option_spec show_admin_options[] = {
    OPT_FLAG("ca", "print ca.crt instead"),
    OPT_END,
};
static const struct option_spec yes_options[] = {OPT_YES, OPT_END};
static const struct option_spec drain_options[] = {
    OPT_FLAG("move-vote", "also take its vote until the drain ends"),
    OPT_END,
};
static const struct option_spec replace_options[] = {JOIN_TOKEN_OPTIONS, OPT_YES, OPT_END};
static const struct option_spec node_check_options[] = {OFFLINE_CONFIG_OPTION,
                                                        OFFLINE_DAEMON_OPTION, OPT_END};
static const struct option_spec rekey_options[] = {
    OPT_TEXT("method", "file|passphrase|member",
             "how the node will be unlocked (default: the current method)"),
    OPT_TEXT("file", "PATH",
             "the key file on the node's machine, created if missing (default: a new key in the "
             "current file)"),
    OPT_TEXT("new-passphrase-file", "FILE", "the new passphrase (-: standard input)"),
    OPT_END,
};
static const struct option_spec unlock_options[] = {
    OPT_NODE_PASSPHRASE,
    OPT_MANY("share", "FILE", "a share of the unlock secret (-: typed)"),
    OPT_END,
};

const struct command node_commands[] = {
    {"node", "init", "", 0, 0, "Make a new cluster with this node as its only member.",
     "Sets the security officer's password and enrolls the first client. Makes its key and\n"
     "certificate request on this machine, and writes ca.crt, client.crt, client.key and\n"
     "client.yaml to DIR. There is no default password, and no other way in.\n\n"
     "The password has at least 8 bytes. The client's private key never leaves DIR. If the\n"
     "node unlocks with a passphrase, the command asks for a new one. The certificate of\n"
     "--ca-cert needs CA:TRUE and the key usage keyCertSign, and may be an intermediate\n"
     "one.\n\n"
     "With --csr, prints the certificate and then ca.crt, and writes no file. Repeated with\n"
     "the same request, it changes nothing and prints the same. On standard input, the\n"
     "request follows the password's line.",
     "quadhsm node init --cluster prod --admin alice --out ~/.config/quadhsm", init_options,
     node_socket_options, node_run_init},
    {"node", "join", "", 0, 0, "Join this new node to a cluster.",
     "Waits until the node has its role and the cluster's records.\n\n"
     "The command shows the progress, and gives up when nothing has arrived for 60\n"
     "seconds. If it fails or is interrupted, run it again with the same token. If the\n"
     "node has joined with a wrong address, correct its configuration and restart it.",
     "quadhsm cluster token | ssh hsm-b quadhsm node join --token-file -", join_options,
     node_socket_options, node_run_join},
    {"node", "show-admin", "", 0, 0, "Print the certificate of a prepared administrator.", NULL,
     "quadhsm node show-admin --ca", show_admin_options, node_socket_options, node_run_show_admin},
    {"node", "status", "", 0, 0, "Show the state of this node.",
     "\"Alone\" means that the node does not reach a majority of the voters. It then still\n"
     "uses keys, but refuses changes. The output also says how long ago the node last\n"
     "heard from a majority. If that is longer than the maximum staleness of a partition,\n"
     "the node refuses to serve the partition.\n\n"
     "Further lines say if its disk or that of a peer has stalled, how far it has caught\n"
     "up, which host names it cannot resolve, which nodes it does not hear, and which of\n"
     "its connections the network has lately forgotten. A crash of the last day is named\n"
     "with its request.",
     "quadhsm node status", node_status_options, node_socket_options, node_run_status},
    {"node", "clear-crashes", "", 0, 0, "Lift this node's quarantine of requests that crashed it.",
     "After its second crash for the same client, user and operation, a node refuses such\n"
     "requests for a while. This command ends all such refusals, and takes the crashes out\n"
     "of the status. They stay in the audit trail.\n\n"
     "Stop or correct the program first, or it will crash the node twice more.",
     "quadhsm node clear-crashes", NULL, node_socket_options, node_run_clear_crashes},
    {"node", "list", "", 0, 0, "List the cluster's nodes.", NULL, "quadhsm node list --json", NULL,
     cli_client_options, cluster_run_nodes},
    {"node", "remove", "NAME", 1, 1, "Remove a node from the cluster, dead or alive.",
     "Shows which losses the cluster tolerates before and after the removal, and refuses a\n"
     "removal that would break the quorum. The node's name is free afterwards. Its data\n"
     "directory never works again, so stop the node and delete the directory.\n\n"
     "The command returns when the node has left. It also refuses a removal after which\n"
     "witnesses would be a majority. If the removed node is started, it ends with status\n"
     "70, and its log says what to do.",
     "quadhsm node remove gamma", yes_options, cli_so_options, members_run_remove},
    {"node", "replace", "NAME", 1, 1, "Let a new machine take the place of a dead node.",
     "Removes the dead node at once, and makes a token with which one new node of the same name "
     "can\n"
     "join. Prints only the token on standard output, unless --out names a file.\n"
     "The dead node must not answer, and the new node must have the same role.",
     "quadhsm node replace gamma --out gamma.token", replace_options, cli_so_options,
     members_run_replace},
    {"node", "promote", "NAME", 1, 1, "Give a replica a vote.",
     "The replica becomes an hsm node, without a restart. Shows which losses the cluster\n"
     "tolerates before and after, and returns when the node votes. The node must answer.\n\n"
     "Each change waits for a majority of the voters, so a far voter can slow it down. A\n"
     "cluster has at most 16 voters. With fewer, move a vote by promoting first, and then\n"
     "demoting. The command also returns the vote of a witness that has lost it.",
     "quadhsm node promote rho", yes_options, cli_so_options, placement_run_promote},
    {"node", "demote", "NAME", 1, 1, "Take a node's vote, dead or alive, and keep it as a replica.",
     "The node keeps its keys and serves clients, but no change waits for it. A leader first\n"
     "hands over. A witness stays a member without a vote, and the status calls it a spare.\n\n"
     "Shows which losses the cluster tolerates before and after, and returns when the vote is\n"
     "gone. Refuses if the other voters that answer are no majority, or if witnesses would be one.",
     "quadhsm node demote gamma", yes_options, cli_so_options, placement_run_demote},
    {"node", "drain", "NAME", 1, 1, "Send clients and leadership elsewhere, for maintenance.",
     "Stays in force when the node is stopped and started, until `quadhsm node undrain NAME`. If\n"
     "no other node can serve clients, the drained one does.\n\n"
     "With --move-vote, a pair makes changes while the node is stopped. New keys then rest on one\n"
     "disk. The option needs the same approval as `quadhsm node demote`.",
     "quadhsm node drain gamma", drain_options, cli_so_options, members_run_drain},
    {"node", "undrain", "NAME", 1, 1, "Let a drained node serve clients again.",
     "Also gives back a vote that `quadhsm node drain --move-vote` has taken. The node must then\n"
     "be running, and the command needs the same approval as `quadhsm node promote`.",
     "quadhsm node undrain gamma", NULL, cli_so_options, members_run_undrain},
    {"node", "check", "DIR...", 0, OPTIONS_ARGUMENTS_MAX,
     "Check the data of stopped nodes, and compare it.",
     "Reads a data directory as a node does before it starts, and changes nothing. The node must "
     "be\n"
     "stopped. Several directories, for example copies from all nodes, are also compared with "
     "each\n"
     "other. Without DIR, checks the directory that the node's configuration names.\n"
     "Run the command as root or as the user that runs quadhsmd. It needs no key.",
     "sudo -u quadhsm quadhsm node check", node_check_options, NULL, node_run_check},
    {"node", "rekey", "", 0, 0, "Change this node's passphrase or key file, or use another method.",
     "With the method member, nothing on the node's disk opens its keys. It gets them from\n"
     "running nodes (see quadhsm cluster unlock-policy).\n"
     "The node must be unlocked, but its old passphrase is not needed. If the configuration must\n"
     "change, the command says how. The old secret opens the node until it starts with the new\n"
     "configuration. After any interruption, either the old or the new secret opens the node.\n\n"
     "Without options the method stays, and a new passphrase or a new key in the key file\n"
     "replaces the old one at once. An existing key file of --file is used as it is.\n"
     "Each rekey withdraws an earlier one that was not taken up, also with the method member.",
     "quadhsm node rekey --method passphrase", rekey_options, node_socket_options, node_run_rekey},
    {"node", "unlock", "", 0, 0, "Open a locked node's keys with its passphrase or with shares.",
     "Each person can pass a share in a separate call. The node unlocks when it has enough\n"
     "shares. Other nodes whose unlock.method is member then unlock automatically.\n\n"
     "If too few shares arrive, the node forgets them 10 minutes after the last one. A\n"
     "file or a paste may have several shares. A share that was given before is skipped\n"
     "with a notice, and the command fails only if no share is new. Without options, a\n"
     "node whose unlock.method is member asks the running nodes for its key at once.",
     "quadhsm node unlock --share share-1.txt", unlock_options, node_socket_options,
     node_run_unlock},
    {.run = NULL},
};

/* ---- cluster ---- */

static const struct option_spec status_options[] = {
    OPT_MAYBE("watch", "SECONDS", 1, 3600, "repeat at this interval (default: 2 seconds)"),
    OPT_USER_PASSWORD,
    CLI_USER_OPTIONS,
    OPT_END,
};
static const struct option_spec prepare_options[] = {
    OPT_REQUIRED("cluster", "NAME", "the new cluster's name"),
    OPT_REQUIRED("admin", "NAME", "the name of the first client, which is an administrator"),
    OPT_REQUIRED("nodes", "A,B", "1 to 8 hsm nodes, of which the first founds"),
    OPT_TEXT("witness", "NAME", "a witness"),
    OPT_TEXT("endpoint", "HOST:PORT", "for the client (default: 127.0.0.1:7600)"),
    OPT_REQUIRED("out", "DIR", "a new folder"),
    OPT_END,
};
static const struct option_spec roll_options[] = {
    OPT_REQUIRED("namespace", "NAME", "the namespace of the StatefulSets"),
    OPT_MANY("replica", "SET", "the StatefulSet of a replica, for which no voter waits"),
    OPT_MANY("peer", "HOST:PORT", "the probe address of a voter that runs elsewhere"),
    OPT_MANY("turn", "N", "stop working voters only in the Nth voter's turn of 20 s, from 0"),
    OPT_NUMBER("timeout", "SECONDS", 1, 86400, "wait so long for each pod (default: 900)"),
    OPT_END,
};
static const struct option_spec token_options[] = {
    OPT_FLAG("witness", "make the token for a witness, which gets no keys"),
    OPT_FLAG("replica", "make the token for a replica, which gets all keys and no vote"),
    OPT_TEXT("node", "NAME", "only a node of this name may use the token (default: any)"),
    JOIN_TOKEN_OPTIONS,
    OPT_END,
};
static const struct option_spec prefer_options[] = {
    OPT_FLAG("none", "prefer no region"),
    OPT_END,
};
static const struct option_spec format_options[] = {
    OPT_FLAG("hold", "move to no newer version until --finalize"),
    OPT_FLAG("finalize", "move to the version that all nodes read now; the hold stays"),
    OPT_FLAG("auto", "end the hold: move whenever all nodes read a newer version"),
    OPT_YES,
    OPT_END,
};
static const struct option_spec freeze_options[] = {
    OPT_FLAG("off", "lift the freeze"),
    OPT_END,
};
static const struct option_spec repair_options[] = {
    OPT_TEXT("after", "DURATION", "switch it on, for voters that are dead for so long (5s to 30d)"),
    OPT_FLAG("off", "switch it off"),
    OPT_YES,
    OPT_END,
};
static const struct option_spec recover_options[] = {
    OFFLINE_CONFIG_OPTION,
    OFFLINE_DAEMON_OPTION,
    OPT_FLAG("show", "show what the node has, and change nothing"),
    OPT_TEXT("above", "GENERATION", "also outrank a recovery or restore that this node has missed"),
    OPT_YES,
    OPT_END,
};
#define OPT_MEMBERS \
    OPT_TEXT("members", "allow|deny", "whether running nodes give the key to restarted ones")
static const struct option_spec shares_options[] = {
    SHARE_SHEETS_OPTIONS(true),
    OPT_REQUIRED("out", "DIR", "a new folder for the shares, one file each"),
    OPT_FLAG("replace", "replace the existing shares, which then unlock nothing"),
    OPT_MEMBERS,
    SHARE_SHEETS_AGAIN,
    OPT_END,
};
static const struct option_spec policy_options[] = {
    OPT_MEMBERS,
    OPT_FLAG("drop-shares", "stop unlocking nodes with shares"),
    OPT_END,
};
static const struct option_spec exposure_options[] = {
    OPT_FLAG("acknowledge", "end the warning about all that is still listed"),
    OPT_FLAG("end-grace", "end the grace period of the last reseals now"),
    OPT_END,
};
static const struct option_spec stolen_options[] = {
    OPT_MANY("add", "NAME[=ADDRESS,...]", "ban the host of this node"),
    OPT_TEXT("forgive", "NAME", "let this host join again"),
    OPT_END,
};

static const struct option_spec limits_options[] = {
    OPT_NUMBER("partitions", "N", 1, PARTITIONS_MAX,
               "allow this many partitions (1 to 64; a new cluster allows 10)"),
    OPT_NUMBER("store-mib", "N", 1, STORE_SIZE_MAX_MIB,
               "refuse objects from this size of the store on (1 to 1536)"),
    OPT_NUMBER("audit-events", "N", AUDIT_RETENTION_MIN, AUDIT_RETENTION_MAX,
               "keep the newest N events in the audit trail (100 to 1000000; at first 200000)"),
    OPT_NUMBER("audit-officer-events", "N", AUDIT_RETENTION_MIN, AUDIT_RETENTION_MAX,
               "keep N older officer events (100 to 1000000; at first 100000)"),
    OPT_FLAG("drop-unexported", "let a lower limit drop events that were never exported"),
    OPT_END,
};

#define STATUS_SUMMARY "Show the cluster's regions, nodes, leader and health."
#define STATUS_TEXT                                                                           \
    "Round-trip times are measured from here. Exit status 5 if changes cannot be made now.\n" \
    "Needs no login. With --user a monitor sees all partitions from any client."

const struct command status_commands[] = {
    {"status", "", "", 0, 0, STATUS_SUMMARY,
     "This is short for `quadhsm cluster status`.\n" STATUS_TEXT, "quadhsm status --watch",
     status_options, cli_client_options, cluster_run_status},
    {.run = NULL},
};

const struct command cluster_commands[] = {
    {"cluster", "status", "", 0, 0, STATUS_SUMMARY,
     STATUS_TEXT
     "\n\n"
     "The first line says \"healthy\" if every node works, has its role and hears its peers,\n"
     "and \"degraded\" if there is a fault but the cluster has a leader and a majority. With\n"
     "\"no quorum\" or \"no leader\", changes wait, but keys may be usable. A node's line\n"
     "shows whether it leads (a star) and can use keys, the round-trip time with its\n"
     "variation, its revision, and how far it is behind. The partitions follow with the\n"
     "number of their keys.\n\n"
     "Each finding of `quadhsm cluster check` has a line that says what to do. Findings\n"
     "about upkeep, such as clocks that differ, leave the cluster healthy. In JSON they\n"
     "are in \"findings\", and each node has the \"condition\" that it reports. During an\n"
     "upgrade, the line with the format version names the nodes that keep the cluster from\n"
     "storing data in a newer format.",
     "quadhsm cluster status --watch", status_options, cli_client_options, cluster_run_status},
    {"cluster", "prepare", "", 0, 0, "Write files with which nodes make a cluster by themselves.",
     "DIR/nodes gets founding.yaml, NAME.join and NAME.unlock, for `join` and unlock.file in\n"
     "quadhsm.yaml(5). Each join secret works once, within a day. Keep DIR/admin and the random\n"
     "DIR/officer.password. `quadhsm node show-admin` later prints client.crt and ca.crt.",
     "quadhsm cluster prepare --cluster prod --admin alice --nodes a,b --witness w --out prod",
     prepare_options, NULL, cluster_run_prepare},
    {"cluster", "roll", "SET...", 0, OPTIONS_ARGUMENTS_MAX,
     "Replace the Helm chart's outdated pods, one at a time.",
     "The chart runs this in a pod after each upgrade of a list of nodes. Each SET is the\n"
     "StatefulSet of one voter. A pod is deleted only while all other voters are ready, unless\n"
     "its own node is empty or does not run. The command uses its pod's service account.",
     "quadhsm cluster roll hsm-a hsm-b --namespace hsm --peer 192.0.2.3:7603", roll_options, NULL,
     cluster_run_roll},
    {"cluster", "token", "", 0, 0, "Make a token with which one new node can join.",
     "Prints only the token, unless --out names a file. The token admits one node, once. Keep it\n"
     "secret until it is used.\n\n"
     "A token is valid for at most 86400 seconds. It ends early when the password of the\n"
     "security officer who made it changes, or when the client that it was made with is\n"
     "revoked. A node that joins with the token gets the cluster's keys, so do not\n"
     "redirect the token to a file that others can read. A cluster accepts at most as many\n"
     "witnesses as hsm nodes, and at most 16 voters. Further nodes join as replicas.",
     "quadhsm cluster token --witness --out token", token_options, cli_so_options,
     cluster_run_token},
    {"cluster", "transfer", "NAME", 0, 1, "Make another node lead.",
     "Without NAME, chooses an hsm node that is up to date and not drained.",
     "quadhsm cluster transfer beta", NULL, cli_so_options, members_run_transfer},
    {"cluster", "prefer", "REGION...", 0, OPTIONS_ARGUMENTS_MAX,
     "Show or set the regions in which the leader stays.",
     "The leader moves to the first of these regions that has a current voter. Name the regions\n"
     "from which most changes come. Only a change needs the security officer's login.\n\n"
     "A voter must be ready for 10 seconds without a break before it takes over. This time\n"
     "doubles whenever its region loses the leadership again, up to 11 minutes, so that a\n"
     "flapping link does not move the leader back and forth.",
     "quadhsm cluster prefer east west", prefer_options, cli_so_options, placement_run_prefer},
    {"cluster", "repair", "", 0, 0, "Show or set whether replicas replace dead voters.",
     "With repair on, the leader gives the vote of a dead node to a current replica. The dead "
     "node\n"
     "stays a member, and returns as a replica. If one region has had half of the votes or more\n"
     "for the same time, the leader moves one to a region with fewer.\n\n"
     "A repair needs a majority, moves one vote at a time, and is in the audit trail. Choose a\n"
     "time that is longer than a reboot. Only a change needs the security officer's login.",
     "quadhsm cluster repair --after 10m", repair_options, cli_so_options, placement_run_repair},
    {"cluster", "format", "", 0, 0, "Show or decide when the cluster moves to a newer format.",
     "By default, the cluster moves to a newer format version as soon as all nodes read it. From\n"
     "then on, no node can go back to its older build. Under a hold, the nodes can run a new\n"
     "release for weeks, and still go back without losing a change. The features of the newer\n"
     "version wait, and so do kinds of keys that the nodes could not use when the hold began.\n\n"
     "--finalize and --auto close the way back, so they ask first, and need an approval if\n"
     "approvals are on. --finalize needs all nodes upgraded and connected. Backups keep the hold.\n"
     "Only a change needs the security officer's login.\n\n"
     "Nodes of an older release do not know this command. Before you upgrade them, make the empty\n"
     "file hold-format in their data directories.",
     "quadhsm cluster format --hold", format_options, cli_so_options, cluster_run_format},
    {"cluster", "freeze", "", 0, 0, "Refuse changes, so that the next backup lacks nothing.",
     "A frozen cluster refuses changes of keys, partitions, users, PINs, clients and settings.\n"
     "Scheduled rotations, renewals of clients and the emptying of the trash wait. Keys stay\n"
     "usable. Logins, approvals, backups, the audit trail and the commands for nodes go on.\n\n"
     "Each security officer can lift the freeze, without an approval. So that this stays\n"
     "possible, you can still enroll an administrator, renew one at a control socket, and reset\n"
     "an officer's password. `cluster exposure` and `cluster stolen` also work in full, and a\n"
     "secret that is not handed out can be replaced. Make a new backup after any of these "
     "changes.\n\n"
     "The freeze outlasts restarts. A restored cluster is frozen only if its backup was resealed.",
     "quadhsm cluster freeze", freeze_options, cli_so_options, cluster_run_freeze},
    {"cluster", "recover", "", 0, 0,
     "Continue from one stopped node after a permanent loss of quorum.",
     "Runs on the node's own machine, as root or as the user that runs quadhsmd.\n\n"
     "If the command is interrupted, run it again. Afterwards the cluster refuses the\n"
     "other nodes, and shows them as left out. They stop serving clients when they reach\n"
     "the recovered node, and can join again with empty data directories. Changes that\n"
     "only they had are lost. The earlier log stays in the data directory, as\n"
     "raft.before-recover-GENERATION, until something is zeroized or leaves the trash.\n\n"
     "The new generation comes from this machine's clock, so that it outranks each earlier\n"
     "recovery or restore. The command warns if the clock is behind the node's data.",
     "quadhsm cluster recover --show", recover_options, NULL, cluster_run_recover},
    {"cluster", "unlock-shares", "", 0, 0, "Let several people together unlock nodes.",
     "Makes N shares, any M of which unlock any node that belongs to the cluster now or later. "
     "The\n"
     "cluster has no copy of them. After all nodes were down, M people unlock one of them with\n"
     "`quadhsm node unlock --share FILE`.\n\n"
     "After an approval by officers or an interruption, run the command a second time with\n"
     "--again.",
     "quadhsm cluster unlock-shares --need 2 --of 3 --out shares", shares_options, cli_so_options,
     cluster_run_unlock_shares},
    {"cluster", "unlock-policy", "", 0, 0, "Show or change how restarted nodes get their key.",
     "With --members allow, running nodes give the cluster's key to restarted ones whose\n"
     "unlock.method is member. Nothing on the disk of such a node opens its keys.\n\n"
     "This needs the shares of `quadhsm cluster unlock-shares`, because otherwise nobody\n"
     "could unlock the nodes after all of them were down.",
     "quadhsm cluster unlock-policy --members allow", policy_options, cli_so_options,
     cluster_run_unlock_policy},
    {"cluster", "monitor", "on|off", 1, 1, "Switch the monitor role on or off.",
     "Clients that were enrolled with --monitor, and users of the role, see the health of the\n"
     "whole cluster and no keys. While the role is off, they see nothing. It is on by default.",
     "quadhsm cluster monitor off", NULL, cli_so_options, cluster_run_monitor},
    {"cluster", "check", "", 0, 0, "Check the cluster for Nagios, Icinga and the like.",
     "Prints one line with performance data, then a line with advice for each finding.\n"
     "W,C are the limits for WARNING and CRITICAL. A client that was enrolled with --monitor can "
     "run it.\n\n"
     "--full also applies to the size of the store. A cluster that never had a backup\n"
     "passes --backup-days, and a backup dated a day or more in the future is a WARNING.\n"
     "So are nodes that are not ready, clocks that differ and different builds.\n\n"
     "A lost majority or leader, lost changes and forged log entries are CRITICAL. So is a\n"
     "cluster that could not be unlocked after a power loss, that no officer can manage,\n"
     "or whose next backup could not be restored. So are disks that are almost full, if\n"
     "the cluster cannot lose all of these nodes, or refuses changes for lack of space. A\n"
     "check that exceeds --timeout ends with UNKNOWN.\n\n"
     "exit status: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN",
     "quadhsm cluster check --can-lose 1,0", check_options, cli_client_options, check_run},
    {"cluster", "exposure", "", 0, 0, "List the keys, PINs and credentials that a thief had.",
     "A reseal after a theft marks them, and the status warns until they are replaced or\n"
     "acknowledged. A security officer or an auditor gets the list for all partitions.\n\n"
     "Both options need a security officer, and print no list. The end of the grace period\n"
     "ends all session keys from before the reseal. After a theft it also ends the logins\n"
     "and the access keys from before it.",
     "quadhsm cluster exposure", exposure_options, cli_so_options, cluster_run_exposure},
    {"cluster", "stolen", "", 0, 0, "List, add or forgive the hosts that may not join.",
     "The cluster refuses tokens and joins for the name of a stolen node, and joins from its\n"
     "addresses under any name. Backups, restores and reseals keep the list. After a restore from\n"
     "a backup that is older than the theft, add the host again.\n\n"
     "The cluster knows the addresses of its present and removed nodes. Add any other name or IP\n"
     "address of the machine, because no name is resolved. If a sound member has the same host,\n"
     "only the stolen node's ports are banned. Adding a member does not remove it.\n\n"
     "Both options need a security officer, and --forgive needs the approval of a join.",
     "quadhsm cluster stolen --add gamma=192.0.2.3", stolen_options, cli_so_options,
     cluster_run_stolen},
    {"cluster", "removed", "", 0, 0, "List what officers have removed.",
     "`quadhsm deploy apply FILE` does not add these nodes, officers, partitions, clients and\n"
     "grants again. The list has the last 600 entries, the oldest first.",
     "quadhsm cluster removed", NULL, cli_client_options, cluster_run_removed},
    {"cluster", "limits", "", 0, 0, "Show the limits of the cluster, or change them.",
     "Only a change needs the security officer's login. A lower limit of the audit trail drops its "
     "oldest events. The other limits cannot be lowered below their use.\n"
     "Partitions and objects are counted as far as this client may see them.\n\n"
     "A new cluster allows a store of 1536 MiB. Beyond its limit, objects are neither made\n"
     "nor changed, but deleting and all administration work at any size. The older events\n"
     "that are kept are security officer events and partition officer events. A lower\n"
     "limit of the audit trail is refused if no export has the events that it would drop.",
     "quadhsm cluster limits --partitions 20", limits_options, cli_so_options, cluster_run_limits},
    {.run = NULL},
};
