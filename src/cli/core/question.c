/* Asks a person to confirm a command. cli.h declares the functions. */
#include <stdio.h>
#include <string.h>

#include "base/os/terminal.h"
#include "base/text.h"
#include "cli/core/cli.h"
#include "cli/core/target.h"

/* @accepted ends with NULL. */
static int ask_confirmation(struct cli *cli, const char *question, const char *choices,
                            const char *const *accepted)
{
    char answer[OPTIONS_ERROR_ROOM];
    char safe[OPTIONS_ERROR_ROOM];
    int status = target_learn(cli);

    if (status != EXIT_DONE) {
        return status;
    }
    /* Nobody should destroy something in a partition that neither they nor the command named. */
    if (cli->partition_origin != NULL) {
        cli_notice(cli, "the partition is %s (%s)", options_text(&cli->options, "partition"),
                   cli->partition_origin);
    }
    if (options_flag(&cli->options, "yes")) {
        return EXIT_DONE;
    }
    output_safe(question, strlen(question), safe, sizeof(safe));
    (void)fflush(cli->output.out); /* the question is about what was printed, also into a pipe */
    target_print(cli);
    (void)fprintf(cli->output.err, "%s? [%s] ", safe, choices);
    (void)fflush(cli->output.err);
    if (!terminal_ask(answer, sizeof(answer))) {
        (void)fputc('\n', cli->output.err);
        return output_misuse(&cli->output, "there is no terminal to ask on; give --yes");
    }
    for (; *accepted != NULL; accepted++) {
        if (strcmp(answer, *accepted) == 0) {
            return EXIT_DONE;
        }
    }
    (void)fprintf(cli->output.err, "quadhsm: nothing was done\n");
    return EXIT_FAILED;
}

int cli_confirm(struct cli *cli, const char *format, ...)
{
    static const char *const accepted[] = {"yes", "y", NULL};
    char question[OPTIONS_ERROR_ROOM];

    TEXT_FORMAT(question, sizeof(question), format);
    return ask_confirmation(cli, question, "yes/no", accepted);
}

int cli_confirm_word(struct cli *cli, const char *word, const char *format, ...)
{
    const char *const accepted[] = {word, NULL};
    char question[OPTIONS_ERROR_ROOM];

    TEXT_FORMAT(question, sizeof(question), format);
    return ask_confirmation(cli, question, "its name, if so", accepted);
}
