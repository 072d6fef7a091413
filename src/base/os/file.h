/* Reads and writes files as a whole. A path is one that a person has named, so symbolic links are
 * followed. folder.h has the stricter functions for the folders that a node owns.
 *
 * Errors: unless a function says otherwise, err_from_errno() of the system call that failed. After
 *         every failure errno has the reason, for the caller's message.
 * Thread: any. */
#ifndef QH_BASE_OS_FILE_H
#define QH_BASE_OS_FILE_H

#include <stdbool.h>

#include "base/buffer.h"
#include "base/err.h"

/* ---- names ---- */

bool file_is_absolute(const char *path);
/* The length of what stands before the last name of @path, with its separator. */
size_t file_name_offset(const char *path);
bool file_exists(const char *path);
bool file_is_readable(const char *path); /* for the effective user */

/* Join a relative *@path to the current directory. It stays as it is if it is NULL, or if that
 * fails. Owns: *@path is from malloc() before and after. */
void file_make_absolute(char **path);

/* The folder that holds the file, or NULL if there is no memory. Owns: free(). */
char *file_folder(const char *path);
/* Could anybody have left the existing name @path, or a folder or link on the way to it, in order
 * to get what is written there? That is so for each name in a folder that all may write, unless it
 * belongs to root, this user or the folder's owner. The overflow user of a user namespace does not
 * count as the folder's owner. A path that cannot be checked, such as a loop, is also foreign. */
bool file_is_foreign(const char *path);
/* The same. If it returns true, @ret_part has the path of the first such name. */
bool file_find_foreign(const char *path, char *ret_part, size_t room);
/* The same, but only a symbolic link of another user counts, at or below such a name. */
bool file_find_foreign_link(const char *path, char *ret_part, size_t room);

/* Make that folder, private to this user, unless it exists. Its parent must exist. A failure shows
 * when the file is written. */
void file_make_folder(const char *path);

/* Identifies one version of a file. A zeroed stamp differs from that of every file. */
struct file_stamp {
    uint64_t id, changed_ns;
};

/* Returns true, and updates @stamp, if the file exists and was replaced or written since. */
bool file_has_changed(const char *path, struct file_stamp *stamp);

/* ---- descriptors; these functions also wait if the descriptor is non-blocking ---- */

/* Read until @room bytes have come or the input ends. */
QH_RESULT file_read_full(int fd, void *base, size_t room, size_t *ret_size);
/* Close what was only read, or has failed. Returns @err, and keeps errno. Not on Windows. */
enum qh_err file_close_after(int fd, enum qh_err err);

QH_RESULT file_write_all(int fd, struct bytes content);
QH_RESULT file_write_at(int fd, struct bytes content, uint64_t offset);

/* Write zeroes over the first @size bytes, and sync. */
QH_RESULT file_overwrite(int fd, uint64_t size);

/* ---- reading ---- */

/* Read a regular file. Anything else is refused, so a pipe of this name cannot block the caller.
 * Errors: also QH_ELIMIT if the file has more than @size_max bytes.
 * Owns: release *ret_content with buffer_free(). */
QH_RESULT file_read(const char *path, uint64_t size_max, struct buffer *ret_content);

/* The same for a file that has just been opened. */
QH_RESULT file_read_open(int fd, uint64_t size_max, struct buffer *ret_content);

/* Read the first @room bytes of a file, a pipe or a device. No other copy is made, so @base may be
 * the bytes of a struct secret. To detect a file that is too large, offer one byte more. */
QH_RESULT file_read_into(const char *path, void *base, size_t room, size_t *ret_size);

/* Read the first line as a string without its newline, and cut it to fit. Returns false, and an
 * empty string, if the file is empty or cannot be read. */
bool file_read_line(const char *path, char *ret_line, size_t room);

/* ---- writing ---- */

/* Make a file with the permissions @mode, and sync its content. A failure may leave a part of it.
 * Errors: also QH_EEXIST if the name is taken, even by a symbolic link, and QH_EIO for every
 *         failure to write the content. */
QH_RESULT file_create(const char *path, unsigned mode, struct bytes content);

/* Replace or create a file atomically, so that only its owner can read it. On Windows it gets the
 * access control list of its folder instead. Several processes may do this at once. A crash may
 * bring the old content back, or leave a file "@path.PID". */
QH_RESULT file_replace(const char *path, struct bytes content);

/* The same for a file that exists. It keeps its mode and, if that is permitted, its owner. A
 * symbolic link still points to it. */
QH_RESULT file_rewrite(const char *path, struct bytes content);

#endif
