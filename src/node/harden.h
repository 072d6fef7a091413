/* Restricts the daemon's process before it handles a secret. */
#ifndef QH_NODE_HARDEN_H
#define QH_NODE_HARDEN_H

#include <stddef.h>

#include "base/err.h"
#include "node/resources.h"

/* Forbid core dumps, ptrace by others, new privileges and the calls of syscalls.h, and make new
 * files private by default. Errors: QH_ESYSTEM, logged. Thread: before any other. */
QH_RESULT harden_process(void);

/* After harden_process(): forbid sockets. Errors: QH_ESYSTEM, logged. Thread: before any other. */
QH_RESULT harden_isolate(void);

/* Create OpenSSL's secure heap for private keys, in locked memory. When the heap is full, OpenSSL's
 * calls fail: they do not fall back to the ordinary heap. @size must be a power of two.
 * Errors: QH_ESYSTEM, logged. Thread: before any other. */
QH_RESULT harden_heap(size_t size);

/* Create the secure heap of @plan, and route OpenSSL's copies of keys there if @plan says so.
 * Errors: QH_ESYSTEM, logged; QH_ENOMEM. Thread: before any other, and before OpenSSL is used. */
QH_RESULT harden_keys(const struct resources_plan *plan);

#endif
