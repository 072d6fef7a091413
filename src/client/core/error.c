/* Errors as the application sees them. */
#include "client/core/error.h"

#include <string.h>

#include "base/limits.h"
#include "base/os/system.h"
#include "base/text.h"
#include "client/quadhsm.h"

/* Public and internal error codes must have the same numbers. */
#define SAME(name) _Static_assert((int)QUADHSM_##name == (int)QH_##name, #name)
SAME(OK);
SAME(ENOMEM);
SAME(EINVAL);
SAME(ELIMIT);
SAME(ESYSTEM);
SAME(ENOTFOUND);
SAME(EEXIST);
SAME(EUNKNOWN);
SAME(ETIMEOUT);
SAME(EBUSY);
SAME(ECANCELED);
SAME(ECONN);
SAME(ETLS);
SAME(EPERM);
SAME(EREFUSED);
SAME(ELOCKED);
SAME(ENOTENROLLED);
SAME(EPIN);
SAME(EPINLOCKED);
SAME(EPINRANGE);
SAME(ENOPIN);
SAME(ETICKET);
SAME(ENOLOGIN);
SAME(ENOQUORUM);
SAME(ESTALE);
SAME(ECONFLICT);
SAME(EUNSUPPORTED);
SAME(EMECHANISM);
SAME(EPARAMETER);
SAME(EKEYTYPE);
SAME(EKEYUSE);
SAME(EKEYSIZE);
SAME(ECURVE);
SAME(EDATA);
SAME(EDATASIZE);
SAME(ESIGNATURE);
SAME(ESIGNATURESIZE);
SAME(ECIPHERTEXT);
SAME(ECIPHERTEXTSIZE);
SAME(ETEMPLATE);
SAME(EINCOMPLETE);
SAME(EATTRIBUTE);
SAME(EATTRVALUE);
SAME(EREADONLY);
SAME(EROOM);
SAME(ECONFIG);
SAME(EUNEXTRACTABLE);
SAME(ENOTWRAPPABLE);
SAME(EWRAPPED);
SAME(EWRAPPEDSIZE);
SAME(EPOLICY);
SAME(EWRAPTEMPLATE);
SAME(EAPPROVAL);
SAME(EUNRECORDED);
SAME(ECRASHED);

/* These need no destructors, which matters because a module may be unloaded while threads live. */
static _Thread_local char detail[ERROR_DETAIL_ROOM];
static _Thread_local char last_node[NODE_NAME_LENGTH_MAX + 1];
static _Thread_local unsigned retry_after_ms;
static _Thread_local uint64_t reasons;
_Static_assert(DETAIL_REASON_COUNT <= 64, "each reason has a bit");

/* A stopping node also cancels requests, but error_public() reports that as a lost connection. */
const char *quadhsm_error_message(int error)
{
    return error == QUADHSM_ECANCELED ? "the call was canceled" : err_message((enum qh_err)error);
}

const char *quadhsm_error_detail(void)
{
    return system_has_killed_threads() ? "the process is ending" : detail;
}

/* ECONFLICT is missing, because the caller must read the object again before it repeats a change.
 */
bool quadhsm_error_is_retryable(int error)
{
    switch (error) {
    case QUADHSM_EBUSY:
    case QUADHSM_ECONN:
    case QUADHSM_ELOCKED:
    case QUADHSM_ENOQUORUM:
    case QUADHSM_ESTALE:
    case QUADHSM_ETIMEOUT:
    case QUADHSM_EUNRECORDED:
        return true;
    default:
        return false;
    }
}

unsigned quadhsm_error_retry_after_ms(void)
{
    return system_has_killed_threads() ? 0 : retry_after_ms;
}

void error_set_retry_after(unsigned after_ms)
{
    retry_after_ms = after_ms;
}

const char *quadhsm_last_node(void)
{
    return system_has_killed_threads() ? "" : last_node;
}

void error_set_detail(const char *format, ...)
{
    TEXT_FORMAT(detail, sizeof detail, format);
}

void error_add_detail(const char *format, ...)
{
    char clause[ERROR_DETAIL_ROOM / 2];
    size_t at = strlen(detail), most;

    TEXT_FORMAT(clause, sizeof clause, format);
    most = sizeof detail - sizeof "; " - strlen(clause);
    at = at < most ? at : most;
    if (at > 0) {
        detail[at++] = ';';
        detail[at++] = ' ';
    }
    memcpy(detail + at, clause, strlen(clause) + 1);
}

size_t error_length_without_client(const char *text)
{
    const char *clause = strstr(text, "; " ERROR_CLIENT_CLAUSE);

    return clause != NULL ? (size_t)(clause - text) : strlen(text);
}

bool error_tells_of_crash(int error, const char *text)
{
    return error == QUADHSM_ECRASHED ||
           (error == QUADHSM_EUNKNOWN && strstr(text, ERROR_CRASH_CLAUSE) != NULL);
}

void error_drop_client(void)
{
    detail[error_length_without_client(detail)] = '\0';
}

void error_add_reason(enum detail_reason reason)
{
    if (reason > DETAIL_REASON_NONE) {
        reasons |= UINT64_C(1) << reason;
    }
}

bool error_has_reason(enum detail_reason reason)
{
    return (reasons & (UINT64_C(1) << reason)) != 0;
}

enum detail_reason error_reason_for(int err)
{
    for (enum detail_reason each = DETAIL_REASON_NONE; each < DETAIL_REASON_COUNT; each++) {
        if (error_has_reason(each) && detail_reason_fits(each, (uint32_t)err)) {
            return each;
        }
    }
    return DETAIL_REASON_NONE;
}

void error_set_reason(enum detail_reason reason)
{
    reasons = 0;
    error_add_reason(reason);
}

void error_clear(void)
{
    detail[0] = '\0';
    last_node[0] = '\0';
    retry_after_ms = 0;
    reasons = 0;
}

void error_set_node(const char *node)
{
    size_t length = strnlen(node, sizeof last_node - 1);

    memcpy(last_node, node, length); /* on every call's path, so no snprintf() */
    last_node[length] = '\0';
}

int error_public(enum qh_err err)
{
    switch ((int)err) {
    case QH_EPEER:
        return QUADHSM_ETLS;
    case QH_ECANCELED:
    case QH_EUNINITIALIZED:
    case QH_EGENERATION:
        return QUADHSM_ECONN;
    case QH_EVERSION:
    case QH_EMALFORMED:
        return QUADHSM_EUNSUPPORTED;
    case QH_EIO:
    case QH_ENOSPACE:
    case QH_ECORRUPT:
    case QH_EROLLEDBACK:
        return QUADHSM_ESYSTEM;
    case QH_ENOTLEADER:
        return QUADHSM_ENOQUORUM;
    case QH_ECLOCK:
        return QUADHSM_ESTALE;
    default:
        return (int)err;
    }
}
