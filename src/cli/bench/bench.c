/* quadhsm bench: what a cluster does in a second, for this client, beside OpenSSL on this machine.
 */
#include <stdlib.h>

#include "base/text.h"
#include "cli/bench/kind.h"
#include "cli/core/cli.h"

#define KINDS_MAX 16u
#define SECONDS_DEFAULT 3u
#define THREADS_DEFAULT 8u

struct row {
    const struct bench_kind *kind;
    struct bench_result cluster, here;
};

/* Fill @rows with the operations of --operation, or with the default ones. Returns their count,
 * or 0 after it has reported a wrong name. */
static unsigned choose(struct cli *cli, struct row *rows)
{
    unsigned count = 0;
    const char *name;

    while ((name = options_many(&cli->options, "operation", count)) != NULL) {
        const struct bench_kind *kind = bench_kind_find(name);

        if (kind == NULL || count == KINDS_MAX) {
            (void)output_misuse(
                &cli->output,
                "--operation %s: name up to %u of rsa-2048, rsa-3072, rsa-4096, "
                "p-256, p-384, ed25519, ml-dsa-44, ml-dsa-65, ml-dsa-87, aes-gcm and hmac",
                name, KINDS_MAX);
            return 0;
        }
        rows[count++].kind = kind;
    }
    if (count > 0) {
        return count;
    }
    for (const struct bench_kind *kind = bench_kinds; kind->name != NULL; kind++) {
        if (kind->by_default) {
            rows[count++].kind = kind;
        }
    }
    return count;
}

static int measure(struct cli *cli, struct quadhsm_token *token, struct row *row)
{
    struct bench_extent extent = {options_number(&cli->options, "threads", THREADS_DEFAULT),
                                  options_number(&cli->options, "seconds", SECONDS_DEFAULT)};
    enum qh_err err = bench_kind_measure(row->kind, token, extent, &row->cluster);

    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "measuring %s", row->kind->name);
    }
    extent.seconds = 1;
    err = bench_kind_measure_here(row->kind, extent, &row->here);
    return err == QH_OK ? EXIT_DONE : output_fail(&cli->output, err, NULL, "measuring OpenSSL");
}

/* ---- printing ---- */

static json_t *nodes_json(const struct bench_result *result)
{
    json_t *nodes = json_object();

    for (unsigned i = 0; i < NODES_MAX && result->nodes[i].count > 0; i++) {
        (void)json_object_set_new(nodes, result->nodes[i].name,
                                  json_integer((json_int_t)result->nodes[i].count));
    }
    return nodes;
}

static json_t *row_json(const struct row *row, unsigned threads)
{
    const struct latency *latency = &row->cluster.latency;

    return json_pack("{s:s, s:i, s:I, s:I, s:I, s:I, s:o, s:o}", "operation", row->kind->name,
                     "threads", (int)threads, "per_second", (json_int_t)row->cluster.per_second,
                     "p50_us", (json_int_t)(latency_within_ns(latency, 0.5) / 1000), "p99_us",
                     (json_int_t)(latency_within_ns(latency, 0.99) / 1000), "failed",
                     (json_int_t)row->cluster.failed, "openssl_per_second",
                     row->here.latency.count > 0 ? json_integer((json_int_t)row->here.per_second)
                                                 : json_null(),
                     "nodes", nodes_json(&row->cluster));
}

static void nodes_text(const struct bench_result *result, char *ret_text, size_t room)
{
    ret_text[0] = '\0';
    for (unsigned i = 0; i < NODES_MAX && result->nodes[i].count > 0; i++) {
        (void)text_join(ret_text, room, ", ", "%s %.0f%%", result->nodes[i].name,
                        100.0 * (double)result->nodes[i].count / (double)result->latency.count);
    }
}

