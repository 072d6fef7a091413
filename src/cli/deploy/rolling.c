/* Drains and changes one node after the other. See rolling.h. */
#include "cli/deploy/rolling.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "base/os/staged.h"
#include "base/os/thread.h"
#include "base/text.h"
#include "cli/deploy/scripts.h"

#define AGAIN_US 300000u
#define MARK_ROOM (NODES_MAX * (NODE_NAME_LENGTH_MAX + 1u) + 2u)
#define ASK_TRIES 5u
#define WAIT_MS 60000u /* without progress of a node that catches up */
/* A node that an operator drained keeps the cluster from being healthy. */
#define SETTLE_MS 15000u
#define DRAIN_MS 10000u /* how long a refused drain is retried */

/* ---- the cluster ---- */

/* Return the cluster's state, or NULL if no node can be asked. The output counts even if the
 * command fails, because it also fails without a quorum.
 * Owns: json_decref(). */
static json_t *try_cluster(const struct deploy *deploy, char ret_detail[DEPLOY_DETAIL_ROOM],
                           int *ret_exit_status)
{
    static const char *const arguments[] = {"cluster", "status", "--json", NULL};
    SCOPED(process_run_close) struct process_run job = {.out = NULL};
    json_t *status = NULL;

    if (deploy_command_run(deploy, deploy->looks_as_user, arguments, &job) == QH_OK) {
        status = json_loads(job.out, 0, NULL);
    }
    deploy_job_detail(&job, ret_detail);
    *ret_exit_status = job.status != EXIT_DONE ? job.status : EXIT_FAILED;
    return status;
}

/* Two clusters may have one name. The other one takes each of these hosts for a former node. */
static bool knows_no_host(const struct deploy_config *config, const struct deploy_seen *seen)
{
    unsigned members = 0, former = 0;

    for (unsigned i = 0; i < config->host_count; i++) {
        members += deploy_seen_member(&seen[i]);
        former += deploy_seen_member(&seen[i]) && seen[i].superseded;
    }
    return members > 0 && former == members;
}

/* A node that the file lacks may be the only one that serves. */
int deploy_ask_cluster(const struct deploy *deploy, struct deploy_seen *seen, json_t **ret_status)
{
    char detail[DEPLOY_DETAIL_ROOM];
    int failed = EXIT_DONE;
    JSON_SCOPED json_t *status =
        deploy_has_client(deploy) ? try_cluster(deploy, detail, &failed) : NULL;
    const json_t *nodes = json_object_get(status, "nodes");
    const char *cluster = cli_json_field_text(status, "cluster");
    bool ready = false, unlocked = false;

    *ret_status = NULL;
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        ready = ready || strcmp(seen[i].state, "ready") == 0;
        unlocked = unlocked || (node_kind_has_master_key(deploy->config->hosts[i].kind) &&
                                seen[i].state[0] != '\0' && deploy_seen_member(&seen[i]) &&
                                strcmp(seen[i].state, "locked") != 0);
    }
    ready = (ready && unlocked) || deploy_json_find(nodes, "state", "ready") != NULL ||
            deploy_json_find(nodes, "state", "stale") != NULL;
    deploy_mark_superseded(deploy->config, ready ? status : NULL, seen);
    if (cluster[0] != '\0' &&
        (strcmp(cluster, deploy->config->cluster) != 0 || knows_no_host(deploy->config, seen))) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "correct cluster: or hosts: in the file, or --config",
                           "%s is a client of the cluster %s, and the file describes another one",
                           deploy->client, cluster);
    }
    if (deploy_has_quorum(status)) {
        deploy_note_generation(deploy, (uint64_t)cli_json_field(status, "generation"));
    }
    *ret_status = ready ? json_incref(status) : NULL;
    return ready && status == NULL && failed != EXIT_DONE
               ? deploy_fail(deploy, failed, detail, "asking for the cluster's state failed")
               : EXIT_DONE;
}

json_t *deploy_peek_cluster(const struct deploy *deploy)
{
    char detail[DEPLOY_DETAIL_ROOM];
    int failed;

    return try_cluster(deploy, detail, &failed);
}

bool deploy_is_replica(const json_t *status, const char *name)
{
    const json_t *node = deploy_json_find(json_object_get(status, "nodes"), "node", name);

    return !node_kind_votes(deploy_json_kind(node)) &&
           !json_is_true(json_object_get(node, "voter"));
}

