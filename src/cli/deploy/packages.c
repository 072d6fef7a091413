/* Finds the packages in a folder, and chooses among them for a host. See packages.h. */
#include "cli/deploy/packages.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/explain.h"
#include "base/os/fd.h"
#include "base/scoped.h"
#include "base/text.h"
#include "cli/deploy/release/checksums.h"
#include "cli/deploy/scripts.h"

#define CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-+._~%"
#define SERVER "quadhsm-server"
#define CHAOS "quadhsm-chaos"

/* The packages of one run of scripts/package, which may exist in several formats. */
struct family {
    const char *names[DEPLOY_CHOICE_MAX + 1];
    const char *node, *gateway, *command; /* the package that has each program */
    unsigned glibc_minor;                 /* the oldest glibc 2 that runs them */
    const char *system;                   /* Others prefer another family. NULL: all are alike. */
    const char *maker;
};

static const struct family debian = {
    .names = {"quadhsm", "quadhsm-node", CHAOS, "quadhsm-gateway", "libquadhsm0", "libquadhsm-dev"},
    .node = "quadhsm-node",
    .gateway = "quadhsm-gateway",
    .command = "quadhsm",
    .glibc_minor = 36,
    .system = "debian",
    .maker = "`scripts/package` on a system like this host",
};

static const struct family portable = {
    .names = {SERVER},
    .node = SERVER,
    .gateway = SERVER,
    .command = SERVER,
    .glibc_minor = 34,
    .maker = "`scripts/package --server`, which builds for x86_64 and aarch64 into "
             "build/package/server",
};

struct deploy_format {
    const char *name; /* as scripts/lib/system.sh reports an installation */
    const struct family *family;
    const char *manager; /* that the host needs; "": none */
    /* A file's name has the package's name, its version and the processor between these. */
    const char *before_version, *before_processor, *ending;
    const char *script;
};

/* The order is the preference. Debian's own packages come first, because the system's updates
 * reach their libraries. */
static const struct deploy_format formats[] = {
    {"debian", &debian, "dpkg", "_", "_", ".deb", deploy_script_install_deb},
    {"deb", &portable, "dpkg", "_", "_", ".deb", deploy_script_install_deb},
    {"rpm", &portable, "rpm", "-", "-1.", ".rpm", deploy_script_install_rpm},
    {"tarball", &portable, "", "-", "-linux-", ".tar.gz", deploy_script_install_tarball},
};
#define FORMAT_COUNT (sizeof(formats) / sizeof(formats[0]))

/* ---- the names of files ---- */

static bool skip(const char **text, const char *prefix)
{
    if (strncmp(*text, prefix, strlen(prefix)) != 0) {
        return false;
    }
    *text += strlen(prefix);
    return true;
}

/* Copy the word before @end, and skip both. */
static bool take_until(const char **text, const char *end, char *ret_word, size_t room)
{
    const char *found = strstr(*text, end);

    if (found == NULL || found == *text || (size_t)(found - *text) >= room) {
        return false;
    }
    (void)snprintf(ret_word, room, "%.*s", (int)(found - *text), *text);
    *text = found + strlen(end);
    return true;
}

static bool parse_as(const char *rest, struct deploy_package *package)
{
    const struct deploy_format *format = package->format;

    return skip(&rest, package->name) && skip(&rest, format->before_version) &&
           take_until(&rest, format->before_processor, package->version,
                      sizeof(package->version)) &&
           take_until(&rest, format->ending, package->processor, sizeof(package->processor)) &&
           rest[0] == '\0';
}

bool deploy_packages_parse(const char *file, struct deploy_package *ret_package)
{
    if (strlen(file) > DEPLOY_PACKAGE_NAME_MAX || file[strspn(file, CHARACTERS)] != '\0') {
        return false;
    }
    for (size_t i = 0; i < FORMAT_COUNT; i++) {
        for (const char *const *name = formats[i].family->names; *name != NULL; name++) {
            struct deploy_package package = {.format = &formats[i], .name = *name, .fd = -1};

            if (parse_as(file, &package)) {
                (void)snprintf(package.file, sizeof(package.file), "%s", file);
                *ret_package = package;
                return true;
            }
        }
    }
    return false;
}

/* ---- the folder ---- */

static enum qh_err fail(char ret_error[DEPLOY_PACKAGES_ERROR_ROOM], enum qh_err err,
                        const char *folder, const char *what)
{
    (void)snprintf(ret_error, DEPLOY_PACKAGES_ERROR_ROOM, "%.300s %s", folder, what);
    return err;
}

