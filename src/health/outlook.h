/* Judges what a cluster can still lose: how many more nodes, and which regions. It tries every
 * combination of failed voters, because cut links, witnesses and locked nodes make some failures
 * worse than others. It does not count on a repair. Pure. Thread: any. */
#ifndef QH_HEALTH_OUTLOOK_H
#define QH_HEALTH_OUTLOOK_H

#include <stdbool.h>

#include "health/facts.h"
#include "health/links.h"

/* The operations that still work, from best to worst. */
enum outlook_rest {
    OUTLOOK_ALL,    /* Keys can be used and changed. */
    OUTLOOK_KEYS,   /* Keys can be used, and changes wait. */
    OUTLOOK_NOTHING /* No node that can use keys is left. */
};

struct outlook_region {
    char name[REGION_NAME_LENGTH_MAX + 1];
    enum outlook_rest rest; /* if the whole region is lost */
};

struct outlook {
    unsigned voters;
    /* The voters that can store a change now, have a link to the leader, and answer the observer
     * if it asked them and reaches any voter. */
    unsigned answering;
    bool majority; /* @answering is a majority of @voters. */
    /* The best level that a majority of the voters has, as in replica_cluster_space(). From SHORT
     * on, the outlook promises no changes, although those that restrict or remove still work. */
    enum disk_space space;
    enum outlook_rest now;
    /* The partitions that every node refuses because of max-staleness, and the youngest contact
     * with a majority among the nodes that would serve them. */
    unsigned refused;
    uint64_t majority_age_ms;
    bool unrecorded;         /* No node can record the uses of a partition whose rules need that. */
    enum outlook_rest next;  /* after the worst failure of one more node */
    unsigned spare;          /* nodes that can be lost, in the worst case, while everything works */
    unsigned spare_keys;     /* nodes that can be lost, in the worst case, while keys can be used */
    uint64_t replicas;       /* This and the next two fields are sets of nodes. */
    uint64_t replicas_ready; /* They serve clients, and can store what the leader sends. */
    uint64_t heirs;          /* the voters that do the same, and may lead */
    unsigned region_count;
    struct outlook_region regions[NODES_MAX]; /* only if there are several */
};

void outlook_judge(const struct facts *facts, struct outlook *ret_outlook);

/* Take back every promise about changes, because changes wait already. */
void outlook_deny_changes(struct outlook *outlook);

/* Returns true if the node knows of no fault that keeps it from writing a log entry now. */
bool outlook_can_store(const struct facts_node *node);

/* Returns the nodes that do not store the leader's entries in time, although both hear each other.
 */
uint64_t outlook_late(const struct facts *facts, const struct links *links);

/* Returns the voters whose proposals get no answer from the leader if they are a majority, which
 * makes it the leader's fault. Otherwise returns 0. */
uint64_t outlook_unserved(const struct facts *facts);

/* Returns the nodes that can store entries, and are not late. If these are no majority, nodes with
 * a stalled disk stay in the log. They then count as long as their writes finish in time. */
uint64_t outlook_storing(const struct facts *facts, const struct links *links);

/* "3 of 4 voters answer, one more failure stops changes". */
void outlook_text(const struct outlook *outlook, char ret_text[FACTS_TEXT_ROOM]);

#endif
