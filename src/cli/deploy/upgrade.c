/* `quadhsm deploy upgrade` installs packages on one node after the other. */
#include "cli/deploy/deploy.h"

#include <string.h>

#include "base/os/thread.h"
#include "cli/deploy/gateway.h"
#include "cli/deploy/rolling.h"
#include "cli/term/progress.h"

#define STARTING_LOOKS 25u /* longer than MEMBER_KEY_NEAR_MS */
#define STARTING_US 500000u

struct upgrade {
    struct deploy *deploy;
    struct deploy_seen seen[NODES_MAX];
    unsigned order[NODES_MAX]; /* the hosts that need work, in order */
    unsigned count;
    bool gateways[DEPLOY_GATEWAYS_MAX]; /* those that were changed */
};

/* ---- which hosts, in which order ---- */

/* A node that is down goes first, because the other upgrades wait for it, and then one that an
 * earlier run left drained. Witnesses follow, because they serve no clients. A build that fails at
 * a replica costs no vote. The leader is last, so that leadership moves as seldom as possible. */
enum rank {
    RANK_DOWN,
    RANK_DRAINED,
    RANK_ABSENT,
    RANK_WITNESS,
    RANK_REPLICA,
    RANK_FOLLOWER,
    RANK_LEADER
};

static enum rank rank(const struct upgrade *upgrade, unsigned index)
{
    const struct deploy_seen *seen = &upgrade->seen[index];

    if (upgrade->deploy->absent[index]) {
        return RANK_ABSENT;
    }
    if (seen->state[0] == '\0' || deploy_is_interrupted(upgrade->deploy, index)) {
        return seen->state[0] == '\0' ? RANK_DOWN : RANK_DRAINED;
    }
    if (!node_kind_may_lead(seen->kind)) {
        return node_kind_votes(seen->kind) ? RANK_WITNESS : RANK_REPLICA;
    }
    return seen->leading ? RANK_LEADER : RANK_FOLLOWER;
}

/* Replicas that are down before the upgrade do not hold it up. The node at which an earlier run
 * stopped is no such replica, because the new build may be the cause. Only the cluster knows the
 * role of a node that is down. */
static void find_absent(struct upgrade *upgrade, const json_t *state)
{
    struct deploy *deploy = upgrade->deploy;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        deploy->absent[i] = upgrade->seen[i].state[0] == '\0' &&
                            !deploy_is_interrupted(deploy, i) &&
                            deploy_is_replica(state, deploy->config->hosts[i].name);
    }
}

/* A package that is only half installed has no version. */
static bool has_other_version(const struct deploy_seen *seen)
{
    return seen->compared != 0 || seen->version[0] == '\0';
}

static bool needs_packages(const struct upgrade *upgrade, unsigned index)
{
    const struct deploy_seen *seen = &upgrade->seen[index];

    return has_other_version(seen) ||
           (upgrade->deploy->config->chaos && !seen->has_chaos &&
            deploy_packages_has(&upgrade->deploy->packages, "quadhsm-chaos"));
}

static void choose_hosts(struct upgrade *upgrade)
{
    for (enum rank wanted = RANK_DOWN; wanted <= RANK_LEADER; wanted++) {
        for (unsigned i = 0; i < upgrade->deploy->config->host_count; i++) {
            const struct deploy_seen *seen = &upgrade->seen[i];

            /* A node that was unlocked after an earlier run would only be locked again. */
            if (seen->reached && rank(upgrade, i) == wanted &&
                (seen->state[0] == '\0' || needs_packages(upgrade, i) || seen->former_build ||
                 (wanted <= RANK_ABSENT && strcmp(seen->state, "locked") == 0))) {
                upgrade->order[upgrade->count++] = i;
            }
        }
    }
}

