/* `quadhsm audit`: who changed what in the cluster, and who used which key, in an order that nobody
 * can change. */
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/paste.h"
#include "cli/audit/filter.h"
#include "cli/audit/receipt.h"
#include "cli/audit/rows.h"
#include "cli/audit/source.h"
#include "cli/audit/verify_file.h"
#include "cli/core/ask.h"
#include "cli/term/newfile.h"
#include "hsm/audit_jump.h"

/* ---- one way for all commands ---- */

struct audit {
    struct cli *cli;
    struct audit_chains chains;
    struct audit_filter filter;
    bool lists; /* chosen events are kept in rows */
    struct audit_rows rows;
    struct outfile_new *file; /* NULL: no blocks are written */
    uint8_t public[AUDIT_PUBLIC_SIZE];
    json_t *restores; /* the events that explain jumps of the numbers; NULL: none */
    enum qh_err err;
};

static void audit_init(struct audit *audit, struct cli *cli)
{
    memset(audit, 0, sizeof *audit);
    audit->cli = cli;
    audit->chains.public = audit->public;
}

static void audit_close(struct audit *audit)
{
    json_decref(audit->restores);
    audit_rows_close(&audit->rows);
    audit_chains_close(&audit->chains);
}

static void note_restore(struct audit *audit, const Quadhsm__AuditEvent *event)
{
    if (strcmp(event->operation, AUDIT_JUMP_RESTORE) != 0 &&
        strcmp(event->operation, AUDIT_JUMP_RECOVER) != 0) {
        return;
    }
    if (audit->restores == NULL) {
        audit->restores = json_array();
    }
    (void)json_array_append_new(
        audit->restores, json_pack("{s:I, s:I, s:s, s:o}", "event", (json_int_t)event->number,
                                   "unix_ms", (json_int_t)event->unix_ms, "operation",
                                   event->operation, "details", cli_json_text(event->details)));
}

static void tell_restores(const struct audit *audit)
{
    for (size_t i = 0; i < json_array_size(audit->restores); i++) {
        const json_t *one = json_array_get(audit->restores, i);
        const char *operation = json_string_value(json_object_get(one, "operation"));
        char time[OUTPUT_TIME_ROOM];

        output_say(&audit->cli->output,
                   "  event %lld: the cluster was %s at %s UTC, and its numbers jump: %s",
                   cli_json_field(one, "event"),
                   strcmp(operation, AUDIT_JUMP_RESTORE) == 0 ? "restored" : "recovered",
                   output_time((uint64_t)cli_json_field(one, "unix_ms") / 1000, TIME_SECOND, time),
                   json_string_value(json_object_get(one, "details")));
    }
}

static void list_event(void *data, const Quadhsm__AuditEvent *event)
{
    struct audit *audit = data;

    note_restore(audit, event);
    if (audit->lists && audit->err == QH_OK && audit_filter_has(&audit->filter, event)) {
        audit->err = audit_rows_add(&audit->rows, event);
    }
}

static int write_block(struct audit *audit, const Quadhsm__AuditBlock *block)
{
    struct buffer frame;
    enum qh_err err = wire_pack(&block->base, &frame);
    int status;

    if (err != QH_OK) {
        return output_fail(&audit->cli->output, err, NULL, "writing the audit trail");
    }
    status = outfile_new_write(audit->file, &audit->cli->output, buffer_bytes(frame));
    wire_frame_free(&frame);
    return status;
}

static int fail_check(const struct audit *audit, enum qh_err err)
{
    return output_fail(&audit->cli->output, err, audit->chains.problem, "checking the audit trail");
}

static int take_block(void *data, const Quadhsm__AuditBlock *block)
{
    struct audit *audit = data;
    enum qh_err err = audit_chains_add(&audit->chains, block, list_event, audit);

    if (err == QH_OK) {
        err = audit->err;
    }
    if (err != QH_OK) {
        return fail_check(audit, err);
    }
    return audit->file != NULL ? write_block(audit, block) : EXIT_DONE;
}

