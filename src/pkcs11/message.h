/* The state of an encryption or decryption of messages (C_MessageEncryptInit and the like), and the
 * IVs that the module generates. The module keeps the bits of an IV that the application fixes, and
 * makes the others according to the generator:
 *
 *   CKG_GENERATE, CKG_GENERATE_RANDOM   random each time; at least MESSAGE_RANDOM_BITS_MIN bits
 *   CKG_GENERATE_COUNTER                a counter with a random start, so that two sessions with
 *                                       the same key and fixed bits do not use the same IVs
 *   CKG_GENERATE_COUNTER_XOR            the first message's IV, XOR the number of the message
 *                                       (as in TLS 1.3)
 *
 * A forked child must not repeat its parent's IVs. With CKG_GENERATE_COUNTER it draws a new random
 * start if that has at least MESSAGE_RANDOM_BITS_MIN bits. Otherwise a counting generator does not
 * continue in the child.
 * Thread: one at a time. */
#ifndef QH_PKCS11_MESSAGE_H
#define QH_PKCS11_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/cryptoki.h"
#include "crypto/mech/mech.h"
#include "pkcs11/client/ckr.h"

/* With fewer random bits, an IV would repeat too soon. */
#define MESSAGE_RANDOM_BITS_MIN 64u

struct message {
    /* For all messages, set by the first one. */
    bool fixed;
    CK_GENERATOR_FUNCTION generator;
    size_t fixed_bits;
    uint64_t count;                   /* number of IVs made */
    uint8_t origin[MECH_IV_SIZE_MAX]; /* what the counter is added to, or XORed with */
    long pid;                         /* the process that counts */
    /* The current message. */
    uint8_t iv[MECH_IV_SIZE_MAX];
    size_t iv_size;
    struct buffer aad;
    uint32_t tag_bits;
    /* The known part of the key stream, which parts of the message are XORed with. */
    uint8_t *stream;
    size_t stream_size;
};

void message_free(struct message *message); /* NULL is allowed */
void message_forget_stream(struct message *message);

/* Make the next IV in message->iv, and copy it to the application's memory.
 * Errors: CKR_ARGUMENTS_BAD (not the generator of the first message, or too few bits for it),
 *   CKR_TOKEN_RESOURCE_EXCEEDED (no IV is left). */
CKR_RESULT message_make_iv(struct message *message, const CK_GCM_MESSAGE_PARAMS *params);

#endif
