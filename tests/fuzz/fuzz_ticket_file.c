/* Fuzzes the files of `quadhsm login`. An input is refused, or encodes again to the same bytes. */
#include <string.h>

#include "base/assert.h"
#include "cli/login/ticket_file.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t again[TICKET_FILE_SIZE_MAX];
    struct ticket_file file;

    if (ticket_file_decode((struct bytes){data, size}, &file)) {
        QH_ASSERT(ticket_file_encode(&file, again) == size);
        QH_ASSERT(memcmp(again, data, size) == 0);
    }
    return 0;
}