/* No wait brings back a node that is left out, or that the file does not describe. */
static bool may_be_down(const struct deploy *deploy, const json_t *node)
{
    const char *name = cli_json_field_text(node, "node");

    if (strcmp(cli_json_field_text(node, "state"), "left out") == 0) {
        return true;
    }
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if (strcmp(deploy->config->hosts[i].name, name) == 0) {
            return deploy->absent[i];
        }
    }
    return true;
}

/* A node's vote differs from its role until its join, promotion or demotion has ended. */
bool deploy_takes_part(const json_t *node)
{
    const char *state = cli_json_field_text(node, "state");
    enum node_kind kind = deploy_json_kind(node);

    return (!node_kind_serves(kind) || strcmp(state, "ready") == 0 ||
            strcmp(state, "drained") == 0) &&
           json_is_true(json_object_get(node, "connected")) &&
           json_is_true(json_object_get(node, "voter")) == node_kind_votes(kind);
}

/* Return true if every node other than @except takes part or may be down. Voters may be down only
 * beside a majority. */
static bool all_answer(const struct deploy *deploy, const json_t *status, const char *except)
{
    const json_t *nodes = json_object_get(status, "nodes");
    bool complete = json_array_size(nodes) > 0;

    for (size_t i = 0; i < json_array_size(nodes) && complete; i++) {
        const json_t *node = json_array_get(nodes, i);
        const char *name = cli_json_field_text(node, "node");

        complete = (except != NULL && strcmp(name, except) == 0) || deploy_takes_part(node) ||
                   (may_be_down(deploy, node) &&
                    (deploy_is_replica(status, name) || deploy_has_quorum(status)));
    }
    return complete;
}

/* The nodes that are down, and that the command goes on without. */
struct gone {
    unsigned nodes, voters, servers;
};

static struct gone count_gone(const struct deploy *deploy, const json_t *status)
{
    const json_t *nodes = json_object_get(status, "nodes");
    struct gone gone = {.nodes = 0};

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);

        if (!deploy_takes_part(node) && may_be_down(deploy, node)) {
            gone.nodes++;
            gone.voters += json_is_true(json_object_get(node, "voter"));
            gone.servers += node_kind_serves(deploy_json_kind(node));
        }
    }
    return gone;
}

/* A cluster does not become healthy while nodes are gone. */
static bool has_settled(const struct deploy *deploy, const json_t *status)
{
    return strcmp(cli_json_field_text(status, "health"), "healthy") == 0 ||
           count_gone(deploy, status).nodes > 0;
}

/* A number that grows while a node catches up. */
static json_int_t progress_of(const json_t *status)
{
    const json_t *nodes = json_object_get(status, "nodes");
    json_int_t sum = 0;

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *condition = json_object_get(json_array_get(nodes, i), "condition");

        if (json_is_true(json_object_get(condition, "catching_up"))) {
            sum += cli_json_field(condition, "catch_up_percent");
        } else if (json_is_object(condition)) {
            sum += 100;
        }
    }
    return sum;
}

int deploy_await_cluster(struct deploy *deploy, const char *except, bool healthy,
                         json_t **ret_status)
{
    uint64_t began_ms = clock_monotonic_ms();
    char detail[DEPLOY_DETAIL_ROOM];
    int failed;
    JSON_SCOPED json_t *status = try_cluster(deploy, detail, &failed);
    json_int_t progress = progress_of(status);

    while (clock_monotonic_ms() - began_ms <
               (all_answer(deploy, status, except) ? SETTLE_MS : WAIT_MS) &&
           !(all_answer(deploy, status, except) && (!healthy || has_settled(deploy, status)))) {
        json_decref(status);
        thread_sleep_us(AGAIN_US);
        status = try_cluster(deploy, detail, &failed);
        if (progress_of(status) > progress) {
            progress = progress_of(status);
            began_ms = clock_monotonic_ms();
        }
    }
    if (!all_answer(deploy, status, except)) {
        (void)snprintf(
            detail, sizeof(detail), "%s\n`quadhsm cluster status --config %s` shows more",
            status != NULL ? cli_json_field_text(status, "verdict") : "no node can be asked",
            deploy->client);
        return deploy_fail(deploy, EXIT_FAILED, detail, "not all nodes of the cluster answer");
    }
    if (ret_status != NULL) {
        *ret_status = json_incref(status);
    }
    return EXIT_DONE;
}

