/* Revision proofs detect disks that were rolled back. A proof shows that the cluster had reached a
 * revision, and only its nodes can write one. Clients keep the newest proof and send it to other
 * nodes, so a cluster that has lost this revision learns it from them. A client cannot raise a
 * false alarm.
 *
 * Little-endian: u64 generation, u64 revision, 32 bytes MAC of both. Pure. Thread: any. */
#ifndef QH_HSM_REVISION_PROOF_H
#define QH_HSM_REVISION_PROOF_H

#include "hsm/keyring.h"

#define REVISION_PROOF_SIZE 48u /* bytes */

struct revision_proof {
    uint64_t generation; /* increased by each recovery */
    uint64_t revision;
};

void revision_proof_write(const struct keyring *keyring, const struct revision_proof *proof,
                          uint8_t ret_base[REVISION_PROOF_SIZE]);

/* Errors: QH_EMALFORMED (its size), QH_ECORRUPT (no node of this cluster wrote it). */
QH_RESULT revision_proof_read(const struct keyring *keyring, struct bytes base,
                              struct revision_proof *ret_proof);

#endif
