/* Checks the fields of a message against a table of their limits, which is called its shape:
 *
 *   SHAPE(FIELD(UserSet, name, LIMIT_NAME),
 *         FIELD(UserSet, password, AT_MOST(PIN_SIZE_MAX, QH_EPINRANGE, NULL)))
 *
 * The rows are checked in their order, and the first one that fails gives the error. Each string,
 * list, message and field of bytes needs a row. Handlers still check conditions that depend on the
 * store, such as whether an object exists. Pure. Thread: any. */
#ifndef QH_NODE_SHAPE_H
#define QH_NODE_SHAPE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/limits.h"
#include "crypto/pki/pki.h"
#include "proto/quadhsm.pb-c.h"

#define TRASH_ITEMS_MAX 20u /* destroyed objects that one request restores or purges */

#define SHAPE_IV_SIZE_MAX 256u          /* bytes */
#define SHAPE_LABEL_SIZE_MAX 4096u      /* bytes, of OAEP */
#define SHAPE_SALT_SIZE_MAX 1024u       /* bytes, of PSS */
#define SHAPE_DERIVE_SIZE_MAX 4096u     /* bytes: point, shared data, salt and info each */
#define SHAPE_SIGNATURE_SIZE_MAX 65536u /* bytes; SLH-DSA has up to 49,856 */
#define SHAPE_CONTEXT_SIZE_MAX 255u     /* bytes, of ML-DSA and SLH-DSA */
#define SHAPE_TEXT_LENGTH_MAX 255u      /* characters, of a name or address; the token has more */
#define SHAPE_TOKEN_LENGTH_MAX 4096u
#define SHAPE_FIND_LIMIT_MAX 1000u

/* ---- Limits: of a number, of the length of a string or a list, or of the size of bytes. */

struct shape_limit {
    size_t min, max;
    bool or_zero; /* 0 is also allowed, which is the value of a field that was left out */
    enum qh_err err;
    const char *text; /* the detail, with a %u for each of @figures; NULL: there is none */
    unsigned figures[5];
};

#define LIMIT_MAKE(min, max, or_zero, err, text, ...) \
    (&(const struct shape_limit){min, max, or_zero, err, text, {__VA_ARGS__}})
/* The text and its figures follow @err. */
#define BETWEEN(min, max, err, ...) LIMIT_MAKE(min, max, false, err, __VA_ARGS__)
#define ZERO_OR_BETWEEN(min, max, err, ...) LIMIT_MAKE(min, max, true, err, __VA_ARGS__)
/* A %u in @text stands for the limit. */
#define AT_MOST(max, err, text) BETWEEN(0, max, err, text, max)
#define EXACTLY(size, text) BETWEEN(size, size, QH_EINVAL, text, size)
#define EMPTY_OR(size, text) ZERO_OR_BETWEEN(size, size, QH_EINVAL, text, size)

/* The field may fill its frame, because another row or the handler refuses wrong values. */
#define LIMIT_FRAME AT_MOST(WIRE_FRAME_SIZE_MAX, QH_EINVAL, NULL)
#define LIMIT_NAME \
    AT_MOST(SHAPE_TEXT_LENGTH_MAX, QH_EINVAL, "the name is too long: it has at most %u characters")
