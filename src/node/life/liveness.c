/* Tries the disks while the control thread is silent. */
#include "node/life/liveness.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/thread.h"
#include "node/disk/pulse.h"
#include "raft-glue/replica.h"

#define STACK_SIZE (1u << 20)
#define LOOK_MS 1000u
#define TRIAL_VALID_MS                                                         \
    (2u * LOOK_MS + REPLICA_DISK_LIMIT_MS) /* longer than from one to the next \
                                            */

static struct {
    const struct node *node;
    int control_thread;
    _Atomic uint64_t disks_work_until_ms;
} liveness;

/* A node that still loads its data is not stuck, because a restart would only repeat that work. */
bool liveness_is_stuck(const struct node *node, uint64_t now_ms)
{
    uint64_t tick_ms = atomic_load(&node->tick_ms);

    return tick_ms != 0 && now_ms >= tick_ms + LIVENESS_STUCK_MS;
}

bool liveness_needs_restart(const struct node *node, uint64_t now_ms)
{
    return liveness_is_stuck(node, now_ms) && now_ms < atomic_load(&liveness.disks_work_until_ms);
}

/* Only the duration matters. NFS has no O_TMPFILE, but it asks its server for the free space. */
static void try_disk(const char *dir)
{
    FD_SCOPED int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR);
    struct statvfs info;

    if (fd >= 0 && write(fd, "", 1) == 1) {
        (void)fdatasync(fd);
    }
    (void)statvfs(dir, &info);
}

/* The control thread may also wait for a single bad block, or for the disk of another file. */
static bool disks_work(const struct node_config *config)
{
    uint64_t began_ms = clock_monotonic_ms();

    try_disk(config->data);
    if (config->state != NULL) {
        try_disk(config->state);
    }
    return clock_monotonic_ms() - began_ms < REPLICA_DISK_LIMIT_MS &&
           !pulse_is_uninterruptible(liveness.control_thread);
}

/* The trials begin early, so that there is a result when the control thread counts as stuck. */
static void *run(void *unused)
{
    (void)unused;
    thread_set_name("liveness");
    for (;;) {
        thread_sleep_us((uint64_t)LOOK_MS * 1000);
        if (liveness_is_stuck(liveness.node, clock_monotonic_ms() + TRIAL_VALID_MS) &&
            disks_work(liveness.node->config)) {
            atomic_store(&liveness.disks_work_until_ms, clock_monotonic_ms() + TRIAL_VALID_MS);
        }
    }
    return NULL;
}

QH_RESULT liveness_start(const struct node *node)
{
    struct thread thread;

    liveness.node = node;
    liveness.control_thread = gettid();
    return thread_start(run, NULL, STACK_SIZE, &thread);
}
