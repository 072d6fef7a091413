/* Fills the world, and writes the job back to the hosts. See session.h. */
#include <inttypes.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/number.h"
#include "cli/cluster/stolen.h"
#include "cli/deploy/session.h"
#include "cli/status/gather.h"
#include "cli/term/progress.h"
#include "config/client_config.h"
#include "wire/frame.h"

/* ---- the hosts ---- */

struct copies {
    struct deploy_copy all[NODES_MAX];
};

static void copies_close(struct copies *copies)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        json_decref(copies->all[i].job);
        json_decref(copies->all[i].stolen);
        buffer_free(&copies->all[i].authority);
    }
}

static int look(struct deploy *deploy, uint64_t hosts, struct deploy_copy *copies)
{
    const struct deploy_config *config = deploy->config;
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = &deploy->pool};
    enum qh_err err;

    for (unsigned i = 0; i < config->host_count; i++) {
        if (DEPLOY_HAS(hosts & ~deploy->unreached, i)) {
            deploy_calls_add(&calls, &config->hosts[i], deploy_script_look,
                             DEPLOY_VARIABLES({"version", deploy->packages.version}));
        }
    }
    err = deploy_calls_run(&calls);
    for (unsigned i = 0; err == QH_OK && i < calls.count; i++) {
        const struct deploy_host *host = calls.all[i].host;
        unsigned index = (unsigned)(host - config->hosts);
        struct deploy_seen *seen = &deploy->world.nodes[index];
        MEMORY_SCOPED char *wanted = NULL;

        *seen = (struct deploy_seen){.state = HOST_UNREACHED};
        err = deploy_config_node(config, host, &host->unlock, &wanted);
        if (calls.runs[i].status != 0) {
            deploy_calls_explain(&calls.runs[i], seen->error, sizeof seen->error);
            deploy->unreached |= DEPLOY_HOST(index);
        } else if (err == QH_OK) {
            deploy_look_read(host, calls.runs[i].out, wanted, &deploy->packages, seen,
                             copies != NULL ? &copies[index] : NULL);
        }
    }
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&deploy->cli->output, err, NULL, "looking at the hosts");
}

int deploy_observe_nodes(struct deploy *deploy, uint64_t hosts)
{
    return look(deploy, hosts, NULL);
}

/* ---- the job ---- */

static int read_job(struct deploy *deploy, struct deploy_copy *copies)
{
    struct deploy_world *world = &deploy->world;
    SCOPED(deploy_job_close) struct deploy_job newest = deploy_job_empty();
    uint64_t oldest = UINT64_MAX;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        SCOPED(deploy_job_close) struct deploy_job job = {.counter = 0};
        bool counts = deploy_job_read(copies[i].job, &job) &&
                      strcmp(job.cluster, deploy->config->cluster) == 0;

        oldest = deploy_seen_reached(&world->nodes[i])
                     ? number_min(oldest, counts ? job.counter : 0)
                     : oldest;
        if (counts && job.counter > newest.counter) {
            deploy_job_close(&newest);
            (void)deploy_job_read(copies[i].job, &newest);
        }
    }
    if (world->holds_job && newest.counter > deploy->counter) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "let that run end, and see `quadhsm deploy status FILE`",
                           "another run of `quadhsm deploy` has taken the hosts over");
    }
    deploy->counter = number_max(deploy->counter, newest.counter);
    deploy->unshared |= oldest < deploy->counter;
    if (world->holds_job) {
        return EXIT_DONE;
    }
    deploy_job_close(&world->job);
    world->job = newest;
    newest = (struct deploy_job){.counter = 0};
    return deploy_legacy_load(deploy);
}

/* A full or read-only disk must not stop a recovery or a reseal at the other hosts. */
static int check_written(struct deploy *deploy, const struct deploy_calls *calls)
{
    unsigned written = 0;

    for (unsigned i = 0; i < calls->count; i++) {
        const struct deploy_host *host = calls->all[i].host;
        uint64_t bit = DEPLOY_HOST(host - deploy->config->hosts);

        if (strstr(calls->runs[i].out, "unwritable") == NULL) {
            written++;
        } else if ((deploy->unwritable & bit) == 0) {
            deploy->unwritable |= bit;
            SAY(deploy, "warning: %s cannot write to /etc/quadhsm, and keeps no copy of the job",
                host->name);
        }
    }
    return written > 0 || calls->count == 0
               ? EXIT_DONE
               : deploy_fail(deploy, EXIT_FAILED, "make room in /etc/quadhsm, or make it writable",
                             "no host can store the job");
}

