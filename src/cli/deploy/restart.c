/* `quadhsm deploy restart` restarts nodes and gateways, one after the other.
 *
 * A host does not show whether it still needs its restart. So a file in the output folder names
 * those that have had it, until the command has reached its end. */
#include "cli/deploy/deploy.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "base/os/staged.h"
#include "base/text.h"
#include "cli/deploy/gateway.h"
#include "cli/deploy/turns.h"

#define RESUME_MS                                                                  \
    (24ull * 3600 * 1000) /* A later run has a reason of its own, and starts anew. \
                           */

struct restart {
    struct deploy_turns turns;
    unsigned gateways[DEPLOY_GATEWAYS_MAX]; /* those that take a turn */
    unsigned gateway_count;
    const char *path; /* of the file with @progress */
    json_t *progress; /* "hosts" of the command line, "began_unix_ms", and the names in "done" */
};

/* ---- progress ---- */

/* Continue an unfinished run for the same hosts, or begin a new one. Owns: json_decref(). */
static json_t *load_progress(const struct options *options, const char *path)
{
    JSON_SCOPED json_t *earlier = json_load_file(path, 0, NULL);
    JSON_SCOPED json_t *hosts = json_array();
    uint64_t now_ms = clock_unix_ms();

    for (unsigned i = 1; i < options->argument_count; i++) {
        (void)json_array_append_new(hosts, cli_json_text(options_argument(options, i)));
    }
    if (json_equal(json_object_get(earlier, "hosts"), hosts) &&
        now_ms - (uint64_t)cli_json_field(earlier, "began_unix_ms") < RESUME_MS) {
        return json_incref(earlier);
    }
    return json_pack("{s:O, s:I, s:[]}", "hosts", hosts, "began_unix_ms", (json_int_t)now_ms,
                     "done");
}

static int save_progress(const struct restart *restart, const char *name)
{
    const struct deploy *deploy = restart->turns.deploy;
    MEMORY_SCOPED char *text = NULL;

    (void)json_array_append_new(json_object_get(restart->progress, "done"), json_string(name));
    text = json_dumps(restart->progress, 0);
    (void)staged_make_folders(deploy->config->output);
    if (text == NULL || file_replace(restart->path, text_bytes(text)) != QH_OK) {
        return deploy_fail(deploy, EXIT_FAILED, strerror(errno), "%s cannot be written",
                           restart->path);
    }
    return EXIT_DONE;
}

/* ---- which hosts ---- */

static int check_names(const struct deploy *deploy)
{
    const struct deploy_config *config = deploy->config;

    for (unsigned at = 1; at < deploy->cli->options.argument_count; at++) {
        const char *name = options_argument(&deploy->cli->options, at);
        bool known = false;

        for (unsigned i = 0; i < config->host_count; i++) {
            known = known || strcmp(config->hosts[i].name, name) == 0;
        }
        for (unsigned i = 0; i < config->gateway_count; i++) {
            known = known || strcmp(config->gateways[i].host.name, name) == 0;
        }
        if (!known) {
            return output_misuse(&deploy->cli->output, "the file has no host or gateway %s", name);
        }
    }
    return EXIT_DONE;
}

static bool is_running(const struct deploy_seen *seen)
{
    return strcmp(seen->service, "active") == 0;
}

static bool is_due(const struct restart *restart, const char *name, const struct deploy_seen *seen)
{
    bool done = deploy_json_has(json_object_get(restart->progress, "done"), name) &&
                is_running(seen) && !seen->replaced_libraries;

    return !done && deploy_turns_concern(restart->turns.deploy, name);
}

static void choose_hosts(struct restart *restart)
{
    struct deploy_turns *turns = &restart->turns;
    const struct deploy_config *config = turns->deploy->config;
    uint64_t hosts = 0;

    for (unsigned i = 0; i < config->host_count; i++) {
        if (is_due(restart, config->hosts[i].name, &turns->seen[i])) {
            hosts |= DEPLOY_HOST(i);
        }
    }
    deploy_turns_order(turns, hosts);
    /* Gateways that are down go first, because they then serve during the other turns. */
    for (int running = 0; running <= 1; running++) {
        for (unsigned i = 0; i < config->gateway_count; i++) {
            const struct deploy_seen *seen = &turns->gateways[i];

            if (seen->has_data && seen->edits.config != SEEN_CONFIG_NONE &&
                is_running(seen) == running &&
                is_due(restart, config->gateways[i].host.name, seen)) {
                restart->gateways[restart->gateway_count++] = i;
            }
        }
    }
}

