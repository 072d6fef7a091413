/* Checks a backup, and shows what is in it. */
#include "cli/backup/commands.h"

#include <inttypes.h>
#include <string.h>

#include "cli/shares/backup_input.h"

static json_t *partitions_json(const struct backup_input *input)
{
    const struct backup_file_partition *partitions;
    json_t *list = json_array();
    unsigned count = 0;

    partitions = backup_reader_partitions(input->reader, &count);
    for (unsigned i = 0; i < count; i++) {
        size_t place = 0; /* in the order of names */

        for (unsigned k = 0; k < i; k++) {
            place += strcmp(partitions[k].name, partitions[i].name) < 0;
        }
        (void)json_array_insert_new(list, place,
                                    json_pack("{s:o, s:I}", "partition",
                                              cli_json_text(partitions[i].name), "objects",
                                              (json_int_t)partitions[i].object_count));
    }
    return list;
}

/* The field "authentic" says only that the secret has opened the file. Released programs read it.
 */
static void print_json(struct cli *cli, const struct backup_input *input, const char *key_id,
                       bool opened)
{
    const struct backup_file_head *head = backup_reader_head(input->reader);
    json_t *json = json_pack(
        "{s:o, s:o, s:I, s:I, s:I, s:I, s:s, s:b, s:o, s:o, s:o}", "cluster",
        cli_json_text(head->cluster_name), "node", cli_json_text(head->node), "made_unix_s",
        (json_int_t)head->made_unix_s, "revision", (json_int_t)head->revision, "generation",
        (json_int_t)head->generation, "records", (json_int_t)head->record_count, "recovery_key",
        key_id, "authentic", opened, "partitions", opened ? partitions_json(input) : json_null(),
        "restorable", opened ? json_true() : json_null(), "left_out",
        opened ? backup_input_left_out(input) : json_null());

    backup_input_add_origin(json, input);
    output_json(&cli->output, json);
}

static void print_text(struct cli *cli, const struct backup_input *input, const char *key_id,
                       bool opened)
{
    static const struct column columns[] = {
        {"partition", "partition", STYLE_BOLD, NULL},
        {">objects", "objects", STYLE_PLAIN, NULL},
        {.head = NULL},
    };
    const struct backup_file_head *head = backup_reader_head(input->reader);
    const struct restored_left_out *lost = &input->restored.left_out;
    bool proved = backup_origin_is_proved(input->origin);
    char made[OUTPUT_TIME_ROOM];
    JSON_SCOPED json_t *left_out = NULL;

    output_say(&cli->output, "cluster %s, made %s by %s", head->cluster_name,
               output_time(head->made_unix_s, TIME_MINUTE, made), head->node);
    output_say(&cli->output,
               "revision %" PRIu64 ", generation %" PRIu64 ", %" PRIu64
               " records, for recovery secret %s",
               head->revision, head->generation, head->record_count, key_id);
    backup_input_say_origin(&cli->output, input);
    if (!opened) {
        output_say(&cli->output,
                   "the file is whole. Only the secret tells more: add --recovery FILE");
        output_say(&cli->output, "not checked: %swhat is in it, and whether it can be restored",
                   proved ? "" : "who made the file, ");
        return;
    }
    output_rows(&cli->output, columns, partitions_json(input));
    left_out = backup_input_left_out(input);
    backup_input_say(&cli->output, "a restore leaves out", left_out);
    output_say(&cli->output, "the file is whole%s. It can be restored%s",
               proved ? ", and the cluster made it" : "",
               lost->damaged_records + lost->damaged_objects == 0
                   ? ""
                   : " only without its damaged records");
}

int backup_verify_run(struct cli *cli)
{
    bool opened = cli_given(cli, "recovery");
    SCOPED(backup_input_close) struct backup_input input = {.fd = -1, .copy = -1};
    struct backup_source source = backup_input_source(cli);
    char key_id[RECOVERY_ID_ROOM];
    int status;

    cli->output.local = true;
    source.without_secret = !opened;
    status = backup_input_open_source(cli, &source, false, &input);
    if (status == EXIT_DONE) {
        status = opened ? backup_input_rehearse(cli, &input) : backup_input_skim(cli, &input);
    }
    if (status == EXIT_DONE) {
        recovery_id_text(backup_reader_head(input.reader)->key_id, key_id);
        (cli->output.json ? print_json : print_text)(cli, &input, key_id, opened);
    }
    return status;
}

const struct option_spec backup_verify_options[] = {
    OPT_MANY("recovery", "FILE",
             "the recovery secret, or each share of it (-: typed); without it the contents stay "
             "unchecked"),
    BACKUP_INPUT_PUBLIC_KEY,
    DESTINATION_OPTION,
    OPT_END,
};
