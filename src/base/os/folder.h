/* Reads and changes the small files in the folders that a node owns. A change is on disk when its
 * function returns, and a file that is a symbolic link is refused. Clients do not use this module.
 *
 * A file is "@folder/@name", and @name may have a subfolder, as in "tls/ca.crt". The functions
 * that end in _at take an open folder instead.
 *
 * Errors: QH_EPERM, QH_ENOSPACE, QH_EIO, QH_ESYSTEM, and QH_ENOTFOUND if a folder is missing.
 * Thread: any. */
#ifndef QH_BASE_OS_FOLDER_H
#define QH_BASE_OS_FOLDER_H

#include <stdbool.h>

#include "base/buffer.h"
#include "base/err.h"

/* Translate an errno to one of the first four errors, for a call in which no name is at fault. */
enum qh_err folder_error(int errnum);

/* Open the folder @path, or @path/@below if @below is not NULL. Owns: close() *ret_fd. */
QH_RESULT folder_open(const char *path, const char *below, int *ret_fd);

/* Make the names in an open folder durable, or the content of an open file. */
QH_RESULT folder_sync(int fd);

/* Call @visit for each name except "." and "..". Its first error ends the walk and is returned. */
typedef enum qh_err (*folder_visit)(void *data, int dir_fd, const char *name);
QH_RESULT folder_walk(int dir_fd, folder_visit visit, void *data);

/* Does the name exist? A symbolic link counts, wherever it points. */
bool folder_has(const char *folder, const char *name);

/* Read a regular file. If @folder is NULL, @name is the whole path.
 * Errors: also QH_ENOTFOUND, QH_ENOMEM, and QH_ELIMIT if the file has more than @size_max bytes.
 * Owns: release *ret_content with buffer_free(). */
QH_RESULT folder_read(const char *folder, const char *name, uint64_t size_max,
                      struct buffer *ret_content);
QH_RESULT folder_read_at(int dir_fd, const char *name, uint64_t size_max,
                         struct buffer *ret_content);

/* Replace or create a file with the mode 0600. After an error or a crash, the old or the new
 * content is complete. A crash may leave a file "@name.tmp". */
QH_RESULT folder_replace(const char *folder, const char *name, struct bytes content);
QH_RESULT folder_replace_at(int dir_fd, const char *name, struct bytes content);

/* Remove a file, and try to overwrite it, as it may hold a key. It is no error if there is none. */
QH_RESULT folder_remove(const char *folder, const char *name);
/* Remove @path and all below it, without following links or mounts. False: see errno. */
bool folder_remove_tree(const char *path);

/* Rename a file within its folder, so @to has no subfolder. A former @to is overwritten alike.
 * Errors: also QH_ENOTFOUND if there is no such file. */
QH_RESULT folder_rename(const char *folder, const char *name, const char *to);

#endif
