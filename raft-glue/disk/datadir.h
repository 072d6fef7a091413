/* Checks and repairs the Raft directory before a start, and reads it for the offline tools. It does
 * not use libraft, but knows the file formats of raft_uv 0.15.0.
 *
 * Thread: any, while no daemon has the directory open (datadir_lock). */
#ifndef QH_GLUE_DISK_DATADIR_H
#define QH_GLUE_DISK_DATADIR_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/disk_state.h"
#include "base/err.h"
#include "raft-glue/disk/identity.h"
#include "store/store.h"

/* Take the lock DIR/lock, so that only one process at a time works on the directory. The lock is
 * held until *ret_fd is closed or the process ends. This also works on a read-only file system.
 * Errors: QH_EBUSY (another process has it; logged with its pid), QH_ENOTFOUND (no DIR), QH_EIO,
 *   QH_EPERM, QH_ENOSPACE, QH_ESYSTEM. */
QH_RESULT datadir_lock(const char *dir, int *ret_fd);
/* Take the lock again if *@fd is no longer DIR/lock, as after the file system was mounted anew.
 * Errors: the same; *@fd then stays open. */
QH_RESULT datadir_keep_lock(const char *dir, int *fd);

/* The contents of a directory in numbers, to compare nodes, and for recover. */
struct datadir_summary {
    uint64_t term; /* from the metadata */
    uint64_t voted_for;
    uint64_t snapshot_index; /* 0: none */
    uint64_t snapshot_term;
    uint64_t first_index; /* of the log's entries on disk; 0: none */
    uint64_t last_index;  /* of entries and snapshot; 0: nothing */
    uint64_t last_term;
    uint64_t configuration_index;
    enum disk_fault fault; /* Only from datadir_check_summary(): why it cannot be written. */
};
/* Check DIR/raft before raft_start(). Repair the states that a crash can leave and that libraft
 * 0.15 cannot start from, without removing an entry that counts:
 *   - an open segment whose entries end fewer than 16 bytes before the file does (libraft
 *     crashes at every start), or whose first write did not complete and either went past the
 *     end of the file or lacks its first sector (libraft reports a read error or damage);
 *   - both the long and the shortened closed segment after a truncation: the long one stays;
 *   - a log that ends before a snapshot that a leader sent (see check_stale() in logdir.c).
 *
 * All other damage is refused and never repaired: a truncated or changed closed segment, snapshot
 * or metadata file; a changed open segment (segment.h and metadata.h say which changes can be
 * detected); a gap in the log; a missing end of the log (as far as closed_index.h knows it); a file
 * that was renamed to "corrupt-"; a file of another kind; a directory that cannot be written. Each
 * refusal is logged in one line with the file, the problem and the remedy. A refused directory
 * stays unchanged.
 *
 * @member means that the identity file says that there was a log. An empty directory is then
 * QH_EROLLEDBACK.
 * Errors: QH_ECORRUPT, QH_EROLLEDBACK, QH_ENOSPACE, QH_EIO, QH_EPERM, QH_EVERSION, QH_ENOMEM,
 *   QH_ESYSTEM. */
QH_RESULT datadir_check(const char *dir, bool member);
/* Like datadir_check(), and return a summary of the directory. A full, read-only or failing disk is
 * no error here, but leaves the directory unrepaired. To make room on a full one, this removes the
 * segments that were allocated ahead. */
QH_RESULT datadir_check_summary(const char *dir, bool member, struct datadir_summary *ret_summary);

/* The following functions read a directory. They refuse what datadir_check() refuses, but change
 * nothing.
 * Errors: QH_ENOTFOUND (no DIR/raft), and those of datadir_check(). */
QH_RESULT datadir_summarize(const char *dir, struct datadir_summary *ret_summary);

/* Visit the log entries in order, beginning with index @first, until @visit returns false. */
struct datadir_entry {
    uint64_t index;
    uint64_t term;
    unsigned type; /* RAFT_COMMAND, ... */
    struct bytes data;
};
/* Does the entry have transactions (raft-glue/entry/entry.h)? */
bool datadir_entry_is_command(const struct datadir_entry *entry);
typedef bool (*datadir_visit)(void *data, const struct datadir_entry *entry);
QH_RESULT datadir_each_entry(const char *dir, uint64_t first, datadir_visit visit, void *data);

/* Build the store as of log index @upto (UINT64_MAX: the end of the log) from the snapshot and the
 * entries. *ret_index is the index of the last entry in it.
 * Errors: also QH_ENOTFOUND (the snapshot is newer than @upto), QH_ECORRUPT (a command is not an
 *   entry of ours).
 * Owns: release *ret_store with store_free(). */
QH_RESULT datadir_load_store(const char *dir, uint64_t upto, struct store **ret_store,
                             uint64_t *ret_index);

#endif
