/* Orders the nodes for a list that may be cut. */
#include "hsm/shortlist.h"

#include <string.h>

#include "base/assert.h"

#define HOME_NODES 2u /* of a region that is probably the client's, before other regions */

enum rank {
    RANK_SELF,
    RANK_HOME,
    RANK_FIRST_VOTER,
    RANK_FIRST,
    RANK_VOTER,
    RANK_MORE_HOME,
    RANK_REST, /* plus the nodes that its region has in the list */
    RANK_DRAINED = RANK_REST + NODES_MAX
};

struct entry {
    const struct directory_node *node;
    bool self, home, listed;
    unsigned neighbours; /* the nodes of its region that are listed */
    unsigned likeness;
};

static unsigned rank_of(const struct entry *entry)
{
    bool votes = node_kind_votes(entry->node->kind);

    if (entry->node->drained) {
        return RANK_DRAINED;
    }
    if (entry->self) {
        return RANK_SELF;
    }
    if (entry->home && entry->neighbours < HOME_NODES) {
        return RANK_HOME;
    }
    if (entry->neighbours == 0) {
        return votes ? RANK_FIRST_VOTER : RANK_FIRST;
    }
    return votes ? RANK_VOTER : entry->home ? RANK_MORE_HOME : RANK_REST + entry->neighbours;
}

static bool comes_before(const struct entry *left, const struct entry *right)
{
    return rank_of(left) != rank_of(right) ? rank_of(left) < rank_of(right)
                                           : left->likeness > right->likeness;
}

static bool same_region(const struct entry *left, const struct entry *right)
{
    return strcmp(left->node->region, right->node->region) == 0;
}

static void mark_homes(struct entry *entries, unsigned count)
{
    const struct entry *self = NULL, *likest = NULL;

    for (unsigned i = 0; i < count; i++) {
        if (entries[i].self) {
            self = &entries[i];
        }
        if (entries[i].likeness > (likest != NULL ? likest->likeness : 0)) {
            likest = &entries[i];
        }
    }
    for (unsigned i = 0; i < count; i++) {
        entries[i].home = (self != NULL && same_region(&entries[i], self)) ||
                          (likest != NULL && same_region(&entries[i], likest));
    }
}

static const struct directory_node *take_next(struct entry *entries, unsigned count)
{
    struct entry *best = NULL;

    for (unsigned i = 0; i < count; i++) {
        if (!entries[i].listed && (best == NULL || comes_before(&entries[i], best))) {
            best = &entries[i];
        }
    }
    QH_ASSERT(best != NULL);
    best->listed = true;
    for (unsigned i = 0; i < count; i++) {
        entries[i].neighbours += same_region(&entries[i], best);
    }
    return best->node;
}

unsigned shortlist_order(const struct directory_node *nodes, unsigned count, const char *self,
                         const unsigned *likeness, const struct directory_node *ret_list[NODES_MAX])
{
    struct entry entries[NODES_MAX];
    unsigned serving = 0;

    QH_ASSERT(count <= NODES_MAX);
    for (unsigned i = 0; i < count; i++) {
        if (node_kind_serves(nodes[i].kind)) {
            entries[serving++] = (struct entry){.node = &nodes[i],
                                                .self = strcmp(nodes[i].name, self) == 0,
                                                .likeness = likeness[i]};
        }
    }
    mark_homes(entries, serving);
    for (unsigned i = 0; i < serving; i++) {
        ret_list[i] = serving > RELEASED_NODES_MAX ? take_next(entries, serving) : entries[i].node;
    }
    return serving;
}
