/* Describes a request in two forms: as text for the officers who approve it, and as a hash that
 * recognizes the same request when it is repeated. Thread: control. */
#ifndef QH_NODE_APPROVAL_TEXT_H
#define QH_NODE_APPROVAL_TEXT_H

#include "crypto/core/seal.h"
#include "hsm/keyring.h"
#include "proto/quadhsm.pb-c.h"

#define APPROVAL_TEXT_LENGTH_MAX 16384u /* characters */
#define APPROVAL_HASH_SIZE 32u

/* A text that grows. If something does not fit, the text as a whole fails, because nobody should
 * sign a truncated text. */
struct approval_text {
    char base[APPROVAL_TEXT_LENGTH_MAX + 1];
    size_t length;
    bool failed;
};

void approval_text_add(struct approval_text *text, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Add text from a user, in quotes and on one line, so that it cannot look like another line or
 * field. */
void approval_text_quote(struct approval_text *text, const void *base, size_t length);
/* Lower-case digits. */
void approval_text_hex(struct approval_text *text, const uint8_t *base, size_t size);
/* Add all fields that differ from their default, one per line. Up to 32 bytes appear as hexadecimal
 * digits, and longer values as their SHA-256. PINs, passwords and other secrets appear by name
 * only. */
void approval_text_fields(struct approval_text *text, const ProtobufCMessage *message);

/* A hash of the operation with all its fields. */
void approval_text_hash(const Quadhsm__Request *message, uint8_t ret_hash[APPROVAL_HASH_SIZE]);

#endif
