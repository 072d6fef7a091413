/* Chooses and takes the turns of an upgrade or a restart. See turns.h. */
#include "cli/deploy/turns.h"

#include <string.h>

#include "base/os/thread.h"
#include "base/text.h"
#include "cli/deploy/gateway.h"
#include "cli/term/progress.h"

#define STARTING_LOOKS 25u /* longer than MEMBER_KEY_NEAR_MS */
#define STARTING_US 500000u

/* ---- the hosts ---- */

bool deploy_turns_concern(const struct deploy *deploy, const char *name)
{
    const struct options *options = &deploy->cli->options;

    for (unsigned i = 1; i < options->argument_count; i++) {
        if (strcmp(options_argument(options, i), name) == 0) {
            return true;
        }
    }
    return options->argument_count == 1;
}

/* Nobody waits for a host that was not reached, or for a node that is down and gets no turn. The
 * same holds for a replica that is down, unless an earlier run stopped there and may be the cause.
 * Only the cluster knows the role of a node that is down. */
static bool is_absent(const struct deploy_turns *turns, unsigned index)
{
    const struct deploy *deploy = turns->deploy;
    const char *name = deploy->config->hosts[index].name;

    if (turns->seen[index].state[0] != '\0') {
        return false;
    }
    return !turns->seen[index].reached || !deploy_turns_concern(deploy, name) ||
           (deploy_is_replica(turns->state, name) && !deploy_is_interrupted(deploy, index));
}

static int check_nodes(const struct deploy_turns *turns)
{
    const struct deploy *deploy = turns->deploy;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        const struct deploy_seen *seen = &turns->seen[i];
        const char *name = deploy->config->hosts[i].name;

        if (!seen->reached || !deploy_turns_concern(deploy, name)) {
            continue;
        }
        if (!deploy_seen_member(seen)) {
            return deploy_fail(deploy, EXIT_FAILED, "add it with `quadhsm deploy apply`",
                               "%s is not a node of the cluster yet", name);
        }
        if (deploy_is_former(turns->state, name, seen)) {
            return deploy_fail(deploy, EXIT_FAILED, "`quadhsm deploy plan` says what to do",
                               "%s is no node of the cluster", name);
        }
    }
    return EXIT_DONE;
}

/* This precedes all turns, because new packages restart a gateway on a node's machine. */
static int check_gateways(struct deploy_turns *turns)
{
    const struct deploy *deploy = turns->deploy;
    int status = deploy_gateway_look(deploy, false, turns->gateways);

    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->gateway_count; i++) {
        const struct deploy_seen *seen = &turns->gateways[i];
        const char *name = deploy->config->gateways[i].host.name;

        if (seen->wrong_file && strcmp(seen->service, "active") == 0 &&
            deploy_turns_concern(deploy, name)) {
            status = deploy_fail(deploy, EXIT_FAILED,
                                 "`quadhsm-gateway --config " GATEWAY_CONFIG_PATH
                                 " --check` there says what is wrong",
                                 "%s would not start again", name);
        }
    }
    return status;
}

int deploy_turns_open(struct deploy_turns *turns)
{
    struct deploy *deploy = turns->deploy;
    int status = deploy_look(deploy, turns->seen);
    bool any_reached = false;

    deploy->keeps_files = true;
    turns->changed = json_array();
    if (status == EXIT_DONE) {
        status = deploy_ask_cluster(deploy, turns->seen, &turns->state);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        any_reached = any_reached || turns->seen[i].reached;
    }
    for (unsigned i = 0; any_reached && i < deploy->config->host_count; i++) {
        deploy->absent[i] = is_absent(turns, i);
    }
    status = deploy_check_reached(deploy, turns->seen);
    if (status == EXIT_DONE) {
        status = check_nodes(turns);
    }
    if (status == EXIT_DONE) {
        status = check_gateways(turns);
    }
    return status == EXIT_DONE ? deploy_need_client(deploy) : status;
}

void deploy_turns_close(struct deploy_turns *turns)
{
    json_decref(turns->state);
    json_decref(turns->changed);
}

/* ---- the plan ---- */

/* A node that is down goes first, because the other turns wait for it, and then one that an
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

static enum rank rank(const struct deploy_turns *turns, unsigned index)
{
    const struct deploy_seen *seen = &turns->seen[index];

    if (turns->deploy->absent[index]) {
        return RANK_ABSENT;
    }
    if (seen->state[0] == '\0' || deploy_is_interrupted(turns->deploy, index)) {
        return seen->state[0] == '\0' ? RANK_DOWN : RANK_DRAINED;
    }
    if (!node_kind_may_lead(seen->kind)) {
        return node_kind_votes(seen->kind) ? RANK_WITNESS : RANK_REPLICA;
    }
    return seen->leading ? RANK_LEADER : RANK_FOLLOWER;
}

void deploy_turns_order(struct deploy_turns *turns, uint64_t hosts)
{
    const struct deploy *deploy = turns->deploy;

    for (enum rank wanted = RANK_DOWN; wanted <= RANK_LEADER; wanted++) {
        for (unsigned i = 0; i < deploy->config->host_count; i++) {
            const struct deploy_seen *seen = &turns->seen[i];
            /* A node that was unlocked after an earlier run would only be locked again. */
            bool down = seen->state[0] == '\0' ||
                        (wanted <= RANK_ABSENT && strcmp(seen->state, "locked") == 0);

            if (seen->reached && rank(turns, i) == wanted &&
                (down || (hosts & DEPLOY_HOST(i)) != 0) &&
                deploy_turns_concern(deploy, deploy->config->hosts[i].name)) {
                turns->order[turns->count++] = i;
            }
        }
    }
}

