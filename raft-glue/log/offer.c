/* Encodes and decodes the messages about forwarded transactions. */
#include "raft-glue/log/offer.h"

#include <string.h>

_Static_assert(OFFER_SUBJECT_SIZE == ONCE_ID_SIZE, "the subject can be a request id");
_Static_assert(OFFER_SUBJECT_SIZE == PARTITION_ID_SIZE, "the subject can be a partition");

void offer_encode(const struct offer *offer, struct bytes_writer *writer)
{
    bytes_write_u8(writer, (uint8_t)offer->kind);
    bytes_write_u8(writer, offer->flags);
    bytes_write_u64(writer, offer->serial);
    bytes_write_u32(writer, offer->time_ms);
    bytes_write_span(writer, offer->subject, sizeof offer->subject);
    if (offer->transaction.size > 0) {
        bytes_write_span(writer, offer->transaction.base, offer->transaction.size);
    }
}

bool offer_decode(struct bytes body, struct offer *ret_offer)
{
    struct bytes_reader reader;
    struct offer offer;

    if (body.size < OFFER_HEAD_SIZE || body.base[0] < OFFER_TRANSACTION ||
        body.base[0] > OFFER_RECEIPT) {
        return false;
    }
    bytes_reader_init(&reader, body.base, body.size);
    offer.kind = (enum offer_kind)bytes_read_u8(&reader);
    offer.flags = bytes_read_u8(&reader);
    offer.serial = bytes_read_u64(&reader);
    offer.time_ms = bytes_read_u32(&reader);
    memcpy(offer.subject, bytes_read_span(&reader, OFFER_SUBJECT_SIZE).base, OFFER_SUBJECT_SIZE);
    offer.transaction = bytes_read_span(&reader, reader.left);
    *ret_offer = offer;
    return true;
}