/* ---- nodes that would stay locked ---- */

/* Before the turns have begun, a node that is not unlocked counts if it has a key file, or can get
 * the key from the node of the host @index. */
static bool has_key_giver(const struct deploy_turns *turns, unsigned index, bool begun)
{
    const struct deploy_config *config = turns->deploy->config;
    JSON_SCOPED json_t *state =
        begun ? deploy_peek_cluster(turns->deploy) : json_incref(turns->state);
    uint64_t expected = 0;

    for (unsigned i = 0; !begun && i < config->host_count; i++) {
        const struct deploy_unlock *unlock = &turns->seen[i].edits.unlock;

        if (unlock->file[0] != '\0' || unlock->method == CONFIG_UNLOCK_MEMBER) {
            expected |= DEPLOY_HOST(i);
        }
    }
    return deploy_has_key_giver(config, state, index, expected);
}

static int refuse_locking(const struct deploy *deploy, const char *name, const char *why)
{
    char detail[400];

    (void)snprintf(detail, sizeof detail,
                   "%s. Name only other hosts after the file. Restart this node by hand when you "
                   "can run `quadhsm node unlock` there",
                   why);
    return deploy_fail(deploy, EXIT_FAILED, detail,
                       "%s is not restarted, because it would stay locked", name);
}

/* deploy_cycle() checks a key file. */
static int check_unlocking(const struct deploy_turns *turns, unsigned index, bool begun)
{
    static const char *const arguments[] = {"cluster", "unlock-policy", "--json", NULL};
    struct deploy *deploy = turns->deploy;
    const struct deploy_seen *seen = &turns->seen[index];
    const char *name = deploy->config->hosts[index].name;
    bool unlocked = seen->state[0] != '\0' && strcmp(seen->state, "locked") != 0 &&
                    node_kind_has_master_key(seen->kind);
    JSON_SCOPED json_t *policy = NULL;
    int status;

    if (!unlocked || seen->edits.unlock.file[0] != '\0') {
        return EXIT_DONE;
    }
    if (seen->edits.unlock.method != CONFIG_UNLOCK_MEMBER) {
        return refuse_locking(deploy, name,
                              "its node.yaml has a passphrase as unlock method, or cannot be read");
    }
    if (!has_key_giver(turns, index, begun)) {
        return refuse_locking(deploy, name,
                              "no other node is unlocked, so it would need the shares");
    }
    status = deploy_ask_password(deploy, false);
    if (status == EXIT_DONE) {
        status = deploy_command(deploy, true, arguments, "reading the unlock policy", &policy);
    }
    if (status == EXIT_DONE && !json_is_true(json_object_get(policy, "members"))) {
        return refuse_locking(
            deploy, name,
            "nodes unlock each other only after `quadhsm cluster unlock-policy --members allow`");
    }
    return status;
}

/* ---- the turns ---- */

/* The cluster may have changed since the plan, so the check is repeated just before the stop. */
static int restart_node(struct deploy *deploy, unsigned index, void *data)
{
    struct restart *restart = data;
    int status = deploy_look_at(deploy, index, &restart->turns.seen[index]);

    if (status == EXIT_DONE) {
        status = deploy_check_reached(deploy, restart->turns.seen);
    }
    if (status == EXIT_DONE) {
        status = check_unlocking(&restart->turns, index, true);
    }
    if (status == EXIT_DONE) {
        status = deploy_turns_restart(&restart->turns, index);
    }
    return status == EXIT_DONE ? save_progress(restart, deploy->config->hosts[index].name) : status;
}

static void say_done(const struct deploy *deploy, const char *name)
{
    output_say(&deploy->cli->output, "done: %s: restarted", name);
    (void)fflush(deploy->cli->output.out);
}

static int restart_nodes(struct restart *restart)
{
    struct deploy_turns *turns = &restart->turns;
    struct deploy *deploy = turns->deploy;
    unsigned ended = 0;

    for (unsigned i = 0; i < turns->count; i++) {
        unsigned index = turns->order[i];
        const char *name = deploy->config->hosts[index].name;
        int status = deploy_turns_take(turns, index, restart_node, restart);

        if (status != EXIT_DONE) {
            output_say(&deploy->cli->output,
                       "stopped at %s%s. Remove the cause and run the same command again", name,
                       deploy_is_interrupted(deploy, index) ? ", which stays drained" : "");
            return status;
        }
        say_done(deploy, name);
    }
    return deploy_end_cycles(deploy, &ended);
}

