/* Fuzzes Raft messages, the parts of snapshots, and the frames about rolled-back disks. An input is
 * refused, or encodes again to the same bytes. A frame may lose what only a later build knows. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "raft-glue/net/codec.h"
#include "raft-glue/net/doubt_frame.h"
#include "raft-glue/net/part.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_part(struct bytes body)
{
    uint8_t head[PART_HEAD_SIZE];
    struct part part;

    if (part_decode(body, &part) != QH_OK) {
        return;
    }
    part_encode_head(&part, head);
    QH_ASSERT(part_is(body));
    QH_ASSERT(memcmp(body.base, head, sizeof head) == 0);
    QH_ASSERT(sizeof head + part.data.size == body.size);
    QH_ASSERT(part.offset + part.data.size <= part.size);
}

static void try_doubt_frame(struct bytes body)
{
    uint8_t first[DOUBT_FRAME_SIZE_MAX], second[DOUBT_FRAME_SIZE_MAX];
    struct doubt_frame frame;
    size_t size;

    if (doubt_frame_decode(body, &frame) != QH_OK) {
        return;
    }
    size = doubt_frame_encode(&frame, first);
    QH_ASSERT(doubt_frame_is(body));
    QH_ASSERT(size <= body.size);
    QH_ASSERT(doubt_frame_decode((struct bytes){first, size}, &frame) == QH_OK);
    QH_ASSERT(doubt_frame_encode(&frame, second) == size);
    QH_ASSERT(memcmp(first, second, size) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes body = {data, size};
    struct codec_encoded encoded;
    struct raft_message message;
    size_t offset;

    try_part(body);
    try_doubt_frame(body);
    if (codec_decode(body, &message) != QH_OK) {
        return 0;
    }
    QH_ASSERT(codec_encode(&message, &encoded) == QH_OK);
    QH_ASSERT(encoded.size == size);
    QH_ASSERT(memcmp(data, encoded.head, encoded.head_size) == 0);
    offset = encoded.head_size;
    for (unsigned i = 0; i < encoded.piece_count; i++) {
        QH_ASSERT(memcmp(data + offset, encoded.pieces[i].base, encoded.pieces[i].size) == 0);
        offset += encoded.pieces[i].size;
    }
    QH_ASSERT(offset == size);
    codec_encoded_close(&encoded);
    codec_message_close(&message);
    return 0;
}
