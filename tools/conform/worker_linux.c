/* On Linux a worker is a child of fork(). */
#include "tools/conform/worker.h"

#include <errno.h>
#include <fnmatch.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tools/conform/report.h"

void worker_prepare(int *count, char ***arguments)
{
    (void)count;
    (void)arguments;
    setvbuf(stdout, NULL, _IOLBF, 0);
    /* Some modules crash in some steps, and a core file would contain the PINs. */
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
}

void *shared_memory(size_t size)
{
    void *memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    if (memory == MAP_FAILED) {
        die("out of memory");
    }
    return memory;
}

int worker_run(void (*work)(void), const char **ret_crash)
{
    pid_t pid = fork();
    int status = 0;

    if (pid == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        work();
        exit(EXIT_SUCCESS);
    }
    if (pid < 0 || waitpid(pid, &status, 0) != pid) {
        die("cannot run a worker process: %s", strerror(errno));
    }
    if (WIFSIGNALED(status)) {
        *ret_crash = strsignal(WTERMSIG(status));
    }
    return WEXITSTATUS(status);
}

bool worker_matches(const char *pattern, const char *name)
{
    return fnmatch(pattern, name, FNM_CASEFOLD) == 0;
}

bool worker_random(void *base, size_t size)
{
    return getentropy(base, size) == 0;
}
