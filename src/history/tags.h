/* Numbers tags from 0 in the order of their insertion, so that the caller can keep data about them
 * in arrays. Thread: one. */
#ifndef QH_HISTORY_TAGS_H
#define QH_HISTORY_TAGS_H

#include "base/err.h"
#include "history/tag.h"

#define TAGS_NONE UINT32_MAX

struct tags {
    struct tag *list; /* by index */
    uint32_t count, room;
    uint32_t *buckets; /* index + 1; 0: free */
    uint32_t bucket_count;
};

void tags_close(struct tags *tags);
/* Return the index of @tag, and add the tag if it is new. Errors: QH_ENOMEM; QH_ELIMIT after 2^30
 * tags. */
QH_RESULT tags_put(struct tags *tags, struct tag tag, uint32_t *ret_index);

#endif