static int check_hosts(const struct upgrade *upgrade, const json_t *state)
{
    const struct deploy *deploy = upgrade->deploy;
    int status = deploy_check_reached(deploy, upgrade->seen);

    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->host_count; i++) {
        const struct deploy_seen *seen = &upgrade->seen[i];
        const char *name = deploy->config->hosts[i].name;

        if (!seen->reached) {
            continue;
        }
        if (!deploy_seen_member(seen)) {
            status = deploy_fail(deploy, EXIT_FAILED, "add it with `quadhsm deploy apply`",
                                 "%s is not a node of the cluster yet", name);
        } else if (deploy_is_former(state, name, seen)) {
            status = deploy_fail(deploy, EXIT_FAILED, "`quadhsm deploy plan` says what to do",
                                 "%s is no node of the cluster", name);
        } else if (seen->compared > 0 && !deploy->back) {
            status = deploy_fail(
                deploy, EXIT_FAILED,
                "name the folder of the newer packages, or go back with --back DIR",
                "%s has %s, which is newer than %s", name, seen->version, deploy->packages.version);
        }
    }
    return status;
}

/* The package restarts a gateway, even in the turn of a node on the same machine. */
static int check_gateways(struct deploy *deploy)
{
    struct deploy_seen seen[DEPLOY_GATEWAYS_MAX];
    int status = deploy_gateway_look(deploy, false, seen);

    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->gateway_count; i++) {
        if (seen[i].wrong_file && strcmp(seen[i].service, "active") == 0) {
            status = deploy_fail(deploy, EXIT_FAILED,
                                 "`quadhsm-gateway --config " GATEWAY_CONFIG_PATH
                                 " --check` there says what is wrong",
                                 "%s would not start again", deploy->config->gateways[i].host.name);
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
    const char *name = deploy->config->hosts[index].name;
    int status = EXIT_DONE;

    if (needs_packages(upgrade, index)) {
        status = deploy_install(deploy, DEPLOY_HOST(index));
    }
    if (status == EXIT_DONE) {
        status = deploy_start(deploy, DEPLOY_HOST(index), 0, NULL);
    }
    /* A node that asks the others for its key is starting, until it finds that it stays locked. */
    for (unsigned i = 0; status == EXIT_DONE && i < STARTING_LOOKS; i++) {
        status = deploy_look_at(deploy, index, &upgrade->seen[index]);
        if (strcmp(upgrade->seen[index].state, "starting") != 0) {
            break;
        }
        thread_sleep_us(STARTING_US);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (strcmp(upgrade->seen[index].state, "locked") == 0) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "run `quadhsm node unlock` on this host, then this command again",
                           "%s is locked after its restart", name);
    }
    if (has_other_version(&upgrade->seen[index]) || upgrade->seen[index].former_build) {
        return deploy_fail(deploy, EXIT_FAILED, "look at `journalctl -u quadhsmd` on this host",
                           "%s does not run %s after its restart", name, deploy->packages.version);
    }
    return EXIT_DONE;
}

