/* Translates failures for KMIP's clients. See fault.h. */
#include "gateway/kmip/fault.h"

#include <string.h>

#include "base/text.h"
#include "client/core/error.h"
#include "client/quadhsm.h"
#include "gateway/core/absence.h"

#define AGAIN "try again, or use another gateway"

/* All other errors are a General Failure with the advice AGAIN. The gateway sends only mechanisms
 * that the nodes know, so EMECHANISM means that a rule forbids one. */
static const struct {
    int err;
    enum fault_reason reason;
    const char *advice; /* NULL: the node's detail has it */
} errors[] = {
    {QUADHSM_ENOTFOUND, FAULT_OBJECT_NOT_FOUND, "check the Unique Identifier and the partition"},
    {QUADHSM_EEXIST, FAULT_NAME_TAKEN, NULL},
    {QUADHSM_ETICKET, FAULT_AUTHENTICATION, "check quadhsm credential list"},
    {QUADHSM_ENOLOGIN, FAULT_PERMISSION_DENIED, "changes need a crypto officer (role co)"},
    {QUADHSM_EPERM, FAULT_PERMISSION_DENIED, "changes need a crypto officer (role co)"},
    {QUADHSM_EREFUSED, FAULT_PERMISSION_DENIED, NULL},
    {QUADHSM_EPOLICY, FAULT_PERMISSION_DENIED, NULL},
    {QUADHSM_EAPPROVAL, FAULT_PERMISSION_DENIED, NULL},
    {QUADHSM_EMECHANISM, FAULT_PERMISSION_DENIED, NULL},
    {QUADHSM_EREADONLY, FAULT_PERMISSION_DENIED, NULL},
    {QUADHSM_EKEYUSE, FAULT_PERMISSION_DENIED, NULL},
    {QUADHSM_EUNEXTRACTABLE, FAULT_NOT_EXTRACTABLE, NULL},
    {QUADHSM_ELIMIT, FAULT_LIMIT, NULL},
    {QUADHSM_EKEYSIZE, FAULT_ATTRIBUTE_VALUE, NULL},
    {QUADHSM_EATTRVALUE, FAULT_ATTRIBUTE_VALUE, NULL},
    {QUADHSM_EKEYTYPE, FAULT_OBJECT_TYPE, "use an AES key"},
    {QUADHSM_EPARAMETER, FAULT_BAD_PARAMETERS, "check the sizes of the IV and the tag"},
    {QUADHSM_EDATASIZE, FAULT_CRYPTOGRAPHIC, "send whole blocks, or name a Padding Method"},
    {QUADHSM_ECIPHERTEXT, FAULT_CRYPTOGRAPHIC, "use the key and the parameters of Encrypt"},
    {QUADHSM_ECIPHERTEXTSIZE, FAULT_CRYPTOGRAPHIC, "send all that Encrypt has returned"},
    {QUADHSM_EUNSUPPORTED, FAULT_FEATURE_NOT_SUPPORTED, "upgrade all nodes"},
    {QUADHSM_EUNKNOWN, FAULT_GENERAL, "look whether the change has happened before you repeat it"},
};

static const struct {
    enum fault_reason reason;
    unsigned since;
    enum fault_reason before;
} younger[] = {
    {FAULT_NOT_EXTRACTABLE, 14, FAULT_PERMISSION_DENIED},
    {FAULT_MULTI_VALUED, 20, FAULT_INVALID_FIELD},
    {FAULT_UNSUPPORTED_ATTRIBUTE, 20, FAULT_INVALID_FIELD},
    {FAULT_INSTANCE_NOT_FOUND, 20, FAULT_ITEM_NOT_FOUND},
    {FAULT_ATTRIBUTE_NOT_FOUND, 20, FAULT_ITEM_NOT_FOUND},
    {FAULT_READ_ONLY, 20, FAULT_PERMISSION_DENIED},
    {FAULT_SINGLE_VALUED, 20, FAULT_ILLEGAL_OPERATION},
    {FAULT_BAD_PARAMETERS, 20, FAULT_INVALID_FIELD},
    {FAULT_USAGE_MASK, 20, FAULT_PERMISSION_DENIED},
    {FAULT_ATTRIBUTE_VALUE, 20, FAULT_INVALID_FIELD},
    {FAULT_OBJECT_TYPE, 20, FAULT_INVALID_FIELD},
    {FAULT_NAME_TAKEN, 20, FAULT_INVALID_FIELD},
    {FAULT_OBJECT_NOT_FOUND, 20, FAULT_ITEM_NOT_FOUND},
    {FAULT_LIMIT, 20, FAULT_GENERAL},
    {FAULT_UNSUPPORTED_PARAMETERS, 20, FAULT_FEATURE_NOT_SUPPORTED},
    {FAULT_VERSION, 20, FAULT_INVALID_MESSAGE},
    {FAULT_WRONG_STATE, 20, FAULT_PERMISSION_DENIED},
};

