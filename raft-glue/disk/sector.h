/* Stores a few numbers in one sector, which a disk writes completely or not at all. With two
 * sectors that are written in turns, one of them is always valid. The one with the higher number is
 * newer.
 *
 * Little-endian: 8 bytes that name the kind, u32 version (1), u32 zero, u64 number, then the values
 * (u64 each), 32 bytes BLAKE2b of everything before, and zeros. */
#ifndef QH_GLUE_DISK_SECTOR_H
#define QH_GLUE_DISK_SECTOR_H

#include <stdint.h>

#include "base/bytes.h"

#define SECTOR_SIZE 512u /* bytes */
#define SECTOR_VALUES_MAX 16u

/* @kind has 8 characters. sector_decode() needs a @number other than 0. */
void sector_encode(const char *kind, uint64_t number, const uint64_t *values, unsigned count,
                   uint8_t ret_sector[SECTOR_SIZE]);

/* Returns the number, or 0 if this is not a valid sector of @kind. */
uint64_t sector_decode(struct bytes sector, const char *kind, uint64_t *ret_values, unsigned count);

#endif
