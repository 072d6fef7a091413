/* Reads and replaces small files as a whole, and makes changes durable. Log entries do not pass
 * here, because libraft writes them itself.
 *
 * Thread: any. */
#ifndef QH_GLUE_BASE_DISKIO_H
#define QH_GLUE_BASE_DISKIO_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* Open the directory @path, or @path/@below if @below is not NULL.
 * Errors: QH_ENOTFOUND, QH_EPERM, QH_EIO, QH_ESYSTEM (not a directory).
 * Owns: release *ret_fd with close(). */
QH_RESULT diskio_open_dir(const char *path, const char *below, int *ret_fd);

/* Read a whole regular file of at most @size_max bytes.
 * Errors: QH_ENOTFOUND, QH_EPERM, QH_EIO, QH_ELIMIT (larger), QH_ENOMEM, QH_ESYSTEM.
 * Owns: release *ret_base with free(). It is not NULL, even for an empty file. */
QH_RESULT diskio_read(int dir_fd, const char *name, uint64_t size_max, uint8_t **ret_base,
                      size_t *ret_size);

/* Replace or create the file @name atomically. After QH_OK the new content is on disk. After an
 * error or a crash, the old or the new content is complete. A crash may leave a file @name.tmp.
 * Errors: QH_EPERM, QH_ENOSPACE, QH_EIO, QH_ESYSTEM. */
QH_RESULT diskio_replace(int dir_fd, const char *name, struct bytes content);

/* Write zeroes over the first @size bytes, and sync. Returns 0 or errno. */
int diskio_overwrite(int fd, uint64_t size);

/* Make changes of the names in a directory durable.
 * Errors: QH_EIO, QH_ESYSTEM. */
QH_RESULT diskio_sync(int fd);

#endif
