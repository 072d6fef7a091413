/* The client side of the journal's native protocol. */
#include "base/os/log_journal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

/* An entry has room for a message in JSON and a second copy of its fields. */
#define ENTRY_ROOM 12288u

static int journal_fd = -1;
static struct sockaddr_un journal_address;

/* JOURNAL_STREAM has the "DEVICE:INODE" of the stream to which systemd connected the service's
 * output. Compare it, because stderr may have been redirected since then. */
static bool is_stream(int fd)
{
    const char *stream = getenv("JOURNAL_STREAM");
    struct stat status;
    char found[64];

    if (stream == NULL || fstat(fd, &status) != 0) {
        return false;
    }
    (void)snprintf(found, sizeof found, "%ju:%ju", (uintmax_t)status.st_dev,
                   (uintmax_t)status.st_ino);
    return strcmp(stream, found) == 0;
}

bool log_journal_open(const char *socket_path)
{
    if (!is_stream(STDERR_FILENO) || strlen(socket_path) >= sizeof journal_address.sun_path) {
        return false;
    }
    journal_address.sun_family = AF_UNIX;
    (void)snprintf(journal_address.sun_path, sizeof journal_address.sun_path, "%s", socket_path);
    if (journal_fd < 0) {
        journal_fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    }
    return journal_fd >= 0;
}

bool log_journal_is_open(void)
{
    return journal_fd >= 0;
}

/* Append the field as QUADHSM_NAME=value. */
static size_t add_field(char *entry, size_t at, const struct log_field *field)
{
    size_t begin = at + strlen("QUADHSM_");

    at += (size_t)(field->text != NULL ? snprintf(entry + at, ENTRY_ROOM - at, "QUADHSM_%s=%s\n",
                                                  field->name, field->text)
                                       : snprintf(entry + at, ENTRY_ROOM - at, "QUADHSM_%s=%lld\n",
                                                  field->name, field->number));
    for (size_t i = begin; i < ENTRY_ROOM && entry[i] != '='; i++) {
        entry[i] = (char)(entry[i] >= 'a' && entry[i] <= 'z' ? entry[i] - 'a' + 'A' : entry[i]);
    }
    return at;
}

bool log_journal_send(int priority, const char *message, size_t length, const char *event,
                      const struct log_field *fields)
{
    char entry[ENTRY_ROOM];
    size_t size = (size_t)snprintf(entry, sizeof entry,
                                   "PRIORITY=%d\nSYSLOG_IDENTIFIER=quadhsmd\nQUADHSM_EVENT=%s\n"
                                   "MESSAGE=%.*s\n",
                                   priority, event, (int)length, message);

    for (; fields->name != NULL && size < sizeof entry; fields++) {
        size = add_field(entry, size, fields);
    }
    return journal_fd >= 0 && size < sizeof entry &&
           sendto(journal_fd, entry, size, MSG_DONTWAIT | MSG_NOSIGNAL,
                  (const struct sockaddr *)&journal_address,
                  sizeof journal_address) == (ssize_t)size;
}

void log_journal_write_stderr(int priority, const char *line, size_t size)
{
    char prefix[] = {'<', (char)('0' + priority), '>'}; /* the journal strips it */
    const struct iovec parts[] = {{prefix, sizeof prefix}, {(char *)(uintptr_t)line, size}};
    int first = log_journal_is_open() ? 0 : 1;

    while (writev(STDERR_FILENO, parts + first, 2 - first) < 0 && errno == EINTR) {
    }
}
