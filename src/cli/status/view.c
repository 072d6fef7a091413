/* The cluster as `quadhsm cluster status` shows it. See view.h. */
#include "cli/status/view.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/core/cli.h"
#include "wire/kind.h"

#define NAMED_MAX 4u /* nodes that the verdict names */

/* ---- filling ---- */

static void copy(char *ret_text, size_t room, const char *text)
{
    (void)snprintf(ret_text, room, "%s", text);
}

static void fill_node(const Quadhsm__ClusterState *state, const Quadhsm__ClusterNode *from,
                      bool leader_answers, struct status_node *node)
{
    *node = (struct status_node){
        .kind = wire_kind(&from->base),
        .voter = from->voter,
        .leader = from->leader || (state->leader != 0 && from->raft_id == state->leader),
        .connected = from->connected || from->self,
        .readiness = QUADHSM_UNREACHABLE,
        .round_trip_ms = -1,
        .behind_known = leader_answers,
        .format = from->format,
        .certificate_ends_unix_s = from->certificate_ends_unix_s,
        .clock_known = from->clock_known,
        .clock_ms = from->clock_ms,
        .leaving = from->leaving,
        .drained = from->drained,
        .left_out = from->left_out,
        .disk_full = from->disk_full,
        .post_quantum = (from->abilities & 1u << QUADHSM__ABILITY__ABILITY_POST_QUANTUM) != 0,
    };
    copy(node->name, sizeof(node->name), from->node);
    copy(node->region, sizeof(node->region), from->region);
    copy(node->address, sizeof(node->address),
         node_kind_serves(node->kind) ? from->client_address : from->peer_address);
    if (leader_answers && from->match_index < state->last_index) {
        node->entries_behind = state->last_index - from->match_index;
    }
}

static void add_measured(const struct quadhsm_endpoint *endpoints, size_t count,
                         struct status_node *node)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(endpoints[i].node, node->name) == 0) {
            node->readiness = endpoints[i].readiness;
            node->round_trip_ms =
                node->readiness == QUADHSM_UNREACHABLE ? -1 : endpoints[i].round_trip_ms;
            node->jitter_ms = endpoints[i].jitter_ms;
            node->revision = endpoints[i].revision;
        }
    }
}

static int compare_nodes(const void *left, const void *right)
{
    const struct status_node *a = left;
    const struct status_node *b = right;
    int order;

    /* A region that has only a witness comes last. */
    if (node_kind_serves(a->kind) != node_kind_serves(b->kind) &&
        strcmp(a->region, b->region) != 0) {
        return node_kind_serves(a->kind) ? -1 : 1;
    }
    order = strcmp(a->region, b->region);
    if (order == 0) {
        order = (int)a->kind - (int)b->kind;
    }
    return order != 0 ? order : strcmp(a->name, b->name);
}

static int compare_partitions(const void *left, const void *right)
{
    return strcmp(((const struct status_partition *)left)->name,
                  ((const struct status_partition *)right)->name);
}

static void fill_nodes(const Quadhsm__ClusterState *state, const struct quadhsm_endpoint *endpoints,
                       size_t count, struct status_view *view)
{
    bool leader_answers = false;

    for (size_t i = 0; i < state->n_nodes; i++) {
        leader_answers = leader_answers || (state->nodes[i]->self && state->nodes[i]->leader);
    }
    for (size_t i = 0; i < state->n_nodes && view->node_count < NODES_MAX; i++) {
        struct status_node *node = &view->nodes[view->node_count++];

        fill_node(state, state->nodes[i], leader_answers, node);
        add_measured(endpoints, count, node);
        view->has_leader = view->has_leader || node->leader;
        if (!node->left_out && node->revision > view->revision) {
            view->revision = node->revision;
        }
    }
    qsort(view->nodes, view->node_count, sizeof(view->nodes[0]), compare_nodes);
}

