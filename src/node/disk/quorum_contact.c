/* Measures when this node last heard from a majority, and stores that in a file. */
#include "node/disk/quorum_contact.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"

#define BOOT_FILE "/proc/sys/kernel/random/boot_id"
#define BOOT_LENGTH (HEARD_BOOT_ROOM - 1u)

/* The file is one line of fixed length, so that it can be overwritten in place. The line has the
 * boot id, a space, and the moment with leading zeros. */
#define MOMENT_DIGITS 20u
#define LINE_LENGTH (BOOT_LENGTH + 1u + MOMENT_DIGITS + 1u)

void heard_read_boot(char ret_boot[HEARD_BOOT_ROOM])
{
    int fd = open(BOOT_FILE, O_RDONLY | O_CLOEXEC);
    ssize_t length = fd >= 0 ? read(fd, ret_boot, BOOT_LENGTH) : -1;

    ret_boot[length == (ssize_t)BOOT_LENGTH ? BOOT_LENGTH : 0] = '\0';
    if (fd >= 0) {
        (void)close(fd);
    }
    if (ret_boot[0] == '\0') {
        log_warning("cannot read the boot id: file=" BOOT_FILE
                    "; after a restart partitions with a "
                    "maximum staleness wait for a majority: mount /proc, and remove ProcSubset= "
                    "from the systemd unit");
    }
}

/* ---- the file ---- */

/* Returns 0 if the file has no valid moment for this boot. */
static uint64_t read_moment(const struct heard *heard, uint64_t now_ms)
{
    char line[LINE_LENGTH + 1];
    char *end;
    uint64_t moment;

    if (pread(heard->fd, line, sizeof line, 0) != (ssize_t)LINE_LENGTH || heard->boot[0] == '\0' ||
        memcmp(line, heard->boot, BOOT_LENGTH) != 0 || line[BOOT_LENGTH] != ' ' ||
        line[LINE_LENGTH - 1] != '\n') {
        return 0;
    }
    line[LINE_LENGTH] = '\0';
    moment = strtoull(line + BOOT_LENGTH + 1, &end, 10);
    return end == line + LINE_LENGTH - 1 && moment <= now_ms ? moment : 0;
}

static void give_up_file(struct heard *heard, int errnum)
{
    log_warning("cannot write when this node last heard from the others: %s file=" HEARD_FILE
                "; after a restart partitions with a maximum staleness wait for a majority: check "
                "the disk and who may write to the data directory",
                strerror(errnum));
    heard_close(heard);
}

static void write_moment(struct heard *heard)
{
    char line[LINE_LENGTH + 1];
    ssize_t written;

    if (heard->fd < 0 || heard->boot[0] == '\0') {
        return;
    }
    (void)snprintf(line, sizeof line, "%s %0*" PRIu64 "\n", heard->boot, (int)MOMENT_DIGITS,
                   heard->at_ms);
    written = pwrite(heard->fd, line, LINE_LENGTH, 0);
    if (written != (ssize_t)LINE_LENGTH) {
        give_up_file(heard, written < 0 ? errno : ENOSPC);
    }
    heard->noted_ms = heard->at_ms;
}

void heard_open(struct heard *heard, const char *dir, const char *boot, unsigned late_ms,
                uint64_t now_ms)
{
    int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    *heard = (struct heard){.fd = -1, .late_ms = late_ms};
    (void)snprintf(heard->boot, sizeof heard->boot, "%s", boot);
    if (dir_fd >= 0) {
        heard->fd = openat(dir_fd, HEARD_FILE, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW,
                           S_IRUSR | S_IWUSR);
    }
    if (heard->fd < 0) {
        give_up_file(heard, errno);
    } else {
        heard->at_ms = read_moment(heard, now_ms);
        heard->noted_ms = heard->at_ms;
        if (heard->at_ms == 0 && ftruncate(heard->fd, 0) != 0) {
            give_up_file(heard, errno);
        }
    }
    if (dir_fd >= 0) {
        (void)close(dir_fd);
    }
}

void heard_close(struct heard *heard)
{
    if (heard->fd >= 0) {
        (void)close(heard->fd);
        heard->fd = -1;
    }
}

/* ---- the moment ---- */

bool heard_interrupted(struct heard *heard, uint64_t now_ms, uint64_t leader)
{
    bool interrupted = leader != heard->leader || now_ms - heard->looked_ms > HEARD_GAP_MS;

    heard->leader = leader;
    heard->looked_ms = now_ms;
    if (interrupted) {
        heard->mark_ms = now_ms;
        heard->mark_index = 0;
    }
    return interrupted;
}

void heard_follow(struct heard *heard, uint64_t now_ms, uint64_t last_index, uint64_t applied_index)
{
    uint64_t at_ms = heard->mark_ms > heard->late_ms ? heard->mark_ms - heard->late_ms : 1;

    if (applied_index < heard->mark_index) {
        return;
    }
    if (at_ms > heard->at_ms) {
        heard->at_ms = at_ms;
    }
    heard->mark_ms = now_ms;
    heard->mark_index = last_index;
    if (heard->at_ms >= heard->noted_ms + HEARD_NOTE_MS) {
        write_moment(heard);
    }
}

uint64_t heard_age_ms(const struct node *node)
{
    uint64_t at_ms = atomic_load_explicit(&node->heard_ms, memory_order_relaxed);
    uint64_t now_ms = clock_boottime_ms();

    if (at_ms == 0) {
        return HEARD_NEVER;
    }
    return now_ms > at_ms ? now_ms - at_ms : 0;
}
