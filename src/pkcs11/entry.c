/* Defines the exported functions of PKCS#11. This is the one place for work that must happen around
 * every call. */
#include <string.h>

#include "base/forward.h"
#include "base/os/system.h"
#include "base/os/thread.h"
#include "base/shield.h"
#include "client/core/guest.h"
#include "client/core/reason.h"
#include "pkcs11/call_log.h"
#include "pkcs11/functions.h"
#include "pkcs11/module.h"

/* When the process is ending, a call that only releases something has succeeded, because exit
 * handlers may insist on that. */
static CK_RV result_at_exit(const char *function)
{
    static const char *const releases[] = {"C_Finalize", "C_Logout", "C_CloseSession",
                                           "C_CloseAllSessions"};

    for (size_t i = 0; i < sizeof releases / sizeof releases[0]; i++) {
        if (strcmp(function, releases[i]) == 0) {
            return CKR_OK;
        }
    }
    return CKR_GENERAL_ERROR;
}

/* The result of a call that could not begin or end. */
static CK_RV failure(const char *function)
{
    if (shield_is_closed()) {
        return result_at_exit(function);
    }
    reason_give("%s", quadhsm_error_detail());
    return CKR_GENERAL_ERROR;
}

#define SECOND(first, second, ...) second
#define SECOND_OF(...) SECOND(__VA_ARGS__, NULL, NULL)

/* The log shows a first argument that is a handle, and a second one that is a mechanism. */
#define CALL_LOG(name, second)                                                               \
    {                                                                                        \
        .function = #name,                                                                   \
        .opens_log = strcmp(#name, "C_Initialize") == 0 || strcmp(#name, "C_Finalize") == 0, \
        .subject = _Generic(a, CK_ULONG                                                      \
                            : &a, default                                                    \
                            : NULL),                                                         \
        .mechanism = _Generic(second, CK_MECHANISM_PTR                                       \
                              : second, default                                              \
                              : NULL),                                                       \
    }

static CK_RV end(CK_RV rv)
{
    guest_end();
    return rv;
}

static CK_RV end_failed(const char *function)
{
    module_give_up();
    guest_end_failed();
    return failure(function);
}

/* A cancellation unwinds only the exported function. It has no variables in memory, because
 * AddressSanitizer would not clear their marks. */
#define DEFINE(name, work, count, ...)                                                 \
    static CK_RV guest_##name(PARAMETERS_##count(__VA_ARGS__))                         \
    {                                                                                  \
        if (!guest_begin()) {                                                          \
            return failure(#name);                                                     \
        }                                                                              \
        if (setjmp(*shield_point()) != 0) {                                            \
            return end_failed(#name);                                                  \
        }                                                                              \
        return end(work(ARGUMENTS_##count));                                           \
    }                                                                                  \
                                                                                       \
    static __attribute__((noinline)) CK_RV log_##name(PARAMETERS_##count(__VA_ARGS__)) \
    {                                                                                  \
        struct call_log log = CALL_LOG(name, SECOND_OF(ARGUMENTS_##count));            \
        CK_RV rv;                                                                      \
                                                                                       \
        call_log_begin(&log);                                                          \
        rv = guest_##name(ARGUMENTS_##count);                                          \
        call_log_end(&log, rv == MODULE_CALL_AGAIN ? CKR_NO_EVENT : rv);               \
        return rv;                                                                     \
    }                                                                                  \
                                                                                       \
    MODULE_API CK_RV name(PARAMETERS_##count(__VA_ARGS__))                             \
    {                                                                                  \
        CK_RV rv;                                                                      \
                                                                                       \
        if (system_has_killed_threads()) {                                             \
            return result_at_exit(#name);                                              \
        }                                                                              \
        while ((rv = log_##name(ARGUMENTS_##count)) == MODULE_CALL_AGAIN) {            \
            thread_allow_cancel();                                                     \
        }                                                                              \
        return rv;                                                                     \
    }

static CK_RV unsupported(CK_SESSION_HANDLE handle, ...)
{
    (void)handle;
    return CKR_FUNCTION_NOT_SUPPORTED;
}

#define DEFINE_UNSUPPORTED(name, count, ...) DEFINE(name, unsupported, count, __VA_ARGS__)
#define DEFINE_OUTSIDE(name, count, ...) DEFINE(name, impl_##name, count, __VA_ARGS__)

/* The functions that enter are not inlined, so that their variables stay away from setjmp(). */
#define DEFINE_IN_MODULE(name, count, ...)                                               \
    static __attribute__((noinline)) CK_RV enter_##name(PARAMETERS_##count(__VA_ARGS__)) \
    {                                                                                    \
        CK_RV rv = module_enter();                                                       \
                                                                                         \
        if (rv == CKR_OK) {                                                              \
            rv = impl_##name(ARGUMENTS_##count);                                         \
            module_leave();                                                              \
        }                                                                                \
        return rv;                                                                       \
    }                                                                                    \
    DEFINE(name, enter_##name, count, __VA_ARGS__)

#define SESSION_FOR(handle, ...) session, ##__VA_ARGS__
#define WITH_SESSION(...) SESSION_FOR(__VA_ARGS__)

#define DEFINE_IN_SESSION(name, count, ...)                                              \
    static __attribute__((noinline)) CK_RV enter_##name(PARAMETERS_##count(__VA_ARGS__)) \
    {                                                                                    \
        struct session *session;                                                         \
        CK_RV rv = module_enter_session(a, &session);                                    \
                                                                                         \
        if (rv == CKR_OK) {                                                              \
            rv = impl_##name(WITH_SESSION(ARGUMENTS_##count));                           \
            module_leave_session(session);                                               \
        }                                                                                \
        return rv;                                                                       \
    }                                                                                    \
    DEFINE(name, enter_##name, count, __VA_ARGS__)

FUNCTIONS_UNSUPPORTED(DEFINE_UNSUPPORTED)
FUNCTIONS_OUTSIDE(DEFINE_OUTSIDE)
FUNCTIONS_IN_MODULE(DEFINE_IN_MODULE)
FUNCTIONS_IN_SESSION(DEFINE_IN_SESSION)