bool fault_set(struct fault *fault, enum fault_reason reason, const char *format, ...)
{
    if (fault->reason != FAULT_NONE) {
        return false;
    }
    fault->reason = reason;
    fault->plain = strchr(format, '%') == NULL;
    TEXT_FORMAT(fault->message, sizeof fault->message, format);
    /* The text quotes the caller, goes into the log, and may have been cut within a character. */
    text_make_printable(fault->message);
    return false;
}

bool fault_is_no_object(int err)
{
    return err == QUADHSM_ENOTFOUND && !absence_is_of_partition(error_reason_for(err));
}

static bool fail_for(struct fault *fault, int err, enum detail_reason err_reason,
                     const char *detail)
{
    /* The library names its configuration file there, which is not the caller's business. */
    int length = (int)error_length_without_client(detail);
    enum fault_reason reason = FAULT_GENERAL;
    const char *advice = AGAIN;

    if (fault->reason != FAULT_NONE) {
        return false;
    }
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
        if (errors[i].err == err) {
            reason = errors[i].reason;
            advice = errors[i].advice;
        }
    }
    if (error_tells_of_crash(err, detail)) {
        advice = NULL;
    }
    if (err_reason == DETAIL_REASON_FROZEN) {
        reason = FAULT_GENERAL; /* the caller lacks no permission */
    }
    fault->err = err;
    fault->err_reason = err_reason;
    if (absence_is_of_partition(err_reason)) {
        return fault_set(fault, FAULT_PERMISSION_DENIED, ABSENCE_OF_PARTITION);
    }
    return fault_set(fault, reason, "%s%s%.*s%s%s", quadhsm_error_message(err),
                     length > 0 ? ": " : "", length, detail, advice != NULL ? "; " : "",
                     advice != NULL ? advice : "");
}

bool fault_of_call(struct fault *fault, int err, const char *detail)
{
    return fail_for(fault, err, DETAIL_REASON_NONE, detail);
}

bool fault_of_login(struct fault *fault, int err, const char *detail)
{
    if (err == QUADHSM_EPERM || (err == QUADHSM_EPIN && detail[0] != '\0')) {
        return fault_set(fault, FAULT_AUTHENTICATION, "%s", detail);
    }
    if (err == QUADHSM_EPIN || err == QUADHSM_ETICKET || err == QUADHSM_EINVAL ||
        err == QUADHSM_ELIMIT) {
        return fault_set(
            fault, FAULT_AUTHENTICATION,
            "no user has this certificate; add it with quadhsm credential add USER --role ROLE");
    }
    /* The detail names nodes, and the caller is still a stranger. */
    return fault_of_call(fault, err, "");
}

bool fault_check(struct fault *fault, int err)
{
    return err == QUADHSM_OK || fail_for(fault, err, error_reason_for(err), quadhsm_error_detail());
}

enum fault_reason fault_reason_in(enum fault_reason reason, unsigned version)
{
    for (size_t i = 0; i < sizeof younger / sizeof *younger; i++) {
        if (younger[i].reason == reason && version < younger[i].since) {
            return younger[i].before;
        }
    }
    return reason;
}
