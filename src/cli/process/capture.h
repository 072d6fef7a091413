/* Runs another program and captures its output, with a time limit and a size limit.
 * Thread: one. */
#ifndef QH_CLI_PROCESS_CAPTURE_H
#define QH_CLI_PROCESS_CAPTURE_H

#include <stddef.h>

#include "base/err.h"

struct capture {
    char *text; /* standard output and error, terminated with a zero byte */
    size_t size;
    int status; /* exit status; -1: it was killed */
};

/* @arguments ends with NULL, and its first element is looked up in PATH. No shell is involved. If
 * the program prints more than @size_max bytes, only the last ones are kept, beginning with a whole
 * line.
 * Errors: QH_ENOTFOUND (there is no such program), QH_ETIMEOUT (it was killed), QH_ESYSTEM,
 *         QH_ENOMEM.
 * Owns: free(ret_capture->text), only on QH_OK. */
QH_RESULT capture_run(const char *const *arguments, unsigned timeout_ms, size_t size_max,
                      struct capture *ret_capture);

/* Read the end of a file in the same way: at most @size_max bytes. Errors: those of open(2),
 * QH_EIO,
 * QH_ENOMEM. Owns: free(*ret_text). */
QH_RESULT capture_file(const char *path, size_t size_max, char **ret_text, size_t *ret_size);

#endif
