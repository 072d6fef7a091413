/* Prints a join token or writes it to a file. */
#include "cli/cluster/join_token.h"

#include <stdlib.h>
#include <string.h>

#include "cli/core/outfile.h"

/* Returns NULL for standard output. */
static const char *file_of(const struct cli *cli)
{
    const char *path = options_text(&cli->options, "out");

    return path != NULL && strcmp(path, "-") != 0 ? path : NULL;
}

int join_token_check(const struct cli *cli)
{
    return file_of(cli) != NULL ? outfile_check(cli) : EXIT_DONE;
}

/* Print the token or, with --out, the name of its file. */
static void show_token(const struct cli *cli, const char *text, enum node_kind kind,
                       unsigned lifetime_s)
{
    const char *path = file_of(cli);
    json_t *result = json_pack("{s:o, s:b, s:i}", path != NULL ? "file" : "token",
                               cli_json_text(path != NULL ? path : text), "witness",
                               kind == NODE_KIND_WITNESS, "lifetime_s", (int)lifetime_s);

    if (path != NULL) {
        (void)output_result(&cli->output, result,
                            "%s has the token, for one new node within %u seconds", path,
                            lifetime_s);
    } else {
        (void)output_result(&cli->output, result, "%s", text);
    }
}

int join_token_hand_out(const struct cli *cli, const char *text, enum node_kind kind,
                        unsigned lifetime_s)
{
    int status = EXIT_DONE;

    if (file_of(cli) == NULL) {
        outfile_warn_open(cli, "the token");
    } else {
        char *line;
        int length = asprintf(&line, "%s\n", text);

        if (length < 0) {
            return output_fail(&cli->output, QH_ENOMEM, NULL, "writing the token");
        }
        status = outfile_write(cli, (struct bytes){(const uint8_t *)line, (size_t)length}, 0600);
        free(line);
    }
    if (status == EXIT_DONE) {
        show_token(cli, text, kind, lifetime_s);
    }
    if (file_of(cli) == NULL && (fflush(cli->output.out) != 0 || ferror(cli->output.out) != 0)) {
        status = output_fail(&cli->output, QH_EIO, "standard output cannot be written",
                             "printing the token");
    }
    if (status != EXIT_DONE) {
        cli_notice(cli, "the token is lost; `quadhsm cluster token%s` makes another one",
                   kind == NODE_KIND_WITNESS ? " --witness" : "");
    }
    return status;
}
