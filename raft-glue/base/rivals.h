/* Tells a restart of a peer from a copy of its machine. Both present a new start of a known id,
 * which is a *rival* of the start that was last admitted, the *incumbent*. A copy that got in would
 * make the original look rolled back, so a rival waits until the incumbent is known to be gone.
 *
 * Open connections prove no life, because they outlast a power failure. Neither does one report,
 * which may have been delayed. A rival is therefore a duplicate only after several reports.
 *
 * Missing connections prove no death, because this node may just have started. A rival then waits
 * until this node has tried the peer's address, but not for long, because the peer may have moved.
 *
 * This module does not look for rollbacks (disk/identity.h). Pure. Thread: one for each table. */
#ifndef QH_GLUE_BASE_RIVALS_H
#define QH_GLUE_BASE_RIVALS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"

#define RIVALS_SEARCH_MS 3000u /* for this node to reach an incumbent that is not connected */
#define RIVALS_REPORTS 3u
#define RIVALS_REPORT_GAP_MS 500u /* Reports that arrive closer together count once. */

/* What this node knows about the incumbent when a rival's hello arrives. */
struct rivals_incumbent {
    bool connected;     /* It has an open connection, in either direction. */
    bool heard;         /* Its reports are not overdue. */
    bool ended;         /* Its process has ended, or was not found at the peer's address. */
    bool displaced;     /* The rival has answered at that address. */
    uint64_t report_ms; /* when its last report came; 0 unless it also accepts this node's data */
};

enum rivals_verdict { RIVALS_SUCCESSOR, RIVALS_UNDECIDED, RIVALS_DUPLICATE };

/* All zeroes are an empty table. A full table forgets its oldest rival. */
struct rivals {
    struct rival {
        uint64_t nonce;
        uint64_t search_ms; /* when the search for the incumbent began */
        uint64_t report_ms; /* of the last report that counted, or of the rival's first hello */
        unsigned reports;
    } all[NODES_MAX];
    unsigned next;
};

/* Judge a hello of the start @nonce. A duplicate stays one after the incumbent has ended. */
enum rivals_verdict rivals_judge(struct rivals *rivals, uint64_t nonce,
                                 const struct rivals_incumbent *incumbent, uint64_t now_ms);

#endif
