/* Frames of the client protocol. */
#include "wire/frame.h"

#include <sodium.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/explain.h"
#include "proto/quadhsm.pb-c.h"

/* A chunk of the arena for a message that is released as a whole. Its memory follows this
 * header. */
struct chunk {
    struct chunk *next;
    size_t room, used;
    size_t padding; /* keeps what follows aligned as malloc() would */
};

/* protobuf-c passes no size when it frees, so each block has this header. The header's size keeps
 * the following memory aligned. */
struct block {
    size_t size;
    struct chunk *chunks; /* all memory of a wire_unpack_whole() message; else NULL */
};

/* @data points to the remaining allocation budget, or is NULL. */
static void *block_alloc(void *data, size_t size)
{
    size_t *left = data;
    struct block *block;

    if (size > WIRE_FRAME_SIZE_MAX * 2u || (left != NULL && sizeof *block + size > *left)) {
        return NULL;
    }
    block = malloc(sizeof *block + size);
    if (block == NULL) {
        return NULL;
    }
    if (left != NULL) {
        *left -= sizeof *block + size;
    }
    *block = (struct block){.size = size};
    return block + 1;
}

static void block_free(void *data, void *memory)
{
    struct block *block;

    (void)data;
    if (memory != NULL) {
        block = (struct block *)memory - 1;
        sodium_memzero(memory, block->size);
        free(block);
    }
}

/* ---- a message in few blocks ---- */

#define CHUNK_ALIGNMENT 16u
#define CHUNK_ROOM_MIN 1536u /* beside the body's size: messages, lists, and their alignment */

struct arena {
    struct chunk *first, *last;
    size_t left; /* the remaining allocation budget */
    bool lacks_memory;
};

static bool arena_grow(struct arena *arena, size_t needed)
{
    size_t room = arena->last != NULL ? 2 * arena->last->room : CHUNK_ROOM_MIN;
    struct chunk *chunk;

    room = room > needed ? room : needed;
    chunk = malloc(sizeof *chunk + room);
    if (chunk == NULL) {
        arena->lacks_memory = true;
        return false;
    }
    *chunk = (struct chunk){.room = room};
    if (arena->last != NULL) {
        arena->last->next = chunk;
    } else {
        arena->first = chunk;
    }
    arena->last = chunk;
    return true;
}

/* Charge the same as block_alloc(), so that both ways of unpacking accept the same messages. */
static void *arena_alloc(void *data, size_t size)
{
    struct arena *arena = data;
    size_t aligned = (size + CHUNK_ALIGNMENT - 1) & ~(size_t)(CHUNK_ALIGNMENT - 1);
    void *memory;

    if (size > WIRE_FRAME_SIZE_MAX * 2u || sizeof(struct block) + size > arena->left) {
        return NULL;
    }
    if (arena->last->room - arena->last->used < aligned && !arena_grow(arena, aligned)) {
        return NULL;
    }
    arena->left -= sizeof(struct block) + size;
    memory = (uint8_t *)(arena->last + 1) + arena->last->used;
    arena->last->used += aligned;
    return memory;
}

static void arena_keep(void *data, void *memory)
{
    (void)data;
    (void)memory;
}

static void chunks_free(struct chunk *chunk)
{
    while (chunk != NULL) {
        struct chunk *next = chunk->next;

        sodium_memzero(chunk, sizeof *chunk + chunk->used);
        free(chunk);
        chunk = next;
    }
}

/* ---- a request with one operation ---- */

/* protobuf-c visits each field of a message to measure it, and again to pack it. A request has a
 * field for each operation, so it is packed by a descriptor that lists only its own operation. The
 * bytes are the same. */

#define SHORT_FIELDS_MAX 24u

struct short_request {
    Quadhsm__Request request; /* borrows the fields of the original */
    ProtobufCMessageDescriptor type;
    ProtobufCFieldDescriptor fields[SHORT_FIELDS_MAX];
};

