/* Bells wake threads that block in poll(). A bell is an eventfd that is kept for the next thread
 * that needs one. A child after fork() closes all of them, because they would wake threads of its
 * parent.
 *
 * Thread: any. */
#ifndef QH_CLIENT_OS_WAKEUP_H
#define QH_CLIENT_OS_WAKEUP_H

#define BELL_NONE (-1)

/* A silent bell to poll for POLLIN, or BELL_NONE if there is none. */
int bell_take(void);
/* Give a bell back. After this it may ring once more at most. BELL_NONE is allowed. */
void bell_put(int bell);
void bell_ring(int bell);
/* Stop the ringing. */
void bell_silence(int bell);

/* The handlers of fork(), as in channel.h. */
void bell_lock_all(void);
void bell_unlock_all(void);
void bell_abandon_all(void);

#endif
