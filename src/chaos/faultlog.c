/* Writes the file of faults. See faultlog.h. */
#include "chaos/faultlog.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"

/* Each line is written with one write(), so that the lines of several programs do not mix. */
void faultlog_append(const char *path, enum fault_kind kind, const char *target, const char *to,
                     uint64_t begin_ms)
{
    uint64_t end_ms = clock_unix_ms();
    char line[512];
    int size = snprintf(line, sizeof(line),
                        "{\"time\":%" PRIu64 ".%03u,\"end\":%" PRIu64
                        ".%03u,\"fault\":\"%s\",\"target\":\"%s%s%s\"}\n",
                        begin_ms / 1000, (unsigned)(begin_ms % 1000), end_ms / 1000,
                        (unsigned)(end_ms % 1000), fault_name(kind), target,
                        to[0] != '\0' ? "\",\"to\":\"" : "", to);
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);

    if (fd < 0 || write(fd, line, (size_t)size) != size) {
        (void)fprintf(stderr, "%s: %s: this line is missing there: %s", path, strerror(errno),
                      line);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
}
