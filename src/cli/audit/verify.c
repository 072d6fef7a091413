/* `quadhsm audit verify`. It reads the file once, and prints nothing before the verdict. The chosen
 * events wait in a spool, because the file has one chain after the other. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/paste.h"
#include "base/text.h"
#include "cli/audit/commands.h"
#include "cli/audit/file.h"
#include "cli/audit/filter.h"
#include "cli/audit/merge.h"
#include "cli/audit/resealed.h"
#include "cli/audit/rows.h"
#include "cli/audit/verify_file.h"
#include "hsm/audit_jump.h"

#define DETAIL_ROOM 4000u

struct verify {
    struct cli *cli;
    const char *path;
    struct audit_filter filter;
    struct audit_chains chains;
    struct spool chosen;
    struct audit_lane lanes[1 + AUDIT_CHAINS_MAX]; /* the trail comes first */
    json_t *restores; /* the events that explain jumps of the numbers */
    uint64_t skipped; /* the numbers that were left out before the last of them */
    uint8_t last_hash[AUDIT_LINK_SIZE];
    uint64_t hashed_event; /* the event with --last-hash; 0: none was found */
    enum qh_err err;
};

/* ---- checking ---- */

static void note_restore(struct verify *verify, const Quadhsm__AuditEvent *event)
{
    uint64_t skipped = verify->chains.trail.skipped - verify->skipped;

    if (strcmp(event->operation, AUDIT_JUMP_RESTORE) != 0 &&
        strcmp(event->operation, AUDIT_JUMP_RECOVER) != 0) {
        return;
    }
    verify->skipped += skipped;
    (void)json_array_append_new(
        verify->restores,
        json_pack("{s:I, s:I, s:s, s:o, s:I}", "event", (json_int_t)event->number, "unix_ms",
                  (json_int_t)event->unix_ms, "operation", event->operation, "details",
                  cli_json_text(event->details), "skipped", (json_int_t)skipped));
}

/* The trail comes first in a file. Its events wait for the choice by key until all are known. */
static void choose_event(void *data, const Quadhsm__AuditEvent *event)
{
    struct verify *verify = data;
    struct audit_lane *lane = &verify->lanes[verify->chains.use_count];
    bool in_trail = verify->chains.use_count == 0;

    note_restore(verify, event);
    if (verify->err == QH_OK && in_trail && verify->filter.key != NULL) {
        audit_keys_learn(&verify->filter.keys, event);
        verify->err = verify->filter.keys.err;
    }
    if (!verify->filter.chooses || verify->err != QH_OK ||
        !(in_trail ? audit_filter_may_have : audit_filter_has)(&verify->filter, event)) {
        return;
    }
    if (lane->spool == NULL) {
        lane->spool = &verify->chosen;
        lane->at = spool_size(&verify->chosen);
    }
    verify->err = audit_merge_put(&verify->chosen, event);
    lane->end = spool_size(&verify->chosen);
}

static int read_last_hash(struct verify *verify)
{
    const char *text = options_text(&verify->cli->options, "last-hash");

    if (text != NULL && paste_id(text, verify->last_hash, AUDIT_LINK_SIZE) != AUDIT_LINK_SIZE) {
        return output_misuse(
            &verify->cli->output,
            "--last-hash needs 64 hexadecimal digits: the event " TRAIL_EVENT_RESEAL " has them");
    }
    return EXIT_DONE;
}

/* A reseal names the last link of a block. A block without events only claims its link. */
static void find_last_hash(struct verify *verify, const Quadhsm__AuditBlock *block)
{
    const struct audit_checker *trail = &verify->chains.trail;

    if (verify->chains.use_count == 0 && block->older == 0 && block->n_events > 0 &&
        memcmp(trail->link, verify->last_hash, AUDIT_LINK_SIZE) == 0) {
        verify->hashed_event = trail->events;
    }
}

static int check_last_hash(const struct verify *verify)
{
    if (!cli_given(verify->cli, "last-hash") || verify->hashed_event > 0) {
        return EXIT_DONE;
    }
    return output_fail(&verify->cli->output, QH_ENOTFOUND,
                       "if the reseal's last_event is higher, check a later export; otherwise this "
                       "is not the trail of the resealed backup, and may be forged",
                       "looking for --last-hash in %s, which ends with event %" PRIu64,
                       verify->path, verify->chains.trail.events);
}

static int take_block(void *data, const Quadhsm__AuditBlock *block)
{
    struct verify *verify = data;
    enum qh_err err = audit_chains_add(&verify->chains, block, choose_event, verify);

    if (err == QH_OK) {
        find_last_hash(verify, block);
        err = verify->err;
    }
    return err == QH_OK ? EXIT_DONE : audit_chains_fail(&verify->chains, &verify->cli->output, err);
}

