/* Judges hosts, nodes and the job. See world.h. */
#include "cli/deploy/world.h"

#include <string.h>

#include "hsm/restored.h"

/* ---- a host ---- */

bool deploy_seen_reached(const struct deploy_seen *seen)
{
    return seen->state != HOST_UNREACHED;
}

bool deploy_seen_answers(const struct deploy_seen *seen)
{
    return seen->state >= HOST_EMPTY;
}

bool deploy_seen_member(const struct deploy_seen *seen)
{
    return deploy_seen_answers(seen) ? seen->state != HOST_EMPTY : seen->has_data;
}

bool deploy_seen_serves(const struct deploy_seen *seen)
{
    return node_kind_serves(seen->kind) &&
           (seen->state == HOST_READY || seen->state == HOST_DRAINED);
}

bool deploy_seen_unlocked(const struct deploy_seen *seen)
{
    return seen->state > HOST_EMPTY && seen->state != HOST_LOCKED;
}

const char *deploy_state_name(enum deploy_state state)
{
    static const char *const names[] = {"uninitialized", "starting", "locked",   "ready",
                                        "drained",       "stale",    "stopping", "unknown"};

    return state >= HOST_EMPTY ? names[state - HOST_EMPTY] : "";
}

/* ---- finding ---- */

uint64_t deploy_world_select(const struct deploy_world *world,
                             bool (*test)(const struct deploy_seen *seen))
{
    uint64_t hosts = 0;

    for (unsigned i = 0; i < world->config->host_count; i++) {
        hosts |= test(&world->nodes[i]) ? DEPLOY_HOST(i) : 0;
    }
    return hosts;
}

unsigned deploy_world_index(const struct deploy_config *config, const char *name)
{
    unsigned i = 0;

    while (i < config->host_count && strcmp(config->hosts[i].name, name) != 0) {
        i++;
    }
    return i;
}

uint64_t deploy_world_nodes(const struct deploy_config *config, const json_t *names, bool regions)
{
    uint64_t hosts = 0;

    for (unsigned i = 0; i < config->host_count; i++) {
        const char *region = config->hosts[i].region;

        if (deploy_names_has(names, config->hosts[i].name) ||
            (regions && deploy_names_has(names, region) &&
             deploy_world_index(config, region) == config->host_count)) {
            hosts |= DEPLOY_HOST(i);
        }
    }
    return hosts;
}

uint64_t deploy_world_gateways(const struct deploy_config *config, const json_t *names)
{
    uint64_t gateways = 0;

    for (unsigned i = 0; i < config->gateway_count; i++) {
        gateways |= deploy_names_has(names, config->gateways[i].host.name) ? DEPLOY_HOST(i) : 0;
    }
    return gateways;
}

const struct facts_node *deploy_world_node(const struct deploy_world *world, unsigned index)
{
    int at = facts_find(&world->cluster.facts, world->config->hosts[index].name);

    return at >= 0 ? &world->cluster.facts.nodes[at] : NULL;
}

bool deploy_world_is_doubtful(const struct deploy_world *world, unsigned index)
{
    const struct facts_node *node = deploy_world_node(world, index);

    return node != NULL && facts_is_doubtful(node);
}

const struct facts_gateway *deploy_world_gateway(const struct deploy_world *world, const char *name)
{
    const struct facts_gateways *gateways = &world->cluster.facts.gateways;

    for (unsigned i = 0; i < gateways->count; i++) {
        if (strcmp(gateways->all[i].name, name) == 0) {
            return &gateways->all[i];
        }
    }
    return NULL;
}

const Quadhsm__PartitionInfo *deploy_world_partition(const struct deploy_world *world,
                                                     const char *name)
{
    const Quadhsm__PartitionInfoList *list = &world->cluster.partitions;

    for (size_t i = 0; i < list->n_partitions; i++) {
        if (strcmp(list->partitions[i]->name, name) == 0) {
            return list->partitions[i];
        }
    }
    return NULL;
}

