/* Fuzzes the file of last good addresses. Whatever was taken from it is written as a text that
 * changes nothing when it is read again. */
#include <string.h>

#include "base/assert.h"
#include "base/resolver.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char name[RESOLVER_NAME_LENGTH_MAX + 2] = "";
    const char *const hosts[] = {name};
    struct resolver_answer answer;
    struct buffer first, second;
    unsigned lines = 0;

    for (size_t i = 0; i < size && i + 1 < sizeof name && data[i] != ' '; i++) {
        name[i] = (char)data[i];
    }
    resolver_import((struct bytes){data, size});
    QH_ASSERT(resolver_export(hosts, 1, &first) == QH_OK);
    for (size_t i = 0; i < first.size; i++) {
        lines += first.base[i] == '\n';
    }
    resolver_peek(name, 0, &answer);
    QH_ASSERT(lines <= 1u + answer.count - answer.named);
    QH_ASSERT(first.size == 0 || first.base[first.size - 1] == '\n');
    resolver_import(buffer_bytes(first));
    QH_ASSERT(resolver_export(hosts, 1, &second) == QH_OK);
    QH_ASSERT(first.size == second.size);
    QH_ASSERT(memcmp(first.base, second.base, first.size) == 0);
    buffer_free(&first);
    buffer_free(&second);
    return 0;
}
