/* Tries the disk of the data directory at regular intervals, so that a stall is also noticed while
 * the node has nothing to write. A probe writes one sector of a file without a name, syncs it, and
 * reads the free space. Only its duration matters: errors are left to the writes of real data.
 *
 * Thread: the loop's, which never waits for a probe. */
#ifndef QH_GLUE_DISK_PROBE_H
#define QH_GLUE_DISK_PROBE_H

#include <stdint.h>
#include <uv.h>

#define PROBE_SPACE_UNKNOWN UINT64_MAX

struct probe {
    uv_loop_t *loop;
    const char *dir;
    int fd;             /* -1: there is no file, and only the free space is read */
    uint64_t count;     /* probes that were begun */
    uint64_t running;   /* the number of the unfinished probe; 0: none */
    uint64_t began_ms;  /* of the last probe */
    uint64_t free_size; /* bytes, as of the last finished probe, or PROBE_SPACE_UNKNOWN */
    uv_work_t work;
    uint64_t work_free_size;
};

/* Owns: the caller keeps @dir. @probe must not be moved afterwards. */
void probe_open(struct probe *probe, uv_loop_t *loop, const char *dir);

/* Begin a probe if none is running and the last one began at least @interval_ms ago. */
void probe_tick(struct probe *probe, unsigned interval_ms, uint64_t now_ms);

#endif
