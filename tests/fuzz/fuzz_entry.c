/* Fuzzes log entries. An input is parsed or refused, and a proof that was not made with the key
 * never verifies. An entry with a real proof must read back. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "raft-glue/entry/entry.h"
#include "raft-glue/entry/mac.h"
#include "tests/fuzz/fuzz.h"

static struct secret *key;

static void count_bytes(void *data, struct bytes transaction)
{
    size_t *size = data;
    uint8_t *copy = malloc(transaction.size + 1); /* reads all of it */

    QH_ASSERT(copy != NULL);
    memcpy(copy, transaction.base, transaction.size);
    free(copy);
    *size += transaction.size;
}

static void read_any(struct bytes entry)
{
    struct entry_mac proof;
    size_t size = 0;

    if (entry_each(entry, count_bytes, &size) == QH_OK) {
        QH_ASSERT(size <= entry.size);
    } else {
        QH_ASSERT(size == 0);
    }
    QH_ASSERT(entry_mac_read(key, entry, &proof) != QH_OK);
}

static void prove_and_read(struct bytes transaction)
{
    const struct entry_mac written = {1, 2, 3, 4, {5}};
    size_t plain_size = entry_size(1, transaction.size);
    size_t size = plain_size + ENTRY_MAC_SIZE;
    uint8_t *base = malloc(size);
    struct entry_mac proof;
    size_t read = 0;

    QH_ASSERT(base != NULL);
    entry_encode(&transaction, 1, base, plain_size);
    entry_expect_mac(base, plain_size);
    entry_mac_write(key, &written, base, size);
    QH_ASSERT(entry_has_mac((struct bytes){base, size}));
    QH_ASSERT(entry_each((struct bytes){base, size}, count_bytes, &read) == QH_OK);
    QH_ASSERT(read == transaction.size);
    QH_ASSERT(entry_mac_read(key, (struct bytes){base, size}, &proof) == QH_OK);
    QH_ASSERT(memcmp(&proof, &written, sizeof proof) == 0);
    base[transaction.size > 0 ? transaction.base[0] % size : 0] ^= 1;
    QH_ASSERT(entry_mac_read(key, (struct bytes){base, size}, &proof) != QH_OK);
    free(base);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (key == NULL) {
        QH_ASSERT(secret_setup() == QH_OK && secret_new(32, &key) == QH_OK);
    }
    read_any((struct bytes){data, size});
    if (size < 65536) {
        prove_and_read((struct bytes){data, size});
    }
    return 0;
}
