/* Decides which errors need a reason, and words it. */
#include "client/core/reason.h"

#include <string.h>

#include "base/explain.h"
#include "base/text.h"
#include "client/core/notice.h"
#include "client/core/error.h"

/* This leaves room in a line for the function and its result. */
#define REASON_ROOM (NOTICE_LENGTH_MAX - 96u)

static _Thread_local struct {
    bool keeps;
    bool overcome;          /* a later request has succeeded */
    char text[REASON_ROOM]; /* "": none */
} reason;

/* A line about a wrong ciphertext would also let strangers write to the log, and its time might
 * tell them which check has failed. */
static bool explains_itself(enum qh_err err, const char *detail)
{
    switch ((int)err) {
    case QH_EPIN:
        return !error_has_reason(DETAIL_REASON_PIN_WRONG); /* it may be right at other nodes */
    case QH_EROOM:
    case QH_EDATA:
    case QH_EDATASIZE:
    case QH_ESIGNATURE:
    case QH_ESIGNATURESIZE:
    case QH_ECIPHERTEXT:
    case QH_ECIPHERTEXTSIZE:
    case QH_EWRAPPED:
    case QH_EWRAPPEDSIZE:
        return true;
    case QH_ENOTFOUND:
    case QH_ENOLOGIN:
        return detail[0] == '\0';
    default:
        return false;
    }
}

static const char *advice_for(enum qh_err err)
{
    switch ((int)err) {
    case QH_ECONN:
    case QH_ETIMEOUT:
    case QH_ETLS:
    case QH_EPEER:
        return "run `quadhsm client check` as this user";
    default:
        return "";
    }
}

/* The detail of a configuration has a line for each problem. */
static void append_lines(const char *text, const char *separator)
{
    while (*text != '\0') {
        size_t length = strcspn(text, "\n");

        (void)text_append(reason.text, sizeof reason.text, "%s%.*s", separator, (int)length, text);
        text += length + (text[length] == '\n' ? 1 : 0);
        separator = "; ";
    }
}

void reason_give_error(const char *what, enum qh_err err, const char *detail)
{
    if (err == QH_OK) {
        reason.overcome = true;
        return;
    }
    if (explains_itself(err, detail)) {
        reason.text[0] = '\0';
        return;
    }
    if (detail[0] == '\0' || explain_code_suffices(err) || err == QH_ECONN || err == QH_ETIMEOUT) {
        reason_give("%s", err_message(err));
        append_lines(detail, ": ");
    } else {
        reason_give("%s", "");
        append_lines(detail, "");
    }
    append_lines(advice_for(err), "; ");
    if (!reason.keeps) {
        notice_failure("%s: %s", what, reason.text);
    }
}

void reason_begin(void)
{
    reason.keeps = true;
    reason.text[0] = '\0';
}

void reason_give(const char *format, ...)
{
    reason.overcome = false;
    TEXT_FORMAT(reason.text, sizeof reason.text, format);
}

bool reason_is_given(void)
{
    return reason.text[0] != '\0';
}

const char *reason_end(bool failed)
{
    reason.keeps = false;
    return reason_is_given() && (failed || !reason.overcome) ? reason.text : NULL;
}
