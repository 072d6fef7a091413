/* Releases memory after overwriting it. See wipe.h. */
#include "gateway/core/wipe.h"

#include <malloc.h>
#include <openssl/crypto.h>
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

/* Like realloc(), but wipe the old block. */
static void *wipe_realloc(void *block, size_t size)
{
    void *moved = malloc(size > 0 ? size : 1);

    if (moved != NULL && block != NULL) {
        size_t old_size = malloc_usable_size(block);

        memcpy(moved, block, old_size < size ? old_size : size);
        wipe_free(block);
    }
    return moved;
}

static void *openssl_malloc(size_t size, const char *file, int line)
{
    (void)file;
    (void)line;
    return size > 0 ? malloc(size) : NULL;
}

static void openssl_free(void *block, const char *file, int line)
{
    (void)file;
    (void)line;
    wipe_free(block);
}

static void *openssl_realloc(void *block, size_t size, const char *file, int line)
{
    if (size == 0) {
        openssl_free(block, file, line);
        return NULL;
    }
    return wipe_realloc(block, size);
}

bool wipe_openssl(void)
{
    return CRYPTO_set_mem_functions(openssl_malloc, openssl_realloc, openssl_free) == 1;
}

bool wipe_append(struct wipe_buffer *buffer, const void *base, size_t size)
{
    if (size >= buffer->room - buffer->size) {
        size_t room = buffer->size + buffer->size / 2 + size + 512;
        uint8_t *moved = wipe_realloc(buffer->base, room);

        if (moved == NULL) {
            return false;
        }
        buffer->base = moved;
        buffer->room = room;
    }
    if (size > 0) {
        memcpy(buffer->base + buffer->size, base, size);
    }
    buffer->size += size;
    buffer->base[buffer->size] = '\0';
    return true;
}

void wipe_clear(struct wipe_buffer *buffer)
{
    wipe_free(buffer->base);
    *buffer = (struct wipe_buffer){0};
}