int deploy_job_share(struct deploy *deploy)
{
    const struct deploy_job *job = &deploy->world.job;
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = &deploy->pool};
    JSON_SCOPED json_t *json = deploy_job_json(job);
    JSON_SCOPED json_t *rows = deploy_stolen_rows(&deploy->vouched);
    MEMORY_SCOPED char *text = json_dumps(json, JSON_COMPACT);
    MEMORY_SCOPED char *stolen = json_dumps(rows, JSON_COMPACT);
    char seen[24];
    int status;

    (void)snprintf(seen, sizeof seen, "%" PRIu64, deploy->counter);
    calls.err = text != NULL && stolen != NULL ? QH_OK : QH_ENOMEM;
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if (deploy_seen_reached(&deploy->world.nodes[i])) {
            deploy_calls_add(&calls, &deploy->config->hosts[i], deploy_script_job,
                             DEPLOY_VARIABLES({"cluster", deploy->config->cluster},
                                              {"counter", seen},
                                              {"job", job->counter != 0 ? text : ""},
                                              {"stolen", deploy->vouched.count > 0 ? stolen : ""}));
        }
    }
    status = deploy_scripts(deploy, &calls, "writing the job");
    status = status == EXIT_DONE ? check_written(deploy, &calls) : status;
    if (status == EXIT_DONE) {
        deploy->counter = number_max(deploy->counter, job->counter);
        deploy->unshared = false;
        deploy_legacy_remove(deploy);
    }
    return status;
}

/* The counter follows the clock, because new hosts know nothing of the jobs of lost ones. */
int deploy_job_save(struct deploy *deploy, enum deploy_stage stage)
{
    struct deploy_job *job = &deploy->world.job;
    const char *user = options_text(&deploy->cli->options, "user");
    uint64_t now_ms = clock_unix_ms();

    if (job->id[0] == '\0') {
        char machine[HOST_NAME_MAX + 1] = "";
        uint8_t id[8];

        randombytes_buf(id, sizeof id);
        cli_hex(id, sizeof id, job->id, sizeof job->id);
        (void)gethostname(machine, sizeof machine - 1);
        (void)snprintf(job->user, sizeof job->user, "%s at %s", user != NULL ? user : "an operator",
                       machine);
        (void)snprintf(job->cluster, sizeof job->cluster, "%s", deploy->config->cluster);
    }
    job->ended_unix_s =
        stage == STAGE_ENDED && job->ended_unix_s == 0 ? now_ms / 1000 : job->ended_unix_s;
    job->stage = stage;
    job->counter = number_max(deploy->counter + 1, now_ms);
    deploy->world.holds_job = true;
    return deploy_job_share(deploy);
}

/* ---- the cluster ---- */

/* Each look is that of a new client, which has no memory of nodes that were down. A login lasts
 * until the generation changes. */
void deploy_observe_cluster(struct deploy *deploy)
{
    struct deploy_cluster *cluster = &deploy->world.cluster;
    struct cli *link = &deploy->link;
    uint64_t generation = cluster->facts.generation;

    deploy_link_close(deploy, false);
    deploy->world.local.has_client = access(deploy->client, F_OK) == 0;
    deploy->unanswered =
        deploy->world.local.has_client ? deploy_link_open(deploy, false) : EXIT_FAILED;
    if (deploy->unanswered == EXIT_DONE && deploy->as_monitor) {
        deploy->unanswered = cli_login_monitor(link);
    }
    if (deploy->unanswered == EXIT_DONE) {
        ProtobufCBinaryData ticket = {deploy->as_monitor ? link->so_ticket_size : 0,
                                      link->so_ticket};
        enum qh_err err = status_gather(link->handle, ticket, &cluster->facts);

        deploy->unanswered =
            err == QH_OK ? EXIT_DONE : cli_fail(link, (int)err, "asking for the cluster's state");
    }
    cluster->answered = deploy->unanswered == EXIT_DONE;
    if (cluster->answered) {
        verdict_judge(&cluster->facts, &verdict_default_limits, &deploy->verdict);
    } else {
        memset(&cluster->facts, 0, sizeof cluster->facts);
    }
    cluster->voters = cluster->answered ? deploy->verdict.outlook.voters : 0;
    cluster->answering = cluster->answered ? deploy->verdict.outlook.answering : 0;
    link->so_ticket_size = cluster->facts.generation == generation ? link->so_ticket_size : 0;
    deploy_world_judge(&deploy->world);
}

