/* `quadhsm deploy upgrade` installs packages on one node after the other. */
#include "cli/deploy/deploy.h"

#include <string.h>

#include "cli/deploy/rolling.h"
#include "cli/term/progress.h"

struct upgrade {
    struct deploy *deploy;
    struct deploy_seen seen[NODES_MAX];
    unsigned order[NODES_MAX]; /* the hosts that need work, in order */
    unsigned count;
};

/* ---- which hosts, in which order ---- */

/* A node that is down, or that an earlier run left drained, goes first, because the other upgrades
 * wait for all nodes. Witnesses follow, because they serve no clients. The leader is last, so that
 * leadership moves only once. */
static unsigned rank(const struct upgrade *upgrade, unsigned index)
{
    const struct deploy_seen *seen = &upgrade->seen[index];

    if (seen->state[0] == '\0' || deploy_is_interrupted(upgrade->deploy, index)) {
        return 0;
    }
    return !node_kind_serves(upgrade->deploy->config->hosts[index].kind) ? 1
           : seen->leading                                               ? 3
                                                                         : 2;
}

static bool needs_packages(const struct upgrade *upgrade, unsigned index)
{
    const struct deploy_seen *seen = &upgrade->seen[index];

    return seen->compared != 0 ||
           (upgrade->deploy->config->chaos && !seen->has_chaos &&
            deploy_packages_has(&upgrade->deploy->packages, "quadhsm-chaos"));
}

static void choose_hosts(struct upgrade *upgrade)
{
    for (unsigned wanted = 0; wanted <= 3; wanted++) {
        for (unsigned i = 0; i < upgrade->deploy->config->host_count; i++) {
            if (rank(upgrade, i) == wanted &&
                (wanted == 0 || needs_packages(upgrade, i) || upgrade->seen[i].former_build)) {
                upgrade->order[upgrade->count++] = i;
            }
        }
    }
}

static int check_hosts(const struct upgrade *upgrade)
{
    const struct deploy *deploy = upgrade->deploy;
    int status = deploy_check_reached(deploy, upgrade->seen);

    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->host_count; i++) {
        const struct deploy_seen *seen = &upgrade->seen[i];
        const char *name = deploy->config->hosts[i].name;

        if (seen->version[0] == '\0' || !deploy_seen_member(seen)) {
            status = deploy_fail(deploy, EXIT_FAILED, "add it with `quadhsm deploy apply`",
                                 "%s is not a node of the cluster yet", name);
        } else if (seen->compared > 0 && !deploy->back) {
            status = deploy_fail(
                deploy, EXIT_FAILED,
                "name the folder of the newer packages, or go back with --back DIR",
                "%s has %s, which is newer than %s", name, seen->version, deploy->packages.version);
        }
    }
    return status;
}

/* ---- one host ---- */

/* Install the packages, restart the node and check that it is back. An interrupted run may have
 * done part of this. */
static int change_host(struct deploy *deploy, unsigned index, void *data)
{
    struct upgrade *upgrade = data;
    bool chosen[NODES_MAX] = {false};
    const bool no_configs[NODES_MAX] = {false};
    const char *name = deploy->config->hosts[index].name;
    int status = EXIT_DONE;

    chosen[index] = true;
    if (needs_packages(upgrade, index)) {
        status = deploy_install(deploy, chosen);
    }
    if (status == EXIT_DONE) {
        status = deploy_start(deploy, chosen, no_configs);
    }
    if (status == EXIT_DONE) {
        status = deploy_look(deploy, upgrade->seen);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (strcmp(upgrade->seen[index].state, "locked") == 0) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "run `quadhsm node unlock` on this host, then this command again",
                           "%s is locked after its restart", name);
    }
    if (upgrade->seen[index].compared != 0 || upgrade->seen[index].former_build) {
        return deploy_fail(deploy, EXIT_FAILED, "look at `journalctl -u quadhsmd` on this host",
                           "%s does not run %s after its restart", name, deploy->packages.version);
    }
    return EXIT_DONE;
}

static void say_stopped(const struct upgrade *upgrade, unsigned index)
{
    const struct deploy *deploy = upgrade->deploy;

    output_say(&deploy->cli->output,
               "stopped at %s%s. The other nodes serve clients. Remove the cause and run the same "
               "command again, or go back: quadhsm deploy upgrade %s --back DIR, with the folder "
               "of the previous packages",
               deploy->config->hosts[index].name,
               deploy_is_interrupted(deploy, index) ? ", which stays drained" : "",
               options_argument(&deploy->cli->options, 0));
}

