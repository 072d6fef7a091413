/* Provides virtual time, seeded randomness, the event queue, and the ways to end a run. One process
 * is one world. It runs one seed of one scenario (run.h) and exits.
 *
 * A simulated process that dies in the middle of a library call leaves by longjmp() to run.c.
 * Nothing is unwound, exactly as with kill -9. */
#ifndef QH_SIM_WORLD_H
#define QH_SIM_WORLD_H

#include <setjmp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/sim/scenario.h"

struct doubt_frame;
struct node;

/* The exit statuses of a seed's process. SIGALRM and SIGXCPU count as hangs, and other signals as
 * crashes. */
#define WORLD_EXIT_OK 0
#define WORLD_EXIT_VIOLATION 42
#define WORLD_EXIT_STUCK 43

/* The results that a seed reports to its parent through shared memory. */
struct world_result {
    char why[320];
    uint64_t virtual_ms;
    uint64_t submitted, acked, duplicates, refused, fenced, unknown, never_sent;
    uint64_t applied; /* transactions of the replicated history */
    uint64_t crashes, fatals, elections, snapshots, installs, changes, transfers, messages;
    uint64_t campaigns, handovers, suspicions, freezes, partitions, lies, withdrawals;
    uint64_t healings; /* doubts that have ended */
    uint64_t latency_p50_ms, latency_p99_ms;
    uint64_t failovers, failover_p50_ms, failover_p90_ms;
};

struct world {
    const struct scenario *scenario;
    uint64_t seed;
    unsigned rules; /* of the guard */
    bool trace;
    bool old_disks_start;    /* skip the check for a rolled-back disk */
    bool by_kind;            /* trust a data node without a proof of its key */
    bool progress_unwatched; /* no leader resigns */
    bool disks_unwatched;    /* run without the disk watch */
    uint64_t now_ms;
    uint64_t heal_ms; /* when the faults stop */
    bool healed;
    bool awaited;         /* a follower is away, or has yet to leave (away.h) */
    struct node *current; /* the node whose process is running */
    struct world_result *result;
    void (*started)(struct node *node); /* called when a process has started; may be NULL */
    bool (*meet)(struct node *to, unsigned long long from, unsigned life,
                 const struct doubt_frame *greeting); /* restored_meet() */
    bool (*may_refuse)(void); /* Returns true if a stuck cluster is right to wait; may be NULL. */
    /* world_kill_current() stores its arguments here and jumps to @escape. */
    jmp_buf escape;
    char death_why[256];
    bool death_fatal;
};
extern struct world world;

/* Set the clock and the seed. */
void world_setup(const struct scenario *scenario, uint64_t seed, unsigned rules, bool trace,
                 struct world_result *result);

/* Seeded random numbers, from splitmix64. */
uint64_t world_random(void);
uint64_t world_between(uint64_t low, uint64_t high); /* both included */
bool world_chance(double probability);

/* Call @run after @delay_ms. With a @node, the call runs as that node's process, and is dropped if
 * the process has died by then. With NULL, it runs outside every process. */
typedef void (*world_run)(struct node *node, void *data);
void world_after(uint64_t delay_ms, struct node *node, world_run run, void *data);

/* An event that is due. */
struct world_event {
    uint64_t at_ms;
    uint64_t order; /* creation order, which breaks ties in time */
    world_run run;
    struct node *node;
    unsigned life; /* of @node, when the event was made */
    void *data;
};

/* Go on to the next event. Events of processes that are gone are left out. Returns false when
 * no event is left. */
bool world_next_event(struct world_event *ret_event);

/* Postpone the due @event to @at_ms. It keeps its creation order among the events of that time. */
void world_postpone(const struct world_event *event, uint64_t at_ms);

/* End the process of the running node, in the middle of what it does. */
_Noreturn void world_kill_current(const char *why, bool fatal);

/* End the run. */
_Noreturn void world_violation(const char *format, ...) __attribute__((format(printf, 1, 2)));
_Noreturn void world_stuck(const char *format, ...) __attribute__((format(printf, 1, 2)));
void world_trace(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* These allocators never return a failure, because a run without memory proves nothing. */
void *world_alloc(size_t size);
void *world_grow(void *base, size_t size);
void *world_copy(const void *base, size_t size);

/* FNV-1a over words, good enough to tell histories apart. */
uint64_t world_hash(const void *base, size_t size);

#endif