void status_view_fill(const Quadhsm__ClusterState *state, const struct quadhsm_endpoint *endpoints,
                      size_t count, struct status_view *ret_view)
{
    struct status_view *view = ret_view;

    *view = (struct status_view){
        .generation = state->generation,
        .term = state->term,
        .revision = state->revision,
        .last_index = state->last_index,
        .record_count = state->record_count,
        .data_size = state->data_size,
        .store_size = state->store_size,
        .store_size_max = state->store_size_max,
        .client_count = state->client_count,
        .partitions_max = state->partitions_max,
        .format = state->format,
        .lost_revision = state->lost_revision,
        .measured = count > 0,
        .now_unix_s = clock_unix_ms() / 1000,
        .authority_ends_unix_s = state->authority_ends_unix_s,
        .owner_ends_unix_s = state->owner_ends_unix_s,
        .client_ends_unix_s = state->client_ends_unix_s,
        .backup_unix_s = state->backup_unix_s,
        .backup_age_s = state->backup_age_s,
    };
    copy(view->client_ends, sizeof(view->client_ends), state->client_ends);
    copy(view->cluster, sizeof(view->cluster), state->cluster_name);
    copy(view->forged_by, sizeof(view->forged_by), state->forged_by);
    fill_nodes(state, endpoints, count, view);
    for (size_t i = 0; i < state->n_breaches && i < STATUS_BREACHES_MAX; i++) {
        struct status_breach *breach = &view->breaches[view->breach_count++];

        copy(breach->state, sizeof(breach->state), state->breaches[i]->state);
        copy(breach->remedy, sizeof(breach->remedy), state->breaches[i]->remedy);
    }
    for (size_t i = 0; i < state->n_partitions && i < PARTITIONS_MAX; i++) {
        struct status_partition *partition = &view->partitions[view->partition_count++];

        copy(partition->name, sizeof(partition->name), state->partitions[i]->name);
        partition->keys = state->partitions[i]->object_count;
    }
    qsort(view->partitions, view->partition_count, sizeof(view->partitions[0]), compare_partitions);
}

/* ---- judging ---- */

/* Return true if the node takes part in replication, as far as this client can tell. */
static bool is_alive(const struct status_node *node)
{
    return node->connected || node->readiness != QUADHSM_UNREACHABLE;
}

/* A node that hangs keeps its connections for a while, so it must also answer this command. */
static bool is_answering(const struct status_view *view, const struct status_node *node)
{
    return node->connected && (!node_kind_serves(node->kind) || !view->measured ||
                               node->readiness != QUADHSM_UNREACHABLE);
}

struct counts {
    unsigned voters, alive, answering, majority, ready;
};

static struct counts count_nodes(const struct status_view *view)
{
    struct counts counts = {0};

    for (unsigned i = 0; i < view->node_count; i++) {
        const struct status_node *node = &view->nodes[i];

        counts.voters += node->voter ? 1u : 0u;
        counts.alive += node->voter && is_alive(node) ? 1u : 0u;
        counts.answering += node->voter && is_answering(view, node) ? 1u : 0u;
        counts.ready += node->readiness == QUADHSM_READY ? 1u : 0u;
    }
    counts.majority = counts.voters / 2 + 1;
    return counts;
}

static const char *readiness_text(const struct status_node *node)
{
    static const char *const texts[] = {
        [QUADHSM_UNINITIALIZED] = "uninitialized",
        [QUADHSM_LOCKED] = "locked",
        [QUADHSM_READY] = "ready",
        [QUADHSM_DRAINING] = "stopping",
        [QUADHSM_STALE] = "stale",
        [QUADHSM_STARTING] = "starting",
    };

    if (node->leaving) {
        return "leaving the cluster";
    }
    if (node->left_out) {
        return "left out";
    }
    if (!node_kind_serves(node->kind)) {
        return node->connected ? "connected" : "not connected";
    }
    if (node->drained && node->readiness == QUADHSM_DRAINING) {
        return "drained";
    }
    if (node->readiness == QUADHSM_UNREACHABLE) {
        return node->connected ? "unreachable from here" : "unreachable";
    }
    return node->readiness >= 0 && node->readiness <= QUADHSM_STARTING ? texts[node->readiness]
                                                                       : "unknown";
}

