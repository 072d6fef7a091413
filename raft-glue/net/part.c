/* Encodes and decodes the parts of a snapshot and their receipts. */
#include "raft-glue/net/part.h"

#include "raft-glue/net/transport_types.h"

bool part_is(struct bytes body)
{
    struct bytes_reader reader;

    bytes_reader_init(&reader, body.base, body.size);
    return bytes_read_u16(&reader) == PART_FRAME_TYPE;
}

void part_encode_head(const struct part *part, uint8_t ret_head[PART_HEAD_SIZE])
{
    struct bytes_writer writer;

    bytes_writer_init(&writer, ret_head, PART_HEAD_SIZE);
    bytes_write_u16(&writer, PART_FRAME_TYPE);
    bytes_write_u16(&writer, (uint16_t)part->kind);
    bytes_write_u32(&writer, part->round);
    bytes_write_u64(&writer, part->term);
    bytes_write_u64(&writer, part->index);
    bytes_write_u64(&writer, part->size);
    bytes_write_u64(&writer, part->offset);
}

QH_RESULT part_decode(struct bytes body, struct part *ret_part)
{
    struct bytes_reader reader;
    struct part part;
    uint16_t type, kind;

    bytes_reader_init(&reader, body.base, body.size);
    type = bytes_read_u16(&reader);
    kind = bytes_read_u16(&reader);
    part.round = bytes_read_u32(&reader);
    part.term = bytes_read_u64(&reader);
    part.index = bytes_read_u64(&reader);
    part.size = bytes_read_u64(&reader);
    part.offset = bytes_read_u64(&reader);
    part.data = bytes_read_span(&reader, reader.left);
    if (reader.failed || type != PART_FRAME_TYPE || kind < PART_DATA || kind > PART_INSTALLING ||
        part.term == 0 || part.index == 0 || part.size == 0 || part.offset > part.size ||
        part.data.size > part.size - part.offset || (kind != PART_DATA && part.data.size > 0)) {
        return QH_EMALFORMED;
    }
    if (part.size > TRANSPORT_RAFT_FRAME_MAX || part.data.size > PART_DATA_SIZE_MAX) {
        return QH_ELIMIT;
    }
    part.kind = (enum part_kind)kind;
    *ret_part = part;
    return QH_OK;
}
