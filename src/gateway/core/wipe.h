/* Heap memory for the data of callers. A block comes from malloc() or calloc(), and is overwritten
 * when it is released. It is not locked, unlike a struct secret. Thread: any. */
#ifndef QH_GATEWAY_CORE_WIPE_H
#define QH_GATEWAY_CORE_WIPE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

void wipe_free(void *block); /* NULL is allowed */

/* Let OpenSSL wipe all that it releases. Returns false if OpenSSL has already
 * allocated memory. Thread: before any other. */
bool wipe_openssl(void);

/* Bytes that grow at their end. A zeroed struct is empty. */
struct wipe_buffer {
    uint8_t *base;
    size_t size, room;
};

/* Returns false without memory. A NUL follows the bytes, and is not counted. */
bool wipe_append(struct wipe_buffer *buffer, const void *base, size_t size);
/* Wipe and release the bytes, and leave @buffer empty. */
void wipe_clear(struct wipe_buffer *buffer);

#endif
