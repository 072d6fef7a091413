/* Plants faults in the test daemon quadhsmd-faulty, by wrapping functions of the node. No other
 * program links this file. The data of a key's use chooses the fault:
 *
 *   crash this node            writes to a forbidden page, when the key is open
 *   crash this node: assert    fails an assertion there
 *   crash this node: overflow  overflows the thread's stack there
 *   crash this node: early     crashes before the request is authorized
 *   crash this node: late      crashes when the answer is recorded, also if it is a refusal */
#include <sys/mman.h>

#include "base/assert.h"
#include "base/text.h"
#include "node/object/use_batch.h"
#include "node/request/descriptor.h"
#include "node/usage/event.h"
#include "wire/frame.h"

#define FAULT "crash this node"

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
__typeof__(use_batch_add) __real_use_batch_add, __wrap_use_batch_add;
__typeof__(descriptor_check) __real_descriptor_check, __wrap_descriptor_check;
__typeof__(usage_event_describe) __real_usage_event_describe, __wrap_usage_event_describe;
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static bool asks_for(const Quadhsm__Request *message, const char *fault)
{
    return message->op_case == QUADHSM__REQUEST__OP_USE &&
           text_begins(wire_span(message->use->data), fault);
}

static void write_forbidden(void)
{
    volatile char *page = mmap(NULL, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    *page = 1;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static size_t overflow(size_t depth)
{
    volatile size_t frame[64] = {depth};

    return depth == SIZE_MAX ? 0 : overflow(depth + 1) + frame[0];
}

bool __wrap_use_batch_add(struct request *request, struct key *key,
                          const struct mech_params *params, Quadhsm__Output *output, size_t room)
{
    QH_ASSERT(!asks_for(request->message, FAULT ": assert"));
    if (asks_for(request->message, FAULT ": overflow")) {
        QH_ASSERT(overflow(0) == 0);
    }
    if (asks_for(request->message, FAULT) && !asks_for(request->message, FAULT ": late")) {
        write_forbidden();
    }
    return __real_use_batch_add(request, key, params, output, room);
}

QH_RESULT __wrap_descriptor_check(const struct descriptor *const table[DESCRIPTORS_MAX],
                                  const Quadhsm__Request *message, const char **ret_detail)
{
    if (asks_for(message, FAULT ": early")) {
        write_forbidden();
    }
    return __real_descriptor_check(table, message, ret_detail);
}

bool __wrap_usage_event_describe(const struct request *request, struct use *ret_use)
{
    if (asks_for(request->message, FAULT ": late")) {
        write_forbidden();
    }
    return __real_usage_event_describe(request, ret_use);
}
