/* Overwrites files that libraft has removed, because the bytes of an unlinked file stay on the disk
 * until their place is used again.
 *
 *   scrub_take() opens all files of the log ---> libraft removes some ---> scrub_run() overwrites
 *   the removed files and closes the others
 *
 * File systems that write changes to new places, and flash disks, keep the old bytes nevertheless.
 *
 * Thread: the loop's; a pool thread writes. */
#ifndef QH_GLUE_DISK_SCRUB_H
#define QH_GLUE_DISK_SCRUB_H

#include <stdbool.h>
#include <uv.h>

/* The maximum of open files, which uses only a part of the node's descriptors for its log. Further
 * files are removed without being overwritten. */
#define SCRUB_FILES_MAX 32u

struct scrub { /* begins with all zeros; must not move while it runs */
    int fds[SCRUB_FILES_MAX];
    unsigned count;
    bool running;
    bool keeps; /* the files that are not removed yet */
    uv_work_t work;
};

/* Open the snapshots and segments in the folder @dir, in addition to those that are already
 * open. */
void scrub_take(struct scrub *scrub, const char *dir);
/* Does nothing if it is already running. */
void scrub_run(struct scrub *scrub, uv_loop_t *loop);
/* The same, but files that are not removed yet stay open. A removed file takes space until this or
 * scrub_run() has closed it. */
void scrub_run_removed(struct scrub *scrub, uv_loop_t *loop);

#endif
