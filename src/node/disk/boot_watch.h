/* Logs a disk that hangs while the node makes or opens its data directory. The watchdog
 * (life/watchdog.h) needs a running replica, so a start, an init and a join use this instead.
 *
 * Thread: the watched one. It must wait for nothing except the disk until boot_watch_end(). */
#ifndef QH_NODE_DISK_BOOT_WATCH_H
#define QH_NODE_DISK_BOOT_WATCH_H

#include <stdbool.h>

#include "base/os/thread.h"
#include "node/disk/pulse.h"

/* The waits of many reads and writes add up, so this is longer than the limit for one write. */
#define BOOT_WATCH_LIMIT_MS 5000u

struct boot_watch {
    const char *dir;
    struct pulse pulse;
    struct semaphore ended;
    struct thread thread;
    bool running;
};

/* If no thread can be started, nothing is watched.
 * Owns: @watch and @dir must stay valid until boot_watch_end(). */
void boot_watch_begin(struct boot_watch *watch, const char *dir);
void boot_watch_end(struct boot_watch *watch);

#endif
