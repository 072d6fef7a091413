/* Reads the CPU quota of the process's control groups, of version 1 and 2 (cgroups(7)).
 *
 * Thread: any. */
#ifndef QH_BASE_OS_CGROUP_H
#define QH_BASE_OS_CGROUP_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#define CGROUP_NO_QUOTA UINT_MAX

/* The lowest quota of the process's group and of its parents, in processors and rounded up, or
 * CGROUP_NO_QUOTA. A group that is not mounted, such as a parent outside a container, does not
 * count. @proc is the folder with the files "cgroup" and "mountinfo": "/proc/self". */
unsigned cgroup_count_processors(const char *proc);

/* Where a mount shows a control group. */
struct cgroup_place {
    char folder[PATH_MAX];
    size_t top_length; /* so many characters of @folder are the mount point */
    bool unified;      /* version 2 */
};

/* Returns true if @mount, a line of "mountinfo", shows the group of @group, a line of "cgroup", and
 * if that group can have a CPU quota. */
bool cgroup_locate(const char *group, const char *mount, struct cgroup_place *ret_place);

#endif
