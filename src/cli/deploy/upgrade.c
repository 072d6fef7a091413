/* `quadhsm deploy upgrade` installs packages on one node after the other. */
#include "cli/deploy/deploy.h"

#include <string.h>

#include "base/text.h"
#include "cli/deploy/gateway.h"
#include "cli/deploy/turns.h"

/* ---- which hosts ---- */

/* A package that is only half installed has no version. */
static bool has_other_version(const struct deploy_seen *seen)
{
    return seen->compared != 0 || seen->version[0] == '\0';
}

static bool needs_packages(const struct deploy_turns *upgrade, unsigned index)
{
    const struct deploy_seen *seen = &upgrade->seen[index];

    return has_other_version(seen) ||
           (upgrade->deploy->config->chaos && !seen->has_chaos &&
            deploy_packages_has(&upgrade->deploy->packages, "quadhsm-chaos"));
}

static int check_direction(const struct deploy *deploy, const char *name,
                           const struct deploy_seen *seen)
{
    if (seen->compared > 0 && !deploy->back) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "name the folder of the newer packages, or go back with --back DIR",
                           "%s has %s, which is newer than %s", name, seen->version,
                           deploy->packages.version);
    }
    return EXIT_DONE;
}

static bool gateway_needs_turn(const struct deploy_seen *seen)
{
    return seen->has_data && seen->edits.config != SEEN_CONFIG_NONE &&
           (has_other_version(seen) || strcmp(seen->service, "active") != 0);
}

static void add_refusal(const char *name, const struct deploy_seen *seen, struct text *refusals)
{
    if (seen->refusal[0] != '\0') {
        text_add(refusals, "%s: %s\n", name, seen->refusal);
    }
}

/* An upgrade that could not reach its last host does not begin. */
static int check_packages(const struct deploy_turns *upgrade)
{
    const struct deploy_config *config = upgrade->deploy->config;
    char detail[DEPLOY_DETAIL_ROOM];
    struct text refusals = text_begin(detail, sizeof(detail), "");

    for (unsigned i = 0; i < config->host_count; i++) {
        if (needs_packages(upgrade, i)) {
            add_refusal(config->hosts[i].name, &upgrade->seen[i], &refusals);
        }
    }
    for (unsigned i = 0; i < config->gateway_count; i++) {
        if (gateway_needs_turn(&upgrade->gateways[i])) {
            add_refusal(config->gateways[i].host.name, &upgrade->gateways[i], &refusals);
        }
    }
    if (detail[0] != '\0') {
        return deploy_fail(upgrade->deploy, EXIT_FAILED, detail,
                           "the packages do not fit all hosts, so nothing was changed");
    }
    return EXIT_DONE;
}

static int choose_hosts(struct deploy_turns *upgrade)
{
    const struct deploy *deploy = upgrade->deploy;
    uint64_t hosts = 0;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        int status = check_direction(deploy, deploy->config->hosts[i].name, &upgrade->seen[i]);

        if (status != EXIT_DONE) {
            return status;
        }
        if (needs_packages(upgrade, i) || upgrade->seen[i].former_build) {
            hosts |= DEPLOY_HOST(i);
        }
    }
    deploy_turns_order(upgrade, hosts);
    return check_packages(upgrade);
}

/* ---- one host ---- */

/* Install the packages, restart the node and check that it is back. An interrupted run may have
 * done part of this. */
static int change_host(struct deploy *deploy, unsigned index, void *data)
{
    struct deploy_turns *upgrade = data;
    const char *name = deploy->config->hosts[index].name;
    int status = EXIT_DONE;

    if (needs_packages(upgrade, index)) {
        status = deploy_install_at(deploy, &deploy->config->hosts[index], false,
                                   &upgrade->seen[index].choice);
    }
    if (status == EXIT_DONE) {
        status = deploy_turns_restart(upgrade, index);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (has_other_version(&upgrade->seen[index]) || upgrade->seen[index].former_build) {
        return deploy_fail(deploy, EXIT_FAILED, "look at `journalctl -u quadhsmd` on this host",
                           "%s does not run %s after its restart", name, deploy->packages.version);
    }
    return EXIT_DONE;
}

static void say_stopped(const struct deploy_turns *upgrade, unsigned index)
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

static int change_hosts(struct deploy_turns *upgrade)
{
    struct deploy *deploy = upgrade->deploy;
    int status = EXIT_DONE;

    for (unsigned i = 0; status == EXIT_DONE && i < upgrade->count; i++) {
        const char *name = deploy->config->hosts[upgrade->order[i]].name;

        status = deploy_turns_take(upgrade, upgrade->order[i], change_host, upgrade);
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
static int change_gateways(struct deploy_turns *upgrade)
{
    struct deploy *deploy = upgrade->deploy;
    struct deploy_seen *seen = upgrade->gateways;
    int status = deploy_gateway_look(deploy, false, seen);

    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->gateway_count; i++) {
        const char *name = deploy->config->gateways[i].host.name;

        if (!gateway_needs_turn(&seen[i])) {
            continue;
        }
        status = check_direction(deploy, name, &seen[i]);
        if (status == EXIT_DONE) {
            status =
                deploy_install_at(deploy, &deploy->config->gateways[i].host, true, &seen[i].choice);
        }
        if (status == EXIT_DONE) {
            status = deploy_gateway_start(deploy, i, GATEWAY_RESTART);
        }
        if (status == EXIT_DONE) {
            (void)json_array_append_new(upgrade->changed, json_string(name));
            output_say(&deploy->cli->output, "done: %s runs %s", name, deploy->packages.version);
        }
    }
    return status;
}

/* ---- the command ---- */

static void say_plan(const struct deploy_turns *upgrade)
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
    deploy_turns_say_notes(upgrade);
}

static int finish(const struct deploy_turns *upgrade)
{
    const struct output *output = &upgrade->deploy->cli->output;
    const char *version = upgrade->deploy->packages.version;
    int status = deploy_turns_check_complete(upgrade);

    if (status != EXIT_DONE) {
        output_say(output,
                   "all other nodes run %s. Run the same command again when ssh reaches all hosts",
                   version);
        return status;
    }
    if (json_array_size(upgrade->changed) == 0) {
        output_say(output, "nothing was changed: all nodes run %s", version);
    }
    return deploy_turns_finish(upgrade, version);
}

static int run(struct deploy_turns *upgrade)
{
    struct deploy *deploy = upgrade->deploy;
    unsigned ended = 0;
    int status = deploy_turns_open(upgrade);

    if (status == EXIT_DONE) {
        status = choose_hosts(upgrade);
    }
    if (status != EXIT_DONE) {
        return status;
    }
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
    return status == EXIT_DONE ? finish(upgrade) : status;
}

static int begin(struct deploy *deploy)
{
    SCOPED(deploy_turns_close) struct deploy_turns upgrade = {.deploy = deploy};
    int status;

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
