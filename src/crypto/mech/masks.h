/* Selects values without branches, for paddings whose content is secret. Only mech*.c include
 * this. */
#ifndef QH_CRYPTO_MECH_MASKS_H
#define QH_CRYPTO_MECH_MASKS_H

#include <stdint.h>

/* Hide the origin of a mask from the compiler, so that it cannot turn the mask into a branch. */
static inline uint32_t mask_opaque(uint32_t value)
{
    __asm__("" : "+r"(value));
    return value;
}

/* Masks: all ones if the condition holds, else zero. */
static inline uint32_t mask_is_zero(uint32_t value)
{
    return mask_opaque(0u - ((~value & (value - 1)) >> 31));
}

static inline uint32_t mask_is_less(uint32_t left, uint32_t right)
{
    return mask_opaque(0u - ((left ^ ((left ^ right) | ((left - right) ^ right))) >> 31));
}

static inline uint8_t mask_pick(uint32_t mask, uint8_t yes, uint8_t no)
{
    return (uint8_t)((mask & yes) | (~mask & no));
}

/* Move the content of @bytes down by @shift bytes. This takes steps of powers of two, so the memory
 * accesses are the same for every @shift. */
static inline void mask_shift_down(uint8_t *bytes, uint32_t size, uint32_t shift)
{
    for (uint32_t step = 1; step < size; step <<= 1) {
        uint32_t mask = ~mask_is_zero(shift & step);

        for (uint32_t i = 0; i + step < size; i++) {
            bytes[i] = mask_pick(mask, bytes[i + step], bytes[i]);
        }
    }
}

#endif
