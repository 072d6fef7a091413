/* Reads a file that may be a pipe, such as /dev/fd/3 or a FIFO, without waiting for ever.
 *
 * Thread: any. */
#ifndef QH_BASE_OS_PIPE_H
#define QH_BASE_OS_PIPE_H

#include <stddef.h>

#include "base/err.h"

struct pipe_patience {
    unsigned writer_ms; /* until a program has opened the FIFO for writing */
    unsigned total_ms;  /* until the end of the input; the writer may first ask for a passphrase */
};

#define PIPE_PATIENCE ((struct pipe_patience){.writer_ms = 3000, .total_ms = 30000})

/* Read the first @room bytes of a file, a pipe or a device. No other copy is made.
 * Errors: err_from_errno(). errno has the reason: EPIPE if no writer came, and ETIMEDOUT if the
 *         writer did not finish. */
QH_RESULT pipe_read(const char *path, struct pipe_patience patience, void *base, size_t room,
                    size_t *ret_size);

/* Like strerror(), for the errno of pipe_read(). */
const char *pipe_error_text(int errnum);

#endif
