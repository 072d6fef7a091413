/* The wiping allocator: libraft's memory functions, based on malloc(). A block is wiped when it is
 * freed, so that no secret outlives it. A block is zero when it is allocated, so that bytes from
 * other code's free() do not leave the node either. */
#include "raft-glue/base/heap.h"

#include <malloc.h>
#include <raft.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/os/memory.h"
#include "raft-glue/base/aside.h"

#define DROP_SIZE_MIN ((size_t)512 << 10) /* bytes; more than a log entry has */

/* Zero the whole block, including the bytes after the requested size. A later heap_realloc() copies
 * the block's usable size, because it knows no other. */
static void *block_clear(void *block)
{
    if (block != NULL) {
        explicit_bzero(block, malloc_usable_size(block));
    }
    return block;
}

void heap_drop_pages(void *block)
{
    size_t size = block != NULL ? malloc_usable_size(block) : 0;
    uintptr_t page, begin, end;

    if (size < DROP_SIZE_MIN) {
        return;
    }
    page = (uintptr_t)sysconf(_SC_PAGESIZE);
    begin = ((uintptr_t)block + page - 1) & ~(page - 1);
    end = ((uintptr_t)block + size) & ~(page - 1);
    (void)madvise((void *)begin, end - begin, MADV_DONTNEED);
}

/* Call @release with @block, on another thread if the block is large. */
static void dispose(void *block, void *(*release)(void *block))
{
    if (block != NULL && malloc_usable_size(block) >= HEAP_ASIDE_SIZE_MIN) {
        aside_run(release, block);
    } else {
        (void)release(block);
    }
}

static void *drop_and_free(void *block)
{
    heap_drop_pages(block);
    free(block);
    return NULL;
}

void heap_discard(void *block)
{
    dispose(block, drop_and_free);
}

void heap_release(void *block)
{
    free(block_clear(block));
}

static void *heap_malloc(void *data, size_t size)
{
    uint8_t *block = calloc(1, size);

    (void)data;
    if (block != NULL) {
        /* calloc() does not write pages that the kernel has just zeroed. This only touches the last
         * page. */
        explicit_bzero(block + size, malloc_usable_size(block) - size);
        memory_use_large_pages(block, size);
    }
    return block;
}

static void *wipe_and_free(void *block)
{
    return drop_and_free(block_clear(block));
}

static void heap_free(void *data, void *block)
{
    (void)data;
    dispose(block, wipe_and_free);
}

static void *heap_calloc(void *data, size_t count, size_t size)
{
    size_t total;

    if (__builtin_mul_overflow(count, size, &total)) {
        return NULL;
    }
    return heap_malloc(data, total);
}

/* Never reallocates in place, because realloc() would free the old block without wiping it. */
static void *heap_realloc(void *data, void *block, size_t size)
{
    void *grown = heap_malloc(data, size);

    if (grown != NULL && block != NULL) {
        size_t usable = malloc_usable_size(block);

        memcpy(grown, block, usable < size ? usable : size);
        heap_free(data, block);
    }
    return grown;
}

static void *heap_aligned_alloc(void *data, size_t alignment, size_t size)
{
    (void)data;
    return block_clear(aligned_alloc(alignment, size));
}

static void heap_aligned_free(void *data, size_t alignment, void *block)
{
    (void)alignment;
    heap_free(data, block);
}

void heap_install(void)
{
    static struct raft_heap heap = {
        .malloc = heap_malloc,
        .free = heap_free,
        .calloc = heap_calloc,
        .realloc = heap_realloc,
        .aligned_alloc = heap_aligned_alloc,
        .aligned_free = heap_aligned_free,
    };

    raft_heap_set(&heap);
}
