/* Captures the output of another program, or the end of a file. */
#include "cli/process/capture.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"

#define PIECE_SIZE 65536u

extern char **environ;

/* ---- text that keeps its end ---- */

struct tail {
    char *text;
    size_t size, room, size_max;
    bool cut;
};

/* Make room for one more piece, dropping the oldest text if necessary. */
static bool tail_grow(struct tail *tail)
{
    size_t room = tail->room > 0 ? 2 * tail->room : 2 * (size_t)PIECE_SIZE;
    char *text;

    if (tail->room - tail->size > PIECE_SIZE) {
        return true;
    }
    if (tail->size > tail->size_max) {
        memmove(tail->text, tail->text + tail->size - tail->size_max, tail->size_max);
        tail->size = tail->size_max;
        tail->cut = true;
        if (tail->room - tail->size > PIECE_SIZE) {
            return true;
        }
    }
    text = realloc(tail->text, room);
    if (text == NULL) {
        return false;
    }
    tail->text = text;
    tail->room = room;
    return true;
}

/* Keep at most size_max bytes, and drop a partial first line. */
static void tail_finish(struct tail *tail)
{
    size_t skip = tail->size > tail->size_max ? tail->size - tail->size_max : 0;
    const char *line;

    if (skip > 0 || tail->cut) {
        line = memchr(tail->text + skip, '\n', tail->size - skip);
        skip = line != NULL ? (size_t)(line - tail->text) + 1 : skip;
    }
    memmove(tail->text, tail->text + skip, tail->size - skip);
    tail->size -= skip;
    tail->text[tail->size] = '\0';
}

/* ---- programs ---- */

static int spawn(const char *const *arguments, int output, pid_t *ret_pid)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t pipe_signal;
    int error = posix_spawn_file_actions_init(&actions);

    if (error != 0) {
        return error;
    }
    error = posix_spawnattr_init(&attributes);
    if (error != 0) {
        (void)posix_spawn_file_actions_destroy(&actions);
        return error;
    }
    (void)sigemptyset(&pipe_signal);
    (void)sigaddset(&pipe_signal, SIGPIPE);
    (void)posix_spawnattr_setsigdefault(&attributes, &pipe_signal);
    (void)posix_spawnattr_setpgroup(&attributes, 0); /* so that its children end with it */
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
    error = posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    if (error == 0) {
        error = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    }
    if (error == 0) {
        error = posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
    }
    if (error == 0) {
        error = posix_spawnp(ret_pid, arguments[0], &actions, &attributes,
                             (char *const *)(uintptr_t)arguments, environ);
    }
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&actions);
    return error;
}

/* Read until the program closes its output. */
static QH_RESULT read_output(int fd, uint64_t end_ms, struct tail *tail)
{
    for (;;) {
        struct pollfd look = {.fd = fd, .events = POLLIN};
        uint64_t now_ms = clock_monotonic_ms();
        ssize_t count;

        if (!tail_grow(tail)) {
            return QH_ENOMEM;
        }
        if (now_ms >= end_ms) {
            return QH_ETIMEOUT;
        }
        if (poll(&look, 1, (int)(end_ms - now_ms)) <= 0) {
            continue; /* a timeout or a signal */
        }
        count = read(fd, tail->text + tail->size, PIECE_SIZE);
        if (count == 0) {
            return QH_OK;
        }
        if (count > 0) {
            tail->size += (size_t)count;
        } else if (errno != EINTR) {
            return QH_EIO;
        }
    }
}

QH_RESULT capture_run(const char *const *arguments, unsigned timeout_ms, size_t size_max,
                      struct capture *ret_capture)
{
    struct tail tail = {.size_max = size_max};
    enum qh_err err;
    int fds[2], status, error;
    pid_t pid;

    if (pipe2(fds, O_CLOEXEC) != 0) {
        return err_from_errno(errno);
    }
    error = spawn(arguments, fds[1], &pid);
    (void)close(fds[1]);
    if (error != 0) {
        (void)close(fds[0]);
        return error == ENOENT || error == EACCES ? QH_ENOTFOUND : QH_ESYSTEM;
    }
    err = read_output(fds[0], clock_monotonic_ms() + timeout_ms, &tail);
    (void)close(fds[0]);
    if (err != QH_OK) {
        (void)kill(-pid, SIGKILL);
    }
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (err != QH_OK) {
        free(tail.text);
        return err;
    }
    tail_finish(&tail);
    *ret_capture =
        (struct capture){tail.text, tail.size, WIFEXITED(status) ? WEXITSTATUS(status) : -1};
    return QH_OK;
}

/* ---- files ---- */

QH_RESULT capture_file(const char *path, size_t size_max, char **ret_text, size_t *ret_size)
{
    struct tail tail = {.size_max = size_max};
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat info;
    ssize_t count = 1;

    if (fd < 0) {
        return err_from_errno(errno);
    }
    /* Skip to the tail of a large file. A file in /proc has no size, so it is read whole. */
    if (fstat(fd, &info) == 0 && S_ISREG(info.st_mode) && info.st_size > (off_t)size_max) {
        tail.cut = lseek(fd, -(off_t)size_max, SEEK_END) >= 0;
    }
    while (count > 0 && tail_grow(&tail)) {
        count = read(fd, tail.text + tail.size, PIECE_SIZE);
        tail.size += count > 0 ? (size_t)count : 0;
    }
    (void)close(fd);
    if (count != 0) {
        free(tail.text);
        return count < 0 ? QH_EIO : QH_ENOMEM;
    }
    tail_finish(&tail);
    *ret_text = tail.text;
    *ret_size = tail.size;
    return QH_OK;
}
