/* C_VerifyRecoverInit and C_VerifyRecover handle RSA signatures that contain their data. The data
 * is recovered locally. */
#include <string.h>

#include "pkcs11/access.h"
#include "pkcs11/publickey.h"
#include "pkcs11/operation.h"
#include "pkcs11/template.h"

#define PADDING_SIZE_MIN 11u /* of PKCS#1 v1.5: 00 01, at least eight ff, 00 */

CK_RV impl_C_VerifyRecoverInit(struct session *session, CK_MECHANISM_PTR mechanism,
                               CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_VERIFY_RECOVER, mechanism, key);
}

/* Remove PKCS#1 v1.5 padding of type 1. Nothing in the block is secret. */
static bool unpad(struct bytes *block)
{
    const uint8_t *base = block->base;
    size_t at = 2;

    if (block->size < PADDING_SIZE_MIN || base[0] != 0 || base[1] != 1) {
        return false;
    }
    while (at < block->size && base[at] == 0xff) {
        at++;
    }
    if (at < PADDING_SIZE_MIN - 1 || at == block->size || base[at] != 0) {
        return false;
    }
    block->base = base + at + 1;
    block->size -= at + 1;
    return true;
}

/* Recover the data into @room, which is as large as the modulus. *ret_data points into @room. */
static CKR_RESULT recover(const struct operation *operation, struct bytes signature, uint8_t *room,
                          size_t room_size, struct bytes *ret_data)
{
    struct mech_params raw = {.type = CKM_RSA_X_509};
    struct bytes data = {room, 0};
    enum qh_err err =
        publickey_encrypt(operation->key, &raw, signature, room, room_size, &data.size);

    if (err == QH_EDATA || err == QH_EDATASIZE) {
        return CKR_SIGNATURE_INVALID;
    }
    if (err != QH_OK) {
        return ckr_from_error((int)err, ABOUT_KEY);
    }
    if (operation->mechanism.params.type == CKM_RSA_PKCS && !unpad(&data)) {
        return CKR_SIGNATURE_INVALID;
    }
    *ret_data = data;
    return CKR_OK;
}

static CKR_RESULT recover_into(struct session *session, const struct operation *operation,
                               struct bytes signature, CK_BYTE *out, CK_ULONG *out_size)
{
    uint8_t room[KEY_RSA_BITS_MAX / 8];
    size_t size = mechanism_modulus_size(operation->key->object);
    struct bytes data = {NULL, 0};
    CK_RV rv;

    if (signature.size != size || size > sizeof room) {
        return CKR_SIGNATURE_LEN_RANGE;
    }
    rv = recover(operation, signature, room, size, &data);
    if (rv == CKR_OK) {
        rv = access_may_use(session, operation->key_handle, operation->key,
                            (struct verdict_use){VERDICT_VERIFY, NULL, &operation->mechanism.params,
                                                 data, signature});
    }
    if (rv != CKR_OK || operation_answer_size(out, out_size, data.size, data.size, &rv)) {
        return rv;
    }
    if (data.size > 0) {
        memcpy(out, data.base, data.size);
    }
    template_set_ulong(out_size, (CK_ULONG)data.size);
    return CKR_OK;
}

CK_RV impl_C_VerifyRecover(struct session *session, CK_BYTE_PTR signature, CK_ULONG signature_size,
                           CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    struct operation *operation = operation_take(session, OPERATION_VERIFY_RECOVER);
    CK_RV rv = CKR_ARGUMENTS_BAD;

    if (operation == NULL) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    if (signature != NULL && out_size != NULL) {
        rv = recover_into(session, operation, (struct bytes){signature, signature_size}, out,
                          out_size);
    }
    operation_finish(session, operation, operation_goes_on(rv, out));
    return rv;
}
