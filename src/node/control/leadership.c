/* Reads drains, votes and preferred regions from the directory. */
#include "node/control/leadership.h"

#include <string.h>

/* The regions that are not preferred share the last place. */
static unsigned place_of(const struct directory *directory, const char *region)
{
    unsigned place = 0;

    while (place < directory->preferred_count && strcmp(directory->preferred[place], region) != 0) {
        place++;
    }
    return place;
}

void leadership_follow(struct replica *replica, const struct directory *directory)
{
    struct lead_record records[NODES_MAX];

    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];

        records[i] = (struct lead_record){.id = node->raft_id,
                                          .region = place_of(directory, node->region),
                                          .drained = node->drained,
                                          .votes = node_kind_votes(node->kind)};
    }
    replica_set_records(replica, records, directory->node_count);
}
