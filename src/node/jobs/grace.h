/* Decides when a record whose period has ended may leave the trash.
 *
 * A period that ends while the clocks run steadily has really ended. Any other record is overdue:
 * the clocks have jumped over its end, the node was off, or a wrong clock has given it an end in
 * the past. A jump cannot be told from a long outage, so every overdue record stays for a grace,
 * which the monotonic clock measures. A record that becomes overdue during a grace waits for that
 * grace, and then for its own.
 *
 * Nothing of this is stored. Each node watches by itself, so a new leader continues the grace, and
 * a node that starts again also begins the grace again.
 *
 * Thread: control. */
#ifndef QH_NODE_JOBS_GRACE_H
#define QH_NODE_JOBS_GRACE_H

#include <stdbool.h>
#include <stdint.h>

#include "store/store.h"

#define GRACE_MAX_S 86400u /* The grace is this long, or as long as a shorter retention period. */
#define GRACE_LATE_S 600u  /* A record is overdue when its period ended this long ago. */

struct grace { /* all zero at first */
    uint64_t now_unix_s;
    int64_t offset_ms;       /* the time minus the monotonic clock, since the last jump */
    uint64_t overdue_unix_s; /* Records that end until then are overdue. */
    /* The present grace is for the records that end until @until_unix_s and existed at @revision.
     */
    struct grace_hold {
        uint64_t until_unix_s, revision; /* @revision 0: no record is held */
        uint64_t began_ms;
        uint32_t left_s; /* 0: the grace is over */
        bool logged;
    } hold;
};

/* Take note of the shared time @unix_ms and of the monotonic clock, and look for overdue records.
 * @keep_s is the retention period. */
void grace_watch(struct grace *grace, const struct store *store, uint64_t unix_ms, uint64_t now_ms,
                 uint32_t keep_s);

/* Is a grace over whose records are still there? Otherwise no overdue record may go. */
bool grace_is_over(const struct grace *grace);
/* May the record go whose period ends at @until_unix_s, and which was written at @revision? */
bool grace_releases(const struct grace *grace, uint64_t until_unix_s, uint64_t revision);

#endif
