/* Works out which nodes hear each other. This tells a dead node from a cut link, whichever node
 * gave the facts. Pure. Thread: any. */
#ifndef QH_HEALTH_LINKS_H
#define QH_HEALTH_LINKS_H

#include "health/facts.h"

/* All fields are sets of nodes. */
struct links {
    uint64_t heard;  /* The observer hears them, or hears a node that does. */
    uint64_t hidden; /* The observer has no link to them, and no voter tells it how they are. */
    uint64_t known;  /* The observer knows which nodes they hear. */
    uint64_t unheard[NODES_MAX]; /* the nodes that this node is known not to hear */
};

void links_find(const struct facts *facts, struct links *ret_links);

/* Returns the heard nodes that exchange messages with @index in both directions, as far as the
 * observer knows. The set includes @index. */
uint64_t links_of(const struct links *links, unsigned index);

/* Returns true if the node should have a link to every other such node, and to each replica. A node
 * that joins or catches up may not know all members yet, and one that cannot write may have no
 * links. */
bool links_are_expected(const struct facts_node *node);

/* Returns those of @nodes whose link to the node @index is not known to be cut. */
uint64_t links_uncut(const struct links *links, unsigned index, uint64_t nodes);

#endif
