/* Checks the fields that all requests have, and finds the check of the operation. */
#include "node/request/shape.h"

#include <string.h>

#include "base/explain.h"
#include "crypto/recovery/recovery.h"
#include "hsm/ticket.h"
#include "node/request/shape_private.h"
#include "store/txn.h"

/* The uses of keys come first, because they are the most frequent. */
static enum qh_err (*const parts[])(const Quadhsm__Request *message, const char **ret_detail) = {
    shape_check_objects, shape_check_users,   shape_check_access,
    shape_check_nodes,   shape_check_records, shape_check_credentials};

bool shape_text_valid(const char *text)
{
    return strnlen(text, SHAPE_TEXT_LENGTH_MAX + 1) <= SHAPE_TEXT_LENGTH_MAX;
}

QH_RESULT shape_check_name(const char *name, const char **ret_detail)
{
    return shape_text_valid(name)
               ? QH_OK
               : shape_fail(QH_EINVAL,
                            explain_text("the name is too long: it has at most %u characters",
                                         SHAPE_TEXT_LENGTH_MAX),
                            ret_detail);
}

QH_RESULT shape_check_pin(ProtobufCBinaryData pin)
{
    return pin.len > PIN_SIZE_MAX ? QH_EPINRANGE : QH_OK;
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

static QH_RESULT check_header(const Quadhsm__Request *message, const char **ret_detail)
{
    if (message->id == 0) {
        return shape_fail(QH_EINVAL, "a request needs an id above 0", ret_detail);
    }
    if (!shape_id_valid_or_empty(message->request_id, ONCE_ID_SIZE)) {
        return shape_fail(QH_EINVAL, "a request id has 16 bytes", ret_detail);
    }
    if (!shape_id_valid_or_empty(message->partition, PARTITION_ID_SIZE)) {
        return shape_fail(QH_EINVAL, "a partition's id has 16 bytes", ret_detail);
    }
    if (message->ticket.len > TICKET_SIZE_MAX) {
        return QH_ETICKET;
    }
    if (!shape_id_valid_or_empty(message->recovery, RECOVERY_SECRET_SIZE)) {
        return shape_fail(QH_EINVAL, "a recovery secret has 32 bytes", ret_detail);
    }
    if (!is_reference(message->reference)) {
        return shape_fail(QH_EINVAL,
                          explain_text("a reference has at most %u characters of printable ASCII",
                                       REFERENCE_SIZE_MAX),
                          ret_detail);
    }
    if ((unsigned)message->level > QUADHSM__LEVEL__LEVEL_LINEARIZABLE) {
        return shape_fail(QH_EINVAL, "this level of reading is not known", ret_detail);
    }
    return QH_OK;
}

QH_RESULT shape_check(const Quadhsm__Request *message, const char **ret_detail)
{
    enum qh_err err = check_header(message, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        err = parts[i](message, ret_detail);
        if (err != QH_EUNSUPPORTED) {
            return err;
        }
    }
    return shape_fail(QH_EUNSUPPORTED, "this node does not know the operation", ret_detail);
}
