/* Owned bytes on the heap. */
#include "base/buffer.h"

#include <stdlib.h>
#include <string.h>

QH_RESULT buffer_new(size_t size, struct buffer *ret_buffer)
{
    uint8_t *base = malloc(size > 0 ? size : 1);

    if (base == NULL) {
        return QH_ENOMEM;
    }
    *ret_buffer = (struct buffer){base, size};
    return QH_OK;
}

QH_RESULT buffer_copy(struct bytes from, struct buffer *ret_buffer)
{
    enum qh_err err = buffer_new(from.size, ret_buffer);

    /* memcpy() requires valid pointers even for a size of 0. */
    if (err == QH_OK && from.size > 0) {
        memcpy(ret_buffer->base, from.base, from.size);
    }
    return err;
}

QH_RESULT buffer_join(struct bytes first, struct bytes second, struct buffer *ret_buffer)
{
    enum qh_err err = buffer_new(first.size + second.size, ret_buffer);

    if (err == QH_OK && first.size > 0) {
        memcpy(ret_buffer->base, first.base, first.size);
    }
    if (err == QH_OK && second.size > 0) {
        memcpy(ret_buffer->base + first.size, second.base, second.size);
    }
    return err;
}

void buffer_free(struct buffer *buffer)
{
    free(buffer->base);
    *buffer = (struct buffer){NULL, 0};
}
