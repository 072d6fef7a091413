/* C_DecryptInit, C_Decrypt, C_DecryptUpdate, C_DecryptFinal. */
#include "pkcs11/cipher.h"

CK_RV impl_C_DecryptInit(struct session *session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_DECRYPT, mechanism, key);
}

CK_RV impl_C_Decrypt(struct session *session, CK_BYTE_PTR data, CK_ULONG size, CK_BYTE_PTR out,
                     CK_ULONG_PTR out_size)
{
    return cipher_all(session, OPERATION_DECRYPT, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_DecryptUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                           CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return cipher_update(session, OPERATION_DECRYPT, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_DecryptFinal(struct session *session, CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return cipher_end(session, OPERATION_DECRYPT, out, out_size);
}
