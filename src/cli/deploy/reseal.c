/* `quadhsm deploy reseal` replaces the master key. reseal_plan.c has the overview. */
#include "cli/deploy/deploy.h"

#include <errno.h>
#include <string.h>
#include <sys/file.h>

#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/staged.h"
#include "cli/backup/reseal_folder.h"
#include "cli/deploy/session.h"
#include "cli/term/password.h"

#define NEW_FILE(name) DEPLOY_RESEAL_NEW "/" RESEAL_FOLDER_##name

/* ---- what only this machine knows ---- */

static int read_secret(struct deploy *deploy)
{
    uint8_t key[RECOVERY_PUBLIC_SIZE], id[RECOVERY_ID_SIZE];
    int status =
        deploy->recovery != NULL
            ? EXIT_DONE
            : share_input_recovery_of(deploy->cli, "recovery", &deploy->recovery, &deploy->split);

    if (status == EXIT_DONE) {
        recovery_public(deploy->recovery, key);
        recovery_id(key, id);
        recovery_id_text(id, deploy->world.local.secret);
    }
    return status;
}

/* A reseal replaces the shared password. If the owner has taken its file away, or has changed it
 * since, the command asks as usual. */
static int take_password(struct deploy *deploy)
{
    struct login_person before = deploy->officer;
    bool had_officer = deploy->has_officer;
    char path[PATH_MAX], detail[PASSWORD_DETAIL_ROOM] = "";
    const struct password_ask ask = {.file = deploy_reseal_path(deploy, NEW_FILE(PASSWORD), path),
                                     .option = "password-file",
                                     .prompt = "new password of the security officer"};
    enum qh_err err;

    if (deploy_has_user(deploy) || (deploy->password == NULL && !file_exists(path))) {
        return EXIT_DONE;
    }
    deploy->officer.password = NULL;
    err = deploy->password != NULL
              ? secret_from(secret_view(deploy->password), secret_size(deploy->password),
                            &deploy->officer.password)
              : password_get(&ask, &deploy->officer.password, detail);
    deploy->has_officer = true;
    deploy_link_close(deploy, true);
    if (err != QH_OK ||
        (deploy_link_open(deploy, true) != EXIT_DONE && deploy->fault.err == QH_EPIN)) {
        login_person_close(&deploy->officer);
        deploy->officer = before;
        deploy->has_officer = had_officer;
    } else {
        login_person_close(&before);
    }
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&deploy->cli->output, err, detail, "reading %s", path);
}

/* A cluster before format 16 cannot say whether its secrets were handed out. The machine that has
 * made them answers for that. */
static int read_custody(struct deploy *deploy)
{
    struct deploy_world *world = &deploy->world;
    const struct facts_master_key *key = &world->cluster.facts.master_key;
    bool found = deploy_reseal_find(deploy, true);
    int status = deploy->follows ? EXIT_DONE : take_password(deploy);
    char path[PATH_MAX];

    deploy->follows = true;
    status = status == EXIT_DONE && key->recovery_pending ? deploy_controls_observe_kept(deploy)
                                                          : status;
    status = status == EXIT_DONE && key->shares_pending ? deploy_controls_observe_unlocking(deploy)
                                                        : status;
    world->local.recovery =
        deploy_secret_matches(deploy, deploy_reseal_recovery_path(deploy, path), SHAMIR_RECOVERY,
                              world->cluster.kept.backup_key_id)
            ? OUT_OURS
            : OUT_FREE;
    world->local.shares =
        deploy_secret_matches(deploy, deploy_reseal_path(deploy, NEW_FILE(UNLOCK_SHARES), path),
                              SHAMIR_UNLOCK, world->cluster.unlocking.shares_id)
            ? OUT_OURS
            : OUT_FREE;
    world->local.has_secrets = found &&
                               (!key->recovery_pending || world->local.recovery == OUT_OURS) &&
                               (!key->shares_pending || world->local.shares == OUT_OURS);
    return status;
}

static int read_local(struct deploy *deploy, enum deploy_need need)
{
    char path[PATH_MAX];

    if (need != NEED_FOLDER) {
        return need == NEED_SECRET ? read_secret(deploy) : read_custody(deploy);
    }
    deploy->world.local.has_resealed =
        (deploy->sealed || (!deploy->prepares && deploy->world.job.stage >= STAGE_COMMITTED)) &&
        deploy_reseal_find(deploy, false) &&
        file_exists(deploy_reseal_path(deploy, NEW_FILE(BACKUP), path));
    return EXIT_DONE;
}

