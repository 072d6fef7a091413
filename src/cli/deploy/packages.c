/* Finds the Debian packages in a folder. See packages.h. */
#include "cli/deploy/packages.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/fd.h"

#define CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-+._~%"

static const char *const names[DEPLOY_PACKAGES_MAX] = {
    "quadhsm", "quadhsm-node", "quadhsm-chaos", "quadhsm-gateway", "libquadhsm0", "libquadhsm-dev"};

static bool has_name(const char *file, const char *name)
{
    return strcspn(file, "_") == strlen(name) && strncmp(file, name, strlen(name)) == 0;
}

/* A package's file name has the form NAME_VERSION_ARCHITECTURE.deb. */
static bool is_package(const char *file)
{
    bool ours = false;

    for (unsigned i = 0; i < DEPLOY_PACKAGES_MAX; i++) {
        ours = ours || has_name(file, names[i]);
    }
    return ours && strlen(file) <= DEPLOY_PACKAGE_NAME_MAX &&
           file[strspn(file, CHARACTERS)] == '\0' &&
           fnmatch("_[!_]*_*.deb", file + strcspn(file, "_"), 0) == 0;
}

static enum qh_err fail(char ret_error[DEPLOY_PACKAGES_ERROR_ROOM], enum qh_err err,
                        const char *folder, const char *what)
{
    (void)snprintf(ret_error, DEPLOY_PACKAGES_ERROR_ROOM, "%.300s %s", folder, what);
    return err;
}

static QH_RESULT add_file(DIR *directory, const char *folder, const char *file,
                          struct deploy_packages *packages, char *ret_error)
{
    const char *version = strchr(file, '_') + 1;
    size_t version_length = strcspn(version, "_");
    struct stat about;
    int fd;

    if (packages->version[0] == '\0') {
        (void)snprintf(packages->version, sizeof(packages->version), "%.*s", (int)version_length,
                       version);
    }
    if (packages->count == DEPLOY_PACKAGES_MAX || strlen(packages->version) != version_length ||
        strncmp(packages->version, version, version_length) != 0) {
        return fail(ret_error, QH_ECONFIG, folder,
                    "has packages of several builds; keep only the packages of one build in it");
    }
    fd = openat(dirfd(directory), file, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    if (fd < 0 || fstat(fd, &about) != 0 || !S_ISREG(about.st_mode)) {
        enum qh_err err = fd < 0 ? err_from_errno(errno) : QH_EIO;

        fd_close(&fd);
        return fail(ret_error, err, folder, "has a package that cannot be read");
    }
    (void)snprintf(packages->files[packages->count].name, DEPLOY_PACKAGE_NAME_MAX + 1, "%s", file);
    packages->files[packages->count].fd = fd;
    packages->files[packages->count].size = (size_t)about.st_size;
    packages->count++;
    return QH_OK;
}

bool deploy_packages_has(const struct deploy_packages *packages, const char *name)
{
    for (unsigned i = 0; i < packages->count; i++) {
        if (has_name(packages->files[i].name, name)) {
            return true;
        }
    }
    return false;
}

QH_RESULT deploy_packages_open(const char *folder, bool chaos, struct deploy_packages *ret_packages,
                               char ret_error[DEPLOY_PACKAGES_ERROR_ROOM])
{
    DIR *directory = opendir(folder);
    const struct dirent *entry;
    enum qh_err err = QH_OK;

    *ret_packages = (struct deploy_packages){.count = 0};
    if (directory == NULL) {
        return fail(ret_error, err_from_errno(errno), folder,
                    errno == ENOENT
                        ? "does not exist; make the packages with scripts/package, or name "
                          "their folder"
                        : "cannot be opened as a folder");
    }
    while (err == QH_OK && (entry = readdir(directory)) != NULL) {
        if (is_package(entry->d_name)) {
            err = add_file(directory, folder, entry->d_name, ret_packages, ret_error);
        }
    }
    (void)closedir(directory);
    if (err == QH_OK && (!deploy_packages_has(ret_packages, "quadhsm") ||
                         !deploy_packages_has(ret_packages, "quadhsm-node"))) {
        err = fail(ret_error, QH_ECONFIG, folder,
                   "lacks the package quadhsm or quadhsm-node; make both with scripts/package");
    }
    if (err == QH_OK && chaos && !deploy_packages_has(ret_packages, "quadhsm-chaos")) {
        err = fail(ret_error, QH_ECONFIG, folder,
                   "lacks the package quadhsm-chaos; make it with scripts/package, or remove "
                   "chaos: from the file");
    }
    return err;
}

void deploy_packages_close(struct deploy_packages *packages)
{
    for (unsigned i = 0; i < packages->count; i++) {
        (void)close(packages->files[i].fd);
    }
    packages->count = 0;
}
