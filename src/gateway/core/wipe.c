/* Releases memory after overwriting it. See wipe.h. */
#include "gateway/core/wipe.h"

#include <malloc.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

void wipe_free(void *block)
{
    if (block != NULL) {
        sodium_memzero(block, malloc_usable_size(block));
        free(block);
    }
}

void *wipe_realloc(void *block, size_t size)
{
    void *moved = malloc(size > 0 ? size : 1);

    if (moved != NULL && block != NULL) {
        size_t old_size = malloc_usable_size(block);

        memcpy(moved, block, old_size < size ? old_size : size);
        wipe_free(block);
    }
    return moved;
}