static int restart_gateways(struct restart *restart)
{
    const struct deploy *deploy = restart->turns.deploy;

    for (unsigned i = 0; i < restart->gateway_count; i++) {
        const char *name = deploy->config->gateways[restart->gateways[i]].host.name;
        int status = deploy_gateway_start(deploy, restart->gateways[i], GATEWAY_RESTART);

        if (status == EXIT_DONE) {
            status = save_progress(restart, name);
        }
        if (status != EXIT_DONE) {
            return status;
        }
        (void)json_array_append_new(restart->turns.changed, json_string(name));
        say_done(deploy, name);
    }
    return EXIT_DONE;
}

/* ---- the command ---- */

static void say_turn(const struct deploy *deploy, const char *name, const struct deploy_seen *seen)
{
    const char *remark = "";

    if (!is_running(seen)) {
        remark = ", which is down";
    } else if (seen->former_build) {
        remark = ", which then runs the build that was installed since its start";
    } else if (seen->replaced_libraries) {
        remark = ", which runs on replaced libraries";
    }
    output_say(&deploy->cli->output, "  %s%s", name, remark);
}

static void say_plan(const struct restart *restart)
{
    const struct deploy_turns *turns = &restart->turns;
    const struct deploy *deploy = turns->deploy;
    const struct output *output = &deploy->cli->output;

    output_say(output, "cluster %s: restart one after the other", deploy->config->cluster);
    for (unsigned i = 0; i < turns->count; i++) {
        say_turn(deploy, deploy->config->hosts[turns->order[i]].name,
                 &turns->seen[turns->order[i]]);
    }
    for (unsigned i = 0; i < restart->gateway_count; i++) {
        unsigned index = restart->gateways[i];

        say_turn(deploy, deploy->config->gateways[index].host.name, &turns->gateways[index]);
    }
    if (json_array_size(json_object_get(restart->progress, "done")) > 0) {
        output_say(output, "note: this continues an earlier run; to start anew, delete %s",
                   restart->path);
    }
    if (restart->gateway_count > 0) {
        output_say(output, "note: a gateway refuses its callers while it restarts");
    }
    deploy_turns_say_notes(turns);
}

/* Everything that may refuse the command before it changes anything. */
static int prepare(struct restart *restart)
{
    struct deploy_turns *turns = &restart->turns;
    struct deploy *deploy = turns->deploy;
    int status = check_names(deploy);

    if (status == EXIT_DONE) {
        status = deploy_turns_open(turns);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    choose_hosts(restart);
    say_plan(restart);
    for (unsigned i = 0; status == EXIT_DONE && i < turns->count; i++) {
        status = check_unlocking(turns, turns->order[i], false);
    }
    if (status == EXIT_DONE && turns->count + restart->gateway_count > 0) {
        status = cli_confirm(deploy->cli, "restart these services of cluster %s",
                             deploy->config->cluster);
    }
    return status == EXIT_DONE && turns->count > 0 ? deploy_ask_password(deploy, false) : status;
}

static int run(struct restart *restart)
{
    int status = prepare(restart);

    if (status == EXIT_DONE) {
        status = restart_nodes(restart);
    }
    if (status == EXIT_DONE) {
        status = restart_gateways(restart);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    status = deploy_turns_check_complete(&restart->turns);
    if (status == EXIT_DONE) {
        status = deploy_turns_finish(&restart->turns, NULL);
    }
    (void)unlink(restart->path);
    return status;
}

static int begin(struct deploy *deploy)
{
    MEMORY_SCOPED char *path = cli_path(deploy->config->output, "restarted-by-deploy");
    JSON_SCOPED json_t *progress = path != NULL ? load_progress(&deploy->cli->options, path) : NULL;
    struct restart restart = {.turns.deploy = deploy, .path = path, .progress = progress};
    int status;

    if (progress == NULL) {
        return output_fail(&deploy->cli->output, QH_ENOMEM, NULL, "planning the restart");
    }
    status = run(&restart);
    deploy_turns_close(&restart.turns);
    return status;
}

int deploy_run_restart(struct cli *cli)
{
    return deploy_session(cli, begin);
}
