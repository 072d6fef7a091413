/* Encodes the frames in which a snapshot travels between two nodes. Pure functions.
 *
 * The parts of one transfer add up to an InstallSnapshot message of codec.h. They share the Raft
 * channel with the messages of codec.h, and only peers that announce them (tls.c) get any. The body
 * of a frame is little-endian:
 *
 *   u16 PART_FRAME_TYPE   u16 kind   u32 round   u64 term, index, size, offset   data */
#ifndef QH_GLUE_NET_PART_H
#define QH_GLUE_NET_PART_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

#define PART_FRAME_TYPE 0x100u /* no type of libraft */
#define PART_HEAD_SIZE 40u
#define PART_DATA_SIZE_MAX 65536u

enum part_kind {
    PART_DATA = 1, /* @data belongs at @offset. Without data, the leader asks for a receipt. */
    /* The receipts, which have no data. The follower has the bytes before @offset. */
    PART_RECEIVED = 2,
    PART_MISSING = 3,    /* The part began after @offset, so the leader must go back. */
    PART_INSTALLING = 4, /* The snapshot is complete, and waits for the follower's disk. */
};

struct part {
    enum part_kind kind;
    uint32_t round; /* The leader counts how often it went back. A receipt repeats the number. */
    /* These three identify the transfer. */
    uint64_t term;  /* of the leader */
    uint64_t index; /* the last one in the snapshot */
    uint64_t size;  /* of the whole message, in bytes */
    uint64_t offset;
    struct bytes data;
};

/* Returns true if @body is for part_decode() and not for codec_decode(). */
bool part_is(struct bytes body);

/* Encode everything except the data, which follows the head. */
void part_encode_head(const struct part *part, uint8_t ret_head[PART_HEAD_SIZE]);

/* Errors: QH_EMALFORMED, QH_ELIMIT (more than PART_DATA_SIZE_MAX of data, or a whole message that
 *   is larger than TRANSPORT_RAFT_FRAME_MAX).
 * Owns: ret_part->data points into @body. */
QH_RESULT part_decode(struct bytes body, struct part *ret_part);

#endif
