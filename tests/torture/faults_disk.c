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

#include "tests/torture/faults.h"
#include "tests/lib/driver.h"

#define CANNOT_WRITE "this node cannot write, because "
#define CAN_WRITE "this node can write again"
#define VALUE_SIZE 4000u /* fills a segment soon */
#define SMALL_DISK "size=224m"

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
        off_t size = (off_t)(info.f_bavail * info.f_frsize);

        done = size == 0 || posix_fallocate(fd, lseek(fd, 0, SEEK_END), size) == 0;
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

static bool logs(struct scenario *scenario, const struct cluster_node *node, long from,
                 const char *text)
{
    return scenario_expect(scenario, cluster_wait_log(node, from, text, 2 * FAULTS_WAIT_MS),
                           "%s does not say '%s'", node->name, text);
}

static bool is_any_state(struct cluster *cluster, const void *unused)
{
    (void)cluster;
    (void)unused;
    return true;
}

/* cluster_wait() first needs a new status from each running node. */
static bool answers(struct scenario *scenario, const struct cluster_node *node)
{
    return scenario_expect(scenario,
                           cluster_wait(&scenario->cluster, is_any_state, NULL, FAULTS_WAIT_MS) &&
                               !node->ended_itself,
                           "%s does not answer", node->name);
}

/* Check that the node names its fault and stays up, and that the others continue. */
static bool withdraws(struct scenario *scenario, struct cluster_node *node, long from,
                      const char *text)
{
    unsigned rate = scenario->writer.options.rate;
    bool told;

    scenario->writer.options.rate = 0; /* the fault shows when the node needs its next segment */
    told = logs(scenario, node, from, text);
    scenario->writer.options.rate = rate;
    return told && scenario_goes_on(scenario) && answers(scenario, node);
}

/* The same process must return, and no peer may have taken it for a copy. */
static void returns(struct scenario *scenario, struct cluster_node *node, long from)
{
    if (logs(scenario, node, from, CAN_WRITE) && scenario_goes_on(scenario) &&
        scenario_transfer(scenario, node) && scenario_goes_on(scenario)) {
        (void)scenario_finish(scenario);
    }
}

/* Each start on the full disk must leave the count of starts in a state that the peers accept. */
static void run_full(struct scenario *scenario, bool leads, unsigned restarts)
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
    if (!fill_disk(scenario, node) ||
        !withdraws(scenario, node, from, CANNOT_WRITE "its disk is full")) {
        return;
    }
    for (unsigned i = 0; i < restarts; i++) {
        cluster_kill(node);
        from = cluster_log_size(node);
        if (!fill_disk(scenario, node)) {
            return;
        }
        cluster_start(node);
        if (!withdraws(scenario, node, from, CANNOT_WRITE "its disk is full")) {
            return;
        }
    }
    from = cluster_log_size(node);
    free_disk(node);
    returns(scenario, node, from);
}

static void case_full_follower(struct scenario *scenario)
{
    run_full(scenario, false, 2);
}

static void case_full_leader(struct scenario *scenario)
{
    run_full(scenario, true, 0);
}

/* The node cannot store the start count of its peer, so it must close its log. That frees the
 * segments which it has allocated ahead, and they are enough to go on. */
static void case_peer_restarts(struct scenario *scenario)
{
    struct cluster_node *node;
    long from;

    if (!mount_small_disk(scenario) || !scenario_begin(scenario, 2, 64)) {
        return;
    }
    node = &scenario->cluster.nodes[0];
    from = cluster_log_size(node);
    cluster_kill(&scenario->cluster.nodes[1]);
    if (!fill_disk(scenario, node)) {
        return;
    }
    cluster_start(&scenario->cluster.nodes[1]);
    if (logs(scenario, node, from, "writing the identity file failed") &&
        logs(scenario, node, from, CAN_WRITE) && scenario_goes_on(scenario)) {
        (void)scenario_finish(scenario);
    }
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
        bool withdrawn = withdraws(scenario, node, from, CANNOT_WRITE "writes to its disk fail");

        from = cluster_log_size(node);
        (void)set_immutable(raft_dir, false);
        if (withdrawn) {
            returns(scenario, node, from);
        }
    }
    free(raft_dir);
}

/* The node starts on a read-only file system. */
static void case_read_only(struct scenario *scenario)
{
    struct cluster_node *node;
    long from;

    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return;
    }
    node = &scenario->cluster.nodes[0];
    cluster_kill(node);
    if (mount(node->dir, node->dir, NULL, MS_BIND, NULL) != 0) {
        scenario_skip(scenario, "a directory cannot be mounted: %s", strerror(errno));
        return;
    }
    from = cluster_log_size(node);
    if (mount("none", node->dir, NULL, MS_REMOUNT | MS_BIND | MS_RDONLY, NULL) != 0) {
        scenario_skip(scenario, "a mount cannot be made read-only: %s", strerror(errno));
    } else {
        cluster_start(node);
        if (withdraws(scenario, node, from, CANNOT_WRITE "its file system is read-only") &&
            scenario_expect(scenario,
                            mount("none", node->dir, NULL, MS_REMOUNT | MS_BIND, NULL) == 0,
                            "the mount stays read-only: %s", strerror(errno))) {
            returns(scenario, node, from);
        }
    }
    (void)umount2(node->dir, MNT_DETACH);
}

const struct faults_entry faults_disk_cases[] = {
    {"a_follower_with_a_full_disk_stays_up_restarts_and_comes_back", case_full_follower},
    {"a_leader_with_a_full_disk_stays_up_and_comes_back", case_full_leader},
    {"a_pair_goes_on_when_the_peer_of_a_full_node_restarts", case_peer_restarts},
    {"a_node_whose_directory_becomes_unwritable_stays_up_and_comes_back", case_unwritable},
    {"a_node_starts_on_a_read_only_directory_and_comes_back", case_read_only},
    {NULL, NULL},
};