static void say_stopped(const struct upgrade *upgrade, unsigned index)
{
    const struct deploy *deploy = upgrade->deploy;

    output_say(&deploy->cli->output,
               "stopped at %s%s. Remove the cause and run the same "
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

        deploy->absent[upgrade->order[i]] = false;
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

/* Gateways follow the nodes. The package restarts a gateway, but ignores a failure of that. */
static int change_gateways(struct upgrade *upgrade)
{
    struct deploy *deploy = upgrade->deploy;
    struct deploy_seen seen[DEPLOY_GATEWAYS_MAX];
    int status = deploy_gateway_look(deploy, true, seen);

    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->gateway_count; i++) {
        const char *name = deploy->config->gateways[i].host.name;

        if (!seen[i].has_data || seen[i].edits.config == SEEN_CONFIG_NONE ||
            (!has_other_version(&seen[i]) && strcmp(seen[i].service, "active") == 0)) {
            continue;
        }
        if (seen[i].compared > 0 && !deploy->back) {
            return deploy_fail(deploy, EXIT_FAILED,
                               "name the folder of the newer packages, or go back with --back DIR",
                               "%s has %s, which is newer than %s", name, seen[i].version,
                               deploy->packages.version);
        }
        status = deploy_install_gateway(deploy, i);
        status = status == EXIT_DONE ? deploy_gateway_start(deploy, i, GATEWAY_RESTART) : status;
        if (status == EXIT_DONE) {
            upgrade->gateways[i] = true;
            output_say(&deploy->cli->output, "done: %s runs %s", name, deploy->packages.version);
        }
    }
    return status;
}

/* ---- the command ---- */

static void say_plan(const struct upgrade *upgrade)
{
    const struct deploy *deploy = upgrade->deploy;
    unsigned replicas = deploy_config_count(deploy->config, NODE_KIND_REPLICA, NULL);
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
    if (upgrade->count > 0 && deploy->config->host_count - replicas <= 2) {
        output_say(&deploy->cli->output, "note: changes wait while a %s restarts",
                   replicas > 0 ? "voter" : "node");
    }
    (void)fflush(deploy->cli->output.out);
}

/* The upgrade is incomplete if it has passed over replicas whose hosts were not reached. */
static int check_complete(struct upgrade *upgrade)
{
    struct deploy *deploy = upgrade->deploy;
    int status;

    memset(deploy->absent, 0, sizeof(deploy->absent));
    status = deploy_check_reached(deploy, upgrade->seen);
    if (status != EXIT_DONE) {
        output_say(
            &deploy->cli->output,
            "all other nodes run %s. Run the same command again when ssh reaches all replicas",
            deploy->packages.version);
    }
    return status;
}

static int finish(struct upgrade *upgrade)
{
    struct deploy *deploy = upgrade->deploy;
    JSON_SCOPED json_t *state = NULL;
    json_t *hosts;
    bool changed;
    int status = deploy_await_cluster(deploy, NULL, upgrade->count > 0, &state);

    if (status != EXIT_DONE) {
        return status;
    }
    hosts = json_array();
    for (unsigned i = 0; i < upgrade->count; i++) {
        (void)json_array_append_new(hosts,
                                    json_string(deploy->config->hosts[upgrade->order[i]].name));
    }
    for (unsigned i = 0; i < deploy->config->gateway_count; i++) {
        if (upgrade->gateways[i]) {
            (void)json_array_append_new(hosts, json_string(deploy->config->gateways[i].host.name));
        }
    }
    changed = json_array_size(hosts) > 0;
    output_json_only(
        &deploy->cli->output,
        json_pack("{s:o, s:s, s:o, s:O, s:O}", "cluster", cli_json_text(deploy->config->cluster),
                  "version", deploy->packages.version, "changed", hosts, "health",
                  json_object_get(state, "health"), "verdict", json_object_get(state, "verdict")));
    if (!changed) {
        output_say(&deploy->cli->output, "nothing was changed: all nodes run %s",
                   deploy->packages.version);
    }
    output_say(&deploy->cli->output, "%s  %s", deploy->config->cluster,
               cli_json_field_text(state, "verdict"));
    return EXIT_DONE;
}

static int run(struct upgrade *upgrade)
{
    struct deploy *deploy = upgrade->deploy;
    unsigned ended = 0;
    JSON_SCOPED json_t *state = NULL;
    int status = deploy_look(deploy, upgrade->seen);

    status = status == EXIT_DONE ? deploy_ask_cluster(deploy, upgrade->seen, &state) : status;
    if (status == EXIT_DONE) {
        find_absent(upgrade, state);
        status = check_hosts(upgrade, state);
    }
    status = status == EXIT_DONE ? check_gateways(deploy) : status;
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
    if (status == EXIT_DONE) {
        status = change_gateways(upgrade);
    }
    if (status == EXIT_DONE) {
        status = check_complete(upgrade);
    }
    return status == EXIT_DONE ? finish(upgrade) : status;
}

static int begin(struct deploy *deploy)
{
    struct upgrade upgrade = {.deploy = deploy};
    int status;

    deploy->keeps_files = true;
    deploy->back = cli_given(deploy->cli, "back");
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
    if (cli_given(cli, "back") && cli_given(cli, "packages")) {
        return output_misuse(&cli->output,
                             "--back names the packages itself; leave --packages out");
    }
    return deploy_session(cli, begin);
}
