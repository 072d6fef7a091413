/* Tells whether two files are on the same disk, so that one theft or one snapshot takes both.
 * Partitions, logical volumes and arrays count as the disks that hold them.
 *
 * Thread: any. */
#ifndef QH_NODE_DISK_PLACE_H
#define QH_NODE_DISK_PLACE_H

#include <stdbool.h>
#include <sys/types.h>

enum place_relation {
    PLACE_UNKNOWN, /* A file is missing, or its file system hides its disks, as overlayfs does. */
    PLACE_SHARED,
    PLACE_APART, /* Also if one file is in memory, or only one is on a file server. */
    /* A reboot destroys the left file, which is in memory or among temporary
     * files, and is no secret that systemd or a container's runtime provides at each start. */
    PLACE_VOLATILE,
};
#define PLACE_WARNING "a reboot destroys this key file, and the node does not start without it"

/* Symbolic links are followed. */
enum place_relation place_compare(const char *left, const char *right);

/* The same for two block devices. @sysfs is "/sys". */
enum place_relation place_compare_devices(const char *sysfs, dev_t left, dev_t right);

bool place_is_memory(const char *path); /* Is @path on tmpfs or ramfs? */

#endif
