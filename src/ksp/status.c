/* The table of errors, and CNG's rule for buffers. */
#include "ksp/status.h"

#include <string.h>

#include "base/err.h"

enum cng_status status_translate(enum qh_err err)
{
    switch ((int)err) {
    case QH_OK:
        return CNG_OK;
    case QH_ENOMEM:
        return CNG_NO_MEMORY;
    case QH_ELIMIT:
        return CNG_TOKEN_KEYSET_STORAGE_FULL;
    case QH_ENOTFOUND:
        return CNG_BAD_KEYSET;
    case QH_ECONN:
    case QH_ETIMEOUT:
    case QH_EBUSY:
    case QH_EUNKNOWN:
    case QH_ELOCKED:
    case QH_ESTALE:
    case QH_ENOQUORUM:
    case QH_EUNRECORDED:
        return CNG_DEVICE_NOT_READY;
    case QH_ECONFIG:
    case QH_ETLS:
        return CNG_PROVIDER_DLL_FAIL;
    case QH_EPIN:
    case QH_EPINRANGE:
        return CNG_INCORRECT_PASSWORD;
    case QH_EPINLOCKED:
        return CNG_AUTHENTICATION_IGNORED;
    case QH_EPERM:
    case QH_EREFUSED:
    case QH_ENOTENROLLED:
    case QH_ENOPIN:
    case QH_ETICKET:
    case QH_ENOLOGIN:
    case QH_EKEYUSE:
    case QH_EREADONLY:
    case QH_EPOLICY:
    case QH_EAPPROVAL:
        return CNG_PERM;
    case QH_EUNSUPPORTED:
    case QH_EMECHANISM:
    case QH_ECURVE:
    case QH_EKEYTYPE:
        return CNG_NOT_SUPPORTED;
    case QH_EKEYSIZE:
        return CNG_BAD_LEN;
    case QH_EINVAL:
    case QH_EPARAMETER:
    case QH_EDATA:
    case QH_EDATASIZE:
    case QH_ECIPHERTEXTSIZE:
        return CNG_INVALID_PARAMETER;
    case QH_EMALFORMED:
    case QH_EATTRVALUE:
        return CNG_BAD_DATA;
    case QH_ESIGNATURE:
    case QH_ESIGNATURESIZE:
        return CNG_BAD_SIGNATURE;
    case QH_ECIPHERTEXT:
        return CNG_DECRYPTION_FAILURE;
    default:
        return CNG_FAIL;
    }
}

const char *status_name(enum cng_status status)
{
    switch (status) {
#define NAME(name, number) \
    case CNG_##name:       \
        return "NTE_" #name;
        CNG_STATUS_TABLE(NAME)
#undef NAME
    case CNG_OK:
        break;
    }
    return "ERROR_SUCCESS";
}

enum cng_status status_check_flags(uint32_t flags, uint32_t allowed)
{
    uint32_t unknown = flags & ~(allowed | CNG_COMMON_FLAGS);

    return unknown == 0 ? CNG_OK
                        : status_because(CNG_BAD_FLAGS, "the flags 0x%x are not supported here",
                                         (unsigned)unknown);
}

enum cng_status status_announce(struct status_output output, size_t size)
{
    *output.ret_size = (uint32_t)size;
    return output.base != NULL && output.room < size ? CNG_BUFFER_TOO_SMALL : CNG_OK;
}

enum cng_status status_deliver(struct status_output output, const void *base, size_t size)
{
    enum cng_status status = status_announce(output, size);

    if (status == CNG_OK && output.base != NULL && size > 0) {
        memcpy(output.base, base, size);
    }
    return status;
}
