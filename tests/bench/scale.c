/* qh-bench-scale stores 100,000 records of 1,500 bytes on one node and on three. It measures the
 * load time, the time until a stopped node is ready again, the memory overhead of a record, and
 * whether a commit waits for a snapshot. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/bench/bench.h"

static const char usage[] = "usage: qh-bench-scale [--records N] [--size BYTES] [--windows N]\n"
                            "                      [--nodes 1|3]\n"
                            "--windows: of one second each, with load, looked at for snapshots\n"
                            "--nodes: one of the two clusters alone\n";

#define FILL_OUTSTANDING 64u
#define LOAD_OUTSTANDING 8u
#define FILL_TIMEOUT_MS 1800000u
#define TURN_WINDOWS 4u

struct options {
    unsigned records, size, windows, nodes;
};

/* The load is measured in one-second windows. With many records and full load, some node is almost
 * always writing a snapshot. The reference windows therefore come from a second cluster without
 * the records, whose snapshots are small. The two clusters take turns. */
enum window_kind { WINDOW_FEW_RECORDS, WINDOW_NO_SNAPSHOT, WINDOW_SNAPSHOT, WINDOW_KINDS };
struct windows {
    struct series p50_ms, p99_ms, max_ms, rate;
};

static char directory[BENCH_PATH_SIZE];

static void remove_directory(void)
{
    driver_remove_tree(directory);
}

static double ask_status(struct cluster *cluster, unsigned index, const char *name)
{
    char line[CLIENT_LINE_MAX];

    if (!client_ask(&cluster->nodes[index].client, "status", 10000, line)) {
        bench_die("%s does not answer", cluster->nodes[index].name);
    }
    return series_parse_value(line, name, -1);
}

static double sum_status(struct cluster *cluster, const char *name)
{
    double sum = 0;

    for (unsigned i = 0; i < cluster->count; i++) {
        sum += ask_status(cluster, i, name);
    }
    return sum;
}

static void fill(struct cluster *cluster, const struct options *options)
{
    unsigned leader = cluster_wait_settled(cluster);
    char request[64];
    char line[CLIENT_LINE_MAX];
    struct load_figures figures;
    double begin_ms = bench_now_ms();

    (void)snprintf(request, sizeof request, "fill %u %u %u", options->records, FILL_OUTSTANDING,
                   options->size);
    if (!client_ask(&cluster->nodes[leader].client, request, FILL_TIMEOUT_MS, line) ||
        !series_parse_load(line, &figures) || figures.failed > 0) {
        bench_die("the records could not be written: %s", line);
    }
    (void)printf("  load:    %.1f s (%.0f records/s, %u outstanding)\n",
                 (bench_now_ms() - begin_ms) / 1000, figures.rate, FILL_OUTSTANDING);
}

/* A single node is ready when it leads and serves again. A node in a cluster is ready when it has
 * applied the whole log. */
static void restart(struct cluster *cluster)
{
    unsigned leader = cluster_wait_settled(cluster);
    unsigned index = cluster->count == 1 ? 0 : (leader + 1) % cluster->count;
    struct cluster_node *node = &cluster->nodes[index];
    double last = ask_status(cluster, leader, "last");
    double begin_ms;
    double listening_ms;

    client_close(&node->client);
    process_kill(&node->process);
    begin_ms = bench_now_ms();
    cluster_start_node(cluster, index);
    listening_ms = bench_now_ms();
    while (ask_status(cluster, index, "applied") < last ||
           (cluster->count == 1 && ask_status(cluster, index, "ready") < 1)) {
        bench_sleep_ms(5);
    }
    (void)printf("  restart: %.2f s until ready (%.2f s of it until the log is loaded; %.2f s of "
                 "processor time)\n",
                 (bench_now_ms() - begin_ms) / 1000, (listening_ms - begin_ms) / 1000,
                 bench_cpu_seconds(node->process.pid));
}

static void print_memory(const struct options *options, struct cluster *cluster, double empty_kib)
{
    unsigned leader = cluster_wait_settled(cluster);

    for (unsigned i = 0; i < cluster->count; i++) {
        double data_kib = ask_status(cluster, i, "data") / 1024;
        double resident_kib = bench_resident_kib(cluster->nodes[i].process.pid);

        (void)printf(
            "  memory:  %s %-8s %.0f MiB resident, %.0f MiB data in %.0f records; above data "
            "and an empty node\n           %.2f KiB for each of the %u\n",
            cluster->nodes[i].name, i == leader ? "(leader)" : "", resident_kib / 1024,
            data_kib / 1024, ask_status(cluster, i, "records"),
            (resident_kib - data_kib - empty_kib) / options->records, options->records);
    }
}

static void run_window(struct cluster *cluster, const struct options *options, bool filled,
                       struct windows windows[WINDOW_KINDS])
{
    unsigned leader = cluster_wait_settled(cluster);
    char request[64];
    char line[CLIENT_LINE_MAX];
    struct load_figures figures;
    double before = sum_status(cluster, "snapshots");
    bool busy = sum_status(cluster, "snapshotting") > 0;
    struct windows *window;

