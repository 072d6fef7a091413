/* Finds out how far a reseal has come, asks, and does the rest. See command.h. */
#include "cli/resealing/command.h"

#include <errno.h>
#include <string.h>
#include <sys/file.h>

#include "base/clock.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/staged.h"
#include "cli/deploy/endpoints.h"
#include "cli/deploy/removed.h"
#include "cli/deploy/rolling.h"
#include "cli/deploy/steps.h"
#include "cli/deploy/stolen.h"
#include "cli/resealing/checks.h"
#include "cli/resealing/hosts.h"
#include "cli/resealing/new_cluster.h"
#include "cli/resealing/old_cluster.h"
#include "cli/shares/share_input.h"

#define REPEAT_S 86400u /* For this long after its end, the same reseal is a mere repetition. */

static const resealing_planner preparation[] = {resealing_plan_majority, resealing_plan_members,
                                                resealing_plan_backup};
#define PREPARATIONS (sizeof preparation / sizeof preparation[0])

/* ---- the command line ---- */

static int read_theft(struct resealing *resealing)
{
    struct deploy *deploy = resealing->deploy;
    const char *name;
    int status = EXIT_DONE;

    resealing->theft = options_flag(&deploy->cli->options, "exposed");
    for (unsigned i = 0;
         status == EXIT_DONE && (name = options_many(&deploy->cli->options, "stolen", i)) != NULL;
         i++) {
        resealing->theft = true;
        status = deploy_stolen_add(deploy->cli, deploy->config, name, deploy->stolen);
    }
    /* The client may know only stolen nodes. */
    return status == EXIT_DONE && resealing->theft ? deploy_endpoints_update(deploy, deploy->client)
                                                   : status;
}

/* Does the reseal of the journal have the theft, revocations and backup of the command line? */
static bool covers_options(const struct resealing *resealing)
{
    const struct deploy *deploy = resealing->deploy;
    const struct resealing_journal *journal = &resealing->journal;
    const char *name;

    for (unsigned i = 0; (name = options_many(&deploy->cli->options, "revoke", i)) != NULL; i++) {
        if (!deploy_json_has(journal->revoked, name)) {
            return false;
        }
    }
    if (cli_given(deploy->cli, "backup") && journal->earlier == 0) {
        return false;
    }
    return !resealing->theft ||
           (journal->theft != 0 && journal->stolen_count == json_array_size(deploy->stolen));
}

static int read_secret(struct resealing *resealing, char ret_name[RECOVERY_ID_ROOM])
{
    uint8_t key[RECOVERY_PUBLIC_SIZE], id[RECOVERY_ID_SIZE];
    int status = resealing->secret != NULL
                     ? EXIT_DONE
                     : share_input_recovery_of(resealing->deploy->cli, "recovery",
                                               &resealing->secret, &resealing->split);

    if (status == EXIT_DONE) {
        recovery_public(resealing->secret, key);
        recovery_id(key, id);
        recovery_id_text(id, ret_name);
    }
    return status;
}

/* ---- before the first wipe ---- */

/* Nothing that an officer has removed comes back, although the file may still have its row. */
static int find_removed(struct resealing *resealing)
{
    struct deploy *deploy = resealing->deploy;
    struct deploy_cluster cluster = {.status = resealing->status};
    int status = EXIT_DONE;

    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->host_count; i++) {
        const char *name = deploy->config->hosts[i].name;

        if (cluster.removed == NULL && resealing_node(resealing, name) == NULL) {
            status = deploy_removed_ask(deploy, &cluster);
        }
        if (deploy_removed(&cluster, THING_NODE, name, NULL)) {
            (void)json_array_append_new(resealing->journal.removed, json_string(name));
        }
    }
    json_decref(cluster.removed);
    return status;
}

static int find_old_cluster(struct resealing *resealing)
{
    const struct deploy *deploy = resealing->deploy;
    struct resealing_journal *journal = &resealing->journal;
    int status;

    json_decref(resealing->status);
    status = deploy_ask_cluster(deploy, resealing->seen, &resealing->status);
    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->host_count; i++) {
        const struct deploy_seen *seen = &resealing->seen[i];

        if (deploy_seen_serves(seen) && !seen->superseded &&
            seen->generation == (uint64_t)cli_json_field(resealing->status, "generation")) {
            journal->origin = seen->origin;
            journal->generation = seen->generation;
            journal->reseals = seen->reseals;
            return EXIT_DONE;
        }
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return deploy_fail(deploy, EXIT_FAILED,
                       "start and unlock the nodes, and see `quadhsm deploy status`. If all are "
                       "lost, run `quadhsm backup reseal`, and then `quadhsm deploy restore`",
                       "ssh reaches no node that serves");
}

