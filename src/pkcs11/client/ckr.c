/* Translates the library's errors to PKCS#11 return values. */
#include "pkcs11/client/ckr.h"

#include "base/explain.h"
#include "client/core/error.h"
#include "client/core/reason.h"

static const struct {
    int error;
    CK_RV rv;
} translations[] = {
    {QUADHSM_OK, CKR_OK},
    {QUADHSM_ENOMEM, CKR_HOST_MEMORY},
    {QUADHSM_EINVAL, CKR_ARGUMENTS_BAD},
    {QUADHSM_ELIMIT, CKR_DEVICE_MEMORY},
    {QUADHSM_ESYSTEM, CKR_GENERAL_ERROR},
    {QUADHSM_ENOTFOUND, CKR_OBJECT_HANDLE_INVALID},
    {QUADHSM_EEXIST, CKR_FUNCTION_FAILED},
    {QUADHSM_EUNKNOWN, CKR_DEVICE_ERROR},
    {QUADHSM_ETIMEOUT, CKR_DEVICE_ERROR},
    {QUADHSM_EBUSY, CKR_DEVICE_ERROR},
    {QUADHSM_ECONN, CKR_DEVICE_ERROR},
    {QUADHSM_ETLS, CKR_DEVICE_ERROR},
    {QUADHSM_EPERM, CKR_USER_NOT_LOGGED_IN}, /* another role is needed */
    {QUADHSM_EREFUSED, CKR_FUNCTION_REJECTED},
    {QUADHSM_ELOCKED, CKR_DEVICE_ERROR},
    {QUADHSM_ENOTENROLLED, CKR_DEVICE_ERROR},
    {QUADHSM_EPIN, CKR_PIN_INCORRECT},
    {QUADHSM_EPINLOCKED, CKR_PIN_LOCKED},
    {QUADHSM_EPINRANGE, CKR_PIN_LEN_RANGE},
    {QUADHSM_ENOPIN, CKR_USER_PIN_NOT_INITIALIZED},
    {QUADHSM_ETICKET, CKR_USER_NOT_LOGGED_IN},
    {QUADHSM_ENOLOGIN, CKR_USER_NOT_LOGGED_IN},
    {QUADHSM_ENOQUORUM, CKR_FUNCTION_FAILED},
    {QUADHSM_ESTALE, CKR_DEVICE_ERROR},
    {QUADHSM_ECONFLICT, CKR_FUNCTION_FAILED},
    {QUADHSM_EUNSUPPORTED, CKR_FUNCTION_NOT_SUPPORTED},
    {QUADHSM_EMECHANISM, CKR_MECHANISM_INVALID},
    {QUADHSM_EPARAMETER, CKR_MECHANISM_PARAM_INVALID},
    {QUADHSM_EKEYTYPE, CKR_KEY_TYPE_INCONSISTENT},
    {QUADHSM_EKEYUSE, CKR_KEY_FUNCTION_NOT_PERMITTED},
    {QUADHSM_EKEYSIZE, CKR_KEY_SIZE_RANGE},
    {QUADHSM_ECURVE, CKR_CURVE_NOT_SUPPORTED},
    {QUADHSM_EDATA, CKR_DATA_INVALID},
    {QUADHSM_EDATASIZE, CKR_DATA_LEN_RANGE},
    {QUADHSM_ESIGNATURE, CKR_SIGNATURE_INVALID},
    {QUADHSM_ESIGNATURESIZE, CKR_SIGNATURE_LEN_RANGE},
    {QUADHSM_ECIPHERTEXT, CKR_ENCRYPTED_DATA_INVALID},
    {QUADHSM_ECIPHERTEXTSIZE, CKR_ENCRYPTED_DATA_LEN_RANGE},
    {QUADHSM_ETEMPLATE, CKR_TEMPLATE_INCONSISTENT},
    {QUADHSM_EINCOMPLETE, CKR_TEMPLATE_INCOMPLETE},
    {QUADHSM_EATTRIBUTE, CKR_ATTRIBUTE_TYPE_INVALID},
    {QUADHSM_EATTRVALUE, CKR_ATTRIBUTE_VALUE_INVALID},
    {QUADHSM_EREADONLY, CKR_ATTRIBUTE_READ_ONLY},
    {QUADHSM_EROOM, CKR_BUFFER_TOO_SMALL},
    {QUADHSM_ECONFIG, CKR_GENERAL_ERROR},
    {QUADHSM_EUNEXTRACTABLE, CKR_KEY_UNEXTRACTABLE},
    {QUADHSM_ENOTWRAPPABLE, CKR_KEY_NOT_WRAPPABLE},
    {QUADHSM_EWRAPPED, CKR_WRAPPED_KEY_INVALID},
    {QUADHSM_EWRAPPEDSIZE, CKR_WRAPPED_KEY_LEN_RANGE},
    {QUADHSM_EPOLICY, CKR_KEY_FUNCTION_NOT_PERMITTED}, /* the legacy policy */
    {QUADHSM_EWRAPTEMPLATE, CKR_KEY_HANDLE_INVALID},
    {QUADHSM_EAPPROVAL, CKR_FUNCTION_REJECTED},
    {QUADHSM_EUNRECORDED, CKR_FUNCTION_FAILED},
    {QUADHSM_ECRASHED, CKR_FUNCTION_FAILED}, /* Programs reconnect after CKR_DEVICE_ERROR. */
};