/* The concerned nodes and gateways that ssh did not reach. */
struct missed {
    char names[400];
    char errors[DEPLOY_DETAIL_ROOM];
};

static void add_missed(const struct deploy *deploy, const char *name,
                       const struct deploy_seen *seen, struct missed *missed)
{
    size_t length = strlen(seen->error);

    if (!seen->reached && deploy_turns_concern(deploy, name)) {
        (void)text_join(missed->names, sizeof missed->names, ", ", "%s", name);
        (void)text_append(missed->errors, sizeof missed->errors, "%s: %s%s", name, seen->error,
                          length > 0 && seen->error[length - 1] == '\n' ? "" : "\n");
    }
}

static bool find_missed(const struct deploy_turns *turns, struct missed *missed)
{
    const struct deploy *deploy = turns->deploy;

    *missed = (struct missed){.names = ""};
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        add_missed(deploy, deploy->config->hosts[i].name, &turns->seen[i], missed);
    }
    for (unsigned i = 0; i < deploy->config->gateway_count; i++) {
        add_missed(deploy, deploy->config->gateways[i].host.name, &turns->gateways[i], missed);
    }
    return missed->names[0] != '\0';
}

/* Is @index the only host whose node will serve clients? */
static bool serves_alone(const struct deploy_turns *turns, unsigned index)
{
    const struct deploy *deploy = turns->deploy;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        bool drained =
            strcmp(turns->seen[i].state, "drained") == 0 && !deploy_is_interrupted(deploy, i);
        bool serves =
            node_kind_serves(deploy->config->hosts[i].kind) && !deploy->absent[i] && !drained;

        if (serves != (i == index)) {
            return false;
        }
    }
    return true;
}

void deploy_turns_say_notes(const struct deploy_turns *turns)
{
    const struct deploy_config *config = turns->deploy->config;
    const struct output *output = &turns->deploy->cli->output;
    unsigned replicas = deploy_config_count(config, NODE_KIND_REPLICA, NULL);
    json_int_t voters = turns->state != NULL ? cli_json_field(turns->state, "voters")
                                             : config->host_count - replicas;
    struct missed missed;

    if (turns->count > 0 && voters <= 2) {
        output_say(output, "note: changes wait while a %s restarts",
                   replicas > 0 ? "voter" : "node");
    }
    for (unsigned i = 0; i < turns->count; i++) {
        if (serves_alone(turns, turns->order[i])) {
            output_say(output, "note: applications may find no node while %s restarts",
                       config->hosts[turns->order[i]].name);
        }
    }
    if (find_missed(turns, &missed)) {
        output_say(output, "note: going on without %s, which ssh does not reach", missed.names);
    }
    (void)fflush(output->out);
}

/* ---- a turn ---- */

int deploy_turns_take(struct deploy_turns *turns, unsigned index, deploy_change change, void *data)
{
    struct deploy *deploy = turns->deploy;
    const char *name = deploy->config->hosts[index].name;
    struct progress *progress = progress_begin(&deploy->cli->output, true, name);
    int status;

    deploy->absent[index] = false;
    status = deploy_cycle(deploy, index, change, data);
    progress_end(progress);
    if (status == EXIT_DONE) {
        (void)json_array_append_new(turns->changed, json_string(name));
    }
    return status;
}

int deploy_turns_restart(struct deploy_turns *turns, unsigned index)
{
    const struct deploy *deploy = turns->deploy;
    struct deploy_seen *seen = &turns->seen[index];
    int status = deploy_start(deploy, DEPLOY_HOST(index), 0, NULL);

    /* A node that asks the others for its key is starting, until it finds that it stays locked. */
    for (unsigned i = 0; status == EXIT_DONE && i < STARTING_LOOKS; i++) {
        status = deploy_look_at(deploy, index, seen);
        if (strcmp(seen->state, "starting") != 0) {
            break;
        }
        thread_sleep_us(STARTING_US);
    }
    if (status == EXIT_DONE && strcmp(seen->state, "locked") == 0) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "run `quadhsm node unlock` on this host, then this command again",
                           "%s is locked after its restart", deploy->config->hosts[index].name);
    }
    return status;
}

/* ---- the end ---- */

int deploy_turns_check_complete(const struct deploy_turns *turns)
{
    struct missed missed;

    if (find_missed(turns, &missed)) {
        return deploy_fail(turns->deploy, EXIT_UNREACHABLE, missed.errors, "passed over %s",
                           missed.names);
    }
    return EXIT_DONE;
}

int deploy_turns_finish(const struct deploy_turns *turns, const char *version)
{
    struct deploy *deploy = turns->deploy;
    JSON_SCOPED json_t *state = NULL;
    int status = deploy_await_cluster(deploy, NULL, turns->count > 0, &state);

    if (status != EXIT_DONE) {
        return status;
    }
    output_json_only(&deploy->cli->output, json_pack("{s:o, s:s*, s:O, s:O, s:O}", "cluster",
                                                     cli_json_text(deploy->config->cluster),
                                                     "version", version, "changed", turns->changed,
                                                     "health", json_object_get(state, "health"),
                                                     "verdict", json_object_get(state, "verdict")));
    output_say(&deploy->cli->output, "%s  %s", deploy->config->cluster,
               cli_json_field_text(state, "verdict"));
    return EXIT_DONE;
}
