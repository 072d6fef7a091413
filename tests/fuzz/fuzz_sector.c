/* Fuzzes sectors. An input is refused, or encodes again to the same bytes. Any values that are
 * written to a sector must read back. */
#include <string.h>

#include "base/assert.h"
#include "raft-glue/disk/sector.h"
#include "tests/fuzz/fuzz.h"

#define KIND "QHCERTAI"
#define COUNT 4u
#define WRITTEN_SIZE 88u /* of COUNT values; zeros come after it */

static void read_any(const uint8_t *data, size_t size)
{
    uint64_t values[COUNT];
    uint64_t number = sector_decode((struct bytes){data, size}, KIND, values, COUNT);
    uint8_t again[SECTOR_SIZE];

    if (number != 0) {
        sector_encode(KIND, number, values, COUNT, again);
        QH_ASSERT(memcmp(again, data, WRITTEN_SIZE) == 0);
    }
}

static void write_and_read(const uint8_t *data, size_t size)
{
    uint64_t values[COUNT] = {0}, read[COUNT];
    uint8_t sector[SECTOR_SIZE];

    memcpy(values, data, size < sizeof values ? size : sizeof values);
    sector_encode(KIND, size + 1, values, COUNT, sector);
    QH_ASSERT(sector_decode((struct bytes){sector, sizeof sector}, KIND, read, COUNT) == size + 1);
    QH_ASSERT(memcmp(read, values, sizeof values) == 0);
    if (size > 0) {
        sector[data[0] % WRITTEN_SIZE] ^= 1;
        QH_ASSERT(sector_decode((struct bytes){sector, sizeof sector}, KIND, read, COUNT) == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    read_any(data, size);
    write_and_read(data, size);
    return 0;
}
