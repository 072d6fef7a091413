/* Keeps the state of uses of keys whose data comes in parts (UseLong), between one part and the
 * next. A use belongs to the client that began it. Only one thread at a time can work on a part.
 *
 * The memory for this is bounded by the number of uses, for the node and for each client, and by
 * the bytes of data that some uses keep. A use that gets no part for STREAMS_IDLE_MS is removed.
 * If another use needs its place, it is removed after STREAMS_CROWDED_MS. Its client then begins
 * again.
 *
 * Thread: any. A use that was taken belongs to the thread that took it. */
#ifndef QH_NODE_REQUEST_STREAMS_H
#define QH_NODE_REQUEST_STREAMS_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"
#include "crypto/stream/stream.h"

#define STREAMS_MAX 1024u           /* most take a few KiB, GCM decryption up to 20 */
#define STREAMS_CLIENT_MAX 256u     /* of one client */
#define STREAMS_KEPT_MAX 268435456u /* bytes of data that all streams keep */
#define STREAMS_IDLE_MS 30000u      /* allows a slow connection to send one part */
#define STREAMS_CROWDED_MS 2000u
#define STREAM_ID_SIZE 16u
#define STREAM_HASH_SIZE 32u

struct stream {
    struct stream *next; /* for the table */
    uint8_t client[CLIENT_ID_SIZE];
    uint8_t id[STREAM_ID_SIZE];
    uint64_t used_ms;
    size_t kept_size;
    bool taken;
    uint64_t serial;       /* never 0, and never used twice */
    _Atomic bool recorded; /* the usage log has an event for this use */

    /* These fields belong to the thread that has taken the use. */
    uint8_t hash[STREAM_HASH_SIZE]; /* of the fields that must be equal in each part */
    struct mech_stream *state;      /* freed with the use */
};

struct streams;

/* Errors: QH_ENOMEM. Owns: streams_free(), when no thread has taken any. */
QH_RESULT streams_new(struct streams **ret_uses);
void streams_free(struct streams *streams); /* NULL is allowed */

/* Begin a use and take it. A use with the same id is removed, unless a thread is working on it.
 * Errors: QH_EBUSY if there are too many uses, or too much data is kept; QH_ENOMEM. */
QH_RESULT streams_begin(struct streams *streams, const uint8_t client[CLIENT_ID_SIZE],
                        const uint8_t id[STREAM_ID_SIZE], size_t kept_size,
                        struct stream **ret_use);
/* Returns NULL if there is no such use, or if a thread is working on it. */
struct stream *streams_take(struct streams *streams, const uint8_t client[CLIENT_ID_SIZE],
                            const uint8_t id[STREAM_ID_SIZE]);
/* Return a use that continues, or end it. */
void streams_put(struct streams *streams, struct stream *use);
void streams_end(struct streams *streams, struct stream *use);

/* Note that the usage log has the use with this serial number, if the use still exists. */
void streams_note_recorded(struct streams *streams, uint64_t serial);

/* Remove the uses that had no part in the STREAMS_IDLE_MS before @now_ms. */
void streams_expire(struct streams *streams, uint64_t now_ms);
unsigned streams_count(struct streams *streams);

#endif