const Quadhsm__ClientInfo *deploy_world_client(const struct deploy_world *world, const char *name,
                                               bool revoked)
{
    const Quadhsm__ClientInfoList *list = &world->cluster.clients;
    Quadhsm__ClientInfo *const *all = revoked ? list->revoked_gateways : list->clients;

    for (size_t i = 0; i < (revoked ? list->n_revoked_gateways : list->n_clients); i++) {
        if (strcmp(all[i]->name, name) == 0) {
            return all[i];
        }
    }
    return NULL;
}

const Quadhsm__UserInfo *deploy_world_officer(const struct deploy_world *world, const char *name)
{
    for (size_t i = 0; i < world->cluster.users.n_users; i++) {
        const Quadhsm__UserInfo *user = world->cluster.users.users[i];

        if (user->role == QUADHSM__ROLE__ROLE_SO && strcmp(user->name, name) == 0) {
            return user;
        }
    }
    return NULL;
}

bool deploy_is_stolen(const struct stolen_list *list, const struct deploy_config *config,
                      const struct deploy_host *host)
{
    const struct stolen_host *named = stolen_named(list, host->name, host->is_gateway);

    return (named != NULL && !named->forgiven) ||
           stolen_find(list, "", host->address,
                       host->is_gateway ? 0 : (uint16_t)config->peer_port) != NULL;
}

bool deploy_world_allows(const struct deploy_world *world, enum feature feature)
{
    return world->cluster.facts.format >= formats_version(feature);
}

bool deploy_world_misses(const struct deploy_world *world, const char *gateway)
{
    const struct facts_gateway *found = deploy_world_gateway(world, gateway);

    return found != NULL && (found->missing || found->seen_unix_s == 0);
}

bool deploy_world_users_wait(const struct deploy_world *world, const char *gateway)
{
    for (size_t i = 0; i < world->cluster.clients.n_waits; i++) {
        if (strcmp(world->cluster.clients.waits[i]->gateway, gateway) == 0) {
            return true;
        }
    }
    return false;
}

/* A client without a list has all partitions, and an entry without roles has all roles. */
unsigned deploy_client_roles(const Quadhsm__ClientInfo *client, const char *partition)
{
    for (size_t i = 0; client != NULL && (i == 0 || i < client->n_partitions); i++) {
        if (client->n_partitions == 0 || strcmp(client->partitions[i], partition) == 0) {
            unsigned roles = i < client->n_roles && client->roles[i] != 0 ? client->roles[i] : ~0u;

            return roles >> QUADHSM__ROLE__ROLE_PO & ((1u << DEPLOY_ROLES) - 1);
        }
    }
    return 0;
}

bool deploy_client_has_access(const Quadhsm__ClientInfo *client)
{
    unsigned roles = deploy_client_roles(client, "");

    for (size_t i = 0; client != NULL && i < client->n_partitions; i++) {
        roles |= deploy_client_roles(client, client->partitions[i]);
    }
    return roles != 0;
}

/* ---- the cluster ---- */

/* The id tells a replaced node from its successor. A copy of a data directory has the same id, but
 * the cluster then hears the node although this host is stopped. */
static bool is_left_behind(const struct deploy_world *world, unsigned index)
{
    const struct deploy_seen *seen = &world->nodes[index];
    const struct facts_node *node = deploy_world_node(world, index);

    if (!world->cluster.usable || node == NULL) {
        return world->cluster.quorum;
    }
    return node->left_out || (seen->state == HOST_DOWN && node->connected) ||
           (world->cluster.quorum && node->raft_id != 0 && seen->raft_id != 0 &&
            node->raft_id != seen->raft_id);
}

/* A node that the file lacks may be the only one that serves. A host with a newer generation
 * outranks the others, unless the cluster has left it behind. */
