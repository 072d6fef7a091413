/* Splits a stream of bytes into frames: u32 size (little-endian), then the body. The size is
 * checked against the limit first. Memory is allocated only as the bytes arrive, so a peer that
 * announces 2 GB must send them before they are allocated. */
#ifndef QH_GLUE_NET_FRAME_H
#define QH_GLUE_NET_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

#define FRAME_HEAD_SIZE 4u
#define FRAME_ROOM_FIRST 65536u /* allocated first; then it doubles */

struct frame_reader {
    size_t limit; /* maximum size of a body, in bytes; the owner may change it between frames */
    uint8_t head[FRAME_HEAD_SIZE];
    size_t head_size; /* bytes of the head that have arrived */
    uint8_t *base;    /* the body so far, if it did not arrive in one piece */
    size_t size;      /* bytes of the body that have arrived */
    size_t room;
};

void frame_reader_init(struct frame_reader *reader, size_t limit);
void frame_reader_close(struct frame_reader *reader);

/* Take bytes from the front of *@input, until a frame is complete or no bytes are left.
 *
 * If *ret_whole is true, *ret_body is a complete frame. It lies in the memory of *@input or of the
 * reader, and is valid until the next call on @reader.
 * Errors: QH_ELIMIT (larger than the limit), QH_EMALFORMED (empty), QH_ENOMEM. The reader cannot be
 *   used any more then. */
QH_RESULT frame_reader_take(struct frame_reader *reader, struct bytes *input, bool *ret_whole,
                            struct bytes *ret_body);

#endif
