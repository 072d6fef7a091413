/* Tries the disk of the data directory at regular intervals, so that a stall or a fault is also
 * noticed while the node has nothing to write. A probe writes one sector of a file without a name,
 * syncs it, and reads the free space. A full disk is no fault for such a probe, because the log has
 * space that was allocated ahead.
 *
 * A node that cannot write asks for trials instead. A trial does what the log needs: it makes a
 * file of a given size, writes to it, and sets up asynchronous I/O.
 *
 * Thread: the loop's, which never waits for a probe. */
#ifndef QH_GLUE_DISK_PROBE_H
#define QH_GLUE_DISK_PROBE_H

#include <stdint.h>
#include <uv.h>

#include "base/disk_state.h"

#define PROBE_SPACE_UNKNOWN UINT64_MAX
#define PROBE_INODES_MIN 8u /* for a trial: three segments, a snapshot and temporary files */

struct probe_result {
    uint64_t trial_size; /* bytes; 0: it was no trial */
    uint64_t free_size;  /* bytes, or PROBE_SPACE_UNKNOWN */
    enum disk_fault fault;
};

struct probe {
    uv_loop_t *loop;
    const char *dir;
    int fd;            /* -1: there is no file, and only the file system's figures are read */
    uint64_t count;    /* probes that were begun */
    uint64_t running;  /* the number of the unfinished probe; 0: none */
    uint64_t began_ms; /* of the last probe */
    uint64_t finished; /* the number of the probe that has given @result */
    struct probe_result result;
    uv_work_t work;
    struct probe_result work_result;
};

/* Owns: the caller keeps @dir. @probe must not be moved afterwards. */
void probe_open(struct probe *probe, uv_loop_t *loop, const char *dir);

/* Begin a probe if none is running and the last one began at least @interval_ms ago. With a
 * @trial_size, it is a trial. */
void probe_tick(struct probe *probe, unsigned interval_ms, uint64_t trial_size, uint64_t now_ms);

/* The fault that a failed write with this errno shows. @dir is on the file system. Thread: any. */
enum disk_fault probe_fault_of(const char *dir, int errnum);

#endif
