/* The allocator for libraft. Every block is zero when it is allocated, and is wiped when it is
 * freed.
 *
 * libraft 0.15 writes header bytes that it never initialised to the disk, and through its own
 * network code also to its peers. Without this allocator, bytes of a freed block, such as a key,
 * could leave the node. */
#ifndef QH_GLUE_BASE_HEAP_H
#define QH_GLUE_BASE_HEAP_H

#include <stddef.h>

/* Blocks from this size on, such as snapshots, are wiped and freed on another thread (aside.h). */
#define HEAP_ASIDE_SIZE_MIN ((size_t)16 << 20)

/* Install it for the whole process, before the first call of libraft. Idempotent.
 * Thread: the allocator is thread-safe, because libuv's pool threads also use it. */
void heap_install(void);

/* Give the pages of a large block from malloc() back to the kernel, before the block is freed. The
 * C library would keep them for the thread that allocated the block, and in time each thread of the
 * pool would keep the buffers of a snapshot. Does nothing for small blocks and NULL. */
void heap_drop_pages(void *block);
/* The same, and free the block without wiping it. */
void heap_discard(void *block);

/* Wipe and free a block from malloc(). Use it for copies of log entries, because the cluster's key
 * in the same process can open their sealed records. NULL is allowed. */
void heap_release(void *block);

#endif
