/* The places and limits of Linux. */
#include "base/os/system.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/os/cgroup.h"

const char *system_variable(const char *name)
{
    return secure_getenv(name);
}

const char *system_client_config(void)
{
    return "/etc/quadhsm/client.yaml";
}

/* Only root can make a folder in /etc. */
const char *system_client_config_fault(void)
{
    return NULL;
}

char *system_user_client_config(bool *ret_known)
{
    const char *home = system_variable("HOME");
    char *path;

    *ret_known = home != NULL;
    return asprintf(&path, "%s/.config/quadhsm/client.yaml", home != NULL ? home : "~") < 0 ? NULL
                                                                                            : path;
}

unsigned system_count_processors(void)
{
    unsigned quota = cgroup_count_processors("/proc/self");
    cpu_set_t set;
    long count;

    CPU_ZERO(&set);
    /* The call fails if the machine has more processors than the set has room for. */
    count = sched_getaffinity(0, sizeof(set), &set) == 0 ? CPU_COUNT(&set)
                                                         : sysconf(_SC_NPROCESSORS_ONLN);
    return count < 1 ? 1 : (unsigned)count < quota ? (unsigned)count : quota;
}

size_t system_socket_path_max(void)
{
    return sizeof((struct sockaddr_un){0}.sun_path) - 1;
}

bool system_at_exit(void (*handler)(void))
{
    return atexit(handler) == 0;
}

/* The other threads run until the last exit handler has returned. */
bool system_has_killed_threads(void)
{
    return false;
}
