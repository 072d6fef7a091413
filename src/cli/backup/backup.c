/* `quadhsm backup`: the recovery secret, its state, and the table of the group. */
#include <sodium.h>
#include <string.h>

#include "base/duration.h"
#include "cli/backup/ask.h"
#include "cli/backup/commands.h"
#include "cli/backup/custody.h"
#include "cli/object/trash.h"
#include "cli/reach/cluster_state.h"
#include "cli/shares/share_input.h"
#include "cli/shares/share_sheets.h"
#include "crypto/recovery/recovery.h"

/* ---- the recovery secret ---- */

/* Return true if an earlier call has stored the key. Sending it again would need a new approval. */
static bool has_key(struct cli *cli, const uint8_t id[RECOVERY_ID_SIZE])
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;

    return trash_ask_settings(cli, &response) == QH_OK &&
           response->kept->backup_key_id.len == RECOVERY_ID_SIZE &&
           sodium_memcmp(response->kept->backup_key_id.data, id, RECOVERY_ID_SIZE) == 0;
}

static int send_key(struct cli *cli, uint8_t public[RECOVERY_PUBLIC_SIZE],
                    const uint8_t id[RECOVERY_ID_SIZE])
{
    Quadhsm__BackupSettings settings = {.key = {RECOVERY_PUBLIC_SIZE, public},
                                        .replace = options_flag(&cli->options, "replace")};
    enum qh_err err;

    if (options_flag(&cli->options, "again") && has_key(cli, id)) {
        return EXIT_DONE;
    }
    err = cli_try_newer(cli, CLI_OP(backup_settings, &settings), CLI_ANY_RESULT, NULL);
    return err == QH_OK ? EXIT_DONE
                        : share_sheets_fail(cli, err, "registering the recovery secret");
}

static void say_key(struct cli *cli, const uint8_t id[RECOVERY_ID_SIZE], unsigned needed,
                    unsigned count)
{
    const char *path = options_text(&cli->options, "out");
    char key_id[RECOVERY_ID_ROOM];
    json_t *result;

    recovery_id_text(id, key_id);
    result = json_pack("{s:s, s:o}", "recovery_key", key_id, count > 0 ? "folder" : "file",
                       cli_json_text(path));
    if (count > 0) {
        (void)output_result(
            &cli->output, result,
            "%s has %u shares of recovery secret %s. Any %u of them open new backups, and "
            "nothing else does",
            path, count, key_id, needed);
        output_say(&cli->output, "next: give each share to a different person, delete the files, "
                                 "and make a backup with `quadhsm backup create FILE`");
        return;
    }
    (void)output_result(&cli->output, result,
                        "%s has recovery secret %s. Only this secret opens new backups", path,
                        key_id);
    output_say(&cli->output,
               "next: print it or copy it to a safe place away from the nodes, delete the "
               "file, and make a backup with `quadhsm backup create FILE`");
}

/* Make a secret that is bound to the cluster, or with --again read the secret of the earlier call.
 * A cluster that cannot tell its audit key still gets a secret, because it needs backups most. */
static int get_secret(struct cli *cli, struct secret **ret_secret)
{
    uint8_t audit_key[AUDIT_PUBLIC_SIZE];
    bool known = backup_ask_audit_key(cli, audit_key) == QH_OK;
    int status = EXIT_DONE;

    if (options_flag(&cli->options, "again")) {
        status = share_sheets_read(cli, SHAMIR_RECOVERY, ret_secret);
        if (status == EXIT_DONE && known &&
            recovery_binding(*ret_secret, audit_key) == RECOVERY_BOUND_TO_OTHER) {
            return share_sheets_fail_foreign(cli);
        }
    } else {
        enum qh_err err =
            known ? recovery_new_bound(audit_key, ret_secret) : recovery_new(ret_secret);

        if (err != QH_OK) {
            status = output_fail(&cli->output, err, NULL, "making the recovery secret");
        }
    }
    if (status == EXIT_DONE &&
        (!known || recovery_binding(*ret_secret, audit_key) != RECOVERY_BOUND_TO_THIS)) {
        (void)fprintf(cli->output.err,
                      "quadhsm: warning: this secret may not prove that a backup is of this "
                      "cluster: keep the key of `quadhsm audit key` with it, for --public-key\n");
    }
    return status;
}

/* Write the secret before sending its public key, because nobody could open backups for a key whose
 * secret is lost. */