#define LIMIT_OBJECT_ID EXACTLY(OBJECT_ID_SIZE, "an object's id has %u bytes")
#define LIMIT_OBJECT_ID_OR_NONE EMPTY_OR(OBJECT_ID_SIZE, "an object's id has %u bytes")
/* A PIN that is too long to have been set is as wrong as any other. */
#define LIMIT_PIN AT_MOST(PIN_SIZE_MAX, QH_EPIN, NULL)
#define LIMIT_NEW_PIN AT_MOST(PIN_SIZE_MAX, QH_EPINRANGE, NULL)
#define LIMIT_ROLE(last) \
    BETWEEN(QUADHSM__ROLE__ROLE_SO, QUADHSM__ROLE__ROLE_##last, QH_EINVAL, "this role is not known")
#define LIMIT_USER_NAME \
    AT_MOST(USER_NAME_LENGTH_MAX, QH_EINVAL, "a user's name has at most %u characters")
#define LIMIT_CSR AT_MOST(PKI_DER_SIZE_MAX, QH_ELIMIT, "a certificate request has at most %u bytes")
#define LIMIT_PROOF(max)                                                                      \
    BETWEEN(0, max, QH_ELIMIT,                                                                \
            "the proof is too large: a certificate has at most %u bytes, and a signature %u", \
            PKI_DER_SIZE_MAX, SHAPE_SIGNATURE_SIZE_MAX)

/* ---- Rows. */

enum shape_kind {
    SHAPE_KIND_END,
    SHAPE_KIND_NUMBER, /* of 32 bits; a negative value counts as a large one */
    SHAPE_KIND_STRING,
    SHAPE_KIND_SIZE,    /* of bytes, or the length of a list */
    SHAPE_KIND_GIVEN,   /* 1 if a message is there, else 0 */
    SHAPE_KIND_MESSAGE, /* the rows of a message, if it is there */
    SHAPE_KIND_RULE,
    SHAPE_KIND_CHECK,
};

struct shape_row {
    enum shape_kind kind;
    const char *type;    /* of the message that has the field; a test compares it */
    size_t offset;       /* of the field */
    size_t count_offset; /* of a list's length, if the row is for each item; otherwise 0 */
    const struct shape_limit *limit;
    const struct shape_row *rows;
    bool (*rule)(const void *message);
    enum qh_err (*check)(const Quadhsm__Request *request, const char **ret_detail);
};

#define SHAPE_MEMBER(T, field) ((const Quadhsm__##T *)NULL)->field
/* clang-format off */
#define SHAPE_KIND_OF(value) \
    _Generic(value, char *: SHAPE_KIND_STRING, ProtobufCBinaryData: SHAPE_KIND_SIZE, \
             uint32_t: SHAPE_KIND_NUMBER, int: SHAPE_KIND_NUMBER)
#define SHAPE_ROW(kind, T, field, ...) \
    {kind, "Quadhsm__" #T, offsetof(Quadhsm__##T, field), __VA_ARGS__}

#define SHAPE(...) ((const struct shape_row[]){__VA_ARGS__, {.kind = SHAPE_KIND_END}})
#define FIELD(T, field, allowed) \
    SHAPE_ROW(SHAPE_KIND_OF(SHAPE_MEMBER(T, field)), T, field, .limit = allowed)
/* The length of a list, and each of its strings, bytes or messages. */
#define SHAPE_COUNT(T, field, allowed) SHAPE_ROW(SHAPE_KIND_SIZE, T, n_##field, .limit = allowed)
#define SHAPE_EACH(T, field, allowed)                                                              \
    SHAPE_ROW(SHAPE_KIND_OF(*SHAPE_MEMBER(T, field)), T, field, offsetof(Quadhsm__##T, n_##field), \
              .limit = allowed)
#define SHAPE_EACH_MESSAGE(T, field, shape) \
    SHAPE_ROW(SHAPE_KIND_MESSAGE, T, field, offsetof(Quadhsm__##T, n_##field), .rows = shape)
/* A message inside the message. It is optional unless it also has a row SHAPE_GIVEN(). */
#define SHAPE_MESSAGE(T, field, shape) SHAPE_ROW(SHAPE_KIND_MESSAGE, T, field, .rows = shape)
#define SHAPE_GIVEN(T, field, text) \
    SHAPE_ROW(SHAPE_KIND_GIVEN, T, field, .limit = EXACTLY(1, text))
/* Conditions on several fields. A rule gets the message that has the row, and a check gets the
 * whole request. */
#define SHAPE_RULE(holds, text) {SHAPE_KIND_RULE, .rule = holds, .limit = EXACTLY(1, text)}
#define SHAPE_CHECK(function) {SHAPE_KIND_CHECK, .check = function}
/* clang-format on */

/* Check @message, which is @request or a message in it. @rows may be NULL.
 * Errors: those of the rows. *ret_detail is then untouched, or valid as explain.h says. */
QH_RESULT shape_check(const struct shape_row *rows, const void *message,
                      const Quadhsm__Request *request, const char **ret_detail);

/* End a function of SHAPE_CHECK() with @err. */
static inline enum qh_err shape_fail(enum qh_err err, const char *text, const char **ret_detail)
{
    *ret_detail = text;
    return err;
}

#endif
