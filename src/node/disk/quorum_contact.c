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
#include "base/number.h"
#include "base/os/fd.h"
#include "base/os/file.h"

#define BOOT_FILE "/proc/sys/kernel/random/boot_id"
#define BOOT_LENGTH (QUORUM_CONTACT_BOOT_ROOM - 1u)

/* The file is one line of fixed length, so that it can be overwritten in place. The line has the
 * boot id, a space, and the moment with leading zeros. */
#define MOMENT_DIGITS 20u
#define LINE_LENGTH (BOOT_LENGTH + 1u + MOMENT_DIGITS + 1u)

void quorum_contact_read_boot(char ret_boot[QUORUM_CONTACT_BOOT_ROOM])
{
    (void)file_read_line(BOOT_FILE, ret_boot, QUORUM_CONTACT_BOOT_ROOM);
    if (strlen(ret_boot) != BOOT_LENGTH) {
        ret_boot[0] = '\0';
        log_warning("cannot read the boot id: file=" BOOT_FILE
                    "; after a restart partitions with a "
                    "maximum staleness wait for a majority: mount /proc, and remove ProcSubset= "
                    "from the systemd unit");
    }
}

/* ---- the file ---- */

static int open_file(const char *dir, int flags)
{
    FD_SCOPED int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    return dir_fd < 0 ? -1
                      : openat(dir_fd, QUORUM_CONTACT_FILE, flags | O_CLOEXEC | O_NOFOLLOW,
                               S_IRUSR | S_IWUSR);
}

/* Returns 0 if the file has no valid moment for this boot. */
static uint64_t read_moment(const struct quorum_contact *contact, uint64_t now_ms)
{
    FD_SCOPED int fd = open_file(contact->dir, O_RDONLY);
    char line[LINE_LENGTH + 1];
    char *end;
    uint64_t moment;

    if (fd < 0 || pread(fd, line, sizeof line, 0) != (ssize_t)LINE_LENGTH ||
        contact->boot[0] == '\0' || memcmp(line, contact->boot, BOOT_LENGTH) != 0 ||
        line[BOOT_LENGTH] != ' ' || line[LINE_LENGTH - 1] != '\n') {
        return 0;
    }
    line[LINE_LENGTH] = '\0';
    moment = strtoull(line + BOOT_LENGTH + 1, &end, 10);
    return end == line + LINE_LENGTH - 1 && moment <= now_ms ? moment : 0;
}

/* The file keeps its older moment, which errs on the safe side. The next write opens it again. */
static void give_up_file(struct quorum_contact *contact, int errnum)
{
    if (!contact->failing) {
        log_warning(
            "cannot write when this node last heard from the others: %s file=" QUORUM_CONTACT_FILE
            "; after a restart partitions with a maximum staleness may wait for a majority: check "
            "the disk and who may write to the data directory",
            strerror(errnum));
    }
    contact->failing = true;
    quorum_contact_close(contact);
}

static void open_to_write(struct quorum_contact *contact)
{
    contact->fd = open_file(contact->dir, O_WRONLY | O_CREAT);
    if (contact->fd < 0 || (contact->failing && ftruncate(contact->fd, LINE_LENGTH) != 0)) {
        give_up_file(contact, errno);
    }
}

static void on_written(uv_fs_t *write)
{
    struct quorum_contact *contact = write->data;

    contact->writing = false;
    if (write->result != (ssize_t)LINE_LENGTH) {
        give_up_file(contact, write->result < 0 ? (int)-write->result : ENOSPC);
    } else {
        contact->failing = false;
    }
    uv_fs_req_cleanup(write);
}

/* An older moment in the file does no harm, so a moment is skipped while a write is unfinished. */
static void write_moment(struct quorum_contact *contact)
{
    const uv_buf_t line = uv_buf_init(contact->line, LINE_LENGTH);

    _Static_assert(sizeof contact->line > LINE_LENGTH, "the line fits");
    if (contact->boot[0] == '\0' || contact->writing) {
        return;
    }
    contact->noted_ms = contact->at_ms;
    if (contact->fd < 0) {
        open_to_write(contact);
    }
    if (contact->fd < 0) {
        return;
    }
    (void)snprintf(contact->line, sizeof contact->line, "%.*s %0*" PRIu64 "\n", (int)BOOT_LENGTH,
                   contact->boot, (int)MOMENT_DIGITS, contact->at_ms);
    contact->write.data = contact;
    if (contact->loop != NULL) {
        contact->writing =
            uv_fs_write(contact->loop, &contact->write, contact->fd, &line, 1, 0, on_written) == 0;
    } else {
        (void)uv_fs_write(NULL, &contact->write, contact->fd, &line, 1, 0, NULL);
        on_written(&contact->write);
    }
}

void quorum_contact_open(struct quorum_contact *contact, const char *dir, const char *boot,
                         unsigned late_ms, uint64_t now_ms)
{
    *contact = (struct quorum_contact){.dir = dir, .fd = -1, .late_ms = late_ms};
    (void)snprintf(contact->boot, sizeof contact->boot, "%s", boot);
    contact->at_ms = read_moment(contact, now_ms);
    contact->noted_ms = contact->at_ms;
    open_to_write(contact);
    if (contact->fd >= 0 && contact->at_ms == 0 && ftruncate(contact->fd, 0) != 0) {
        give_up_file(contact, errno);
    }
}

void quorum_contact_close(struct quorum_contact *contact)
{
    fd_close(&contact->fd);
    contact->fd = -1;
}

/* ---- the moment ---- */

bool quorum_contact_interrupted(struct quorum_contact *contact, uint64_t now_ms, uint64_t leader)
{
    bool interrupted =
        leader != contact->leader || now_ms - contact->looked_ms > QUORUM_CONTACT_GAP_MS;

    contact->leader = leader;
    contact->looked_ms = now_ms;
    if (interrupted) {
        contact->mark_ms = now_ms;
        contact->mark_index = 0;
    }
    return interrupted;
}

void quorum_contact_follow(struct quorum_contact *contact, uint64_t now_ms, uint64_t last_index,
                           uint64_t applied_index)
{
    uint64_t at_ms = contact->mark_ms > contact->late_ms ? contact->mark_ms - contact->late_ms : 1;

    if (applied_index < contact->mark_index) {
        return;
    }
    contact->at_ms = number_max(contact->at_ms, at_ms);
    contact->mark_ms = now_ms;
    contact->mark_index = last_index;
    if (contact->at_ms >= contact->noted_ms + QUORUM_CONTACT_NOTE_MS) {
        write_moment(contact);
    }
}

uint64_t quorum_contact_age_ms(const struct node *node)
{
    uint64_t at_ms = atomic_load_explicit(&node->quorum_contact_ms, memory_order_relaxed);
    uint64_t now_ms = clock_boottime_ms();

    if (at_ms == 0) {
        return QUORUM_CONTACT_NEVER;
    }
    return now_ms > at_ms ? now_ms - at_ms : 0;
}