static enum output_style readiness_style(const struct status_node *node)
{
    if (node->left_out) {
        return STYLE_BAD;
    }
    if (!node_kind_serves(node->kind)) {
        return node->connected ? STYLE_GOOD : STYLE_BAD;
    }
    if (node->readiness == QUADHSM_READY) {
        return STYLE_GOOD;
    }
    return is_alive(node) ? STYLE_WARN : STYLE_BAD;
}

static bool is_well(const struct status_node *node)
{
    return !node->left_out &&
           (node_kind_serves(node->kind) ? node->readiness == QUADHSM_READY : node->connected);
}

static bool needs_nothing(const struct status_node *node)
{
    return is_well(node) && node->voter && !node->disk_full;
}

/* Append text such as ", beta unreachable, gamma locked". */
static void add_troubles(const struct status_view *view, char *text, size_t room)
{
    size_t at = strlen(text);
    unsigned named = 0;

    for (unsigned i = 0; i < view->node_count && at < room; i++) {
        const struct status_node *node = &view->nodes[i];

        if (needs_nothing(node)) {
            continue;
        }
        if (named++ == NAMED_MAX) {
            (void)snprintf(text + at, room - at, " and more");
            return;
        }
        at += (size_t)snprintf(text + at, room - at, ", %s %s", node->name,
                               !is_well(node) ? readiness_text(node)
                               : !node->voter ? "not a voter yet"
                                              : "has an almost full disk");
    }
}

struct status_reserve status_view_reserve(const struct status_view *view)
{
    struct counts counts = count_nodes(view);
    bool majority = counts.answering >= counts.majority;

    return (struct status_reserve){
        .voters = counts.voters,
        .answering = counts.answering,
        .spare = majority ? counts.answering - counts.majority : 0,
        .majority = majority,
    };
}

void status_view_reserve_text(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM])
{
    struct status_reserve reserve = status_view_reserve(view);
    char spare[24] = "none";

    if (reserve.spare > 0) {
        (void)snprintf(spare, sizeof(spare), "%u", reserve.spare);
    }
    (void)snprintf(ret_text, STATUS_VERDICT_ROOM,
                   reserve.majority ? "%u of %u voters answer, %s more can be lost"
                                    : "%u of %u voters answer, which is no majority",
                   reserve.answering, reserve.voters, spare);
}

static void add_reserve(const struct status_view *view, char *text, size_t room)
{
    size_t at = strlen(text);
    unsigned reserve = status_view_reserve(view).spare;

    if (reserve == 0) {
        (void)snprintf(text + at, room - at, ", can lose none without changes waiting");
    } else {
        (void)snprintf(text + at, room - at, ", can lose %u more", reserve);
    }
}

static void add_certificates(const struct status_view *view, char *text, size_t room)
{
    char ends[STATUS_VERDICT_ROOM];
    size_t at = strlen(text);

    status_view_certificates(view, ends);
    (void)snprintf(text + at, room - at, "%s", ends);
}

