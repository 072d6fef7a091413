/* `quadhsm node check`: looks at data directories of stopped nodes. quadhsmd reads them. */
#include "cli/cluster/commands.h"
#include "cli/local/offline.h"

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
                   name_of(cli, i), cli_json_field(directory, "revision"),
                   cli_json_field(directory, "records"), cli_json_field(directory, "last_index"),
                   cli_json_field(directory, "last_term"));
    }
    if (count > 1) {
        output_say(&cli->output, "all %zu are equal up to entry %lld", count,
                   cli_json_field(found, "equal_at"));
    }
}

int node_run_check(struct cli *cli)
{
    const char *options[OPTIONS_ARGUMENTS_MAX + 2] = {"--check-data"};
    json_t *found = NULL;
    int status;

    cli->output.local = true;
    for (unsigned i = 0; i < cli->options.argument_count; i++) {
        options[i + 1] = options_argument(&cli->options, i);
    }
    status = offline_ask(cli, options, (struct bytes){0}, "checking the data directory", &found);
    if (status == EXIT_DONE) {
        say_found(cli, found);
        output_json_only(&cli->output, found);
    }
    return status;
}