static bool is_operation(const ProtobufCFieldDescriptor *field)
{
    return field != NULL && (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
}

/* The other fields are in two runs: below all operations, and from the number SECOND_RUN on. The
 * result is in @room, and can only be measured and packed. */
#define SECOND_RUN 200u
static const ProtobufCMessage *shorten(const Quadhsm__Request *request, struct short_request *room)
{
    const ProtobufCMessageDescriptor *whole = &quadhsm__request__descriptor;
    const ProtobufCFieldDescriptor *operation =
        protobuf_c_message_descriptor_get_field(whole, request->op_case);
    const ProtobufCFieldDescriptor *above =
        protobuf_c_message_descriptor_get_field(whole, SECOND_RUN);
    unsigned count = 0;

    while (!is_operation(&whole->fields[count])) {
        count++;
    }
    QH_ASSERT(count < SHORT_FIELDS_MAX);
    memcpy(room->fields, whole->fields, count * sizeof room->fields[0]);
    if (is_operation(operation) && operation < above) {
        room->fields[count++] = *operation;
    }
    while (above < whole->fields + whole->n_fields && !is_operation(above)) {
        QH_ASSERT(count + 1 < SHORT_FIELDS_MAX);
        room->fields[count++] = *above++;
    }
    if (is_operation(operation) && operation >= above) {
        room->fields[count++] = *operation;
    }
    room->type = (ProtobufCMessageDescriptor){
        .magic = PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC, .n_fields = count, .fields = room->fields};
    room->request = *request;
    room->request.base.descriptor = &room->type;
    return &room->request.base;
}

/* ---- frames ---- */

ProtobufCAllocator wire_allocator = {.alloc = block_alloc, .free = block_free};

QH_RESULT wire_header_read(const uint8_t header[FRAME_HEADER_SIZE], size_t size_max,
                           size_t *ret_size)
{
    struct bytes_reader reader;
    size_t size;

    bytes_reader_init(&reader, header, FRAME_HEADER_SIZE);
    size = bytes_read_u32(&reader);
    if (size == 0 || size > size_max) {
        return explain_limit(NULL, "a frame is empty or too large: it has 1 to %zu bytes",
                             size_max);
    }
    *ret_size = size;
    return QH_OK;
}

QH_RESULT wire_pack(const ProtobufCMessage *message, struct buffer *ret_frame)
{
    struct short_request room;
    struct bytes_writer writer;
    size_t size;

    if (message->descriptor == &quadhsm__request__descriptor) {
        message = shorten((const Quadhsm__Request *)message, &room);
    }
    size = protobuf_c_message_get_packed_size(message);
    if (size == 0 || size > WIRE_FRAME_SIZE_MAX) {
        return explain_limit(NULL, "a request or an answer has at most %u bytes: send less at once",
                             WIRE_FRAME_SIZE_MAX);
    }
    if (buffer_new(FRAME_HEADER_SIZE + size, ret_frame) != QH_OK) {
        return QH_ENOMEM;
    }
    bytes_writer_init(&writer, ret_frame->base, FRAME_HEADER_SIZE);
    bytes_write_u32(&writer, (uint32_t)size);
    (void)protobuf_c_message_pack(message, ret_frame->base + FRAME_HEADER_SIZE);
    return QH_OK;
}

struct bytes wire_frame_body(struct buffer frame)
{
    return (struct bytes){frame.base + FRAME_HEADER_SIZE, frame.size - FRAME_HEADER_SIZE};
}

void wire_frame_free(struct buffer *frame)
{
    wire_free(frame->base, frame->size);
    *frame = (struct buffer){NULL, 0};
}

void wire_free(void *block, size_t size)
{
    if (block != NULL) {
        sodium_memzero(block, size);
        free(block);
    }
}

/* An answer comes from a node, and gets four times the factor, because it may list short names. */
static size_t budget(const ProtobufCMessageDescriptor *type, struct bytes body)
{
    size_t times = type == &quadhsm__response__descriptor ? 4 : 1;

    return WIRE_MEMORY_MIN + times * WIRE_MEMORY_FACTOR * body.size;
}

QH_RESULT wire_unpack(const ProtobufCMessageDescriptor *type, struct bytes body,
                      ProtobufCMessage **ret_message)
{
    size_t left = budget(type, body);
    ProtobufCAllocator allocator = wire_allocator;
    ProtobufCMessage *message;

    if (body.size > WIRE_FRAME_SIZE_MAX) {
        return QH_EMALFORMED;
    }
    allocator.allocator_data = &left;
    message = protobuf_c_message_unpack(type, &allocator, body.size, body.base);
    if (message == NULL) {
        return QH_EMALFORMED;
    }
    *ret_message = message;
    return QH_OK;
}

QH_RESULT wire_unpack_whole(const ProtobufCMessageDescriptor *type, struct bytes body,
                            ProtobufCMessage **ret_message)
{
    struct arena arena = {.left = budget(type, body)};
    ProtobufCAllocator allocator = {arena_alloc, arena_keep, &arena};
    struct block *block;
    ProtobufCMessage *message;

    if (body.size > WIRE_FRAME_SIZE_MAX || !arena_grow(&arena, CHUNK_ROOM_MIN + body.size)) {
        return arena.lacks_memory ? QH_ENOMEM : QH_EMALFORMED;
    }
    /* The message is the first allocation, so it directly follows its block header. */
    block = (struct block *)(arena.first + 1);
    arena.first->used = sizeof *block;
    message = protobuf_c_message_unpack(type, &allocator, body.size, body.base);
    if (message == NULL) {
        chunks_free(arena.first);
        return arena.lacks_memory ? QH_ENOMEM : QH_EMALFORMED;
    }
    QH_ASSERT((struct block *)(void *)message == block + 1);
    *block = (struct block){.size = type->sizeof_message, .chunks = arena.first};
    *ret_message = message;
    return QH_OK;
}

QH_RESULT wire_copy(const ProtobufCMessage *message, ProtobufCMessage **ret_copy)
{
    SCOPED(wire_frame_free) struct buffer frame = {NULL, 0};
    enum qh_err err = wire_pack(message, &frame);

    if (err != QH_OK) {
        return err;
    }
    return wire_unpack(message->descriptor, wire_frame_body(frame), ret_copy);
}

void wire_message_free(ProtobufCMessage *message)
{
    const struct block *block;

    if (message == NULL) {
        return;
    }
    block = (const struct block *)(const void *)message - 1;
    if (block->chunks != NULL) {
        chunks_free(block->chunks);
    } else {
        protobuf_c_message_free_unpacked(message, &wire_allocator);
    }
}

ProtobufCBinaryData wire_bytes(struct bytes bytes)
{
    ProtobufCBinaryData data = {0};

    if (bytes.size > 0) {
        data.data = block_alloc(NULL, bytes.size);
        if (data.data != NULL) {
            memcpy(data.data, bytes.base, bytes.size);
            data.len = bytes.size;
        }
    }
    return data;
}

char *wire_string(const char *text)
{
    size_t size = strlen(text) + 1;
    char *copy = block_alloc(NULL, size);

    if (copy != NULL) {
        memcpy(copy, text, size);
    }
    return copy;
}

void *wire_zalloc(size_t size)
{
    void *memory = block_alloc(NULL, size);

    if (memory != NULL) {
        memset(memory, 0, size);
    }
    return memory;
}

char *wire_borrow(const char *text)
{
    union {
        const char *borrowed;
        char *field;
    } text_as = {.borrowed = text};

    return text_as.field;
}

void *wire_message_new(const ProtobufCMessageDescriptor *type)
{
    void *message = wire_zalloc(type->sizeof_message);

    if (message != NULL) {
        protobuf_c_message_init(type, message);
    }
    return message;
}
