/* The parts of shape_check(), and what they share. Thread: any. */
#ifndef QH_NODE_SHAPE_PRIVATE_H
#define QH_NODE_SHAPE_PRIVATE_H

#include <stdbool.h>

#include "base/limits.h"
#include "node/request/shape.h"

/* Each operation is a case in one of these. The others return QH_EUNSUPPORTED for it. */
QH_RESULT shape_check_objects(const Quadhsm__Request *message, const char **ret_detail);
QH_RESULT shape_check_users(const Quadhsm__Request *message, const char **ret_detail);
QH_RESULT shape_check_access(const Quadhsm__Request *message, const char **ret_detail);
QH_RESULT shape_check_nodes(const Quadhsm__Request *message, const char **ret_detail);
QH_RESULT shape_check_records(const Quadhsm__Request *message, const char **ret_detail);
QH_RESULT shape_check_credentials(const Quadhsm__Request *message, const char **ret_detail);

bool shape_text_valid(const char *text);
QH_RESULT shape_check_name(const char *name, const char **ret_detail); /* Errors: QH_EINVAL. */
QH_RESULT shape_check_pin(ProtobufCBinaryData pin);                    /* Errors: QH_EPINRANGE. */

static inline bool shape_id_valid_or_empty(ProtobufCBinaryData id, size_t size)
{
    return id.len == 0 || id.len == size;
}

static inline enum qh_err shape_fail(enum qh_err err, const char *text, const char **ret_detail)
{
    *ret_detail = text;
    return err;
}

#endif
