/* Sets the data of a former node aside, and reports what it has that the cluster lacks. */
#include <inttypes.h>
#include <string.h>

#include "base/number.h"
#include "base/os/thread.h"
#include "cli/deploy/session.h"
#include "hsm/audit_jump.h"

#define DOING "setting the old data aside"
#define REPORT_ROOM 2048u
#define TRAIL_TRIES 5u /* A recovery reaches the trail a moment after the survivor's unlock. */
#define TRAIL_AGAIN_US 500000u

/* How the old data relates to the cluster. Without @fork and @unknown, both have one history. */
struct lineage {
    char fork[48];       /* where the histories part (node/recovery/divergence.h), or "" */
    uint64_t generation; /* of the old data */
    const char *unknown; /* why they cannot be compared, or NULL */
};

/* ---- where the histories part ---- */

/* Read the number after @label, such as " revision=", in the details of an audit event. */
static bool read_detail(const Quadhsm__AuditEvent *event, const char *label, uint64_t *ret_number)
{
    const char *found = strstr(event->details, label);
    struct bytes rest = text_bytes(found != NULL ? found + strlen(label) : "");

    return number_take(&rest, UINT64_MAX, ret_number);
}

/* Look for the event that has ended the generation of the old data. */
static void see_jump(const Quadhsm__AuditEvent *event, void *data)
{
    struct lineage *lineage = data;
    uint64_t ended, term, index, revision;

    if (lineage->fork[0] != '\0' || !read_detail(event, " old_generation=", &ended) ||
        ended != lineage->generation) {
        return;
    }
    if (read_detail(event, " last_term=", &term) && read_detail(event, " last_index=", &index)) {
        (void)text_append(lineage->fork, sizeof lineage->fork, "%" PRIu64 ":%" PRIu64, term, index);
    } else if (read_detail(event, " revision=", &revision)) {
        (void)text_append(lineage->fork, sizeof lineage->fork, "%" PRIu64, revision);
    }
}

static int search_trail(struct deploy *deploy, struct lineage *lineage)
{
    for (unsigned i = 0; i < 2 * TRAIL_TRIES; i++) {
        int status = deploy_read_trail(deploy, i % 2 == 0 ? AUDIT_JUMP_RECOVER : AUDIT_JUMP_RESTORE,
                                       see_jump, lineage);

        if (status != EXIT_DONE || lineage->fork[0] != '\0') {
            return status;
        }
        thread_sleep_us(i % 2 * TRAIL_AGAIN_US);
    }
    lineage->unknown = "the audit trail shows no recovery or restore from its generation";
    return EXIT_DONE;
}

/* The other hosts count, because the cluster's state may come from a node that was left out. */
static int find_lineage(struct deploy *deploy, unsigned index, struct lineage *lineage)
{
    const struct deploy_seen *seen = deploy->world.nodes;
    uint64_t present = 0;
    bool related = false;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if (i != index && seen[i].origin == seen[index].origin) {
            present = number_max(present, seen[i].generation);
            related = related || !seen[i].former;
        }
    }
    lineage->generation = seen[index].generation;
    if (lineage->generation == 0) {
        lineage->unknown = "it never finished joining, or its file identity is lost or damaged";
    } else if (!related || present == 0) {
        lineage->unknown = "it belongs to another cluster, or ssh reaches no member of this one";
    } else if (lineage->generation != present ||
               present != deploy->world.cluster.facts.generation) {
        return search_trail(deploy, lineage);
    }
    return EXIT_DONE;
}

/* ---- the report ---- */

/* Write a line for each kind of record that has changes. Returns their number. */
static long long list_changes(const json_t *kinds, struct text *text)
{
    static const char *const verbs[] = {"made", "changed", "removed"};
    long long total = 0;

    for (size_t i = 0; i < json_array_size(kinds); i++) {
        const json_t *kind = json_array_get(kinds, i);
        char counts[128] = "";

        for (size_t k = 0; k < sizeof verbs / sizeof verbs[0]; k++) {
            long long count = cli_json_field(kind, verbs[k]);

            if (count > 0) {
                (void)text_join(counts, sizeof counts, ", ", "%lld %s", count, verbs[k]);
                total += count;
            }
        }
        if (counts[0] != '\0') {
            text_add(text, "  %s: %s\n", cli_json_field_text(kind, "name"), counts);
        }
    }
    return total;
}

/* This function and the next two continue the sentence "The old data of HOST ", and return the
 * value of "lacking". */
static json_t *say_unknown(const char *reason, struct text *text)
{
    text_add(text, "may have changes that the cluster lacks.\nThat cannot be told, because %s.\n",
             reason);
    return json_null();
}

