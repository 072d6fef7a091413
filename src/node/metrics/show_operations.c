/* Writes the metrics of the operations that clients ask for, and the lengths of queues. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/scoped.h"
#include "node/login/pincache.h"
#include "node/metrics/opcount.h"
#include "node/metrics/show.h"
#include "node/request/workers.h"

static void show_counts(const struct show *show, const struct opcount *count, const char *partition)
{
    for (unsigned kind = 0; kind < OPCOUNT_KINDS; kind++) {
        for (unsigned i = 0; i < OPCOUNT_OUTCOMES; i++) {
            if (count->counts[kind][i] != 0) {
                promtext_value(show->text, (double)count->counts[kind][i], "operation",
                               opcount_kind(kind), "partition", partition, "outcome",
                               opcount_outcome((enum opcount_outcome)i), NULL);
            }
        }
    }
}

static void show_wrong_pins(const struct show *show, const struct opcount *count,
                            const char *partition)
{
    promtext_value(show->text, (double)count->wrong_pins, "partition", partition, NULL);
}

typedef void (*count_show)(const struct show *show, const struct opcount *count,
                           const char *partition);

/* Counts of deleted partitions are not shown. */
static void show_each(const struct show *show, struct opcount *count, count_show shower)
{
    const struct directory *directory;

    if (opcount_read(NULL, count)) {
        shower(show, count, "");
    }
    VIEW_SCOPED;
    directory = view_directory(show->node->view);
    for (unsigned i = 0; i < directory->partition_count; i++) {
        if (opcount_read(directory->partitions[i].id, count)) {
            shower(show, count, directory->partitions[i].name);
        }
    }
}

static void show_durations(const struct show *show, struct histogram_total *totals)
{
    opcount_read_durations(totals);
    promtext_family(show->text, "quadhsm_operation_duration_seconds", PROMTEXT_HISTOGRAM,
                    "Time from the arrival of a request to its answer.");
    for (unsigned kind = 0; kind < OPCOUNT_KINDS; kind++) {
        if (totals[kind].sum_ns != 0) {
            promtext_durations(show->text, &totals[kind], "operation", opcount_kind(kind));
        }
    }
}

static void show_queues(const struct show *show)
{
    const struct node_config *config = show->node->config;

    if (node_kind_serves(config->kind)) {
        show_gauge(show, "quadhsm_connections", "Client connections to this node.",
                   show->sample->connections);
        show_gauge(show, "quadhsm_connections_limit", "How many connections this node takes.",
                   config->connections_max);
        show_gauge(show, "quadhsm_cached_keys", "Keys that this node's threads have open.",
                   opcount_read_keys());
        show_gauge(show, "quadhsm_cached_logins",
                   "PINs that this node recognizes without computing their hash again.",
                   pincache_count(clock_monotonic_ms()));
    }
    if (show->node->workers != NULL) {
        struct backlog_load load = workers_load(show->node->workers);

        show_gauge(show, "quadhsm_workers", "Threads for operations that take long.",
                   workers_threads(show->node->workers));
        show_gauge(show, "quadhsm_workers_waiting_requests",
                   "Requests that wait for such a thread.", workers_queued(show->node->workers));
        show_gauge(show, "quadhsm_workers_wait_seconds",
                   "Time that the workers need for the pending requests.", load.wait_ms / 1000.0);
        promtext_single(show->text, "quadhsm_overload_refusals_total", PROMTEXT_COUNTER,
                        "Requests refused because they could not be finished in time.",
                        (double)load.refusals);
    }
    if (show->sample->member) {
        show_gauge(show, "quadhsm_changes_waiting",
                   "Changes of this node's clients that wait for the majority.",
                   show->sample->disk.proposals);
        promtext_single(show->text, "quadhsm_changes_refused_total", PROMTEXT_COUNTER,
                        "Changes refused because they could not be committed in time.",
                        (double)show->sample->disk.busy_proposals);
    }
}

void show_operations(const struct show *show)
{
    MEMORY_SCOPED struct histogram_total *totals = malloc(OPCOUNT_KINDS * sizeof *totals);
    MEMORY_SCOPED struct opcount *count = malloc(sizeof *count);

    if (totals == NULL || count == NULL) {
        show->text->err = QH_ENOMEM;
    } else {
        promtext_family(show->text, "quadhsm_operations_total", PROMTEXT_COUNTER,
                        "Requests that this node answered since its start.");
        show_each(show, count, show_counts);
        promtext_family(show->text, "quadhsm_wrong_pins_total", PROMTEXT_COUNTER,
                        "Logins that failed at this node since its start.");
        show_each(show, count, show_wrong_pins);
        show_durations(show, totals);
        show_queues(show);
    }
}