/* Two clusters may have one name. The other one takes each of these hosts for a former node. The
 * commands for disasters judge the hosts themselves. */
static int check_cluster(struct deploy *deploy)
{
    const struct deploy_world *world = &deploy->world;
    enum deploy_kind kind = deploy->goal.kind;
    bool judges = kind != DEPLOY_RECOVER && kind < DEPLOY_RESTORE && !deploy->goal.aborts;
    unsigned members = 0, former = 0;

    for (unsigned i = 0; judges && i < deploy->config->host_count; i++) {
        members += deploy_seen_member(&world->nodes[i]);
        former += world->nodes[i].former;
    }
    if (world->cluster.facts.cluster[0] != '\0' &&
        (strcmp(world->cluster.facts.cluster, deploy->config->cluster) != 0 ||
         (members > 0 && former == members))) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "correct cluster: or hosts: in the file, or --config",
                           "%s is a client of the cluster %s, and the file describes another one",
                           deploy->client, world->cluster.facts.cluster);
    }
    if (judges && world->cluster.usable && world->local.has_client && !world->cluster.answered) {
        return deploy_link_end(deploy, deploy->unanswered, NULL, "asking for the cluster's state");
    }
    return EXIT_DONE;
}

/* A successor joins in the role that its node had last, which a repair may have changed. Returns
 * true if that changes the configuration of a host. */
static bool adopt_roles(struct deploy *deploy)
{
    enum deploy_kind command = deploy->goal.kind;
    bool changed = false;

    for (unsigned i = 0;
         deploy->world.cluster.quorum && command != DEPLOY_APPLY && command != DEPLOY_RESTART &&
         command != DEPLOY_UPGRADE && i < deploy->config->host_count;
         i++) {
        const struct facts_node *node = deploy_world_node(&deploy->world, i);
        struct deploy_host *host = &deploy->config->hosts[i];
        enum node_kind kind = node == NULL       ? host->kind
                              : node->vote_moved ? NODE_KIND_HSM
                                                 : node->kind;

        if (kind != host->kind && node_kind_serves(kind) && node_kind_serves(host->kind) &&
            (command != DEPLOY_RESEAL || deploy->follows)) {
            host->kind = kind;
            changed = true;
        }
    }
    return changed;
}

/* ---- the world ---- */

void deploy_observe_close(struct deploy *deploy)
{
    struct deploy_cluster *cluster = &deploy->world.cluster;

    for (unsigned i = 0; i < DEPLOY_ANSWERS_MAX; i++) {
        cli_answer_cleanup(&deploy->answers[i]);
    }
    for (unsigned i = 0; i < THING_COUNT; i++) {
        json_decref(cluster->removed[i]);
    }
    wire_message_free((ProtobufCMessage *)deploy->unlocking);
    deploy->unlocking = NULL;
    user_pages_close(&deploy->users);
    deploy->users = (struct user_pages){.answers = NULL};
    memset(&cluster->partitions, 0, sizeof *cluster - offsetof(struct deploy_cluster, partitions));
}

static void read_authorities(struct deploy *deploy, struct deploy_copy *copies)
{
    uint64_t restored = deploy_world_restored(&deploy->world);
    MEMORY_SCOPED char *error = NULL;
    struct client_config *client = NULL;

    if (restored != 0) {
        buffer_free(&deploy->authority);
        deploy->authority = copies[__builtin_ctzll(restored)].authority;
        copies[__builtin_ctzll(restored)].authority = (struct buffer){NULL, 0};
    }
    if (client_config_load(deploy->client, &client, &error) == QH_OK) {
        deploy_fingerprint(client->ca, deploy->world.local.authority);
    }
    client_config_free(client);
}

