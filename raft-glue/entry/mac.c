/* Makes and checks proofs of log entries. */
#include "raft-glue/entry/mac.h"

#include <string.h>

#include "base/assert.h"
#include "crypto/core/seal.h"

_Static_assert(PROOF_HASH_SIZE == SEAL_MAC_SIZE, "both are BLAKE2b-256");

void proof_write(const struct secret *key, const struct proof *proof, uint8_t *entry, size_t size)
{
    struct bytes_writer writer;

    QH_ASSERT(size > PROOF_SIZE);
    bytes_writer_init(&writer, entry + size - PROOF_SIZE, PROOF_SIZE - PROOF_HASH_SIZE);
    bytes_write_u64(&writer, proof->index);
    bytes_write_u64(&writer, proof->term);
    bytes_write_u64(&writer, proof->previous_index);
    bytes_write_u64(&writer, proof->previous_term);
    bytes_write_span(&writer, proof->between, sizeof proof->between);
    QH_ASSERT(!writer.failed && writer.size == PROOF_SIZE - PROOF_HASH_SIZE);
    seal_mac(key, (struct bytes){entry, size - PROOF_HASH_SIZE}, entry + size - PROOF_HASH_SIZE);
}

QH_RESULT proof_read(const struct secret *key, struct bytes entry, struct proof *ret_proof)
{
    struct bytes_reader reader;
    struct bytes between;

    if (entry.size <= PROOF_SIZE) {
        return QH_EMALFORMED;
    }
    bytes_reader_init(&reader, entry.base + entry.size - PROOF_SIZE, PROOF_SIZE);
    ret_proof->index = bytes_read_u64(&reader);
    ret_proof->term = bytes_read_u64(&reader);
    ret_proof->previous_index = bytes_read_u64(&reader);
    ret_proof->previous_term = bytes_read_u64(&reader);
    between = bytes_read_span(&reader, PROOF_HASH_SIZE);
    memcpy(ret_proof->between, between.base, PROOF_HASH_SIZE);
    return seal_mac_check(key, (struct bytes){entry.base, entry.size - PROOF_HASH_SIZE},
                          bytes_read_span(&reader, PROOF_HASH_SIZE));
}
