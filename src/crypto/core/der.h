/* Reads and writes the parts of DER that keys need. Reading is strict about lengths. Writing goes
 * from the end to the front, so that a length is known when its header is written. There is no
 * support for other ASN.1 types, indefinite lengths or tags above 30. */
#ifndef QH_CRYPTO_CORE_DER_H
#define QH_CRYPTO_CORE_DER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

#define DER_INTEGER 0x02u
#define DER_BIT_STRING 0x03u
#define DER_OCTET_STRING 0x04u
#define DER_NULL 0x05u
#define DER_OID 0x06u
#define DER_SEQUENCE 0x30u
#define DER_CONTEXT 0xa0u   /* constructed; add the tag's number */
#define DER_SIZE_MAX 65535u /* bytes of one element's content */

/* The content of the next element, which must have @tag. The reader fails, as in base/bytes.h, if
 * the tag is wrong, if the length is not in its shortest form, or if it goes past the end. */
struct bytes der_read(struct bytes_reader *reader, uint8_t tag);
/* The same, but the content goes to a new reader. */
void der_enter(struct bytes_reader *reader, uint8_t tag, struct bytes_reader *ret_inner);
/* A non-negative INTEGER in its shortest form, without the zero byte that DER puts before a set
 * top bit. Zero is one zero byte. */
struct bytes der_read_uint(struct bytes_reader *reader);
/* A BIT STRING of whole bytes. */
struct bytes der_read_bits(struct bytes_reader *reader);
/* Does the next element have @tag? False at the end. */
bool der_next_is(const struct bytes_reader *reader, uint8_t tag);
/* Was everything read without a failure? */
bool der_done(const struct bytes_reader *reader);

/* @at is the offset of the first written byte. It begins at @room and decreases. Without enough
 * room, @failed is set. */
struct der_writer {
    uint8_t *base;
    size_t room;
    size_t at;
    bool failed;
};

void der_writer_init(struct der_writer *writer, void *base, size_t room);
void der_write_raw(struct der_writer *writer, struct bytes bytes);
/* A big-endian number; leading zeroes are dropped. */
void der_write_uint(struct der_writer *writer, struct bytes number);
void der_write(struct der_writer *writer, uint8_t tag, struct bytes content);
void der_write_bits(struct der_writer *writer, struct bytes content);
/* der_wrap() writes the header for everything that was written since der_mark(). */
size_t der_mark(const struct der_writer *writer);
void der_wrap(struct der_writer *writer, uint8_t tag, size_t mark);
struct bytes der_written(const struct der_writer *writer);

/* Convert an ECDSA signature between a SEQUENCE of two INTEGERs and r||s, with @half bytes each.
 * Errors: QH_EMALFORMED. Owns: the DER is within @room. */
#define DER_PAIR_HALF_MAX 66u
#define DER_PAIR_ROOM (2 * (DER_PAIR_HALF_MAX + 3) + 3)
QH_RESULT der_to_pair(struct bytes der, size_t half, uint8_t *ret_signature);
struct bytes der_from_pair(struct bytes signature, uint8_t room[DER_PAIR_ROOM]);

/* @number without its leading zeroes; empty if it is zero. */
struct bytes der_trim(struct bytes number);

#endif