enum status_health status_view_verdict(const struct status_view *view,
                                       char ret_text[STATUS_VERDICT_ROOM])
{
    struct counts counts = count_nodes(view);
    const char *keys = counts.ready > 0 ? "keys usable" : "no node is ready to use keys";
    bool well = counts.voters > 0;

    for (unsigned i = 0; i < view->node_count; i++) {
        well = well && needs_nothing(&view->nodes[i]);
    }
    if (counts.alive < counts.majority) {
        (void)snprintf(ret_text, STATUS_VERDICT_ROOM,
                       "no quorum: %s, changes wait; %u of %u voters", keys, counts.alive,
                       counts.voters);
        add_troubles(view, ret_text, STATUS_VERDICT_ROOM);
        return STATUS_NO_QUORUM;
    }
    if (!view->has_leader) {
        (void)snprintf(ret_text, STATUS_VERDICT_ROOM,
                       "no leader: %s, changes wait until one is elected; %u of %u voters", keys,
                       counts.alive, counts.voters);
        add_troubles(view, ret_text, STATUS_VERDICT_ROOM);
        return STATUS_NO_LEADER;
    }
    (void)snprintf(ret_text, STATUS_VERDICT_ROOM, "%s: %u of %u voters",
                   well ? "healthy" : "degraded", counts.answering, counts.voters);
    add_troubles(view, ret_text, STATUS_VERDICT_ROOM);
    add_reserve(view, ret_text, STATUS_VERDICT_ROOM);
    add_certificates(view, ret_text, STATUS_VERDICT_ROOM);
    return well ? STATUS_HEALTHY : STATUS_DEGRADED;
}

/* ---- format versions ---- */

static unsigned newest_format(const struct status_view *view)
{
    unsigned newest = view->format;

    for (unsigned i = 0; i < view->node_count; i++) {
        newest = view->nodes[i].format > newest ? view->nodes[i].format : newest;
    }
    return newest;
}

/* Return true if this node keeps the cluster from writing the newest format, because it is too old
 * or disconnected. */
static bool holds_format_back(const struct status_view *view, const struct status_node *node)
{
    unsigned newest = newest_format(view);

    return view->format < newest && (node->format < newest || !node->connected);
}

void status_view_format(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM])
{
    const char *before = " waits for ";
    size_t at;

    ret_text[0] = '\0';
    if (view->format == 0) {
        return;
    }
    at = (size_t)snprintf(ret_text, STATUS_VERDICT_ROOM, "format %u", view->format);
    if (newest_format(view) == view->format) {
        (void)snprintf(ret_text + at, STATUS_VERDICT_ROOM - at, ", which all nodes read");
        return;
    }
    at += (size_t)snprintf(ret_text + at, STATUS_VERDICT_ROOM - at, "; format %u",
                           newest_format(view));
    for (unsigned i = 0; i < view->node_count && at < STATUS_VERDICT_ROOM; i++) {
        const struct status_node *node = &view->nodes[i];

        if (!holds_format_back(view, node)) {
            continue;
        }
        at += (size_t)snprintf(ret_text + at, STATUS_VERDICT_ROOM - at,
                               node->connected ? "%s%s (reads %u)" : "%s%s (not connected)", before,
                               node->name, node->format);
        before = ", ";
    }
}

/* ---- printing ---- */

void status_view_size(uint64_t size, char *ret_text, size_t room)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    double value = (double)size;
    unsigned unit = 0;

    while (value >= 1024 && unit < 4) {
        value /= 1024;
        unit++;
    }
    (void)snprintf(ret_text, room, unit == 0 ? "%.0f %s" : "%.1f %s", value, units[unit]);
}

static enum output_style verdict_style(enum status_health health)
{
    return health == STATUS_HEALTHY    ? STYLE_GOOD
           : health == STATUS_DEGRADED ? STYLE_WARN
                                       : STYLE_BAD;
}

static void cell_round_trip(struct table *table, const struct status_node *node)
{
    if (node->round_trip_ms < 0) {
        table_cell(table, STYLE_DIM, "-");
        table_cell(table, STYLE_DIM, "%s", "");
        return;
    }
    table_cell(table, STYLE_PLAIN, "%.*f ms", node->round_trip_ms < 10 ? 2 : 1,
               node->round_trip_ms);
    table_cell(table, STYLE_DIM, "+-%.*f", node->jitter_ms < 10 ? 2 : 1, node->jitter_ms);
}

/* Show the lag in revisions if the node answered, or else in log entries as the leader reports
 * it. */
