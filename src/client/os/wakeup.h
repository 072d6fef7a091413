/* Bells wake threads that block in poll(). A bell is an eventfd that is kept for the next thread
 * that needs one. A child after fork() closes all of them, because they would wake threads of its
 * parent.
 *
 * Thread: any. */
#ifndef QH_CLIENT_OS_WAKEUP_H
#define QH_CLIENT_OS_WAKEUP_H

#define WAKEUP_NONE (-1)

/* A silent bell to poll for POLLIN, or WAKEUP_NONE if there is none. */
int wakeup_take(void);
/* Give a bell back. After this it may ring once more at most. WAKEUP_NONE is allowed. */
void wakeup_put(int wakeup);
void wakeup_ring(int wakeup);
/* Stop the ringing. */
void wakeup_silence(int wakeup);

/* The handlers of fork(), as in channel.h. */
void wakeup_lock_all(void);
void wakeup_unlock_all(void);
void wakeup_abandon_all(void);

#endif
