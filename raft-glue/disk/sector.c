/* Stores a few numbers in one sector. */
#include "raft-glue/disk/sector.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"

#define KIND_SIZE 8u
#define VERSION 1u
#define CHECKSUM_SIZE 32u

static size_t summed_size(unsigned count)
{
    QH_ASSERT(count <= SECTOR_VALUES_MAX);
    return KIND_SIZE + 4 + 4 + 8 + 8 * (size_t)count;
}

void sector_encode(const char *kind, uint64_t number, const uint64_t *values, unsigned count,
                   uint8_t ret_sector[SECTOR_SIZE])
{
    size_t size = summed_size(count);
    struct bytes_writer writer;

    memset(ret_sector, 0, SECTOR_SIZE);
    bytes_writer_init(&writer, ret_sector, size);
    bytes_write_span(&writer, kind, KIND_SIZE);
    bytes_write_u32(&writer, VERSION);
    bytes_write_u32(&writer, 0);
    bytes_write_u64(&writer, number);
    for (unsigned i = 0; i < count; i++) {
        bytes_write_u64(&writer, values[i]);
    }
    QH_ASSERT(!writer.failed && writer.size == size);
    (void)crypto_generichash(ret_sector + size, CHECKSUM_SIZE, ret_sector, size, NULL, 0);
}

uint64_t sector_decode(struct bytes sector, const char *kind, uint64_t *ret_values, unsigned count)
{
    size_t size = summed_size(count);
    uint8_t sum[CHECKSUM_SIZE];
    struct bytes_reader reader;
    uint64_t number;

    if (sector.size < size + CHECKSUM_SIZE || memcmp(sector.base, kind, KIND_SIZE) != 0) {
        return 0;
    }
    (void)crypto_generichash(sum, CHECKSUM_SIZE, sector.base, size, NULL, 0);
    if (sodium_memcmp(sum, sector.base + size, CHECKSUM_SIZE) != 0) {
        return 0;
    }
    bytes_reader_init(&reader, sector.base + KIND_SIZE, size - KIND_SIZE);
    if (bytes_read_u32(&reader) != VERSION || bytes_read_u32(&reader) != 0) {
        return 0;
    }
    number = bytes_read_u64(&reader);
    for (unsigned i = 0; i < count; i++) {
        ret_values[i] = bytes_read_u64(&reader);
    }
    return number;
}
