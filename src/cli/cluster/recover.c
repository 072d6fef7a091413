/* `quadhsm cluster recover` forces a new cluster from one stopped node. The daemon does the work,
 * because this command has no libraft. */
#include "base/os/arguments.h"
#include "cli/cluster/commands.h"
#include "cli/local/offline.h"

static int ask_daemon(const struct cli *cli, const char *mode, const char *doing,
                      json_t **ret_answer)
{
    struct arguments options = {.list = {mode}};

    arguments_add_option(&options, "--above", options_text(&cli->options, "above"));
    return offline_ask(cli, options.list, (struct bytes){0}, doing, ret_answer);
}

static void say_found(const struct cli *cli, const json_t *found)
{
    const json_t *others = json_object_get(found, "others");
    size_t count = json_array_size(others);

    output_say(&cli->output, "%s: generation %lld, its log ends with entry %lld of term %lld",
               json_string_value(json_object_get(found, "node")),
               cli_json_field(found, "generation"), cli_json_field(found, "last_index"),
               cli_json_field(found, "last_term"));
    for (size_t i = 0; i < count; i++) {
        output_say(&cli->output, "  leaves out %s", json_string_value(json_array_get(others, i)));
    }
    if (json_is_true(json_object_get(found, "replica"))) {
        output_say(&cli->output,
                   "It is a replica. No change waits for a replica, so it may lack acknowledged "
                   "changes, such as new keys and revocations. A recovery makes it an hsm node.");
    }
    if (json_is_true(json_object_get(found, "doubtful"))) {
        output_say(&cli->output,
                   "It is doubtful: it has returned from a copy of its machine, so it may lack "
                   "acknowledged changes, such as new keys and revocations. If another node has a "
                   "newer log, recover that one.");
    }
    if (json_is_true(json_object_get(found, "needs_shares"))) {
        output_say(
            &cli->output,
            "Its unlock.method is member, so have the shares ready for `quadhsm node unlock`. "
            "Without them, keep the other nodes running and start this one again. It stays locked "
            "if they are past a partition's max-staleness, so stop no other node: see \"Lost: the "
            "majority, and the shares\" in doc/guides/disasters.md.");
    }
}

static int confirm(struct cli *cli, const json_t *found)
{
    output_say(&cli->output,
               "Recover only if the other nodes never come back. If several are left, run this "
               "with --show on each, and recover the one with the highest term or, if terms are "
               "equal, the highest entry. Changes that only other nodes have are lost.");
    return cli_confirm_word(cli, cli_json_field_text(found, "node"),
                            "make this node the only one of the cluster");
}

static int recover(struct cli *cli, json_t *found)
{
    JSON_SCOPED json_t *done = NULL;
    int status = ask_daemon(cli, "--recover", "recovering the node", &done);

    if (status != EXIT_DONE) {
        return status;
    }
    (void)json_object_update(found, done);
    output_say(&cli->output, "recovered: generation %lld", cli_json_field(found, "generation"));
    offline_say_skips(cli);
    output_say(
        &cli->output,
        "next: start the node, then `quadhsm node replace NAME` or `quadhsm node remove NAME` "
        "for each of the others. Their old directories never work again");
    return EXIT_DONE;
}

int cluster_run_recover(struct cli *cli)
{
    JSON_SCOPED json_t *found = NULL;
    int status;

    cli->output.local = true;
    status = ask_daemon(cli, "--show-survivor", "looking at the node", &found);
    if (status != EXIT_DONE) {
        return status;
    }
    say_found(cli, found);
    offline_warn_of_clock(cli, (uint64_t)cli_json_field(found, "clock_behind_s"));
    if (!options_flag(&cli->options, "show")) {
        status = confirm(cli, found);
        status = status == EXIT_DONE ? recover(cli, found) : status;
    }
    if (status == EXIT_DONE) {
        output_json_only(&cli->output, json_incref(found));
    }
    return status;
}
