/* Finds values for the options that a command line leaves out: in the environment, and in the
 * client's list of partitions. Declared in cli.h and defaults.h. */
#include "cli/core/defaults.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/os/file.h"
#include "base/os/system.h"
#include "cli/core/cli.h"
#include "cli/term/password.h"
#include "cli/term/stream.h"
#include "client/api/client.h"
#include "client/cluster/handle.h"

#define PARTITION_VARIABLE "QUADHSM_PARTITION"
#define DEV_HOME_VARIABLE "QUADHSM_DEV_HOME"
#define AUTHORITY_FILE_SIZE_MAX (1u << 20)
#define PARTITIONS_NAMED_MAX 24u /* so many names of any length fit into one message */

/* An empty variable counts as unset, so that `NAME= quadhsm ...` turns a default off. */
static const char *variable_text(const char *name)
{
    const char *text = name != NULL ? system_variable(name) : NULL;

    return text != NULL && text[0] != '\0' ? text : NULL;
}

/* ---- the variables of `quadhsm dev` ---- */

static bool at_dev_cluster;

static bool is_below(const char *folder, const char *path)
{
    size_t length = strlen(folder);

    return strncmp(path, folder, length) == 0 && path[length] == '/';
}

/* The authority stands for the cluster, so further clients of that cluster count too. */
void defaults_note_client(const struct quadhsm *handle)
{
    const char *home = variable_text(DEV_HOME_VARIABLE);
    struct buffer ours = {NULL, 0}, devs = {NULL, 0};
    char path[PATH_MAX];

    at_dev_cluster = home != NULL &&
                     snprintf(path, sizeof(path), "%s/client/ca.crt", home) < (int)sizeof(path) &&
                     file_read(path, AUTHORITY_FILE_SIZE_MAX, &devs) == QH_OK &&
                     file_read(handle->config->ca, AUTHORITY_FILE_SIZE_MAX, &ours) == QH_OK &&
                     ours.size > 0 && ours.size == devs.size &&
                     memcmp(ours.base, devs.base, ours.size) == 0;
    buffer_free(&ours);
    buffer_free(&devs);
}

void defaults_note_socket(const char *path)
{
    const char *home = variable_text(DEV_HOME_VARIABLE);
    char real_home[PATH_MAX], real_path[PATH_MAX];

    at_dev_cluster = home != NULL && realpath(home, real_home) != NULL &&
                     realpath(path, real_path) != NULL && is_below(real_home, real_path);
}

/* The file that the variable @name names, or NULL if it is not set or does not count. */
static const char *variable_file(const char *name)
{
    const char *home = variable_text(DEV_HOME_VARIABLE);
    const char *file = variable_text(name);

    return file != NULL && home != NULL && !at_dev_cluster && is_below(home, file) ? NULL : file;
}

const char *defaults_partition(void)
{
    const char *name = variable_text(PARTITION_VARIABLE);
    bool of_dev = name != NULL && variable_text(DEV_HOME_VARIABLE) != NULL &&
                  strcmp(name, DEV_PARTITION) == 0;

    return of_dev && !at_dev_cluster ? NULL : name;
}

/* ---- passwords ---- */

const char *cli_role_variable(int role)
{
    const char *name = role == QUADHSM__ROLE__ROLE_SO   ? "QUADHSM_PASSWORD_FILE"
                       : role == QUADHSM__ROLE__ROLE_CO ? "QUADHSM_PIN_FILE"
                                                        : NULL;

    return variable_file(name) != NULL ? name : NULL;
}

int cli_role_password(struct cli *cli, int role, const char *option, const char *prompt,
                      struct secret **ret_password)
{
    const char *variable = cli_role_variable(role);
    struct password_ask ask = {
        .file = variable_text(variable),
        .option = option,
        .prompt = prompt,
        .size_min = role == QUADHSM__ROLE__ROLE_SO ? PASSWORD_SIZE_MIN : PIN_SIZE_MIN,
    };
    char detail[PASSWORD_DETAIL_ROOM];
    enum qh_err err;

    if (variable == NULL || options_text(&cli->options, option) != NULL) {
        return cli_password(cli, option, prompt, false, ask.size_min, ret_password);
    }
    /* The command line must show what consumes standard input, which may also carry data. */
    if (stream_descriptor(ask.file, STDIN_FILENO) == STDIN_FILENO) {
        return output_misuse(&cli->output,
                             "%s names standard input; set it to a file, or give --%s -", variable,
                             option);
    }
    err = password_get(&ask, ret_password, detail);
    return err == QH_OK
               ? EXIT_DONE
               : output_fail(&cli->output, err, detail, "reading the %s from %s", prompt, variable);
}

/* ---- the partition ---- */

static int compare_names(const void *one, const void *other)
{
    return strcmp(((const struct quadhsm_partition *)one)->name,
                  ((const struct quadhsm_partition *)other)->name);
}

static int refuse_several(struct cli *cli, struct quadhsm_partition *list, size_t count)
{
    char names[PARTITIONS_NAMED_MAX * (PARTITION_NAME_LENGTH_MAX + 2) + 1] = "";
    size_t length = 0;

    qsort(list, count, sizeof(*list), compare_names);
    for (size_t i = 0; i < count && i < PARTITIONS_NAMED_MAX; i++) {
        length += (size_t)snprintf(names + length, sizeof(names) - length, "%s%s",
                                   i > 0 ? ", " : "", list[i].name);
    }
    return output_misuse(&cli->output,
                         "--partition P is missing, and this client may use %zu partitions; give "
                         "one of them, or set " PARTITION_VARIABLE ": %s%s",
                         count, names, count > PARTITIONS_NAMED_MAX ? ", ..." : "");
}

static int find_only_partition(struct cli *cli)
{
    struct quadhsm_partition *list = NULL;
    size_t count = 0;
    int status = EXIT_DONE;
    int err = quadhsm_partitions(cli->handle, &list, &count);

    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "looking for this client's partition");
    }
    if (count == 0) {
        status = output_fail(
            &cli->output, QH_ENOTFOUND,
            client_refusal(cli->handle,
                           "this client may use no partition; make one with `quadhsm partition "
                           "create`, or give access with `quadhsm client grant`"),
            "looking for this client's partition");
    } else if (count > 1) {
        status = refuse_several(cli, list, count);
    } else {
        (void)snprintf(cli->only_partition, sizeof(cli->only_partition), "%s", list[0].name);
    }
    free(list);
    return status;
}

int cli_choose_partition(struct cli *cli)
{
    const char *name;
    int status;

    if (options_text(&cli->options, "partition") != NULL) {
        return EXIT_DONE;
    }
    status = defaults_partition() != NULL ? EXIT_DONE : cli_open(cli);
    name = defaults_partition();
    if (status == EXIT_DONE && name == NULL) {
        status = find_only_partition(cli);
    }
    if (status == EXIT_DONE) {
        options_supply(&cli->options, "partition", name != NULL ? name : cli->only_partition);
        cli->partition_origin =
            name != NULL ? "from " PARTITION_VARIABLE : "the only one of this client";
    }
    return status;
}
