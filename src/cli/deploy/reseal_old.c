/* The steps of a reseal in the old cluster, and the folder that they write. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/thread.h"
#include "cli/audit/commands.h"
#include "cli/backup/make.h"
#include "cli/backup/reseal_folder.h"
#include "cli/backup/reseal_plan.h"
#include "cli/cluster/commands.h"
#include "cli/deploy/session.h"

#include "config/client_config.h"

#define FOLDERS_MAX 999u
#define FORMAT_WAIT_MS 15000u
#define AGAIN_US 500000u
#define PART "export.part"

/* ---- the folder ---- */

const char *deploy_reseal_path(const struct deploy *deploy, const char *name,
                               char ret_path[PATH_MAX])
{
    (void)snprintf(ret_path, PATH_MAX, "%s/reseal-%u/%s", deploy->config->output, deploy->number,
                   name);
    return ret_path;
}

const char *deploy_reseal_recovery_path(const struct deploy *deploy, char ret_path[PATH_MAX])
{
    return file_exists(deploy_reseal_path(
               deploy, DEPLOY_RESEAL_NEW "/" RESEAL_FOLDER_RECOVERY_SHARES, ret_path))
               ? ret_path
               : deploy_reseal_path(deploy, DEPLOY_RESEAL_NEW "/" RESEAL_FOLDER_RECOVERY, ret_path);
}

void deploy_reseal_place(const struct deploy *deploy, unsigned number,
                         char ret_place[DEPLOY_JOB_TEXT_ROOM])
{
    MEMORY_SCOPED char *output = realpath(deploy->config->output, NULL);
    char machine[HOST_NAME_MAX + 1] = "";

    (void)gethostname(machine, sizeof machine - 1);
    (void)snprintf(ret_place, DEPLOY_JOB_TEXT_ROOM, "%s:%.400s/reseal-%u", machine,
                   output != NULL ? output : deploy->config->output, number);
}

bool deploy_reseal_find(struct deploy *deploy, bool makes)
{
    const struct deploy_job *job = &deploy->world.job;
    char path[PATH_MAX], text[DEPLOY_JOB_TEXT_ROOM];
    unsigned own = 0, unused = 0;

    for (deploy->number = FOLDERS_MAX; deploy->number > 0; deploy->number--) {
        deploy_fingerprint(deploy_reseal_path(deploy, DEPLOY_RESEAL_AUTHORITY, path), text);
        if (text[0] != '\0' && strcmp(text, job->authority) == 0) {
            return true;
        }
        if (file_exists(deploy_reseal_path(deploy, "", path))) {
            deploy_reseal_place(deploy, deploy->number, text);
            own = strcmp(text, job->folder) == 0 ? deploy->number : own;
        }
        if (!file_exists(deploy_reseal_path(deploy, DEPLOY_RESEAL_NEW, path)) &&
            !file_exists(deploy_reseal_path(deploy, DEPLOY_RESEAL_TRAIL, path)) &&
            !file_exists(deploy_reseal_path(deploy, DEPLOY_RESEAL_AUTHORITY, path))) {
            unused = deploy->number;
        }
    }
    deploy->number = own != 0 || !makes ? own : unused;
    return false;
}

bool deploy_reseal_find_last(struct deploy *deploy)
{
    char path[PATH_MAX];

    deploy->number = FOLDERS_MAX;
    while (deploy->number > 0 &&
           !file_exists(deploy_reseal_path(deploy, DEPLOY_RESEAL_NEW, path))) {
        deploy->number--;
    }
    return deploy->number > 0;
}

int deploy_reseal_keep_authority(const struct deploy *deploy, struct bytes der)
{
    SCOPED(buffer_free) struct buffer pem = {NULL, 0};
    char folder[PATH_MAX];
    enum qh_err err = pki_cert_to_pem(der, &pem);

    (void)staged_make_folders(deploy_reseal_path(deploy, "", folder));
    if (err == QH_OK) {
        err = folder_replace(folder, DEPLOY_RESEAL_AUTHORITY, buffer_bytes(pem));
    }
    return err == QH_OK
               ? EXIT_DONE
               : output_fail(&deploy->cli->output, err, NULL, "writing " DEPLOY_RESEAL_AUTHORITY);
}

