/* Why a batch item has failed, as its Result Reason and Result Message. Thread: any. */
#ifndef QH_GATEWAY_KMIP_FAULT_H
#define QH_GATEWAY_KMIP_FAULT_H

#include <stdbool.h>

#include "base/bytes.h"
#include "wire/detail.h"

#define FAULT_MESSAGE_ROOM 512u

/* The reasons of KMIP 2.1 (11.46). */
enum fault_reason {
    FAULT_NONE = 0,
    FAULT_ITEM_NOT_FOUND = 0x01,
    FAULT_RESPONSE_TOO_LARGE = 0x02,
    FAULT_AUTHENTICATION = 0x03,
    FAULT_INVALID_MESSAGE = 0x04,
    FAULT_OPERATION_NOT_SUPPORTED = 0x05,
    FAULT_MISSING_DATA = 0x06,
    FAULT_INVALID_FIELD = 0x07,
    FAULT_FEATURE_NOT_SUPPORTED = 0x08,
    FAULT_CRYPTOGRAPHIC = 0x0a,
    FAULT_ILLEGAL_OPERATION = 0x0b, /* only before 2.0 */
    FAULT_PERMISSION_DENIED = 0x0c,
    FAULT_KEY_FORMAT = 0x10,
    FAULT_NOT_EXTRACTABLE = 0x17,
    FAULT_MULTI_VALUED = 0x1e,
    FAULT_UNSUPPORTED_ATTRIBUTE = 0x1f,
    FAULT_INSTANCE_NOT_FOUND = 0x20,
    FAULT_ATTRIBUTE_NOT_FOUND = 0x21,
    FAULT_READ_ONLY = 0x22,
    FAULT_SINGLE_VALUED = 0x23,
    FAULT_BAD_PARAMETERS = 0x24,
    FAULT_USAGE_MASK = 0x29,
    FAULT_ATTRIBUTE_VALUE = 0x2d,
    FAULT_OBJECT_TYPE = 0x30,
    FAULT_NAME_TAKEN = 0x35,
    FAULT_OBJECT_NOT_FOUND = 0x37,
    FAULT_LIMIT = 0x3a,
    FAULT_UNSUPPORTED_PARAMETERS = 0x3e,
    FAULT_VERSION = 0x3f,
    FAULT_WRONG_STATE = 0x43,
    FAULT_GENERAL = 0x100
};

/* A zeroed struct means success. Only the first failure is kept. */
struct fault {
    enum fault_reason reason;
    int err; /* of quadhsm.h, if a call of the library has failed */
    enum detail_reason err_reason;
    char message[FAULT_MESSAGE_ROOM];
    bool plain; /* @message has no values, so it names no key */
};

/* These three return false, so that a caller can return their result. */
bool fault_set(struct fault *fault, enum fault_reason reason, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
bool fault_of_call(struct fault *fault, int err, const char *detail);
bool fault_of_login(struct fault *fault, int err, const char *detail);
/* Returns true if this thread's last call of the library, with the result @err, has succeeded. */
bool fault_check(struct fault *fault, int err);
/* Returns true if that call has found its partition, but not its object. */
bool fault_is_no_object(int err);

/* The reason that stands for @reason in @version. */
enum fault_reason fault_reason_in(enum fault_reason reason, unsigned version);

/* The arguments of "%.*s" for a caller's text. */
#define FAULT_TEXT(text) \
    (int)((text).size < 80 ? (text).size : 80), (text).size > 0 ? (const char *)(text).base : ""

#endif
