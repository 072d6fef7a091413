/* Runs each function of the provider as a guest (client/core/guest.h), so that a failed assertion
 * fails the call and not the program. It also writes the log. */
#include "base/clock.h"
#include "base/forward.h"
#include "base/os/system.h"
#include "base/os/thread.h"
#include "base/secret.h"
#include "base/shield.h"
#include "client/core/guest.h"
#include "client/core/notice.h"
#include "client/quadhsm.h"
#include "ksp/functions.h"
#include "ksp/status.h"
#include "ksp/utf16.h"

#define NOTE_LENGTH_MAX 64u

static _Thread_local struct {
    uint64_t begun_ns;
    char note[UTF16_UTF8_ROOM(NOTE_LENGTH_MAX + 1)];
} call;

static struct thread_once log_once;

void entry_note(const uint16_t *name)
{
    if (name != NULL &&
        !utf16_to_utf8(utf16_span(name, NOTE_LENGTH_MAX), call.note, sizeof call.note)) {
        call.note[0] = '\0';
    }
}

static bool begin(const char *function)
{
    if (system_has_killed_threads()) {
        return false;
    }
    thread_once(&log_once, notice_open);
    if (secret_setup() != QH_OK) {
        notice_failure("%s: libsodium does not start in this program", function);
        return false;
    }
    if (!guest_begin()) {
        notice_failure("%s: %s", function, quadhsm_error_detail());
        return false;
    }
    call.note[0] = '\0';
    call.begun_ns = notice_traces() ? clock_monotonic_ns() : 0;
    reason_begin();
    return true;
}

/* Programs probe for keys and properties all the time, so a failure without a reason is only
 * traced. */
static enum cng_status end(const char *function, enum cng_status status)
{
    const char *reason = reason_end(status != CNG_OK);

    if (notice_traces()) {
        notice_trace("%s(%s): %s, %u us", function, call.note, status_name(status),
                     (unsigned)((clock_monotonic_ns() - call.begun_ns) / 1000u));
    }
    if (status != CNG_OK && reason != NULL) {
        notice_failure("%s(%s): %s: %s", function, call.note, status_name(status), reason);
    }
    guest_end();
    return status;
}

static enum cng_status end_failed(const char *function)
{
    (void)reason_end(true);
    guest_end_failed();
    if (!shield_is_closed()) {
        notice_failure("%s: an assertion has failed (%s); the next call connects again; report "
                       "this bug",
                       function, shield_first_fault());
    }
    return CNG_INTERNAL_ERROR;
}

#define DEFINE(title, name, count, ...)                           \
    enum cng_status entry_##name(PARAMETERS_##count(__VA_ARGS__)) \
    {                                                             \
        if (!begin(#title)) {                                     \
            return CNG_PROVIDER_DLL_FAIL;                         \
        }                                                         \
        if (setjmp(*shield_point()) != 0) {                       \
            return end_failed(#title);                            \
        }                                                         \
        return end(#title, ksp_##name(ARGUMENTS_##count));        \
    }
KSP_FUNCTIONS_TABLE(DEFINE)