static int discard(const struct deploy *deploy)
{
    char folder[PATH_MAX];

    if (deploy->number == 0 ||
        !file_exists(deploy_reseal_path(deploy, DEPLOY_RESEAL_NEW, folder))) {
        return EXIT_DONE;
    }
    if (!folder_remove_tree(folder)) {
        return deploy_fail(deploy, EXIT_FAILED, strerror(errno), "%s cannot be removed", folder);
    }
    SAY(deploy,
        "note: the secrets that an earlier run wrote to %s were never used, and are removed",
        folder);
    return EXIT_DONE;
}

int deploy_reseal_load(struct deploy *deploy, const char *path, const struct secret *secret,
                       struct backup_input *ret_input)
{
    const struct backup_source source = {.place = path,
                                         .rclone_config = deploy->config->backups.rclone_config,
                                         .cluster = deploy->config->cluster,
                                         .secret = secret};
    int status = backup_input_open_source(deploy->cli, &source, false, ret_input);

    return status == EXIT_DONE ? backup_input_load_own(deploy->cli, ret_input) : status;
}

/* ---- the members ---- */

/* The removal of a killed run may have been committed after this run's look. */
static int remove_stolen(struct deploy *deploy, const struct deploy_step *step)
{
    const char *name = deploy->world.stolen.hosts[step->index].name;
    int status = deploy_link_open(deploy, true);

    status = status == EXIT_DONE ? members_remove(&deploy->link, name) : status;
    if (status != EXIT_DONE && deploy->fault.err == QH_ENOTFOUND) {
        status = deploy_link_open(deploy, true);
        status = status == EXIT_DONE ? members_await_removal(&deploy->link, name) : status;
    }
    return deploy_link_end(deploy, status, NULL, "removing the stolen node");
}

static void describe_remove(const struct deploy_plan *plan, const struct deploy_step *step,
                            struct text *text)
{
    text_add(text, "remove the stolen node %s", plan->world->stolen.hosts[step->index].name);
}

/* Nothing is wiped before the new backup exists. */
static int make_empty(struct deploy *deploy, unsigned index)
{
    int status = deploy_seen_member(&deploy->world.nodes[index])
                     ? deploy_set_aside(deploy, &(struct deploy_step){.index = index})
                     : EXIT_DONE;

    return status == EXIT_DONE
               ? deploy_start_empty(deploy, index, deploy->config->hosts[index].unlock)
               : status;
}

static int join_second(struct deploy *deploy, const struct deploy_step *step)
{
    int status = deploy_join(deploy, step->index, make_empty);

    deploy->plan.absent &= ~DEPLOY_HOST(step->index);
    return status == EXIT_DONE ? deploy_await(deploy, NODES_MAX, false) : status;
}

/* ---- the freeze ---- */

/* If the stolen node had an older build, the format version rises a moment after its removal. */
static int freeze(struct deploy *deploy, const struct deploy_step *step)
{
    uint64_t end_ms = clock_monotonic_ms() + FORMAT_WAIT_MS;
    Quadhsm__ClusterFreeze on = {.off = false};

    (void)step;
    while (!deploy_world_allows(&deploy->world, FEATURE_FREEZE) && clock_monotonic_ms() < end_ms) {
        thread_sleep_us(AGAIN_US);
        deploy_observe_cluster(deploy);
    }
    return deploy_change(deploy, CLI_OP(cluster_freeze, &on), "freezing the cluster");
}

int deploy_thaw(struct deploy *deploy)
{
    Quadhsm__ClusterFreeze off = {.off = true};

    return deploy_change(deploy, CLI_OP(cluster_freeze, &off), "lifting the freeze");
}

static int go_back(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_cluster *cluster = &deploy->world.cluster;
    bool wiped = deploy->world.job.stage == STAGE_COMMITTED;
    int status = cluster->answered && !cluster->facts.frozen && !cluster->quorum
                     ? EXIT_DONE
                     : deploy_thaw(deploy);

    (void)step;
    (void)deploy_reseal_find(deploy, false);
    status = status == EXIT_DONE ? deploy_job_save(deploy, STAGE_NONE) : status;
    status = status == EXIT_DONE ? discard(deploy) : status;
    if (status == EXIT_DONE) {
        SAY(deploy, "the cluster keeps its master key, and is not frozen%s",
            wiped ? ". If a node was wiped, rebuild it with `quadhsm deploy replace FILE HOST`"
                  : "");
    }
    return status;
}

/* ---- the last backup ---- */

int deploy_export(struct deploy *deploy, const char *folder, const char *name,
                  struct backup_made *ret_made)
{
    SCOPED(staged_close) struct staged file = {.fd = -1};
    char path[PATH_MAX];
    int status = deploy_link_open(deploy, ret_made == NULL), errnum;

