/* The cluster as `quadhsm cluster status` shows it. See view.h. */
#include "cli/status/view.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "cli/core/cli.h"
#include "cli/status/faults.h"
#include "health/describe.h"
#include "health/digest.h"
#include "health/roster.h"
#include "hsm/formats.h"

/* ---- what the builds support ---- */

void status_view_format(const struct facts *facts, char ret_text[FACTS_TEXT_ROOM])
{
    unsigned newest = facts_newest_format(facts);
    struct roster waits = {0};

    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        if (facts_holds_format_back(facts, node)) {
            roster_add(&waits, node->connected ? "%s (reads %u)" : "%s (not connected)", node->name,
                       node->format);
        }
    }
    if (facts->format == 0) {
        ret_text[0] = '\0';
    } else if (newest == facts->format) {
        (void)snprintf(ret_text, FACTS_TEXT_ROOM, "format %u, %s", facts->format,
                       facts->format_held ? "held; all nodes read it" : "which all nodes read");
    } else if (facts->format_held && facts->format_limit < newest && waits.length == 0) {
        (void)snprintf(ret_text, FACTS_TEXT_ROOM, "format %u, held; %u is ready", facts->format,
                       newest);
    } else {
        (void)snprintf(ret_text, FACTS_TEXT_ROOM, "format %u%s; format %u%s%s", facts->format,
                       facts->format_held && facts->format_limit < newest ? ", held" : "", newest,
                       waits.length > 0 ? " waits for " : "", waits.text);
    }
}

void status_view_post_quantum(const struct facts *facts, char ret_text[FACTS_TEXT_ROOM])
{
    struct roster waits = {0};
    bool one_can = false;

    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        one_can = one_can || node->post_quantum;
        if (node_kind_serves(node->kind) && !node->post_quantum) {
            roster_add(&waits, "%s", node->name);
        }
    }
    ret_text[0] = '\0';
    if (one_can && waits.length > 0) {
        (void)snprintf(ret_text, FACTS_TEXT_ROOM, "post-quantum keys wait for OpenSSL 3.5 on %s",
                       waits.text);
    } else if (facts->post_quantum_held) {
        (void)snprintf(ret_text, FACTS_TEXT_ROOM, "post-quantum keys wait for " FORMATS_FINALIZE);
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

static enum output_style verdict_style(enum verdict_health health)
{
    return health == VERDICT_HEALTHY    ? STYLE_GOOD
           : health == VERDICT_DEGRADED ? STYLE_WARN
                                        : STYLE_BAD;
}

static void cell_round_trip(struct table *table, const struct facts_node *node)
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
static void cell_lag(struct table *table, const struct facts *facts, const struct facts_node *node)
{
    bool answered = facts_answered(node) && !node->left_out;
    uint64_t lag = answered ? facts->revision - node->revision : node->entries_behind;

    if (facts_disk_trouble(node) != NULL) {
        table_cell(table, STYLE_BAD, "%s", facts_disk_trouble(node));
    } else if (node->condition.catching_up) {
        table_cell(table, STYLE_WARN, "catching up, %u %%", node->condition.catch_up_percent);
    } else if (!answered && !(node->behind_known && node->connected)) {
        table_cell(table, STYLE_DIM, "-");
    } else if (lag == 0) {
        table_cell(table, STYLE_DIM, "in step");
    } else {
        table_cell(table, STYLE_WARN, "%" PRIu64 " %sbehind", lag, answered ? "" : "entries ");
    }
}

static enum output_style state_style(const struct facts *facts, const struct facts_node *node)
{
    return faults_level_style(describe_state(facts, node).level);
}

static void add_node_row(struct table *table, const struct facts *facts,
                         const struct facts_node *node, const struct output *output)
{
    const char *leader = output->utf8 ? "\xe2\x98\x85" : "*";
    const char *other = output->utf8 ? "\xe2\x97\x8f" : "-";

    table_cell(table, state_style(facts, node), "%s", node->leader ? leader : other);
    table_cell(table, STYLE_BOLD, "%s", node->name);
    table_cell(table, node->leader ? STYLE_BOLD : STYLE_DIM, "%s",
               describe_standing(node)[0] != '\0' || node->kind == NODE_KIND_HSM
                   ? describe_standing(node)
                   : node_kind_name(node->kind));
    table_cell(table, state_style(facts, node), "%s", describe_state(facts, node).text);
    cell_round_trip(table, node);
    if (facts_answered(node)) {
        table_cell(table, STYLE_PLAIN, "rev %" PRIu64, node->revision);
    } else {
        table_cell(table, STYLE_DIM, "-");
    }
    cell_lag(table, facts, node);
    table_cell(table, STYLE_DIM, "%s", node->address);
}

static void print_nodes(const struct facts *facts, uint64_t nodes, const struct output *output)
{
    static const char *const heads[] = {"", "", "", "", ">", ">", "", "", "", NULL};
    struct table table;
    const char *region = NULL;

    table_init(&table, heads);
    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        if ((nodes & FACTS_BIT(i)) == 0) {
            continue;
        }
        if (region == NULL || strcmp(region, node->region) != 0) {
            region = node->region;
            table_line(&table, STYLE_BOLD, region);
        }
        add_node_row(&table, facts, node, output);
    }
    table_print(&table, output, 2, false);
}

