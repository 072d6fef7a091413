/* `quadhsm deploy restore` goes from empty hosts and a backup to the whole cluster.
 *
 * The backup is restored on one host. All other nodes and the gateways are then rebuilt, as `deploy
 * replace` would. The hosts of a restore that has begun look like those of any cluster, so a file
 * in the output folder says that the command may go on with them. */
#include "cli/deploy/deploy.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/os/file.h"
#include "base/os/staged.h"
#include "cli/deploy/endpoints.h"
#include "cli/deploy/members.h"
#include "cli/deploy/node_plan.h"
#include "cli/deploy/rolling.h"
#include "cli/deploy/runner.h"
#include "cli/deploy/steps.h"
#include "cli/shares/backup_input.h"
#include "config/client_config.h"
#include "crypto/pki/rollover.h"

#define ANCHORS_SIZE_MAX (1u << 20)
#define REPEAT_S 3600 /* For this long after its end, the same restore is a mere repetition. */

struct restore {
    struct deploy_runner runner;
    const char *source; /* the argument BACKUP */
    char mark_path[PATH_MAX];
    /* The content of that file, or NULL: "source", the backup's "generation", and "ended_unix_s".
     */
    json_t *mark;
    struct deploy_seen seen[NODES_MAX];
    unsigned first; /* the host that gets the backup */
    struct deploy_plan plan;
    struct backup_input input;
};

static void restore_close(struct restore *restore)
{
    backup_input_close(&restore->input);
    json_decref(restore->mark);
}

static int save_mark(const struct restore *restore)
{
    const struct deploy *deploy = restore->runner.deploy;
    MEMORY_SCOPED char *text = json_dumps(restore->mark, 0);

    (void)staged_make_folders(deploy->config->output);
    if (text == NULL || file_replace(restore->mark_path, text_bytes(text)) != QH_OK) {
        return deploy_fail(deploy, EXIT_FAILED, strerror(errno), "%s cannot be written",
                           restore->mark_path);
    }
    return EXIT_DONE;
}

/* ---- the steps ---- */

static int send_backup(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_restore(deploy, step->index, &((struct restore *)deploy->command)->input,
                          options_text(&deploy->cli->options, "public-key"));
}

static int enroll_admin(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_enroll_admin(deploy, step->index);
}

static void describe_admin(const struct deploy_plan *plan, const struct deploy_step *step,
                           struct text *text)
{
    (void)step;
    text_add(text, "enroll a new administrator in %s/%s", plan->config->output,
             plan->config->admin);
}

const struct deploy_step_type deploy_step_restore = {
    .place = AT_NODE,
    .text = "restore the backup, and serve the applications",
    .run = send_backup,
};

const struct deploy_step_type deploy_step_admin = {
    .place = AT_NODE,
    .officer = true,
    .describe = describe_admin,
    .run = enroll_admin,
};

/* ---- the hosts ---- */

/* The first host with keys of the newest generation, or host_count. A witness may have outlived its
 * cluster. */
static unsigned find_keys(const struct restore *restore)
{
    const struct deploy_config *config = restore->runner.deploy->config;
    const struct deploy_seen *seen = restore->seen;
    unsigned found = config->host_count;

    for (unsigned i = 0; i < config->host_count; i++) {
        if (node_kind_has_master_key(config->hosts[i].kind) && deploy_seen_member(&seen[i]) &&
            (found == config->host_count || seen[i].generation > seen[found].generation)) {
            found = i;
        }
    }
    return found;
}

static int choose_host(struct restore *restore)
{
    const struct deploy *deploy = restore->runner.deploy;

    for (restore->first = 0; restore->first < deploy->config->host_count; restore->first++) {
        if (restore->seen[restore->first].reached &&
            node_kind_may_lead(deploy->config->hosts[restore->first].kind)) {
            return EXIT_DONE;
        }
    }
    return deploy_check_reached(deploy, restore->seen);
}

