/* The frames that wait to be sent on one connection, and the list of those whose callback is due.
 * Frames are cut into pieces that fit into a TLS record. This module does no I/O.
 *
 * A frame passes through: waiting --> taken (encrypted) --> done (or failed) --> called back.
 *
 * A frame has its length and its head, which are copied, and pieces, which stay where they are
 * until they are encrypted. Therefore a snapshot is never in memory twice. */
#ifndef QH_GLUE_NET_SENDQ_H
#define QH_GLUE_NET_SENDQ_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "raft-glue/net/transport_types.h"

#define SENDQ_CHUNK_SIZE 16384u /* maximum size of a TLS record */

struct sendq_item;

/* Finished frames in order, of all connections of a transport. */
struct sendq_done {
    struct sendq_item *first;
    struct sendq_item **last;
};
void sendq_done_init(struct sendq_done *done);

/* Call the callbacks of all frames on the list. Frames that these callbacks add wait until the next
 * time, because a chain of them would otherwise block the loop. */
void sendq_done_run(struct sendq_done *done);

struct sendq {
    struct sendq_item *first; /* first the taken frames, then the waiting ones */
    struct sendq_item **last;
    struct sendq_item *next; /* the first waiting one */
    size_t size;             /* bytes of all frames */
    unsigned count;
};
void sendq_init(struct sendq *queue);

/* Errors: QH_EBUSY (the queue is full), QH_ENOMEM. An empty queue also accepts a frame larger than
 *   TRANSPORT_QUEUE_SIZE_MAX. */
QH_RESULT sendq_push(struct sendq *queue, struct bytes head, const struct bytes *pieces,
                     unsigned piece_count, transport_sent cb, void *data);

/* Returns true if there are bytes to take. */
bool sendq_waiting(const struct sendq *queue);

/* Take the next bytes, at most SENDQ_CHUNK_SIZE. They are in @chunk or in a piece of the caller.
 * After each record, call sendq_seal(): frames that are now completely taken are done when the
 * connection has written its byte number @end (exclusive). */
struct bytes sendq_take(struct sendq *queue, uint8_t chunk[SENDQ_CHUNK_SIZE]);
void sendq_seal(struct sendq *queue, uint64_t end);

/* The connection has written @written bytes in total. Move the frames that are done to @done.
 * Returns their number. */
unsigned sendq_written(struct sendq *queue, uint64_t written, struct sendq_done *done);

/* Let all remaining frames fail. Returns their number. */
unsigned sendq_fail(struct sendq *queue, enum qh_err status, struct sendq_done *done);

#endif
