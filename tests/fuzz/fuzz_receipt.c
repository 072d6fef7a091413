/* Fuzzes the receipt for a key use, both as it is and with a valid signature of the cluster. */
#include "base/assert.h"
#include "cli/audit/receipt.h"
#include "tests/fuzz/fuzz.h"

static struct secret *seed;
static uint8_t public[AUDIT_PUBLIC_SIZE];

/* A body with a valid signature can still be malformed. */
static void look_at_signed(struct bytes body)
{
    uint8_t signature[AUDIT_SIGNATURE_SIZE], packed[2048];
    struct audit_receipt receipt;
    Quadhsm__UseReceipt message;
    struct bytes file = {packed, 0};

    quadhsm__use_receipt__init(&message);
    QH_ASSERT(audit_receipt_sign(seed, body, signature) == QH_OK);
    message.body = (ProtobufCBinaryData){body.size, (uint8_t *)(uintptr_t)body.base};
    message.signature = (ProtobufCBinaryData){sizeof signature, signature};
    if (quadhsm__use_receipt__get_packed_size(&message) > sizeof packed) {
        return;
    }
    file.size = quadhsm__use_receipt__pack(&message, packed);
    if (audit_receipt_read(file, public, &receipt) == QH_OK) {
        QH_ASSERT(receipt.event != NULL && receipt.body->node != NULL);
        audit_receipt_close(&receipt);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct audit_receipt receipt;

    if (seed == NULL) {
        QH_ASSERT(secret_setup() == QH_OK && secret_new(32, &seed) == QH_OK);
        QH_ASSERT(audit_public(seed, public) == QH_OK);
    }
    QH_ASSERT(audit_receipt_read((struct bytes){data, size}, public, &receipt) != QH_OK);
    if (size > 0) {
        look_at_signed((struct bytes){data, size});
    }
    return 0;
}