/* A node that still runs has newer keys than any backup, and its clients would see two clusters. */
static int check_lost(const struct deploy *deploy)
{
    JSON_SCOPED json_t *state = deploy_has_client(deploy) ? deploy_peek_cluster(deploy) : NULL;

    if (json_array_size(json_object_get(state, "nodes")) == 0) {
        return EXIT_DONE;
    }
    return deploy_fail(deploy, EXIT_FAILED,
                       "keep its newer data with `quadhsm deploy recover`, or stop it. To "
                       "practise, use `quadhsm backup drill`",
                       "nothing is restored, because a node of the cluster still answers %s",
                       deploy->client);
}

/* ---- the first run ---- */

/* After a reseal, clients refuse the nodes of an older backup, and a thief may have its master key.
 */
static void check_authority(struct restore *restore)
{
    const struct restored *backup = &restore->input.restored;
    SCOPED(buffer_free) struct buffer anchors = {NULL, 0};
    MEMORY_SCOPED char *error = NULL;
    struct client_config *client = NULL;

    if (client_config_load(restore->runner.deploy->client, &client, &error) == QH_OK &&
        file_read(client->ca, ANCHORS_SIZE_MAX, &anchors) == QH_OK &&
        !rollover_is_anchored(buffer_bytes(anchors), buffer_bytes(backup->cross_certificates),
                              buffer_bytes(backup->node_cert))) {
        CONFLICT(&restore->plan,
                 "%s does not accept the backup's authority. If the backup is from before a "
                 "reseal, it would bring the old master key back: take a later one, or first "
                 "convert it with `quadhsm backup reseal --like`, and reseal the result",
                 client->ca);
    }
    client_config_free(client);
}

static void plan_admin(struct restore *restore)
{
    const struct deploy *deploy = restore->runner.deploy;
    const struct deploy_config *config = deploy->config;
    bool known = directory_client_by_name(restore->input.restored.directory, config->admin) != NULL;

    if (cli_given(deploy->cli, "config")) {
        return;
    }
    if (!deploy_has_client(deploy) && known) {
        CONFLICT(&restore->plan,
                 "%s is not there: name an administrator's client.yaml with --config. If all are "
                 "lost, write a new name as admin: into the file",
                 deploy->client);
    } else if (!deploy_has_client(deploy)) {
        deploy_plan_add(&restore->plan, STEP_ADMIN, restore->first);
        NOTE(&restore->plan,
             "lost administrators stay valid: afterwards, run `quadhsm client revoke` for each");
    } else if (!known) {
        CONFLICT(&restore->plan,
                 "the backup has no client %s: move %s away, so that it is enrolled anew",
                 config->admin, deploy->folder);
    }
}

/* Returns the number of steps at the first host. The others are only shown. */
static unsigned make_plan(struct restore *restore)
{
    const struct deploy_config *config = restore->plan.config;
    struct deploy_plan *plan = &restore->plan;
    unsigned count;

    deploy_node_plan_foresee(&restore->seen[restore->first], restore->first, STEP_RESTORE, plan);
    plan->edits[restore->first].unlock =
        deploy_node_plan_first_unlock(&config->hosts[restore->first]);
    check_authority(restore);
    plan_admin(restore);
    count = plan->count;
    for (unsigned i = 0; i < config->host_count; i++) {
        if (restore->seen[i].has_old_data && node_kind_has_master_key(config->hosts[i].kind)) {
            CONFLICT(plan,
                     "%s has data that was set aside, and may be newer than the backup: run "
                     "`quadhsm deploy recover`, or move /var/lib/quadhsm/set-aside-* away there",
                     config->hosts[i].name);
        }
        if (!restore->seen[i].reached) {
            NOTE(plan, "ssh does not reach %s: make sure that no old node runs there",
                 config->hosts[i].name);
        } else if (i != restore->first) {
            deploy_node_plan_foresee(&restore->seen[i], i, STEP_JOIN, plan);
        }
    }
    if (config->hosts[restore->first].unlock.method == CONFIG_UNLOCK_MEMBER) {
        deploy_plan_add(plan, STEP_REKEY, restore->first);
        NOTE(plan, "the unlock shares are those of the backup's time: if you lack them, make new "
                   "ones afterwards with `quadhsm cluster unlock-shares --replace`");
    }
    for (unsigned i = 0; i < config->gateway_count; i++) {
        NOTE(plan,
             "unless the gateway %s still works, it is rebuilt, and gets its users back with the "
             "PIN of po",
             config->gateways[i].host.name);
    }
    return count;
}