void deploy_world_judge(struct deploy_world *world)
{
    struct deploy_cluster *cluster = &world->cluster;
    struct deploy_seen *seen = world->nodes;
    bool ready = false, unlocked = false;

    for (unsigned i = 0; i < world->config->host_count; i++) {
        ready |= seen[i].state == HOST_READY;
        unlocked |= node_kind_has_master_key(world->config->hosts[i].kind) &&
                    deploy_seen_unlocked(&seen[i]);
        seen[i].former = false;
    }
    cluster->usable = ready && unlocked;
    for (unsigned i = 0; i < cluster->facts.node_count; i++) {
        const struct facts_node *node = &cluster->facts.nodes[i];

        cluster->usable |=
            !node->left_out && (node->state == FACTS_READY || node->state == FACTS_STALE);
    }
    cluster->quorum = cluster->usable && 2 * cluster->answering > cluster->voters;
    for (unsigned i = 0; i < world->config->host_count; i++) {
        bool behind = is_left_behind(world, i);

        seen[i].former |= behind && deploy_seen_member(&seen[i]);
        for (unsigned k = 0; !behind && k < world->config->host_count; k++) {
            seen[k].former |= seen[k].origin == seen[i].origin && seen[k].generation != 0 &&
                              seen[k].generation < seen[i].generation;
        }
    }
}

static bool is_ready(const struct facts_node *node)
{
    return node->state == FACTS_READY && !node->left_out && !node->leaving;
}

/* A node's vote differs from its role until its join, promotion or demotion has ended. */
bool deploy_takes_part(const struct facts_node *node)
{
    return node != NULL && node->connected && !node->left_out &&
           node->voter == node_kind_votes(node->kind) &&
           (!node_kind_serves(node->kind) || is_ready(node) ||
            (node->drained && node->state == FACTS_DRAINING));
}

uint64_t deploy_world_gone(const struct deploy_world *world, uint64_t absent)
{
    uint64_t gone = 0;

    for (unsigned i = 0; i < world->cluster.facts.node_count; i++) {
        const struct facts_node *node = &world->cluster.facts.nodes[i];
        unsigned index = deploy_world_index(world->config, node->name);

        if (!deploy_takes_part(node) &&
            (node->left_out || index == world->config->host_count || DEPLOY_HAS(absent, index))) {
            gone |= FACTS_BIT(i);
        }
    }
    return gone;
}

bool deploy_world_answers(const struct deploy_world *world, uint64_t absent, unsigned except)
{
    const struct deploy_cluster *cluster = &world->cluster;
    const struct facts_node *spared = except < NODES_MAX ? deploy_world_node(world, except) : NULL;
    uint64_t gone = deploy_world_gone(world, absent);

    for (unsigned i = 0; i < cluster->facts.node_count; i++) {
        const struct facts_node *node = &cluster->facts.nodes[i];
        bool may_be_gone = (!node->voter && !node_kind_votes(node->kind)) ||
                           2 * cluster->answering > cluster->voters;

        if (node != spared && !deploy_takes_part(node) && !(DEPLOY_HAS(gone, i) && may_be_gone)) {
            return false;
        }
    }
    return cluster->facts.node_count > 0;
}

/* A node that is down can only gain, and two of them must not wait for each other. The same holds
 * for a locked node or a witness while no node can be asked. But one that serves counts even if
 * this machine has lost its way in. */
bool deploy_world_needs(const struct deploy_world *world, unsigned index)
{
    if (!deploy_seen_answers(&world->nodes[index])) {
        return deploy_takes_part(deploy_world_node(world, index));
    }
    return world->cluster.answered || deploy_seen_serves(&world->nodes[index]);
}

/* The nodes other than that of the host @index that pass @test. */
static uint64_t select_others(const struct deploy_world *world, unsigned index,
                              bool (*test)(const struct facts_node *node))
{
    int own = facts_find(&world->cluster.facts, world->config->hosts[index].name);

    return facts_select(&world->cluster.facts, test) & ~(own >= 0 ? FACTS_BIT(own) : 0);
}

bool deploy_world_others_serve(const struct deploy_world *world, unsigned index)
{
    return select_others(world, index, is_ready) != 0;
}

static bool gives_key(const struct facts_node *node)
{
    return node_kind_has_master_key(node->kind) && deploy_takes_part(node);
}

bool deploy_world_has_key_giver(const struct deploy_world *world, unsigned index, uint64_t expected)
{
    for (unsigned i = 0; i < world->config->host_count; i++) {
        if (i != index && DEPLOY_HAS(expected, i) &&
            node_kind_has_master_key(world->config->hosts[i].kind)) {
            return true;
        }
    }
    return select_others(world, index, gives_key) != 0;
}

