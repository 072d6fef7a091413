/* A node on this machine. See site.h. */
#include "chaos/site.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/file.h"
#include "base/os/socket.h"
#include "base/text.h"
#include "chaos/program.h"

#define PROGRAM_TIMEOUT_MS 60000u
#define STOP_TIMEOUT_MS 30000u
#define START_TIMEOUT_MS 100000u /* with many records, on a busy machine */

enum qh_err site_fail(struct site *site, const char *format, ...)
{
    TEXT_FORMAT(site->error, sizeof(site->error), format);
    return QH_ESYSTEM;
}

enum qh_err site_fail_errno(struct site *site, const char *path)
{
    return site_fail(site, "%s: %s", path, strerror(errno));
}

QH_RESULT site_open(const struct task *task, struct site *site)
{
    MEMORY_SCOPED char *error = NULL;
    enum qh_err err;

    *site = (struct site){.task = task};
    err = node_config_load(task->place.config, &site->config, &error);
    if (err != QH_OK) {
        (void)site_fail(site, "%s", error != NULL ? error : err_message(err));
    } else if (strcmp(site->config->node, task->place.node) != 0) {
        err = QH_ECONFIG;
        (void)site_fail(site, "%s is the configuration of %s: correct the node or its config:",
                        task->place.config, site->config->node);
    }
    return err;
}

void site_close(struct site *site)
{
    node_config_free(site->config);
    site->config = NULL;
    for (unsigned i = 0; i < TASK_PEERS_MAX && site->peers[i] != NULL; i++) {
        freeaddrinfo(site->peers[i]);
        site->peers[i] = NULL;
    }
}

QH_RESULT site_run(struct site *site, const char *const *arguments, const char *input)
{
    RUN_SCOPED struct process_run run = {
        .inputs = {{.base = input, .size = input != NULL ? strlen(input) : 0}}, .input_count = 1};
    enum qh_err err;

    arguments_add_all(&run.arguments, arguments);
    err = program_run(&run, PROGRAM_TIMEOUT_MS);
    if (err != QH_OK && err != QH_ENOTFOUND) {
        return site_fail(site, "%s: %s", arguments[0], err_message(err));
    }
    if (run.status == PROCESS_NOT_STARTED) {
        return site_fail(site, "%s is not installed on this host", arguments[0]);
    }
    return run.status == 0
               ? QH_OK
               : site_fail(site, "%s failed: %.400s", arguments[0], program_last_line(run.err));
}

uint32_t site_number(const struct site *site)
{
    const char *const texts[] = {site->task->place.node, site->task->place.config,
                                 fault_name(site->task->fault.kind)};
    uint32_t hash = 2166136261u; /* FNV-1a */

    for (unsigned i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        for (const char *at = texts[i]; *at != '\0'; at++) {
            hash = (hash ^ (uint8_t)*at) * 16777619u;
        }
    }
    return hash;
}

/* ---- the network ---- */

QH_RESULT site_enter_network(struct site *site)
{
    struct stat here, there;
    char path[64];
    enum qh_err err;
    pid_t pid;
    int fd;

    if (site->in_network) {
        return QH_OK;
    }
    if (site_find(site, &pid) != QH_OK) {
        /* A unit uses the host's network, and the command of start: may enter any other. */
        return site->task->place.unit != NULL
                   ? QH_OK
                   : site_fail(site, "%s does not run, so its network is unknown: start it first",
                               site->config->node);
    }
    (void)snprintf(path, sizeof(path), "/proc/%d/ns/net", (int)pid);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    site->in_network = fd >= 0 && fstat(fd, &there) == 0 && stat("/proc/self/ns/net", &here) == 0 &&
                       (here.st_ino == there.st_ino || setns(fd, CLONE_NEWNET) == 0);
    site->own_network = site->in_network && here.st_ino != there.st_ino;
    err = site->in_network ? QH_OK
                           : site_fail(site, "%s: %s: run this as root", path, strerror(errno));
    return fd >= 0 ? file_close_after(fd, err) : err;
}