/* ---- the mark ---- */

/* The mark file has a line with the nodes that this command drained. It distinguishes an
 * interrupted run from an operator's own `quadhsm node drain`. Only absent hosts make it more than
 * one name. */
static uint64_t mark_read(const struct deploy *deploy)
{
    char line[MARK_ROOM], *rest = line;
    uint64_t hosts = 0;

    if (!file_read_line(deploy->mark, line, sizeof(line))) {
        return 0;
    }
    for (const char *name = strsep(&rest, " "); name != NULL; name = strsep(&rest, " ")) {
        for (unsigned i = 0; i < deploy->config->host_count; i++) {
            hosts |= strcmp(name, deploy->config->hosts[i].name) == 0 ? DEPLOY_HOST(i) : 0;
        }
    }
    return hosts;
}

bool deploy_is_interrupted(const struct deploy *deploy, unsigned index)
{
    return (mark_read(deploy) & DEPLOY_HOST(index)) != 0;
}

static int mark_set(const struct deploy *deploy, const char *name, bool drained)
{
    uint64_t hosts = mark_read(deploy);
    char line[MARK_ROOM] = "";

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        const char *host = deploy->config->hosts[i].name;

        if (strcmp(host, name) == 0 ? drained : (hosts & DEPLOY_HOST(i)) != 0) {
            (void)text_join(line, sizeof(line), " ", "%s", host);
        }
    }
    if (line[0] == '\0') {
        (void)unlink(deploy->mark);
        return EXIT_DONE;
    }
    (void)text_append(line, sizeof(line), "\n");
    (void)staged_make_folders(deploy->config->output);
    if (file_replace(deploy->mark, text_bytes(line)) != QH_OK) {
        return deploy_fail(deploy, EXIT_FAILED, strerror(errno), "%s cannot be written",
                           deploy->mark);
    }
    return EXIT_DONE;
}

/* ---- a node's turn ---- */

/* The node that is asked may not know yet that the previous node serves clients again. It then
 * refuses to drain the last one, so a refusal counts only if it persists. Builds of the first
 * release cannot drain nodes. Clients then leave the node when it stops. */
static int drain(struct deploy *deploy, const char *name, bool *ret_drained)
{
    const char *const arguments[] = {"node", "drain", "--json", "--", name, NULL};
    uint64_t end_ms = clock_monotonic_ms() + DRAIN_MS;
    char doing[NODE_NAME_LENGTH_MAX + 16];
    SCOPED(process_run_close) struct process_run job = {.out = NULL};
    enum qh_err err = deploy_command_run(deploy, true, arguments, &job);

    /* Retry only refusals, because repeating a wrong password would lock the officer's role. */
    while (err == QH_OK && job.status == EXIT_FAILED && deploy_job_has_error(&job, QH_EREFUSED) &&
           clock_monotonic_ms() < end_ms) {
        thread_sleep_us(AGAIN_US);
        process_run_close(&job);
        err = deploy_command_run(deploy, true, arguments, &job);
    }
    *ret_drained = err == QH_OK && job.status == EXIT_DONE;
    if (err == QH_OK && job.status != EXIT_DONE && deploy_job_has_error(&job, QH_EUNSUPPORTED)) {
        output_say(&deploy->cli->output,
                   "%s is restarted without being drained, because the leader runs an older build",
                   name);
        return EXIT_DONE;
    }
    (void)snprintf(doing, sizeof(doing), "draining %s", name);
    return deploy_job_status(deploy, err, &job, NULL, doing);
}

static int undrain(struct deploy *deploy, const char *name)
{
    const char *const arguments[] = {"node", "undrain", "--json", "--", name, NULL};
    int status = deploy_command(deploy, true, arguments, "undraining the node", NULL);

    if (status == EXIT_DONE) {
        (void)mark_set(deploy, name, false);
    }
    return status;
}

/* Return true if another node is ready to take over. */
static bool others_serve(const json_t *status, const char *name)
{
    const json_t *nodes = json_object_get(status, "nodes");

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);

        if (strcmp(cli_json_field_text(node, "node"), name) != 0 &&
            strcmp(cli_json_field_text(node, "state"), "ready") == 0) {
            return true;
        }
    }
    return false;
}

