/* Finds the daemon's user from the node's folders, and becomes that user. */
#include "node/disk/owner.h"

#include <errno.h>
#include <grp.h>
#include <libgen.h>
#include <pwd.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/scoped.h"
#include "node/disk/boot.h"
#include "node/disk/path.h"

#define PASSWD_TEXT_ROOM 4096u

struct owner {
    uid_t user;
    gid_t group;
};

/* Returns root if @path does not exist. */
static struct owner owner_of(const char *path)
{
    struct stat found;

    return stat(path, &found) == 0 ? (struct owner){found.st_uid, found.st_gid}
                                   : (struct owner){0, 0};
}

/* The user gets the same groups as from systemd. A change of the user resets the flag that forbids
 * core dumps. */
static QH_RESULT become(struct owner owner, const char *dir)
{
    char text[PASSWD_TEXT_ROOM];
    struct passwd entry, *known = NULL;
    gid_t group;

    if (owner.user == 0) {
        return QH_OK;
    }
    (void)getpwuid_r(owner.user, &entry, text, sizeof text, &known);
    group = known != NULL ? known->pw_gid : owner.group;
    if ((known != NULL ? initgroups(known->pw_name, group) : setgroups(0, NULL)) != 0 ||
        setgid(group) != 0 || setuid(owner.user) != 0 || prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) != 0) {
        log_error("cannot become the owner of the data directory: %s dir=%s; run the command with "
                  "sudo -u '#%u'",
                  strerror(errno), dir, (unsigned)owner.user);
        return QH_EPERM;
    }
    return QH_OK;
}

QH_RESULT owner_become(const struct node_config *config)
{
    return geteuid() == 0 ? become(owner_of(config->data), config->data) : QH_OK;
}

static QH_RESULT make_data(const char *dir, struct owner owner)
{
    MEMORY_SCOPED char *copy = strdup(dir);
    enum qh_err err;

    if (copy == NULL) {
        return QH_ENOMEM;
    }
    if (owner.user == 0) {
        owner = owner_of(dirname(copy));
    }
    if (owner.user == 0) {
        return QH_OK; /* boot_begin() creates the directory */
    }
    err = mkdir(dir, 0700) == 0 && lchown(dir, owner.user, owner.group) == 0
              ? path_sync_name(dir)
              : err_from_errno(errno);
    if (err != QH_OK) {
        log_error("cannot make the data directory: %s dir=%s; make it for the user that runs "
                  "quadhsmd, and run the command again",
                  err_message(err), dir);
    }
    return err;
}

QH_RESULT owner_become_new(const struct node_config *config)
{
    struct owner keys;
    const char *folder;
    MEMORY_SCOPED char *path = NULL;
    enum qh_err err;

    if (geteuid() != 0) {
        return QH_OK;
    }
    err = boot_counters_path(config, &path);
    if (err != QH_OK) {
        return err;
    }
    folder = dirname(path);
    keys = owner_of(folder);
    if (access(config->data, F_OK) != 0) {
        err = make_data(config->data, keys);
    } else if (owner_of(config->data).user == 0 && keys.user != 0) {
        log_error("root owns %s, and user %u owns %s, so the node's user is not clear; nothing was "
                  "changed: give both to the user that runs quadhsmd with chown, and run the "
                  "command again",
                  config->data, (unsigned)keys.user, folder);
        err = QH_EPERM;
    }
    return err == QH_OK ? owner_become(config) : err;
}
