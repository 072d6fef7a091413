/* Remembers the last index of the closed segments of a Raft directory. The note is a small file of
 * ours among libraft's files, and is replaced atomically.
 *
 * The name of a closed segment contains its indexes, but the name of an open segment does not.
 * libraft numbers the entries of open segments from the end of the closed ones. If the last closed
 * segment is lost, only this note shows it. Without the note, the entries after it would silently
 * get wrong numbers, or the log would silently be too short.
 *
 * The note never claims more than the directory has. io/closed.c raises it after a segment was
 * closed for good, and lowers it before something is removed from the end of the log. A missing or
 * low note is harmless, but then the check finds less. Directories of older versions have no note.
 *
 * Thread: any. */
#ifndef QH_GLUE_DISK_CLOSED_INDEX_H
#define QH_GLUE_DISK_CLOSED_INDEX_H

#include <stdint.h>

#include "base/err.h"

#define CLOSED_INDEX_NAME "closed"
#define CLOSED_INDEX_TEMPORARY CLOSED_INDEX_NAME ".tmp" /* may be left by a crash */
#define CLOSED_INDEX_SIZE 56u

/* The file, little-endian: 8 bytes "QHCLOSED", u32 version (1), u32 zero, u64 index, 32 bytes
 * BLAKE2b of everything before. */

/* *ret_index is the last index in a closed segment, or the index of a snapshot that replaced the
 * log, or 0 if there is no note.
 * Errors: QH_ECORRUPT, QH_EVERSION, QH_EPERM, QH_EIO, QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT closed_index_read(int dir_fd, uint64_t *ret_index);

/* Errors: those of folder_replace(). */
QH_RESULT closed_index_write(int dir_fd, uint64_t index);

#endif
