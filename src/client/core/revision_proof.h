/* Keeps the newest proof of the cluster's revision. Each ping shows it to a node
 * (src/hsm/revision_proof.h describes the format and the purpose). The client cannot check a
 * proof, and does not need to.
 *
 * Thread: the owner's lock. */
#ifndef QH_CLIENT_CORE_REVISION_PROOF_H
#define QH_CLIENT_CORE_REVISION_PROOF_H

#include <stdint.h>

#include "proto/quadhsm.pb-c.h"

#define CLIENT_REVISION_PROOF_SIZE 48u /* bytes */

struct client_revision_proof {
    uint64_t generation, revision; /* 0: no proof */
    uint8_t base[CLIENT_REVISION_PROOF_SIZE];
};

/* Keep @base if it is newer. */
void client_revision_proof_take(struct client_revision_proof *proof, ProtobufCBinaryData base);
/* The field for a ping.
 * Owns: it borrows from @proof. */
ProtobufCBinaryData client_revision_proof_show(struct client_revision_proof *proof);

#endif
