/* Makes random ids for requests. It draws many at a time, because a system call for each id would
 * take longer than the rest of a small request.
 *
 * Thread: the owner's lock. */
#ifndef QH_CLIENT_CORE_REQUEST_IDS_H
#define QH_CLIENT_CORE_REQUEST_IDS_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"

#define REQUEST_IDS_DRAWN 64u

/* All zeros: none are left. A child must reset this after fork(), because it would otherwise use
 * the same ids as its parent. */
struct request_ids {
    size_t left;
    uint8_t ids[REQUEST_IDS_DRAWN][ONCE_ID_SIZE];
};

void request_ids_take(struct request_ids *ids, uint8_t ret_id[ONCE_ID_SIZE]);

#endif
