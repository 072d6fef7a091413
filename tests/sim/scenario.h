/* Defines the scenarios. A scenario describes a cluster, its faults and its workload. */
#ifndef QH_SIM_SCENARIO_H
#define QH_SIM_SCENARIO_H

#include <stdbool.h>

#define SCENARIO_NODES_MAX 9u

/* Which disks stall: one at a time, only the leader's, all at once, or any at any time. */
enum scenario_stalls {
    SCENARIO_STALLS_ONE,
    SCENARIO_STALLS_LEADER,
    SCENARIO_STALLS_ALL,
    SCENARIO_STALLS_ANY
};

/* What happens to one leader after the other. */
enum scenario_ousts { SCENARIO_OUSTS_NONE, SCENARIO_OUSTS_CUT, SCENARIO_OUSTS_DEAF };

struct scenario {
    const char *name;
    const char *about;

    /* The cluster. */
    unsigned nodes;
    unsigned members;  /* of the first configuration, the lowest ids; 0: all */
    unsigned standbys; /* of the first configuration, the highest ids (roles.h) */
    unsigned witness;  /* id of the witness, 0: none */
    unsigned election_ms, heartbeat_ms;
    bool follows_distance; /* as in production; otherwise time-outs may be too short on purpose */
    unsigned entries_min;  /* snapshots after so many entries; 0: as in production */
    bool sync_snapshots;   /* encoded in place; else by async_work, as with the real back-end */

    /* Time: @seconds with faults, then @heal_seconds without. */
    unsigned seconds, heal_seconds;

    /* The network. Delays in ms, one way. */
    unsigned net_min_ms, net_max_ms;
    unsigned far_ms;        /* more, to and from the first standbys; without any, between regions */
    bool reorder;           /* otherwise FIFO, and a process's death drops its messages in flight */
    double drop, duplicate; /* probability per message */
    unsigned kbit_per_s;    /* of each direction between two servers; 0: no limit */
    unsigned line_kbit_per_s; /* the same for a line between regions, which all links share */
    double notice;            /* probability that a peer notices a process's death at once */

    /* The disks. A write takes @disk_min_ms to @disk_max_ms, and sometimes up to @slow_ms more. */
    unsigned disk_min_ms, disk_max_ms, slow_ms;
    unsigned snapshot_ms; /* maximum extra time for a snapshot */
    double slow;          /* probability per write */
    double disk_fail;     /* probability per write, term or vote */

    /* Fault rates, per second. */
    double crash, midcall, partition, transfer, change, full, spurious_close;
    double blackout; /* all nodes die, and one of them comes back first and alone */
    double compact;  /* a node purges deleted data from its disk (fsm_compact()) */
    double old_disk; /* a disk is replaced by an older copy, at most once in a run */
    double restores; /* a machine is restored from a backup (restored.h) */
    double coup;     /* probability that a new leader soon dies or is cut off */
    double deaf;     /* one follower does not hear the leader any more, all others do */
    double freeze;   /* a process is suspended; its connections stay open */
    unsigned freeze_min_ms, freeze_max_ms;
    double space; /* one disk or all get little free space, and the spool runs (space.h) */
    double stall; /* a disk hangs or becomes slow for some seconds (stall.h) */
    enum scenario_stalls stalls;
    enum scenario_ousts ousts;
    unsigned away_s;     /* one follower is cut off for this long, once (away.h) */
    unsigned reset_ms;   /* while it catches up, its connections break at this interval */
    unsigned dead;       /* nodes that never come back, chosen when the rest heals */
    unsigned voters_min; /* fewest voters after a membership change; 0: 2 */
    bool last_demotion;  /* at the end of the faults, a demotion reaches only the demoted voter */
    bool lost_promotion; /* a promotion and the next leader's barrier reach different servers */
    bool standbys_fail;  /* three standbys fail in different ways, until the faults end */

    bool may_refuse; /* A restored machine may stay doubtful for good, and stop the cluster. */

    bool lies;     /* the witness lies (liar.h) */
    bool locked;   /* it is a data node that stays locked, and the others start locked */
    bool upgraded; /* the cluster begins to prove its log in the middle of the faults */

    /* Placement (steer.h). */
    unsigned region_size; /* so many consecutive ids are a region; 0: there is no placement */
    bool repairs;         /* as many voters die as there are standbys, and are replaced */
    bool second_fault;    /* in place of these deaths, one fault at a step of the first exchange */
    bool prefers;         /* the first region should lead */
    bool flaps;           /* the links of server 1 go down and up */

    /* The workload. */
    unsigned rate_ms;         /* between requests of the whole cluster, on average */
    unsigned pending_max;     /* requests in flight */
    unsigned ballast_size;    /* each request also stores this many bytes, under a key of its own */
    unsigned latency_max_ms;  /* bound on p99 at the first voters, 0: none */
    unsigned failover_max_ms; /* bound on the median from a leader's end to the next, 0: none */
    unsigned failover_p90_max_ms; /* the same for nine of ten fail-overs */
    unsigned pause_max_ms;       /* bound on the time without a change while disks stall, 0: none */
    unsigned paths_pause_max_ms; /* the same while links half work (paths.h); 0: they all work */
    unsigned leave_max_ms; /* bound on the time until a leader has left (drains.h); 0: none does */
    unsigned leaders_max;  /* bound on the number of terms with a leader, 0: none */
    unsigned memory_kib_max;   /* bound on the leader's heap while standbys fail */
    unsigned sent_percent_max; /* with away_s: bound on the bytes sent, to those that were missed */
};

unsigned scenario_count(void);
const struct scenario *scenario_at(unsigned index);

/* Returns the index, or scenario_count() if no scenario has that name. */
unsigned scenario_find(const char *name);

#endif
