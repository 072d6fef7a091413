/* Keeps OpenSSL's copies of keys out of swap space in a process that may not lock all its memory.
 *
 * OpenSSL puts only some secrets on its secure heap. The numbers of RSA, the expanded forms of
 * other keys and most intermediate results are on the ordinary heap and on the stack. So the
 * threads that handle keys lock their stacks, and while such a thread works on a request, all
 * allocations of OpenSSL come from the secure heap. TLS does not, because its memory grows with the
 * number of clients. When the secure heap is full, OpenSSL's calls fail.
 *
 * Without key_memory_start(), the other functions do nothing. Thread: any, unless noted. */
#ifndef QH_NODE_VIEW_KEY_MEMORY_H
#define QH_NODE_VIEW_KEY_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"

/* A larger block is a copy of a message, and comes from the ordinary heap. The largest block with
 * secrets is the workspace of an ML-DSA-87 signature. */
#define KEY_MEMORY_BLOCK_MAX (128u << 10)
/* Bytes of the secure heap for one thread: an operation, its key, and released blocks. */
#define KEY_MEMORY_WORK_SIZE (224u << 10)
#define KEY_MEMORY_STACK_SIZE (96u << 10)
#define KEY_MEMORY_BLOCK_MIN 64u /* bytes; also of the secure heap */

/* Replace OpenSSL's allocator. Returns false if OpenSSL has already allocated memory.
 * Thread: before any other. */
bool key_memory_install(void);

/* Begin to use the secure heap, which has @heap_size bytes and is still empty. Cached keys leave
 * @reserve_size bytes of it free.
 * Errors: QH_ENOMEM. Thread: before any other, after key_memory_install(). */
QH_RESULT key_memory_start(size_t heap_size, size_t reserve_size);

/* Call these in the first function of a thread that handles keys. The first locks the stack, and
 * logs an error if it cannot. */
void key_memory_thread_begin(void);
void key_memory_thread_end(void);

/* Choose whether this thread's allocations in OpenSSL are locked. Returns the previous choice. */
bool key_memory_use(bool locked);

/* Is less than the reserve free? Caches must then drop keys. */
bool key_memory_is_short(void);

#endif
