/* Lists and checks the files of a Raft directory that no process has open. This module knows which
 * files belong together. datadir.h is the interface for other modules.
 *
 * Thread: any, one at a time. */
#ifndef QH_GLUE_DISK_LOGDIR_H
#define QH_GLUE_DISK_LOGDIR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "raft-glue/disk/metadata.h"
#include "raft-glue/disk/segment.h"

#define LOGDIR_NAME_SIZE 80u
#define LOGDIR_FILE_SIZE_MAX (4ull << 30) /* bytes; a large batch has its own segment */
#define LOGDIR_FILES_MAX 1000000u

struct logdir_segment {
    char name[LOGDIR_NAME_SIZE];
    bool open;
    uint64_t counter; /* open only */
    uint64_t first;   /* the first index; known after logdir_check() if the segment is open */
    uint64_t last;
    struct segment_scan scan; /* after logdir_check() */
};

struct logdir_snapshot {
    char name[LOGDIR_NAME_SIZE]; /* of the data file; the metadata file has ".meta" appended */
    uint64_t term;
    uint64_t index;
    uint64_t time;
    bool has_data;
    bool has_meta;
};

struct logdir {
    char *path;
    int fd;
    /* Closed ones by first and last index, then open ones by counter. */
    struct logdir_segment *segments;
    size_t segment_count;
    size_t closed_count;
    struct logdir_snapshot *snapshots; /* oldest first */
    size_t snapshot_count;
    bool has_metadata[2];
    bool has_note; /* closed_index.h */
    /* After logdir_check(): */
    const struct logdir_snapshot *snapshot; /* the one that is used, or NULL */
    struct metadata metadata;
    uint64_t configuration_index; /* of the last configuration, committed or not; 0: none */
    uint64_t first_index;         /* of the log; 0: no entries */
    uint64_t last_index;          /* of entries and snapshot; 0: nothing */
    uint64_t last_term;
};

/* List the directory, and classify its files by their names.
 * Errors: QH_ENOTFOUND, QH_EPERM, QH_EIO, QH_ESYSTEM, QH_ENOMEM, QH_ECORRUPT (a file that does not
 *   belong there). All except QH_ENOTFOUND are logged.
 * Owns: release *ret_logdir with logdir_close(). */
QH_RESULT logdir_open(const char *path, struct logdir *ret_logdir);
void logdir_close(struct logdir *logdir);

/* Read all relevant files, and check that they belong together. If everything else is right,
 * @repair mends the states that datadir_check() lists. Without @repair they are ignored.
 * Errors: QH_ECORRUPT, QH_EROLLEDBACK, QH_EIO, QH_EPERM, QH_ENOSPACE, QH_ENOMEM, QH_ESYSTEM;
 *   logged. */
QH_RESULT logdir_check(struct logdir *logdir, bool repair);

/* The rest is only for logdir.c, logdir_list.c and the readers in datadir.c. */

/* Log a refusal with the file, the problem and the remedy. Returns @err. */
enum qh_err logdir_refuse(const struct logdir *logdir, enum qh_err err, const char *name,
                          const char *problem, const char *remedy);
#define LOGDIR_REJOIN                                                                              \
    "do not start this node on it: move its data away, and let the node join under a new id with " \
    "`quadhsm node replace NAME`; if the other voters are no majority, as in a pair, first run "   \
    "`quadhsm cluster recover` on one of them; if there is no other data node, restore a backup"

/* Read a file of the directory, and log errors.
 * Owns: release *ret_content with buffer_free(). */
QH_RESULT logdir_read(const struct logdir *logdir, const char *name, struct buffer *ret_content);

#endif
