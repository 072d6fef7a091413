/* Finds values for the options that a command line leaves out: in the environment, and in the
 * client's list of partitions. Declared in cli.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/os/stream.h"
#include "base/text.h"
#include "cli/core/cli.h"
#include "cli/core/variables.h"
#include "cli/term/password.h"
#include "client/api/client.h"

#define PARTITIONS_NAMED_MAX 24u /* so many names of any length fit into one message */

/* ---- passwords ---- */

const char *cli_role_variable(int role)
{
    const char *name = role == QUADHSM__ROLE__ROLE_SO   ? PASSWORD_VARIABLE
                       : role == QUADHSM__ROLE__ROLE_CO ? PIN_VARIABLE
                                                        : NULL;

    return variables_file(name) != NULL ? name : NULL;
}

/* po and cu have no variable. Their files only take the place of the terminal, so a kept login
 * comes first. A command may ask for a PIN before it opens its partition. */
static const char *dev_pin_file(const struct cli *cli, int role)
{
    const char *partition = cli->freshness.partition_name;

    if (role != QUADHSM__ROLE__ROLE_PO && role != QUADHSM__ROLE__ROLE_CU) {
        return NULL;
    }
    partition = partition != NULL ? partition : options_maybe_text(&cli->options, "partition");
    return variables_dev_pin(partition != NULL ? partition : variables_partition(),
                             cli_role_word(role));
}

const char *cli_role_origin(const struct cli *cli, int role)
{
    return cli_role_variable(role) != NULL ? cli_role_variable(role) : dev_pin_file(cli, role);
}

/* Another partition may have the PIN of `quadhsm dev` too, so that is tried. It must not lock one
 * that has another PIN. */
static bool endangers_co(struct cli *cli, const char *file)
{
    const char *name = cli->freshness.partition_name;
    MEMORY_SCOPED struct quadhsm_partition *list = NULL;
    size_t count = 0;

    if (!variables_is_devs(file) || name == NULL || strcmp(name, DEV_PARTITION) == 0 ||
        freshness_partitions(&cli->freshness, &list, &count) != QUADHSM_OK) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(list[i].name, name) == 0) {
            return list[i].co_tries > 0 && list[i].co_tries_left <= list[i].co_tries / 2;
        }
    }
    return false;
}

/* @origin says where the file of @ask comes from, and is NULL for an option or the terminal. */
static int read_password(struct cli *cli, const struct password_ask *ask, const char *origin,
                         struct secret **ret_password)
{
    char detail[PASSWORD_DETAIL_ROOM];
    int status = ask->file == NULL ? cli_reach(cli) : EXIT_DONE;
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = password_get(ask, ret_password, detail);
    return err == QH_OK ? cli_warn_of_utf16(cli, ask->prompt, *ret_password)
                        : output_fail(&cli->output, err, detail, "reading the %s%s%s", ask->prompt,
                                      origin != NULL ? " from " : "", origin != NULL ? origin : "");
}

int cli_role_password(struct cli *cli, int role, const char *option, const char *prompt,
                      struct secret **ret_password)
{
    const char *variable = cli_role_variable(role);
    struct password_ask ask = {
        .file = options_text(&cli->options, option),
        .option = option,
        .prompt = prompt,
        .size_min = role == QUADHSM__ROLE__ROLE_SO ? PASSWORD_SIZE_MIN : PIN_SIZE_MIN,
    };

    if (ask.file != NULL) {
        return read_password(cli, &ask, NULL, ret_password);
    }
    ask.file = variable != NULL ? variables_file(variable) : dev_pin_file(cli, role);
    if (role == QUADHSM__ROLE__ROLE_CO && endangers_co(cli, ask.file)) {
        return output_misuse(&cli->output,
                             PIN_VARIABLE
                             " has the PIN of the partition " DEV_PARTITION
                             ", which could lock co here; give this partition's PIN with --%s",
                             option);
    }
    /* The command line must show what consumes standard input, which may also carry data. */
    if (variable != NULL && stream_descriptor(ask.file, STDIN_FILENO) == STDIN_FILENO) {
        return output_misuse(&cli->output,
                             "%s names standard input; set it to a file, or give --%s -", variable,
                             option);
    }
    return read_password(cli, &ask, cli_role_origin(cli, role), ret_password);
}

int cli_password(struct cli *cli, const char *option, const char *prompt, bool fresh,
                 size_t size_min, struct secret **ret_password)
{
    struct password_ask ask = {
        .file = options_text(&cli->options, option),
        .option = option,
        .prompt = prompt,
        .fresh = fresh,
        .size_min = size_min,
    };

    return read_password(cli, &ask, NULL, ret_password);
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

    qsort(list, count, sizeof(*list), compare_names);
    for (size_t i = 0; i < count && i < PARTITIONS_NAMED_MAX; i++) {
        (void)text_join(names, sizeof(names), ", ", "%s", list[i].name);
    }
    return output_misuse(&cli->output,
                         "--partition P is missing, and this client may use %zu partitions; give "
                         "one of them, or set " PARTITION_VARIABLE ": %s%s",
                         count, names, count > PARTITIONS_NAMED_MAX ? ", ..." : "");
}

static int find_only_partition(struct cli *cli)
{
    MEMORY_SCOPED struct quadhsm_partition *list = NULL;
    size_t count = 0;
    int err = freshness_partitions(&cli->freshness, &list, &count);

    if (err == QUADHSM_OK && count == 0 && freshness_catch_up(&cli->freshness)) {
        free(list);
        list = NULL;
        err = freshness_partitions(&cli->freshness, &list, &count);
    }
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "looking for this client's partition");
    }
    if (count == 0) {
        return cli_refuse(
            cli, QH_ENOTFOUND,
            client_refusal(
                cli->handle,
                "this client may use no partition; make one with `quadhsm partition create NAME`, "
                "or give access with `quadhsm client grant NAME --partition P`"),
            "looking for this client's partition");
    }
    if (count > 1) {
        return refuse_several(cli, list, count);
    }
    (void)snprintf(cli->only_partition, sizeof(cli->only_partition), "%s", list[0].name);
    return EXIT_DONE;
}

int cli_choose_partition(struct cli *cli)
{
    const char *name;
    int status;

    if (cli_given(cli, "partition")) {
        return EXIT_DONE;
    }
    status = variables_partition() != NULL ? EXIT_DONE : cli_open(cli);
    name = variables_partition();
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

int cli_choose_partition_argument(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);

    if (name == NULL) {
        return cli_choose_partition(cli);
    }
    if (cli_given(cli, "partition")) {
        return output_misuse(&cli->output, "give NAME or --partition, not both");
    }
    options_supply(&cli->options, "partition", name);
    return EXIT_DONE;
}
