/* Words the log lines about calls of the module. */
#include "pkcs11/call_log.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "client/core/notice.h"
#include "client/core/reason.h"
#include "pkcs11/version32.h"

#define CODE_ROOM 24u

/* clang-format off */
#define NAMED(rv) {rv, #rv}
/* clang-format on */

static const struct {
    CK_RV rv;
    const char *name;
} codes[] = {
    NAMED(CKR_ACTION_PROHIBITED),
    NAMED(CKR_AEAD_DECRYPT_FAILED),
    NAMED(CKR_ARGUMENTS_BAD),
    NAMED(CKR_ATTRIBUTE_READ_ONLY),
    NAMED(CKR_ATTRIBUTE_SENSITIVE),
    NAMED(CKR_ATTRIBUTE_TYPE_INVALID),
    NAMED(CKR_ATTRIBUTE_VALUE_INVALID),
    NAMED(CKR_BUFFER_TOO_SMALL),
    NAMED(CKR_CRYPTOKI_ALREADY_INITIALIZED),
    NAMED(CKR_CRYPTOKI_NOT_INITIALIZED),
    NAMED(CKR_CURVE_NOT_SUPPORTED),
    NAMED(CKR_DATA_INVALID),
    NAMED(CKR_DATA_LEN_RANGE),
    NAMED(CKR_DEVICE_ERROR),
    NAMED(CKR_DEVICE_MEMORY),
    NAMED(CKR_DEVICE_REMOVED),
    NAMED(CKR_ENCRYPTED_DATA_INVALID),
    NAMED(CKR_ENCRYPTED_DATA_LEN_RANGE),
    NAMED(CKR_FUNCTION_FAILED),
    NAMED(CKR_FUNCTION_NOT_PARALLEL),
    NAMED(CKR_FUNCTION_NOT_SUPPORTED),
    NAMED(CKR_FUNCTION_REJECTED),
    NAMED(CKR_GENERAL_ERROR),
    NAMED(CKR_HOST_MEMORY),
    NAMED(CKR_KEY_FUNCTION_NOT_PERMITTED),
    NAMED(CKR_KEY_HANDLE_INVALID),
    NAMED(CKR_KEY_INDIGESTIBLE),
    NAMED(CKR_KEY_NOT_NEEDED),
    NAMED(CKR_KEY_NOT_WRAPPABLE),
    NAMED(CKR_KEY_SIZE_RANGE),
    NAMED(CKR_KEY_TYPE_INCONSISTENT),
    NAMED(CKR_KEY_UNEXTRACTABLE),
    NAMED(CKR_MECHANISM_INVALID),
    NAMED(CKR_MECHANISM_PARAM_INVALID),
    NAMED(CKR_NO_EVENT),
    NAMED(CKR_OBJECT_HANDLE_INVALID),
    NAMED(CKR_OK),
    NAMED(CKR_OPERATION_ACTIVE),
    NAMED(CKR_OPERATION_NOT_INITIALIZED),
    NAMED(CKR_PARAMETER_SET_NOT_SUPPORTED),
    NAMED(CKR_PIN_INCORRECT),
    NAMED(CKR_PIN_LEN_RANGE),
    NAMED(CKR_PIN_LOCKED),
    NAMED(CKR_PUBLIC_KEY_INVALID),
    NAMED(CKR_RANDOM_SEED_NOT_SUPPORTED),
    NAMED(CKR_SAVED_STATE_INVALID),
    NAMED(CKR_SESSION_ASYNC_NOT_SUPPORTED),
    NAMED(CKR_SESSION_CLOSED),
    NAMED(CKR_SESSION_COUNT),
    NAMED(CKR_SESSION_EXISTS),
    NAMED(CKR_SESSION_HANDLE_INVALID),
    NAMED(CKR_SESSION_PARALLEL_NOT_SUPPORTED),
    NAMED(CKR_SESSION_READ_ONLY),
    NAMED(CKR_SESSION_READ_ONLY_EXISTS),
    NAMED(CKR_SESSION_READ_WRITE_SO_EXISTS),
    NAMED(CKR_SIGNATURE_INVALID),
    NAMED(CKR_SIGNATURE_LEN_RANGE),
    NAMED(CKR_SLOT_ID_INVALID),
    NAMED(CKR_STATE_UNSAVEABLE),
    NAMED(CKR_TEMPLATE_INCOMPLETE),
    NAMED(CKR_TEMPLATE_INCONSISTENT),
    NAMED(CKR_TOKEN_NOT_PRESENT),
    NAMED(CKR_TOKEN_RESOURCE_EXCEEDED),
    NAMED(CKR_TOKEN_WRITE_PROTECTED),
    NAMED(CKR_UNWRAPPING_KEY_HANDLE_INVALID),
    NAMED(CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT),
    NAMED(CKR_USER_ALREADY_LOGGED_IN),
    NAMED(CKR_USER_ANOTHER_ALREADY_LOGGED_IN),
    NAMED(CKR_USER_NOT_LOGGED_IN),
    NAMED(CKR_USER_PIN_NOT_INITIALIZED),
    NAMED(CKR_USER_TYPE_INVALID),
    NAMED(CKR_WRAPPED_KEY_INVALID),
    NAMED(CKR_WRAPPED_KEY_LEN_RANGE),
    NAMED(CKR_WRAPPING_KEY_HANDLE_INVALID),
    NAMED(CKR_WRAPPING_KEY_TYPE_INCONSISTENT),
};

static const char *name_of(CK_RV rv, char buffer[CODE_ROOM])
{
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (codes[i].rv == rv) {
            return codes[i].name;
        }
    }
    (void)snprintf(buffer, CODE_ROOM, "0x%lx", rv);
    return buffer;
}

static void trace(const struct call_log *call, CK_RV rv, const char *reason)
{
    unsigned long long us = (clock_monotonic_ns() - call->begun_ns) / 1000u;
    char code[CODE_ROOM], subject[CODE_ROOM] = "", mechanism[2 * CODE_ROOM] = "";
    CK_MECHANISM_TYPE type;

    if (call->subject != NULL) {
        (void)snprintf(subject, sizeof subject, "%lu", *call->subject);
    }
    if (call->mechanism != NULL) {
        memcpy(&type, (const void *)call->mechanism, sizeof type); /* the first field */
        (void)snprintf(mechanism, sizeof mechanism, ", mechanism 0x%lx", type);
    }
    notice_trace("%s(%s%s) = %s in %llu us%s%s", call->function, subject, mechanism,
                 name_of(rv, code), us, reason != NULL ? ": " : "", reason != NULL ? reason : "");
}

void call_log_begin(struct call_log *call)
{
    if (call->opens_log) {
        notice_open();
    }
    reason_begin();
    if (notice_traces()) {
        call->begun_ns = clock_monotonic_ns();
    }
}

/* A call may succeed in spite of a failure, for example with the slots that it knows already. */
void call_log_end(const struct call_log *call, CK_RV rv)
{
    const char *reason = reason_end(rv != CKR_OK);
    char code[CODE_ROOM];

    if (call->begun_ns != 0) {
        trace(call, rv, reason);
    }
    if (reason != NULL && rv != CKR_OK) {
        notice_failure("%s: %s: %s", call->function, name_of(rv, code), reason);
    } else if (reason != NULL) {
        notice_warning("%s: %s", call->function, reason);
    }
    if (call->opens_log) {
        notice_close();
    }
}
