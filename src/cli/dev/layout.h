/* Converts the layout of a cluster of `quadhsm dev` to and from the JSON of its file layout.json.
 * Pure. Thread: any. */
#ifndef QH_CLI_DEV_LAYOUT_H
#define QH_CLI_DEV_LAYOUT_H

#include "cli/dev/dev.h"

#define LAYOUT_NO_SURVIVOR (-1)

struct layout {
    unsigned node_count; /* 1 or DEV_NODES_MAX */
    int survivor; /* the index of the node that the others must join, or LAYOUT_NO_SURVIVOR */
    unsigned ports[DEV_NODES_MAX][DEV_PORTS];
};

/* Returns NULL if there is no memory. Owns: json_decref(). */
json_t *layout_to_json(const struct layout *layout);
/* Returns false if @json is NULL or is no valid layout. */
bool layout_from_json(const json_t *json, struct layout *ret_layout);

#endif
