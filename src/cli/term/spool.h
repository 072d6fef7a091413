/* Keeps any amount of bytes in bounded memory. Bytes are appended, and can be read again at any
 * offset. When the memory is full, they move to a file without a name in $TMPDIR, or else in
 * /var/tmp or /tmp. Thread: one. */
#ifndef QH_CLI_TERM_SPOOL_H
#define QH_CLI_TERM_SPOOL_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"
#include "cli/term/output.h"

#define SPOOL_MEMORY_MAX (4u << 20) /* bytes; also the limit of one write */

struct spool {       /* all zero at first */
    uint8_t *memory; /* the bytes that follow those in the file */
    size_t used, room;
    bool has_file;
    int fd;
    uint64_t stored; /* bytes in the file */
};
/* Release everything. The spool is empty then, and can be used again. */
void spool_close(struct spool *spool);

uint64_t spool_size(const struct spool *spool);
/* Errors: QH_ENOMEM, QH_EIO (the file cannot be made or written; errno has the reason). */
QH_RESULT spool_write(struct spool *spool, struct bytes bytes);
/* The bytes must have been written. Errors: QH_EIO. */
QH_RESULT spool_read(const struct spool *spool, uint64_t offset, void *base, size_t size);

/* Report one of these errors right after it has happened. Returns an exit status. */
int spool_fail(const struct output *output, enum qh_err err);

#endif
