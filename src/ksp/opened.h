/* Keeps everything that callers have opened and not yet freed: providers, keys and buffers. A
 * handle is a number that is looked up here, so a wrong or freed handle is an error and never a
 * crash.
 *
 * Thread: any. An entry lives until it was removed and the last call has released it. */
#ifndef QH_KSP_OPENED_H
#define QH_KSP_OPENED_H

#include <stdbool.h>

#include "base/os/thread.h"
#include "ksp/cng.h"

#define OPENED_COUNT_MAX 262144u

enum opened_kind { OPENED_PROVIDER, OPENED_KEY, OPENED_BUFFER };

/* The first field of each thing that is opened, which is one block from malloc(). */
struct opened {
    enum opened_kind kind;
    /* The owner sets the handle of a buffer to its address. opened_add() numbers the others. */
    uintptr_t handle;
    void (*close)(struct opened *opened); /* releases what the block owns; may be NULL */
    struct mutex lock;                    /* for the owner's fields that change */
    struct opened *next;
    unsigned references;
};

/* Errors: CNG_NO_MEMORY if there are OPENED_COUNT_MAX entries.
 * Owns: the table takes @opened, and frees it on failure. */
CNG_RESULT opened_add(struct opened *opened, uintptr_t *ret_handle);

/* Free an entry that was never added. */
void opened_discard(struct opened *opened);

/* Returns NULL if there is no such entry. Owns: opened_release(), which accepts NULL. */
struct opened *opened_take(enum opened_kind kind, uintptr_t handle);
void opened_release(struct opened *opened);

/* Errors: CNG_INVALID_HANDLE. */
CNG_RESULT opened_check(enum opened_kind kind, uintptr_t handle);
CNG_RESULT opened_remove(enum opened_kind kind, uintptr_t handle);

/* Take @lock and call shield_check(). Release the lock with mutex_unlock(). */
void opened_lock(struct mutex *lock);

#endif
