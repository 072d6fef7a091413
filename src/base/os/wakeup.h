/* A wakeup ends the socket_poll() of another thread. It is ready for SOCKET_IN from wakeup_signal()
 * until wakeup_clear(). All functions accept WAKEUP_NONE, and then do nothing.
 *
 * Thread: any. */
#ifndef QH_BASE_OS_WAKEUP_H
#define QH_BASE_OS_WAKEUP_H

#define WAKEUP_NONE (-1)

/* Returns WAKEUP_NONE if the system has no room. Owns: release it with wakeup_close(). */
int wakeup_new(void);
void wakeup_close(int wakeup);

void wakeup_signal(int wakeup);
void wakeup_clear(int wakeup);

#endif