static int change_hosts(struct upgrade *upgrade)
{
    struct deploy *deploy = upgrade->deploy;
    int status = EXIT_DONE;

    for (unsigned i = 0; status == EXIT_DONE && i < upgrade->count; i++) {
        const char *name = deploy->config->hosts[upgrade->order[i]].name;
        struct progress *progress = progress_begin(&deploy->cli->output, true, name);

        status = deploy_cycle(deploy, upgrade->order[i], change_host, upgrade);
        progress_end(progress);
        if (status == EXIT_DONE) {
            output_say(&deploy->cli->output, "done: %s runs %s", name, deploy->packages.version);
            (void)fflush(deploy->cli->output.out);
        } else {
            say_stopped(upgrade, upgrade->order[i]);
        }
    }
    return status;
}

/* ---- the command ---- */

static void say_plan(const struct upgrade *upgrade)
{
    const struct deploy *deploy = upgrade->deploy;
    int width = 0;

    output_say(&deploy->cli->output, "cluster %s: %s to %s, one node after the other",
               deploy->config->cluster, deploy->back ? "back" : "upgrade",
               deploy->packages.version);
    for (unsigned i = 0; i < upgrade->count; i++) {
        int length = (int)strlen(deploy->config->hosts[upgrade->order[i]].name);

        width = length > width ? length : width;
    }
    for (unsigned i = 0; i < upgrade->count; i++) {
        output_say(&deploy->cli->output, "  %-*s  %s", width,
                   deploy->config->hosts[upgrade->order[i]].name,
                   upgrade->seen[upgrade->order[i]].version);
    }
    if (upgrade->count > 0 && deploy->config->host_count <= 2) {
        output_say(&deploy->cli->output, "note: changes wait while a node restarts");
    }
    (void)fflush(deploy->cli->output.out);
}

static int finish(struct upgrade *upgrade)
{
    struct deploy *deploy = upgrade->deploy;
    json_t *state = NULL;
    json_t *hosts;
    int status = deploy_await_cluster(deploy, NULL, upgrade->count > 0, &state);

    if (status != EXIT_DONE) {
        return status;
    }
    hosts = json_array();
    for (unsigned i = 0; i < upgrade->count; i++) {
        (void)json_array_append_new(hosts,
                                    json_string(deploy->config->hosts[upgrade->order[i]].name));
    }
    output_json_only(
        &deploy->cli->output,
        json_pack("{s:o, s:s, s:o, s:O, s:O}", "cluster", cli_json_text(deploy->config->cluster),
                  "version", deploy->packages.version, "changed", hosts, "health",
                  json_object_get(state, "health"), "verdict", json_object_get(state, "verdict")));
    if (upgrade->count == 0) {
        output_say(&deploy->cli->output, "nothing was changed: all nodes run %s",
                   deploy->packages.version);
    }
    output_say(&deploy->cli->output, "%s  %s", deploy->config->cluster,
               deploy_json_text(state, "verdict"));
    json_decref(state);
    return EXIT_DONE;
}

static int run(struct upgrade *upgrade)
{
    struct deploy *deploy = upgrade->deploy;
    unsigned ended = 0;
    int status = deploy_look(deploy, upgrade->seen);

    if (status == EXIT_DONE) {
        status = check_hosts(upgrade);
    }
    if (status == EXIT_DONE && !deploy_has_client(deploy)) {
        status = deploy_fail(deploy, EXIT_FAILED,
                             "name the client.yaml of an administrator with --config",
                             "%s is not there", deploy->client);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    choose_hosts(upgrade);
    say_plan(upgrade);
    if (upgrade->count > 0) {
        status = deploy_ask_password(deploy, false);
    }
    if (status == EXIT_DONE) {
        status = change_hosts(upgrade);
    }
    if (status == EXIT_DONE) {
        status = deploy_end_cycles(deploy, &ended);
    }
    return status == EXIT_DONE ? finish(upgrade) : status;
}

static int begin(struct deploy *deploy)
{
    struct upgrade upgrade = {.deploy = deploy};
    int status;

    deploy->back = options_text(&deploy->cli->options, "back") != NULL;
    if (deploy_packages_folder(deploy) == NULL) {
        return output_misuse(
            &deploy->cli->output,
            "name the folder of the new packages with --packages DIR, or as packages: in the file");
    }
    status = deploy_open_packages(deploy);
    return status == EXIT_DONE ? run(&upgrade) : status;
}

int deploy_run_upgrade(struct cli *cli)
{
    if (options_text(&cli->options, "back") != NULL &&
        options_text(&cli->options, "packages") != NULL) {
        return output_misuse(&cli->output,
                             "--back names the packages itself; leave --packages out");
    }
    return deploy_session(cli, begin);
}