    (void)staged_make_folders(folder);
    (void)snprintf(path, sizeof path, "%s/" PART, folder);
    errnum = staged_begin(&file, path, 0600);
    (void)unlink(path);
    if (status == EXIT_DONE && errnum == 0) {
        status = ret_made != NULL ? backup_make_into(&deploy->link, &file, ret_made)
                                  : audit_export_commit(&deploy->link, &file);
        errnum = status == EXIT_DONE && ret_made != NULL ? staged_commit(&file, true) : 0;
    }
    if (status == EXIT_DONE && (errnum != 0 || folder_rename(folder, PART, name) != QH_OK)) {
        return output_fail(&deploy->cli->output, QH_EIO, strerror(errnum != 0 ? errnum : errno),
                           "writing %s in %s", name, folder);
    }
    return deploy_link_end(deploy, status, NULL,
                           ret_made != NULL ? "making a backup" : "exporting the audit trail");
}

static int write_file(struct deploy *deploy, const char *name, struct backup_made *ret_made)
{
    char folder[PATH_MAX];

    return deploy_export(deploy, deploy_reseal_path(deploy, "", folder), name, ret_made);
}

static void note_voters(struct deploy *deploy)
{
    const struct facts *facts = &deploy->world.cluster.facts;

    deploy_observe_cluster(deploy);
    (void)json_array_clear(deploy->world.job.voters);
    (void)json_array_clear(deploy->world.job.done);
    for (unsigned i = 0; i < facts->node_count; i++) {
        deploy_names_set(deploy->world.job.voters, facts->nodes[i].name, facts->nodes[i].voter);
    }
}

/* The new trail names the backup's last event, so the export comes second. Frozen nodes that have
 * lost their majority to a wipe have all that the earlier last backup had. */
static int back_up(struct deploy *deploy, const struct deploy_step *step)
{
    struct deploy_job *job = &deploy->world.job;
    bool stranded = !deploy->world.cluster.quorum && job->stage >= STAGE_COMMITTED;
    struct backup_made made = {.doubt = NULL};
    int status = write_file(deploy, DEPLOY_RESEAL_BACKUP, &made);

    (void)step;
    if (status != EXIT_DONE) {
        return status;
    }
    if (made.doubt != NULL && (!stranded || made.head.revision < job->revision)) {
        return deploy_fail(deploy, EXIT_FAILED, "see `quadhsm deploy status FILE`",
                           "no majority has confirmed that the backup has all changes");
    }
    job->revision = made.head.revision;
    job->generation = made.head.generation;
    if (stranded) {
        SAY(deploy,
            "note: the audit trail cannot be exported without a majority. The export is in %s",
            job->folder);
        return EXIT_DONE;
    }
    note_voters(deploy);
    return write_file(deploy, DEPLOY_RESEAL_TRAIL, NULL);
}

/* ---- resealing it ---- */

static const struct directory_client *find_operator(const struct deploy *deploy,
                                                    const struct directory *directory)
{
    SCOPED(buffer_free) struct buffer pem = {NULL, 0};
    SCOPED(buffer_free) struct buffer der = {NULL, 0};
    MEMORY_SCOPED char *error = NULL;
    struct client_config *config = NULL;
    uint8_t fingerprint[FINGERPRINT_SIZE];
    bool known = client_config_load(deploy->client, &config, &error) == QH_OK &&
                 file_read(config->certificate, DEPLOY_FILE_SIZE_MAX, &pem) == QH_OK &&
                 pki_cert_from_pem(buffer_bytes(pem), &der) == QH_OK &&
                 pki_fingerprint(buffer_bytes(der), fingerprint) == QH_OK;

    client_config_free(config);
    return known ? directory_client_of(directory, fingerprint) : NULL;
}

static int check_operator(const struct deploy *deploy, const struct restored *backup)
{
    const struct directory_client *client = find_operator(deploy, backup->directory);

    if (client != NULL && client->admin &&
        !deploy_names_has(deploy->world.job.revoked, client->name)) {
        return EXIT_DONE;
    }
    return deploy_fail(deploy, EXIT_FAILED,
                       "name another administrator with --config. The backup must have its "
                       "certificate, and --revoke must not name it",
                       "%s could not administer the resealed cluster", deploy->client);
}