/* The replicas that are not ready come first, because a long list loses its end. */
static void add_replicas_row(struct table *table, const struct facts *facts, uint64_t nodes,
                             uint64_t ready)
{
    const struct facts_node *nearest = &facts->nodes[__builtin_ctzll(ready != 0 ? ready : nodes)];
    const struct facts_node *oldest = nearest;
    struct roster names = {0};

    for (unsigned i = 0; i < facts->node_count; i++) {
        if ((nodes & ~ready & FACTS_BIT(i)) != 0) {
            roster_add(&names, "%s (%s)", facts->nodes[i].name,
                       describe_trouble(facts, &facts->nodes[i]));
        }
    }
    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        if ((ready & FACTS_BIT(i)) != 0) {
            roster_add(&names, "%s", node->name);
            nearest = node->round_trip_ms < nearest->round_trip_ms ? node : nearest;
        }
        if ((nodes & FACTS_BIT(i)) != 0 && facts_answered(node) &&
            node->revision < oldest->revision) {
            oldest = node;
        }
    }
    table_cell(table, STYLE_BOLD, "%s", nearest->region);
    table_cell(table,
               ready == nodes ? STYLE_GOOD
               : ready != 0   ? STYLE_WARN
                              : STYLE_BAD,
               "%u of %u", facts_count(ready), facts_count(nodes));
    cell_round_trip(table, nearest);
    cell_lag(table, facts, oldest);
    table_cell(table, STYLE_PLAIN, "%s", names.text);
}

static void print_replicas(const struct facts *facts, const struct outlook *outlook,
                           const struct output *output)
{
    static const char *const heads[] = {"replicas in", ">ready", ">nearest", ">",
                                        "most lag",    "nodes",  NULL};
    struct table table;

    table_init(&table, heads);
    for (uint64_t left = outlook->replicas; left != 0;) {
        uint64_t nodes = left & facts_region(facts, facts_first_region(facts, left));

        add_replicas_row(&table, facts, nodes, nodes & outlook->replicas_ready);
        left &= ~nodes;
    }
    table_print(&table, output, 0, true);
}

static void print_partitions(const struct facts *facts, const struct output *output)
{
    bool keys = facts->partitions[0].keys_known;
    const char *const heads[] = {"partition", keys ? ">keys" : ">objects", NULL};
    struct table table;

    if (facts->partition_count == 0) {
        (void)fputs("no partition yet: `quadhsm partition create NAME` makes one\n", output->out);
        return;
    }
    table_init(&table, heads);
    for (unsigned i = 0; i < facts->partition_count; i++) {
        table_cell(&table, STYLE_PLAIN, "%s", facts->partitions[i].name);
        table_cell(&table, STYLE_PLAIN, "%" PRIu64,
                   keys ? facts->partitions[i].keys : facts->partitions[i].objects);
    }
    table_print(&table, output, 0, true);
}

/* Print nothing if the text is empty. */
__attribute__((format(printf, 3, 4))) static void
print_line(const struct output *output, enum output_style style, const char *format, ...)
{
    char text[2 * FINDING_TEXT_ROOM + 2];
    char safe[sizeof(text)];

    TEXT_FORMAT(text, sizeof(text), format);
    if (text[0] != '\0') {
        output_safe(text, strlen(text), safe, sizeof(safe));
        (void)fprintf(output->out, "%s%s%s\n", output_style(output, style), safe,
                      output_plain(output));
    }
}

