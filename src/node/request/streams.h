/* Keeps the state of uses of keys whose data comes in parts (UseLong), between one part and the
 * next. A use belongs to the client that began it. Only one thread at a time can work on a part.
 *
 * The memory for this is bounded by the number of uses, for the node and for each client, and by
 * the bytes of data that some uses keep. A use that gets no part for LONG_USES_IDLE_MS is removed.
 * If another use needs its place, it is removed after LONG_USES_CROWDED_MS. Its client then begins
 * again.
 *
 * Thread: any. A use that was taken belongs to the thread that took it. */
#ifndef QH_NODE_REQUEST_STREAMS_H
#define QH_NODE_REQUEST_STREAMS_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"
#include "crypto/stream/stream.h"

#define LONG_USES_MAX 1024u           /* most take a few KiB, GCM decryption up to 20 */
#define LONG_USES_CLIENT_MAX 256u     /* of one client */
#define LONG_USES_KEPT_MAX 268435456u /* bytes of data that all uses keep */
#define LONG_USES_IDLE_MS 30000u      /* allows a slow connection to send one part */
#define LONG_USES_CROWDED_MS 2000u
#define LONG_USE_ID_SIZE 16u
#define LONG_USE_HASH_SIZE 32u

struct long_use {
    struct long_use *next; /* for the table */
    uint8_t client[CLIENT_ID_SIZE];
    uint8_t id[LONG_USE_ID_SIZE];
    uint64_t used_ms;
    size_t kept_size;
    bool taken;

    /* These fields belong to the thread that has taken the use. */
    uint8_t hash[LONG_USE_HASH_SIZE]; /* of the fields that must be equal in each part */
    struct mech_long *state;          /* freed with the use */
};

struct long_uses;

/* Errors: QH_ENOMEM, QH_ESYSTEM. Owns: long_uses_free(), when no thread has taken any. */
QH_RESULT long_uses_new(struct long_uses **ret_uses);
void long_uses_free(struct long_uses *uses); /* NULL is allowed */

/* Begin a use and take it. A use with the same id is removed, unless a thread is working on it.
 * Errors: QH_EBUSY if there are too many uses, or too much data is kept; QH_ENOMEM. */
QH_RESULT long_uses_begin(struct long_uses *uses, const uint8_t client[CLIENT_ID_SIZE],
                          const uint8_t id[LONG_USE_ID_SIZE], size_t kept_size,
                          struct long_use **ret_use);
/* Returns NULL if there is no such use, or if a thread is working on it. */
struct long_use *long_uses_take(struct long_uses *uses, const uint8_t client[CLIENT_ID_SIZE],
                                const uint8_t id[LONG_USE_ID_SIZE]);
/* Return a use that continues, or end it. */
void long_uses_put(struct long_uses *uses, struct long_use *use);
void long_uses_end(struct long_uses *uses, struct long_use *use);

/* Remove the uses that had no part in the LONG_USES_IDLE_MS before @now_ms. */
void long_uses_expire(struct long_uses *uses, uint64_t now_ms);
unsigned long_uses_count(struct long_uses *uses);

#endif
