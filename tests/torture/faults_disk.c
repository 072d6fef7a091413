/* These cases of qh-faults use full or unwritable disks. They are skipped without root and a kernel
 * that allows mounts. */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "raft-glue/replica.h"
#include "tests/torture/faults.h"
#include "tests/lib/driver.h"

#define VALUE_SIZE 4000u /* fills a segment soon */
#define SMALL_DISK "size=224m"
#define LEFT_FREE (1u << 20) /* bytes, below one log segment */

/* Mount a small empty disk as n1's directory. */
static bool mount_small_disk(struct scenario *scenario)
{
    char *dir = driver_format("%s/n1", scenario->dir);
    bool done = mkdir(dir, 0700) == 0 && mount("none", dir, "tmpfs", 0, SMALL_DISK) == 0;

    if (!done) {
        scenario_skip(scenario, "a tmpfs cannot be mounted: %s", strerror(errno));
    }
    free(dir);
    return done;
}

static char *ballast_path(const struct cluster_node *node)
{
    return driver_format("%s/ballast", node->dir);
}

static bool fill_disk(struct scenario *scenario, const struct cluster_node *node)
{
    char *path = ballast_path(node);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    struct statvfs info;
    bool done = false;

    if (fd >= 0 && fstatvfs(fd, &info) == 0) {
        off_t size = (off_t)(info.f_bavail * info.f_frsize) - (off_t)LEFT_FREE;

        done = posix_fallocate(fd, 0, size) == 0;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    free(path);
    return scenario_expect(scenario, done, "the disk cannot be filled: %s", strerror(errno));
}

static void free_disk(const struct cluster_node *node)
{
    char *path = ballast_path(node);

    (void)unlink(path);
    free(path);
}

/* Check that the node exits because of its disk and says so, and that the others continue. */
static bool stops_clearly(struct scenario *scenario, const struct cluster_node *node, long from)
{
    char how[64];

    scenario->writer.options.rate = 0; /* the fault shows when the node needs its next segment */
    if (!scenario_expect(scenario,
                         cluster_wait_end(&scenario->cluster.nodes[0], 2 * FAULTS_WAIT_MS),
                         "%s goes on", node->name)) {
        return false;
    }
    driver_describe(&node->process, how, sizeof how);
    return scenario_expect(scenario, node->process.status == REPLICA_EXIT_FATAL,
                           "%s does not stop in the orderly way: %s", node->name, how) &&
           scenario_expect(scenario, cluster_log_has(node, from, "node stopped:"),
                           "the log does not say why %s stopped", node->name) &&
           scenario_goes_on(scenario);
}

/* A short write on a full disk leaves the log intact, so the node can restart with it. */
static void run_full(struct scenario *scenario, bool leads)
{
    struct cluster_node *node;
    long from;

    if (!mount_small_disk(scenario) || !scenario_begin(scenario, 3, VALUE_SIZE)) {
        return;
    }
    node = &scenario->cluster.nodes[0];
    if (!scenario_transfer(scenario, &scenario->cluster.nodes[leads ? 0 : 1])) {
        return;
    }
    from = cluster_log_size(node);
    if (!fill_disk(scenario, node) || !stops_clearly(scenario, node, from) ||
        !scenario_refuses(scenario, node, "space", node->dir) || !scenario_goes_on(scenario)) {
        return;
    }
    free_disk(node);
    cluster_start(node);
    (void)scenario_finish(scenario);
}

static void case_full_follower(struct scenario *scenario)
{
    run_full(scenario, false);
}

static void case_full_leader(struct scenario *scenario)
{
    run_full(scenario, true);
}

static int set_immutable(const char *dir, bool immutable)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int flags = 0;
    int rv = fd < 0 ? -1 : ioctl(fd, FS_IOC_GETFLAGS, &flags);

    if (rv == 0) {
        flags = immutable ? flags | FS_IMMUTABLE_FL : flags & ~FS_IMMUTABLE_FL;
        rv = ioctl(fd, FS_IOC_SETFLAGS, &flags);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return rv;
}

/* No file can be made, renamed or removed in raft/, even by root. This resembles a disk that the
 * kernel has made read-only after an error. */
static void case_unwritable(struct scenario *scenario)
{
    struct cluster_node *node;
    char *raft_dir;
    long from;

    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return;
    }
    node = &scenario->cluster.nodes[0];
    raft_dir = driver_format("%s/raft", node->dir);
    from = cluster_log_size(node);
    if (set_immutable(raft_dir, true) != 0) {
        scenario_skip(scenario, "the directory cannot be made immutable: %s", strerror(errno));
    } else {
        bool clear = stops_clearly(scenario, node, from) &&
                     scenario_refuses(scenario, node, node->dir, NULL) &&
                     scenario_goes_on(scenario);

        (void)set_immutable(raft_dir, false);
        if (clear) {
            cluster_start(node);
            (void)scenario_finish(scenario);
        }
    }
    free(raft_dir);
}

/* The node starts on a read-only file system. */
static void case_read_only(struct scenario *scenario)
{
    struct cluster_node *node;

    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return;
    }
    node = &scenario->cluster.nodes[0];
    cluster_kill(node);
    if (mount(node->dir, node->dir, NULL, MS_BIND, NULL) != 0) {
        scenario_skip(scenario, "a directory cannot be mounted: %s", strerror(errno));
        return;
    }
    if (mount("none", node->dir, NULL, MS_REMOUNT | MS_BIND | MS_RDONLY, NULL) != 0) {
        scenario_skip(scenario, "a mount cannot be made read-only: %s", strerror(errno));
    } else {
        (void)(scenario_refuses(scenario, node, node->dir, NULL) && scenario_goes_on(scenario));
    }
    (void)umount2(node->dir, MNT_DETACH);
    if (scenario->why[0] == '\0') {
        cluster_start(node);
        (void)scenario_finish(scenario);
    }
}

const struct faults_entry faults_disk_cases[] = {
    {"a_follower_with_a_full_disk_stops_and_comes_back", case_full_follower},
    {"a_leader_with_a_full_disk_stops_and_comes_back", case_full_leader},
    {"a_node_whose_directory_becomes_unwritable_stops", case_unwritable},
    {"a_read_only_directory_is_refused", case_read_only},
    {NULL, NULL},
};