/* ---- asking ---- */

static int read_options(struct deploy *deploy)
{
    struct deploy_job *job = &deploy->world.job;
    const char *grace = options_text(&deploy->cli->options, "grace");

    if (grace != NULL) {
        (void)snprintf(job->grace, sizeof job->grace, "%s", grace);
    } else if (job->grace[0] != '\0') {
        options_supply(&deploy->cli->options, "grace", job->grace);
    }
    return reseal_job_read_options(deploy->cli, job->theft != 0, &deploy->reseal);
}

static int confirm_beginning(struct deploy *deploy)
{
    const char *cluster = deploy->config->cluster;
    struct deploy_job *job = &deploy->world.job;
    char folder[PATH_MAX];
    int status = read_options(deploy);

    deploy->prepares = true;
    (void)deploy_reseal_find(deploy, true);
    status = status == EXIT_DONE ? read_secret(deploy) : status;
    (void)snprintf(job->secret, sizeof job->secret, "%s", deploy->world.local.secret);
    status = status == EXIT_DONE ? deploy_reseal_rehearse(deploy) : status;
    if (status != EXIT_DONE) {
        return status;
    }
    if (job->stage < STAGE_COMMITTED) {
        deploy_reseal_place(deploy, deploy->number, job->folder);
    }
    SAY(deploy, "cluster %s: replace the master key, with the files in %s", cluster,
        deploy_reseal_path(deploy, "", folder));
    deploy_plan_print(&deploy->plan, &deploy->cli->output);
    SAY(deploy, "what pauses: all changes to keys, users and clients, until the nodes have joined. "
                "Under approvals, the officers sign for each node meanwhile. For that time, one "
                "node serves all applications");
    if (deploy->goal.source != NULL) {
        SAY(deploy, "what is lost: all changes since the backup of --backup. Newer keys stay "
                    "in " DEPLOY_RESEAL_BACKUP
                    ", and destroyed keys, revoked clients and replaced PINs are back");
    }
    SAY(deploy, "who can finish if this machine is lost: %s",
        !deploy->reseal.wish.pending ? "nobody after the first restore, because the cluster has an "
                                       "older format: keep a copy of that folder"
        : reseal_made(deploy->reseal.reseal)->so_password != NULL
            ? "any named officer. The new shared password is only in that folder, unless you "
              "choose it with --new-password-file"
            : "any officer, with --continue");
    SAY(deploy,
        "the way back: `quadhsm deploy reseal FILE --abort`, until the first node is wiped");
    status = cli_confirm_word(deploy->cli, cluster,
                              "reseal the cluster %s, and wipe all its nodes one by one", cluster);
    status = status == EXIT_DONE ? deploy_recover_ask_shares(deploy) : status;
    return status == EXIT_DONE ? deploy_ask_officer(deploy, false) : status;
}

static int confirm(struct deploy *deploy)
{
    const struct deploy_plan *plan = &deploy->plan;

    if (deploy->goal.aborts || plan->repeats) {
        return EXIT_DONE;
    }
    if (deploy_plan_has(plan, STEP_RESEAL)) {
        return confirm_beginning(deploy);
    }
    SAY(deploy, "cluster %s: an earlier run has written %s, whose grace and revocations stay",
        deploy->config->cluster, deploy->world.job.folder);
    deploy_plan_print(plan, &deploy->cli->output);
    if (deploy_plan_has(plan, STEP_FIRST) && deploy->world.job.stage == STAGE_RESTORED) {
        SAY(deploy, "warning: the restored node is gone, so the backup is restored again. If "
                    "somebody has lifted the freeze there, the changes since are lost. "
                    "Applications find the new node only if their `endpoints` name it");
    } else if (!deploy_plan_has(plan, STEP_FIRST)) {
        SAY(deploy, "note: this run has only continued the last reseal. For another master key, "
                    "give the present secret with --recovery");
    }
    return cli_confirm(deploy->cli, "go on with the reseal");
}

/* ---- the end ---- */

