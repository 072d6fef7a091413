/* Finds quadhsmd, the gateway and the PKCS#11 module. See installed.h. */
#include "cli/local/installed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/system.h"

#define MODULE "libquadhsm-pkcs11.so"
#define P11_KIT_FILE "share/p11-kit/modules/quadhsm.module"

static bool own_folder(char ret_path[PATH_MAX])
{
    if (realpath("/proc/self/exe", ret_path) == NULL) {
        return false;
    }
    *strrchr(ret_path, '/') = '\0';
    return true;
}

static bool is_file(const char *path, int mode, char ret_path[PATH_MAX])
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISREG(status.st_mode) && access(path, mode) == 0 &&
           realpath(path, ret_path) != NULL;
}

/* A relative @place begins at this program's folder. */
static bool is_at(const char *place, int mode, char ret_path[PATH_MAX])
{
    char folder[PATH_MAX], path[2 * PATH_MAX];

    if (place[0] == '/') {
        return is_file(place, mode, ret_path);
    }
    return own_folder(folder) && snprintf(path, sizeof path, "%s/%s", folder, place) > 0 &&
           is_file(path, mode, ret_path);
}

static bool is_in_path(const char *name, char ret_path[PATH_MAX])
{
    for (const char *at = system_variable("PATH"); at != NULL && *at != '\0';) {
        size_t length = strcspn(at, ":");
        char path[PATH_MAX];

        if (length > 0 &&
            snprintf(path, sizeof path, "%.*s/%s", (int)length, at, name) < PATH_MAX &&
            is_file(path, X_OK, ret_path)) {
            return true;
        }
        at += length + (at[length] == ':');
    }
    return false;
}

static bool find_service(const char *name, char ret_path[PATH_MAX])
{
    /* The PATH of ordinary users lacks the sbin folders. */
    static const char *const folders[] = {"", "../sbin/", "/usr/sbin/", "/usr/local/sbin/"};
    char place[PATH_MAX];

    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++) {
        (void)snprintf(place, sizeof place, "%s%s", folders[i], name);
        if (is_at(place, X_OK, ret_path)) {
            return true;
        }
    }
    return is_in_path(name, ret_path);
}

bool installed_daemon(const char *named, char ret_path[PATH_MAX])
{
    if (named != NULL) {
        return strchr(named, '/') != NULL ? is_file(named, X_OK, ret_path)
                                          : is_in_path(named, ret_path);
    }
    return find_service("quadhsmd", ret_path);
}

bool installed_gateway(char ret_path[PATH_MAX])
{
    return find_service("quadhsm-gateway", ret_path);
}

/* The folder of libraries differs between systems, but `make install` writes it into the module's
 * file for p11-kit. */
static bool is_registered(const char *place, char ret_path[PATH_MAX])
{
    static const char key[] = "module: ";
    char line[PATH_MAX];
    FILE *file = is_at(place, R_OK, line) ? fopen(line, "re") : NULL;
    bool found = false;

    if (file == NULL) {
        return false;
    }
    while (!found && fgets(line, sizeof line, file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        found =
            strncmp(line, key, sizeof key - 1) == 0 && is_at(line + sizeof key - 1, R_OK, ret_path);
    }
    (void)fclose(file);
    return found;
}

bool installed_module(char ret_path[PATH_MAX])
{
    return is_at(".libs/" MODULE, R_OK, ret_path) || is_at(MODULE, R_OK, ret_path) ||
           is_registered("../" P11_KIT_FILE, ret_path) ||
           is_at("../lib/pkcs11/" MODULE, R_OK, ret_path) ||
           is_registered("/usr/" P11_KIT_FILE, ret_path);
}

bool installed_built_tree(char ret_path[PATH_MAX])
{
    return is_at("config.status", R_OK, ret_path) && own_folder(ret_path);
}
