/* Keeps the wakeups of threads that wait for several nodes, for the next thread that needs one.
 *
 * Thread: any. */
#ifndef QH_CLIENT_NET_WAKEUP_POOL_H
#define QH_CLIENT_NET_WAKEUP_POOL_H

#include "base/os/wakeup.h"

/* A wakeup that is not ready, or WAKEUP_NONE if there is none. */
int wakeup_pool_take(void);
/* Give a wakeup back. After this it may be signalled once more at most. WAKEUP_NONE is allowed. */
void wakeup_pool_put(int wakeup);
/* Close the wakeups that no call uses. */
void wakeup_pool_trim(void);

/* The handlers of fork(), as in channel.h. The child closes all wakeups, because they would wake
 * threads of its parent. */
void wakeup_pool_lock(void);
void wakeup_pool_unlock(void);
void wakeup_pool_abandon(void);

#endif