static void say_next(const struct deploy *deploy, const char *folder, bool has_void)
{
    const struct deploy_job *job = &deploy->world.job;
    char path[PATH_MAX];

    SAY(deploy, "next: hand out %s in %s, and delete them here. The cluster has no copy%s",
        has_void ? "only the secrets that are not void" : "the new secrets", folder,
        file_exists(deploy_reseal_path(deploy, NEW_FILE(PASSWORD), path))
            ? ". A shared password of the security officer is now that of " RESEAL_FOLDER_PASSWORD
            : "");
    SAY(deploy,
        "next: give each other client and monitor %s as its ca.crt, and restart its programs",
        deploy->number != 0 ? deploy_reseal_path(deploy, DEPLOY_RESEAL_AUTHORITY, path)
                            : "the new authority");
    SAY(deploy,
        "next: give the auditors the key of `quadhsm audit key`. Keep the old recovery secret %s "
        "for older backups, and the old audit key %s for older exports",
        job->secret, job->audit_key);
    if (json_array_size(job->hosts) > 0 && deploy->world.cluster.answered &&
        !deploy_world_allows(&deploy->world, FEATURE_STOLEN_HOSTS)) {
        SAY(deploy, "next: the cluster's format cannot ban the stolen hosts yet. Upgrade all "
                    "nodes" FORMATS_IF_HELD ". `quadhsm deploy apply FILE` then bans them");
    }
    if (job->theft != 0) {
        SAY(deploy, "next: replace what `quadhsm cluster exposure` lists%s",
            deploy->config->backups.rclone_config != NULL
                ? ", and the credentials in rclone_config, which each node had"
                : "");
    }
}

static bool warn_if_void(struct deploy *deploy, const char *what, const char *path,
                         enum shamir_kind kind, ProtobufCBinaryData id)
{
    enum deploy_likeness likeness = deploy_secret_compare(deploy, path, kind, id);

    if (likeness != LIKENESS_SAME) {
        (void)json_array_append_new(
            json_object_get(deploy->result, likeness == LIKENESS_OTHER ? "void" : "unchecked"),
            cli_json_text(path));
    }
    if (likeness == LIKENESS_OTHER) {
        SAY(deploy, "warning: the cluster has %s, so %s is void: do not hand it out", what, path);
    } else if (likeness == LIKENESS_UNKNOWN) {
        SAY(deploy, "warning: %s could not be compared with the cluster, which may have %s: %s",
            path, what,
            id.len == 0 ? "run this again when a majority answers, before you hand it out"
                        : "too few sheets are left here");
    }
    return likeness == LIKENESS_OTHER;
}

/* A colleague may have replaced either secret in this machine's folder, also by hand. */
static bool warn_of_void_secrets(struct deploy *deploy)
{
    static const ProtobufCBinaryData unknown = {0, NULL};
    const struct deploy_cluster *cluster = &deploy->world.cluster;
    char recovery[PATH_MAX], shares[PATH_MAX];
    bool any = false, known;

    if (file_exists(deploy_reseal_recovery_path(deploy, recovery))) {
        known = cluster->quorum && deploy_controls_observe_kept(deploy) == EXIT_DONE;
        any |= warn_if_void(deploy, "another recovery secret", recovery, SHAMIR_RECOVERY,
                            known ? cluster->kept.backup_key_id : unknown);
    }
    if (file_exists(deploy_reseal_path(deploy, NEW_FILE(UNLOCK_SHARES), shares))) {
        known = cluster->quorum && (deploy->follows || take_password(deploy) == EXIT_DONE) &&
                deploy_controls_observe_unlocking(deploy) == EXIT_DONE;
        any |= warn_if_void(deploy, "other unlock shares", shares, SHAMIR_UNLOCK,
                            known ? cluster->unlocking.shares_id : unknown);
    }
    return any;
}

/* Finds the folder that has the reseal's secrets. Returns whether this machine has void ones. */
static bool find_secrets(struct deploy *deploy, char ret_folder[PATH_MAX])
{
    bool found = deploy_reseal_find(deploy, false);
    bool here = found && file_exists(deploy_reseal_path(deploy, DEPLOY_RESEAL_NEW, ret_folder));
    bool has_void = here && warn_of_void_secrets(deploy);

    if (has_void || !(here || (found && deploy->plan.repeats))) {
        (void)snprintf(ret_folder, PATH_MAX, "%s/" DEPLOY_RESEAL_NEW, deploy->world.job.folder);
    }
    return has_void;
}

