/* C_DigestEncryptUpdate, C_DecryptDigestUpdate, C_SignEncryptUpdate and C_DecryptVerifyUpdate feed
 * a part to two operations at once. If the cipher gives no output because of an error, a size query
 * or a short buffer, the other operation gets no input. */
#include <sodium.h>

#include "pkcs11/cipher.h"
#include "pkcs11/digest.h"
#include "pkcs11/operation.h"
#include "pkcs11/template.h"

static CKR_RESULT feed(struct session *session, enum module_operation kind, struct bytes plain)
{
    return kind == OPERATION_DIGEST ? digest_update(session, plain)
                                    : operation_update(session, kind, plain);
}

static bool are_active(struct session *session, enum module_operation one,
                       enum module_operation other)
{
    return operation_is_active(session, one) && operation_is_active(session, other);
}

/* Copy the plaintext first, because in-place encryption overwrites it before it is fed on. */
static CKR_RESULT encrypt_and(struct session *session, enum module_operation other,
                              struct bytes plain, CK_BYTE *out, CK_ULONG *out_size)
{
    struct buffer copy = {NULL, plain.size};
    CK_RV rv;

    if (!are_active(session, OPERATION_ENCRYPT, other)) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    if (plain.base != NULL && plain.size > 0 && out != NULL && buffer_copy(plain, &copy) != QH_OK) {
        return CKR_HOST_MEMORY;
    }
    rv = cipher_update(session, OPERATION_ENCRYPT, plain, out, out_size);
    if (rv == CKR_OK && out != NULL) {
        rv = feed(session, other, buffer_bytes(copy));
    }
    if (copy.base != NULL) {
        sodium_memzero(copy.base, copy.size);
    }
    buffer_free(&copy);
    return rv;
}

static CKR_RESULT decrypt_and(struct session *session, enum module_operation other,
                              struct bytes data, CK_BYTE *out, CK_ULONG *out_size)
{
    CK_RV rv;

    if (!are_active(session, OPERATION_DECRYPT, other)) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    rv = cipher_update(session, OPERATION_DECRYPT, data, out, out_size);
    if (rv == CKR_OK && out != NULL) {
        rv = feed(session, other, (struct bytes){out, template_get_ulong(out_size)});
    }
    return rv;
}

CK_RV impl_C_DigestEncryptUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                                 CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return encrypt_and(session, OPERATION_DIGEST, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_DecryptDigestUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                                 CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return decrypt_and(session, OPERATION_DIGEST, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_SignEncryptUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                               CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return encrypt_and(session, OPERATION_SIGN, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_DecryptVerifyUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                                 CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return decrypt_and(session, OPERATION_VERIFY, (struct bytes){data, size}, out, out_size);
}