static int confirm(const struct restore *restore)
{
    struct deploy *deploy = restore->runner.deploy;
    const struct output *output = &deploy->cli->output;
    const struct backup_file_head *head = backup_reader_head(restore->input.reader);
    JSON_SCOPED json_t *left_out = backup_input_left_out(&restore->input);
    uint64_t now_s = clock_unix_ms() / 1000;
    char made[32], age[DURATION_TEXT_ROOM];

    duration_text(now_s > head->made_unix_s ? now_s - head->made_unix_s : 0, age);
    (void)text_time(head->made_unix_s, "%Y-%m-%d %H:%M UTC", made, sizeof made);
    output_say(output, "cluster %s: restore %s, revision %" PRIu64, head->cluster_name,
               restore->input.path, head->revision);
    backup_input_say_origin(output, &restore->input);
    backup_input_say(output, "left out", left_out);
    deploy_plan_print(&restore->plan, output);
    output_say(output,
               "what may be lost: all changes since %s, %s ago. Newer keys are missing, and "
               "destroyed keys, revoked clients and replaced PINs are back",
               made, age);
    backup_input_add_origin(deploy->result, &restore->input);
    return cli_confirm_word(deploy->cli, head->cluster_name,
                            "restore the cluster %s, whose old nodes never come back",
                            head->cluster_name);
}

static int read_backup(struct restore *restore)
{
    const struct deploy *deploy = restore->runner.deploy;
    const struct backup_source source = {.place = restore->source,
                                         .rclone_config = deploy->config->backups.rclone_config,
                                         .cluster = deploy->config->cluster};
    int status = backup_input_open_source(deploy->cli, &source, true, &restore->input);

    return status == EXIT_DONE ? backup_input_rehearse(deploy->cli, &restore->input) : status;
}

static int begin(struct restore *restore)
{
    struct deploy *deploy = restore->runner.deploy;
    unsigned count;
    int status = choose_host(restore);

    if (status == EXIT_DONE) {
        status = check_lost(deploy);
    }
    if (status == EXIT_DONE) {
        status = read_backup(restore);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    count = make_plan(restore);
    if (restore->plan.conflict_count > 0) {
        return deploy_survey_refuse(deploy, &restore->plan, "nothing is restored");
    }
    status = confirm(restore);
    if (status != EXIT_DONE) {
        return status;
    }
    restore->mark = json_pack("{s:o, s:I}", "source", cli_json_text(restore->source), "generation",
                              (json_int_t)backup_reader_head(restore->input.reader)->generation);
    restore->runner.shown = true;
    status = save_mark(restore);
    return status == EXIT_DONE ? deploy_runner_steps(&restore->runner, &restore->plan, count)
                               : status;
}

/* ---- later runs ---- */

static int confirm_rest(struct deploy *deploy, const struct deploy_plan *plan)
{
    return plan->count > 0 ? cli_confirm(deploy->cli, "go on with the restore") : EXIT_DONE;
}

/* Does the data of @seen come from the restore that @mark describes? The hosts of the old cluster
 * may have returned before that restore got so far. */
static bool is_marked(const json_t *mark, const struct deploy_seen *seen)
{
    long long ended_unix_s = cli_json_field(mark, "ended_unix_s");
    uint64_t generation = (uint64_t)cli_json_field(mark, "generation");

    return mark != NULL &&
           seen->generation / RESTORED_GENERATIONS > generation / RESTORED_GENERATIONS &&
           (ended_unix_s == 0 ||
            llabs((long long)(clock_unix_ms() / 1000) - ended_unix_s) < REPEAT_S);
}

static int resume(struct restore *restore)
{
    const struct deploy *deploy = restore->runner.deploy;
    const struct deploy_seen *seen = &restore->seen[restore->first];
    const char *name = deploy->config->hosts[restore->first].name;
    JSON_SCOPED json_t *source = cli_json_text(restore->source);

    restore->mark = json_load_file(restore->mark_path, 0, NULL);
    if (!is_marked(restore->mark, seen)) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "it may be newer than the backup: see `quadhsm deploy status` and "
                           "`quadhsm deploy recover`. To restore all the same, stop quadhsmd on "
                           "each host, and move the files of /var/lib/quadhsm away",
                           "nothing is restored, because %s has the data of a cluster", name);
    }
    if (!json_equal(source, json_object_get(restore->mark, "source"))) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "name that backup to go on. For another one, stop quadhsmd on each "
                           "host, and move the files of /var/lib/quadhsm away",
                           "the hosts have a restore from %s",
                           cli_json_field_text(restore->mark, "source"));
    }
    output_say(&deploy->cli->output,
               "cluster %s: an earlier run has restored it from %s, so no backup is read",
               deploy->config->cluster, restore->source);
    if (seen->state[0] == '\0') {
        deploy_plan_add(&restore->plan, STEP_START_OLD, restore->first);
    }
    if (!deploy_has_client(deploy)) {
        deploy_plan_add(&restore->plan, STEP_ADMIN, restore->first);
    }
    restore->runner.confirm = confirm_rest;
    return deploy_runner_steps(&restore->runner, &restore->plan, restore->plan.count);
}