static void print_findings(const struct facts *facts, const struct findings *findings,
                           const struct output *output)
{
    JSON_SCOPED json_t *notices = faults_notices_json(facts);

    for (unsigned i = 0; i < findings->count; i++) {
        struct finding entry;

        /* The versions have a line already. */
        if (digest_entry(facts, findings, i, &entry) && entry.kind != FINDING_VERSIONS) {
            print_line(output, faults_level_style(entry.level), "%s: %s", entry.what, entry.advice);
        }
    }
    faults_print_notices(notices, output);
}

void status_view_print(const struct facts *facts, const struct verdict *verdict,
                       const struct output *output)
{
    char text[FACTS_TEXT_ROOM];
    char size[32];

    output_safe(facts->cluster, strlen(facts->cluster), text, sizeof(text));
    (void)fprintf(output->out, "%s%s%s  ", output_style(output, STYLE_BOLD), text,
                  output_plain(output));
    print_line(output, verdict_style(verdict->health), "%s", verdict->headline);
    status_view_size(facts->data_size, size, sizeof(size));
    print_line(output, STYLE_DIM,
               "revision %" PRIu64 ", term %" PRIu64 ", generation %" PRIu64
               ", %u client%s, %" PRIu64 " records of %s",
               facts->revision, facts->term, facts->generation, facts->client_count,
               facts->client_count == 1 ? "" : "s", facts->record_count, size);
    (void)facts_versions(facts, text);
    print_line(output, STYLE_DIM, "%s", text);
    status_view_format(facts, text);
    print_line(output, STYLE_DIM, "%s", text);
    status_view_post_quantum(facts, text);
    print_line(output, STYLE_DIM, "%s", text);
    facts_placement(facts, text);
    print_line(output, STYLE_DIM, "%s", text);
    facts_master_key_age(&facts->master_key, text);
    print_line(output, STYLE_DIM, "%s", text);
    print_findings(facts, &verdict->findings, output);
    (void)fputc('\n', output->out);
    if (facts->node_count > DIGEST_ROWS_MAX && verdict->outlook.replicas != 0) {
        print_nodes(facts, ~verdict->outlook.replicas, output);
        (void)fputc('\n', output->out);
        print_replicas(facts, &verdict->outlook, output);
    } else {
        print_nodes(facts, facts_all(facts), output);
    }
    for (unsigned i = 0; i < facts->gateways.count; i++) {
        const struct facts_gateway *gateway = &facts->gateways.all[i];

        (void)fputs(i == 0 ? "\n" : "", output->out);
        print_line(output, gateway->missing ? STYLE_BAD : STYLE_PLAIN, "gateway %s: %s",
                   gateway->name, facts_gateway_seen(gateway, text));
    }
    (void)fputc('\n', output->out);
    print_partitions(facts, output);
}

void status_view_print_nodes(const struct facts *facts, const struct output *output)
{
    static const char *const heads[] = {"node",        "region",  "role",    "state",
                                        ">round trip", ">jitter", "address", NULL};
    struct table table;

    table_init(&table, heads);
    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        table_cell(&table, STYLE_BOLD, "%s", node->name);
        table_cell(&table, STYLE_PLAIN, "%s", node->region);
        table_cell(&table, STYLE_PLAIN, "%s%s%s", node_kind_name(node->kind),
                   describe_standing(node)[0] != '\0' ? ", " : "", describe_standing(node));
        table_cell(&table, state_style(facts, node), "%s", describe_state(facts, node).text);
        cell_round_trip(&table, node);
        table_cell(&table, STYLE_DIM, "%s", node->address);
    }
    table_print(&table, output, 0, true);
}

/* ---- JSON ---- */

static json_t *node_json(const struct facts *facts, const struct facts_node *node)
{
    bool reached = facts_answered(node);

    return json_pack(
        "{s:o, s:o, s:o, s:s, s:b, s:b, s:b, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:b, s:b, "
        "s:o, s:o, s:o, s:b, s:o, s:b, s:b}",
        "node", cli_json_text(node->name), "version", cli_json_maybe_text(node->version), "region",
        cli_json_text(node->region), "role", node_kind_name(node->kind), "voter", node->voter,
        "leader", node->leader, "connected", node->connected, "state",
        describe_state(facts, node).text, "round_trip_ms",
        reached ? json_real(node->round_trip_ms) : json_null(), "jitter_ms",
        reached ? json_real(node->jitter_ms) : json_null(), "revision",
        reached ? json_integer((json_int_t)node->revision) : json_null(), "entries_behind",
        node->behind_known ? json_integer((json_int_t)node->entries_behind) : json_null(),
        "address", cli_json_text(node->address), "format", cli_json_nonzero(node->format),
        "clock_ms", node->clock_known ? json_integer((json_int_t)node->clock_ms) : json_null(),
        "drained", (int)node->drained, "disk_full", (int)node->disk_full, "certificate_ends_unix_s",
        cli_json_nonzero(node->certificate_ends_unix_s), "post_quantum",
        node_kind_serves(node->kind) ? json_boolean(node->post_quantum) : json_null(), "condition",
        faults_condition_json(facts, node), "spare", (int)(node->kind == NODE_KIND_SPARE),
        "raft_id", cli_json_nonzero(node->raft_id), "vote_moved", (int)node->vote_moved, "stolen",
        (int)node->stolen);
}