static json_t *say_changes(const json_t *found, struct text *text)
{
    static const char gap[] = "its log does not show all that followed the last common change";
    bool complete = json_is_true(json_object_get(found, "complete"));
    char lines[REPORT_ROOM / 2];
    struct text changes = text_begin(lines, sizeof lines, "...\n");
    long long count = list_changes(json_object_get(found, "kinds"), &changes);

    if (count == 0 && !complete) {
        return say_unknown(gap, text);
    }
    if (count == 0) {
        text_add(text, "has no change of keys, partitions, clients, users or settings that the "
                       "cluster lacks.\n");
        return json_false();
    }
    text_add(text, "has %lld change%s that the cluster lacks:\n%s", count, count == 1 ? "" : "s",
             lines);
    if (!complete) {
        text_add(text, "There may be more, because %s.\n", gap);
    }
    if (!json_is_true(json_object_get(found, "committed"))) {
        text_add(text, "Some or all of them may never have been acknowledged to a client.\n");
    }
    text_add(text, "Repeat the changes that you need, above all revocations and deletions.\n");
    return json_true();
}

/* @answer is what old_data_move.sh has printed after the @folder. */
static json_t *say_verdict(const struct lineage *lineage, const char *folder, const char *answer,
                           struct text *text)
{
    JSON_SCOPED json_t *found = json_loads(answer, 0, NULL);
    json_t *lacking;

    if (lineage->unknown != NULL) {
        return say_unknown(lineage->unknown, text);
    }
    if (lineage->fork[0] == '\0') {
        text_add(text, "has no change that was acknowledged and that the cluster lacks.\n");
        return json_false();
    }
    if (found != NULL) {
        return say_changes(found, text);
    }
    lacking = say_unknown(strcmp(answer, "older\n") == 0 ? "the host needs an upgrade to tell that"
                                                         : "it is damaged or cannot be read",
                          text);
    text_add(text, "To try again there: quadhsmd --changes-after %s %s\n", lineage->fork, folder);
    return lacking;
}

/* Returns NULL without memory. Owns: json_decref(). */
static json_t *make_report(const struct deploy_host *host, const struct lineage *lineage,
                           const char *printed)
{
    size_t length = strcspn(printed, "\n");
    char folder[128], words[REPORT_ROOM];
    struct text text = text_begin(words, sizeof words, "...");
    json_t *lacking;

    (void)snprintf(folder, sizeof folder, "%.*s", (int)length, printed);
    text_make_printable(folder);
    text_add(&text, "The old data of %s ", host->name);
    lacking = say_verdict(lineage, folder, printed + length + (printed[length] != '\0'), &text);
    if (!json_is_false(lacking) && node_kind_has_master_key(host->kind)) {
        text_add(&text,
                 "To get keys back, make a backup of this data, and run `quadhsm backup "
                 "restore-key FILE KEY --partition P`; see \"Old data\" in the guide to deploy.\n");
    }
    text_add(&text,
             "It is in %s. Shred it when you no longer need it, because `quadhsm zeroize key KEY` "
             "does not reach it.",
             folder);
    return json_pack("{s:s, s:s, s:o, s:s}", "host", host->name, "folder", folder, "lacking",
                     lacking, "text", words);
}

int deploy_set_aside(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_host *host = &deploy->config->hosts[step->index];
    struct lineage lineage = {.unknown = NULL};
    MEMORY_SCOPED char *printed = NULL;
    JSON_SCOPED json_t *report = NULL;
    int status = find_lineage(deploy, step->index, &lineage);
    const char *line;

    if (status == EXIT_DONE) {
        status = deploy_script(deploy, host, deploy_script_old_data_move,
                               DEPLOY_VARIABLES({"fork", lineage.fork}), DEPLOY_NO_INPUT, DOING,
                               &printed);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    report = make_report(host, &lineage, printed);
    line = cli_json_field_text(report, "text");
    status = report != NULL
                 ? deploy_script(deploy, host, deploy_script_old_data_finish,
                                 DEPLOY_VARIABLES({"report", line}), DEPLOY_NO_INPUT, DOING, NULL)
                 : output_fail(&deploy->cli->output, QH_ENOMEM, NULL, DOING);
    for (; status == EXIT_DONE && *line != '\0'; line += strspn(line, "\n")) {
        SAY(deploy, "%.*s", (int)strcspn(line, "\n"), line);
        line += strcspn(line, "\n");
    }
    (void)json_array_append(json_object_get(deploy->result, "old_data"), report);
    return status;
}

const struct deploy_step_type deploy_step_set_aside = {
    AT_NODE, DOES_DISCARD | RUNS_LOGGED_IN | RUNS_FRESH | RUNS_LAST, deploy_set_aside,
    .text = "stop the node, move its data aside, and look for changes that the cluster lacks"};
