/* Finds the nodes that a change has not reached yet. */
#include "cli/core/unreached.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/distance.h"
#include "base/os/thread.h"
#include "cli/core/cluster_state.h"
#include "wire/kind.h"

#define PATIENCE_MS 1000u
#define AGAIN_MS 50u

/* ---- finding them ---- */

static bool concerns(const char *const *partitions, const char *name)
{
    if (partitions[0] == NULL) {
        return true;
    }
    for (; *partitions != NULL; partitions++) {
        if (strcmp(*partitions, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Return the largest maximum staleness of @partitions, or 0 if one has no limit or none is
 * known. */
static uint32_t find_limit(const Quadhsm__ClusterState *state, const char *const *partitions)
{
    uint32_t limit_s = 0;

    for (size_t i = 0; i < state->n_partitions; i++) {
        const Quadhsm__PartitionInfo *info = state->partitions[i];

        if (!concerns(partitions, info->name)) {
            continue;
        }
        if (info->max_staleness_s == 0) {
            return 0;
        }
        limit_s = info->max_staleness_s > limit_s ? info->max_staleness_s : limit_s;
    }
    return limit_s;
}

static bool leader_answers(const Quadhsm__ClusterState *state)
{
    for (size_t i = 0; i < state->n_nodes; i++) {
        if (state->nodes[i]->self) {
            return state->nodes[i]->leader;
        }
    }
    return false;
}

void unreached_fill(const Quadhsm__ClusterState *state, uint64_t index,
                    const char *const *partitions, uint64_t now_unix_s,
                    struct unreached *ret_unreached, bool *ret_wait)
{
    struct unreached unreached = {.known = true};
    uint32_t limit_s = find_limit(state, partitions);
    bool wait = false;

    for (size_t i = 0; i < state->n_nodes && unreached.count < NODES_MAX; i++) {
        const Quadhsm__ClusterNode *node = state->nodes[i];
        bool behind = leader_answers(state) && node->match_index < index;

        /* A witness has no keys. */
        if (!node_kind_has_master_key(wire_kind(&node->base)) || node->self ||
            (node->connected && !behind)) {
            continue;
        }
        wait = wait || node->connected;
        (void)snprintf(unreached.nodes[unreached.count++], sizeof unreached.nodes[0], "%s",
                       node->node);
    }
    unreached.until_unix_s = limit_s > 0 ? now_unix_s + limit_s : 0;
    *ret_unreached = unreached;
    *ret_wait = wait;
}

/* A node needs a round trip to acknowledge the change, and each question takes three. */
static unsigned patience_ms(const struct cli *cli, const Quadhsm__ClusterState *state)
{
    return distance_limit_ms(PATIENCE_MS, 4, cluster_state_round_trip_ms(cli->handle, state));
}

void unreached_ask(struct cli *cli, const char *const *partitions, struct unreached *ret_unreached)
{
    uint64_t now_unix_s = clock_unix_ms() / 1000u + 1u; /* rounded up */
    uint64_t began_ms = clock_monotonic_ms();
    uint64_t index = 0;
    bool wait = true;

    *ret_unreached = (struct unreached){.known = false};
    while (wait) {
        ANSWER_SCOPED Quadhsm__Response *response = NULL;

        if (cluster_state_ask(cli->handle, &response) != QH_OK) {
            return;
        }
        /* The change was answered, so it is in the log by now. */
        index = index == 0 ? response->cluster->last_index : index;
        unreached_fill(response->cluster, index, partitions, now_unix_s, ret_unreached, &wait);
        wait = wait && clock_monotonic_ms() - began_ms < patience_ms(cli, response->cluster);
        if (wait) {
            thread_sleep_us(AGAIN_MS * UINT64_C(1000));
        }
    }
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

void unreached_say(const struct cli *cli, const struct unreached *unreached)
{
    char names[NODES_MAX * (NODE_NAME_LENGTH_MAX + 3u)] = "";
    bool one = unreached->count == 1;
    char until[64];
    size_t at = 0;

    if (!unreached->known) {
        output_say(&cli->output, "whether all nodes have heard of it is not known: see `quadhsm "
                                 "cluster status`");
    }
    if (unreached->count == 0) {
        return;
    }
    for (unsigned i = 0; i < unreached->count; i++) {
        at += (size_t)snprintf(names + at, sizeof names - at, "%s%s", i > 0 ? ", " : "",
                               unreached->nodes[i]);
    }
    if (unreached->until_unix_s > 0) {
        time_text(unreached->until_unix_s, until, sizeof until);
        output_say(&cli->output,
                   "%s %s not heard of it yet, and may act on the old state until %s at the latest",
                   names, one ? "has" : "have", until);
    } else {
        output_say(&cli->output,
                   "%s %s not heard of it yet, and may act on the old state for as long as %s cut "
                   "off: see max-staleness in quadhsm(1)",
                   names, one ? "has" : "have", one ? "it is" : "they are");
    }
}

json_t *unreached_json(const struct unreached *unreached)
{
    json_t *list;

    if (!unreached->known) {
        return json_null();
    }
    list = json_array();
    for (unsigned i = 0; i < unreached->count; i++) {
        (void)json_array_append_new(
            list, json_pack("{s:o, s:o}", "node", cli_json_text(unreached->nodes[i]),
                            "until_unix_s", cli_json_nonzero(unreached->until_unix_s)));
    }
    return list;
}