static int check_file(struct verify *verify)
{
    const struct output *output = &verify->cli->output;
    FILE *stream = fopen(verify->path, "re");
    enum qh_err err;
    int status;

    if (stream == NULL) {
        return output_fail(output, errno == ENOENT ? QH_ENOTFOUND : QH_EIO, strerror(errno),
                           "reading %s", verify->path);
    }
    status = audit_file_read(stream, verify->path, output, take_block, verify);
    (void)fclose(stream);
    if (status != EXIT_DONE) {
        return status;
    }
    err = audit_chains_end(&verify->chains);
    return err == QH_OK ? check_last_hash(verify) : audit_chains_fail(&verify->chains, output, err);
}

static bool is_excused(const struct cli *cli, const char *node)
{
    const char *name;

    for (unsigned i = 0; (name = options_many(&cli->options, "without", i)) != NULL; i++) {
        if (strcmp(name, node) == 0) {
            return true;
        }
    }
    return false;
}

/* Fail for the missing uses that --without does not accept. */
static int check_missing(const struct verify *verify)
{
    const struct audit_nodes *nodes = &verify->chains.nodes;
    struct audit_missing missing;
    char detail[DETAIL_ROOM] = "";

    for (size_t i = 0; i < nodes->count; i++) {
        const char *name = nodes->list[i].name;
        size_t used = strlen(detail);

        if (used < sizeof detail - 2 * AUDIT_PROBLEM_ROOM && !is_excused(verify->cli, name) &&
            audit_missing_find(nodes, &nodes->list[i], &missing)) {
            (void)text_append(
                detail, sizeof detail,
                "uses of keys of node %s: %s\n%s; to check the file without them, give "
                "--without %s\n",
                name, missing.what, missing.remedy, name);
        }
    }
    return detail[0] == '\0' ? EXIT_DONE
                             : output_fail(&verify->cli->output, QH_ENOTFOUND, detail,
                                           "looking for the uses of keys in %s", verify->path);
}

/* ---- the verdict ---- */

/* The time up to which all parts reach. A mark proves that the uses were read after the trail. */
static uint64_t whole_until_ms(const struct audit_chains *chains)
{
    uint64_t until_ms = chains->trail.end_unix_ms;

    for (size_t i = 0; chains->mark == 0 && i < chains->use_count; i++) {
        until_ms = chains->uses[i].end_unix_ms < until_ms ? chains->uses[i].end_unix_ms : until_ms;
    }
    return until_ms;
}

/* An older build that runs the restored cluster makes no jump. A file that begins after a jump does
 * not show it. */
static const char *jump_words(const json_t *restore)
{
    if (cli_json_field(restore, "skipped") > 0) {
        return ", and its numbers jump";
    }
    return (uint64_t)cli_json_field(restore, "event") < AUDIT_JUMP_START
               ? " without a jump, so the old cluster may have used the same numbers"
               : "";
}

static void tell_restores(const struct verify *verify)
{
    for (size_t i = 0; i < json_array_size(verify->restores); i++) {
        const json_t *one = json_array_get(verify->restores, i);
        const char *operation = json_string_value(json_object_get(one, "operation"));
        char time[OUTPUT_TIME_ROOM];

        output_say(&verify->cli->output, "  event %lld: the cluster was %s at %s UTC%s: %s",
                   cli_json_field(one, "event"),
                   strcmp(operation, AUDIT_JUMP_RESTORE) == 0 ? "restored" : "recovered",
                   output_time((uint64_t)cli_json_field(one, "unix_ms") / 1000, TIME_SECOND, time),
                   jump_words(one), json_string_value(json_object_get(one, "details")));
    }
}

static void tell_uses(const struct output *output, const struct audit_checker *uses)
{
    char end[OUTPUT_TIME_ROOM], range[64] = "none";

    if (uses->events >= uses->first_event) {
        (void)snprintf(range, sizeof range, "events %" PRIu64 " to %" PRIu64, uses->first_event,
                       uses->events);
    }
    output_say(output, "  uses of keys at node %s: %s, up to %s UTC", uses->node, range,
               output_time(uses->end_unix_ms / 1000, TIME_SECOND, end));
    if (uses->trimmed) {
        output_say(output,
                   "    the node had dropped the events before %" PRIu64
                   " to make room; only an earlier export can have them",
                   uses->first_event);
    }
}

static void tell_whole(const struct verify *verify)
{
    const struct output *output = &verify->cli->output;
    const struct audit_chains *chains = &verify->chains;
    struct audit_missing missing;
    char end[OUTPUT_TIME_ROOM];

    output_say(output, "%s is whole: events %" PRIu64 " to %" PRIu64 ", up to %s UTC", verify->path,
               chains->trail.first_event, chains->trail.events,
               output_time(whole_until_ms(chains) / 1000, TIME_SECOND, end));
    audit_kept_say(output, &chains->trail);
    tell_restores(verify);
    if (verify->hashed_event > 0) {
        output_say(output,
                   "  the hash proves that events %" PRIu64 " to %" PRIu64 " are those of the "
                   "resealed backup; the rest of the file has only the old key's signature",
                   chains->trail.first_event, verify->hashed_event);
    }
    for (size_t i = 0; i < chains->use_count; i++) {
        tell_uses(output, &chains->uses[i]);
    }
    for (size_t i = 0; i < chains->nodes.count; i++) {
        if (audit_missing_find(&chains->nodes, &chains->nodes.list[i], &missing)) {
            output_say(output, "  except for uses of keys at node %s: %s",
                       chains->nodes.list[i].name, missing.what);
        }
    }
    if (chains->mark == 0) {
        output_say(output, "  an older version made this export: it does not prove that its parts "
                           "belong together, or that it has every node");
    }
}