static int finish(struct deploy *deploy)
{
    const struct output *output = &deploy->cli->output;
    char folder[PATH_MAX], recovery[PATH_MAX], shares[PATH_MAX];
    bool has_void;
    int status;

    if (deploy->goal.aborts) {
        output_json_only(output, json_pack("{s:i}", "changed", (int)deploy->changed));
        if (deploy->changed == 0) {
            SAY(deploy, "no reseal has begun on these hosts, so nothing was changed");
        }
        return EXIT_DONE;
    }
    has_void = find_secrets(deploy, folder);
    if (deploy->plan.repeats) {
        say_next(deploy, folder, has_void);
        return output_result(
            output,
            json_pack("{s:i, s:o, s:O, s:O}", "changed", 0, "folder", cli_json_text(folder), "void",
                      json_object_get(deploy->result, "void"), "unchecked",
                      json_object_get(deploy->result, "unchecked")),
            "nothing is left to do: the cluster is resealed. Another reseal needs the new recovery "
            "secret, and `quadhsm cluster exposure --end-grace` shortens the grace");
    }
    (void)json_object_set_new(deploy->result, "folder", cli_json_text(folder));
    status = deploy_secrets_hand_out(deploy, deploy_reseal_recovery_path(deploy, recovery),
                                     deploy_reseal_path(deploy, NEW_FILE(UNLOCK_SHARES), shares));
    status = status == EXIT_DONE ? deploy_finish_rebuilding(deploy) : status;
    say_next(deploy, folder, has_void);
    if (status == EXIT_DONE && deploy->unreached_gateways != 0) {
        return deploy_fail(
            deploy, EXIT_UNREACHABLE,
            "run the same command again when they are back, or out of the file",
            "the cluster is resealed, but gateways that ssh does not reach keep the old authority");
    }
    status = status == EXIT_DONE ? deploy_check_complete(deploy) : status;
    status = status == EXIT_DONE ? deploy_job_save(deploy, STAGE_ENDED) : status;
    if (status == EXIT_DONE && deploy_plan_later_theft(&deploy->plan) != NULL) {
        return deploy_fail(deploy, EXIT_FAILED, DEPLOY_LATER_THEFT(&deploy->plan));
    }
    if (status == EXIT_DONE && !deploy_plan_covers(&deploy->plan)) {
        return deploy_fail(deploy, EXIT_FAILED, "run this again with the new recovery secret",
                           "the reseal has ended, but it had begun without some of these options");
    }
    return status;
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

static int reseal(struct deploy *deploy)
{
    static const struct deploy_command command = {"the cluster cannot be resealed yet", read_local,
                                                  confirm, finish};
    const struct deploy_goal *goal = &deploy->goal;
    FD_SCOPED int lock = -1;
    int status = lock_folder(deploy, &lock);

    status = status == EXIT_DONE ? deploy_need_client(deploy) : status;
    if (status == EXIT_DONE && !goal->aborts &&
        !goal->continues) { /* Wrong options cost no look. */
        SCOPED(reseal_job_close) struct reseal_job options = {.knows_split = false};

        status = reseal_job_read_options(deploy->cli, goal->theft, &options);
    }
    if (status == EXIT_DONE && cli_given(deploy->cli, "new-password-file")) {
        status =
            cli_password(deploy->cli, "new-password-file", "new password of the security officer",
                         true, PASSWORD_SIZE_MIN, &deploy->password);
    }
    if (status == EXIT_DONE && goal->theft) { /* The client may know only stolen nodes. */
        status = deploy_endpoints_update(deploy, false);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    (void)json_object_update_new(deploy->result, json_pack("{s:[], s:[]}", "void", "unchecked"));
    status = deploy_run(deploy, &command);
    /* A colleague may have finished this machine's reseal, and a later job has taken its place. */
    if (status != EXIT_DONE && !goal->aborts && deploy->world.job.kind != DEPLOY_RESEAL &&
        deploy->world.cluster.quorum && deploy_reseal_find_last(deploy)) {
        (void)warn_of_void_secrets(deploy);
    }
    return status;
}

int deploy_run_reseal(struct cli *cli)
{
    return deploy_session(cli, DEPLOY_RESEAL, reseal);
}
