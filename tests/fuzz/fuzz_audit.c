/* Fuzzes a block of an audit trail. A refusal must name the problem. The input also serves as the
 * details of the events that a reseal writes. */
#include <string.h>

#include "base/assert.h"
#include "base/scoped.h"
#include "cli/audit/verify_chain.h"
#include "tests/fuzz/fuzz.h"
#include "wire/frame.h"

static void see(void *data, const Quadhsm__AuditEvent *event)
{
    uint64_t *count = data;

    QH_ASSERT(event->operation != NULL);
    ++*count;
}

/* A trace must survive any number of reseals. */
static void read_details(struct bytes input)
{
    MEMORY_SCOPED char *details =
        strndup(input.size > 0 ? (const char *)input.base : "", input.size);
    Quadhsm__AuditEvent event = {.operation = wire_borrow(TRAIL_EVENT_RESEAL), .details = details};
    struct trail_event_reseal reseal;
    struct trail_trace trace, again;
    char room[256];
    struct text text = text_begin(room, sizeof room, "");

    QH_ASSERT(details != NULL);
    (void)trail_event_read_reseal(&event, &reseal);
    if (trail_event_read_trace(TRAIL_EVENT_CARRIED, details, &trace)) {
        trail_event_write_trace(&trace, &text);
        QH_ASSERT(trail_event_read_trace(TRAIL_EVENT_CARRIED, room, &again));
        QH_ASSERT(again.kind == trace.kind && strcmp(again.name, trace.name) == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t public[AUDIT_PUBLIC_SIZE] = {1};
    struct audit_checker checker = {.public = public};
    ProtobufCMessage *block;
    uint64_t count = 0;

    read_details((struct bytes){data, size});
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
