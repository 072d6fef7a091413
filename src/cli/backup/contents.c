/* Lists the keys and versions in a backup, without a cluster. */
#include "cli/backup/commands.h"

#include <inttypes.h>
#include <string.h>

#include "cli/backup/plan.h"
#include "cli/shares/backup_input.h"
#include "cli/object/describe.h"
#include "cli/object/listing.h"

struct contents {
    struct cli *cli;
    const char *chosen; /* the file, if the user has named a folder */
    const struct directory_partition *partition;
    struct listing listing;
    uint64_t printed; /* elements of the JSON array */
};

/* JSON is printed at once, because a partition can have a million objects. */
static QH_RESULT visit(void *data, const struct store_record *record, struct quadhsm_object *object)
{
    struct contents *contents = data;
    const struct output *output = &contents->cli->output;
    json_t *json;

    (void)record;
    if (!output->json) {
        return listing_add(&contents->listing, &object, 1);
    }
    json = keyinfo_object_json(object);
    if (json_object_set_new(json, "partition", cli_json_text(contents->partition->name)) != 0) {
        json_decref(json);
        return QH_ENOMEM;
    }
    if (contents->chosen != NULL) {
        (void)json_object_set_new(json, "file", cli_json_text(contents->chosen));
    }
    (void)fputs(contents->printed++ == 0 ? "[\n" : ",\n", output->out);
    output_json_part(output, json);
    return QH_OK;
}

static int show_partition(struct contents *contents, const struct restored *backup)
{
    const struct output *output = &contents->cli->output;
    const char *name = contents->partition->name;
    uint64_t damaged = 0;
    enum qh_err err;

    contents->listing.unfolded = true;
    err = backup_plan_walk(backup, contents->partition, visit, contents, &damaged);
    if (err == QH_OK && !output->json) {
        output_say(output, "partition %s%s", name,
                   contents->listing.count == 0 ? " has no keys" : ":");
    }
    if (err == QH_OK && contents->listing.count > 0) {
        listing_print(&contents->listing, output);
    }
    listing_close(&contents->listing);
    if (damaged > 0) {
        (void)fprintf(output->err, "quadhsm: %" PRIu64 " %s damaged, and not listed\n", damaged,
                      damaged == 1 ? "object is" : "objects are");
    }
    return err == QH_OK ? EXIT_DONE : output_fail(output, err, NULL, "reading partition %s", name);
}

/* Return the partition whose name follows that of @last, which may be NULL. */
static const struct directory_partition *next_partition(const struct directory *directory,
                                                        const struct directory_partition *last)
{
    const struct directory_partition *next = NULL;

    for (unsigned i = 0; i < directory->partition_count; i++) {
        const struct directory_partition *one = &directory->partitions[i];

        if ((last == NULL || strcmp(one->name, last->name) > 0) &&
            (next == NULL || strcmp(one->name, next->name) < 0)) {
            next = one;
        }
    }
    return next;
}

static int show(struct cli *cli, const struct backup_input *input)
{
    const struct restored *backup = &input->restored;
    const char *name = options_text(&cli->options, "partition");
    struct contents contents = {.cli = cli, .chosen = input->choice != NULL ? input->path : NULL};
    int status = EXIT_DONE;

    contents.partition = name != NULL ? directory_partition_by_name(backup->directory, name)
                                      : next_partition(backup->directory, NULL);
    if (contents.partition == NULL && name != NULL) {
        return output_fail(&cli->output, QH_ENOTFOUND, "\nleave out --partition to see them all",
                           "partition %s in the backup", name);
    }
    if (contents.partition == NULL) {
        output_say(&cli->output, "the backup has no partitions");
    }
    while (status == EXIT_DONE && contents.partition != NULL) {
        status = show_partition(&contents, backup);
        contents.partition =
            name == NULL ? next_partition(backup->directory, contents.partition) : NULL;
    }
    if (status == EXIT_DONE && cli->output.json) {
        (void)fputs(contents.printed == 0 ? "[]\n" : "\n]\n", cli->output.out);
    }
    return status;
}

static bool has_partition(const void *name, const struct restored *backup)
{
    return directory_partition_by_name(backup->directory, name) != NULL;
}

int backup_contents_run(struct cli *cli)
{
    const char *name = options_text(&cli->options, "partition");
    struct backup_source source = backup_input_source(cli);
    char content[BACKUP_INPUT_CONTENT_ROOM];
    SCOPED(backup_input_close) struct backup_input input = {.fd = -1, .copy = -1};
    int status;

    cli->output.local = true;
    if (name != NULL) {
        (void)snprintf(content, sizeof content, "partition %s", name);
        source.content = content;
    }
    status = backup_input_open_source(cli, &source, false, &input);
    if (status == EXIT_DONE) {
        status = name != NULL ? backup_input_search(cli, &input, has_partition, name)
                              : backup_input_load(cli, &input);
    }
    return status == EXIT_DONE ? show(cli, &input) : status;
}

const struct option_spec backup_contents_options[] = {
    BACKUP_INPUT_RECOVERY,
    DESTINATION_OPTION,
    OPT_TEXT("partition", "P", "only this partition"),
    OPT_END,
};
