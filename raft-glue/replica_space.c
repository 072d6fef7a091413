/* Judges the free space of a running node, and that of its cluster. disk/space.h has the
 * measure. */
#include "base/log.h"
#include "base/number.h"
#include "raft-glue/disk/snapfile.h"
#include "raft-glue/replica_private.h"

#define MAKE_ROOM_MS 1000u      /* between two attempts */
#define SNAPSHOT_PAUSE_MS 5000u /* after a snapshot has failed */

static uint32_t in_mib(uint64_t size)
{
    return (uint32_t)number_min(size >> 20, UINT32_MAX);
}

static struct space_limits limits_now(const struct replica *replica)
{
    const struct store *store = replica->fsm.store;
    uint64_t data_size = store_data_size(store);

    return space_limits(store_snapshot_size(store_record_count(store), data_size),
                        fsm_snapshot_bytes(data_size, FSM_SNAPSHOT_BYTES_MIN));
}

static void tell_level(const struct replica *replica, enum disk_space level, uint64_t free_size)
{
    const struct log_field *fields = LOG_FIELDS(LOG_NUMBER("free", free_size));
    enum disk_space before = replica->condition.disk.space;

    if (level >= DISK_SPACE_SHORT && before < DISK_SPACE_SHORT) {
        log_event(LOG_LEVEL_ERROR, LOG_EVENT_DISK_FULL, fields,
                  "disk almost full: unless a majority of the voters has space, changes that grow "
                  "the store are refused dir=%s needed=%llu; free some space, or destroy and "
                  "purge objects",
                  replica->dir, (unsigned long long)replica->space.limits.needed);
    } else if (level < DISK_SPACE_SHORT && before >= DISK_SPACE_SHORT) {
        log_event(LOG_LEVEL_INFO,
                  level == DISK_SPACE_LOW ? LOG_EVENT_DISK_LOW : LOG_EVENT_DISK_FREE, fields,
                  "disk has space again: dir=%s", replica->dir);
    } else if (level == DISK_SPACE_LOW && before == DISK_SPACE_ENOUGH) {
        log_event(LOG_LEVEL_WARNING, LOG_EVENT_DISK_LOW, fields,
                  "disk has little space left: dir=%s free=%llu; free some space", replica->dir,
                  (unsigned long long)free_size);
    } else if (level == DISK_SPACE_ENOUGH && before == DISK_SPACE_LOW) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_DISK_FREE, fields, "disk has enough space: dir=%s",
                  replica->dir);
    }
}

/* The snapshot that is being written takes the space that the measure keeps for it. It is unknown
 * how much of it is written, so the level does not improve meanwhile. */
static enum disk_space find_level(const struct replica *replica, uint64_t free_size)
{
    const struct space_limits *limits = &replica->space.limits;
    enum disk_space before = replica->condition.disk.space;
    enum disk_space level;

    if (!replica->space.snapshot_seen) {
        return space_judge(limits, free_size);
    }
    level = space_judge(limits, free_size + limits->snapshot);
    return level > before ? level : before;
}

static void judge(struct replica *replica)
{
    struct disk_state *disk = &replica->condition.disk;
    uint64_t free_size = replica->probe.result.free_size;
    enum disk_space level;

    replica->space.limits = limits_now(replica);
    space_publish(&replica->space.limits);
    level = find_level(replica, free_size);
    if (level != disk->space) {
        tell_level(replica, level, free_size);
        replica->report_due_ms = 0;
    }
    disk->space = level;
    disk->free_mib = level != DISK_SPACE_ENOUGH ? in_mib(free_size) : 0;
    disk->needed_mib = level != DISK_SPACE_ENOUGH ? in_mib(replica->space.limits.needed) : 0;
}

/* ---- snapshots ---- */

