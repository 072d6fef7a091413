/* Packs and unpacks frames of the client protocol: u32 length (little-endian), then one protobuf
 * message. The allocator wipes what it frees, because messages carry PINs. The peer protocol has
 * frames of its own (raft-glue/net/frame.h). Thread: any. */
#ifndef QH_WIRE_FRAME_H
#define QH_WIRE_FRAME_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/scoped.h"

#define FRAME_HEADER_SIZE 4u

#define WIRE_ALPN_CLIENT "quadhsm-client/1"
#define WIRE_ALPN_JOIN "quadhsm-join/1"

/* The allocator for protobuf-c's functions. It wipes blocks when they are released, and refuses
 * blocks above WIRE_FRAME_SIZE_MAX. */
extern ProtobufCAllocator wire_allocator;

/* Read the body's size from a header. Errors: QH_ELIMIT (above @size_max, or 0). */
QH_RESULT wire_header_read(const uint8_t header[FRAME_HEADER_SIZE], size_t size_max,
                           size_t *ret_size);

/* Pack header and message into one new buffer. Errors: QH_ELIMIT, QH_ENOMEM.
 * Owns: wire_frame_free(), which also wipes the frame, because it may contain a PIN. */
QH_RESULT wire_pack(const ProtobufCMessage *message, struct buffer *ret_frame);
struct bytes wire_frame_body(struct buffer frame);
void wire_frame_free(struct buffer *frame);
/* Wipe and release memory from malloc(), but not of wire_allocator. NULL is allowed. */
void wire_free(void *block, size_t size);

/* The limit of a message's memory. Without it, a frame that has only empty fields would take thirty
 * times its size. */
#define WIRE_MEMORY_MIN 65536u /* bytes */
#define WIRE_MEMORY_FACTOR 16u /* plus this many times the body's size */

/* Errors: QH_EMALFORMED, also if the message would exceed this limit or there is no memory.
 * Owns: wire_message_free(). */
QH_RESULT wire_unpack(const ProtobufCMessageDescriptor *type, struct bytes body,
                      ProtobufCMessage **ret_message);
/* The same in a few large blocks of memory, which is faster. The caller may only read such a
 * message, because its fields cannot be released or replaced one by one.
 * Errors: QH_EMALFORMED, QH_ENOMEM. */
QH_RESULT wire_unpack_whole(const ProtobufCMessageDescriptor *type, struct bytes body,
                            ProtobufCMessage **ret_message);
/* Copy a message with all its fields.
 * Errors: those of wire_pack() and wire_unpack(). Owns: wire_message_free(). */
QH_RESULT wire_copy(const ProtobufCMessage *message, ProtobufCMessage **ret_copy);
void wire_message_free(ProtobufCMessage *message); /* NULL is allowed */
/* For a pointer to a message of any type that needs wire_message_free(). */
#define MESSAGE_SCOPED SCOPED(wire_message_cleanup)
static inline void wire_message_cleanup(void *variable)
{
    wire_message_free(*(void **)variable);
}

/* A copy of @bytes in new memory of wire_allocator, for fields of messages that
 * wire_message_free() will release. base NULL if there is no memory or nothing to copy. */
ProtobufCBinaryData wire_bytes(struct bytes bytes);
char *wire_string(const char *text);
/* Cast @text to the non-const pointer that a message's field has. Only for messages that are packed
 * and never released with wire_message_free(). */
char *wire_borrow(const char *text);
/* The same for bytes. */
static inline ProtobufCBinaryData wire_lend(struct bytes bytes)
{
    return (ProtobufCBinaryData){bytes.size, (uint8_t *)(uintptr_t)bytes.base};
}
/* The bytes of a message's field. */
static inline struct bytes wire_span(ProtobufCBinaryData field)
{
    return (struct bytes){field.data, field.len};
}
/* An initialized message of @type, for wire_message_free(). NULL if there is no memory. */
void *wire_message_new(const ProtobufCMessageDescriptor *type);
/* Zeroed memory of wire_allocator, for messages and lists that wire_message_free() will release
 * (then call the message's own init). NULL if there is no memory. */
void *wire_zalloc(size_t size);

#endif
