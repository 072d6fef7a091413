/* Finds the nodes that a change has not reached yet. */
#include "cli/reach/unreached.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/reach/cluster_state.h"
#include "client/api/client.h"
#include "client/core/call_options.h"

#define NEWEST_WAIT_MS 4000u /* for a majority across the longest distance */

/* ---- finding them ---- */

static bool concerns(const char *const *partitions, const char *name)
{
    for (const char *const *at = partitions; *at != NULL; at++) {
        if (strcmp(*at, name) == 0) {
            return true;
        }
    }
    return partitions[0] == NULL;
}

/* Return the largest maximum staleness of @partitions, or 0 if one has no limit or none is
 * known. A limit that the change at @revision may have set binds no node that lacks the change. */
static uint32_t find_limit(const Quadhsm__ClusterState *state, const char *const *partitions,
                           uint64_t revision)
{
    uint32_t limit_s = 0;

    for (size_t i = 0; i < state->n_partitions; i++) {
        const Quadhsm__PartitionInfo *info = state->partitions[i];

        if (!concerns(partitions, info->name)) {
            continue;
        }
        if (info->max_staleness_s == 0 || info->revision >= revision) {
            return 0;
        }
        limit_s = info->max_staleness_s > limit_s ? info->max_staleness_s : limit_s;
    }
    return limit_s;
}

void unreached_fill(const Quadhsm__ClusterState *state, struct confirm_place place,
                    const char *const *partitions, uint64_t now_unix_s,
                    struct unreached *ret_unreached)
{
    struct unreached unreached = {.known = true};
    uint32_t limit_s = find_limit(state, partitions, place.revision);

    for (size_t i = 0; i < state->n_nodes && unreached.count < NODES_MAX; i++) {
        if (confirm_is_missing(state, state->nodes[i], place)) {
            (void)snprintf(unreached.nodes[unreached.count++], sizeof unreached.nodes[0], "%s",
                           state->nodes[i]->node);
        }
    }
    unreached.until_unix_s = limit_s > 0 ? now_unix_s + limit_s : 0;
    *ret_unreached = unreached;
}

static void ask(struct quadhsm *handle, const char *const *partitions,
                struct unreached *ret_unreached)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    struct confirm_place place;

    *ret_unreached = (struct unreached){.known = false};
    if (confirm_wait(handle, &response, &place) == QH_OK) {
        unreached_fill(response->cluster, place, partitions, clock_unix_ms() / 1000u + 1u,
                       ret_unreached);
    }
}

void unreached_ask(struct cli *cli, const char *const *partitions, struct unreached *ret_unreached)
{
    cli->knows_unreached = true;
    ask(cli->handle, partitions, ret_unreached);
}

/* ---- telling ---- */

/* Format the local time, with the date unless it is today. */
static void time_text(uint64_t unix_s, char *ret_text, size_t room)
{
    time_t when = (time_t)unix_s;
    time_t now = (time_t)(clock_unix_ms() / 1000u);
    struct tm then;
    struct tm today;

    if (localtime_r(&when, &then) == NULL || localtime_r(&now, &today) == NULL ||
        strftime(ret_text, room,
                 then.tm_yday == today.tm_yday && then.tm_year == today.tm_year
                     ? "%H:%M:%S"
                     : "%Y-%m-%d %H:%M:%S",
                 &then) == 0) {
        (void)snprintf(ret_text, room, "an unknown time");
    }
}

#define NAMES_ROOM (NODES_MAX * (NODE_NAME_LENGTH_MAX + 3u))
#define SENTENCE_ROOM (NAMES_ROOM + 264u)

static const char *list_names(const struct unreached *unreached, char room[NAMES_ROOM])
{
    room[0] = '\0';
    for (unsigned i = 0; i < unreached->count; i++) {
        (void)text_join(room, NAMES_ROOM, ", ", "%s", unreached->nodes[i]);
    }
    return room;
}

/* Returns NULL if all nodes have the change. */
static const char *describe(const struct unreached *unreached, char room[SENTENCE_ROOM])
{
    bool one = unreached->count == 1;
    char names[NAMES_ROOM], until[64], end[192];

    if (!unreached->known) {
        return "whether all nodes have heard of it is not known: see `quadhsm cluster status`";
    }
    if (unreached->count == 0) {
        return NULL;
    }
    if (unreached->until_unix_s > 0) {
        time_text(unreached->until_unix_s, until, sizeof until);
        (void)snprintf(end, sizeof end,
                       "until %s at the latest, unless the max-staleness is newer than the cut",
                       until);
    } else {
        (void)snprintf(end, sizeof end,
                       "for as long as %s cut off: see max-staleness in quadhsm(1)",
                       one ? "it is" : "they are");
    }
    (void)snprintf(room, SENTENCE_ROOM,
                   "%s %s not heard of it yet, and may act on the old state %s",
                   list_names(unreached, names), one ? "has" : "have", end);
    return room;
}

