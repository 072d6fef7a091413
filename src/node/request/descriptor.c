/* Checks the fields that all requests have, and then those of the operation. */
#include "node/request/descriptor.h"

#include "base/explain.h"
#include "crypto/recovery/recovery.h"
#include "wire/operation.h"

static bool has_id(const void *message)
{
    return ((const Quadhsm__Request *)message)->id != 0;
}

static bool is_reference(ProtobufCBinaryData text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (i == REFERENCE_SIZE_MAX || text.data[i] < ' ' || text.data[i] > '~') {
            return false;
        }
    }
    return true;
}

static enum qh_err check_reference(const Quadhsm__Request *message, const char **ret_detail)
{
    if (is_reference(message->reference) && is_reference(message->caller)) {
        return QH_OK;
    }
    *ret_detail = explain_text("a reference has at most %u characters of printable ASCII",
                               REFERENCE_SIZE_MAX);
    return QH_EINVAL;
}

const struct shape_row *const descriptor_header = SHAPE(
    SHAPE_RULE(has_id, "a request needs an id above 0"),
    FIELD(Request, request_id, EMPTY_OR(ONCE_ID_SIZE, "a request id has %u bytes")),
    FIELD(Request, partition, EMPTY_OR(PARTITION_ID_SIZE, "a partition's id has %u bytes")),
    FIELD(Request, ticket, AT_MOST(TICKET_SIZE_MAX, QH_ETICKET, NULL)),
    FIELD(Request, recovery, EMPTY_OR(RECOVERY_SECRET_SIZE, "a recovery secret has %u bytes")),
    SHAPE_CHECK(check_reference), FIELD(Request, reference, LIMIT_FRAME),
    FIELD(Request, caller, LIMIT_FRAME),
    FIELD(Request, level,
          AT_MOST(QUADHSM__LEVEL__LEVEL_LINEARIZABLE, QH_EINVAL,
                  "this level of reading is not known")));

QH_RESULT descriptor_check(const struct descriptor *const table[DESCRIPTORS_MAX],
                           const Quadhsm__Request *message, const char **ret_detail)
{
    unsigned op_case = message->op_case;
    enum qh_err err = shape_check(descriptor_header, message, message, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (op_case >= DESCRIPTORS_MAX || table[op_case] == NULL) {
        return shape_fail(QH_EUNSUPPORTED, "this node does not know the operation", ret_detail);
    }
    return shape_check(table[op_case]->shape, operation_message(message), message, ret_detail);
}