/* Without a majority, this is checked again after the recovery. */
static int check_officers(struct deploy *deploy, const struct restored *backup)
{
    static const uint8_t cluster[PARTITION_ID_SIZE];
    const Quadhsm__UserInfoList *users = &deploy->world.cluster.users;
    int status = deploy->world.cluster.quorum ? deploy_controls_observe_users(deploy) : EXIT_DONE;

    for (size_t i = 0; i < users->n_users; i++) {
        const Quadhsm__UserInfo *user = users->users[i];
        const struct directory_user *before =
            directory_user_by_name(backup->directory, HSM_ROLE_SO, cluster, user->name);

        if (user->name[0] == '\0' || user->role != QUADHSM__ROLE__ROLE_SO ||
            (before != NULL && before->public_key_size == user->public_key.len &&
             (user->public_key.len == 0 ||
              memcmp(before->public_key, user->public_key.data, user->public_key.len) == 0))) {
            continue;
        }
        if (deploy->officer.name != NULL && strcmp(deploy->officer.name, user->name) == 0) {
            return deploy_fail(
                deploy, EXIT_FAILED, "log in as another officer, or take a later backup",
                "the backup lacks the present key of %s, who could not finish the reseal",
                user->name);
        }
        SAY(deploy,
            "warning: the backup lacks the present key of the officer %s. Only the keys of its "
            "time can approve the joins",
            user->name);
    }
    return status;
}

/* The owner has chosen an earlier backup, because the thief has written to the cluster. It must
 * have the master key of the @last one, but may have another recovery secret. */
static int load_earlier(struct deploy *deploy, const char *path, const char *last,
                        struct backup_input *ret_input)
{
    struct cli *cli = deploy->cli;
    SCOPED(backup_input_close) struct backup_input present = {.fd = -1, .copy = -1};
    char secret[RECOVERY_ID_ROOM];
    int status =
        backup_input_open_source(cli, &(struct backup_source){.place = last}, false, &present);

    if (status == EXIT_DONE) {
        status = backup_input_skim(cli, &present);
    }
    if (status == EXIT_DONE) {
        status = deploy_reseal_load(deploy, path, deploy->recovery, ret_input);
    }
    if (status == EXIT_DONE) {
        status = backup_input_check_maker(cli, ret_input, backup_reader_signer(present.reader));
    }
    if (status != EXIT_DONE) {
        return status;
    }
    recovery_id_text(backup_reader_head(present.reader)->key_id, secret);
    if (strcmp(secret, deploy->world.job.secret) != 0) {
        output_say(&cli->output,
                   "warning: only the recovery secret %s opens " DEPLOY_RESEAL_BACKUP
                   " with the newer keys, so keep that too. If you lack it, first run `quadhsm "
                   "backup secret --replace --out FILE`",
                   secret);
    }
    return check_officers(deploy, &ret_input->restored);
}

/* Hosts of an older build cannot restore a backup that has the list of stolen hosts or the flags.
 */
static void complete_wish(struct deploy *deploy, const struct directory *directory)
{
    struct deploy_job *job = &deploy->world.job;
    struct reseal_wish *wish = &deploy->reseal.wish;

    for (const struct stolen_host *host = deploy->vouched.hosts;
         host < deploy->vouched.hosts + deploy->vouched.count; host++) {
        if (host->gateway && !host->forgiven &&
            directory_client_by_name(directory, host->name) != NULL) {
            deploy_names_set(job->revoked, host->name, true);
        }
    }
    for (size_t i = 0; i < json_array_size(job->revoked) && i < CLIENTS_MAX; i++) {
        reseal_job_revoke(&deploy->reseal, deploy_names_at(job->revoked, i));
    }
    wish->members = job->denies_members != 0 && directory->unlock_by_member ? RESEAL_MEMBERS_DENY
                                                                            : wish->members;
    wish->pending = formats_allow(directory, FEATURE_STOLEN_HOSTS) ||
                    deploy_world_allows(&deploy->world, FEATURE_STOLEN_HOSTS);
    wish->finalize = wish->pending; /* An earlier backup gets the format that the cluster has. */
    wish->hosts = wish->pending ? &deploy->vouched : NULL;
    wish->so_password = deploy->password;
}

