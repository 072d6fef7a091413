/* Encodes and decodes the frames about rolled-back disks. */
#include "raft-glue/net/doubt_frame.h"

#include "base/assert.h"

#define FLAG_READY 1u
#define FLAG_SETTLED 2u
#define FLAG_LED_LAST 4u

bool doubt_frame_is(struct bytes body)
{
    struct bytes_reader reader;

    bytes_reader_init(&reader, body.base, body.size);
    return bytes_read_u16(&reader) == DOUBT_FRAME_TYPE;
}

size_t doubt_frame_encode(const struct doubt_frame *frame, uint8_t ret_body[DOUBT_FRAME_SIZE_MAX])
{
    const struct doubt_state *state = &frame->state;
    struct bytes_writer writer;

    QH_ASSERT(frame->absent_count <= DOUBT_FRAME_ABSENT_MAX);
    bytes_writer_init(&writer, ret_body, DOUBT_FRAME_SIZE_MAX);
    bytes_write_u16(&writer, DOUBT_FRAME_TYPE);
    bytes_write_u8(&writer, (uint8_t)frame->kind);
    bytes_write_u8(&writer, (uint8_t)state->doubt);
    bytes_write_u8(&writer, (uint8_t)frame->cause);
    bytes_write_u8(&writer,
                   (uint8_t)((state->ready ? FLAG_READY : 0) | (state->settled ? FLAG_SETTLED : 0) |
                             (state->led_last ? FLAG_LED_LAST : 0)));
    bytes_write_u64(&writer, frame->token);
    bytes_write_u64(&writer, frame->start_count);
    bytes_write_u64(&writer, state->term);
    bytes_write_u64(&writer, state->vote);
    bytes_write_u64(&writer, state->last_index);
    bytes_write_u64(&writer, state->last_term);
    bytes_write_u64(&writer, state->applied_index);
    bytes_write_u64(&writer, state->membership);
    bytes_write_u8(&writer, (uint8_t)frame->absent_count);
    for (unsigned i = 0; i < frame->absent_count; i++) {
        bytes_write_u64(&writer, frame->absent[i]);
    }
    QH_ASSERT(!writer.failed);
    return writer.size;
}

static enum disk_doubt read_doubt(struct bytes_reader *reader)
{
    return disk_state_of(0, 0, 0, 0, bytes_read_u8(reader)).doubt;
}

QH_RESULT doubt_frame_decode(struct bytes body, struct doubt_frame *ret_frame)
{
    struct doubt_frame frame = {0};
    struct doubt_state *state = &frame.state;
    struct bytes_reader reader;
    uint16_t type;
    uint8_t flags;

    bytes_reader_init(&reader, body.base, body.size);
    type = bytes_read_u16(&reader);
    frame.kind = (enum doubt_kind)bytes_read_u8(&reader);
    state->doubt = read_doubt(&reader);
    frame.cause = read_doubt(&reader);
    flags = bytes_read_u8(&reader);
    state->ready = (flags & FLAG_READY) != 0;
    state->settled = (flags & FLAG_SETTLED) != 0;
    state->led_last = (flags & FLAG_LED_LAST) != 0;
    frame.token = bytes_read_u64(&reader);
    frame.start_count = bytes_read_u64(&reader);
    state->term = bytes_read_u64(&reader);
    state->vote = bytes_read_u64(&reader);
    state->last_index = bytes_read_u64(&reader);
    state->last_term = bytes_read_u64(&reader);
    state->applied_index = bytes_read_u64(&reader);
    state->membership = bytes_read_u64(&reader);
    frame.absent_count = bytes_read_u8(&reader);
    for (unsigned i = 0; i < frame.absent_count && i < DOUBT_FRAME_ABSENT_MAX; i++) {
        frame.absent[i] = bytes_read_u64(&reader);
    }
    if (reader.failed || type != DOUBT_FRAME_TYPE || frame.absent_count > DOUBT_FRAME_ABSENT_MAX ||
        frame.start_count > INT64_MAX ||
        (frame.kind == DOUBT_SUSPICION && (frame.cause == DISK_DOUBT_NONE || frame.token == 0))) {
        return QH_EMALFORMED;
    }
    *ret_frame = frame;
    return QH_OK;
}