static int survey(struct resealing *resealing)
{
    struct resealing_journal *journal = &resealing->journal;
    char path[PATH_MAX];
    int status = resealing_await_election(resealing);

    if (status == EXIT_DONE) {
        status = find_old_cluster(resealing);
    }
    if (status == EXIT_DONE && journal->stage == RESEALING_NONE) {
        do {
            journal->number++;
        } while (file_exists(resealing_path(resealing, RESEALING_NEW, path)) ||
                 file_exists(resealing_path(resealing, RESEALING_TRAIL, path)));
        status = deploy_has_quorum(resealing->status) ? find_removed(resealing) : EXIT_DONE;
    }
    return status == EXIT_DONE ? resealing_look(resealing) : status;
}

/* The steps are only shown, because each part is planned again when its turn comes. */
static int plan_all(struct resealing *resealing, bool prepares)
{
    const struct deploy *deploy = resealing->deploy;
    const struct resealing_hosts seen = resealing->hosts;
    struct deploy_plan *plan = &resealing->plan;

    deploy_plan_begin(deploy->config, deploy->packages.version, plan);
    if (prepares) {
        resealing_check_hosts(resealing);
    }
    for (size_t i = 0; prepares && i < PREPARATIONS; i++) {
        preparation[i](resealing);
    }
    if (seen.resealed == 0 && plan->conflict_count == 0) {
        resealing_plan_restore(resealing);
    }
    resealing_plan_joins(resealing);
    resealing_plan_end(resealing);
    resealing->hosts = seen;
    return plan->conflict_count == 0
               ? EXIT_DONE
               : deploy_survey_refuse(deploy, plan, "the cluster cannot be resealed yet");
}

static int confirm(const struct resealing *resealing)
{
    const struct deploy *deploy = resealing->deploy;
    const struct output *output = &deploy->cli->output;
    const char *cluster = deploy->config->cluster;
    char folder[PATH_MAX];

    output_say(output, "cluster %s: replace the master key, with the files in %s", cluster,
               resealing_path(resealing, "", folder));
    deploy_plan_print(&resealing->plan, output);
    output_say(output, "what pauses: all changes to keys, users and clients, until the nodes have "
                       "joined. Under approvals, the officers sign for each node meanwhile. For "
                       "that time, one node serves all applications");
    if (cli_given(deploy->cli, "backup")) {
        output_say(output, "what is lost: all changes since the backup of --backup. Newer keys "
                           "stay in " RESEALING_BACKUP
                           ", and destroyed keys, revoked clients and replaced PINs are back");
    }
    output_say(output,
               "the way back: `quadhsm deploy reseal --abort`, until the first node is wiped");
    return cli_confirm_word(deploy->cli, cluster,
                            "reseal the cluster %s, and wipe all its nodes one by one", cluster);
}

static void note_checked(const struct resealing *resealing)
{
    for (unsigned i = 0; i < resealing->deploy->config->host_count; i++) {
        const char *name = resealing->deploy->config->hosts[i].name;

        if (resealing->seen[i].reached && !deploy_json_has(resealing->journal.checked, name)) {
            (void)json_array_append_new(resealing->journal.checked, json_string(name));
        }
    }
}

