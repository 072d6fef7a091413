/* `quadhsm node check`: looks at data directories of stopped nodes. quadhsmd reads them. */
#include "cli/core/offline.h"

#include <string.h>

#include "cli/core/cli.h"

static long long number(const json_t *directory, const char *name)
{
    return (long long)json_integer_value(json_object_get(directory, name));
}

/* Without an argument the directory is that of the configuration. */
static const char *name_of(const struct cli *cli, size_t index)
{
    return cli->options.argument_count > 0 ? options_argument(&cli->options, (unsigned)index)
                                           : "the data directory";
}

static void say_found(const struct cli *cli, const json_t *found)
{
    const json_t *directories = json_object_get(found, "directories");
    size_t count = json_array_size(directories);

    for (size_t i = 0; i < count; i++) {
        const json_t *directory = json_array_get(directories, i);

        output_say(&cli->output,
                   "%s is whole: revision %lld, %lld records, its log ends with entry %lld of term "
                   "%lld",
                   name_of(cli, i), number(directory, "revision"), number(directory, "records"),
                   number(directory, "last_index"), number(directory, "last_term"));
    }
    if (count > 1) {
        output_say(&cli->output, "all %zu are equal up to entry %lld", count,
                   number(found, "equal_at"));
    }
}

static int run_check(struct cli *cli)
{
    const char *options[OPTIONS_ARGUMENTS_MAX + 2] = {"--check-data"};
    json_t *found;
    enum qh_err err;

    cli->output.local = true;
    for (unsigned i = 0; i < cli->options.argument_count; i++) {
        options[i + 1] = options_argument(&cli->options, i);
    }
    err = recover_ask_daemon(cli, options, (struct bytes){NULL, 0}, &found);
    if (err != QH_OK) {
        return recover_fail_daemon(cli, err, "checking the data directory");
    }
    if (cli->output.json) {
        output_json(&cli->output, found);
        return EXIT_DONE;
    }
    say_found(cli, found);
    json_decref(found);
    return EXIT_DONE;
}

const struct command node_check_commands[] = {
    {"node", "check", "DIR...", 0, OPTIONS_ARGUMENTS_MAX,
     "Check the data of stopped nodes, and compare it.",
     "Reads a data directory as a node does before it starts, and changes nothing. The node must "
     "be\n"
     "stopped. Several directories, for example copies from all nodes, are also compared with "
     "each\n"
     "other. Without DIR, checks the directory that the node's configuration names.",
     "sudo -u quadhsm quadhsm node check", recover_daemon_options, NULL, run_check},
    {.run = NULL},
};