const char *deploy_restart_obstacle(const struct deploy *deploy, const json_t *status,
                                    const char *name)
{
    const json_t *node = deploy_json_find(json_object_get(status, "nodes"), "node", name);
    struct gone gone = count_gone(deploy, status);
    long long voters = cli_json_field(status, "voters");

    if (!deploy_takes_part(node)) {
        return NULL;
    }
    if (gone.voters > 0 && json_is_true(json_object_get(node, "voter")) &&
        (voters - gone.voters - 1) * 2 <= voters) {
        return "the majority needs it while other voters are gone";
    }
    if (gone.servers > 0 && node_kind_serves(deploy_json_kind(node)) &&
        !others_serve(status, name)) {
        return "all other nodes that serve clients are gone or drained";
    }
    return NULL;
}

bool deploy_has_key_giver(const struct deploy_config *config, const json_t *status, unsigned index,
                          uint64_t expected)
{
    const json_t *nodes = json_object_get(status, "nodes");

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);

        if (strcmp(cli_json_field_text(node, "node"), config->hosts[index].name) != 0 &&
            node_kind_has_master_key(deploy_json_kind(node)) && deploy_takes_part(node)) {
            return true;
        }
    }
    for (unsigned i = 0; i < config->host_count; i++) {
        if (i != index && (expected & DEPLOY_HOST(i)) != 0 &&
            node_kind_has_master_key(config->hosts[i].kind)) {
            return true;
        }
    }
    return false;
}

bool deploy_may_put_back(const json_t *status, const char *name, const struct deploy_seen *seen)
{
    bool would_lock = seen->edits.unlock.method == CONFIG_UNLOCK_MEMBER && seen->state[0] != '\0' &&
                      strcmp(seen->state, "locked") != 0 && !others_serve(status, name);

    return seen->reached && !would_lock &&
           !deploy_takes_part(deploy_json_find(json_object_get(status, "nodes"), "node", name));
}

/* Could the cluster lose anything by this restart? A node that is down can only gain, and two of
 * them must not wait for each other. The same holds for a locked node or a witness while no node
 * can be asked. But one that serves counts even if this machine has lost its way in. */
static bool is_needed(const json_t *status, const char *name, const struct deploy_seen *seen)
{
    const json_t *node = deploy_json_find(json_object_get(status, "nodes"), "node", name);

    if (seen->state[0] == '\0') {
        return deploy_takes_part(node);
    }
    return status != NULL || deploy_seen_serves(seen);
}

/* *ret_drained says whether this command drained the node, now or in an interrupted run. */
static int drain_first(struct deploy *deploy, const char *name, const json_t *status,
                       bool *ret_drained)
{
    const json_t *node = deploy_json_find(json_object_get(status, "nodes"), "node", name);
    JSON_SCOPED json_t *after = NULL;
    unsigned ended = 0;
    int result;

    if (strcmp(cli_json_field_text(node, "state"), "ready") != 0 ||
        json_is_true(json_object_get(node, "drained"))) {
        return EXIT_DONE;
    }
    if (*ret_drained) { /* That drain has never begun, or an operator has ended it. */
        (void)mark_set(deploy, name, false);
        *ret_drained = false;
    }
    /* An interrupted run may have left another node drained. */
    result = deploy_end_cycles(deploy, &ended);
    if (result == EXIT_DONE && (ended > 0 || others_serve(status, name))) {
        result = mark_set(deploy, name, true);
        result = result == EXIT_DONE ? drain(deploy, name, ret_drained) : result;
        /* A drain can be recorded and yet fail, if the node does not stop leading. */
        after = *ret_drained ? NULL : deploy_peek_cluster(deploy);
        node = deploy_json_find(json_object_get(after, "nodes"), "node", name);
        if (node != NULL && !json_is_true(json_object_get(node, "drained"))) {
            (void)mark_set(deploy, name, false);
        }
    }
    return result;
}

/* A node whose key file is lost serves until it is stopped, and then never again. Only the node
 * knows whether a file has the right key, but one of an older build does not say it. */