static json_t *whole_json(const struct verify *verify)
{
    const struct audit_chains *chains = &verify->chains;
    json_t *nodes = json_array(), *without = json_array();
    struct audit_missing missing;

    for (size_t i = 0; i < chains->use_count; i++) {
        const struct audit_checker *uses = &chains->uses[i];

        (void)json_array_append_new(nodes, json_pack("{s:o, s:I, s:I, s:I}", "node",
                                                     cli_json_text(uses->node), "first_event",
                                                     (json_int_t)uses->first_event, "last_event",
                                                     (json_int_t)uses->events, "end_unix_ms",
                                                     (json_int_t)uses->end_unix_ms));
    }
    for (size_t i = 0; i < chains->nodes.count; i++) {
        if (audit_missing_find(&chains->nodes, &chains->nodes.list[i], &missing)) {
            (void)json_array_append_new(without, cli_json_text(chains->nodes.list[i].name));
        }
    }
    return json_pack("{s:I, s:I, s:I, s:I, s:b, s:o, s:o, s:O, s:o, s:o, s:o}", "first_event",
                     (json_int_t)chains->trail.first_event, "last_event",
                     (json_int_t)chains->trail.events, "end_unix_ms",
                     (json_int_t)whole_until_ms(chains), "uses",
                     (json_int_t)audit_chains_uses(chains), "one_export", chains->mark != 0,
                     "nodes", nodes, "without", without, "restores", verify->restores, "older",
                     audit_kept_json(&chains->trail), "reseal", audit_resealed_json(&chains->trail),
                     "last_hash_event", cli_json_nonzero(verify->hashed_event));
}

/* Print the verdict as an object whose last field, "events", is still open. */
static int begin_json(const struct verify *verify)
{
    JSON_SCOPED json_t *json = whole_json(verify);
    MEMORY_SCOPED char *text =
        json != NULL ? json_dumps(json, JSON_INDENT(2) | JSON_PRESERVE_ORDER) : NULL;

    if (text == NULL) {
        return output_fail(&verify->cli->output, QH_ENOMEM, NULL, "printing");
    }
    (void)fprintf(verify->cli->output.out,
                  "%.*s,\n  \"events\": ", (int)(strlen(text) - strlen("\n}")), text);
    return EXIT_DONE;
}

static int show_chosen(struct verify *verify)
{
    const struct output *output = &verify->cli->output;
    size_t count = 1 + verify->chains.use_count, index = 0;
    struct audit_rows rows;
    int status = output->json ? begin_json(verify) : EXIT_DONE;

    audit_rows_init(&rows, output, "  ");
    while (status == EXIT_DONE && index < count && !rows.unread) {
        enum qh_err err = audit_merge_next(verify->lanes, count, &index);

        if (err != QH_OK) {
            status = spool_fail(output, err);
        } else if (index < count) {
            if (audit_filter_has(&verify->filter, verify->lanes[index].head)) {
                status = audit_rows_add(&rows, verify->lanes[index].head);
            }
            audit_merge_drop(&verify->lanes[index]);
        } else {
            status = audit_rows_end(&rows, "\n}\n");
        }
    }
    for (size_t i = 0; i < count; i++) {
        audit_merge_drop(&verify->lanes[i]);
    }
    audit_rows_close(&rows);
    return status;
}

int audit_verify_run(struct cli *cli, const uint8_t public[AUDIT_PUBLIC_SIZE])
{
    struct verify verify = {.cli = cli,
                            .path = options_argument(&cli->options, 0),
                            .chains = {.public = public},
                            .restores = json_array()};
    int status = audit_filter_read(cli, &verify.filter);

    if (status == EXIT_DONE) {
        status = read_last_hash(&verify);
    }
    if (status == EXIT_DONE) {
        status = check_file(&verify);
    }
    if (status == EXIT_DONE) {
        status = check_missing(&verify);
    }
    if (status == EXIT_DONE) {
        tell_whole(&verify);
        if (verify.filter.chooses) {
            status = show_chosen(&verify);
        } else {
            output_json_only(&cli->output, whole_json(&verify));
        }
    }
    json_decref(verify.restores);
    audit_keys_close(&verify.filter.keys);
    spool_close(&verify.chosen);
    audit_chains_close(&verify.chains);
    return status;
}
