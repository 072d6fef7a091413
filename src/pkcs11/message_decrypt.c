/* C_MessageDecryptInit, C_DecryptMessage, C_DecryptMessageBegin, C_DecryptMessageNext,
 * C_MessageDecryptFinal. */
#include "pkcs11/message_cipher.h"

CK_RV impl_C_MessageDecryptInit(struct session *session, CK_MECHANISM_PTR mechanism,
                                CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_MESSAGE_DECRYPT, mechanism, key);
}

CK_RV impl_C_DecryptMessage(struct session *session, CK_VOID_PTR parameter, CK_ULONG parameter_size,
                            CK_BYTE_PTR aad, CK_ULONG aad_size, CK_BYTE_PTR ciphertext,
                            CK_ULONG ciphertext_size, CK_BYTE_PTR plaintext,
                            CK_ULONG_PTR plaintext_size)
{
    return message_all(&(struct message_call){.session = session,
                                              .kind = OPERATION_MESSAGE_DECRYPT,
                                              .parameter = parameter,
                                              .parameter_size = parameter_size,
                                              .aad = {aad, aad_size},
                                              .data = {ciphertext, ciphertext_size},
                                              .out = plaintext,
                                              .out_size = plaintext_size});
}

CK_RV impl_C_DecryptMessageBegin(struct session *session, CK_VOID_PTR parameter,
                                 CK_ULONG parameter_size, CK_BYTE_PTR aad, CK_ULONG aad_size)
{
    return message_begin(&(struct message_call){.session = session,
                                                .kind = OPERATION_MESSAGE_DECRYPT,
                                                .parameter = parameter,
                                                .parameter_size = parameter_size,
                                                .aad = {aad, aad_size}});
}

CK_RV impl_C_DecryptMessageNext(struct session *session, CK_VOID_PTR parameter,
                                CK_ULONG parameter_size, CK_BYTE_PTR ciphertext,
                                CK_ULONG ciphertext_size, CK_BYTE_PTR plaintext,
                                CK_ULONG_PTR plaintext_size, CK_FLAGS flags)
{
    const struct message_call call = {.session = session,
                                      .kind = OPERATION_MESSAGE_DECRYPT,
                                      .parameter = parameter,
                                      .parameter_size = parameter_size,
                                      .data = {ciphertext, ciphertext_size},
                                      .out = plaintext,
                                      .out_size = plaintext_size};

    return message_next(&call, flags);
}

CK_RV impl_C_MessageDecryptFinal(struct session *session)
{
    return operation_end(session, OPERATION_MESSAGE_DECRYPT);
}