static void cell_lag(struct table *table, const struct status_view *view,
                     const struct status_node *node)
{
    uint64_t lag = view->revision - node->revision;

    if (node->readiness != QUADHSM_UNREACHABLE && !node->left_out) {
        if (lag == 0) {
            table_cell(table, STYLE_DIM, "in step");
        } else {
            table_cell(table, STYLE_WARN, "%" PRIu64 " behind", lag);
        }
    } else if (node->behind_known && node->connected) {
        if (node->entries_behind == 0) {
            table_cell(table, STYLE_DIM, "in step");
        } else {
            table_cell(table, STYLE_WARN, "%" PRIu64 " entries behind", node->entries_behind);
        }
    } else {
        table_cell(table, STYLE_DIM, "-");
    }
}

static bool is_joining(const struct status_node *node)
{
    return node_kind_votes(node->kind) && !node->voter && !node->left_out;
}

static void add_node_row(struct table *table, const struct status_view *view,
                         const struct status_node *node, const struct output *output)
{
    const char *leader = output->utf8 ? "\xe2\x98\x85" : "*";
    const char *other = output->utf8 ? "\xe2\x97\x8f" : "-";

    table_cell(table, readiness_style(node), "%s", node->leader ? leader : other);
    table_cell(table, STYLE_BOLD, "%s", node->name);
    table_cell(table, node->leader ? STYLE_BOLD : STYLE_DIM, "%s",
               node->leader                  ? "leader"
               : node->kind != NODE_KIND_HSM ? node_kind_name(node->kind)
               : is_joining(node)            ? "joining"
                                             : "");
    table_cell(table, readiness_style(node), "%s", readiness_text(node));
    cell_round_trip(table, node);
    if (node->readiness != QUADHSM_UNREACHABLE) {
        table_cell(table, STYLE_PLAIN, "rev %" PRIu64, node->revision);
    } else {
        table_cell(table, STYLE_DIM, "-");
    }
    cell_lag(table, view, node);
    table_cell(table, STYLE_DIM, "%s", node->address);
}

static void print_nodes(const struct status_view *view, const struct output *output)
{
    static const char *const heads[] = {"", "", "", "", ">", ">", "", "", "", NULL};
    struct table table;
    const char *region = NULL;

    table_init(&table, heads);
    for (unsigned i = 0; i < view->node_count; i++) {
        const struct status_node *node = &view->nodes[i];

        if (region == NULL || strcmp(region, node->region) != 0) {
            region = node->region;
            table_line(&table, STYLE_BOLD, region);
        }
        add_node_row(&table, view, node, output);
    }
    table_print(&table, output, 2, false);
}

static void print_partitions(const struct status_view *view, const struct output *output)
{
    static const char *const heads[] = {"partition", ">keys", NULL};
    struct table table;

    if (view->partition_count == 0) {
        (void)fputs("no partition yet: `quadhsm partition create NAME` makes one\n", output->out);
        return;
    }
    table_init(&table, heads);
    for (unsigned i = 0; i < view->partition_count; i++) {
        table_cell(&table, STYLE_PLAIN, "%s", view->partitions[i].name);
        table_cell(&table, STYLE_PLAIN, "%" PRIu64, view->partitions[i].keys);
    }
    table_print(&table, output, 0, true);
}

/* Print nothing if the text is empty. */
__attribute__((format(printf, 3, 4))) static void
print_line(const struct output *output, enum output_style style, const char *format, ...)
{
    char text[STATUS_VERDICT_ROOM];
    char safe[STATUS_VERDICT_ROOM];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (text[0] != '\0') {
        output_safe(text, strlen(text), safe, sizeof(safe));
        (void)fprintf(output->out, "%s%s%s\n", output_style(output, style), safe,
                      output_plain(output));
    }
}

static void print_room(const struct status_view *view, const struct output *output)
{
    char size[32];

    if (view->store_size_max == 0 ||
        100u * view->store_size / view->store_size_max < STORE_SIZE_WARN_PERCENT) {
        return;
    }
    status_view_size(view->store_size_max, size, sizeof(size));
    print_line(output, view->store_size < view->store_size_max ? STYLE_WARN : STYLE_BAD,
               "the store has %" PRIu64 " %% of its limit of %s, at which new objects are "
               "refused; see `quadhsm cluster limits`",
               100u * view->store_size / view->store_size_max, size);
}

