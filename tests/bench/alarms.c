/* Measures how often a healthy leader is replaced while other processes take all processor time. */
#include "tests/bench/bench.h"

#include <unistd.h>

#define BUSY_MAX 64u
#define BUSY_PER_PROCESSOR 4u

static pid_t start_busy(void)
{
    pid_t pid = driver_fork();

    if (pid == 0) {
        for (;;) {
            __asm__ volatile("");
        }
    }
    return pid;
}

static double read_term(struct cluster *cluster)
{
    unsigned leader = cluster_wait_settled(cluster);
    char line[CLIENT_LINE_MAX];

    if (!client_ask(&cluster->nodes[leader].client, "status", 10000, line)) {
        bench_die("the leader does not answer");
    }
    return series_parse_value(line, "term", 0);
}

unsigned alarms_busy_count(void)
{
    long processors = sysconf(_SC_NPROCESSORS_ONLN);
    unsigned count = BUSY_PER_PROCESSOR * (processors < 1 ? 1 : (unsigned)processors);

    return count < BUSY_MAX ? count : BUSY_MAX;
}

unsigned alarms_measure(struct cluster *cluster, unsigned seconds, unsigned outstanding,
                        struct load_figures *ret_figures)
{
    double term = read_term(cluster);
    unsigned leader = cluster_wait_settled(cluster);
    unsigned count = alarms_busy_count();
    pid_t busy[BUSY_MAX];

    for (unsigned i = 0; i < count; i++) {
        busy[i] = start_busy();
    }
    cluster_load(cluster, leader, seconds, outstanding, ret_figures);
    for (unsigned i = 0; i < count; i++) {
        driver_kill(&busy[i]);
    }
    return (unsigned)(read_term(cluster) - term);
}