int deploy_check_restart(const struct deploy *deploy, unsigned index,
                         const struct deploy_seen *seen, bool answered)
{
    static const char *const arguments[] = {"doctor", "--json", NULL};
    const struct deploy_host *host = &deploy->config->hosts[index];
    SCOPED(process_run_close) struct process_run job = {.out = NULL};
    JSON_SCOPED json_t *findings = NULL;
    MEMORY_SCOPED char *missing = NULL;
    bool guess = seen->edits.config == SEEN_CONFIG_NONE && node_kind_has_master_key(host->kind);
    const struct deploy_variable variables[] = {
        {"name", host->name},
        {"keep", deploy->keeps_files ? "yes" : "no"},
        {"key", guess ? host->unlock.file : seen->edits.unlock.file},
        {NULL, NULL}};
    int status = EXIT_DONE;

    if (seen->state[0] != '\0') {
        status = deploy_script(deploy, host, deploy_script_missing_key, variables, "",
                               "checking that the node would start again", &missing);
    }
    if (missing != NULL && answered &&
        deploy_command_run(deploy, false, arguments, &job) == QH_OK) {
        findings = json_loads(job.out, 0, NULL);
    }
    if (missing == NULL ||
        (missing[0] == '\0' &&
         !deploy_json_has(json_object_get(findings, "cannot_restart"), host->name))) {
        return status;
    }
    return deploy_fail(deploy, EXIT_FAILED,
                       "it would not start again. Put the file back, or mount its disk. If it is "
                       "lost, make a backup while the node runs, and see `quadhsm doctor`",
                       "%s is not restarted, because %s is missing or was changed", host->name,
                       missing[0] != '\0' ? missing : "its key file");
}

int deploy_cycle(struct deploy *deploy, unsigned index, deploy_change change, void *data)
{
    const char *name = deploy->config->hosts[index].name;
    bool drained = deploy_is_interrupted(deploy, index);
    struct deploy_seen seen = {.reached = false};
    JSON_SCOPED json_t *state = deploy_peek_cluster(deploy);
    const char *obstacle;
    int status;
    bool needed;

    for (unsigned i = 1; state == NULL && i < ASK_TRIES; i++) {
        thread_sleep_us(AGAIN_US);
        state = deploy_peek_cluster(deploy);
    }
    status = deploy_look_at(deploy, index, &seen);
    if (status == EXIT_DONE && !seen.reached) {
        return deploy_fail(deploy, EXIT_UNREACHABLE, seen.error, "%s is not reached", name);
    }
    needed = status == EXIT_DONE && is_needed(state, name, &seen);
    if (needed) {
        json_decref(state);
        state = NULL;
        status = deploy_await_cluster(deploy, name, false, &state);
        /* The node may have stopped or started during the wait. */
        status = status == EXIT_DONE ? deploy_look_at(deploy, index, &seen) : status;
    }
    if (status == EXIT_DONE && deploy_is_former(state, name, &seen)) {
        return deploy_fail(deploy, EXIT_FAILED, "`quadhsm deploy plan` says what to do",
                           "%s is no node of the cluster", name);
    }
    obstacle = deploy_restart_obstacle(deploy, state, name);
    if (status == EXIT_DONE && obstacle != NULL) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "start or undrain those, or rebuild them with `quadhsm deploy replace`",
                           "%s is not restarted, because %s", name, obstacle);
    }
    /* A rekey restarts the node only after it has sealed it for a key that is there. */
    if (status == EXIT_DONE && change != deploy_rekey) {
        status = deploy_check_restart(deploy, index, &seen, needed);
    }
    status = status == EXIT_DONE && needed ? drain_first(deploy, name, state, &drained) : status;
    status = status == EXIT_DONE ? change(deploy, index, data) : status;
    if (status != EXIT_DONE || !needed) {
        return status; /* The next turn or the end of the command waits for this node. */
    }
    status = deploy_await_cluster(deploy, NULL, false, NULL);
    if (status == EXIT_DONE) {
        thread_sleep_us(DEPLOY_SILENT_US); /* A node that nobody reaches still dials out. */
        status = deploy_await_cluster(deploy, NULL, false, NULL);
    }
    return status == EXIT_DONE && drained ? undrain(deploy, name) : status;
}

int deploy_end_cycles(struct deploy *deploy, unsigned *changed)
{
    int status = EXIT_DONE;

    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->host_count; i++) {
        if (deploy_is_interrupted(deploy, i) && !deploy->absent[i]) {
            status = deploy_ask_password(deploy, false);
            status = status == EXIT_DONE ? deploy_await_cluster(deploy, NULL, false, NULL) : status;
            status = status == EXIT_DONE ? undrain(deploy, deploy->config->hosts[i].name) : status;
            if (status == EXIT_DONE) {
                *changed += 1;
                output_say(&deploy->cli->output, "done: %s: serves clients again",
                           deploy->config->hosts[i].name);
            }
        }
    }
    return status;
}
