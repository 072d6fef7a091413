/* Follows the disks of the voters, and keeps the accounts of the reserve. See reserve.h. */
#include "node/control/reserve.h"

#include <string.h>

#include "base/explain.h"
#include "base/number.h"
#include "base/text.h"
#include "node/control/control_private.h"
#include "raft-glue/base/crc32.h"
#include "raft-glue/disk/space.h"

#define REFILL_MS 8000u  /* for one barrier */
#define EVENT_SIZE 1024u /* bytes of log for the event and the answer of a small change */
#define REFUND_BARRIERS 8u
#define NODES_TEXT_ROOM 120u
#define SHRUNK_SIZE_MIN (1u << 20)
#define SHRUNK_PART 8u /* A store that has lost this part of its size is worth a compaction. */

static struct reserve *reserve_of(const struct node *node)
{
    return &node->control->reserve;
}

enum disk_space reserve_level(const struct node *node)
{
    return (enum disk_space)atomic_load(&reserve_of(node)->level);
}

bool reserve_defers_notes(const struct node *node)
{
    return control_is_alone(node) || reserve_level(node) == DISK_SPACE_RESERVE;
}

bool reserve_has_own_fault(const struct node *node)
{
    return atomic_load(&reserve_of(node)->own_fault) != DISK_FAULT_NONE;
}

bool reserve_has_fault(const struct node *node)
{
    return reserve_has_own_fault(node) || atomic_load(&reserve_of(node)->no_writes);
}

/* ---- the disks of the voters ---- */

/* Returns NULL for a member that has no vote or is silent. */
static const struct disk_state *voter_disk(const struct control *control,
                                           const struct replica_status *status,
                                           const struct replica_peer_status *peer)
{
    if (peer->voter && peer->id == status->id) {
        return &status->disk;
    }
    return peer->voter && replica_hears(control->replica, peer->id) ? &peer->condition.disk : NULL;
}

/* Returns true unless a majority of the voters can write, and has @free_size bytes. Call this only
 * at the reserve, where a majority answers. */
static bool lacks_writers(const struct control *control, uint64_t free_size)
{
    struct replica_status status;
    unsigned voter_count = 0, writer_count = 0;

    control_status(control, &status);
    for (unsigned i = 0; i < status.peer_count; i++) {
        const struct disk_state *disk = voter_disk(control, &status, &status.peers[i]);

        voter_count += status.peers[i].voter;
        writer_count += disk != NULL && disk->fault == DISK_FAULT_NONE &&
                        (disk->space == DISK_SPACE_ENOUGH || disk->free_mib >= free_size >> 20);
    }
    return writer_count <= voter_count / 2;
}

static void follow(struct job *job)
{
    struct control *control = job->control;
    struct reserve *reserve = &control->reserve;
    enum disk_space level = replica_cluster_space(control->replica);
    struct replica_status status;

    if (level != DISK_SPACE_RESERVE && reserve_level(job->node) == DISK_SPACE_RESERVE) {
        memset(reserve->spent_size, 0, sizeof reserve->spent_size);
        memset(reserve->connections, 0, sizeof reserve->connections);
    }
    control_own_status(control, &status);
    atomic_store(&reserve->level, (int)level);
    atomic_store(&reserve->own_fault, (int)status.disk.fault);
    atomic_store(&reserve->no_writes, level == DISK_SPACE_RESERVE && lacks_writers(control, 0));
}

const struct job_type reserve_job = {.run = follow};

/* ---- details ---- */

static const char *explain(const char *name, enum disk_fault fault)
{
    return explain_text("%s stores no changes, because %s: %s; keys stay usable", name,
                        disk_state_problem(fault), disk_state_remedy(fault));
}

const char *reserve_explain_own(const struct node *node)
{
    enum disk_fault fault = (enum disk_fault)atomic_load(&reserve_of(node)->own_fault);

    return fault != DISK_FAULT_NONE ? explain("this node", fault) : NODE_DISK_STALLED;
}

const char *reserve_explain(const struct node *node)
{
    struct replica_status status;

    if (reserve_has_own_fault(node) || !reserve_has_fault(node)) {
        return reserve_explain_own(node);
    }
    control_status(node->control, &status);
    for (unsigned i = 0; i < status.peer_count; i++) {
        const struct disk_state *disk = voter_disk(node->control, &status, &status.peers[i]);

        if (disk != NULL && disk->fault != DISK_FAULT_NONE) {
            return explain(status.peers[i].name, disk->fault);
        }
    }
    return "no majority of the voters can write to its disks: see `quadhsm cluster status`";
}