/* *ret_again is set if the look has changed the file's rows. */
static int observe_once(struct deploy *deploy, bool *ret_again)
{
    struct deploy_cluster *cluster = &deploy->world.cluster;
    SCOPED(copies_close) struct copies copies = {.all = {{.job = NULL}}};
    MEMORY_SCOPED struct stolen_list *stolen = NULL;
    int status = look(deploy, UINT64_MAX, copies.all);

    if (status != EXIT_DONE) {
        return status;
    }
    deploy->unshared = deploy_stolen_hear(deploy, copies.all);
    status = deploy_stolen_leave_out(deploy, ret_again);
    if (status != EXIT_DONE || *ret_again) {
        return status;
    }
    status = read_job(deploy, copies.all);
    if (status != EXIT_DONE) {
        return status;
    }
    read_authorities(deploy, copies.all);
    deploy_stolen_ask_old(deploy);
    status = deploy_stolen_leave_out(deploy, ret_again);
    if (status != EXIT_DONE || *ret_again) {
        return status;
    }
    deploy_observe_cluster(deploy);
    cluster->lacks_stolen = false;
    if (cluster->quorum && freshness_catch_up(&deploy->link.freshness) &&
        deploy_world_allows(&deploy->world, FEATURE_STOLEN_HOSTS) &&
        stolen_ask(&deploy->link, &stolen) == QH_OK) {
        cluster->lacks_stolen = deploy_stolen_learn(deploy, stolen);
        status = deploy_stolen_leave_out(deploy, ret_again);
    }
    *ret_again |= adopt_roles(deploy);
    return status;
}

int deploy_observe(struct deploy *deploy)
{
    struct progress *progress = progress_begin(&deploy->cli->output, true, "looking at the hosts");
    bool again = true;
    int status = EXIT_DONE;

    deploy_observe_close(deploy);
    deploy->world.has &= NEED_BACKUP | NEED_SECRET | NEED_FORMAT;
    deploy->world.unix_s = clock_unix_ms() / 1000;
    while (status == EXIT_DONE && again) {
        status = observe_once(deploy, &again);
    }
    progress_end(progress);
    if (status == EXIT_DONE &&
        deploy->goal.kind != DEPLOY_RESEAL) { /* --stolen is not confirmed. */
        status = deploy_stolen_save(deploy);
    }
    return status == EXIT_DONE ? check_cluster(deploy) : status;
}

int deploy_observe_clients(struct deploy *deploy)
{
    Quadhsm__Response **answer = &deploy->answers[ANSWER_CLIENTS];
    Quadhsm__ClientList list = {0};
    int status;

    deploy->world.cluster.clients = (Quadhsm__ClientInfoList){.n_clients = 0};
    cli_answer_cleanup(answer);
    status = deploy_ask(deploy, CLI_OP(client_list, &list), CLI_RESULT(CLIENTS),
                        "listing the clients", answer);
    if (status == EXIT_DONE) {
        deploy->world.cluster.clients = *(*answer)->clients;
    }
    return status;
}

static int observe_lists(struct deploy *deploy)
{
    Quadhsm__Response **answer = &deploy->answers[ANSWER_PARTITIONS];
    Quadhsm__PartitionList list = {.name = NULL};
    int status;

    deploy_backups_observe(deploy);
    if (!deploy->world.cluster.quorum) {
        return deploy_controls_observe(deploy);
    }
    status = deploy_ask(deploy, CLI_OP(partition_list, &list), CLI_RESULT(PARTITIONS),
                        "listing the partitions", answer);
    if (status == EXIT_DONE) {
        deploy->world.cluster.partitions = *(*answer)->partitions;
        status = deploy_observe_clients(deploy);
    }
    if (status == EXIT_DONE) {
        status = deploy_gateway_clients_observe(deploy);
    }
    if (status == EXIT_DONE) {
        status = deploy_controls_observe(deploy);
    }
    return status == EXIT_DONE ? deploy_removed_observe(deploy) : status;
}

int deploy_observe_more(struct deploy *deploy, unsigned needs)
{
    enum deploy_need need = (enum deploy_need)(needs & -needs);
    bool changed = false;
    int status = need == NEED_GATEWAYS    ? deploy_gateways_observe(deploy)
                 : need == NEED_FORMAT    ? deploy_format_observe(deploy)
                 : need == NEED_LISTS     ? observe_lists(deploy)
                 : need == NEED_UNLOCKING ? deploy_controls_observe_unlocking(deploy)
                                          : deploy->command->read(deploy, need);

    deploy->world.has |= need;
    if (status == EXIT_DONE && need == NEED_BACKUP) { /* It may know of a theft. */
        status = deploy_stolen_leave_out(deploy, &changed);
    }
    return status == EXIT_DONE && changed ? deploy_observe(deploy) : status;
}