static int prepare(struct resealing *resealing)
{
    struct deploy *deploy = resealing->deploy;
    struct resealing_journal *journal = &resealing->journal;
    int status;

    journal->theft |= resealing->theft;
    journal->earlier = cli_given(deploy->cli, "backup");
    journal->stolen_count = json_array_size(deploy->stolen);
    status = reseal_job_read_options(deploy->cli, journal->theft != 0, &resealing->job);
    if (status == EXIT_DONE) {
        status = survey(resealing);
    }
    if (status == EXIT_DONE) {
        status = plan_all(resealing, true);
    }
    if (status == EXIT_DONE) {
        status = read_secret(resealing, journal->secret);
    }
    if (status == EXIT_DONE) {
        status = resealing_rehearse(resealing);
    }
    if (status == EXIT_DONE) {
        status = confirm(resealing);
    }
    if (status == EXIT_DONE) {
        status = deploy_stolen_save(deploy->cli, deploy->config, deploy->stolen);
    }
    if (status == EXIT_DONE) {
        note_checked(resealing);
        status = resealing_journal_save(deploy, journal, RESEALING_PREPARING);
    }
    for (size_t i = 0; status == EXIT_DONE && i < PREPARATIONS; i++) {
        status = resealing_run(resealing, preparation[i]);
    }
    return status;
}

/* ---- after it ---- */

/* The owner may have gone back to the old backup with `deploy restore`. */
static bool has_old_key_again(const struct resealing *resealing)
{
    for (unsigned i = 0; i < resealing->deploy->config->host_count; i++) {
        if ((resealing->hosts.resealed & resealing->hosts.serving & DEPLOY_HOST(i)) != 0) {
            return resealing->seen[i].reseals == resealing->journal.reseals;
        }
    }
    return false;
}

/* Has a node of the new cluster shown itself, to ssh or to the client? */
static bool is_restored(const struct resealing *resealing)
{
    return resealing->hosts.resealed != 0 ||
           resealing_is_new(resealing, (uint64_t)cli_json_field(resealing->status, "generation"));
}

static int resume(struct resealing *resealing)
{
    const struct deploy *deploy = resealing->deploy;
    const struct output *output = &deploy->cli->output;
    char folder[PATH_MAX];
    int status;

    if (resealing->hosts.resealed == 0 &&
        (is_restored(resealing) || resealing->journal.stage == RESEALING_THAWED)) {
        return deploy_fail(deploy, EXIT_UNREACHABLE,
                           "mend that. If all such nodes are lost, run `quadhsm deploy restore` "
                           "with the newest backup",
                           "ssh reaches no node of the resealed cluster");
    }
    status = plan_all(resealing, false);
    if (status != EXIT_DONE) {
        return status;
    }
    output_say(output,
               "cluster %s: an earlier run has written %s, whose grace and revocations stay",
               deploy->config->cluster, resealing_path(resealing, RESEALING_NEW, folder));
    deploy_plan_print(&resealing->plan, output);
    if (resealing->hosts.resealed == 0 && resealing->journal.stage == RESEALING_RESTORED) {
        output_say(output, "warning: the restored node is gone, so the backup is restored again. "
                           "If somebody has lifted the freeze there, the changes since are lost. "
                           "Applications find the new node only if their `endpoints` name it");
    }
    status = cli_confirm(deploy->cli, "go on with the reseal");
    return status == EXIT_DONE ? deploy_stolen_save(deploy->cli, deploy->config, deploy->stolen)
                               : status;
}

static void say_next(const struct resealing *resealing)
{
    const struct deploy *deploy = resealing->deploy;
    const struct output *output = &deploy->cli->output;
    char folder[PATH_MAX];

    (void)resealing_path(resealing, RESEALING_NEW, folder);
    output_say(
        output,
        "next: hand out the new secrets in %s, and delete them here. The cluster has no copy. A "
        "shared password of the security officer is now that of " RESEAL_FOLDER_PASSWORD,
        folder);
    output_say(output,
               "next: give each other client and monitor %s/" RESEAL_FOLDER_AUTHORITY
               " in place of its own, and restart its programs",
               folder);
    output_say(output,
               "next: give the auditors " RESEAL_FOLDER_AUDIT_KEY
               ". Keep the old recovery secret %s for older backups, and the old audit key %s for "
               "older exports",
               resealing->journal.secret, resealing->journal.audit_key);
    if (resealing->journal.theft != 0) {
        output_say(output, "next: replace what `quadhsm cluster exposure` lists%s",
                   deploy->config->backups.rclone_config != NULL
                       ? ", and the credentials in rclone_config, which each node had"
                       : "");
    }
}

/* The last plan is that of `deploy replace`. It gives the first node its unlock method, and new
 * hosts their backup jobs. */
