/* Opens pipes and inherited descriptors that a user names instead of a file, and writes to them.
 * Thread: one. */
#ifndef QH_BASE_OS_STREAM_H
#define QH_BASE_OS_STREAM_H

#include <stdbool.h>

/* How long stream_copy() waits for the reader of a pipe to take the last bytes. */
#define STREAM_DRAIN_MS 5000u

/* The descriptor that @path names: @dash for "-", N for /dev/fd/N, 0 for /dev/stdin and so on.
 * Returns -1 for any other path. These names then also work without /proc, and for sockets. */
int stream_descriptor(const char *path, int dash);

/* Is @path the name of a descriptor, a FIFO or a character device? */
bool stream_is_named(const char *path);

/* Open @path with @flags, or duplicate the descriptor that it names. The result is above 2, or -1
 * with errno, which is EACCES for a write if file_is_foreign(). Owns: close(). */
int stream_open(const char *path, int dash, int flags);

/* Are both descriptors open on the same file or pipe? */
bool stream_is_same(int one, int other);
/* Is it /dev/null, which keeps nothing? */
bool stream_is_null(int fd);

/* Copy the whole regular file @from to @to. If @to is a regular file, sync it. If it is a pipe,
 * wait for its reader, so that a reader that ends early is also noticed when all bytes fit into
 * the pipe's buffer. Returns 0 or an errno. */
int stream_copy(int from, int to);

/* Return the errno that a write to @fd would have, as far as it can be known without output. */
int stream_check_output(int fd);
/* Open the null device for each standard stream that is closed, so that no file takes its place.
 * Returns false if that fails. */
bool stream_fill_standard(void);

#endif
