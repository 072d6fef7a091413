/* The newest receipt of the cluster's revision. */
#include "client/core/revision_proof.h"

#include <string.h>

#include "base/bytes.h"

void client_receipt_take(struct client_receipt *receipt, ProtobufCBinaryData base)
{
    struct client_receipt next;
    struct bytes_reader reader;

    if (base.len != CLIENT_RECEIPT_SIZE) {
        return; /* an older node, or a locked one */
    }
    bytes_reader_init(&reader, base.data, base.len);
    next.generation = bytes_read_u64(&reader);
    next.revision = bytes_read_u64(&reader);
    memcpy(next.base, base.data, base.len);
    if (next.generation > receipt->generation ||
        (next.generation == receipt->generation && next.revision > receipt->revision)) {
        *receipt = next;
    }
}

ProtobufCBinaryData client_receipt_show(struct client_receipt *receipt)
{
    return (ProtobufCBinaryData){.len = receipt->revision != 0 ? CLIENT_RECEIPT_SIZE : 0,
                                 .data = receipt->base};
}
