/* Removes PKCS#1 v1.5 padding in constant time. */
#include "crypto/mech/pkcs1.h"

#include "crypto/mech/masks.h"

/* Move the message to @encoded + MECH_PKCS1_OVERHEAD. Returns all ones if the padding is valid.
 * *ret_size is the message's size, or 0 for invalid padding. */
static uint32_t find_message(uint8_t *encoded, uint32_t encoded_size, uint32_t *ret_size)
{
    uint32_t found = 0, zero_index = 0;
    uint32_t good = mask_is_zero(encoded[0]) & mask_is_zero(encoded[1] ^ 2u);

    for (uint32_t i = 2; i < encoded_size; i++) {
        uint32_t is_zero = mask_is_zero(encoded[i]);

        zero_index |= is_zero & ~found & i;
        found |= is_zero;
    }
    good &= found & ~mask_is_less(zero_index, MECH_PKCS1_OVERHEAD - 1);
    mask_shift_down(encoded + MECH_PKCS1_OVERHEAD, encoded_size - MECH_PKCS1_OVERHEAD,
                    good & (zero_index + 1 - MECH_PKCS1_OVERHEAD));
    *ret_size = good & (encoded_size - 1 - zero_index);
    return good;
}

size_t mech_pkcs1_unpad_or(uint8_t *encoded, uint32_t encoded_size, const uint8_t *substitute,
                           uint32_t substitute_size, bool may_be_empty, uint8_t *ret_message)
{
    uint32_t size, good = find_message(encoded, encoded_size, &size);

    if (!may_be_empty) {
        good &= ~mask_is_zero(size);
    }
    for (uint32_t i = 0; i < encoded_size - MECH_PKCS1_OVERHEAD; i++) {
        ret_message[i] = mask_pick(good, encoded[MECH_PKCS1_OVERHEAD + i], substitute[i]);
    }
    return (good & size) | (~good & substitute_size);
}