static int finish(struct resealing *resealing)
{
    struct deploy *deploy = resealing->deploy;
    char folder[PATH_MAX];
    int status;

    (void)json_object_set_new(deploy->result, "folder",
                              cli_json_text(resealing_path(resealing, RESEALING_NEW, folder)));
    resealing->runner.goal.nodes = resealing->hosts.wanted;
    status = deploy_runner_finish(&resealing->runner);
    say_next(resealing);
    if (status != EXIT_DONE) {
        return status;
    }
    if (resealing->lost_gateways != 0) {
        return deploy_fail(
            deploy, EXIT_UNREACHABLE,
            "run the same command again when they are back, or out of the file",
            "the cluster is resealed, but gateways that ssh does not reach keep the old authority");
    }
    resealing->journal.ended_unix_s = clock_unix_ms() / 1000;
    status = resealing_journal_save(deploy, &resealing->journal, RESEALING_ENDED);
    if (status == EXIT_DONE && !covers_options(resealing)) {
        return deploy_fail(deploy, EXIT_FAILED, "run this again with the new recovery secret",
                           "the reseal has ended, but it had begun without some of these options");
    }
    return status;
}

static int go_on(struct resealing *resealing)
{
    uint64_t stage = resealing->journal.stage;
    bool restored = stage >= RESEALING_RESTORED || is_restored(resealing);
    bool has_backup = stage == RESEALING_COMMITTED && resealing_find_ahead(resealing) == NULL;
    int status = restored || has_backup ? resume(resealing) : prepare(resealing);

    if (status == EXIT_DONE && resealing->hosts.resealed == 0) {
        status = resealing_run(resealing, resealing_plan_restore);
    }
    if (status == EXIT_DONE) {
        status = resealing_follow(resealing);
    }
    if (status == EXIT_DONE) {
        status = resealing_run(resealing, resealing_plan_joins);
    }
    if (status == EXIT_DONE) {
        status = resealing_find_gateways(resealing);
    }
    if (status == EXIT_DONE) {
        status = resealing_run(resealing, resealing_plan_end);
    }
    if (status == EXIT_DONE) {
        status = finish(resealing);
    }
    if (status == EXIT_DONE && restored) {
        output_say(&resealing->deploy->cli->output,
                   "note: this run has only continued the last reseal. For another master key, "
                   "give the present secret with --recovery");
    }
    return status;
}

/* ---- going back ---- */

static int go_back(struct resealing *resealing)
{
    struct deploy *deploy = resealing->deploy;
    uint64_t stage = resealing->journal.stage;
    int status;

    if (stage == RESEALING_NONE) {
        return output_result(&deploy->cli->output, json_pack("{s:i}", "changed", 0),
                             "no reseal has begun from this folder, so nothing was changed");
    }
    if (stage >= RESEALING_RESTORED || is_restored(resealing)) {
        return deploy_fail(deploy, EXIT_FAILED,
                           stage == RESEALING_ENDED
                               ? "the reseal has ended"
                               : "finish the reseal with the same command, without --abort",
                           "there is no way back, because the resealed backup was restored");
    }
    if (stage == RESEALING_COMMITTED && resealing->hosts.reached != resealing->hosts.wanted) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "finish the reseal, or take lost hosts out of the file",
                           "a host that ssh does not reach may have restored the resealed backup");
    }
    status = json_is_false(json_object_get(resealing->status, "frozen")) &&
                     !deploy_has_quorum(resealing->status)
                 ? EXIT_DONE
                 : resealing_thaw(deploy);
    if (status == EXIT_DONE) {
        status = resealing_journal_save(deploy, &resealing->journal, RESEALING_NONE);
    }
    if (status == EXIT_DONE) {
        status = resealing_discard(resealing);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return output_result(&deploy->cli->output, json_pack("{s:i}", "changed", 1),
                         "the cluster keeps its master key, and is not frozen%s",
                         stage == RESEALING_COMMITTED
                             ? ". If a node was wiped, rebuild it with `quadhsm deploy replace`"
                             : "");
}

/* ---- the command ---- */

static void begin_anew(struct resealing *resealing)
{
    uint64_t number = resealing->journal.number;

    resealing_journal_close(&resealing->journal);
    resealing->journal = resealing_journal_empty();
    resealing->journal.number = number;
    resealing->hosts.resealed = 0;
}

