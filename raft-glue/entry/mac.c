/* Makes and checks MACs of log entries. */
#include "raft-glue/entry/mac.h"

#include <string.h>

#include "base/assert.h"
#include "crypto/core/seal.h"

_Static_assert(ENTRY_MAC_HASH_SIZE == SEAL_MAC_SIZE, "both are BLAKE2b-256");

void entry_mac_write(const struct secret *key, const struct entry_mac *entry_mac, uint8_t *entry,
                     size_t size)
{
    struct bytes_writer writer;

    QH_ASSERT(size > ENTRY_MAC_SIZE);
    bytes_writer_init(&writer, entry + size - ENTRY_MAC_SIZE, ENTRY_MAC_SIZE - ENTRY_MAC_HASH_SIZE);
    bytes_write_u64(&writer, entry_mac->index);
    bytes_write_u64(&writer, entry_mac->term);
    bytes_write_u64(&writer, entry_mac->previous_index);
    bytes_write_u64(&writer, entry_mac->previous_term);
    bytes_write_span(&writer, entry_mac->between, sizeof entry_mac->between);
    QH_ASSERT(!writer.failed && writer.size == ENTRY_MAC_SIZE - ENTRY_MAC_HASH_SIZE);
    seal_mac(key, (struct bytes){entry, size - ENTRY_MAC_HASH_SIZE},
             entry + size - ENTRY_MAC_HASH_SIZE);
}

QH_RESULT entry_mac_read(const struct secret *key, struct bytes entry,
                         struct entry_mac *ret_entry_mac)
{
    struct bytes_reader reader;
    struct bytes between;

    if (entry.size <= ENTRY_MAC_SIZE) {
        return QH_EMALFORMED;
    }
    bytes_reader_init(&reader, entry.base + entry.size - ENTRY_MAC_SIZE, ENTRY_MAC_SIZE);
    ret_entry_mac->index = bytes_read_u64(&reader);
    ret_entry_mac->term = bytes_read_u64(&reader);
    ret_entry_mac->previous_index = bytes_read_u64(&reader);
    ret_entry_mac->previous_term = bytes_read_u64(&reader);
    between = bytes_read_span(&reader, ENTRY_MAC_HASH_SIZE);
    memcpy(ret_entry_mac->between, between.base, ENTRY_MAC_HASH_SIZE);
    return seal_mac_check(key, (struct bytes){entry.base, entry.size - ENTRY_MAC_HASH_SIZE},
                          bytes_read_span(&reader, ENTRY_MAC_HASH_SIZE));
}