static int prepare(struct deploy *deploy, struct backup_input *input)
{
    char path[PATH_MAX];
    const char *last = deploy_reseal_path(deploy, DEPLOY_RESEAL_BACKUP, path);
    int status = deploy->goal.source != NULL
                     ? load_earlier(deploy, deploy->goal.source, last, input)
                     : deploy_reseal_load(deploy, last, deploy->recovery, input);

    if (status != EXIT_DONE) {
        return status;
    }
    input->split = deploy->split;
    if (input->split.count == 0 && input->split.needed == deploy->config->recovery.need) {
        input->split.count = deploy->config->recovery.of;
    }
    complete_wish(deploy, input->restored.directory);
    status = check_operator(deploy, &input->restored);
    status = status == EXIT_DONE ? reseal_job_prepare(deploy->cli, &deploy->reseal, input) : status;
    if (status == EXIT_DONE && deploy_wants_members(deploy->config) &&
        !reseal_made(deploy->reseal.reseal)->unlock_by_member) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "lift that on purpose with --members allow, or write `unlock: {method: "
                           "file}` in the file",
                           "the nodes would stay locked after their restarts, because the unlock "
                           "policy is `--members deny`");
    }
    return status;
}

int deploy_reseal_rehearse(struct deploy *deploy)
{
    SCOPED(backup_input_close) struct backup_input input = {.fd = -1, .copy = -1};
    struct backup_made made;
    int status = write_file(deploy, DEPLOY_RESEAL_BACKUP, &made);

    status = status == EXIT_DONE ? prepare(deploy, &input) : status;
    if (status == EXIT_DONE) {
        reseal_plan_show(&deploy->cli->output, &deploy->reseal, &input.restored);
    }
    return status;
}

static int reseal(struct deploy *deploy, const struct deploy_step *step)
{
    struct deploy_job *job = &deploy->world.job;
    SCOPED(backup_input_close) struct backup_input input = {.fd = -1, .copy = -1};
    char folder[PATH_MAX];
    int status = prepare(deploy, &input);
    struct bytes authority;

    (void)step;
    status = status == EXIT_DONE ? discard(deploy) : status;
    if (status != EXIT_DONE) {
        return status;
    }
    authority = buffer_bytes(reseal_made(deploy->reseal.reseal)->ca_cert);
    cli_hex(input.restored.audit_key, AUDIT_PUBLIC_SIZE, job->audit_key, sizeof job->audit_key);
    deploy_fingerprint_der(authority, job->authority);
    deploy_reseal_place(deploy, deploy->number, job->folder);
    job->flagged = deploy->reseal.wish.pending;
    job->of = deploy->reseal.split.count;
    job->need = job->of > 0 ? deploy->reseal.split.needed : 0;
    job->has_password = reseal_made(deploy->reseal.reseal)->so_password != NULL;
    (void)unlink(deploy_reseal_path(deploy, DEPLOY_RESEAL_AUTHORITY, folder));
    status = deploy_job_save(deploy, job->stage >= STAGE_COMMITTED ? STAGE_COMMITTED : STAGE_BEGUN);
    status = status == EXIT_DONE
                 ? reseal_folder_write(deploy->cli, &deploy->reseal, &input, NULL,
                                       deploy_reseal_path(deploy, DEPLOY_RESEAL_NEW, folder))
                 : status;
    status = status == EXIT_DONE ? deploy_reseal_keep_authority(deploy, authority) : status;
    deploy->sealed = status == EXIT_DONE;
    return status;
}

#define IN_ORDER (RUNS_LOGGED_IN | RUNS_GATE)
const struct deploy_step_type deploy_step_remove = {AT_CLUSTER, RUNS_LOGGED_IN, remove_stolen,
                                                    .describe = describe_remove};
const struct deploy_step_type deploy_step_second = {
    AT_NODE, DOES_ADMIT | DOES_INSTALL | RUNS_LOGGED_IN | RUNS_FRESH, join_second,
    .text = "join the old cluster, so that the applications know a second node"};
const struct deploy_step_type deploy_step_freeze = {
    AT_CLUSTER, IN_ORDER | RUNS_FRESH, freeze,
    .text = "freeze: changes pause, and uses and logins go on"};
const struct deploy_step_type deploy_step_last_backup = {
    AT_CLUSTER, IN_ORDER, back_up, .text = "make the last backup, and export the audit trail"};
const struct deploy_step_type deploy_step_reseal = {
    AT_CLUSTER, RUNS_GATE | RUNS_PROMPTING | RUNS_LAST, reseal,
    .text = "reseal the backup with new secrets, and read it back"};
const struct deploy_step_type deploy_step_abort = {
    AT_CLUSTER, RUNS_GATE | RUNS_PROMPTING | RUNS_QUIETLY, go_back,
    .text = "lift the freeze, and end the reseal"};
