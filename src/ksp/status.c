/* The table of errors, and CNG's rule for buffers. */
#include "ksp/status.h"

#include <string.h>

#include "base/err.h"

/* An error without a row is CNG_FAIL. */
static const enum cng_status statuses[] = {
    [QH_ENOMEM] = CNG_NO_MEMORY,
    [QH_ELIMIT] = CNG_TOKEN_KEYSET_STORAGE_FULL,
    [QH_ENOTFOUND] = CNG_BAD_KEYSET,
    [QH_ECONN] = CNG_DEVICE_NOT_READY,
    [QH_ETIMEOUT] = CNG_DEVICE_NOT_READY,
    [QH_EBUSY] = CNG_DEVICE_NOT_READY,
    [QH_EUNKNOWN] = CNG_DEVICE_NOT_READY,
    [QH_ELOCKED] = CNG_DEVICE_NOT_READY,
    [QH_ESTALE] = CNG_DEVICE_NOT_READY,
    [QH_ENOQUORUM] = CNG_DEVICE_NOT_READY,
    [QH_EUNRECORDED] = CNG_DEVICE_NOT_READY,
    [QH_ECONFIG] = CNG_PROVIDER_DLL_FAIL,
    [QH_ETLS] = CNG_PROVIDER_DLL_FAIL,
    [QH_EPIN] = CNG_INCORRECT_PASSWORD,
    [QH_EPINRANGE] = CNG_INCORRECT_PASSWORD,
    [QH_EPINLOCKED] = CNG_AUTHENTICATION_IGNORED,
    [QH_EPERM] = CNG_PERM,
    [QH_EREFUSED] = CNG_PERM,
    [QH_ENOTENROLLED] = CNG_PERM,
    [QH_ENOPIN] = CNG_PERM,
    [QH_ETICKET] = CNG_PERM,
    [QH_ENOLOGIN] = CNG_PERM,
    [QH_EKEYUSE] = CNG_PERM,
    [QH_EREADONLY] = CNG_PERM,
    [QH_EPOLICY] = CNG_PERM,
    [QH_EAPPROVAL] = CNG_PERM,
    [QH_EUNSUPPORTED] = CNG_NOT_SUPPORTED,
    [QH_EMECHANISM] = CNG_NOT_SUPPORTED,
    [QH_ECURVE] = CNG_NOT_SUPPORTED,
    [QH_EKEYTYPE] = CNG_NOT_SUPPORTED,
    [QH_EKEYSIZE] = CNG_BAD_LEN,
    [QH_EINVAL] = CNG_INVALID_PARAMETER,
    [QH_EPARAMETER] = CNG_INVALID_PARAMETER,
    [QH_EDATA] = CNG_INVALID_PARAMETER,
    [QH_EDATASIZE] = CNG_INVALID_PARAMETER,
    [QH_ECIPHERTEXTSIZE] = CNG_INVALID_PARAMETER,
    [QH_EMALFORMED] = CNG_BAD_DATA,
    [QH_EATTRVALUE] = CNG_BAD_DATA,
    [QH_ESIGNATURE] = CNG_BAD_SIGNATURE,
    [QH_ESIGNATURESIZE] = CNG_BAD_SIGNATURE,
    [QH_ECIPHERTEXT] = CNG_DECRYPTION_FAILURE,
};

enum cng_status status_translate(enum qh_err err)
{
    bool listed = (size_t)err < sizeof statuses / sizeof statuses[0] && statuses[err] != CNG_OK;

    return listed || err == QH_OK ? statuses[err] : CNG_FAIL;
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
