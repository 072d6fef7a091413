/* Writes the metrics of a node. Each function writes a part. doc/metrics.md has the list.
 *
 * No metric names a key, a client or a user.
 *
 * Thread: any that is registered with view_thread_begin(). */
#ifndef QH_NODE_SHOW_H
#define QH_NODE_SHOW_H

#include "base/promtext.h"
#include "node/control/sample.h"
#include "node/request/node.h"

/* Sensors can take milliseconds to answer, and certificates must be parsed. These metrics are
 * therefore not read more often than this. */
#define SHOW_SLOW_MS 10000u

/* The cached text of the slow metrics. It is all zero at first. The caller must free() @base. */
struct show_slow {
    char *base;
    size_t size;
    uint64_t taken_ms;
};

struct show {
    const struct node *node;
    const struct sample *sample;
    struct promtext *text;
    struct show_slow *slow;
    uint64_t started_unix_s; /* start of the process */
};

void show_node(const struct show *show);       /* build, state, certificates */
void show_cluster(const struct show *show);    /* the log and the members */
void show_health(const struct show *show);     /* the verdict, and the conditions of the members */
void show_disk(const struct show *show);       /* space, writes, snapshots */
void show_partitions(const struct show *show); /* objects, logins */
void show_operations(const struct show *show); /* what clients ask for, and queues */
void show_process(const struct show *show);    /* memory, processor time, files */
void show_hardware(struct promtext *text, const char *sys); /* @sys: /sys/class, or a test's copy */

/* Write all metrics. Hardware metrics are written only if the configuration enables them. */
void show_all(const struct show *show);

static inline void show_gauge(const struct show *show, const char *name, const char *help,
                              double value)
{
    promtext_single(show->text, name, PROMTEXT_GAUGE, help, value);
}

#endif
