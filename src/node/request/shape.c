/* Walks the rows of a shape. */
#include "node/request/shape.h"

#include <string.h>

#include "base/explain.h"

_Static_assert(offsetof(ProtobufCBinaryData, len) == 0, "SHAPE_KIND_SIZE reads the first member");

static QH_RESULT refuse(const struct shape_limit *limit, const char **ret_detail)
{
    const unsigned *figures = limit->figures;

    if (limit->text != NULL) {
        /* The formats are constants, and tests/unit/node/request/test_descriptors.c checks them. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
        *ret_detail =
            explain_text(limit->text, figures[0], figures[1], figures[2], figures[3], figures[4]);
#pragma GCC diagnostic pop
    }
    return limit->err;
}

static inline const void *pointer_at(const uint8_t *member)
{
    const void *pointer;

    memcpy(&pointer, member, sizeof pointer);
    return pointer;
}

static inline QH_RESULT check_member(const struct shape_row *row, const uint8_t *member,
                                     const Quadhsm__Request *request, const char **ret_detail)
{
    const struct shape_limit *limit = row->limit;
    uint32_t number;
    size_t value;

    if (row->kind == SHAPE_KIND_SIZE) {
        memcpy(&value, member, sizeof value);
    } else if (row->kind == SHAPE_KIND_NUMBER) {
        memcpy(&number, member, sizeof number);
        value = number;
    } else if (row->kind == SHAPE_KIND_STRING) {
        value = strnlen(pointer_at(member), limit->max + 1);
    } else if (row->kind == SHAPE_KIND_GIVEN) {
        value = pointer_at(member) != NULL;
    } else if (row->kind == SHAPE_KIND_RULE) {
        value = row->rule(member); /* its offset is 0 */
    } else if (row->kind == SHAPE_KIND_CHECK) {
        return row->check(request, ret_detail);
    } else {
        return shape_check(row->rows, pointer_at(member), request, ret_detail);
    }
    return (value >= limit->min && value <= limit->max) || (value == 0 && limit->or_zero)
               ? QH_OK
               : refuse(limit, ret_detail);
}

static QH_RESULT check_items(const struct shape_row *row, const uint8_t *message,
                             const Quadhsm__Request *request, const char **ret_detail)
{
    const uint8_t *items = pointer_at(message + row->offset);
    size_t size = row->kind == SHAPE_KIND_SIZE ? sizeof(ProtobufCBinaryData) : sizeof(void *);
    enum qh_err err = QH_OK;
    size_t count;

    memcpy(&count, message + row->count_offset, sizeof count);
    for (size_t i = 0; i < count && err == QH_OK; i++) {
        err = check_member(row, items + i * size, request, ret_detail);
    }
    return err;
}

QH_RESULT shape_check(const struct shape_row *rows, const void *message,
                      const Quadhsm__Request *request, const char **ret_detail)
{
    enum qh_err err = QH_OK;

    if (rows == NULL || message == NULL) {
        return QH_OK;
    }
    for (const struct shape_row *row = rows; row->kind != SHAPE_KIND_END && err == QH_OK; row++) {
        err = row->count_offset == 0
                  ? check_member(row, (const uint8_t *)message + row->offset, request, ret_detail)
                  : check_items(row, message, request, ret_detail);
    }
    return err;
}
