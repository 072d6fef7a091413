/* Encodes the frames with which nodes notice and heal a rolled-back disk (guard/doubt.h). They
 * share the Raft channel with the messages of codec.h, and only peers that announce them get any.
 * Pure functions. All kinds have one form, which is little-endian:
 *
 *   u16 DOUBT_FRAME_TYPE   u8 kind, doubt, cause, flags (1 ready, 2 settled, 4 led_last)
 *   u64 token, start count, term, vote, last index, last term, applied index, membership
 *   u8 count   u64 id of each absent voter
 *
 * A later build may add kinds and flags, and fields at the end. */
#ifndef QH_GLUE_NET_DOUBT_FRAME_H
#define QH_GLUE_NET_DOUBT_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/disk_state.h"
#include "base/err.h"
#include "base/limits.h"

#define DOUBT_FRAME_TYPE 0x300u           /* no type of libraft, part.h or proof.h */
#define DOUBT_FRAME_ABSENT_MAX VOTERS_MAX /* more than any minority */
#define DOUBT_FRAME_SIZE_MAX (71u + 8u * DOUBT_FRAME_ABSENT_MAX)

enum doubt_kind {
    DOUBT_GREETING = 1,  /* It precedes all messages of a connection. */
    DOUBT_NEWS = 2,      /* The sender has applied more, or its doubt has ended. */
    DOUBT_SUSPICION = 3, /* The receiver has forgotten something. */
    DOUBT_ACCEPTED = 4,  /* The sender has marked its disk, or has finished a round since. */
    DOUBT_QUESTION = 5,
    DOUBT_ANSWER = 6,
};

/* The state of the sender, which every frame has. */
struct doubt_state {
    enum disk_doubt doubt;
    bool ready;    /* It leads, and its barrier is applied. */
    bool settled;  /* It knows that its membership is committed. */
    bool led_last; /* It has voted for itself in the term of its last entry. */
    uint64_t term, vote;
    uint64_t last_index, last_term, applied_index;
    uint64_t membership; /* a hash of the ids and roles */
};

struct doubt_frame {
    enum doubt_kind kind;
    struct doubt_state state;
    uint64_t token; /* It identifies a suspicion or a round, and the reply repeats it. */
    /* The sender's. A suspicion has the highest one that is known of the receiver, or 0. */
    uint64_t start_count;
    enum disk_doubt cause; /* of a suspicion */
    unsigned absent_count; /* A question names the voters that the receiver must fence off. */
    uint64_t absent[DOUBT_FRAME_ABSENT_MAX];
};

/* Returns true if @body is for doubt_frame_decode(). */
bool doubt_frame_is(struct bytes body);

/* Returns the size. */
size_t doubt_frame_encode(const struct doubt_frame *frame, uint8_t ret_body[DOUBT_FRAME_SIZE_MAX]);

/* Errors: QH_EMALFORMED. */
QH_RESULT doubt_frame_decode(struct bytes body, struct doubt_frame *ret_frame);

#endif
