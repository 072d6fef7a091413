/* Starts the child processes of test programs. See driver.h. */
#include "tests/lib/driver.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"

#define TREE_DEPTH_MAX 32 /* directories kept open at a time */

char *driver_format(const char *format, ...)
{
    va_list args;
    char *text;

    va_start(args, format);
    if (vasprintf(&text, format, args) < 0) {
        abort();
    }
    va_end(args);
    return text;
}

char *driver_path(const char *folder, const char *program)
{
    char self[4096];
    ssize_t size = readlink("/proc/self/exe", self, sizeof self - 1);
    char *slash;

    if (size < 0) {
        abort();
    }
    self[size] = '\0';
    slash = strrchr(self, '/');
    if (slash == NULL) {
        abort();
    }
    *slash = '\0';
    if (folder[0] == '\0') {
        return driver_format("%s/%s", self, program);
    }
    return driver_format("%s/../%s/%s", self, folder, program);
}

static _Noreturn void give_up(const char *what)
{
    (void)fprintf(stderr, "%s: %s\n", what, strerror(errno));
    abort();
}

pid_t driver_fork(void)
{
    struct process child;

    if (process_fork(SIGKILL, &child) != QH_OK) {
        give_up("no new process");
    }
    return child.pid;
}

void driver_kill(pid_t *pid)
{
    if (*pid != 0) {
        struct process child = process_attach(*pid);

        process_kill(&child);
        *pid = 0;
    }
}

/* process_start() cannot set a signal for the parent's death, because posix_spawnp() has none. */
static struct process start_child(const char *const *argv, int output)
{
    pid_t pid = driver_fork();

    if (pid == 0) {
        if (dup2(output, STDOUT_FILENO) >= 0 && dup2(output, STDERR_FILENO) >= 0) {
            (void)execvp(argv[0], (char *const *)(uintptr_t)argv);
            (void)dprintf(STDERR_FILENO, "%s: cannot be executed: %s\n", argv[0], strerror(errno));
        }
        _exit(PROCESS_NOT_STARTED);
    }
    return process_attach(pid);
}

struct process driver_start(const char *const *argv, const char *log_path)
{
    int output = open(log_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    struct process child;

    if (output < 0) {
        give_up(log_path);
    }
    child = start_child(argv, output);
    (void)close(output);
    return child;
}

int driver_run(const char *const *argv, char *ret_output, size_t room)
{
    struct process child;
    size_t size = 0, dropped = 0;
    char rest[4096];
    int fds[2];

    if (pipe2(fds, O_CLOEXEC) != 0) {
        give_up("no pipe");
    }
    child = start_child(argv, fds[1]);
    (void)close(fds[1]);
    if (file_read_full(fds[0], ret_output, room - 1, &size) != QH_OK) {
        give_up(argv[0]);
    }
    ret_output[size] = '\0';
    /* The program must not block on the output that does not fit. */
    while (file_read_full(fds[0], rest, sizeof rest, &dropped) == QH_OK && dropped > 0) {
    }
    (void)close(fds[0]);
    (void)process_wait(&child, PROCESS_FOREVER);
    return child.status;
}

void driver_describe(const struct process *process, char *ret_text, size_t room)
{
    if (process->status > PROCESS_SIGNALED) {
        (void)snprintf(ret_text, room, "killed by signal %d", process->status - PROCESS_SIGNALED);
    } else {
        (void)snprintf(ret_text, room, "exit status %d", process->status);
    }
}

static int remove_one(const char *path, const struct stat *info, int kind, struct FTW *where)
{
    (void)info;
    (void)kind;
    (void)where;
    (void)remove(path);
    return 0;
}

void driver_remove_tree(const char *dir)
{
    (void)nftw(dir, remove_one, TREE_DEPTH_MAX, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}
