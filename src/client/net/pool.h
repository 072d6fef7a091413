/* Chooses the channel to a node for each call. The first calls at the same time have a channel
 * each, and further ones share, because requests that travel together cost less. A call that moves
 * much data has a channel for itself, so that other calls do not wait behind it.
 *
 * Thread: the handle's lock. The caller closes returned channels without that lock. */
#ifndef QH_CLIENT_NET_POOL_H
#define QH_CLIENT_NET_POOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/net/shared_channel.h"

#define POOL_MAX 64u        /* further channels are closed when their calls have ended */
#define POOL_CALLS_MAX 16u  /* on one channel, as long as more channels can be opened */
#define POOL_CROWD_MAX 64u  /* the same for calls that cannot wait for a new channel */
#define POOL_AGED_MS 1000u  /* a firewall may have forgotten a channel that is older */
#define POOL_UNSHARED 2u    /* so many calls have their own channels before any channel is shared */
#define POOL_IDLE_MS 60000u /* then an idle channel is closed, unless it is kept warm */
#define POOL_STALE_MS 600000u /* nodes close a channel that is idle for half as long again */
#define POOL_FRESH_MS 50u     /* a channel that was used within this time is assumed to be open */

struct pool {
    struct shared_channel *list[POOL_MAX];
    size_t count;
};

struct pool_wish {
    const X509 *certificate; /* the certificate that the channel must present; NULL for any */
    bool alone;
    bool young; /* only a channel that is not aged */
    bool crowd; /* there is no time for a new channel, so up to POOL_CROWD_MAX calls share one */
    /* The request is a batch already. It takes the emptiest channel, because each channel occupies
     * only one thread of the node. */
    bool spread;
};

/* A channel for one more call, or NULL if a new one must be opened. *ret_fresh is true if the
 * channel was used a moment ago. */
struct shared_channel *pool_take(struct pool *pool, const struct pool_wish *wish, uint64_t now_ms,
                                 bool *ret_fresh);
/* Add a new channel that @calls calls use. If there is no room and no call uses it, the channel is
 * returned to be closed; otherwise NULL. */
struct shared_channel *pool_add(struct pool *pool, struct shared_channel *shared, unsigned calls,
                                bool alone, uint64_t now_ms);
/* A call has ended. Returns the channel if it must be closed, otherwise NULL. */
struct shared_channel *pool_leave(struct shared_channel *shared, uint64_t now_ms);

/* Let no further call use @shared. Returns it if it must be closed, otherwise NULL. */
struct shared_channel *pool_drop(struct pool *pool, struct shared_channel *shared);
/* Returns true if the channel was opened POOL_AGED_MS ago or earlier. */
bool pool_is_aged(struct shared_channel *shared, uint64_t now_ms);
/* Drop the aged channels on which no call has ended after @quiet_ms. Returns the number of those
 * that must be closed, which are in @ret_unused. */
size_t pool_drop_quiet(struct pool *pool, uint64_t quiet_ms, uint64_t now_ms,
                       struct shared_channel *ret_unused[POOL_MAX]);
/* The channel that has been idle for longest and too long, if there are more than @keep channels.
 * Otherwise NULL. */
struct shared_channel *pool_expire(struct pool *pool, uint64_t now_ms, size_t keep);
/* A channel that has been idle for POOL_STALE_MS, also one that is kept warm, or NULL. */
struct shared_channel *pool_expire_stale(struct pool *pool, uint64_t now_ms);
/* Drop all channels in a child after fork(), because they belong to the parent. */
void pool_forget(struct pool *pool);

#endif
