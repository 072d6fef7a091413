/* C_MessageEncryptInit, C_EncryptMessage, C_EncryptMessageBegin, C_EncryptMessageNext,
 * C_MessageEncryptFinal. */
#include "pkcs11/message_cipher.h"

CK_RV impl_C_MessageEncryptInit(struct session *session, CK_MECHANISM_PTR mechanism,
                                CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_MESSAGE_ENCRYPT, mechanism, key);
}

CK_RV impl_C_EncryptMessage(struct session *session, CK_VOID_PTR parameter, CK_ULONG parameter_size,
                            CK_BYTE_PTR aad, CK_ULONG aad_size, CK_BYTE_PTR plaintext,
                            CK_ULONG plaintext_size, CK_BYTE_PTR ciphertext,
                            CK_ULONG_PTR ciphertext_size)
{
    return message_all(&(struct message_call){.session = session,
                                              .kind = OPERATION_MESSAGE_ENCRYPT,
                                              .parameter = parameter,
                                              .parameter_size = parameter_size,
                                              .aad = {aad, aad_size},
                                              .data = {plaintext, plaintext_size},
                                              .out = ciphertext,
                                              .out_size = ciphertext_size});
}

CK_RV impl_C_EncryptMessageBegin(struct session *session, CK_VOID_PTR parameter,
                                 CK_ULONG parameter_size, CK_BYTE_PTR aad, CK_ULONG aad_size)
{
    return message_begin(&(struct message_call){.session = session,
                                                .kind = OPERATION_MESSAGE_ENCRYPT,
                                                .parameter = parameter,
                                                .parameter_size = parameter_size,
                                                .aad = {aad, aad_size}});
}

CK_RV impl_C_EncryptMessageNext(struct session *session, CK_VOID_PTR parameter,
                                CK_ULONG parameter_size, CK_BYTE_PTR plaintext,
                                CK_ULONG plaintext_size, CK_BYTE_PTR ciphertext,
                                CK_ULONG_PTR ciphertext_size, CK_FLAGS flags)
{
    const struct message_call call = {.session = session,
                                      .kind = OPERATION_MESSAGE_ENCRYPT,
                                      .parameter = parameter,
                                      .parameter_size = parameter_size,
                                      .data = {plaintext, plaintext_size},
                                      .out = ciphertext,
                                      .out_size = ciphertext_size};

    return message_next(&call, flags);
}

CK_RV impl_C_MessageEncryptFinal(struct session *session)
{
    return operation_end(session, OPERATION_MESSAGE_ENCRYPT);
}
