/* Encodes the messages with which a follower offers its transactions to the leader. Pure functions.
 *
 *   u8 kind, u8 flags, u64 serial, u32 time_ms, subject[16], and for OFFER_TRANSACTION the rest
 *
 *   kind          from       serial               time_ms        subject
 *   TRANSACTION   follower   new for each copy    what is left   the partition, or zeroes
 *   WITHDRAW      follower   of the copy, or new  for the BUSY   the request id
 *   BUSY          leader     as it came           to wait        the request id
 *   RECEIPT       leader     the last appended
 *
 * These messages travel like a forwarded transaction, which begins with TXN_VERSION and therefore
 * with no kind. A node of an older build gets bare transactions, and sends them. */
#ifndef QH_GLUE_LOG_OFFER_H
#define QH_GLUE_LOG_OFFER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"

#define OFFER_SUBJECT_SIZE 16u
#define OFFER_HEAD_SIZE (14u + OFFER_SUBJECT_SIZE)

enum offer_kind {
    OFFER_TRANSACTION = 0x80,
    /* Drop my copy if it still waits, and answer OFFER_BUSY unless you know the request. */
    OFFER_WITHDRAW,
    OFFER_BUSY, /* The leader has no copy of the request, neither waiting nor in its log. */
    OFFER_RECEIPT,
};

#define OFFER_URGENT 1u /* of a transaction: see struct propose_terms */
#define OFFER_REPEAT 2u /* of a transaction: an earlier copy may be anywhere */
#define OFFER_HELD 4u   /* of a receipt: transactions of this follower are in a queue that moves */

struct offer {
    enum offer_kind kind;
    uint8_t flags; /* Unknown ones are ignored. */
    uint64_t serial;
    uint32_t time_ms;
    uint8_t subject[OFFER_SUBJECT_SIZE];
    struct bytes transaction;
};

/* Writes OFFER_HEAD_SIZE bytes and the transaction. */
void offer_encode(const struct offer *offer, struct bytes_writer *writer);
/* Returns false if @body is no such message. The transaction is not checked.
 * Owns: ret_offer->transaction points into @body. */
bool offer_decode(struct bytes body, struct offer *ret_offer);

#endif