void site_network(struct site *site, char ret_network[SITE_NETWORK_ROOM])
{
    char path[64] = "/proc/self/ns/net";
    char boot[40];
    struct stat status = {0};
    pid_t pid;

    if (site_find(site, &pid) == QH_OK) {
        (void)snprintf(path, sizeof(path), "/proc/%d/ns/net", (int)pid);
    }
    (void)file_read_line("/proc/sys/kernel/random/boot_id", boot, sizeof(boot));
    (void)stat(path, &status);
    (void)snprintf(ret_network, SITE_NETWORK_ROOM, "%s:%llu", boot,
                   (unsigned long long)status.st_ino);
}

/* ---- the process ---- */

/* The kernel knows which process called listen() on the control socket. This needs no answer from
 * the node, and no pid file that may be stale.
 *
 * Monitoring may have filled the backlog of a frozen node's socket. The socket then shows only that
 * the process is alive, so the process id from the task is used. */
QH_RESULT site_find(struct site *site, pid_t *ret_pid)
{
    const char *path = site->config->control;
    int fd;
    enum qh_err err = socket_connect_local(path, false, &fd);
    pid_t pid = site->task->pid;

    if (err == QH_OK) {
        pid = socket_peer_pid(fd);
        socket_close(fd);
    } else if (err != QH_ECONN) {
        return site_fail(site, "%s: cannot be asked", path);
    } else if (errno != EAGAIN || pid <= 0) {
        return errno == ENOENT || errno == ECONNREFUSED ? QH_ENOTFOUND
                                                        : site_fail_errno(site, path);
    }
    if (pid <= 0) {
        return site_fail(site, "%s: its process is hidden from this one", path);
    }
    *ret_pid = pid;
    return QH_OK;
}

pid_t site_pid(struct site *site)
{
    pid_t pid = 0;

    return site_find(site, &pid) == QH_OK ? pid : 0;
}

QH_RESULT site_signal(struct site *site, int signal, struct process *ret_node)
{
    pid_t pid;
    enum qh_err err = site_find(site, &pid);

    if (err != QH_OK) {
        return err;
    }
    *ret_node = process_attach(pid);
    if (process_signal(ret_node, signal)) {
        return QH_OK;
    }
    return errno == ESRCH
               ? QH_ENOTFOUND
               : site_fail(site, "process %d: %s: run this as root or as the node's user", (int)pid,
                           strerror(errno));
}

QH_RESULT site_stop(struct site *site, int signal)
{
    const char *const stop[] = {"systemctl", "stop", site->task->place.unit, NULL};
    struct process node;
    enum qh_err err = site_signal(site, signal, &node);

    if (err == QH_OK && !process_wait(&node, STOP_TIMEOUT_MS)) {
        return site_fail(site, "process %d does not end", (int)node.pid);
    }
    if (err != QH_OK && err != QH_ENOTFOUND) {
        return err;
    }
    /* Stop the unit, because systemd would otherwise restart the node after a signal. */
    return site->task->place.unit != NULL ? site_run(site, stop, NULL) : QH_OK;
}

static QH_RESULT start_program(struct site *site)
{
    const char *const *start = site->task->place.start;
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    enum qh_err err = QH_ESYSTEM;
    struct process process;

    if (null >= 0) {
        err = process_start(start, (const int[]){null, null, null}, PROGRAM_DETACHED, &process);
        (void)close(null);
    }
    return err == QH_OK ? QH_OK : site_fail(site, "%s: %s", start[0], err_message(err));
}

/* Does the node listen, or has the search for it failed? */
static bool is_settled(void *site)
{
    pid_t pid;

    return site_find(site, &pid) != QH_ENOTFOUND;
}

QH_RESULT site_start(struct site *site)
{
    const char *const start[] = {"systemctl", "start", "--no-block", site->task->place.unit, NULL};
    pid_t pid;
    enum qh_err err = site_find(site, &pid);

    if (err != QH_ENOTFOUND) {
        return err;
    }
    err = site->task->place.unit != NULL ? site_run(site, start, NULL) : start_program(site);
    if (err != QH_OK) {
        return err;
    }
    /* The program of start: may exit once it has started the node. */
    (void)process_wait_ready(NULL, is_settled, site, START_TIMEOUT_MS);
    err = site_find(site, &pid);
    return err == QH_ENOTFOUND
               ? site_fail(site, "%s does not start: see its log", site->config->node)
               : err;
}
