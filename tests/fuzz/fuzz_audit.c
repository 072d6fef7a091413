/* Fuzzes a block of an audit trail. A refusal must name the problem. */
#include "base/assert.h"
#include "cli/audit/verify_chain.h"
#include "tests/fuzz/fuzz.h"
#include "wire/frame.h"

static void see(void *data, const Quadhsm__AuditEvent *event)
{
    uint64_t *count = data;

    QH_ASSERT(event->operation != NULL);
    ++*count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t public[AUDIT_PUBLIC_SIZE] = {1};
    struct audit_checker checker = {.public = public};
    ProtobufCMessage *block;
    uint64_t count = 0;

    if (wire_unpack(&quadhsm__audit_block__descriptor, (struct bytes){data, size}, &block) !=
        QH_OK) {
        return 0;
    }
    for (unsigned i = 0; i < 2; i++) {
        enum qh_err err =
            audit_checker_add(&checker, (const Quadhsm__AuditBlock *)block, see, &count);

        QH_ASSERT(err == QH_ECORRUPT && checker.problem[0] != '\0');
    }
    wire_message_free(block);
    return 0;
}