bool ckr_is_network(int error)
{
    return error == QUADHSM_ECONN || error == QUADHSM_ETIMEOUT || error == QUADHSM_EUNKNOWN ||
           error == QUADHSM_EBUSY || error == QUADHSM_ELOCKED || error == QUADHSM_ESTALE;
}

static const struct {
    enum ckr_about about;
    CK_RV rv, name;
} names[] = {
    {ABOUT_NEW, CKR_KEY_SIZE_RANGE, CKR_ATTRIBUTE_VALUE_INVALID},
    {ABOUT_KEY, CKR_OBJECT_HANDLE_INVALID, CKR_KEY_HANDLE_INVALID},
    {ABOUT_WRAPPING_KEY, CKR_OBJECT_HANDLE_INVALID, CKR_WRAPPING_KEY_HANDLE_INVALID},
    {ABOUT_WRAPPING_KEY, CKR_KEY_HANDLE_INVALID, CKR_WRAPPING_KEY_HANDLE_INVALID},
    {ABOUT_WRAPPING_KEY, CKR_KEY_TYPE_INCONSISTENT, CKR_WRAPPING_KEY_TYPE_INCONSISTENT},
    {ABOUT_UNWRAPPING_KEY, CKR_OBJECT_HANDLE_INVALID, CKR_UNWRAPPING_KEY_HANDLE_INVALID},
    {ABOUT_UNWRAPPING_KEY, CKR_KEY_HANDLE_INVALID, CKR_UNWRAPPING_KEY_HANDLE_INVALID},
    {ABOUT_UNWRAPPING_KEY, CKR_KEY_TYPE_INCONSISTENT, CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT},
    /* The unwrapped key has a size that is invalid for its type. */
    {ABOUT_UNWRAPPING_KEY, CKR_KEY_SIZE_RANGE, CKR_WRAPPED_KEY_INVALID},
    {ABOUT_UNWRAPPING_KEY, CKR_ENCRYPTED_DATA_INVALID, CKR_WRAPPED_KEY_INVALID},
    {ABOUT_UNWRAPPING_KEY, CKR_ENCRYPTED_DATA_LEN_RANGE, CKR_WRAPPED_KEY_LEN_RANGE},
    {ABOUT_UNWRAPPING_KEY, CKR_DATA_LEN_RANGE, CKR_WRAPPED_KEY_LEN_RANGE},
};

CK_RV ckr_about(CK_RV rv, enum ckr_about about)
{
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (names[i].about == about && names[i].rv == rv) {
            return names[i].name;
        }
    }
    return rv;
}

/* The library gives the reasons of its calls. Other errors get their message, if @rv is vague. */
static CK_RV explained(CK_RV rv, int error)
{
    bool vague = rv == CKR_GENERAL_ERROR || rv == CKR_FUNCTION_FAILED || rv == CKR_DEVICE_ERROR ||
                 rv == CKR_DEVICE_MEMORY || rv == CKR_FUNCTION_NOT_SUPPORTED;

    if (vague && !reason_is_given()) {
        const char *limit = error == QUADHSM_ELIMIT ? explain_take_limit() : NULL;

        reason_give("%s", limit != NULL ? limit : err_message((enum qh_err)error));
    }
    return rv;
}

/* A limited user gets the same codes for changes as a crypto user. */
static CK_RV missing_right(enum ckr_about about)
{
    switch ((int)about) {
    case ABOUT_CALL:
        return CKR_FUNCTION_REJECTED;
    case ABOUT_NEW:
        return CKR_TOKEN_WRITE_PROTECTED;
    case ABOUT_OBJECT:
        return CKR_ACTION_PROHIBITED;
    case ABOUT_WRAPPING_KEY:
        return CKR_KEY_NOT_WRAPPABLE;
    default:
        return CKR_KEY_FUNCTION_NOT_PERMITTED;
    }
}

CK_RV ckr_from_error(int error, enum ckr_about about)
{
    if (error == QUADHSM_EPOLICY && error_has_reason(DETAIL_REASON_RIGHT_MISSING)) {
        return missing_right(about);
    }
    if (about == ABOUT_TOKEN && ckr_is_network(error)) {
        return CKR_DEVICE_REMOVED;
    }
    if (about == ABOUT_TOKEN && error == QUADHSM_ENOTFOUND) {
        return CKR_TOKEN_NOT_PRESENT;
    }
    /* PKCS#11 has CKR_ACTION_PROHIBITED only for copying, changing and destroying. */
    if (about == ABOUT_OBJECT && error == QUADHSM_EPERM) {
        return CKR_ACTION_PROHIBITED;
    }
    if (about == ABOUT_WRAPPING_KEY && error == QUADHSM_EPOLICY) {
        return CKR_KEY_NOT_WRAPPABLE; /* the export policy */
    }
    if (about == ABOUT_NEW && error == QUADHSM_EPOLICY) {
        return CKR_ATTRIBUTE_VALUE_INVALID;
    }
    for (size_t i = 0; i < sizeof translations / sizeof translations[0]; i++) {
        if (translations[i].error == error) {
            return explained(ckr_about(translations[i].rv, about), error);
        }
    }
    return explained(CKR_GENERAL_ERROR, error);
}

CK_RV ckr_wrong_size(void)
{
    reason_give("the node's answer has the wrong size");
    return CKR_DEVICE_ERROR;
}