static int run_key(struct cli *cli)
{
    SECRET_SCOPED struct secret *secret = NULL;
    uint8_t public[RECOVERY_PUBLIC_SIZE], id[RECOVERY_ID_SIZE];
    unsigned needed, count;
    int status = share_sheets_numbers(cli, &needed, &count);

    if (status == EXIT_DONE) {
        status = share_sheets_check(cli);
    }
    if (status == EXIT_DONE) {
        status = share_input_override(cli, "recovery");
    }
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status == EXIT_DONE) {
        status = get_secret(cli, &secret);
    }
    if (status == EXIT_DONE && !options_flag(&cli->options, "again")) {
        status = share_sheets_write(cli, SHAMIR_RECOVERY, secret, needed, count);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    recovery_public(secret, public);
    recovery_id(public, id);
    status = send_key(cli, public, id);
    if (status == EXIT_DONE) {
        say_key(cli, id, needed, count);
    }
    return status;
}

/* ---- settings ---- */

/* A node that does not know its setup may be too old to record backups. */
static const char *explain_no_backup(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__ClusterStatus status = {.with_setup = true};

    return cli_try(cli, CLI_OP(cluster_status, &status), CLI_RESULT(CLUSTER), &response) == QH_OK &&
                   response->cluster->setup == NULL
               ? "unknown: the node runs an older version"
               : "none is recorded";
}

/* @copy is NULL if the node has not told. */
static void say_copy(const struct output *output, const Quadhsm__CopyState *copy)
{
    char made[OUTPUT_TIME_ROOM];

    if (copy == NULL) {
        output_say(output, "checked copy     unknown: the node does not say");
    } else if (copy->unix_s != 0) {
        output_say(output, "checked copy     %s%s%s", output_time(copy->unix_s, TIME_MINUTE, made),
                   copy->file[0] != '\0' ? ", " : "", copy->file);
    } else {
        output_say(output, "checked copy     none%s: see `quadhsm backup copy --help`",
                   copy->superseded ? " that this secret opens" : "");
    }
}

static int run_show(struct cli *cli)
{
    char period[DURATION_WORDS_ROOM], key_id[RECOVERY_ID_ROOM] = "";
    char made[OUTPUT_TIME_ROOM];
    uint64_t made_unix_s = 0;
    const Quadhsm__CopyState *copy = NULL;
    ANSWER_SCOPED Quadhsm__Response *state = NULL;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err;
    int status = cli_open(cli);

    if (status != EXIT_DONE) {
        return status;
    }
    err = trash_ask_settings(cli, &response);
    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "asking for the settings");
    }
    if (response->kept->backup_key_id.len == RECOVERY_ID_SIZE) {
        recovery_id_text(response->kept->backup_key_id.data, key_id);
    }
    (void)duration_words(response->kept->keep_s, period);
    if (cluster_state_ask(cli->handle, &state) == QH_OK) {
        made_unix_s = state->cluster->backup_unix_s;
        copy = state->cluster->copy;
    }
    (void)output_result(
        &cli->output,
        json_pack("{s:s?, s:I, s:o, s:o, s:o}", "recovery_key", key_id[0] != '\0' ? key_id : NULL,
                  "keep_s", (json_int_t)response->kept->keep_s, "last_backup_unix_s",
                  cli_json_nonzero(made_unix_s), "last_copy_unix_s",
                  cli_json_nonzero(copy != NULL ? copy->unix_s : 0), "last_copy_file",
                  cli_json_maybe_text(copy != NULL ? copy->file : NULL)),
        "recovery secret  %s",
        key_id[0] != '\0' ? key_id : "none: `quadhsm backup secret --out FILE` makes one");
    output_say(&cli->output, "last backup      %s",
               made_unix_s != 0 ? output_time(made_unix_s, TIME_MINUTE, made)
                                : explain_no_backup(cli));
    say_copy(&cli->output, copy);
    output_say(&cli->output, "deleted things   %s%s",
               response->kept->keep_s > 0 ? "can be restored for " : "cannot be restored",
               response->kept->keep_s > 0 ? period : "");
    return EXIT_DONE;
}

/* ---- the table ---- */

static const struct option_spec key_options[] = {
    OPT_REQUIRED(
        "out", "FILE",
        "a new file for the secret, with mode 0600; with --need, a new folder for its shares"),
    SHARE_SHEETS_OPTIONS(false),
    SHARE_SHEETS_AGAIN,
    OPT_FLAG("replace", "replace the existing secret; old backups still need the old one"),
    SHARE_INPUT_OVERRIDE("recovery"),
    OPT_END,
};

