/* Describes faults as plans and command lines give them: the known kinds, their parameters, and
 * their targets. This module does nothing to a node. Thread: any. */
#ifndef QH_CHAOS_FAULT_H
#define QH_CHAOS_FAULT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"

#define FAULT_DURATION_MAX_S 86400u /* a day */

enum fault_kind {
    FAULT_KILL,      /* SIGKILL, and the node is started again at the end */
    FAULT_POWER,     /* the same, on all targets at the same moment */
    FAULT_FREEZE,    /* SIGSTOP and SIGCONT */
    FAULT_RESTART,   /* an orderly stop and a start */
    FAULT_CUT,       /* no packets between the target and the other nodes */
    FAULT_CUT_LINK,  /* no packets between two nodes */
    FAULT_DELAY,     /* packets delayed by some milliseconds each way */
    FAULT_LOSS,      /* a percentage of the packets dropped each way */
    FAULT_BANDWIDTH, /* a limit of kbit/s each way */
    FAULT_FORGET,    /* no packets on the connections that are open at the beginning */
    FAULT_DNS_HANG,  /* the node's DNS queries get no answer */
    FAULT_DNS_FAIL,  /* they fail at once */
    FAULT_FULL_DISK,
    FAULT_SLOW_DISK, /* a limit of one I/O operation per so many milliseconds */
    FAULT_HUNG_DISK, /* no write of the node finishes */
    FAULT_CLOCK,     /* the node's clock is ahead or behind */
    FAULT_TRANSFER,  /* the leadership moves to another node */
    FAULT_REPLACE,   /* the node loses its data, and a new one takes its place */
    FAULT_FADE,      /* the line of the target's host loses packets, and then fails */
    FAULT_RECOVER,   /* the target misses changes, and is then the only node that is left */
    FAULT_RESTORE,   /* all nodes lose their data, and the target gets an older backup */
    FAULT_KINDS,
};

/* The unit of a fault's amount. */
enum fault_unit {
    FAULT_UNIT_NONE,
    FAULT_UNIT_MS,
    FAULT_UNIT_PERCENT,
    FAULT_UNIT_S,
    FAULT_UNIT_KBIT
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

/* Parse an amount in the unit of @kind: "50ms" or "2s", "20%", "1h" or "-1h", "64kbit" or "2Mbit".
 * Returns false if @text is malformed or out of range, or if the kind has no amount. */
bool fault_read_amount(enum fault_kind kind, const char *text, int64_t *ret_amount);
/* Describe the amounts that fault_read_amount() accepts. Returns "" if the kind has no amount. */
const char *fault_amount_help(enum fault_kind kind);

/* Does the fault change the traffic between nodes? */
bool fault_is_network(enum fault_kind kind);
/* Does the fault make packets between nodes wait? */
bool fault_holds_packets(enum fault_kind kind);
bool fault_is_dns(enum fault_kind kind);
/* Does the cluster begin a new generation, which lacks acknowledged changes? */
bool fault_loses_changes(enum fault_kind kind);
/* Would the two faults disturb each other at the same node? */
bool fault_excludes(enum fault_kind one, enum fault_kind other);
/* Must the cluster expect to lose the targets while the fault lasts? A short delay, for example,
 * takes no node away. */
bool fault_takes_nodes(const struct fault *fault);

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
