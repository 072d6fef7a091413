/* Starts, signals and awaits a process. To run a program to its end and collect its output, use
 * process_run.h. The client library and the PKCS#11 module link neither of the two.
 *
 *   DOWN --start, fork, attach--> RUNNING --SIGSTOP--> FROZEN
 *    ^                             |   ^----SIGCONT-----'  |
 *    '---- wait, finish, kill -----+-----------------------'
 *
 * Thread: one for each process. */
#ifndef QH_BASE_OS_PROCESS_H
#define QH_BASE_OS_PROCESS_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

#include "base/err.h"

#define PROCESS_FOREVER UINT_MAX /* as a timeout */
#define PROCESS_NOT_STARTED 127  /* the status of a program that cannot be executed */
#define PROCESS_SIGNALED 128     /* the status after signal N is this plus N */

enum process_state { PROCESS_DOWN, PROCESS_RUNNING, PROCESS_FROZEN };

/* A zeroed struct is a process that is down. */
struct process {
    enum process_state state;
    pid_t pid;
    int status; /* after the end, as a shell reports it; -1 if the process was not a child */
};

enum process_flags {
    PROCESS_NEW_GROUP = 1,     /* the program leads a process group, which its children join */
    PROCESS_NEW_SESSION = 2,   /* the signals of the terminal do not reach the program */
    PROCESS_RESET_SIGNALS = 4, /* the program inherits no ignored and no blocked signal */
};

/* Start a program without a shell. @arguments ends with NULL, and its first word is looked up in
 * PATH. @fds become standard input, output and error, and -1 inherits the caller's. The program
 * inherits the environment and descriptors without O_CLOEXEC, but not an ignored SIGPIPE.
 * Errors: QH_ENOTFOUND, QH_EPERM and others of err_from_errno(); errno is also set.
 * Owns:   a child remains a zombie until process_wait() has seen its end. */
QH_RESULT process_start(const char *const *arguments, const int fds[3], unsigned flags,
                        struct process *ret_process);

/* Fork a child that gets @death_signal when the calling thread ends. In the child,
 * ret_process->pid is 0. Errors: QH_ESYSTEM, with errno. */
QH_RESULT process_fork(int death_signal, struct process *ret_process);

/* Refer to a process that runs already. It need not be a child. */
struct process process_attach(pid_t pid);

/* Send a signal. Returns false, with errno, if the process is down or may not be signaled. */
bool process_signal(struct process *process, int signal);

/* Wait at most @timeout_ms for the end of the process, and return whether it is down. */
bool process_wait(struct process *process, unsigned timeout_ms);
/* Like process_wait(), but a process that does not end in time is killed. */
bool process_finish(struct process *process, unsigned timeout_ms);
/* Send SIGKILL and wait for the end, unless the process is down. */
void process_kill(struct process *process);

/* Wait until @is_ready returns true. Returns false after @timeout_ms, or if @process ends first.
 * @process is NULL if another program supervises the process. */
bool process_wait_ready(struct process *process, bool (*is_ready)(void *data), void *data,
                        unsigned timeout_ms);

#endif
