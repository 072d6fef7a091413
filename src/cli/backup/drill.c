/* Restores a backup into a throw-away node (node/recovery/drill.h), and prints a report. */
#include "cli/backup/commands.h"

#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/arguments.h"
#include "base/os/staged.h"
#include "cli/backup/record.h"
#include "cli/local/offline.h"
#include "cli/local/scratch.h"
#include "cli/shares/backup_input.h"

static const char doing[] = "the drill";

/* ---- the facts ---- */

static QH_RESULT add_sha256(json_t *report, int fd)
{
    uint8_t block[16384], hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_state state;
    ssize_t size;

    (void)crypto_hash_sha256_init(&state);
    for (off_t offset = 0; (size = pread(fd, block, sizeof block, offset)) > 0; offset += size) {
        (void)crypto_hash_sha256_update(&state, block, (size_t)size);
    }
    (void)crypto_hash_sha256_final(&state, hash);
    (void)json_object_set_new(report, "sha256", cli_json_hex(hash, sizeof hash));
    return size == 0 ? QH_OK : QH_EIO;
}

static json_t *list_incomplete(const struct directory *directory)
{
    json_t *names = json_array();

    for (unsigned i = 0; i < directory->partition_count; i++) {
        if (directory->partitions[i].incomplete) {
            (void)json_array_append_new(names, cli_json_text(directory->partitions[i].name));
        }
    }
    return names;
}

static void add_backup(json_t *report, const struct backup_input *input)
{
    const struct backup_file_head *head = backup_reader_head(input->reader);
    char key_id[RECOVERY_ID_ROOM];

    recovery_id_text(head->key_id, key_id);
    backup_input_add_origin(report, input);
    (void)json_object_update_new(
        report, json_pack("{s:o, s:o, s:o, s:I, s:I, s:I, s:s, s:o, s:o}", "cluster",
                          cli_json_text(head->cluster_name), "audit_key",
                          cli_json_hex(input->restored.audit_key, AUDIT_PUBLIC_SIZE), "node",
                          cli_json_text(head->node), "made_unix_s", (json_int_t)head->made_unix_s,
                          "generation", (json_int_t)head->generation, "revision",
                          (json_int_t)head->revision, "recovery_key", key_id, "left_out",
                          backup_input_left_out(input), "incomplete_partitions",
                          list_incomplete(input->restored.directory)));
}

static void add_now(json_t *report, const char *name)
{
    (void)json_object_set_new(report, name, json_integer((json_int_t)(clock_unix_ms() / 1000)));
}

static int run_node(struct cli *cli, struct backup_input *input, const char *folder, json_t *report)
{
    SECRET_SCOPED struct secret *text = NULL;
    JSON_SCOPED json_t *answer = NULL;
    char path[BACKUP_INPUT_PATH_ROOM];
    struct arguments options = {.list = {"--drill", folder, "--restore-cluster", path}};
    enum qh_err err = backup_input_hand_over(input, path);
    int status;

    if (err == QH_OK) {
        err = add_sha256(report, input->copy >= 0 ? input->copy : input->fd);
    }
    if (err == QH_OK) {
        err = recovery_write(input->secret, &text);
    }
    if (err != QH_OK) {
        return output_fail(&cli->output, err, NULL, doing);
    }
    arguments_add_option(&options, "--public-key", options_text(&cli->options, "public-key"));
    status = offline_run(cli, options.list, cli_span(text), doing, &answer);
    if (status == EXIT_DONE && json_object_update(report, answer) != 0) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, doing);
    }
    return status;
}

