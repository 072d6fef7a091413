/* Opens the packages of one build in a folder, as scripts/package makes them, and chooses those
 * that fit a host. The choice goes by the names of the files, so this machine needs no package
 * manager.
 * Thread: one. */
#ifndef QH_CLI_DEPLOY_PACKAGES_H
#define QH_CLI_DEPLOY_PACKAGES_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"

#define DEPLOY_PACKAGES_MAX 32u /* in a folder */
#define DEPLOY_CHOICE_MAX 6u    /* for one host */
#define DEPLOY_PACKAGE_NAME_MAX 255u
#define DEPLOY_PACKAGES_ERROR_ROOM 600u
#define DEPLOY_SYSTEM_WORD_ROOM 32u

struct deploy_package {
    char file[DEPLOY_PACKAGE_NAME_MAX + 1]; /* letters, digits and "-+._~%" */
    const struct deploy_format *format;
    const char *name;
    char version[DEPLOY_PACKAGE_NAME_MAX + 1];
    char processor[DEPLOY_SYSTEM_WORD_ROOM];
    int fd;
    size_t size;
};

struct deploy_packages {
    char version[DEPLOY_PACKAGE_NAME_MAX + 1]; /* "": no folder was opened */
    bool chaos;                                /* Nodes need quadhsm-chaos. */
    unsigned count;
    struct deploy_package files[DEPLOY_PACKAGES_MAX];
};

/* A host, as scripts/lib/show.sh describes it. A text is "" if the host has no such thing. */
struct deploy_system {
    char id[DEPLOY_SYSTEM_WORD_ROOM];           /* of os-release(5) */
    char manager[DEPLOY_SYSTEM_WORD_ROOM];      /* dpkg or rpm */
    char processor[DEPLOY_SYSTEM_WORD_ROOM];    /* as uname names it */
    char architecture[DEPLOY_SYSTEM_WORD_ROOM]; /* as dpkg names it */
    char glibc[DEPLOY_SYSTEM_WORD_ROOM];        /* its version */
    char format[DEPLOY_SYSTEM_WORD_ROOM];       /* of the installed node or gateway */
    char rival[DEPLOY_SYSTEM_WORD_ROOM];        /* an installed package that conflicts with ours */
};

/* The files for one host. They are borrowed from the struct deploy_packages. */
struct deploy_choice {
    const char *script; /* installs them */
    unsigned count;
    const struct deploy_package *files[DEPLOY_CHOICE_MAX];
    const struct deploy_package *node; /* the one with that program, or NULL */
};

/* Open the packages in @folder, which must include a node and, with @chaos, quadhsm-chaos.
 * Errors: QH_ENOTFOUND, QH_EPERM, QH_EIO, QH_ELIMIT, QH_ECONFIG (several builds, or a package is
 *         missing), with what to do in @ret_error.
 * Owns:   deploy_packages_close(), whatever is returned. */
QH_RESULT deploy_packages_open(const char *folder, bool chaos, struct deploy_packages *ret_packages,
                               char ret_error[DEPLOY_PACKAGES_ERROR_ROOM]);
void deploy_packages_close(struct deploy_packages *packages);

/* Check all opened packages against the checksums for their @folder, which the key in the file
 * @key_path must have signed. Hosts then get the very bytes that were checked.
 * Errors: those of release/checksums.h, with what to do in @ret_error. */
QH_RESULT deploy_packages_verify(struct deploy_packages *packages, const char *folder,
                                 const char *key_path, char ret_error[DEPLOY_PACKAGES_ERROR_ROOM]);

/* Read the name of a file. Returns false unless it is one of the packages for hosts. */
bool deploy_packages_parse(const char *file, struct deploy_package *ret_package);

/* Does the folder have the package @name? */
bool deploy_packages_has(const struct deploy_packages *packages, const char *name);

/* Choose the files for a node or a @gateway on @system. If none fit, the choice is empty, and
 * @ret_refusal says why and what to do. Otherwise @ret_refusal is "". */
struct deploy_choice deploy_packages_choose(const struct deploy_packages *packages,
                                            const struct deploy_system *system, bool gateway,
                                            char ret_refusal[DEPLOY_PACKAGES_ERROR_ROOM]);

#endif
