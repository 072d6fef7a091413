/* A hash table of handles, with a count of references for each entry. */
#include "ksp/opened.h"

#include <stdlib.h>

#include "base/shield.h"
#include "ksp/status.h"

#define BUCKET_COUNT 8191u    /* a prime, because the addresses of buffers are aligned */
#define FIRST_HANDLE 0x10000u /* so that small numbers are never valid by chance */

static struct {
    struct mutex lock;
    unsigned count;
    uintptr_t last_handle;
    struct opened *buckets[BUCKET_COUNT];
} table;

/* Returns the pointer to the entry, which is NULL if there is none. The caller holds the lock. */
static struct opened **find(enum opened_kind kind, uintptr_t handle)
{
    struct opened **at = &table.buckets[handle % BUCKET_COUNT];

    while (*at != NULL && ((*at)->kind != kind || (*at)->handle != handle)) {
        at = &(*at)->next;
    }
    return at;
}

/* In a 32-bit process the numbers can wrap around. */
static uintptr_t next_handle(enum opened_kind kind)
{
    do {
        table.last_handle++;
        table.last_handle = table.last_handle < FIRST_HANDLE ? FIRST_HANDLE : table.last_handle;
    } while (*find(kind, table.last_handle) != NULL);
    return table.last_handle;
}

void opened_discard(struct opened *opened)
{
    if (opened->close != NULL) {
        opened->close(opened);
    }
    free(opened);
}

enum cng_status opened_add(struct opened *opened, uintptr_t *ret_handle)
{
    bool added;

    mutex_init(&opened->lock);
    opened->references = 1;
    opened->next = NULL;
    mutex_lock(&table.lock);
    added = table.count < OPENED_COUNT_MAX;
    if (added) {
        if (opened->kind != OPENED_BUFFER) {
            opened->handle = next_handle(opened->kind);
        }
        *find(opened->kind, opened->handle) = opened;
        table.count++;
        *ret_handle = opened->handle;
    }
    mutex_unlock(&table.lock);
    if (!added) {
        opened_discard(opened);
        return status_because(CNG_NO_MEMORY,
                              "this program has %u handles and buffers open; it must free some",
                              OPENED_COUNT_MAX);
    }
    return CNG_OK;
}

struct opened *opened_take(enum opened_kind kind, uintptr_t handle)
{
    struct opened *opened;

    mutex_lock(&table.lock);
    opened = *find(kind, handle);
    if (opened != NULL) {
        opened->references++;
    }
    mutex_unlock(&table.lock);
    return opened;
}

void opened_release(struct opened *opened)
{
    bool last;

    if (opened == NULL) {
        return;
    }
    mutex_lock(&table.lock);
    last = --opened->references == 0;
    mutex_unlock(&table.lock);
    if (last) {
        opened_discard(opened);
    }
}

enum cng_status opened_check(enum opened_kind kind, uintptr_t handle)
{
    bool found;

    mutex_lock(&table.lock);
    found = *find(kind, handle) != NULL;
    mutex_unlock(&table.lock);
    return found ? CNG_OK : CNG_INVALID_HANDLE;
}

enum cng_status opened_remove(enum opened_kind kind, uintptr_t handle)
{
    struct opened **at, *opened;

    mutex_lock(&table.lock);
    at = find(kind, handle);
    opened = *at;
    if (opened != NULL) {
        *at = opened->next;
        table.count--;
    }
    mutex_unlock(&table.lock);
    if (opened == NULL) {
        return CNG_INVALID_HANDLE;
    }
    opened_release(opened);
    return CNG_OK;
}

void opened_lock(struct mutex *lock)
{
    mutex_lock(lock);
    shield_check();
}
