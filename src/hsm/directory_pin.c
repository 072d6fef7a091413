/* Finds the pins of nodes. */
#include "hsm/directory.h"
#include "hsm/formats.h"

const uint8_t *directory_pin(const struct directory *directory, uint64_t raft_id)
{
    const struct directory_node *node = directory_node(directory, raft_id);

    return node != NULL && node->has_pin && formats_allow(directory, FEATURE_PINS) ? node->pin
                                                                                   : NULL;
}
