/* Starts, signals and awaits processes. See process.h. */
#include "base/os/process.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"

#define END_POLL_MS 2
#define READY_POLL_MS 20

/* Headers before Linux 5.3 lack the number, and such kernels refuse the call. */
#ifndef SYS_pidfd_open
#define SYS_pidfd_open 434
#endif

/* ---- starting ---- */

struct process process_attach(pid_t pid)
{
    QH_ASSERT(pid > 0);
    return (struct process){.state = PROCESS_RUNNING, .pid = pid};
}

/* Other ignored signals are inherited by default, so that `nohup` also covers the program. */
static int set_attributes(posix_spawnattr_t *attributes, unsigned flags)
{
    int spawn_flags = POSIX_SPAWN_SETSIGDEF;
    sigset_t signals;

    (void)sigemptyset(&signals);
    if ((flags & PROCESS_RESET_SIGNALS) != 0) {
        spawn_flags |= POSIX_SPAWN_SETSIGMASK;
        (void)posix_spawnattr_setsigmask(attributes, &signals);
        (void)sigfillset(&signals);
        (void)sigdelset(&signals, SIGKILL);
        (void)sigdelset(&signals, SIGSTOP);
    }
    (void)sigaddset(&signals, SIGPIPE);
    (void)posix_spawnattr_setsigdefault(attributes, &signals);
    spawn_flags |= (flags & PROCESS_NEW_GROUP) != 0 ? POSIX_SPAWN_SETPGROUP : 0;
    spawn_flags |= (flags & PROCESS_NEW_SESSION) != 0 ? POSIX_SPAWN_SETSID : 0;
    return posix_spawnattr_setflags(attributes, (short)spawn_flags);
}

QH_RESULT process_start(const char *const *arguments, const int fds[3], unsigned flags,
                        struct process *ret_process)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    pid_t pid = 0;
    int error;

    if (posix_spawn_file_actions_init(&actions) != 0) {
        errno = ENOMEM;
        return QH_ENOMEM;
    }
    error = posix_spawnattr_init(&attributes);
    if (error == 0) {
        error = set_attributes(&attributes, flags);
        for (int i = 0; i < 3 && error == 0; i++) {
            error = fds[i] >= 0 ? posix_spawn_file_actions_adddup2(&actions, fds[i], i) : 0;
        }
        if (error == 0) {
            error = posix_spawnp(&pid, arguments[0], &actions, &attributes,
                                 (char *const *)(uintptr_t)arguments, environ);
        }
        (void)posix_spawnattr_destroy(&attributes);
    }
    (void)posix_spawn_file_actions_destroy(&actions);
    if (error == 0) {
        *ret_process = process_attach(pid);
    }
    errno = error;
    return err_from_errno(error);
}

QH_RESULT process_fork(int death_signal, struct process *ret_process)
{
    pid_t parent = getpid();
    pid_t pid = fork();

    if (pid < 0) {
        return QH_ESYSTEM;
    }
    /* A parent that died before prctl() sends no signal. */
    if (pid == 0 && (prctl(PR_SET_PDEATHSIG, death_signal) != 0 || getppid() != parent)) {
        _exit(PROCESS_NOT_STARTED);
    }
    *ret_process = pid > 0 ? process_attach(pid) : (struct process){.pid = 0};
    return QH_OK;
}

bool process_wait_ready(struct process *process, bool (*is_ready)(void *data), void *data,
                        unsigned timeout_ms)
{
    uint64_t end_ms = clock_monotonic_ms() + timeout_ms;

    while (!is_ready(data)) {
        if (clock_monotonic_ms() >= end_ms || (process != NULL && process_wait(process, 0))) {
            return false;
        }
        (void)poll(NULL, 0, READY_POLL_MS);
    }
    return true;
}

/* ---- ending ---- */

bool process_signal(struct process *process, int signal)
{
    /* The id of a process that is down may belong to another process by now. */
    if (process->state == PROCESS_DOWN) {
        errno = ESRCH;
        return false;
    }
    if (kill(process->pid, signal) != 0) {
        return false;
    }
    if (signal == SIGSTOP || signal == SIGCONT) {
        process->state = signal == SIGSTOP ? PROCESS_FROZEN : PROCESS_RUNNING;
    }
    return true;
}

/* Has the child of another process ended? A pidfd also says so of a zombie, and kill() does not. */
static bool has_ended(pid_t pid)
{
    struct pollfd polled = {.fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN};
    bool ended;

    if (polled.fd < 0) {
        return kill(pid, 0) != 0 && errno == ESRCH;
    }
    ended = poll(&polled, 1, 0) > 0;
    (void)close(polled.fd);
    return ended;
}

bool process_wait(struct process *process, unsigned timeout_ms)
{
    uint64_t end_ms = clock_monotonic_ms() + timeout_ms;

    while (process->state != PROCESS_DOWN) {
        int status;
        pid_t pid = waitpid(process->pid, &status, timeout_ms == PROCESS_FOREVER ? 0 : WNOHANG);

        if (pid > 0) {
            process->state = PROCESS_DOWN;
            process->status =
                WIFEXITED(status) ? WEXITSTATUS(status) : PROCESS_SIGNALED + WTERMSIG(status);
        } else if (pid < 0 && errno == ECHILD && has_ended(process->pid)) {
            process->state = PROCESS_DOWN;
            process->status = -1;
        } else if (clock_monotonic_ms() < end_ms) {
            (void)poll(NULL, 0, END_POLL_MS);
        } else {
            return false;
        }
    }
    return true;
}

void process_kill(struct process *process)
{
    if (process_signal(process, SIGKILL)) {
        (void)process_wait(process, PROCESS_FOREVER);
    }
}

bool process_finish(struct process *process, unsigned timeout_ms)
{
    bool ended = process_wait(process, timeout_ms);

    process_kill(process);
    return ended;
}
