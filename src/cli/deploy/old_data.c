/* Sets the data of a former node aside. See old_data.h. */
#include "cli/deploy/old_data.h"

#include <inttypes.h>
#include <string.h>

#include "base/number.h"
#include "base/os/thread.h"
#include "base/text.h"
#include "cli/deploy/rolling.h"
#include "cli/deploy/scripts.h"
#include "hsm/audit_jump.h"

#define DOING "setting the old data aside"
#define REPORT_ROOM 2048u
#define TRAIL_TRIES 5u /* A recovery reaches the trail a moment after the survivor's unlock. */
#define TRAIL_AGAIN_US 500000u

/* How the old data relates to the cluster. Without @fork and @unknown, both have one history. */
struct lineage {
    char fork[48];       /* where the histories part (node/recovery/divergence.h), or "" */
    const char *unknown; /* why they cannot be compared, or NULL */
};

/* ---- where the histories part ---- */

/* Read the number after @label, such as " revision=", in the details of an audit event. */
static bool read_detail(const json_t *event, const char *label, uint64_t *ret_number)
{
    const char *found = strstr(cli_json_field_text(event, "details"), label);
    struct bytes rest = text_bytes(found != NULL ? found + strlen(label) : "");

    return number_take(&rest, UINT64_MAX, ret_number);
}

/* Look for an event of @operation that has ended @generation. The list counts even if the command
 * fails, because it also fails while nodes are missing. */
static bool find_fork(const struct deploy *deploy, const char *operation, uint64_t generation,
                      struct lineage *lineage)
{
    const char *const arguments[] = {"audit", "list", "--json", "--operation", operation, NULL};
    SCOPED(process_run_close) struct process_run job = {.out = NULL};
    JSON_SCOPED json_t *events = NULL;

    if (deploy_command_run(deploy, true, arguments, &job) == QH_OK) {
        events = json_loads(job.out, 0, NULL);
    }
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        uint64_t ended, term, index, revision;

        if (!read_detail(event, " old_generation=", &ended) || ended != generation) {
            continue;
        }
        if (read_detail(event, " last_term=", &term) &&
            read_detail(event, " last_index=", &index)) {
            return text_append(lineage->fork, sizeof lineage->fork, "%" PRIu64 ":%" PRIu64, term,
                               index);
        }
        if (read_detail(event, " revision=", &revision)) {
            return text_append(lineage->fork, sizeof lineage->fork, "%" PRIu64, revision);
        }
    }
    return false;
}

static int search_trail(struct deploy *deploy, uint64_t generation, struct lineage *lineage)
{
    static const char *const login[] = {"user", "list", "--json", NULL};
    /* The search ignores failures, and repeating a wrong password would lock the officer out. */
    int status = deploy_command(deploy, true, login, "logging in", NULL);

    for (unsigned i = 0; status == EXIT_DONE && i < TRAIL_TRIES; i++) {
        if (find_fork(deploy, AUDIT_JUMP_RECOVER, generation, lineage) ||
            find_fork(deploy, AUDIT_JUMP_RESTORE, generation, lineage)) {
            return EXIT_DONE;
        }
        thread_sleep_us(TRAIL_AGAIN_US);
    }
    lineage->unknown = "the audit trail shows no recovery or restore from its generation";
    return status;
}

/* Return the newest generation that a host other than @index has of the same cluster, or
 * 0 if no member is among them. Hosts are asked, because the cluster's state may come from a node
 * that was left out. */
static uint64_t present_generation(const struct deploy_config *config,
                                   const struct deploy_seen *seen, unsigned index)
{
    uint64_t generation = 0;
    bool related = false;

    for (unsigned i = 0; i < config->host_count; i++) {
        if (i != index && seen[i].origin == seen[index].origin) {
            generation = number_max(generation, seen[i].generation);
            related = related || !seen[i].superseded;
        }
    }
    return related ? generation : 0;
}

static int find_lineage(struct deploy *deploy, unsigned index, struct lineage *lineage)
{
    struct deploy_seen seen[NODES_MAX];
    const struct deploy_seen *old = &seen[index];
    JSON_SCOPED json_t *state = deploy_peek_cluster(deploy);
    uint64_t present;
    int status = deploy_look(deploy, seen);

    if (status != EXIT_DONE) {
        return status;
    }
    if (!old->reached) {
        return deploy_fail(deploy, EXIT_UNREACHABLE, old->error, "%s is not reached",
                           deploy->config->hosts[index].name);
    }
    deploy_mark_superseded(deploy->config, state, seen);
    present = present_generation(deploy->config, seen, index);
    if (old->generation == 0) {
        lineage->unknown = "it never finished joining, or its file identity is lost or damaged";
    } else if (present == 0) {
        lineage->unknown = "it belongs to another cluster, or ssh reaches no member of this one";
    } else if (old->generation != present ||
               present != (uint64_t)cli_json_field(state, "generation")) {
        return search_trail(deploy, old->generation, lineage);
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
        text_add(&text, "To get keys back, make a backup of this data, and run `quadhsm backup "
                        "restore-key`; see \"Old data\" in the guide to deploy.\n");
    }
    text_add(&text,
             "It is in %s. Shred it when you no longer need it, because `quadhsm zeroize key` does "
             "not reach it.",
             folder);
    return json_pack("{s:s, s:s, s:o, s:s}", "host", host->name, "folder", folder, "lacking",
                     lacking, "text", words);
}

static int finish(const struct deploy *deploy, const struct deploy_host *host, const json_t *report)
{
    const struct deploy_variable variables[] = {{"report", cli_json_field_text(report, "text")},
                                                {NULL, NULL}};

    if (report == NULL) {
        return output_fail(&deploy->cli->output, QH_ENOMEM, NULL, DOING);
    }
    return deploy_script(deploy, host, deploy_script_old_data_finish, variables, "", DOING, NULL);
}

int deploy_old_data_set_aside(struct deploy *deploy, unsigned index, json_t **ret_report)
{
    const struct deploy_host *host = &deploy->config->hosts[index];
    struct lineage lineage = {.unknown = NULL};
    const struct deploy_variable variables[] = {{"fork", lineage.fork}, {NULL, NULL}};
    MEMORY_SCOPED char *printed = NULL;
    JSON_SCOPED json_t *report = NULL;
    int status = find_lineage(deploy, index, &lineage);

    if (status != EXIT_DONE) {
        return status;
    }
    status =
        deploy_script(deploy, host, deploy_script_old_data_move, variables, "", DOING, &printed);
    if (status != EXIT_DONE) {
        return status;
    }
    report = make_report(host, &lineage, printed);
    status = finish(deploy, host, report);
    if (status == EXIT_DONE) {
        *ret_report = json_incref(report);
    }
    return status;
}
