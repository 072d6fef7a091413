/* Fuzzes NAME=ADDRESS,... of a stolen host. A host that was read bans its name and each of its
 * addresses, also after it was stored. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "cli/backup/stolen_text.h"
#include "tests/fuzz/fuzz.h"
#include "wire/frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct stolen_list list = {.count = 1};
    const struct stolen_host *host = &list.hosts[0];
    MEMORY_SCOPED char *text = strndup(size > 0 ? (const char *)data : "", size);
    MESSAGE_SCOPED Quadhsm__StolenHosts *message = NULL;
    MEMORY_SCOPED struct stolen_list *stored = NULL;

    if (text == NULL || stolen_text_parse(text, &list.hosts[0]) != QH_OK) {
        return 0;
    }
    QH_ASSERT(stolen_write(&list, &message) == QH_OK);
    QH_ASSERT(stolen_read(message, &stored) == QH_OK);
    QH_ASSERT(stolen_find(stored, host->name, "", 0) != NULL);
    for (unsigned i = 0; i < host->address_count; i++) {
        QH_ASSERT(stolen_find(stored, "", host->addresses[i].host, host->addresses[i].port) !=
                  NULL);
    }
    return 0;
}
