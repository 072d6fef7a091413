/* Initialises mutexes that are held for less than a microsecond. A thread that finds one locked
 * spins for a while, because sleeping and waking take longer. */
#ifndef QH_CLIENT_OS_LOCK_H
#define QH_CLIENT_OS_LOCK_H

#include <pthread.h>

#include "base/assert.h"

static inline void lock_init(pthread_mutex_t *lock)
{
    pthread_mutexattr_t attributes;

    QH_ASSERT(pthread_mutexattr_init(&attributes) == 0);
    QH_ASSERT(pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_ADAPTIVE_NP) == 0);
    QH_ASSERT(pthread_mutex_init(lock, &attributes) == 0);
    (void)pthread_mutexattr_destroy(&attributes);
}

#endif
