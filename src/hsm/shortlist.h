/* Orders the nodes that serve, for a client that has no room for all of them. Pure.
 *
 * A released client keeps the first list that it gets for a revision, and any node may be the one
 * that sends it. So the order depends little on the answering node:
 *
 *   1. the answering node
 *   2. up to two nodes of its region, and of the region whose addresses are most like the client's
 *   3. one node of each other region, beginning with the regions that have voters
 *   4. the other voters
 *   5. the rest of the regions of 2.
 *   6. the rest, evenly from all regions
 *
 * Drained nodes come last. */
#ifndef QH_HSM_SHORTLIST_H
#define QH_HSM_SHORTLIST_H

#include "hsm/directory.h"

/* Fill @ret_list with the nodes that serve, and return their number. @self names the answering
 * node. @likeness has a number for each of the @count @nodes: the leading bits that its address has
 * in common with the client's, or 0. Nodes that fit into every client's list keep their order. */
unsigned shortlist_order(const struct directory_node *nodes, unsigned count, const char *self,
                         const unsigned *likeness,
                         const struct directory_node *ret_list[NODES_MAX]);

#endif
