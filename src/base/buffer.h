/* Owned bytes on the heap. A struct buffer owns its memory, and a struct bytes only borrows it. A
 * function that allocates its result returns a buffer. Secrets belong in a struct secret instead.
 * Thread: any; one buffer is not used by two threads at once. */
#ifndef QH_BASE_BUFFER_H
#define QH_BASE_BUFFER_H

#include "base/bytes.h"
#include "base/err.h"

/* A zeroed struct is an empty buffer. */
struct buffer {
    uint8_t *base; /* from malloc() */
    size_t size;   /* in bytes */
};

/* Allocate @size bytes that are not initialised, or a copy of @from. The base is not NULL, even if
 * the size is 0.
 * Errors: QH_ENOMEM.
 * Owns: the caller releases *ret_buffer with buffer_free(). */
QH_RESULT buffer_new(size_t size, struct buffer *ret_buffer);
QH_RESULT buffer_copy(struct bytes from, struct buffer *ret_buffer);
/* The same for @first followed by @second. */
QH_RESULT buffer_join(struct bytes first, struct bytes second, struct buffer *ret_buffer);

/* Release the memory without wiping it, and leave @buffer empty. */
void buffer_free(struct buffer *buffer);

/* Borrow the contents until the buffer is freed. */
static inline struct bytes buffer_bytes(struct buffer buffer)
{
    return (struct bytes){buffer.base, buffer.size};
}

#endif
