/* Describes faults as plans and command lines give them: the known kinds, their parameters, and
 * their targets. This module does nothing to a node. Thread: any. */
#ifndef QH_CHAOS_FAULT_H
#define QH_CHAOS_FAULT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"

#define FAULT_DURATION_MAX_S 86400u /* a day */

/* X(kind, name, default duration in seconds, unit of the amount, default amount, help text) */
#define FAULT_TABLE(X)                                                                             \
    X(KILL, "kill", 30, NONE, 0, "kill the node (SIGKILL), and start it again at the end")         \
    X(POWER, "power", 5, NONE, 0, "kill all targets at the same moment, and start them again")     \
    X(FREEZE, "freeze", 30, NONE, 0,                                                               \
      "freeze the node (SIGSTOP): connections stay, nobody answers")                               \
    X(RESTART, "restart", 0, NONE, 0, "stop the node in order, and start it again")                \
    X(CUT, "cut", 30, NONE, 0, "drop all packets between the target and the other nodes")          \
    X(CUT_LINK, "cut-link", 30, NONE, 0,                                                           \
      "drop all packets between two nodes; without --to: the leader")                              \
    X(DELAY, "delay", 30, MS, 100,                                                                 \
      "delay the packets between the target and the others, each way")                             \
    X(LOSS, "loss", 30, PERCENT, 10, "lose some of these packets, each way")                       \
    X(BANDWIDTH, "bandwidth", 30, KBIT, 1000, "limit the rate of these packets, each way")         \
    X(FORGET, "forget", 30, NONE, 0, "drop the packets of open connections; new connections work") \
    X(DNS_HANG, "dns-hang", 30, NONE, 0, "leave the node's DNS queries without an answer")         \
    X(DNS_FAIL, "dns-fail", 30, NONE, 0, "make the node's DNS queries fail at once")               \
    X(FULL_DISK, "full-disk", 30, NONE, 0, "fill the file system of the node's data")              \
    X(SLOW_DISK, "slow-disk", 30, MS, 50, "make each operation of the node's disk slower")         \
    X(HUNG_DISK, "hung-disk", 30, NONE, 0, "let no write to the node's disk finish")               \
    X(CLOCK, "clock", 30, S, 3600, "restart the node with another time, and again at the end")     \
    X(TRANSFER, "transfer", 0, NONE, 0, "make the target lead; of the leader: another node")       \
    X(REPLACE, "replace", 300, NONE, 0, "lose the node's data, and let a new node take its place") \
    X(FADE, "fade", 30, PERCENT, 30,                                                               \
      "the line of the target's hosts loses packets, and then fails")                              \
    X(RECOVER, "recover", 5, NONE, 0, "stop the node, then lose all others and recover from it")   \
    X(RESTORE, "restore", 5, NONE, 0,                                                              \
      "make a backup, then lose all nodes and restore it on this one")                             \
    X(FLAP, "flap", 30, MS, 3000, "cut the target off again and again, with short breaks")         \
    X(NARROW, "narrow", 30, BYTES, 1400, "drop large packets between the target and the others")   \
    X(PAUSE, "pause", 30, NONE, 0, "freeze the node, and let its kernel answer nothing either")    \
    X(OVERLOAD, "overload", 30, PERCENT, 90, "keep the node from running for most of the time")

#define FAULT_CONSTANT(kind, ...) FAULT_##kind,
enum fault_kind { FAULT_TABLE(FAULT_CONSTANT) FAULT_KINDS };

/* The unit of a fault's amount. */
enum fault_unit {
    FAULT_UNIT_NONE,
    FAULT_UNIT_MS,
    FAULT_UNIT_PERCENT,
    FAULT_UNIT_S,
    FAULT_UNIT_KBIT,
    FAULT_UNIT_BYTES
};

/* The direction of the affected packets, as the target sees them. */
enum fault_direction { FAULT_BOTH, FAULT_IN, FAULT_OUT };

struct fault {
    enum fault_kind kind;
    char target[NODE_NAME_LENGTH_MAX + 1]; /* a node, a region, "leader" or "all" */
    char to[NODE_NAME_LENGTH_MAX + 1]; /* only traffic with this node or region; "": all others */
    enum fault_direction direction;
    bool clients;   /* also traffic with clients */
    bool root_disk; /* permission to fill the root file system */
    int64_t amount; /* in the unit of the kind; 0 if the kind has no amount */
    uint32_t duration_s;
    uint32_t draw;    /* of a random round, to choose among the nodes of a role; else 0 */
    uint32_t pause_s; /* between this fault and the next fault */
    bool allow_loss;  /* permission to take more nodes than the cluster can lose */
};

/* Return a fault with the defaults of @kind and without a target. */
struct fault fault_default(enum fault_kind kind);

/* Return the name of @kind, such as "kill". */
const char *fault_name(enum fault_kind kind);
/* Return all names in the order of the kinds, terminated by NULL. */
const char *const *fault_names(void);
/* Return the description of @kind for the help text. */
const char *fault_summary(enum fault_kind kind);

/* Parse an amount in the unit of @kind: "50ms" or "2s", "20%", "1h" or "-1h", "64kbit" or "2Mbit",
 * "1400". Returns false if @text is malformed or out of range, or if the kind has no amount. */
bool fault_read_amount(enum fault_kind kind, const char *text, int64_t *ret_amount);
/* Describe the amounts that fault_read_amount() accepts. Returns "" if the kind has no amount. */
const char *fault_amount_help(enum fault_kind kind);

/* Does the fault change the traffic between nodes? */
bool fault_is_network(enum fault_kind kind);
/* Does the fault pass the packets between nodes through a queue? */
bool fault_holds_packets(enum fault_kind kind);
bool fault_is_dns(enum fault_kind kind);
/* Does the cluster begin a new generation, which lacks acknowledged changes? */
bool fault_loses_changes(enum fault_kind kind);
/* Would the two faults disturb each other at the same node? */
bool fault_excludes(enum fault_kind one, enum fault_kind other);
/* Must the cluster expect to lose the targets while the fault lasts? A short delay, for example,
 * takes no node away. */
bool fault_takes_nodes(const struct fault *fault);
/* Must clients also expect to lose the targets? A node that only lacks its peers or disk space
 * still uses keys. */
bool fault_stops_service(const struct fault *fault);

/* Some faults have a second phase: a fading line has failed, a flapping line works, and an
 * overloaded node runs. */
struct fault_phase {
    bool second;
    uint64_t until_ms; /* since the fault began; UINT64_MAX: until its end */
};

struct fault_phase fault_phase_at(const struct fault *fault, uint64_t elapsed_ms);

/* The names are "both", "in" and "out", terminated by NULL. */
extern const char *const fault_directions[];

/* Find @name in a list such as fault_names() or fault_directions. */
bool fault_find(const char *const *list, const char *name, unsigned *ret_index);

/* Append a fault to the file that the checker reads (doc/history.md). It began at @begin_ms
 * (clock_unix_ms()) and ends now. @target is a node, a region or "all". @to is the other side of a
 * network fault, or "". A line that cannot be written goes to standard error. */
void fault_log(const char *path, enum fault_kind kind, const char *target, const char *to,
               uint64_t begin_ms);

#endif