json_t *status_view_nodes_json(const struct facts *facts)
{
    json_t *nodes = json_array();

    for (unsigned i = 0; i < facts->node_count; i++) {
        (void)json_array_append_new(nodes, node_json(facts, &facts->nodes[i]));
    }
    return nodes;
}

/* The released field "keys" counts objects. */
static json_t *partition_json(const struct facts_partition *partition)
{
    return json_pack(
        "{s:o, s:I, s:I, s:o}", "name", cli_json_text(partition->name), "keys",
        (json_int_t)partition->objects, "objects", (json_int_t)partition->objects, "key_count",
        partition->keys_known ? json_integer((json_int_t)partition->keys) : json_null());
}

json_t *status_view_json(const struct facts *facts, const struct verdict *verdict)
{
    const struct outlook *outlook = &verdict->outlook;
    json_t *nodes = status_view_nodes_json(facts);
    json_t *partitions = json_array();
    json_t *waits = json_array();

    for (unsigned i = 0; i < facts->node_count; i++) {
        if (facts_holds_format_back(facts, &facts->nodes[i])) {
            (void)json_array_append_new(waits, cli_json_text(facts->nodes[i].name));
        }
    }
    for (unsigned i = 0; i < facts->partition_count; i++) {
        (void)json_array_append_new(partitions, partition_json(&facts->partitions[i]));
    }
    return json_pack(
        "{s:o, s:s, s:b, s:o, s:o, s:i, s:i, s:I, s:I, s:I, s:I, s:I, s:I, s:i, s:o, s:o, s:i, "
        "s:o, s:o, "
        "s:I, s:i, s:o, s:o, s:o, s:o, s:I, s:I, s:o, s:o, s:o, s:I, s:i, s:i, s:o, s:o, s:o, s:b}",
        "cluster", cli_json_text(facts->cluster), "health", verdict_health_name(verdict->health),
        "frozen", (int)facts->frozen, "freeze_revision", cli_json_nonzero(facts->freeze_revision),
        "verdict", cli_json_text(verdict->headline), "voters", (int)outlook->voters, "voters_alive",
        (int)outlook->answering, "revision", (json_int_t)facts->revision, "term",
        (json_int_t)facts->term, "generation", (json_int_t)facts->generation, "last_index",
        (json_int_t)facts->last_index, "records", (json_int_t)facts->record_count, "data_bytes",
        (json_int_t)facts->data_size, "clients", (int)facts->client_count, "nodes", nodes,
        "partitions", partitions, "partitions_max", (int)facts->partitions_max, "format",
        cli_json_nonzero(facts->format), "format_waits_for", waits, "lost_revision",
        (json_int_t)facts->lost_revision, "can_lose", (int)outlook->spare, "forged_by",
        cli_json_text(facts->forged_by), "authority_ends_unix_s",
        cli_json_nonzero(facts->authority_ends_unix_s), "client_ends_unix_s",
        cli_json_nonzero(facts->client_ends_unix_s), "client_ends",
        cli_json_text(facts->client_ends), "store_bytes", (json_int_t)facts->store_size,
        "store_bytes_max", (json_int_t)facts->store_size_max, "owner_ends_unix_s",
        cli_json_nonzero(facts->owner_ends_unix_s), "findings",
        faults_json(facts, &verdict->findings), "preferred",
        CLI_JSON_LIST(facts->preferred, facts->preferred_count, cli_json_text), "repair_after_s",
        (json_int_t)facts->repair_after_s, "replicas", (int)facts_count(outlook->replicas),
        "replicas_ready", (int)facts_count(outlook->replicas_ready), "gateways",
        faults_gateways_json(facts), "master_key", faults_master_key_json(&facts->master_key),
        "notices", faults_notices_json(facts), "format_held", (int)facts->format_held);
}
