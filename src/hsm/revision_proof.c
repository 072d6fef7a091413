/* Writes and checks proofs of revisions. */
#include "hsm/revision_proof.h"

#include "base/assert.h"
#include "crypto/core/seal.h"

#define TEXT_SIZE (REVISION_PROOF_SIZE - SEAL_MAC_SIZE)

void revision_proof_write(const struct keyring *keyring, const struct revision_proof *proof,
                          uint8_t ret_base[REVISION_PROOF_SIZE])
{
    struct bytes_writer writer;

    bytes_writer_init(&writer, ret_base, TEXT_SIZE);
    bytes_write_u64(&writer, proof->generation);
    bytes_write_u64(&writer, proof->revision);
    QH_ASSERT(!writer.failed && writer.size == TEXT_SIZE);
    seal_mac(keyring_receipt_key(keyring), (struct bytes){ret_base, TEXT_SIZE},
             ret_base + TEXT_SIZE);
}

QH_RESULT revision_proof_read(const struct keyring *keyring, struct bytes base,
                              struct revision_proof *ret_proof)
{
    struct bytes_reader reader;
    enum qh_err err;

    if (base.size != REVISION_PROOF_SIZE) {
        return QH_EMALFORMED;
    }
    err = seal_mac_check(keyring_receipt_key(keyring), (struct bytes){base.base, TEXT_SIZE},
                         (struct bytes){base.base + TEXT_SIZE, SEAL_MAC_SIZE});
    if (err == QH_OK) {
        bytes_reader_init(&reader, base.base, TEXT_SIZE);
        ret_proof->generation = bytes_read_u64(&reader);
        ret_proof->revision = bytes_read_u64(&reader);
    }
    return err;
}