bool deploy_world_own_drain(const struct deploy_world *world, unsigned index)
{
    const struct facts_node *node = deploy_world_node(world, index);

    return node != NULL && node->drained &&
           (node->drain_id != 0 || deploy_names_has(world->job.drained, node->name));
}

/* ---- the job ---- */

/* Only a restore draws such a generation. */
static bool is_later_restore(const struct deploy_job *job, const struct deploy_seen *seen)
{
    return seen->generation > job->generation && seen->generation % RESTORED_GENERATIONS == 0;
}

uint64_t deploy_world_restored(const struct deploy_world *world)
{
    const struct deploy_job *job = &world->job;
    uint64_t hosts = 0;

    for (unsigned i = 0; job->stage != STAGE_NONE && i < world->config->host_count; i++) {
        const struct deploy_seen *seen = &world->nodes[i];
        bool restored =
            job->kind == DEPLOY_RESEAL
                ? job->authority[0] != '\0' && strcmp(seen->authority, job->authority) == 0
                : job->stage >= STAGE_RESTORED || is_later_restore(job, seen);

        hosts |= restored && seen->generation > job->generation ? DEPLOY_HOST(i) : 0;
    }
    return hosts;
}

/* An upgrade that has stopped before its first installation leaves nothing to finish, unless an
 * earlier one has. A package that is half installed has no version. */
static bool has_installed(const struct deploy_world *world)
{
    const char *other = NULL;

    for (unsigned i = 0; i < world->config->host_count; i++) {
        const struct deploy_seen *seen = &world->nodes[i];

        if (deploy_seen_reached(seen) && !seen->has_data) {
            continue;
        }
        if (seen->version[0] == '\0' || strcmp(seen->version, world->job.version) == 0 ||
            (other != NULL && strcmp(seen->version, other) != 0)) {
            return true;
        }
        other = seen->version;
    }
    return world->holds_job || world->job.version[0] == '\0';
}

/* A job outlasts the data of its hosts. It is void once the hosts have got a cluster in another
 * way.
 */
bool deploy_world_has_job(const struct deploy_world *world, enum deploy_kind kind)
{
    const struct deploy_job *job = &world->job;
    bool foreign = false, own = false;

    if (job->kind != kind || job->stage == STAGE_NONE ||
        (kind == DEPLOY_UPGRADE && !has_installed(world))) {
        return false;
    }
    if (kind < DEPLOY_RESTORE || deploy_world_restored(world) != 0) {
        return true;
    }
    for (unsigned i = 0; i < world->config->host_count; i++) {
        const struct deploy_seen *seen = &world->nodes[i];
        bool has_keys =
            seen->generation != 0 && node_kind_has_master_key(world->config->hosts[i].kind);
        bool is_old =
            kind == DEPLOY_RESEAL && seen->origin == job->origin && !is_later_restore(job, seen);

        foreign |= has_keys && !is_old;
        own |= has_keys && is_old;
    }
    return own || !foreign;
}

bool deploy_world_job_open(const struct deploy_world *world)
{
    return world->job.stage != STAGE_ENDED &&
           deploy_world_has_job(world, (enum deploy_kind)world->job.kind);
}

bool deploy_world_is_old(const struct deploy_world *world, unsigned index)
{
    const struct deploy_seen *seen = &world->nodes[index];

    return seen->has_data && seen->origin == world->job.origin &&
           seen->generation >= world->job.generation &&
           !DEPLOY_HAS(deploy_world_restored(world), index);
}

/* A witness is named only if no node with keys has the changes. */
const char *deploy_world_ahead(const struct deploy_world *world)
{
    const char *found = NULL;

    for (unsigned i = 0; i < world->config->host_count; i++) {
        const struct deploy_seen *seen = &world->nodes[i];
        const struct deploy_host *host = &world->config->hosts[i];
        uint64_t changed = seen->freeze_revision != 0 ? seen->freeze_revision : seen->revision;

        if (deploy_world_is_old(world, i) && changed > world->job.revision) {
            found = found == NULL || node_kind_has_master_key(host->kind) ? host->name : found;
        }
    }
    return found;
}
