/* C_EncryptInit, C_Encrypt, C_EncryptUpdate, C_EncryptFinal. */
#include "pkcs11/cipher.h"

CK_RV impl_C_EncryptInit(struct session *session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_ENCRYPT, mechanism, key);
}

CK_RV impl_C_Encrypt(struct session *session, CK_BYTE_PTR data, CK_ULONG size, CK_BYTE_PTR out,
                     CK_ULONG_PTR out_size)
{
    return cipher_all(session, OPERATION_ENCRYPT, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_EncryptUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                           CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return cipher_update(session, OPERATION_ENCRYPT, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_EncryptFinal(struct session *session, CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return cipher_end(session, OPERATION_ENCRYPT, out, out_size);
}
