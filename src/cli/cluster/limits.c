/* `quadhsm cluster limits` shows the limits of the cluster with their use, and changes them. */
#include <inttypes.h>

#include "cli/cluster/commands.h"
#include "cli/core/ask.h"
#include "cli/login/manager.h"
#include "cli/reach/cluster_state.h"
#include "cli/status/gather.h"
#include "cli/status/view.h"
#include "hsm/formats.h"
#include "client/core/error.h"

struct limit {
    const char *name; /* in JSON */
    const char *text;
    uint64_t used, limit;
    uint64_t most; /* the highest value that the limit can be set to */
    bool is_size;
};

/* An older node would ignore the limits of the audit trail, and report success. */
static int require_retention(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    int status = cluster_state_get(cli, "the cluster's state", &answer);

    if (status == EXIT_DONE && answer->cluster->format < formats_version(FEATURE_AUDIT_RETENTION)) {
        error_set_reason(DETAIL_REASON_UPGRADE_NEEDED);
        return output_fail(&cli->output, QH_EUNSUPPORTED,
                           "all nodes must run the new version before the audit trail has limits: "
                           "quadhsm cluster status names those that do not" FORMATS_IF_HELD,
                           "changing the limits");
    }
    return status;
}

static void add_cell(struct table *table, const struct limit *limit, uint64_t value)
{
    char size[32];

    if (limit->is_size) {
        status_view_size(value, size, sizeof(size));
        table_cell(table, STYLE_PLAIN, "%s", size);
    } else {
        table_cell(table, STYLE_PLAIN, "%" PRIu64, value);
    }
}

static void print_table(const struct output *output, const struct limit *limits, size_t count)
{
    static const char *const heads[] = {"what", ">used", ">limit", ">highest limit", NULL};
    struct table table;

    table_init(&table, heads);
    for (size_t i = 0; i < count; i++) {
        table_cell(&table, STYLE_BOLD, "%s", limits[i].text);
        add_cell(&table, &limits[i], limits[i].used);
        add_cell(&table, &limits[i], limits[i].limit);
        add_cell(&table, &limits[i], limits[i].most);
    }
    table_print(&table, output, 0, true);
}

static void print_json(const struct output *output, const struct limit *limits, size_t count)
{
    json_t *all = json_object();

    for (size_t i = 0; i < count; i++) {
        (void)json_object_set_new(all, limits[i].name,
                                  json_pack("{s:I, s:I, s:I}", "used", (json_int_t)limits[i].used,
                                            "limit", (json_int_t)limits[i].limit, "highest_limit",
                                            (json_int_t)limits[i].most));
    }
    output_json(output, all);
}

static uint64_t most_objects(const struct facts *view)
{
    uint64_t most = 0;

    for (unsigned i = 0; i < view->partition_count; i++) {
        most = view->partitions[i].objects > most ? view->partitions[i].objects : most;
    }
    return most;
}

static void print_limits(const struct output *output, const struct facts *view)
{
    const struct facts_trail *trail = &view->trail;
    const struct limit limits[] = {
        {"partitions", "partitions", view->partition_count, view->partitions_max, PARTITIONS_MAX,
         false},
        {"objects", "objects in a partition", most_objects(view), OBJECTS_MAX, OBJECTS_MAX, false},
        {"clients", "clients", view->client_count, CLIENTS_MAX, CLIENTS_MAX, false},
        {"nodes", "nodes", view->node_count, NODES_MAX, NODES_MAX, false},
        {"store_bytes", "size of the store", view->store_size, view->store_size_max,
         (uint64_t)STORE_SIZE_MAX_MIB << 20, true},
        {"audit_events", "events in the audit trail", trail->events, trail->events_max,
         AUDIT_RETENTION_MAX, false},
        {"audit_so_events", "older security officer events", trail->so_events,
         trail->officer_events_max, AUDIT_RETENTION_MAX, false},
        {"audit_po_events", "older partition officer events", trail->po_events,
         trail->officer_events_max, AUDIT_RETENTION_MAX, false},
    };
    size_t count = sizeof(limits) / sizeof(limits[0]);

    while (limits[count - 1].limit == 0) {
        count--; /* An older node does not report the last rows. */
    }
    if (output->json) {
        print_json(output, limits, count);
    } else {
        print_table(output, limits, count);
    }
}

int cluster_run_limits(struct cli *cli)
{
    static struct facts view; /* too large for the stack */
    Quadhsm__ClusterLimits limits = {
        .partitions_max = options_number(&cli->options, "partitions", 0),
        .store_max_mib = options_number(&cli->options, "store-mib", 0),
        .audit_events = options_number(&cli->options, "audit-events", 0),
        .audit_officer_events = options_number(&cli->options, "audit-officer-events", 0),
        .drop_unexported = options_flag(&cli->options, "drop-unexported")};
    bool of_trail = limits.audit_events > 0 || limits.audit_officer_events > 0;
    int status = cli_open(cli);
    enum qh_err err;

    if (status == EXIT_DONE && of_trail) {
        status = require_retention(cli);
    }
    if (status == EXIT_DONE &&
        (limits.partitions_max > 0 || limits.store_max_mib > 0 || of_trail)) {
        status = manager_ask(cli, QUADHSM__ROLE__ROLE_SO, CLI_OP(cluster_limits, &limits),
                             "changing the limits");
    }
    if (status != EXIT_DONE) {
        return status;
    }
    err = status_gather(cli->handle, (ProtobufCBinaryData){0}, &view);
    if (err == QH_OK && freshness_catch_up(&cli->freshness)) {
        err = status_gather(cli->handle, (ProtobufCBinaryData){0}, &view);
    }
    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "asking for the cluster's state");
    }
    /* The node that answered may not have applied the change yet. */
    if (limits.partitions_max > 0) {
        view.partitions_max = limits.partitions_max;
    }
    if (limits.store_max_mib > 0) {
        view.store_size_max = (uint64_t)limits.store_max_mib << 20;
    }
    if (limits.audit_events > 0) {
        view.trail.events_max = limits.audit_events;
    }
    if (limits.audit_officer_events > 0) {
        view.trail.officer_events_max = limits.audit_officer_events;
    }
    print_limits(&cli->output, &view);
    return EXIT_DONE;
}