static void tell_waiting(struct replica *replica, const char *why)
{
    if (!replica->space.waiting_told) {
        replica->space.waiting_told = true;
        log_event(LOG_LEVEL_WARNING, LOG_EVENT_SNAPSHOT_FAILED,
                  LOG_FIELDS(LOG_TEXT("error", err_name(QH_ENOSPACE))),
                  "a snapshot waits: %s dir=%s needed=%llu; the log grows meanwhile, and keeps "
                  "destroyed records; free some space",
                  why, replica->dir, (unsigned long long)limits_now(replica).snapshot);
    }
}

bool replica_space_may_snapshot(void *data)
{
    struct replica *replica = data;
    struct replica_space *space = &replica->space;

    if (replica->spool.state != LOG_SPOOL_OPEN || uv_now(replica->loop) < space->snapshot_ms) {
        return false;
    }
    if (replica->probe.result.free_size < limits_now(replica).snapshot) {
        tell_waiting(replica, "it does not fit on the disk");
        space->wants_room = true;
        return false;
    }
    space->waiting_told = false;
    return true;
}

void replica_space_postponed(void *data, int status, const char *detail)
{
    struct replica *replica = data;

    replica->space.snapshot_ms = uv_now(replica->loop) + SNAPSHOT_PAUSE_MS;
    if (status == RAFT_NOSPACE) {
        tell_waiting(replica, detail);
        replica->space.wants_room = true;
    }
}

/* No start needs the older snapshot. A compaction holds the files that it has removed until it has
 * overwritten them. */
static void make_room(struct replica *replica, uint64_t now_ms)
{
    replica->space.wants_room = false;
    replica->space.room_ms = now_ms + MAKE_ROOM_MS;
    (void)!snapfile_remove_older(replica->link.dir);
    scrub_run_removed(&replica->compact.scrub, replica->loop);
}

void replica_space_tick(struct replica *replica, uint64_t now_ms)
{
    struct replica_space *space = &replica->space;
    const struct probe *probe = &replica->probe;
    bool snapshotting = replica->fsm.view != NULL;

    space->snapshot_seen = space->snapshot_seen || snapshotting;
    if (probe->finished != space->probe_number && probe->result.free_size != PROBE_SPACE_UNKNOWN) {
        space->probe_number = probe->finished;
        judge(replica);
        space->snapshot_seen = snapshotting;
    }
    if (space->wants_room && now_ms >= space->room_ms &&
        (replica->guard.snapshots_inflight == 0 || replica->spool.state == LOG_SPOOL_CLOSED)) {
        make_room(replica, now_ms);
    }
}

/* ---- the cluster ---- */

/* A silent voter has no space to offer. A voter of an older build reports no level. */
static enum disk_space level_of(const struct replica *replica, uint64_t id)
{
    struct peer_view view = replica_members_view(replica, id);
    const struct disk_state *disk = view.says != NULL ? &view.says->condition.disk : NULL;

    if (id == replica->raft.id) {
        disk = &replica->condition.disk;
    }
    if (!view.heard) {
        return DISK_SPACE_COUNT;
    }
    if (disk == NULL) {
        return DISK_SPACE_ENOUGH;
    }
    return disk->fault != DISK_FAULT_NONE ? DISK_SPACE_RESERVE : disk->space;
}

enum disk_space replica_cluster_space(const struct replica *replica)
{
    const struct raft_configuration *configuration = &replica->raft.configuration;
    unsigned counts[DISK_SPACE_COUNT + 1] = {0};
    unsigned voter_count = 0, count = 0;

    for (unsigned i = 0; i < configuration->n && replica->transport != NULL; i++) {
        if (configuration->servers[i].role == RAFT_VOTER) {
            counts[level_of(replica, configuration->servers[i].id)]++;
            voter_count++;
        }
    }
    for (unsigned level = 0; level < DISK_SPACE_COUNT; level++) {
        count += counts[level];
        if (count > voter_count / 2) {
            return (enum disk_space)level;
        }
    }
    return DISK_SPACE_ENOUGH;
}
