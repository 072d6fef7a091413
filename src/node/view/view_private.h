/* What view.c shares with the search in view_find.c. */
#ifndef QH_NODE_VIEW_PRIVATE_H
#define QH_NODE_VIEW_PRIVATE_H

#include "node/view/view.h"
#include "node/view/view_index.h"

/* Return the index in which readers look for the objects of @partition, or NULL if they must find
 * none. Inside view_enter(). */
const struct view_index *view_index_for(const struct view *view,
                                        const uint8_t partition[PARTITION_ID_SIZE]);

#endif
