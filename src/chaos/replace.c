/* Replaces a node with a new node that has an empty data directory, as after the loss of a disk.
 * The old data is kept next to that directory until the new node has joined. */
#include "chaos/kinds.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/folder.h"
#include "chaos/judge.h"
#include "chaos/program.h"

#define OLD ".before-chaos"
#define REPLACED ".replaced-by-chaos"
#define BACKUP ".chaos-backup"

static const char *name_beside(const struct site *site, const char *end, char ret_path[PATH_MAX])
{
    (void)snprintf(ret_path, PATH_MAX, "%s%s", site->config->data, end);
    return ret_path;
}

static QH_RESULT remove_folder(struct site *site, const char *path)
{
    return folder_remove_tree(path) ? QH_OK : site_fail_errno(site, path);
}

QH_RESULT replace_check(struct site *site)
{
    char parent[PATH_MAX], old[PATH_MAX];
    struct stat data, above;

    if (stat(site->config->data, &data) != 0 ||
        stat(name_beside(site, "/..", parent), &above) != 0) {
        return site_fail_errno(site, site->config->data);
    }
    if (data.st_dev != above.st_dev) {
        return site_fail(site, "%s is a file system of its own, which cannot be moved away",
                         site->config->data);
    }
    if (access(name_beside(site, OLD, old), F_OK) == 0) {
        return site_fail(site, "%s is there already: move it away", old);
    }
    return access(parent, W_OK) == 0
               ? QH_OK
               : site_fail(site, "%s: %s: run this as root", parent, strerror(errno));
}

QH_RESULT replace_begin(struct site *site)
{
    const char *path = site->config->data;
    char old[PATH_MAX];
    struct stat data;
    enum qh_err err = site_stop(site, SIGKILL);

    if (err != QH_OK) {
        return err;
    }
    if (stat(path, &data) != 0 || rename(path, name_beside(site, OLD, old)) != 0 ||
        mkdir(path, data.st_mode & 07777) != 0 || chown(path, data.st_uid, data.st_gid) != 0) {
        return site_fail_errno(site, path);
    }
    return QH_OK;
}

/* Rename the old data first. Under its old name, replace_end() would put back what is left of it
 * after an interruption. */
static QH_RESULT discard_old(struct site *site)
{
    char old[PATH_MAX], replaced[PATH_MAX];
    enum qh_err err = remove_folder(site, name_beside(site, REPLACED, replaced));

    if (err == QH_OK && rename(name_beside(site, OLD, old), replaced) != 0) {
        err = site_fail_errno(site, old);
    }
    return err == QH_OK ? remove_folder(site, replaced) : err;
}

QH_RESULT replace_back_up(struct site *site)
{
    char backup[PATH_MAX];
    const char *const arguments[] = {
        judge_command(),       "backup", "create", name_beside(site, BACKUP, backup), "--control",
        site->config->control, NULL};

    return site_run(site, arguments, NULL);
}

/* Run the command @words on the stopped node. It searches for a daemon that is not next to us. */
static QH_RESULT run_stopped(struct site *site, const char *const *words)
{
    struct arguments arguments = {.list = {judge_command()}};
    char room[PATH_MAX];
    const char *daemon = program_find("quadhsmd", room);

    arguments_add_all(&arguments, words);
    arguments_add(&arguments, "--yes");
    arguments_add_option(&arguments, "--config", site->task->place.config);
    arguments_add_option(&arguments, "--daemon", strchr(daemon, '/') != NULL ? daemon : NULL);
    return site_run(site, arguments.list, NULL);
}

static QH_RESULT restore(struct site *site, const char *secret_path)
{
    char backup[PATH_MAX];
    const char *const words[] = {"backup",     "restore",   name_beside(site, BACKUP, backup),
                                 "--recovery", secret_path, NULL};
    enum qh_err err = replace_begin(site);

    if (err == QH_OK) {
        err = run_stopped(site, words);
    }
    return err == QH_OK ? discard_old(site) : err;
}

static QH_RESULT join(struct site *site, const char *token)
{
    const char *const arguments[] = {judge_command(),       "node",         "join", "--control",
                                     site->config->control, "--token-file", "-",    NULL};
    enum qh_err err = site_start(site);

    if (err == QH_OK) {
        err = site_run(site, arguments, token);
    }
    return err == QH_OK ? discard_old(site) : err;
}

QH_RESULT replace_join(struct site *site, const char *token)
{
    static const char *const recover[] = {"cluster", "recover", NULL};
    enum fault_kind kind = site->task->fault.kind;

    return kind == FAULT_RECOVER   ? run_stopped(site, recover)
           : kind == FAULT_RESTORE ? restore(site, token)
                                   : join(site, token);
}

QH_RESULT replace_end(struct site *site)
{
    char old[PATH_MAX], backup[PATH_MAX];
    enum qh_err err = QH_OK;

    (void)unlink(name_beside(site, BACKUP, backup));
    if (access(name_beside(site, OLD, old), F_OK) == 0) {
        err = site_stop(site, SIGKILL);
        if (err == QH_OK) {
            err = remove_folder(site, site->config->data);
        }
        if (err == QH_OK && rename(old, site->config->data) != 0) {
            err = site_fail_errno(site, old);
        }
    }
    return err == QH_OK ? site_start(site) : err;
}
