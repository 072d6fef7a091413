/* Restores a lost cluster from a backup. The daemon writes the node's directory. */
#include "cli/backup/commands.h"

#include <inttypes.h>

#include "base/os/arguments.h"
#include "cli/shares/backup_input.h"
#include "cli/local/offline.h"
#include "config/node_config.h"
#include "hsm/former.h"
#include "hsm/reseal/stolen.h"

static void say_what_follows(const struct cli *cli, const struct backup_input *input,
                             const json_t *done)
{
    output_say(&cli->output, "cluster %s is restored: generation %lld, revision %lld",
               backup_reader_head(input->reader)->cluster_name, cli_json_field(done, "generation"),
               cli_json_field(done, "revision"));
    backup_input_say(&cli->output, "left out", json_object_get(done, "left_out"));
    offline_say_skips(cli);
    output_say(&cli->output,
               "next: restart the node, unlock it if its method is not file, and join others with "
               "tokens of `quadhsm cluster token`. "
               "Clients, PINs and certificates are those of the backup. If no node has an old "
               "address, write a new one into `endpoints` of each client's configuration");
    if (json_is_true(json_object_get(done, "frozen"))) {
        output_say(&cli->output, "the cluster begins frozen, because the backup was resealed: when "
                                 "the other nodes have joined, run `quadhsm cluster freeze --off`");
    }
}

/* The grace of a resealed backup has run since the reseal, by the clock of another machine. */
static void say_grace(const struct output *output, const struct restored *backup)
{
    const struct former *former = backup->directory->former;
    char end[OUTPUT_TIME_ROOM];

    if (!backup->directory->frozen || former == NULL || former->grace_ends_unix_s == 0) {
        return;
    }
    (void)output_time(former->grace_ends_unix_s, TIME_MINUTE, end);
    if (former->grace_ends_unix_s > backup->now_unix_ms / 1000) {
        output_say(output, "the grace period of the reseal ends at %s", end);
    } else {
        output_say(output,
                   "WARNING: the grace period of the reseal ended at %s. If running "
                   "applications need one, reseal the old backup again",
                   end);
    }
}

static const struct stolen_host *find_stolen(const struct stolen_list *list,
                                             const struct node_config *config)
{
    const struct config_address *peer = &config->peer_advertise,
                                *client = &config->client_advertise;
    const struct stolen_host *found = stolen_find(list, config->node, peer->host, peer->port);

    return found != NULL ? found : stolen_find(list, "", client->host, client->port);
}

/* This is no refusal, because the machine may be the owner's last one, and without a cluster nobody
 * can forgive it. The daemon reports a wrong configuration. */
static void warn_of_theft(const struct cli *cli, const struct restored *backup)
{
    const char *path = options_text(&cli->options, "config");
    MEMORY_SCOPED struct stolen_list *list = NULL;
    MEMORY_SCOPED char *error = NULL;
    struct node_config *config = NULL;
    const struct stolen_host *stolen = NULL;

    if (stolen_load(backup->keyring, backup->store, &list) == QH_OK &&
        node_config_load(path != NULL ? path : OFFLINE_CONFIG, &config, &error) == QH_OK) {
        stolen = find_stolen(list, config);
    }
    if (stolen != NULL) {
        (void)fprintf(cli->output.err,
                      "quadhsm: warning: this node has the name or an address of the stolen host "
                      "%s: unless the machine is sound again, restore elsewhere and reseal\n",
                      stolen->name);
    }
    node_config_free(config);
}

static uint64_t clock_behind_s(const struct restored *backup)
{
    return generation_clock_behind_s(backup->head.generation, backup->head.made_unix_s,
                                     backup->now_unix_ms);
}

static int restore_cluster(struct cli *cli, struct backup_input *input)
{
    static const char doing[] = "restoring the cluster";
    JSON_SCOPED json_t *left_out = backup_input_left_out(input);
    bool frozen = input->restored.directory->frozen; /* The hand-over frees the records. */
    uint64_t behind_s = clock_behind_s(&input->restored);
    SECRET_SCOPED struct secret *text = NULL;
    char path[BACKUP_INPUT_PATH_ROOM];
    struct arguments options = {.list = {"--restore-cluster", path}};
    json_t *done = NULL;
    enum qh_err err = backup_input_hand_over(input, path);
    int status;

    arguments_add_option(&options, "--passphrase-file",
                         options_text(&cli->options, "passphrase-file"));
    arguments_add_option(&options, "--public-key", options_text(&cli->options, "public-key"));
    if (err == QH_OK) {
        err = recovery_write(input->secret, &text);
    }
    status = err == QH_OK ? offline_ask(cli, options.list, cli_span(text), doing, &done)
                          : output_fail(&cli->output, err, NULL, doing);
    if (status != EXIT_DONE) {
        return status;
    }
    (void)json_object_set(done, "left_out", left_out);
    (void)json_object_set_new(done, "frozen", json_boolean(frozen));
    (void)json_object_set_new(done, "clock_behind_s", json_integer((json_int_t)behind_s));
    backup_input_add_origin(done, input);
    say_what_follows(cli, input, done);
    (void)json_object_set_new(done, "cluster",
                              cli_json_text(backup_reader_head(input->reader)->cluster_name));
    output_json_only(&cli->output, done);
    return EXIT_DONE;
}

int backup_restore_cluster(struct cli *cli)
{
    SCOPED(backup_input_close) struct backup_input input = {.fd = -1, .copy = -1};
    unsigned count = 0;
    int status;

    cli->output.local = true;
    offline_share_memory_rule(cli);
    status = backup_input_open(cli, true, &input);
    if (status == EXIT_DONE) {
        status = backup_input_rehearse(cli, &input);
    }
    if (status == EXIT_DONE) {
        const struct backup_file_head *head = backup_reader_head(input.reader);

        backup_input_say_origin(&cli->output, &input);
        say_grace(&cli->output, &input.restored);
        warn_of_theft(cli, &input.restored);
        offline_warn_of_clock(cli, clock_behind_s(&input.restored));
        (void)backup_reader_partitions(input.reader, &count);
        output_say(&cli->output,
                   "this machine's node becomes cluster %s as of revision %" PRIu64
                   ", with %u partition%s. Do this only if the old cluster never comes back: its "
                   "nodes are refused from then on, and what was changed after the backup is lost.",
                   head->cluster_name, head->revision, count, count == 1 ? "" : "s");
        status = cli_confirm_word(cli, head->cluster_name, "restore the cluster here");
    }
    return status == EXIT_DONE ? restore_cluster(cli, &input) : status;
}

const struct option_spec backup_restore_cluster_options[] = {
    BACKUP_INPUT_RECOVERY,
    BACKUP_INPUT_PUBLIC_KEY,
    DESTINATION_OPTION,
    OPT_TEXT("passphrase-file", "FILE",
             "the new node's passphrase, if its unlock.method is passphrase"),
    OPT_TEXT("config", "FILE", "the new node's configuration (/etc/quadhsm/node.yaml)"),
    OFFLINE_DAEMON_OPTION,
    OPT_YES,
    OPT_END,
};
