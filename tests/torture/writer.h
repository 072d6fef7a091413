/* Writes continuously through every node of a cluster, and remembers each acknowledged write.
 *
 * Each write has a random id and a key of its own, made of the id. A write whose outcome is
 * unknown, or whose connection broke, is retried at another node under the same id, until it is
 * known to have happened.
 *
 *    FREE --> SENT --applied------------------------------> FREE, acknowledged
 *              |  ^
 *       broken |  | after a while, at another node
 *              v  |
 *            WAITING
 *
 *    SENT --duplicate--> CHECKING --key present-----------> FREE, acknowledged
 *                           | key absent
 *                           v
 *                      CHECKING_ANSWER --empty answer-----> FREE, refused for good
 *                                      --anything else----> FREE, a violation
 *
 * Thread: one, that of its cluster. */
#ifndef QH_TESTS_TORTURE_WRITER_H
#define QH_TESTS_TORTURE_WRITER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/torture/cluster.h"

#define WRITER_REQUESTS_MAX 2048u

struct writer_options {
    unsigned outstanding; /* at one node */
    unsigned rate;        /* writes a second in all, 0: as fast as it goes */
    unsigned value_size;  /* bytes */
    unsigned timeout_max_ms;
    uint64_t seed; /* of the time-outs */
};

struct writer_ack {
    uint8_t id[ONCE_ID_SIZE];
    uint64_t revision;
};

enum writer_state {
    WRITER_FREE,
    WRITER_SENT,
    WRITER_WAITING,
    WRITER_CHECKING,
    WRITER_CHECKING_ANSWER
};

struct writer_request {
    enum writer_state state;
    uint8_t id[ONCE_ID_SIZE];
    unsigned node; /* the node of the last attempt */
    unsigned attempts;
    uint64_t begin_ns;
    uint64_t retry_ns;
};

struct writer_counters {
    uint64_t acknowledged; /* including duplicates */
    uint64_t retried;      /* attempts beyond the first */
    uint64_t duplicates;   /* retries whose write had already happened */
    uint64_t refused;      /* reported as refused for good */
    uint64_t failed;       /* answers "failed", each tried again */
    uint64_t violations;   /* answers that must never come; the first is printed */
};

struct writer {
    struct cluster *cluster;
    struct writer_options options;
    struct writer_counters counters;
    bool on; /* whether to start new writes */
    struct writer_request requests[WRITER_REQUESTS_MAX];
    unsigned busy;
    unsigned outstanding[CLUSTER_NODES_MAX];
    unsigned next_node;
    unsigned short random[3]; /* state of nrand48() */
    uint64_t paced_ns;
    double credit; /* writes that may begin now */
    struct writer_ack *acks;
    size_t ack_count, ack_room;
    uint8_t (*refused)[ONCE_ID_SIZE];
    size_t refused_count, refused_room;
    uint64_t acks_of[CLUSTER_NODES_MAX]; /* through that node */
    uint64_t last_ack_ns;
    uint64_t pause_ns; /* longest time without an acknowledged write since writer_watch() */
};

/* Takes over the callbacks of @cluster. */
void writer_init(struct writer *writer, struct cluster *cluster, struct writer_options options);
void writer_close(struct writer *writer);

/* Take over the acknowledged writes of another writer in the same cluster. */
void writer_adopt(struct writer *writer, const struct writer_ack *acks, size_t count);

/* Start measuring the longest pause, or return it in nanoseconds. */
void writer_watch(struct writer *writer);
uint64_t writer_watched(const struct writer *writer);

/* Poll until @count more writes are acknowledged. */
bool writer_wait_acks(struct writer *writer, uint64_t count, unsigned timeout_ms);
/* Stop starting writes, and poll until every pending write has an outcome. */
bool writer_drain(struct writer *writer, unsigned timeout_ms);

/* Ask every running node for every acknowledged key and its revision, and for every key that
 * was refused, which must be absent. Returns how many answers are wrong; the first are printed. */
uint64_t writer_verify(struct writer *writer, unsigned timeout_ms);

/* Save the acknowledged keys in the format that qh-keys reads. */
bool writer_save(const struct writer *writer, const char *path);

#endif
