/* Fills, slows down or stalls the disk that holds a node's data. Thread: one. */
#ifndef QH_CHAOS_DISK_H
#define QH_CHAOS_DISK_H

#include "chaos/site.h"

#define DISK_FILL_MAX 1099511627776u /* bytes; a larger free space is not filled */

/* These functions check, begin and end a fault as in act.h. For a full disk, a filler file takes
 * all free space. */
QH_RESULT disk_check_fill(struct site *site);
QH_RESULT disk_fill(struct site *site);
QH_RESULT disk_empty(struct site *site);

/* For a slow disk, a control group limits the node's I/O operations per second. For a hung disk, it
 * limits the bytes that the node writes, so that the kernel accepts writes and finishes none. */
QH_RESULT disk_check_slow(struct site *site);
QH_RESULT disk_check_hung(struct site *site);
QH_RESULT disk_limit(struct site *site);
QH_RESULT disk_unlimit(struct site *site);

#endif
