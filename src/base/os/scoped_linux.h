/* Lets a mutex of pthreads unlock itself, like the variables of base/scoped.h. */
#ifndef QH_BASE_OS_SCOPED_LINUX_H
#define QH_BASE_OS_SCOPED_LINUX_H

#include <pthread.h>

#include "base/scoped.h"

/* Declares that @mutex is locked for the rest of the enclosing block. */
#define LOCK_SCOPED(mutex) \
    SCOPED(scoped_unlock) __attribute__((unused)) pthread_mutex_t *locked = scoped_lock(mutex)

static inline pthread_mutex_t *scoped_lock(pthread_mutex_t *mutex)
{
    (void)pthread_mutex_lock(mutex);
    return mutex;
}

static inline void scoped_unlock(pthread_mutex_t **mutex)
{
    (void)pthread_mutex_unlock(*mutex);
}

#endif