static void print_left_out(const struct status_view *view, const struct output *output)
{
    for (unsigned i = 0; i < view->node_count; i++) {
        const char *name = view->nodes[i].name;

        if (view->nodes[i].left_out) {
            print_line(output, STYLE_WARN,
                       "the cluster was recovered without %s: " STATUS_LEFT_OUT_ADVICE, name, name,
                       name);
        }
    }
}

static void print_owner(const struct status_view *view, const struct output *output)
{
    char text[STATUS_VERDICT_ROOM];

    status_view_owner(view, STATUS_CERTIFICATE_WARN_S / 86400u, text);
    if (text[0] != '\0') {
        print_line(output, STYLE_WARN, "%s: " STATUS_OWNER_ADVICE, text);
    }
}

void status_view_print(const struct status_view *view, const struct output *output)
{
    char verdict[STATUS_VERDICT_ROOM];
    char safe[STATUS_VERDICT_ROOM];
    char size[32];
    enum status_health health = status_view_verdict(view, verdict);

    output_safe(view->cluster, strlen(view->cluster), safe, sizeof(safe));
    (void)fprintf(output->out, "%s%s%s  ", output_style(output, STYLE_BOLD), safe,
                  output_plain(output));
    print_line(output, verdict_style(health), "%s", verdict);
    status_view_size(view->data_size, size, sizeof(size));
    print_line(output, STYLE_DIM,
               "revision %" PRIu64 ", term %" PRIu64 ", generation %" PRIu64
               ", %u client%s, %" PRIu64 " records of %s",
               view->revision, view->term, view->generation, view->client_count,
               view->client_count == 1 ? "" : "s", view->record_count, size);
    status_view_versions(view, verdict);
    print_line(output, STYLE_DIM, "%s", verdict);
    status_view_format(view, verdict);
    print_line(output, STYLE_DIM, "%s", verdict);
    status_view_post_quantum(view, verdict);
    print_line(output, STYLE_DIM, "%s", verdict);
    if (view->lost_revision != 0) {
        print_line(output, STYLE_BAD,
                   "the cluster went back: a client has seen revision %" PRIu64
                   ", and changes are lost; see the leader's log",
                   view->lost_revision);
    }
    if (view->forged_by[0] != '\0') {
        print_line(output, STYLE_BAD,
                   "%s sent forged log entries, which were refused: look at that machine, and "
                   "remove the node",
                   view->forged_by);
    }
    print_left_out(view, output);
    print_owner(view, output);
    status_view_clocks(view, verdict);
    print_line(output, STYLE_WARN, "%s", verdict);
    print_room(view, output);
    (void)fputc('\n', output->out);
    print_nodes(view, output);
    (void)fputc('\n', output->out);
    print_partitions(view, output);
}

void status_view_print_nodes(const struct status_view *view, const struct output *output)
{
    static const char *const heads[] = {"node",        "region",  "role",    "state",
                                        ">round trip", ">jitter", "address", NULL};
    struct table table;

    table_init(&table, heads);
    for (unsigned i = 0; i < view->node_count; i++) {
        const struct status_node *node = &view->nodes[i];

        table_cell(&table, STYLE_BOLD, "%s", node->name);
        table_cell(&table, STYLE_PLAIN, "%s", node->region);
        table_cell(&table, STYLE_PLAIN, "%s%s", node_kind_name(node->kind),
                   node->leader       ? ", leader"
                   : is_joining(node) ? ", joining"
                                      : "");
        table_cell(&table, readiness_style(node), "%s", readiness_text(node));
        cell_round_trip(&table, node);
        table_cell(&table, STYLE_DIM, "%s", node->address);
    }
    table_print(&table, output, 0, true);
}

/* ---- JSON ---- */