const struct command backup_commands[] = {
    {"backup", "create", "FILE|DIR|-", 1, 1, "Back up the whole cluster while it runs.",
     "Writes one new file, which only the recovery secret of `quadhsm backup secret` opens.\n"
     "Needs no secret, so that a timer can run it: as an administrator's client, or on a\n"
     "node with --control. With -, the backup goes to standard output.\n\n"
     "The file has mode 0600. In a folder its name is CLUSTER-TIME.qhbackup. With --keep\n"
     "the new backup always stays, and files with a later date go first. Backups of\n"
     "another cluster, or from before a restore or recovery, also stay, as do those with a\n"
     "higher revision. Without a majority, or while a partition is closed, all stay. The\n"
     "cluster records the time only of a safely written backup that a majority confirmed.\n\n"
     "--keep refuses a folder whose path leads through another user's folder or link in a\n"
     "place that all may write, such as /tmp.\n\n"
     "For -, a FIFO or a name such as /dev/stdout, the backup is collected in memory and\n"
     "then written. If it goes to standard output, all messages go to standard error. A\n"
     "terminal is refused, and a reader that ends early is a failure.",
     "quadhsm backup create /var/backups/quadhsm --keep 14", backup_make_options,
     cli_client_options, backup_make_run},
    {"backup", "copy", "DIR|REMOTE:PATH", 1, 1, "Take a new backup elsewhere, and check it there.",
     "Writes a backup and an audit export to a folder or a remote of rclone, reads both back,\n"
     "checks their signatures, and records the copy or its failure in the cluster. Then it\n"
     "deletes its own older copies, if the destination permits that.\n\n"
     "With --control it needs no login, exports the trail with this node's uses of keys, and\n"
     "refuses a folder on the node's own disk. An administrator's client exports the trail\n"
     "only with --user or --password-file, and then with the uses at all nodes that answer.\n\n"
     "Only days and months with a checked copy count. Copies of other nodes and clusters, from\n"
     "before a restore or recovery, or with a later date, always stay.",
     "quadhsm backup copy vault:quadhsm --rclone-config rclone.conf", backup_copy_options,
     cli_so_options, backup_copy_run},
    {"backup", "record", "FILE", 1, 1, "Check a copy that you made yourself, and record it.",
     "Reads the copy as `quadhsm backup verify` does, without the recovery secret. It then\n"
     "counts for `quadhsm doctor` and the alerts, with the age of its backup.\n\n"
     "The cluster refuses a backup that it has not signed, one from before a restore or\n"
     "recovery, and one that needs a replaced recovery secret. With --control, the command\n"
     "also refuses a file on the node's own disk.",
     "quadhsm backup record /mnt/vault/monday.qhbackup", backup_record_options, cli_client_options,
     backup_record_run},
    {"backup", "restore", "FILE", 1, 1, "Start a lost cluster again on a new machine.",
     "Runs on the machine of a node with an empty data directory, as root or as the node's user,\n"
     "and makes that node the only one. Start it afterwards and join the others.\n\n"
     "The node begins a new generation of the cluster. The command names what is left out.\n"
     "FILE and the check of its origin are as in `quadhsm backup verify`.",
     "quadhsm backup restore monday.qhbackup --recovery recovery.txt",
     backup_restore_cluster_options, NULL, backup_restore_cluster},
    {"backup", "secret", "", 0, 0, "Make the recovery secret that opens backups.",
     "Writes the secret once, as four lines that you can print and type in again. The cluster\n"
     "keeps the matching public key and seals its backups with it, so no node can open them.\n"
     "With --need M --of N, writes N shares instead, any M of which replace the secret.\n\n"
     "The secret is bound to the cluster's audit key, and so proves the origin of a\n"
     "backup. After an approval by officers or an interruption, run the command a second\n"
     "time with --again.",
     "quadhsm backup secret --out recovery.txt", key_options, cli_so_options, run_key},
    {"backup", "handed-out", "ID...", 1, 2, "Confirm that the keepers have new secrets.",
     "`quadhsm deploy` marks a recovery secret and unlock shares that it makes as not handed out,\n"
     "and the status warns until they are confirmed. Take each ID from the first line of a\n"
     "keeper's sheet. If a secret is lost, replace it instead, which also ends the warning.",
     "quadhsm backup handed-out 7YQ2-M0FJ", NULL, cli_so_options, custody_run_handed_out},
    {"backup", "show", "", 0, 0,
     "Show the recovery secret's name, the last backup and the time to undelete.", NULL,
     "quadhsm backup show", NULL, cli_client_options, run_show},
    {"backup", "verify", "FILE", 1, 1, "Check a backup and show its contents.",
     "With the recovery secret, restores the cluster in memory, as `backup restore` would.\n"
     "Without it, detects damage, and with --public-key checks the signature. Says whether the\n"
     "origin is proved. FILE can be a pipe, - for standard input, a folder or rclone's\n"
     "REMOTE:PATH.\n\n"
     "In a folder or at a remote, each command that reads a backup chooses the whole one with\n"
     "the highest generation and revision, and warns of the files that it passes over.\n\n"
     "The command names what a restore leaves out, and refuses a backup of another\n"
     "cluster. A secret that an older command made proves no origin. With a pipe, here and\n"
     "in the commands that restore, the secret comes from a file or from the terminal.",
     "quadhsm backup verify monday.qhbackup --recovery recovery.txt", backup_verify_options, NULL,
     backup_verify_run},
    {"backup", "drill", "FILE", 1, 1, "Practise a restore, and print a report for an auditor.",
     "Restores the backup into a throw-away node without any socket, checks that each key opens\n"
     "and each pair matches, and removes the node. Needs quadhsmd and the recovery secret, but\n"
     "no cluster, PIN or root. The exit status is 1 if a check fails.\n\n"
     "FILE is as in `quadhsm backup verify`. The node's files are in TMPDIR or /var/tmp, sealed\n"
     "with a key that is only in memory.",
     "quadhsm backup drill /var/backups/quadhsm --recovery recovery.txt", backup_drill_options,
     NULL, backup_drill_run},
    {"backup", "contents", "FILE", 1, 1, "List the keys and versions in a backup.",
     "Needs the recovery secret, and no cluster. Each version has a row, with its state at the\n"
     "time of the backup. With --json there is an element for each object. Destroyed keys are\n"
     "left out. Only `quadhsm backup verify FILE` proves who made the file.",
     "quadhsm backup contents monday.qhbackup --recovery recovery.txt", backup_contents_options,
     NULL, backup_contents_run},
    {"backup", "reseal", "FILE", 1, 1, "Turn a backup into one with a new master key.",
     "Writes a new folder with the backup, its recovery secret, ca.crt and audit.pub, and with\n"
     "new unlock shares and a new shared password if the cluster had them. Keys, PINs and\n"
     "clients stay. Reads everything back, and touches no node. A cluster that is restored from\n"
     "the result begins frozen. FILE is as in `quadhsm backup verify`.\n\n"
     "--stolen marks all keys, PINs and credentials as exposed. Without it, --grace is 7d. The\n"
     "grace counts from this command. The new recovery secret is split like the old one.\n"
     "--stolen-host bans a host as `quadhsm cluster stolen --add` does, and needs nodes that\n"
     "read format version 16. Without it, the result bans only the hosts that FILE bans.\n"
     "If FILE's format is held at a lower version than the result needs, add --finalize.\n\n"
     "With --like, an older backup gets the secrets of a present one, so that `quadhsm backup\n"
     "restore-key` and `restore-partition` take it. The folder then has only the backup.",
     "quadhsm backup reseal last.qhbackup --recovery recovery.txt --out new", backup_reseal_options,
     NULL, backup_reseal_run},
    {"backup", "restore-partition", "FILE PARTITION", 2, 2,
     "Restore a partition from a backup of this cluster.",
     "Restores a deleted partition with its PINs, users, rules and keys. If the partition still\n"
     "exists, restores only its missing keys. Overwrites nothing, and names what it leaves out.\n\n"
     "The rule --so-reset deny needs the cluster's present recovery secret. Give it with\n"
     "--present-recovery if the backup has an older one. If FILE is a folder or REMOTE:PATH,\n"
     "the command takes the newest backup that has the partition.",
     "quadhsm backup restore-partition monday.qhbackup payments --recovery recovery.txt",
     backup_part_partition_options, cli_so_options, backup_part_partition},
    {"backup", "restore-key", "FILE KEY", 2, 2, "Restore a key from a backup of this cluster.",
     "Brings back both halves and the certificates of a key that its partition no longer has.\n"
     "A name means all its versions, and NAME:vN all parts of one. The command says which keys\n"
     "are usable again, and which have got another name because their place is taken.\n"
     "If FILE is a folder or REMOTE:PATH, it takes the newest backup that has the key.",
     "quadhsm backup restore-key monday.qhbackup signing --partition payments --recovery "
     "recovery.txt",
     backup_part_key_options, cli_so_options, backup_part_key},
    {.run = NULL},
};