static int drill(struct cli *cli, struct backup_input *input, const char *folder, json_t *report)
{
    struct utsname machine = {.nodename = ""};
    int status = backup_input_open(cli, true, input);

    if (status == EXIT_DONE) {
        status = backup_input_rehearse(cli, input);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    add_backup(report, input);
    (void)uname(&machine);
    (void)json_object_set_new(report, "host", cli_json_text(machine.nodename));
    return run_node(cli, input, folder, report);
}

static size_t count_failures(const json_t *report)
{
    return json_array_size(json_object_get(report, "failures")) +
           json_array_size(json_object_get(report, "incomplete_partitions")) +
           (size_t)cli_json_field(report, "damaged_records");
}

/* ---- the report for people ---- */

static const char *time_of(const json_t *report, const char *name, char ret_text[OUTPUT_TIME_ROOM])
{
    return output_time((uint64_t)cli_json_field(report, name), TIME_SECOND, ret_text);
}

/* A table would cut a long path. */
static void say_facts(const struct output *output, const json_t *report)
{
    const json_t *passed = json_object_get(json_object_get(report, "choice"), "passed_over");
    char time[OUTPUT_TIME_ROOM];

    output_say(output, "file             %s", cli_json_field_text(report, "file"));
    output_say(output, "SHA-256          %s", cli_json_field_text(report, "sha256"));
    for (size_t i = 0; i < json_array_size(passed); i++) {
        output_say(output, "passed over      %s: %s",
                   cli_json_field_text(json_array_get(passed, i), "file"),
                   cli_json_field_text(json_array_get(passed, i), "problem"));
    }
    output_say(output, "cluster          %s, generation %lld, revision %lld",
               cli_json_field_text(report, "cluster"), cli_json_field(report, "generation"),
               cli_json_field(report, "revision"));
    output_say(output, "audit key        %s", cli_json_field_text(report, "audit_key"));
    output_say(output, "recovery secret  %s", cli_json_field_text(report, "recovery_key"));
    output_say(output, "backup made      %s UTC by %s", time_of(report, "made_unix_s", time),
               cli_json_field_text(report, "node"));
    output_say(output, "drill began      %s UTC on %s, with quadhsmd %s",
               time_of(report, "began_unix_s", time), cli_json_field_text(report, "host"),
               cli_json_field_text(report, "version"));
    output_say(output, "drill ended      %s UTC", time_of(report, "ended_unix_s", time));
}

static void partition_cell(struct table *table, const json_t *row)
{
    table_cell(table, STYLE_BOLD, "%s%s", cli_json_field_text(row, "partition"),
               json_is_true(json_object_get(row, "deleted")) ? " (deleted)" : "");
}

static void say_failures(const struct output *output, const json_t *report)
{
    const json_t *failures = json_object_get(report, "failures");

    for (size_t i = 0; i < json_array_size(failures); i++) {
        const json_t *failure = json_array_get(failures, i);

        output_say(output, "FAILED: partition %s, object %s \"%s\"%s: %s",
                   cli_json_field_text(failure, "partition"),
                   cli_json_field_text(failure, "object"), cli_json_field_text(failure, "label"),
                   json_is_true(json_object_get(failure, "in_trash")) ? " in the trash" : "",
                   cli_json_field_text(failure, "problem"));
    }
    backup_input_say(output, "FAILED: a partition was still being restored, and may lack keys",
                     json_object_get(report, "incomplete_partitions"));
    if (cli_json_field(report, "damaged_records") > 0) {
        output_say(output, "FAILED: records of partitions, users or clients do not open: %lld",
                   cli_json_field(report, "damaged_records"));
    }
}

static void say_report(const struct output *output, const struct backup_input *input,
                       const json_t *report)
{
    static const struct column columns[] = {
        {"partition", NULL, STYLE_BOLD, partition_cell},
        {">objects", "objects", STYLE_PLAIN, NULL},
        {">keys", "keys", STYLE_PLAIN, NULL},
        {">pairs", "pairs", STYLE_PLAIN, NULL},
        {">destroyed", "destroyed", STYLE_PLAIN, NULL},
        {">failed", "failed", STYLE_PLAIN, NULL},
        {.head = NULL},
    };
    size_t failures = count_failures(report);

    say_facts(output, report);
    backup_input_say_origin(output, input);
    output_rows(output, columns, json_incref(json_object_get(report, "partitions")));
    backup_input_say(output, "a restore leaves out", json_object_get(report, "left_out"));
    say_failures(output, report);
    output_say(output, "an isolated node has started from the backup, and is removed");
    if (failures == 0) {
        output_say(output, "the drill has passed: each key opens, and each pair matches");
    } else {
        output_say(output, "the drill has FAILED with %zu fault%s: keep the older backups",
                   failures, failures == 1 ? "" : "s");
    }
}

int backup_drill_run(struct cli *cli)
{
    SCOPED(backup_input_close) struct backup_input input = {.fd = -1, .copy = -1};
    JSON_SCOPED json_t *report = json_object();
    struct scratch scratch = {.pipe = -1};
    bool passed;
    int status = backup_record_check_place(cli, options_argument(&cli->options, 0));

    if (status != EXIT_DONE) {
        return status;
    }
    cli->output.local = true;
    add_now(report, "began_unix_s");
    if (!scratch_begin(&scratch, "quadhsm-drill")) {
        return output_fail(&cli->output, QH_EIO, strerror(errno), "making a folder in %s (TMPDIR)",
                           staged_scratch_folder());
    }
    status = drill(cli, &input, scratch.path, report);
    if (!scratch_end(&scratch) && status == EXIT_DONE) {
        status = output_fail(&cli->output, QH_EIO, strerror(errno), "removing %s", scratch.path);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    add_now(report, "ended_unix_s");
    passed = count_failures(report) == 0;
    (void)json_object_set_new(report, "passed", json_boolean(passed));
    if (cli->output.json) {
        output_json(&cli->output, json_incref(report));
    } else {
        say_report(&cli->output, &input, report);
    }
    return passed ? EXIT_DONE : EXIT_FAILED;
}

const struct option_spec backup_drill_options[] = {
    BACKUP_INPUT_RECOVERY,
    BACKUP_INPUT_PUBLIC_KEY,
    DESTINATION_OPTION,
    OFFLINE_DAEMON_OPTION,
    OPT_END,
};
