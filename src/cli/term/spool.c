/* Appends bytes to memory, and to a temporary file when there are many. */
#include "cli/term/spool.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/os/staged.h"
#include "base/os/file.h"

#define ROOM_FIRST 4096u

void spool_close(struct spool *spool)
{
    if (spool->has_file) {
        (void)close(spool->fd);
    }
    free(spool->memory);
    *spool = (struct spool){0};
}

uint64_t spool_size(const struct spool *spool)
{
    return spool->stored + spool->used;
}

static QH_RESULT store(struct spool *spool)
{
    struct bytes bytes = {spool->memory, spool->used};

    if (!spool->has_file) {
        spool->fd = staged_open_scratch();
        spool->has_file = spool->fd >= 0;
    }
    if (!spool->has_file || file_write_at(spool->fd, bytes, spool->stored) != QH_OK) {
        return QH_EIO;
    }
    spool->stored += spool->used;
    spool->used = 0;
    return QH_OK;
}

static QH_RESULT grow(struct spool *spool, size_t size)
{
    size_t room = spool->room > 0 ? spool->room : ROOM_FIRST;
    uint8_t *memory;

    while (room < size) {
        room *= 2;
    }
    memory = room > spool->room ? realloc(spool->memory, room) : spool->memory;
    if (memory == NULL) {
        return QH_ENOMEM;
    }
    spool->memory = memory;
    spool->room = room;
    return QH_OK;
}

QH_RESULT spool_write(struct spool *spool, struct bytes bytes)
{
    enum qh_err err = spool->used + bytes.size > SPOOL_MEMORY_MAX ? store(spool) : QH_OK;

    QH_ASSERT(bytes.size <= SPOOL_MEMORY_MAX);
    if (err == QH_OK) {
        err = grow(spool, spool->used + bytes.size);
    }
    if (err == QH_OK) {
        memcpy(spool->memory + spool->used, bytes.base, bytes.size);
        spool->used += bytes.size;
    }
    return err;
}

QH_RESULT spool_read(const struct spool *spool, uint64_t offset, void *base, size_t size)
{
    uint8_t *to = base;

    QH_ASSERT(offset + size <= spool_size(spool));
    while (size > 0 && offset < spool->stored) {
        size_t wanted = spool->stored - offset < size ? (size_t)(spool->stored - offset) : size;
        ssize_t got = pread(spool->fd, to, wanted, (off_t)offset);

        if (got <= 0) {
            errno = got == 0 ? EIO : errno;
            return QH_EIO;
        }
        to += got;
        offset += (uint64_t)got;
        size -= (size_t)got;
    }
    if (size > 0) {
        memcpy(to, spool->memory + (offset - spool->stored), size);
    }
    return QH_OK;
}

int spool_fail(const struct output *output, enum qh_err err)
{
    char detail[256];

    if (err != QH_EIO) {
        return output_fail(output, err, NULL, "keeping data in memory");
    }
    (void)snprintf(detail, sizeof detail, "%s: set TMPDIR to a writable folder with free space",
                   strerror(errno));
    return output_fail(output, err, detail, "using a temporary file in %s",
                       staged_scratch_folder());
}
