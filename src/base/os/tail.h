/* Reads a pipe or a file, and keeps only its end. The text is never reallocated and dropped bytes
 * are wiped, so a token in it leaves no copy. Thread: one for each tail. */
#ifndef QH_BASE_OS_TAIL_H
#define QH_BASE_OS_TAIL_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/err.h"

struct tail {
    char *text; /* ends with a zero byte */
    size_t size, size_max;
    bool cut; /* the beginning was dropped */
};

/* Errors: QH_ENOMEM. Owns: free() of tail->text. */
QH_RESULT tail_init(struct tail *tail, size_t size_max);
/* Call read() once, and return its result. The text may now have up to twice size_max bytes. */
ssize_t tail_read(struct tail *tail, int fd);
/* Keep the last size_max bytes. With @whole_lines, also drop the first line of a cut text. */
void tail_finish(struct tail *tail, bool whole_lines);

/* Read the whole lines in the last @size_max bytes of a file.
 * Errors: those of open(2), QH_EIO, QH_ENOMEM. Owns: free() of *ret_text. */
QH_RESULT tail_of_file(const char *path, size_t size_max, char **ret_text, size_t *ret_size);

#endif