/* ---- the command ---- */

/* The new hosts may have other addresses than the lost ones. */
static int update_clients(const struct deploy *deploy)
{
    const struct deploy_config *config = deploy->config;
    int status = deploy_endpoints_update(deploy, deploy->client);

    for (unsigned i = 0; status == EXIT_DONE && i < config->client_count; i++) {
        char path[PATH_MAX];

        (void)snprintf(path, sizeof path, "%s/%s/client.yaml", config->output,
                       config->clients[i].name);
        if (access(path, W_OK) == 0) {
            status = deploy_endpoints_update(deploy, path);
        }
    }
    return status;
}

static int rebuild_others(struct restore *restore)
{
    const struct deploy *deploy = restore->runner.deploy;
    int status = update_clients(deploy);

    if (status == EXIT_DONE) {
        status = deploy_runner_finish(&restore->runner);
    }
    if (status == EXIT_DONE) {
        output_say(
            &deploy->cli->output,
            "next: repeat the revocations and other changes that came after the backup. If no node "
            "has an old address, add a new one to `endpoints` in each application's client.yaml");
        (void)json_object_set_new(restore->mark, "ended_unix_s",
                                  json_integer((json_int_t)(clock_unix_ms() / 1000)));
        status = save_mark(restore);
    }
    return status;
}

static int restore_cluster(struct deploy *deploy)
{
    SCOPED(restore_close)
    struct restore restore = {
        .runner = {.deploy = deploy, .goal = {.rebuilds = true, DEPLOY_GOAL_ALL}},
        .source = options_argument(&deploy->cli->options, 1),
        .input = {.fd = -1, .copy = -1},
    };
    int status = cli_given(deploy->cli, "config") ? deploy_need_client(deploy) : EXIT_DONE;

    if (status == EXIT_DONE) {
        status = deploy_runner_init(&restore.runner);
    }
    if (status == EXIT_DONE) {
        status = deploy_survey_hosts(deploy, restore.seen);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    (void)snprintf(restore.mark_path, sizeof restore.mark_path, "%s/restored-by-deploy",
                   deploy->config->output);
    deploy_plan_begin(deploy->config, deploy->packages.version, &restore.plan);
    restore.first = find_keys(&restore);
    deploy->command = &restore;
    status = restore.first < deploy->config->host_count ? resume(&restore) : begin(&restore);
    deploy->command = NULL;
    return status == EXIT_DONE ? rebuild_others(&restore) : status;
}

int deploy_run_restore(struct cli *cli)
{
    return deploy_session(cli, restore_cluster);
}
