/* The handler of faults, and the file that it writes. See crash_file.h. */
#include "node/disk/crash_file.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "node/request/running.h"

#define FILE_SIZE_MAX ((1u + CRASH_LIST_MAX) * CRASH_LIST_ENTRY_SIZE)

enum note_state { NOTE_NONE, NOTE_BEGUN, NOTE_DONE };

static atomic_int file_fd = -1;
static atomic_int note_state;
static struct sigaction earlier_actions[NSIG]; /* the default, or a sanitizer's */

/* ---- The handler. It may call only async-signal-safe functions. ---- */

/* The kernel gives a fault a positive code. abort() and raise() send their signal to the thread. */
static bool is_own_fault(const siginfo_t *info)
{
    return info->si_code > 0 || (info->si_code == SI_TKILL && info->si_pid == getpid());
}

/* The other threads go on serving until the process ends, so a disk that hangs must not delay the
 * end for long. SIGALRM has no handler. */
static void write_note(int number)
{
    struct crash_entry note = {.crash = {.cause = running_cause(),
                                         .signal = (uint8_t)number,
                                         .count = 1,
                                         .unix_s = clock_unix_ms() / 1000u}};
    uint8_t bytes[CRASH_LIST_ENTRY_SIZE];
    struct bytes_writer writer;

    bytes_writer_init(&writer, bytes, sizeof bytes);
    crash_list_encode_entry(&note, &writer);
    (void)alarm(CRASH_FILE_WRITE_S);
    while (pwrite(atomic_load(&file_fd), bytes, sizeof bytes, 0) < 0 && errno == EINTR) {
    }
    (void)alarm(0);
}

/* Only the first thread that crashes is noted, and the others must not end the process before that.
 * After the return, a fault of the processor happens again, and the earlier action gets all its
 * details. A breakpoint does not happen again. */
static void on_fault(int number, siginfo_t *info, void *context)
{
    int expected = NOTE_NONE;

    (void)context;
    if (is_own_fault(info) && atomic_compare_exchange_strong(&note_state, &expected, NOTE_BEGUN)) {
        write_note(number);
        atomic_store(&note_state, NOTE_DONE);
    }
    while (atomic_load(&note_state) == NOTE_BEGUN) {
        (void)poll(NULL, 0, 1);
    }
    (void)sigaction(number, &earlier_actions[number], NULL);
    if (info->si_code <= 0 || info->si_code == SI_KERNEL || number == SIGTRAP) {
        (void)raise(number);
    }
}

static void catch_faults(void)
{
    struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK};

    running_faults(&action.sa_mask);
    for (int number = 1; number < NSIG; number++) {
        if (sigismember(&action.sa_mask, number) == 1) {
            (void)sigaction(number, &action, &earlier_actions[number]);
        }
    }
}

/* ---- The file. ---- */

/* One write replaces the note and the list together, so no note counts twice. */
static QH_RESULT write_list(const struct crash_list *list, bool wipe_note)
{
    static const uint8_t no_note[CRASH_LIST_ENTRY_SIZE];
    static uint8_t bytes[FILE_SIZE_MAX];
    size_t start = wipe_note ? 0 : sizeof no_note;
    int fd = atomic_load(&file_fd);
    struct bytes_writer writer;
    enum qh_err err;

    bytes_writer_init(&writer, bytes, sizeof bytes);
    bytes_write_span(&writer, no_note, sizeof no_note);
    for (unsigned i = 0; i < list->count; i++) {
        crash_list_encode_entry(&list->entries[i], &writer);
    }
    err = file_write_at(fd, (struct bytes){bytes + start, writer.size - start}, start);
    if (err == QH_OK && ftruncate(fd, (off_t)writer.size) != 0) {
        err = err_from_errno(errno);
    }
    return err;
}

QH_RESULT crash_file_save(const struct crash_list *list)
{
    return write_list(list, false);
}

/* Returns the entry of the note, or NULL. */
static const struct crash_entry *read_list(int fd, uint64_t now_unix_s, struct crash_list *ret_list)
{
    static uint8_t bytes[FILE_SIZE_MAX];
    ssize_t size = pread(fd, bytes, sizeof bytes, 0);
    struct crash note = {.count = 0};

    if (size < (ssize_t)CRASH_LIST_ENTRY_SIZE) {
        return NULL;
    }
    crash_list_decode((struct bytes){bytes, CRASH_LIST_ENTRY_SIZE}, ret_list);
    if (ret_list->count > 0) {
        note = ret_list->entries[0].crash;
    }
    crash_list_decode(
        (struct bytes){bytes + CRASH_LIST_ENTRY_SIZE, (size_t)size - CRASH_LIST_ENTRY_SIZE},
        ret_list);
    return note.count > 0 ? crash_list_add(ret_list, &note, now_unix_s) : NULL;
}

QH_RESULT crash_file_open(const char *dir, uint64_t now_unix_s, struct crash_list *ret_list,
                          const struct crash_entry **ret_new)
{
    FD_SCOPED int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int fd = dir_fd < 0 ? -1
                        : openat(dir_fd, CRASH_FILE, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW,
                                 S_IRUSR | S_IWUSR);
    FD_SCOPED int earlier_fd = -1;

    ret_list->count = 0;
    *ret_new = NULL;
    if (fd < 0) {
        return err_from_errno(errno);
    }
    *ret_new = read_list(fd, now_unix_s, ret_list);
    earlier_fd = atomic_exchange(&file_fd, fd);
    if (earlier_fd < 0) {
        catch_faults();
    }
    return write_list(ret_list, true);
}