static int say_ended(const struct resealing *resealing)
{
    char folder[PATH_MAX];

    say_next(resealing);
    return output_result(
        &resealing->deploy->cli->output,
        json_pack("{s:i, s:o}", "changed", 0, "folder",
                  cli_json_text(resealing_path(resealing, RESEALING_NEW, folder))),
        "nothing is left to do: the cluster is resealed. Another reseal needs the new recovery "
        "secret, and `quadhsm cluster exposure --end-grace` shortens the grace");
}

/* Once a new master key is in use, the command may stand for the last reseal or for another one. It
 * stands for the last one only with --continue, or with the recovery secret that it has replaced.
 */
static int choose_reseal(struct resealing *resealing)
{
    const struct resealing_journal *journal = &resealing->journal;
    bool ended = journal->stage == RESEALING_ENDED;
    bool same = options_flag(&resealing->deploy->cli->options, "continue");
    char secret[RECOVERY_ID_ROOM];

    if (!same) {
        int status = read_secret(resealing, secret);

        if (status != EXIT_DONE) {
            return status;
        }
        same = strcmp(secret, journal->secret) == 0 &&
               (!ended || clock_unix_ms() / 1000 - journal->ended_unix_s <= REPEAT_S);
    }
    if (same && !ended) {
        return go_on(resealing);
    }
    if (same && covers_options(resealing)) {
        return say_ended(resealing);
    }
    if (same) {
        return deploy_fail(resealing->deploy, EXIT_FAILED,
                           "reseal again with the new recovery secret. For a client, `quadhsm "
                           "client revoke` is enough",
                           "the last reseal has ended without some of these options");
    }
    if (!ended && (resealing->hosts.serving & ~resealing->hosts.resealed) != 0) {
        return deploy_fail(
            resealing->deploy, EXIT_FAILED, "first finish it with --continue",
            "this secret asks for another reseal, but the last one has not reached all nodes");
    }
    begin_anew(resealing);
    return go_on(resealing);
}

static int run(struct resealing *resealing)
{
    struct deploy *deploy = resealing->deploy;
    int status = deploy_need_client(deploy);

    if (status == EXIT_DONE) {
        status = resealing_journal_load(deploy, &resealing->journal);
    }
    if (status == EXIT_DONE) {
        status = read_theft(resealing);
    }
    if (status == EXIT_DONE) {
        status = deploy_runner_init(&resealing->runner);
    }
    if (status == EXIT_DONE) {
        status = resealing_ask(resealing);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (resealing->journal.stage == RESEALING_NONE || has_old_key_again(resealing)) {
        begin_anew(resealing);
    }
    if (options_flag(&deploy->cli->options, "abort")) {
        return go_back(resealing);
    }
    if (resealing->journal.stage == RESEALING_NONE &&
        options_flag(&deploy->cli->options, "continue")) {
        return output_misuse(&deploy->cli->output,
                             "no reseal has begun from this folder: leave --continue out");
    }
    return resealing->journal.stage >= RESEALING_RESTORED || is_restored(resealing)
               ? choose_reseal(resealing)
               : go_on(resealing);
}

/* A second run would replace the secrets that the first one is restoring. */
static int lock_folder(const struct deploy *deploy, int *ret_fd)
{
    const char *folder = deploy->config->output;
    enum qh_err err;

    (void)staged_make_folders(folder);
    err = folder_open(folder, NULL, ret_fd);
    if (err != QH_OK) {
        return output_fail(&deploy->cli->output, err, NULL, "opening %s", folder);
    }
    if (flock(*ret_fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        return deploy_fail(deploy, EXIT_FAILED, "let it end first",
                           "another reseal is running in %s", folder);
    }
    return EXIT_DONE;
}

static int reseal_cluster(struct deploy *deploy)
{
    SCOPED(resealing_close)
    struct resealing resealing = {
        .deploy = deploy, .runner = {.deploy = deploy, .goal.rebuilds = true, .shown = true}};
    FD_SCOPED int lock = -1;
    int status = lock_folder(deploy, &lock);

    if (status != EXIT_DONE) {
        return status;
    }
    deploy->command = &resealing;
    status = run(&resealing);
    deploy->command = NULL;
    return status;
}

int resealing_command(struct cli *cli)
{
    return deploy_session(cli, reseal_cluster);
}