QH_RESULT reserve_refuse(const struct node *node, const char *what, const char *remedy,
                         const char **ret_detail)
{
    char nodes[NODES_TEXT_ROOM] = "";
    struct replica_status status;
    struct replica_disk own;

    control_status(node->control, &status);
    replica_disk(node->control->replica, &own);
    for (unsigned i = 0; i < status.peer_count; i++) {
        const struct disk_state *disk = voter_disk(node->control, &status, &status.peers[i]);
        const char *name = status.peers[i].name;

        if (disk != NULL && disk->fault != DISK_FAULT_NONE) {
            (void)text_join(nodes, sizeof nodes, ", ", "%s cannot write", name);
        } else if (disk != NULL && disk->space >= DISK_SPACE_SHORT) {
            (void)text_join(nodes, sizeof nodes, ", ", "%s has %u MiB", name, disk->free_mib);
        }
    }
    return explain_limit(ret_detail,
                         "the disks are almost full, so the cluster refuses %s: a majority of the "
                         "voters needs %u MiB of free space, and %s; free some space, or %s",
                         what, (unsigned)(own.limits.needed >> 20), nodes, remedy);
}

/* ---- the accounts ---- */

static bool take(struct reserve *reserve, enum reserve_account account, size_t size)
{
    if (reserve->spent_size[account] + size >
        (account == RESERVE_TRASH ? RESERVE_TRASH_SIZE : RESERVE_ACCOUNT_SIZE)) {
        return false;
    }
    reserve->spent_size[account] += size;
    return true;
}

static void give(struct reserve *reserve, enum reserve_account account, size_t size)
{
    reserve->spent_size[account] -= number_min(size, reserve->spent_size[account]);
}

/* A request that was held back has forgotten its client. */
static enum reserve_account account_of(const struct request *request)
{
    VIEW_SCOPED;
    const struct directory_client *client =
        directory_client(view_directory(request->node->view), request->fingerprint);

    return request->origin == REQUEST_FROM_CONTROL || (client != NULL && client->admin)
               ? RESERVE_OFFICERS
               : RESERVE_PROGRAMS;
}

/* A connection takes the place of another with the same index. Returns NULL for the control socket,
 * which has no address. */
static struct reserve_connection *connection_of(const struct request *request)
{
    const char *address = request->caller->address;
    struct reserve_connection *connection;
    uint32_t hash;

    if (address == NULL) {
        return NULL;
    }
    hash = crc32_update(0, address, strlen(address));
    connection = &reserve_of(request->node)->connections[hash % RESERVE_CONNECTIONS_MAX];
    if (connection->hash != hash) {
        *connection = (struct reserve_connection){.hash = hash};
    }
    return connection;
}

bool reserve_take_barrier(const struct request *request)
{
    struct reserve_connection *connection;

    if (reserve_level(request->node) != DISK_SPACE_RESERVE) {
        return true;
    }
    connection = connection_of(request);
    if (connection != NULL) {
        if (connection->barriers == RESERVE_CONNECTION_BARRIERS) {
            return false;
        }
        connection->barriers++;
    }
    return take(reserve_of(request->node), account_of(request), RESERVE_BARRIER_SIZE);
}

bool reserve_take_upkeep(const struct node *node, size_t size)
{
    return reserve_level(node) != DISK_SPACE_RESERVE ||
           take(reserve_of(node), RESERVE_UPKEEP, size + EVENT_SIZE);
}

bool reserve_take_trash(const struct node *node, size_t size)
{
    return reserve_level(node) != DISK_SPACE_RESERVE ||
           !lacks_writers(node->control, SPACE_LOG_RESERVE_SIZE) ||
           take(reserve_of(node), RESERVE_TRASH, size);
}

void reserve_refund(const struct request *request)
{
    struct reserve_connection *connection = connection_of(request);

    if (connection != NULL) {
        connection->barriers = 0;
    }
    give(reserve_of(request->node), account_of(request),
         (size_t)REFUND_BARRIERS * RESERVE_BARRIER_SIZE);
}

static void refill(struct job *job)
{
    give(&job->control->reserve, RESERVE_OFFICERS, RESERVE_BARRIER_SIZE);
}

const struct job_type reserve_refill_job = {.every_ms = REFILL_MS, .run = refill};

/* ---- a store that has shrunk ---- */

struct sizes {
    uint64_t peak; /* since the last compaction of this job */
    uint64_t last;
};

/* The snapshots and the log keep the bytes of removed records until later changes replace them, and
 * a cluster without space makes none. The compaction of a purge is not enough, because the objects
 * of a partition go only afterwards, and because records also leave the trash by themselves. */
static enum qh_err build_compaction(struct job *job, struct change_list *list)
{
    struct sizes *sizes = job->state;
    uint64_t size = store_data_size(control_store(job->control));
    bool shrinks = size < sizes->last;

    sizes->last = size;
    sizes->peak = number_max(sizes->peak, size);
    if (shrinks || sizes->peak - size < number_max(SHRUNK_SIZE_MIN, sizes->peak / SHRUNK_PART) ||
        reserve_level(job->node) == DISK_SPACE_ENOUGH) {
        return QH_ENOTFOUND;
    }
    sizes->peak = size;
    if (!control_is_leader(job->control) || !view_allows(job->node->view, FEATURE_COMPACTION)) {
        return QH_ENOTFOUND;
    }
    change_put(list, replica_compact_key(), (struct bytes){NULL, 0});
    return QH_OK;
}

const struct job_type reserve_compact_job = {.every_ms = 1000,
                                             .needs = JOB_UNLOCKED,
                                             .state_size = sizeof(struct sizes),
                                             .build = build_compaction};
