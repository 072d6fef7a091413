/* Variables that are released on every way out of their scope, as with SECRET_SCOPED. Give each a
 * declaration of its own, and a first value that can be released. */
#ifndef QH_BASE_SCOPED_H
#define QH_BASE_SCOPED_H

#include <stdlib.h>

/* For a struct. @release gets its address. */
#define SCOPED(release) __attribute__((cleanup(release)))
/* For a pointer that needs free(). */
#define MEMORY_SCOPED SCOPED(scoped_free)

static inline void scoped_free(void *variable)
{
    free(*(void **)variable);
}

#endif
