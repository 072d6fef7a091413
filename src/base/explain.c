/* Keeps each thread's last formatted detail. See explain.h. */
#include "base/explain.h"

#include <errno.h>

#include "base/text.h"

/* This needs no destructor, which matters because the module may be unloaded while threads live. */
static _Thread_local struct {
    bool is_limit;
    char text[EXPLAIN_ROOM];
} last;

const char *explain_text(const char *format, ...)
{
    int errnum = errno;

    TEXT_FORMAT(last.text, sizeof last.text, format);
    last.is_limit = false;
    errno = errnum;
    return last.text;
}

void explain_keep_limit(const char **ret_detail, const char *text)
{
    last.is_limit = true;
    if (ret_detail != NULL) {
        *ret_detail = text;
    }
}

const char *explain_take_limit(void)
{
    bool is_limit = last.is_limit;

    last.is_limit = false;
    return is_limit ? last.text : NULL;
}

bool explain_code_suffices(enum qh_err err)
{
    switch ((int)err) {
    case QH_ENOMEM:
    case QH_EUNKNOWN:
    case QH_ENOTLEADER:
    case QH_ELOCKED:
    case QH_EPIN:
    case QH_EPINLOCKED:
    case QH_ENOPIN:
    case QH_ETICKET:
    case QH_ENOLOGIN:
    case QH_ENOQUORUM:
    case QH_EUNINITIALIZED:
    case QH_EAPPROVAL:
    case QH_ESIGNATURE:
    case QH_EUNRECORDED:
    case QH_ECRASHED:
        return true;
    default:
        return false;
    }
}