/* Fetch the cluster's public audit key, which is needed before any block can be checked. */
static int learn_key(struct cli *cli, uint8_t ret_key[AUDIT_PUBLIC_SIZE])
{
    const char *doing = "asking for the key of the audit trail";
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__AuditRead read = {.after = UINT64_MAX};
    int status = cli_login_so(cli);

    if (status == EXIT_DONE) {
        status = cli_ask(cli, CLI_OP(audit_read, &read), CLI_RESULT(AUDIT), doing, &answer);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (answer->audit->public_key.len != AUDIT_PUBLIC_SIZE) {
        return cli_malformed(cli, doing);
    }
    memcpy(ret_key, answer->audit->public_key.data, AUDIT_PUBLIC_SIZE);
    return EXIT_DONE;
}

/* Parse --public-key, in the form that `quadhsm audit key` prints. */
static int given_key(struct cli *cli, uint8_t ret_key[AUDIT_PUBLIC_SIZE])
{
    const char *text = options_text(&cli->options, "public-key");

    if (paste_id(text, ret_key, AUDIT_PUBLIC_SIZE) != AUDIT_PUBLIC_SIZE) {
        return output_misuse(
            &cli->output,
            "--public-key needs 64 hexadecimal digits: `quadhsm audit key` prints it");
    }
    return EXIT_DONE;
}

/* Read the audit trail first, so that each node's usage log is at least as new as its anchors
 * in the trail. */
static int read_cluster(struct audit *audit)
{
    uint64_t pending = 0;
    int status = audit_source_cluster(audit->cli, take_block, audit, &pending);

    if (status == EXIT_DONE && pending > 0) {
        (void)fprintf(audit->cli->output.err,
                      "quadhsm: %" PRIu64
                      " events are missing here: they are signed when a majority "
                      "of the nodes answers again\n",
                      pending);
    }
    if (status == EXIT_DONE && audit_filter_wants_usage(&audit->filter)) {
        audit->chains.part = audit->filter.since_unix_ms > 0;
        status = audit_source_usage(audit->cli, audit->filter.since_unix_ms, take_block, audit);
    }
    return status;
}

/* Accept that any node's usage log is missing, because the log of a lost node cannot be read. */
static bool excuse_all(void *data, const char *node)
{
    (void)data;
    (void)node;
    return true;
}

/* Accept a missing usage log only for the nodes that --without names. */
static bool excuse_given(void *data, const char *node)
{
    const struct cli *cli = data;
    const char *name;

    for (unsigned i = 0; (name = options_many(&cli->options, "without", i)) != NULL; i++) {
        if (strcmp(name, node) == 0) {
            return true;
        }
    }
    return false;
}

static int finish(struct audit *audit, audit_excuse excuse)
{
    enum qh_err err = audit_chains_end(&audit->chains, excuse, audit->cli);

    if (err != QH_OK) {
        return fail_check(audit, err);
    }
    audit_rows_sort(&audit->rows);
    return EXIT_DONE;
}

/* Print the flaws in the nodes' usage logs, and return true if there are any. A flawed log is still
 * shown or exported, because it is evidence. */
static bool tell_flaws(struct audit *audit)
{
    const char *flaw;
    size_t index = 0;
    bool any = false;

    while ((flaw = audit_chains_flaw(&audit->chains, &index)) != NULL) {
        (void)fprintf(audit->cli->output.err, "quadhsm: %s\n", flaw);
        any = true;
    }
    return any;
}

/* Read the audit key and all events from the cluster. */
static int read_all(struct audit *audit)
{
    int status = learn_key(audit->cli, audit->public);

    audit->chains.tolerant = true;
    if (status == EXIT_DONE) {
        status = read_cluster(audit);
    }
    return status == EXIT_DONE ? finish(audit, excuse_all) : status;
}

static uint64_t count_uses(const struct audit_chains *chains)
{
    uint64_t count = 0;

    for (size_t i = 0; i < chains->use_count; i++) {
        count += chains->uses[i].events + 1 - chains->uses[i].first_event;
    }
    return count;
}

/* ---- commands ---- */

static int run_key(struct cli *cli)
{
    uint8_t key[AUDIT_PUBLIC_SIZE];
    char hex[2 * AUDIT_PUBLIC_SIZE + 1];
    int status = learn_key(cli, key);

    if (status != EXIT_DONE) {
        return status;
    }
    cli_hex(key, sizeof key, hex, sizeof hex);
    return output_result(&cli->output, json_pack("{s:s}", "public_key", hex), "%s", hex);
}

static int run_list(struct cli *cli)
{
    struct audit audit;
    int status;

    audit_init(&audit, cli);
    audit.lists = true;
    status = audit_filter_read(cli, &audit.filter);
    if (status == EXIT_DONE) {
        status = read_all(&audit);
    }
    if (status == EXIT_DONE && cli->output.json) {
        output_json(&cli->output, audit_rows_json(&audit.rows));
    } else if (status == EXIT_DONE && audit.rows.count == 0) {
        output_say(&cli->output, "none of the %" PRIu64 " events",
                   audit.chains.trail.events + 1 - audit.chains.trail.first_event -
                       audit.chains.trail.skipped + count_uses(&audit.chains));
    } else if (status == EXIT_DONE) {
        audit_rows_print(&audit.rows, &cli->output);
    }
    if (status == EXIT_DONE && tell_flaws(&audit)) {
        status = (int)output_exit_status(QH_ECORRUPT);
    }
    audit_close(&audit);
    return status;
}

/* Filtered events cannot be verified, so write them as JSON lines for other programs. */
static int write_lines(struct audit *audit, struct outfile_new *file)
{
    struct output *output = &audit->cli->output;
    json_t *events = audit_rows_json(&audit->rows);
    int status = EXIT_DONE;

    for (size_t i = 0; i < json_array_size(events) && status == EXIT_DONE; i++) {
        char *line = json_dumps(json_array_get(events, i), JSON_COMPACT);
        size_t length = line != NULL ? strlen(line) : 0;

        if (line == NULL) {
            status = output_fail(output, QH_ENOMEM, NULL, "writing the events");
        } else {
            line[length] = '\n';
            status = outfile_new_write(file, output, (struct bytes){(uint8_t *)line, length + 1});
        }
        free(line);
    }
    json_decref(events);
    return status;
}

static void tell_export(const struct audit *audit, const char *path)
{
    const struct output *output = &audit->cli->output;
    const struct audit_checker *trail = &audit->chains.trail;

    if (output->json) {
        output_json(output, json_pack("{s:o, s:I, s:I, s:I}", "file", cli_json_text(path),
                                      "first_event", (json_int_t)trail->first_event, "last_event",
                                      (json_int_t)trail->events, "uses",
                                      (json_int_t)(audit->lists ? audit->rows.count
                                                                : count_uses(&audit->chains))));
    } else if (audit->lists) {
        output_say(output, "%s has %zu events as JSON lines, one event a line", path,
                   audit->rows.count);
        output_say(output, "next: an export without filters can be checked without the cluster");
    } else {
        output_say(output,
                   "%s has events %" PRIu64 " to %" PRIu64 ", and %" PRIu64
                   " events of uses of keys",
                   path, trail->first_event, trail->events, count_uses(&audit->chains));
        output_say(output,
                   "next: anybody can check it with `quadhsm audit verify %s --public-key KEY`; "
                   "`quadhsm audit key` prints KEY",
                   path);
    }
}

static int run_export(struct cli *cli)
{
    const char *path = options_argument(&cli->options, 0);
    struct outfile_new file = {.fd = -1};
    struct audit audit;
    int status;

    audit_init(&audit, cli);
    status = audit_filter_read(cli, &audit.filter);
    audit.lists = audit.filter.chooses;
    audit.file = audit.lists ? NULL : &file;
    if (status == EXIT_DONE) {
        status = outfile_new_begin(&file, &cli->output, path);
    }
    if (status == EXIT_DONE && !audit.lists) {
        status = outfile_new_write(
            &file, &cli->output,
            (struct bytes){(const uint8_t *)AUDIT_FILE_MAGIC, sizeof AUDIT_FILE_MAGIC - 1});
    }
    if (status == EXIT_DONE) {
        status = read_all(&audit);
    }
    if (status == EXIT_DONE && audit.lists) {
        status = write_lines(&audit, &file);
    }
    if (status == EXIT_DONE) {
        status = outfile_new_commit(&file, &cli->output);
    }
    outfile_new_close(&file);
    if (status == EXIT_DONE) {
        tell_export(&audit, path);
        (void)tell_flaws(&audit);
    }
    audit_close(&audit);
    return status;
}

static void tell_whole(const struct audit *audit, const char *path)
{
    const struct output *output = &audit->cli->output;
    const struct audit_checker *trail = &audit->chains.trail;
    char end[OUTPUT_TIME_ROOM];

    if (output->json) {
        json_t *json = json_pack(
            "{s:I, s:I, s:I, s:I}", "first_event", (json_int_t)trail->first_event, "last_event",
            (json_int_t)trail->events, "end_unix_ms", (json_int_t)trail->end_unix_ms, "uses",
            (json_int_t)count_uses(&audit->chains));

        (void)json_object_set_new(json, "restores",
                                  audit->restores != NULL ? json_incref(audit->restores)
                                                          : json_array());
        if (audit->lists) {
            (void)json_object_set_new(json, "events", audit_rows_json(&audit->rows));
        }
        output_json(output, json);
        return;
    }
    output_say(output, "%s is whole: events %" PRIu64 " to %" PRIu64 ", up to %s UTC", path,
               trail->first_event, trail->events,
               output_time(trail->end_unix_ms / 1000, TIME_SECOND, end));
    tell_restores(audit);
    for (size_t i = 0; i < audit->chains.use_count; i++) {
        const struct audit_checker *uses = &audit->chains.uses[i];

        output_say(output, "  uses of keys at node %s: events %" PRIu64 " to %" PRIu64, uses->node,
                   uses->first_event, uses->events);
    }
    if (audit->lists) {
        audit_rows_print(&audit->rows, output);
    }
}

static int run_verify(struct cli *cli)
{
    const char *path = options_argument(&cli->options, 0);
    struct audit audit;
    int status;

    audit_init(&audit, cli);
    cli->output.local = true;
    status = given_key(cli, audit.public);
    if (status == EXIT_DONE) {
        status = audit_filter_read(cli, &audit.filter);
    }
    audit.lists = audit.filter.chooses;
    if (status == EXIT_DONE) {
        status = audit_source_file(cli, path, take_block, &audit);
    }
    if (status == EXIT_DONE) {
        status = finish(&audit, excuse_given);
    }
    if (status == EXIT_DONE) {
        tell_whole(&audit, path);
    }
    audit_close(&audit);
    return status;
}

static int run_receipt(struct cli *cli)
{
    uint8_t public[AUDIT_PUBLIC_SIZE];
    int status = given_key(cli, public);

    cli->output.local = true;
    return status == EXIT_DONE ? audit_receipt_show(cli, public) : status;
}

#define PUBLIC_KEY_OPTION \
    OPT_REQUIRED("public-key", "KEY", "the cluster's audit key, as `quadhsm audit key` prints it")

static const struct option_spec receipt_options[] = {
    PUBLIC_KEY_OPTION,
    OPT_TEXT("data", "FILE", "check that the receipt covers this signed or decrypted data"),
    OPT_END,
};

static const struct option_spec verify_options[] = {
    PUBLIC_KEY_OPTION,
    OPT_MANY("without", "NODE", "accept that the uses of keys at this lost node are missing"),
    OPT_END,
};

const struct command audit_commands[] = {
    {"audit", "list", "", 0, 0, "Show who changed what, who used which key, and what was refused.",
     "Each event is checked before it is shown. Uses of keys come from all nodes that answer.",
     "quadhsm audit list --since 7d --refused", audit_filter_options, cli_so_options, run_list},
    {"audit", "export", "FILE", 1, 1, "Write the whole audit trail to a file.",
     "The file can be checked without the cluster. With a filter it has the chosen events as JSON "
     "lines instead, which cannot be checked.",
     "quadhsm audit export 2026.qhaudit", audit_filter_options, cli_so_options, run_export},
    {"audit", "verify", "FILE", 1, 1, "Check that an exported trail is complete and unchanged.",
     "Needs no cluster. Names the first event that is missing, moved, changed or cut off. With a "
     "filter it then shows the chosen events.",
     "quadhsm audit verify 2026.qhaudit --public-key 5f0c...", verify_options, audit_filter_options,
     run_verify},
    {"audit", "receipt", "FILE", 1, 1, "Check the receipt of a use of a key, and show it.",
     "Needs no cluster. Applications get receipts with quadhsm_want_receipt() and "
     "quadhsm_take_receipt().",
     "quadhsm audit receipt contract.receipt --public-key 5f0c... --data contract.pdf",
     receipt_options, NULL, run_receipt},
    {"audit", "key", "", 0, 0, "Print the public key that verifies the audit trail.",
     "Record this key when you create the cluster. It never changes.", "quadhsm audit key", NULL,
     cli_so_options, run_key},
    {.run = NULL},
};
