/* Makes a node's DNS queries hang or fail. The rules match the packets that the node's user sends
 * to port 53, so the other programs of the host still resolve names. */
#include "chaos/kinds.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/folder.h"
#include "chaos/firewall.h"

/* A rule that drops a query makes send() fail at once, so a query that must hang is held instead.
 * resolv.conf(5) lets a resolver wait for at most 30 seconds. */
#define HOLD_MS 60000u
#define LINE_ROOM 512u

/* Find the first line of a file that begins with @key. */
static bool find_line(const char *path, const char *key, char ret_line[LINE_ROOM])
{
    FILE *file = fopen(path, "re");
    bool found = false;

    while (file != NULL && !found && fgets(ret_line, LINE_ROOM, file) != NULL) {
        found = strncmp(ret_line, key, strlen(key)) == 0;
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    return found;
}

/* ---- can the queries be told from those of other programs? ---- */

const char *dns_find_daemon(const char *root)
{
    char path[PATH_MAX], line[LINE_ROOM];

    if (folder_has(root, "run/nscd/socket")) {
        return "nscd";
    }
    (void)snprintf(path, sizeof(path), "%s/etc/nsswitch.conf", root);
    if (!find_line(path, "hosts:", line)) {
        return NULL;
    }
    line[strcspn(line, "#")] = '\0';
    return strstr(line, "resolve") != NULL &&
                   folder_has(root, "run/systemd/resolve/io.systemd.Resolve")
               ? "systemd-resolved"
               : NULL;
}

/* The owner of /proc/PID is root for a process that forbids core dumps, so the status is read. */
static bool read_user(pid_t pid, uid_t *ret_user)
{
    char path[64], line[LINE_ROOM];

    (void)snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
    if (!find_line(path, "Uid:", line)) {
        return false;
    }
    *ret_user = (uid_t)strtoul(line + strlen("Uid:"), NULL, 10);
    return true;
}

/* Return a process of @user other than @node, or 0. */
static pid_t find_other_process(uid_t user, pid_t node)
{
    DIR *processes = opendir("/proc");
    pid_t found = 0;

    for (struct dirent *entry;
         processes != NULL && found == 0 && (entry = readdir(processes)) != NULL;) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        uid_t other;

        if (pid > 0 && pid != node && read_user(pid, &other) && other == user) {
            found = pid;
        }
    }
    if (processes != NULL) {
        (void)closedir(processes);
    }
    return found;
}

QH_RESULT dns_check(struct site *site)
{
    pid_t other, node = site_pid(site);
    const char *daemon;
    char root[64];
    enum qh_err err;

    if (node == 0 || !read_user(node, &site->user)) {
        return site_fail(site, "%s does not run, so its user is unknown: start it first",
                         site->config->node);
    }
    err = site_enter_network(site);
    if (err != QH_OK) {
        return err;
    }
    other = site->own_network ? 0 : find_other_process(site->user, node);
    if (other != 0) {
        return site_fail(site,
                         "process %d has the node's user and would also lose DNS: run the node as "
                         "a user of its own, or in a network namespace",
                         (int)other);
    }
    (void)snprintf(root, sizeof(root), "/proc/%d/root", (int)node);
    daemon = dns_find_daemon(root);
    if (daemon != NULL) {
        return site_fail(site,
                         "%s sends the DNS queries of all programs on this host: stop nscd, or "
                         "remove resolve from hosts: in /etc/nsswitch.conf",
                         daemon);
    }
    return firewall_check(site);
}

/* ---- the fault ---- */

static enum qh_err write_rules(struct site *site, int family, FILE *rules)
{
    static const struct {
        const char *name, *rejection;
    } protocols[] = {{"udp", "REJECT"}, {"tcp", "REJECT --reject-with tcp-reset"}};
    char chain[FIREWALL_CHAIN_ROOM];

    (void)family;
    firewall_name_chain(site, FIREWALL_OUT, chain);
    for (unsigned i = 0; i < 2; i++) {
        (void)fprintf(rules, "-A %s -p %s --dport 53 -m owner --uid-owner %u", chain,
                      protocols[i].name, (unsigned)site->user);
        if (site->task->fault.kind == FAULT_DNS_HANG) {
            firewall_write_queue(site, FIREWALL_OUT, rules);
        } else {
            (void)fprintf(rules, " -j %s\n", protocols[i].rejection);
        }
    }
    return QH_OK;
}

QH_RESULT dns_begin(struct site *site)
{
    enum qh_err err = QH_OK;

    if (site->task->fault.kind == FAULT_DNS_HANG) {
        err = firewall_start_queue(site, FIREWALL_OUT, (struct queue_line){.delay_ms = HOLD_MS});
    }
    return err == QH_OK ? firewall_add(site, write_rules) : err;
}