static json_t *node_json(const struct status_node *node)
{
    bool reached = node->readiness != QUADHSM_UNREACHABLE;

    return json_pack(
        "{s:o, s:o, s:o, s:s, s:b, s:b, s:b, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:b, s:b, "
        "s:o, s:o}",
        "node", cli_json_text(node->name), "version", cli_json_maybe_text(node->version), "region",
        cli_json_text(node->region), "role", node_kind_name(node->kind), "voter", node->voter,
        "leader", node->leader, "connected", node->connected, "state", readiness_text(node),
        "round_trip_ms", reached ? json_real(node->round_trip_ms) : json_null(), "jitter_ms",
        reached ? json_real(node->jitter_ms) : json_null(), "revision",
        reached ? json_integer((json_int_t)node->revision) : json_null(), "entries_behind",
        node->behind_known ? json_integer((json_int_t)node->entries_behind) : json_null(),
        "address", cli_json_text(node->address), "format", cli_json_nonzero(node->format),
        "clock_ms", node->clock_known ? json_integer((json_int_t)node->clock_ms) : json_null(),
        "drained", (int)node->drained, "disk_full", (int)node->disk_full, "certificate_ends_unix_s",
        cli_json_nonzero(node->certificate_ends_unix_s), "post_quantum",
        node_kind_serves(node->kind) ? json_boolean(node->post_quantum) : json_null());
}

json_t *status_view_json(const struct status_view *view)
{
    static const char *const healths[] = {"healthy", "degraded", "no leader", "no quorum"};
    char verdict[STATUS_VERDICT_ROOM];
    enum status_health health = status_view_verdict(view, verdict);
    struct counts counts = count_nodes(view);
    json_t *nodes = json_array();
    json_t *partitions = json_array();
    json_t *waits = json_array();

    for (unsigned i = 0; i < view->node_count; i++) {
        (void)json_array_append_new(nodes, node_json(&view->nodes[i]));
        if (holds_format_back(view, &view->nodes[i])) {
            (void)json_array_append_new(waits, cli_json_text(view->nodes[i].name));
        }
    }
    for (unsigned i = 0; i < view->partition_count; i++) {
        (void)json_array_append_new(
            partitions, json_pack("{s:o, s:I}", "name", cli_json_text(view->partitions[i].name),
                                  "keys", (json_int_t)view->partitions[i].keys));
    }
    return json_pack(
        "{s:o, s:s, s:o, s:i, s:i, s:I, s:I, s:I, s:I, s:I, s:I, s:i, s:o, s:o, s:i, s:o, s:o, "
        "s:I, s:i, s:o, s:o, s:o, s:o, s:I, s:I, s:o}",
        "cluster", cli_json_text(view->cluster), "health", healths[health], "verdict",
        cli_json_text(verdict), "voters", (int)counts.voters, "voters_alive", (int)counts.answering,
        "revision", (json_int_t)view->revision, "term", (json_int_t)view->term, "generation",
        (json_int_t)view->generation, "last_index", (json_int_t)view->last_index, "records",
        (json_int_t)view->record_count, "data_bytes", (json_int_t)view->data_size, "clients",
        (int)view->client_count, "nodes", nodes, "partitions", partitions, "partitions_max",
        (int)view->partitions_max, "format", cli_json_nonzero(view->format), "format_waits_for",
        waits, "lost_revision", (json_int_t)view->lost_revision, "can_lose",
        (int)status_view_reserve(view).spare, "forged_by", cli_json_text(view->forged_by),
        "authority_ends_unix_s", cli_json_nonzero(view->authority_ends_unix_s),
        "client_ends_unix_s", cli_json_nonzero(view->client_ends_unix_s), "client_ends",
        cli_json_text(view->client_ends), "store_bytes", (json_int_t)view->store_size,
        "store_bytes_max", (json_int_t)view->store_size_max, "owner_ends_unix_s",
        cli_json_nonzero(view->owner_ends_unix_s));
}
