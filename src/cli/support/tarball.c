/* Writes a tar archive through gzip. */
#include "cli/support/tarball.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/os/file.h"

#define BLOCK_SIZE 512u

/* The header of a file, as POSIX describes it. Numbers are octal. */
struct header {
    char name[100];
    char mode[8];
    char uid[8];
    char gid[8];
    char size[12];
    char mtime[12];
    char checksum[8];
    char type;
    char linkname[100];
    char magic[6];
    char version[2];
    char owner[32];
    char group[32];
    char rest[183];
};
_Static_assert(sizeof(struct header) == BLOCK_SIZE, "tar reads blocks");

static QH_RESULT write_all(int fd, struct bytes content)
{
    return file_write_all(fd, content) == QH_OK ? QH_OK : QH_EIO;
}

QH_RESULT tarball_begin(int fd, struct tarball *ret_tarball)
{
    static const char *const arguments[] = {"gzip", "--stdout", NULL};
    struct process gzip;
    enum qh_err err;
    int fds[2];

    if (pipe2(fds, O_CLOEXEC) != 0) {
        return QH_ESYSTEM;
    }
    err = process_start(arguments, (const int[]){fds[0], fd, -1}, 0, &gzip);
    (void)close(fds[0]);
    if (err != QH_OK) {
        (void)close(fds[1]);
        return err == QH_ENOTFOUND ? err : QH_ESYSTEM;
    }
    *ret_tarball = (struct tarball){fds[1], gzip};
    return QH_OK;
}

/* The checksum covers the whole header, with blanks in the checksum field. */
static void set_checksum(struct header *header)
{
    const unsigned char *bytes = (const unsigned char *)header;
    unsigned sum = 0;

    memset(header->checksum, ' ', sizeof header->checksum);
    for (size_t i = 0; i < sizeof *header; i++) {
        sum += bytes[i];
    }
    (void)snprintf(header->checksum, sizeof header->checksum, "%06o", sum);
}

QH_RESULT tarball_add(struct tarball *tarball, const char *name, struct bytes content,
                      uint64_t unix_s)
{
    static const uint8_t zeroes[BLOCK_SIZE];
    struct header header = {.type = '0', .magic = "ustar", .version = {'0', '0'}};
    size_t padding = (BLOCK_SIZE - content.size % BLOCK_SIZE) % BLOCK_SIZE;
    enum qh_err err;

    QH_ASSERT(strlen(name) <= TARBALL_NAME_LENGTH_MAX);
    (void)snprintf(header.name, sizeof header.name, "%s", name);
    (void)snprintf(header.mode, sizeof header.mode, "%07o", 0600u);
    (void)snprintf(header.uid, sizeof header.uid, "%07o", 0u);
    (void)snprintf(header.gid, sizeof header.gid, "%07o", 0u);
    (void)snprintf(header.size, sizeof header.size, "%011zo", content.size);
    (void)snprintf(header.mtime, sizeof header.mtime, "%011" PRIo64, unix_s);
    set_checksum(&header);
    err = write_all(tarball->fd, (struct bytes){(const uint8_t *)&header, sizeof header});
    if (err == QH_OK) {
        err = write_all(tarball->fd, content);
    }
    return err == QH_OK ? write_all(tarball->fd, (struct bytes){zeroes, padding}) : err;
}

QH_RESULT tarball_end(struct tarball *tarball)
{
    static const uint8_t end[2 * BLOCK_SIZE];
    enum qh_err err = write_all(tarball->fd, (struct bytes){end, sizeof end});

    (void)close(tarball->fd);
    (void)process_wait(&tarball->gzip, PROCESS_FOREVER);
    return err == QH_OK && tarball->gzip.status == 0 ? QH_OK : QH_EIO;
}
