/* Kills a process half-way through a command. This library is for LD_PRELOAD. It counts the calls
 * with which the command changes a file or sends something, and after call number QH_CUTOFF_AFTER
 * it kills the process QH_CUTOFF_PID, or else the command itself. A timer would hit another place
 * in each run. */
#include <dlfcn.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

/* Only the main thread counts, because the others probe nodes at times of their own. */
static void count_call(void)
{
    static long count;
    const char *after = getenv("QH_CUTOFF_AFTER");
    const char *pid = getenv("QH_CUTOFF_PID");
    long victim = pid != NULL ? strtol(pid, NULL, 10) : 0;

    if (after != NULL && gettid() == getpid() && ++count == strtol(after, NULL, 10)) {
        (void)kill(victim > 0 ? (pid_t)victim : getpid(), SIGKILL);
    }
}

#define COUNTED(type, name, parameters, arguments)              \
    __attribute__((visibility("default"))) type name parameters \
    {                                                           \
        __typeof__(&name) next;                                 \
        type result;                                            \
                                                                \
        *(void **)&next = dlsym(RTLD_NEXT, #name);              \
        result = next arguments;                                \
        count_call();                                           \
        return result;                                          \
    }

COUNTED(ssize_t, write, (int fd, const void *base, size_t size), (fd, base, size))
COUNTED(ssize_t, send, (int fd, const void *base, size_t size, int flags), (fd, base, size, flags))
COUNTED(int, fsync, (int fd), (fd))
COUNTED(int, rename, (const char *from, const char *to), (from, to))
