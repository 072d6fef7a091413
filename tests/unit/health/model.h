/* A model of a cluster with faults, and the verdict that each of its nodes reaches. */
#ifndef QH_TESTS_UNIT_HEALTH_MODEL_H
#define QH_TESTS_UNIT_HEALTH_MODEL_H

#include "health/verdict.h"

/* The truth about a cluster. The nodes are called a, b, c and so on. */
struct world {
    unsigned count, leader;
    bool reports; /* The nodes report their conditions, which released builds do not. */
    struct facts_node nodes[NODES_MAX];
    bool dead[NODES_MAX];
    bool cut[NODES_MAX][NODES_MAX]; /* from, to */
    uint32_t repair_after_s;
    char preferred[4]; /* a letter for each region */
};
extern struct world world;
extern struct facts facts;
extern struct verdict verdict;

/* @layout has an 'h' for each hsm node, a 'w' for each witness and an 'r' for each replica. The
 * first node leads. */
void make_world(const char *layout);
bool hears(unsigned node, unsigned peer);
bool is_unlinked(unsigned node, unsigned peer);
bool hears_of(unsigned node, unsigned peer);
/* Judge the facts that the node @observer has. */
void observe(unsigned observer);

#endif
