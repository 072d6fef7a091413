/* Heap memory for the data of callers. A block comes from malloc() or calloc(), and is overwritten
 * when it is released. It is not locked, unlike a struct secret. Thread: any. */
#ifndef QH_GATEWAY_CORE_WIPE_H
#define QH_GATEWAY_CORE_WIPE_H

#include <stddef.h>

void wipe_free(void *block); /* NULL is allowed */
/* Like realloc(), but wipe the old block. */
void *wipe_realloc(void *block, size_t size);

#endif
