/* Gives the nodes disks that can be full, without root and without a danger to the user's files.
 *
 * Each disk is a tmpfs in a mount namespace of the drill's own. It becomes full because its size is
 * lowered to what it holds, so nothing is ever written to fill it. A node moves there only shortly
 * before that phase, so that the other phases measure the real disk. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/drill/stage.h"
#include "tests/lib/driver.h"

#define FLAGS (MS_NOSUID | MS_NODEV)
#define ROOMY "size=1g" /* A tmpfs takes memory only for its files. */
#define SHRINK_TRIES 100u
#define OUTPUT_SIZE 1024u

/* ---- The namespace. */

static bool write_own(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    bool written = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);

    return fd >= 0 && close(fd) == 0 && written;
}

/* The user keeps the same ids. */
static bool enter_as_user(void)
{
    char users[48], groups[48];

    (void)snprintf(users, sizeof users, "%u %u 1", (unsigned)geteuid(), (unsigned)geteuid());
    (void)snprintf(groups, sizeof groups, "%u %u 1", (unsigned)getegid(), (unsigned)getegid());
    return unshare(CLONE_NEWUSER | CLONE_NEWNS) == 0 && write_own("/proc/self/uid_map", users) &&
           write_own("/proc/self/setgroups", "deny") && write_own("/proc/self/gid_map", groups);
}

/* Root needs no user namespace, and would lose its right to lock memory in one. */
static bool enter(void)
{
    return (unshare(CLONE_NEWNS) == 0 || enter_as_user()) &&
           mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
}

/* Some systems grant a user namespace, and then no rights in it. There is no way back from there,
 * so a child tries it first. */
bool stage_disks_prepare(const char *dir)
{
    pid_t child = fork();
    int status = 0;

    if (child == 0) {
        _exit(enter() && mount("tmpfs", dir, "tmpfs", FLAGS, ROOMY) == 0 ? 0 : 1);
    }
    return child > 0 && waitpid(child, &status, 0) == child && status == 0 && enter();
}

/* ---- Moving the data. */

static bool done(int result, const char *path)
{
    if (result != 0) {
        (void)fprintf(stderr, "%s: %s\n", path, strerror(errno));
    }
    return result == 0;
}

static bool copy(const char *from, const char *to)
{
    char output[OUTPUT_SIZE];
    bool copied = driver_run(DRIVER_WORDS("/bin/cp", "-aT", from, to), output, sizeof output) == 0;

    if (!copied) {
        (void)fprintf(stderr, "%s", output);
    }
    return copied;
}

bool stage_disk_to_memory(struct stage_node *node)
{
    char *aside = driver_format("%s/memory", node->dir);

    node->in_memory = done(mkdir(aside, 0700), aside) &&
                      done(mount("tmpfs", aside, "tmpfs", FLAGS, ROOMY), aside) &&
                      copy(node->data, aside) &&
                      done(mount(aside, node->data, NULL, MS_MOVE, NULL), node->data);
    (void)rmdir(aside);
    free(aside);
    return node->in_memory;
}

static bool move_back(struct stage_node *node)
{
    char *aside = driver_format("%s/data.new", node->dir);
    bool moved = copy(node->data, aside) && done(umount(node->data), node->data);

    if (moved) {
        node->in_memory = false;
        driver_remove_tree(node->data);
        moved = done(rename(aside, node->data), aside);
    }
    free(aside);
    return moved;
}

bool stage_disks_move_back(struct stage *stage)
{
    bool moved = true;

    for (unsigned i = 0; i < STAGE_NODES; i++) {
        if (stage->nodes[i].in_memory && !move_back(&stage->nodes[i])) {
            moved = false;
        }
    }
    return moved;
}

/* ---- Full and roomy. */

static int resize(const struct stage_node *node, const char *size)
{
    return mount(NULL, node->data, NULL, MS_REMOUNT | FLAGS, size);
}

/* The kernel refuses the size if the node has written more meanwhile. */
static int shrink(const struct stage_node *node)
{
    int result = -1;

    for (unsigned i = 0; i < SHRINK_TRIES && result != 0; i++) {
        struct statvfs space;
        char size[48];

        if (statvfs(node->data, &space) != 0) {
            return -1;
        }
        (void)snprintf(size, sizeof size, "size=%llu",
                       (unsigned long long)(space.f_blocks - space.f_bfree) * space.f_frsize);
        result = resize(node, size);
    }
    return result;
}

bool stage_disks_set_full(struct stage *stage, bool full)
{
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        const struct stage_node *node = &stage->nodes[i];

        if (!node->in_memory || !done(full ? shrink(node) : resize(node, ROOMY), node->data)) {
            return false;
        }
    }
    return true;
}
