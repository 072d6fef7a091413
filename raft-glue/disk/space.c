/* Computes and judges the free space that a node needs. */
#include "raft-glue/disk/space.h"

#include <stdatomic.h>
#include <sys/statvfs.h>

#include "base/number.h"

#define SMALL_FILES_SIZE (1ull << 20)  /* for notes, and for what a file system adds to a file */
#define IN_PROGRESS_SIZE (16ull << 20) /* of changes that are admitted before a report arrives */

static _Atomic uint64_t published_reserve = SPACE_LOG_RESERVE_SIZE;

/* The store may grow by the whole log between two snapshots, and some nodes wait for almost twice
 * the usual log (log/fsm.h). */
struct space_limits space_limits(uint64_t store_size, uint64_t log_size)
{
    struct space_limits limits = {.snapshot = store_size + SMALL_FILES_SIZE,
                                  .reserve = store_size + SPACE_LOG_RESERVE_SIZE};

    limits.needed = limits.reserve + 2 * log_size + IN_PROGRESS_SIZE;
    limits.warning = number_max(2 * limits.needed, SPACE_WARNING_MIN);
    return limits;
}

enum disk_space space_judge(const struct space_limits *limits, uint64_t free_size)
{
    if (free_size < limits->reserve) {
        return DISK_SPACE_RESERVE;
    }
    if (free_size < limits->needed) {
        return DISK_SPACE_SHORT;
    }
    return free_size < limits->warning ? DISK_SPACE_LOW : DISK_SPACE_ENOUGH;
}

void space_publish(const struct space_limits *limits)
{
    atomic_store(&published_reserve, limits->reserve);
}

bool space_can_spare(int fd, uint64_t size)
{
    uint64_t kept_size = atomic_load(&published_reserve) + SPACE_SEGMENT_SIZE;
    struct statvfs info;

    return fstatvfs(fd, &info) != 0 || (uint64_t)info.f_bavail * info.f_frsize >= kept_size + size;
}
