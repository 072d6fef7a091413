/* Keeps the highest revision that a handle has seen. Calls ask nodes for it, so that a handle reads
 * its own writes and never reads backwards (session consistency).
 *
 * While no node offers that revision, calls fall back to older data (failover_freshness.c). The
 * watermark stays meanwhile. It falls only if the cluster has lost changes for good.
 *
 * Thread: the owner's lock, except for reading @revision. */
#ifndef QH_CLIENT_POLICY_WATERMARK_H
#define QH_CLIENT_POLICY_WATERMARK_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* It begins with all zeros. */
struct watermark {
    atomic_uint_least64_t revision;
    uint64_t generation;    /* to which @revision belongs; 0: not known yet */
    uint64_t lost_revision; /* the highest that watermark_restart() has given up */
    uint64_t restriction;   /* of the handle's last change that has taken a use away */

    /* These fields return to zero when a node offers @revision again. */
    uint64_t lacking_ms; /* since when no node offers it */
    bool waited;         /* A read or a change has waited for it in vain. */
    bool went_back;      /* A call has accepted older data. */
};

/* A node that serves has @revision. */
void watermark_offered(struct watermark *watermark, uint64_t revision);
/* A call has had an answer at @revision. */
void watermark_raise(struct watermark *watermark, uint64_t revision);
/* The cluster goes on from @revision, and may never reach the watermark. Returns the old one. */
uint64_t watermark_restart(struct watermark *watermark, uint64_t revision);

#endif