static QH_RESULT add_file(DIR *directory, const char *folder, struct deploy_package *package,
                          struct deploy_packages *packages, char *ret_error)
{
    struct stat about;

    if (packages->count == 0) {
        memcpy(packages->version, package->version, sizeof(packages->version));
    }
    if (strcmp(packages->version, package->version) != 0) {
        return fail(ret_error, QH_ECONFIG, folder,
                    "has packages of several builds; keep only the packages of one build in it");
    }
    if (packages->count == DEPLOY_PACKAGES_MAX) {
        return fail(
            ret_error, QH_ELIMIT, folder,
            explain_text(
                "has more than %u packages; keep only those for the processors of your hosts",
                DEPLOY_PACKAGES_MAX));
    }
    package->fd = openat(dirfd(directory), package->file, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    if (package->fd < 0 || fstat(package->fd, &about) != 0 || !S_ISREG(about.st_mode)) {
        enum qh_err err = package->fd < 0 ? err_from_errno(errno) : QH_EIO;

        fd_close(&package->fd);
        return fail(ret_error, err, folder, "has a package that cannot be read");
    }
    package->size = (size_t)about.st_size;
    packages->files[packages->count++] = *package;
    return QH_OK;
}

bool deploy_packages_has(const struct deploy_packages *packages, const char *name)
{
    for (unsigned i = 0; i < packages->count; i++) {
        if (strcmp(packages->files[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_node(const struct deploy_packages *packages)
{
    for (size_t i = 0; i < FORMAT_COUNT; i++) {
        if (deploy_packages_has(packages, formats[i].family->node) &&
            deploy_packages_has(packages, formats[i].family->command)) {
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

    *ret_packages = (struct deploy_packages){.chaos = chaos};
    if (directory == NULL) {
        return fail(ret_error, err_from_errno(errno), folder,
                    errno == ENOENT
                        ? "does not exist; put the packages of a release there, make them with "
                          "scripts/package, or name their folder"
                        : "cannot be opened as a folder");
    }
    while (err == QH_OK && (entry = readdir(directory)) != NULL) {
        struct deploy_package package;

        if (deploy_packages_parse(entry->d_name, &package)) {
            err = add_file(directory, folder, &package, ret_packages, ret_error);
        }
    }
    (void)closedir(directory);
    if (err == QH_OK && !has_node(ret_packages)) {
        err = fail(ret_error, QH_ECONFIG, folder,
                   "lacks the package quadhsm or quadhsm-node, and has no " SERVER
                   "; name the folder debian-12, debian-13 or server of a release, or make the "
                   "first two with `scripts/package`, or the last with `scripts/package --server`, "
                   "which writes into build/package/server");
    }
    if (err == QH_OK && chaos && !deploy_packages_has(ret_packages, CHAOS)) {
        err = fail(ret_error, QH_ECONFIG, folder,
                   "lacks the package " CHAOS ", which is only for Debian; make it with "
                   "scripts/package, or remove chaos: from the file");
    }
    return err;
}

QH_RESULT deploy_packages_verify(struct deploy_packages *packages, const char *folder,
                                 const char *key_path, char ret_error[DEPLOY_PACKAGES_ERROR_ROOM])
{
    SCOPED(buffer_free) struct buffer list = {NULL, 0};
    struct text error = text_begin(ret_error, DEPLOY_PACKAGES_ERROR_ROOM, "");
    enum qh_err err = checksums_read(folder, key_path, &list, &error);

    for (unsigned i = 0; err == QH_OK && i < packages->count; i++) {
        struct deploy_package *package = &packages->files[i];

        err = checksums_check(buffer_bytes(list), package->file, &package->fd, &package->size,
                              &error);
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

/* ---- the choice for a host ---- */

static const char *processor_of(const struct deploy_system *system,
                                const struct deploy_format *format)
{
    return strcmp(format->manager, "dpkg") == 0 ? system->architecture : system->processor;
}

static const struct deploy_package *find(const struct deploy_packages *packages,
                                         const struct deploy_system *system,
                                         const struct deploy_format *format, const char *name)
{
    for (unsigned i = 0; i < packages->count; i++) {
        const struct deploy_package *package = &packages->files[i];

        if (package->format == format && strcmp(package->name, name) == 0 &&
            (strcmp(package->processor, processor_of(system, format)) == 0 ||
             strcmp(package->processor, "all") == 0)) {
            return package;
        }
    }
    return NULL;
}

/* A host keeps its format, because another one would change who updates the node's libraries. */
static bool accepts(const struct deploy_system *system, const struct deploy_format *format)
{
    const char *glibc = system->glibc;

    if (system->format[0] != '\0') {
        return strcmp(system->format, format->name) == 0;
    }
    return (format->manager[0] == '\0' || strcmp(format->manager, system->manager) == 0) &&
           skip(&glibc, "2.") && strtoul(glibc, NULL, 10) >= format->family->glibc_minor;
}

/* A format without a file is chosen only to name that file. A portable one is easier to make. */
enum fit { FIT_NONE, FIT_MISSING_NATIVE, FIT_MISSING, FIT_FOREIGN, FIT_GOOD };

static enum fit fit_of(const struct deploy_packages *packages, const struct deploy_system *system,
                       const struct deploy_format *format)
{
    const struct family *family = format->family;
    bool foreign = family->system != NULL && strcmp(family->system, system->id) != 0;

    if (!accepts(system, format)) {
        return FIT_NONE;
    }
    if (find(packages, system, format, family->node) == NULL) {
        return family->system != NULL ? FIT_MISSING_NATIVE : FIT_MISSING;
    }
    return foreign ? FIT_FOREIGN : FIT_GOOD;
}

/* The role does not count, because a node and a gateway may share a host. */
static const struct deploy_format *choose_format(const struct deploy_packages *packages,
                                                 const struct deploy_system *system)
{
    const struct deploy_format *chosen = NULL;
    enum fit best = FIT_NONE;

    for (size_t i = 0; i < FORMAT_COUNT; i++) {
        enum fit fit = fit_of(packages, system, &formats[i]);

        if (fit > best) {
            best = fit;
            chosen = &formats[i];
        }
    }
    return chosen;
}

static bool check_file(const struct deploy_packages *packages, const struct deploy_system *system,
                       const struct deploy_format *format, const char *name, struct text *refusal)
{
    if (find(packages, system, format, name) != NULL) {
        return true;
    }
    text_add(refusal, "%sneeds %s%s%s%s%s%s, which the folder of packages lacks; make it with %s",
             system->format[0] != '\0' ? "keeps its kind of package, and " : "", name,
             format->before_version, packages->version, format->before_processor,
             processor_of(system, format), format->ending, format->family->maker);
    return false;
}

static bool check_format(const struct deploy_packages *packages, const struct deploy_system *system,
                         const struct deploy_format *format, bool gateway, struct text *refusal)
{
    const struct family *family = format->family;

    if (!check_file(packages, system, format, gateway ? family->gateway : family->node, refusal) ||
        !check_file(packages, system, format, family->command, refusal)) {
        return false;
    }
    if (packages->chaos && !gateway && find(packages, system, format, CHAOS) == NULL) {
        text_add(refusal, "no package " CHAOS " fits this host; remove chaos: from the file");
        return false;
    }
    if (format->manager[0] != '\0' && system->rival[0] != '\0') {
        text_add(refusal, "has the package %s; remove it, because %s has the same files",
                 system->rival, family->node);
        return false;
    }
    return true;
}

struct deploy_choice deploy_packages_choose(const struct deploy_packages *packages,
                                            const struct deploy_system *system, bool gateway,
                                            char ret_refusal[DEPLOY_PACKAGES_ERROR_ROOM])
{
    const struct deploy_format *format = choose_format(packages, system);
    struct text refusal = text_begin(ret_refusal, DEPLOY_PACKAGES_ERROR_ROOM, "");
    struct deploy_choice choice = {.count = 0};

    if (format == NULL) {
        text_add(&refusal,
                 "has %s%s, and the packages need glibc 2.%u or newer; install Red Hat 9, Ubuntu "
                 "22.04, Debian 12 or a later system there",
                 system->glibc[0] != '\0' ? "glibc " : "no glibc", system->glibc,
                 portable.glibc_minor);
        return choice;
    }
    if (!check_format(packages, system, format, gateway, &refusal)) {
        return choice;
    }
    choice.script = format->script;
    choice.node = find(packages, system, format, format->family->node);
    for (const char *const *name = format->family->names; *name != NULL; name++) {
        const struct deploy_package *package = find(packages, system, format, *name);

        if (package != NULL) {
            choice.files[choice.count++] = package;
        }
    }
    return choice;
}
