/* Generates the IVs of messages, and keeps the state of a multi-part message. */
#include "pkcs11/message.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/fork.h"

void message_forget_stream(struct message *message)
{
    if (message->stream != NULL) {
        sodium_memzero(message->stream, message->stream_size);
    }
    free(message->stream);
    message->stream = NULL;
    message->stream_size = 0;
}

void message_free(struct message *message)
{
    if (message != NULL) {
        message_forget_stream(message);
        buffer_free(&message->aad);
        free(message);
    }
}

/* Keep the @fixed_bits most significant bits of @iv, and take the other bits from @made. */
static void merge(uint8_t *iv, size_t size, size_t fixed_bits, const uint8_t *made)
{
    for (size_t i = 0; i < size; i++) {
        uint8_t kept = 0;

        for (unsigned bit = 0; bit < 8; bit++) {
            if (8 * i + bit < fixed_bits) {
                kept |= (uint8_t)(0x80u >> bit);
            }
        }
        iv[i] = (uint8_t)((iv[i] & kept) | (made[i] & (uint8_t)~kept));
    }
}

/* Add @count to a big-endian number, and wrap around on overflow. */
static void add(uint8_t *number, size_t size, uint64_t count)
{
    unsigned carry = 0;

    for (size_t i = size; i > 0; i--) {
        unsigned sum = number[i - 1] + (unsigned)(count & 0xff) + carry;

        number[i - 1] = (uint8_t)sum;
        carry = sum >> 8;
        count >>= 8;
    }
}

static void xor_count(uint8_t *number, size_t size, uint64_t count)
{
    for (size_t i = size; i > 0; i--) {
        number[i - 1] ^= (uint8_t)count;
        count >>= 8;
    }
}

/* The first message fixes how IVs are generated for all later messages. */
static CKR_RESULT fix_generator(struct message *message, const CK_GCM_MESSAGE_PARAMS *params)
{
    size_t bits = 8 * params->ulIvLen;

    if (params->ulIvFixedBits > bits) {
        return CKR_ARGUMENTS_BAD;
    }
    if (message->fixed) {
        return message->generator == params->ivGenerator &&
                       (params->ivGenerator == CKG_NO_GENERATE ||
                        (message->fixed_bits == params->ulIvFixedBits &&
                         message->iv_size == params->ulIvLen))
                   ? CKR_OK
                   : CKR_ARGUMENTS_BAD;
    }
    switch (params->ivGenerator) {
    case CKG_NO_GENERATE:
        break;
    case CKG_GENERATE:
    case CKG_GENERATE_RANDOM:
        if (bits - params->ulIvFixedBits < MESSAGE_RANDOM_BITS_MIN) {
            return CKR_ARGUMENTS_BAD;
        }
        break;
    case CKG_GENERATE_COUNTER:
    case CKG_GENERATE_COUNTER_XOR:
        if (bits == params->ulIvFixedBits) {
            return CKR_ARGUMENTS_BAD;
        }
        break;
    default:
        return CKR_ARGUMENTS_BAD;
    }
    message->fixed = true;
    message->generator = params->ivGenerator;
    message->fixed_bits = params->ulIvFixedBits;
    message->iv_size = params->ulIvLen;
    message->pid = fork_process_id();
    if (message->generator == CKG_GENERATE_COUNTER) {
        randombytes_buf(message->origin, message->iv_size);
    } else {
        memcpy(message->origin, params->pIv, params->ulIvLen);
    }
    return CKR_OK;
}

static bool is_exhausted(const struct message *message)
{
    size_t bits = 8 * message->iv_size - message->fixed_bits;

    return bits < 64 ? message->count >= UINT64_C(1) << bits : message->count == UINT64_MAX;
}

/* A forked child would repeat its parent's IVs. It restarts at a random value if the counter is
 * wide enough to avoid a collision. Otherwise the application must start a new operation. */
static bool may_count(struct message *message)
{
    if (message->pid == fork_process_id()) {
        return true;
    }
    if (message->generator != CKG_GENERATE_COUNTER ||
        8 * message->iv_size - message->fixed_bits < MESSAGE_RANDOM_BITS_MIN) {
        return false;
    }
    message->pid = fork_process_id();
    message->count = 0;
    randombytes_buf(message->origin, message->iv_size);
    return true;
}

static bool is_counter(CK_GENERATOR_FUNCTION generator)
{
    return generator == CKG_GENERATE_COUNTER || generator == CKG_GENERATE_COUNTER_XOR;
}

CKR_RESULT message_make_iv(struct message *message, const CK_GCM_MESSAGE_PARAMS *params)
{
    uint8_t made[MECH_IV_SIZE_MAX];
    CK_RV rv = fix_generator(message, params);

    if (rv != CKR_OK) {
        return rv;
    }
    if (is_counter(message->generator) && !may_count(message)) {
        return CKR_TOKEN_RESOURCE_EXCEEDED;
    }
    message->iv_size = params->ulIvLen;
    memcpy(message->iv, params->pIv, params->ulIvLen);
    switch (message->generator) {
    case CKG_GENERATE_COUNTER:
        memcpy(made, message->origin, message->iv_size);
        add(made, message->iv_size, message->count);
        break;
    case CKG_GENERATE_COUNTER_XOR:
        memcpy(made, message->origin, message->iv_size);
        xor_count(made, message->iv_size, message->count);
        break;
    case CKG_NO_GENERATE:
        return CKR_OK;
    default:
        randombytes_buf(made, message->iv_size);
        break;
    }
    if (is_exhausted(message)) {
        return CKR_TOKEN_RESOURCE_EXCEEDED;
    }
    message->count++;
    merge(message->iv, message->iv_size, message->fixed_bits, made);
    memcpy(params->pIv, message->iv, message->iv_size);
    return CKR_OK;
}
