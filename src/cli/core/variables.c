/* Reads the variables that stand in for options. See variables.h. */
#include "cli/core/variables.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/file.h"
#include "base/os/system.h"
#include "base/text.h"
#include "cli/core/control.h"
#include "cli/term/scoped.h"
#include "client/cluster/handle.h"

#define AUTHORITY_FILE_SIZE_MAX (1u << 20)

static bool at_dev_cluster;

/* An empty variable counts as unset, so that `NAME= quadhsm ...` turns a default off. */
static const char *variable_text(const char *name)
{
    const char *text = name != NULL ? system_variable(name) : NULL;

    return text != NULL && text[0] != '\0' ? text : NULL;
}

static bool is_below(const char *folder, const char *path)
{
    size_t length = strlen(folder);

    return strncmp(path, folder, length) == 0 && path[length] == '/';
}

/* The authority stands for the cluster, so further clients of that cluster count too. */
void variables_note_client(const struct quadhsm *handle)
{
    const char *home = variable_text(DEV_HOME_VARIABLE);
    SCOPED(buffer_free) struct buffer ours = {NULL, 0};
    SCOPED(buffer_free) struct buffer devs = {NULL, 0};
    char path[PATH_MAX];

    at_dev_cluster = home != NULL &&
                     snprintf(path, sizeof(path), "%s/client/ca.crt", home) < (int)sizeof(path) &&
                     file_read(path, AUTHORITY_FILE_SIZE_MAX, &devs) == QH_OK &&
                     file_read(handle->config->ca, AUTHORITY_FILE_SIZE_MAX, &ours) == QH_OK &&
                     ours.size > 0 && ours.size == devs.size &&
                     memcmp(ours.base, devs.base, ours.size) == 0;
}

void variables_note_socket(const char *path)
{
    const char *home = variable_text(DEV_HOME_VARIABLE);
    char real_home[PATH_MAX], real_path[PATH_MAX];

    at_dev_cluster = home != NULL && realpath(home, real_home) != NULL &&
                     realpath(path, real_path) != NULL && is_below(real_home, real_path);
}

bool variables_is_devs(const char *file)
{
    const char *home = variable_text(DEV_HOME_VARIABLE);

    return file != NULL && home != NULL && is_below(home, file);
}

const char *variables_file(const char *name)
{
    const char *file = variable_text(name);

    return !at_dev_cluster && variables_is_devs(file) ? NULL : file;
}

const char *variables_partition(void)
{
    const char *name = variable_text(PARTITION_VARIABLE);
    bool of_dev = name != NULL && variable_text(DEV_HOME_VARIABLE) != NULL &&
                  strcmp(name, DEV_PARTITION) == 0;

    return of_dev && !at_dev_cluster ? NULL : name;
}

const char *variables_dev_token(void)
{
    return at_dev_cluster ? variable_text(DEV_STEP_TOKEN_VARIABLE) : NULL;
}

const char *variables_dev_home(void)
{
    return variable_text(DEV_HOME_VARIABLE);
}

const char *variables_dev_pin(const char *partition, const char *role)
{
    static char path[PATH_MAX];

    path[0] = '\0';
    return at_dev_cluster && partition != NULL && strcmp(partition, DEV_PARTITION) == 0 &&
                   text_append(path, sizeof path, "%s/%s.pin", variables_dev_home(), role)
               ? path
               : NULL;
}

static const char *first_running_node(const char *home)
{
#define NAME_OF(name, region) name,
    static const char *const names[] = {DEV_QUAD(NAME_OF)};
#undef NAME_OF

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char path[PATH_MAX] = "";

        if (text_append(path, sizeof path, "%s/%s.pid", home, names[i]) && file_exists(path)) {
            return names[i];
        }
    }
    return names[0];
}

/* A folder whose path is too long for a socket stays open, and is named by its descriptor. */
const char *variables_dev_socket(void)
{
    static char path[CONTROL_PATH_ROOM];
    const char *home = variables_dev_home(), *config = variable_text(CONFIG_VARIABLE);
    const char *node;

    if (home == NULL || config == NULL || !is_below(home, config)) {
        return NULL;
    }
    node = first_running_node(home);
    path[0] = '\0';
    if (!text_append(path, sizeof path, "%s/%s/control.sock", home, node)) {
        (void)snprintf(path, sizeof path, "/proc/self/fd/%d/%s/control.sock",
                       open(home, O_RDONLY | O_CLOEXEC), node);
    }
    return path;
}