    (void)snprintf(request, sizeof request, "load 1 %u %u", LOAD_OUTSTANDING, options->size);
    if (!client_ask(&cluster->nodes[leader].client, request, 60000, line) ||
        !series_parse_load(line, &figures)) {
        bench_die("no load figures");
    }
    busy = busy || sum_status(cluster, "snapshots") > before ||
           sum_status(cluster, "snapshotting") > 0;
    window = &windows[!filled ? WINDOW_FEW_RECORDS : busy ? WINDOW_SNAPSHOT : WINDOW_NO_SNAPSHOT];
    series_add(&window->rate, figures.rate);
    series_add(&window->p50_ms, figures.p50_us / 1000);
    series_add(&window->p99_ms, figures.p99_us / 1000);
    series_add(&window->max_ms, figures.max_us / 1000);
}

static void print_windows(const struct windows windows[WINDOW_KINDS])
{
    static const char *const names[] = {"without the records", "without a snapshot",
                                        "with one under way"};

    (void)printf("  commits, %u outstanding, in windows of 1 s:\n"
                 "    %-20s %8s %10s %9s %9s %11s %11s %11s\n",
                 LOAD_OUTSTANDING, "", "windows", "commits/s", "p50 ms", "p99 ms", "max: median",
                 "max: p90", "max of all");
    for (unsigned i = 0; i < WINDOW_KINDS; i++) {
        (void)printf(
            "    %-20s %8u %10.0f %9.2f %9.2f %11.1f %11.1f %11.1f\n", names[i],
            windows[i].rate.count, series_quantile(&windows[i].rate, 0.5),
            series_quantile(&windows[i].p50_ms, 0.5), series_quantile(&windows[i].p99_ms, 0.5),
            series_quantile(&windows[i].max_ms, 0.5), series_quantile(&windows[i].max_ms, 0.9),
            series_quantile(&windows[i].max_ms, 1));
    }
    if (windows[WINDOW_SNAPSHOT].max_ms.count > 0) {
        (void)printf("    slowest commit of all with a snapshot under way, to the slowest without "
                     "the records: %.2f\n",
                     series_quantile(&windows[WINDOW_SNAPSHOT].max_ms, 1) /
                         series_quantile(&windows[WINDOW_FEW_RECORDS].max_ms, 1));
    }
}

/* A turn has several windows, so that it also covers the end of a snapshot. The last snapshot of a
 * turn must not slow the reference down. */
static void take_turns(struct cluster *cluster, const struct options *options)
{
    static struct cluster reference;
    static struct windows windows[WINDOW_KINDS];
    char name[32];

    (void)snprintf(name, sizeof name, "reference-%u", cluster->count);
    cluster_start(&reference, CLUSTER_QUADHSM, cluster->count, "region", directory, name);
    memset(windows, 0, sizeof windows);
    for (unsigned first = 0; first < options->windows; first += TURN_WINDOWS) {
        while (sum_status(cluster, "snapshotting") > 0) {
            bench_sleep_ms(20);
        }
        for (unsigned i = first; i < first + TURN_WINDOWS && i < options->windows; i++) {
            run_window(&reference, options, false, windows);
        }
        for (unsigned i = first; i < first + TURN_WINDOWS && i < options->windows; i++) {
            run_window(cluster, options, true, windows);
        }
    }
    cluster_stop(&reference);
    print_windows(windows);
}

static void run_cluster(unsigned count, const struct options *options)
{
    static struct cluster cluster;
    char name[16];
    double empty_kib;

    (void)printf("%u node%s, %u records of %u bytes\n", count, count == 1 ? "" : "s",
                 options->records, options->size);
    (void)snprintf(name, sizeof name, "scale-%u", count);
    cluster_start(&cluster, CLUSTER_QUADHSM, count, "region", directory, name);
    (void)cluster_wait_settled(&cluster);
    empty_kib = bench_resident_kib(cluster.nodes[0].process.pid);
    fill(&cluster, options);
    print_memory(options, &cluster, empty_kib);
    restart(&cluster);
    print_memory(options, &cluster, empty_kib);
    (void)fflush(stdout);
    take_turns(&cluster, options);
    print_memory(options, &cluster, empty_kib);
    cluster_stop(&cluster);
    (void)fflush(stdout);
}

static unsigned parse_count(const char *text)
{
    char *end;
    unsigned long value = strtoul(text, &end, 10);

    if (*text == '\0' || *end != '\0' || value < 1 || value > 10000000) {
        bench_die("not a number from 1: %s", text);
    }
    return (unsigned)value;
}

int main(int argc, char **argv)
{
    static const struct option names[] = {{"records", required_argument, NULL, 'r'},
                                          {"size", required_argument, NULL, 's'},
                                          {"windows", required_argument, NULL, 'w'},
                                          {"nodes", required_argument, NULL, 'n'},
                                          {NULL, 0, NULL, 0}};
    struct options options = {.records = 100000, .size = 1500, .windows = 60};
    int option;

    while ((option = getopt_long(argc, argv, "", names, NULL)) != -1) {
        switch (option) {
        case 'r':
            options.records = parse_count(optarg);
            break;
        case 's':
            options.size = parse_count(optarg);
            break;
        case 'w':
            options.windows = parse_count(optarg);
            break;
        case 'n':
            options.nodes = parse_count(optarg);
            break;
        default:
            (void)fputs(usage, stderr);
            return 2;
        }
    }
    if (options.nodes != 0 && options.nodes != 1 && options.nodes != BENCH_NODES) {
        (void)fputs(usage, stderr);
        return 2;
    }
    bench_make_dir(directory);
    (void)atexit(remove_directory);
    bench_print_load();
    if (options.nodes != BENCH_NODES) {
        run_cluster(1, &options);
    }
    if (options.nodes != 1) {
        run_cluster(BENCH_NODES, &options);
    }
    bench_print_load();
    return 0;
}
