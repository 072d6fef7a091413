/* The process of a command on Linux. */
#include "base/os/program.h"

#include <signal.h>
#include <sys/resource.h>

bool program_start(int *count, char ***arguments)
{
    (void)count;
    (void)arguments;
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL); /* if it were ignored, exit statuses would be lost */
    return true;
}

bool program_forbid_dumps(void)
{
    const struct rlimit none = {0, 0};

    return setrlimit(RLIMIT_CORE, &none) == 0;
}
