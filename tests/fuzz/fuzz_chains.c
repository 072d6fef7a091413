/* Fuzzes a block of a node's key uses, and the text of an anchor. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "cli/audit/verify_chain.h"
#include "cli/audit/verify_file.h"
#include "tests/fuzz/fuzz.h"
#include "wire/frame.h"

static void see(void *data, const Quadhsm__AuditEvent *event)
{
    QH_ASSERT(data == NULL && event->operation != NULL && event->node != NULL);
}

static void look_at_block(const Quadhsm__AuditBlock *block)
{
    static const uint8_t public[AUDIT_PUBLIC_SIZE] = {1};
    struct audit_chains chains = {.public = public};

    for (unsigned i = 0; i < 2; i++) {
        enum qh_err err = audit_chains_add(&chains, block, see, NULL);

        QH_ASSERT(err == QH_ECORRUPT || err == QH_ESIGNATURE);
        QH_ASSERT(chains.problem[0] != '\0');
    }
    audit_chains_close(&chains);
}

static void look_at_anchor(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);
    struct audit_anchor anchor;
    Quadhsm__AuditEvent event;

    QH_ASSERT(text != NULL);
    quadhsm__audit_event__init(&event);
    event.operation = wire_borrow("uses_anchor");
    event.details = text;
    if (audit_anchor_read(&event, &anchor)) {
        QH_ASSERT(anchor.first <= anchor.last && anchor.last > 0);
    }
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    ProtobufCMessage *block;

    look_at_anchor(data, size);
    if (wire_unpack(&quadhsm__audit_block__descriptor, (struct bytes){data, size}, &block) ==
        QH_OK) {
        look_at_block((const Quadhsm__AuditBlock *)block);
        wire_message_free(block);
    }
    return 0;
}
