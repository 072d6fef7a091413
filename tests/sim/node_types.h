/* Defines the state of a simulated server, which has a durable disk and a volatile process. The
 * functions are in node.h, disk.h and process.h. */
#ifndef QH_SIM_NODE_TYPES_H
#define QH_SIM_NODE_TYPES_H

#include <raft.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "raft-glue/disk/counters.h"
#include "raft-glue/entry/store_digest.h"
#include "raft-glue/guard/guard.h"
#include "raft-glue/io/log_spool.h"
#include "raft-glue/lead/driver.h"
#include "raft-glue/log/fsm.h"
#include "raft-glue/log/lag.h"
#include "raft-glue/log/propose.h"
#include "tests/sim/arena.h"
#include "tests/sim/scenario.h"

/* A Raft configuration that is stored outside any process. Names are derived from ids. */
struct disk_configuration {
    unsigned count;
    raft_id ids[SCENARIO_NODES_MAX];
    int roles[SCENARIO_NODES_MAX];
};

struct disk_entry {
    raft_term term;
    unsigned short type;
    size_t size;
    void *base;
};

struct disk_snapshot {
    raft_index index;
    raft_term term;
    raft_index configuration_index;
    struct disk_configuration configuration;
    size_t size;
    void *base;
};

/* How far the log was applied. */
struct disk_note {
    raft_index index;
    raft_term term;
    uint64_t position; /* in the history */
};

struct disk_operation;

struct disk {
    /* Durable. */
    raft_term term;
    raft_id vote;
    raft_index first; /* index of log[0] */
    struct disk_entry *log;
    size_t count, room;
    struct disk_snapshot *snapshot; /* or NULL */
    struct disk_note note;          /* survives the death of the process */
    struct disk_note synced_note;   /* survives a power failure */
    struct disk_note syncing_note;  /* on its way to the disk */
    bool member;                    /* it has held a log */
    bool shifted; /* a lost truncation has left entries at wrong indexes, as raft_uv would */
    enum disk_doubt doubt;                 /* its own mark (restored.h) */
    bool suspects[SCENARIO_NODES_MAX + 1]; /* by id */
    /* The state of the hardware. */
    bool full;
    enum disk_space space; /* as the process would measure it */
    bool limited;          /* Only @free_size more bytes can be written. */
    uint64_t free_size;
    uint64_t stall_end_ms;   /* until then, writes take longer */
    uint64_t stall_write_ms; /* by at most this time */
    /* The state of the running process, which is lost when it dies. */
    raft_index next;                /* index of the next entry to append */
    struct disk_operation *queue;   /* in order of submission, until done */
    struct disk_operation *barrier; /* occupies raft_uv's single barrier slot */
    struct disk_operation *failing; /* a write that failed: some of it may be on the disk */
    bool writing;
};

enum node_state { NODE_DOWN, NODE_UP, NODE_DEAD };

/* What roles.c last saw of a leader. */
struct node_reign {
    raft_term term;
    raft_index commit_index;
    unsigned voter_count;
    uint64_t settled_ms; /* since then it runs, and has these voters */
};

struct node_process {
    struct arena arena;
    struct raft raft;
    struct raft_io io;      /* the guard's inner one */
    struct log_spool spool; /* between both, in the scenarios of space.h */
    struct guard guard;
    struct fsm fsm;
    struct store_digest store_digest;
    struct propose *propose;
    struct lead_driver lead;
    struct lag lag;
    struct progress progress;
    struct disk_watch disk_watch;
    uint64_t stalled_since_ms; /* by the disk watch; 0: the disk is sound */
    uint64_t probed_ms;        /* when the last probe began */
    bool probing;
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    unsigned tick_ms;
    uint64_t position; /* position in the history, in transactions */
    raft_term led;     /* last term in which the process was seen to lead */
    struct node_reign reign;
    uint64_t followed_ms; /* when it was last seen not to lead (steer.c) */
    bool leading;
    bool started;
    bool deliver_due;
    bool note_syncs;
    uint64_t step_ms; /* when the driver takes a step between two ticks; 0: never */
    struct report reports[SCENARIO_NODES_MAX + 1]; /* by id, including its own */
    uint64_t reported_ms[SCENARIO_NODES_MAX + 1];  /* when they arrived; 0: never */
    uint64_t report_due_ms, report_summary;        /* of its own */
    uint64_t heard_ms[SCENARIO_NODES_MAX + 1];  /* by id: time of the last message from the peer */
    unsigned met_lives[SCENARIO_NODES_MAX + 1]; /* by id: the peer's last start that has greeted */
    unsigned applies;                           /* raft_apply calls without callback yet */
};

struct node {
    raft_id id; /* from 1 */
    enum node_state state;
    unsigned life;         /* raised when a process ends */
    uint64_t thaw_ms;      /* the process is frozen until this time */
    bool drained, demoted; /* by its record */
    struct disk disk;
    struct counters counters;     /* a second copy, outside of the disk's directory */
    struct node_process *process; /* NODE_UP only */
};

#endif