static void print_rows(const struct cli *cli, const struct row *rows, unsigned count)
{
    static const char *const heads[] = {"operation",     ">a second",   ">p50 ms", ">p99 ms",
                                        ">OpenSSL here", "answered by", NULL};
    struct table table;

    table_init(&table, heads);
    for (unsigned i = 0; i < count; i++) {
        const struct latency *latency = &rows[i].cluster.latency;
        char nodes[TABLE_CELL_ROOM];

        nodes_text(&rows[i].cluster, nodes, sizeof nodes);
        table_cell(&table, STYLE_PLAIN, "%s", rows[i].kind->title);
        table_cell(&table, STYLE_BOLD, "%.0f", rows[i].cluster.per_second);
        table_cell(&table, STYLE_PLAIN, "%.2f", (double)latency_within_ns(latency, 0.5) / 1e6);
        table_cell(&table, STYLE_PLAIN, "%.2f", (double)latency_within_ns(latency, 0.99) / 1e6);
        if (rows[i].here.latency.count > 0) {
            table_cell(&table, STYLE_DIM, "%.0f", rows[i].here.per_second);
        } else {
            table_cell(&table, STYLE_DIM, "%s", "too old");
        }
        table_cell(&table, STYLE_PLAIN, "%s", nodes);
    }
    table_print(&table, &cli->output, 0, true);
}

/* EXIT_FAILED if an operation failed. */
static int report(const struct cli *cli, const struct row *rows, unsigned count)
{
    unsigned threads = options_number(&cli->options, "threads", THREADS_DEFAULT);
    json_t *list = json_array();
    int status = EXIT_DONE;

    for (unsigned i = 0; i < count; i++) {
        (void)json_array_append_new(list, row_json(&rows[i], threads));
    }
    output_json_only(&cli->output, list);
    if (!cli->output.json) {
        print_rows(cli, rows, count);
    }
    for (unsigned i = 0; i < count; i++) {
        if (rows[i].cluster.failed > 0) {
            status = output_fail(&cli->output, rows[i].cluster.err, rows[i].cluster.detail,
                                 "%llu times %s", (unsigned long long)rows[i].cluster.failed,
                                 rows[i].kind->name);
        }
    }
    return status;
}

static int run_bench(struct cli *cli)
{
    MEMORY_SCOPED struct row *rows = calloc(KINDS_MAX, sizeof *rows);
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    unsigned count = rows != NULL ? choose(cli, rows) : 0;
    int status = rows == NULL ? output_fail(&cli->output, QH_ENOMEM, NULL, "measuring")
                 : count == 0 ? EXIT_USAGE
                              : cli_open_logged_in(cli, QUADHSM_CO, &token);

    for (unsigned i = 0; status == EXIT_DONE && i < count; i++) {
        status = measure(cli, token, &rows[i]);
    }
    return status == EXIT_DONE ? report(cli, rows, count) : status;
}

static const struct option_spec options[] = {
    OPT_MANY("operation", "NAME",
             "rsa-2048, p-256, aes-gcm (the default), rsa-3072,\n"
             "                              rsa-4096, p-384, ed25519, hmac, ml-dsa-44,\n"
             "                              ml-dsa-65 or ml-dsa-87"),
    OPT_NUMBER("threads", "N", 1, BENCH_THREADS_MAX,
               "how many threads work at the same time (default: 8)"),
    OPT_NUMBER("seconds", "N", 1, 3600, "how long each operation runs (default: 3)"),
    OPT_END,
};

const struct command bench_commands[] = {
    {"bench", "", "", 0, 0, "Measure how fast the cluster is for this machine.",
     "Threads repeat each operation with a key of its own, of which the cluster keeps nothing. "
     "The\n"
     "load is real: other clients notice it. \"OpenSSL here\" is the rate of the same threads "
     "with\n"
     "OpenSSL on this machine, without a cluster.\n\n"
     "The output has the rate of each operation, the time within which half and 99 % of\n"
     "the calls were answered, and the nodes that answered. If this machine's OpenSSL\n"
     "lacks an algorithm, its rate is \"too old\", and null in JSON.",
     "quadhsm bench --partition payments --threads 32", options, cli_co_options, run_bench},
    {.run = NULL},
};
