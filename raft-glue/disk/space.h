/* The one measure of the free space that a node needs. It follows the size of the store, because a
 * node writes a whole new snapshot before it removes old files.
 *
 *   free space below   level     consequence
 *   warning            LOW       the status warns
 *   needed             SHORT     changes that grow the store need a majority without this level
 *   reserve            RESERVE   likewise for all writes, except those that restrict or remove
 *
 * Thread: any. */
#ifndef QH_GLUE_DISK_SPACE_H
#define QH_GLUE_DISK_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/disk_state.h"

/* The bytes of a segment of the log. Three are allocated ahead, and do not count as free. Smaller
 * ones are closed more often, and each closing holds writes up for tens of milliseconds. */
#define SPACE_SEGMENT_SIZE (8u << 20)
#define SPACE_LOG_RESERVE_SIZE (2ull * SPACE_SEGMENT_SIZE)
#define SPACE_WARNING_MIN (256ull << 20)

/* All in bytes. */
struct space_limits {
    uint64_t snapshot; /* A snapshot fits. */
    uint64_t reserve;  /* A snapshot and two segments fit. */
    uint64_t needed;   /* The log until the next snapshot fits too, and the changes in progress. */
    uint64_t warning;  /* twice @needed, and at least SPACE_WARNING_MIN */
};

/* @store_size is the size of a snapshot, and @log_size the usual log between two snapshots. */
struct space_limits space_limits(uint64_t store_size, uint64_t log_size);
enum disk_space space_judge(const struct space_limits *limits, uint64_t free_size);

/* Tell space_can_spare() the limits of the node that runs in this process. */
void space_publish(const struct space_limits *limits);
/* For files that a node can do without: can the file system of @fd take @size more bytes, and still
 * keep the reserve and a segment? If it does not report its free space, the answer is yes. */
bool space_can_spare(int fd, uint64_t size);

#endif
