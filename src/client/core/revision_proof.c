/* The newest proof of the cluster's revision. */
#include "client/core/revision_proof.h"

#include <string.h>

#include "base/bytes.h"

void client_revision_proof_take(struct client_revision_proof *proof, ProtobufCBinaryData base)
{
    struct client_revision_proof next;
    struct bytes_reader reader;

    if (base.len != CLIENT_REVISION_PROOF_SIZE) {
        return; /* an older node, or a locked one */
    }
    bytes_reader_init(&reader, base.data, base.len);
    next.generation = bytes_read_u64(&reader);
    next.revision = bytes_read_u64(&reader);
    memcpy(next.base, base.data, base.len);
    if (next.generation > proof->generation ||
        (next.generation == proof->generation && next.revision > proof->revision)) {
        *proof = next;
    }
}

ProtobufCBinaryData client_revision_proof_show(struct client_revision_proof *proof)
{
    return (ProtobufCBinaryData){.len = proof->revision != 0 ? CLIENT_REVISION_PROOF_SIZE : 0,
                                 .data = proof->base};
}
