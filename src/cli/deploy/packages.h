/* Opens the Debian packages of one build in a folder, as scripts/package makes them. Thread:
 * one. */
#ifndef QH_CLI_DEPLOY_PACKAGES_H
#define QH_CLI_DEPLOY_PACKAGES_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"

#define DEPLOY_PACKAGES_MAX 6u
#define DEPLOY_PACKAGE_NAME_MAX 255u
#define DEPLOY_PACKAGES_ERROR_ROOM 600u

struct deploy_packages {
    char version[DEPLOY_PACKAGE_NAME_MAX + 1]; /* "": no folder was opened */
    unsigned count;
    struct {
        char name[DEPLOY_PACKAGE_NAME_MAX + 1]; /* of the file; letters, digits and "-+._~%" */
        int fd;
        size_t size;
    } files[DEPLOY_PACKAGES_MAX];
};

/* Open the packages in @folder, which must include quadhsm, quadhsm-node and, with @chaos,
 * quadhsm-chaos. Errors: QH_ENOTFOUND, QH_EPERM, QH_EIO, QH_ECONFIG (several builds, or a package
 * is missing), with what to do in @ret_error. Owns:   deploy_packages_close(), whatever is
 * returned. */
QH_RESULT deploy_packages_open(const char *folder, bool chaos, struct deploy_packages *ret_packages,
                               char ret_error[DEPLOY_PACKAGES_ERROR_ROOM]);
void deploy_packages_close(struct deploy_packages *packages);

/* Does the folder have the package @name? */
bool deploy_packages_has(const struct deploy_packages *packages, const char *name);

#endif
