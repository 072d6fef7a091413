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
    const char *name = role == QUADHSM__ROLE__ROLE_SO   ? "QUADHSM_PASSWORD_FILE"
                       : role == QUADHSM__ROLE__ROLE_CO ? "QUADHSM_PIN_FILE"
                                                        : NULL;

    return variables_file(name) != NULL ? name : NULL;
}

int cli_role_password(struct cli *cli, int role, const char *option, const char *prompt,
                      struct secret **ret_password)
{
    const char *variable = cli_role_variable(role);
    struct password_ask ask = {
        .file = variables_file(variable),
        .option = option,
        .prompt = prompt,
        .size_min = role == QUADHSM__ROLE__ROLE_SO ? PASSWORD_SIZE_MIN : PIN_SIZE_MIN,
    };
    char detail[PASSWORD_DETAIL_ROOM];
    enum qh_err err;

    if (variable == NULL || cli_given(cli, option)) {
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
               ? cli_warn_of_utf16(cli, prompt, *ret_password)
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
