/* OpenSSL's allocator, on its own secure heap. That heap has one lock, so each thread keeps some
 * small blocks that it has released. */
#include "node/view/key_memory.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/os/memory.h"

/* A block of order n has KEY_MEMORY_BLOCK_MIN << n bytes. */
#define KEPT_ORDERS 6u
#define KEPT_SIZE_MAX (4u << 10) /* bytes that a thread keeps of each order */

static struct {
    uintptr_t base;
    size_t size, reserve_size;
    uint8_t *orders; /* of the block at each multiple of KEY_MEMORY_BLOCK_MIN */
    atomic_bool was_short;
} heap;

static _Thread_local struct {
    bool begun, locked;
    struct kept {
        unsigned count;
        void *blocks[KEPT_SIZE_MAX / KEY_MEMORY_BLOCK_MIN];
    } kept[KEPT_ORDERS];
} mine;

static bool is_on_heap(const void *block)
{
    return (uintptr_t)block - heap.base < heap.size;
}

static uint8_t *order_of(const void *block)
{
    return &heap.orders[((uintptr_t)block - heap.base) / KEY_MEMORY_BLOCK_MIN];
}

static size_t size_of(unsigned order)
{
    return (size_t)KEY_MEMORY_BLOCK_MIN << order;
}

static bool measure(void)
{
    bool is_short = heap.size - CRYPTO_secure_used() < heap.reserve_size;

    atomic_store_explicit(&heap.was_short, is_short, memory_order_relaxed);
    return is_short;
}

/* ---- OpenSSL's allocator ---- */

static void *take(size_t size)
{
    unsigned order = 0;
    void *block;

    if (size > KEY_MEMORY_BLOCK_MAX) {
        return malloc(size);
    }
    while (size_of(order) < size) {
        order++;
    }
    if (order < KEPT_ORDERS && mine.kept[order].count > 0) {
        return mine.kept[order].blocks[--mine.kept[order].count];
    }
    /* Without a file and a line a failure queues no error, which would allocate again. */
    block = CRYPTO_secure_malloc(size_of(order), NULL, 0);
    if (block != NULL) {
        *order_of(block) = (uint8_t)order;
    }
    (void)measure();
    return block;
}

static void *on_malloc(size_t size, const char *file, int line)
{
    (void)file;
    (void)line;
    return mine.locked ? take(size) : malloc(size);
}

static void on_free(void *block, const char *file, int line)
{
    unsigned order;

    if (!is_on_heap(block)) {
        free(block);
        return;
    }
    order = *order_of(block);
    if (mine.begun && order < KEPT_ORDERS &&
        mine.kept[order].count < KEPT_SIZE_MAX / size_of(order)) {
        explicit_bzero(block, size_of(order));
        mine.kept[order].blocks[mine.kept[order].count++] = block;
    } else {
        CRYPTO_secure_free(block, file, line); /* wipes */
    }
}

/* A block stays on the heap that it came from. */
static void *on_realloc(void *block, size_t size, const char *file, int line)
{
    size_t before;
    void *moved;

    if (block == NULL) {
        return on_malloc(size, file, line);
    }
    if (size == 0) {
        on_free(block, file, line);
        return NULL;
    }
    if (!is_on_heap(block)) {
        return realloc(block, size);
    }
    before = size_of(*order_of(block));
    if (size <= before) {
        return block;
    }
    moved = take(size);
    if (moved != NULL) {
        memcpy(moved, block, before);
        on_free(block, file, line);
    }
    return moved;
}

bool key_memory_install(void)
{
    return CRYPTO_set_mem_functions(on_malloc, on_realloc, on_free) == 1;
}

/* OpenSSL does not tell the heap's address, so it is found by bisection from one block. */
QH_RESULT key_memory_start(size_t heap_size, size_t reserve_size)
{
    uint8_t *first = CRYPTO_secure_malloc(KEY_MEMORY_BLOCK_MIN, NULL, 0);
    uintptr_t base = (uintptr_t)first;

    heap.orders = calloc(heap_size / KEY_MEMORY_BLOCK_MIN, 1);
    if (first == NULL || heap.orders == NULL) {
        return QH_ENOMEM;
    }
    for (size_t step = heap_size / 2; step >= KEY_MEMORY_BLOCK_MIN; step /= 2) {
        if (base > step && CRYPTO_secure_allocated((const void *)(base - step))) {
            base -= step;
        }
    }
    CRYPTO_secure_free(first, NULL, 0);
    heap.base = base;
    heap.size = heap_size;
    heap.reserve_size = reserve_size;
    return QH_OK;
}

/* ---- threads ---- */

void key_memory_thread_begin(void)
{
    uintptr_t page = memory_page_size();
    uintptr_t end = ((uintptr_t)__builtin_frame_address(0) + page) & ~(page - 1);

    mine.begun = heap.size > 0;
    if (!mine.begun) {
        return;
    }
    /* This creates the thread's error queue. OpenSSL 3.5 can deadlock if it has to set up its
     * errors to report a failed allocation. */
    ERR_clear_error();
    if (!memory_lock(end - KEY_MEMORY_STACK_SIZE, KEY_MEMORY_STACK_SIZE)) {
        log_error("cannot lock the stack of a thread, so parts of keys can be swapped out; set "
                  "LimitMEMLOCK=infinity in the systemd unit (elsewhere memlock in limits.conf)");
    }
}

void key_memory_thread_end(void)
{
    mine.begun = mine.locked = false;
    for (unsigned order = 0; order < KEPT_ORDERS; order++) {
        while (mine.kept[order].count > 0) {
            CRYPTO_secure_free(mine.kept[order].blocks[--mine.kept[order].count], NULL, 0);
        }
    }
}

bool key_memory_use(bool locked)
{
    bool before = mine.locked;

    mine.locked = locked && mine.begun;
    return before;
}

/* Only an allocation can make the heap short, so the common answer takes no lock. */
bool key_memory_is_short(void)
{
    return atomic_load_explicit(&heap.was_short, memory_order_relaxed) && measure();
}