void unreached_say(const struct cli *cli, const struct unreached *unreached)
{
    char room[SENTENCE_ROOM];
    const char *sentence = describe(unreached, room);

    if (sentence != NULL) {
        output_say(&cli->output, "%s", sentence);
    }
}

json_t *unreached_json(const struct unreached *unreached)
{
    json_t *list = unreached->known ? json_array() : json_null();

    for (unsigned i = 0; unreached->known && i < unreached->count; i++) {
        (void)json_array_append_new(
            list, json_pack("{s:o, s:o}", "node", cli_json_text(unreached->nodes[i]),
                            "until_unix_s", cli_json_nonzero(unreached->until_unix_s)));
    }
    return list;
}

/* ---- for all commands ---- */

static bool is_wanted; /* in the result, although the change may be no restriction */

void unreached_want_json(const struct cli *cli)
{
    is_wanted = cli->output.json;
}

/* Returns false if the command has restricted nothing, or has named the nodes itself. */
static bool ask_for_command(struct cli *cli, struct unreached *ret_unreached)
{
    const char *const partitions[] = {options_maybe_text(&cli->options, "partition"), NULL};

    if (cli->knows_unreached || cli->handle == NULL || !(is_wanted || confirm_has_restricted())) {
        return false;
    }
    unreached_ask(cli, partitions, ret_unreached);
    return true;
}

void unreached_add_json(void *cli, json_t *result)
{
    struct unreached unreached;

    if (json_is_object(result) && json_object_get(result, "error") == NULL &&
        ask_for_command(cli, &unreached)) {
        (void)json_object_set_new(result, "unreached", unreached_json(&unreached));
    }
}

/* Standard output may be a token that a script keeps. */
void unreached_finish(struct cli *cli)
{
    struct unreached unreached;
    char room[SENTENCE_ROOM];
    const char *sentence =
        !cli->output.json && ask_for_command(cli, &unreached) ? describe(&unreached, room) : NULL;

    if (sentence != NULL) {
        cli_notice(cli, "%s", sentence);
    }
}

/* A node that is behind would confirm its own revision, so a majority must tell the newest one. */
static QH_RESULT note_newest(const struct cli *cli, struct quadhsm *handle)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__Slots slots = {0};
    Quadhsm__Request request = CLI_OP(slots, &slots).message;
    enum qh_err err;

    if (handle != cli->handle || !freshness_is_confirmed(&cli->freshness)) {
        request.level = QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
    }
    call_options_set((struct call_options){.end_ms = clock_monotonic_ms() + NEWEST_WAIT_MS});
    err = client_call(handle, &request, &response);
    call_options_set((struct call_options){0});
    if (err == QH_OK) {
        confirm_note(response->revision);
    }
    return err;
}

static void warn(const struct cli *cli, struct quadhsm *handle, const char *danger)
{
    static const char *const all[] = {NULL};
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    struct unreached unreached;
    char names[NAMES_ROOM];

    if (note_newest(cli, handle) != QH_OK) {
        if (cluster_state_ask_node(handle, (ProtobufCBinaryData){0}, NULL, &response) == QH_OK) {
            cli_notice(cli,
                       "%s may lack the latest changes, because no majority has answered in time. "
                       "To be safe, wait until `quadhsm cluster status` shows all nodes in step",
                       quadhsm_last_node());
        }
        return;
    }
    ask(handle, all, &unreached);
    if (unreached.count > 0) {
        cli_notice(cli, "%s may lack the latest changes, and %s", list_names(&unreached, names),
                   danger);
    }
}

void unreached_warn_of_unlock(const struct cli *cli)
{
    unreached_want_json(cli);
    warn(cli, cli->handle,
         "may unlock members as before: if a machine was stolen, stop such nodes");
}

/* A command that has not opened its client yet reports a failure to do so after the question. */
void unreached_warn(const struct cli *cli)
{
    static const char danger[] =
        "may go on with what you remove now. Data that is encrypted there with a destroyed key is "
        "lost. To be safe, wait until `quadhsm cluster status` shows all nodes in step";
    struct quadhsm *own = NULL;

    if (options_maybe_given(&cli->options, "yes") ||
        options_maybe_given(&cli->options, "confirm") || cli->at_socket) {
        return;
    }
    if (cli->handle != NULL) {
        warn(cli, cli->handle, danger);
    } else if (quadhsm_open(options_text(&cli->options, "config"), &own) == QUADHSM_OK) {
        client_set_interactive(own);
        warn(cli, own, danger);
        quadhsm_close(own);
    }
}
