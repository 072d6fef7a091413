/* Code that encryption and decryption share. For mechanisms that work block by block, each part is
 * sent to a node at once. For the others, the parts are collected and sent at the end. */
#ifndef QH_PKCS11_CIPHER_H
#define QH_PKCS11_CIPHER_H

#include "pkcs11/operation.h"

/* Encrypt or decrypt in one piece, a part, and the end. @kind is OPERATION_ENCRYPT or
 * OPERATION_DECRYPT. */
CKR_RESULT cipher_all(struct session *session, enum module_operation kind, struct bytes data,
                      CK_BYTE *out, CK_ULONG *out_size);
CKR_RESULT cipher_update(struct session *session, enum module_operation kind, struct bytes data,
                         CK_BYTE *out, CK_ULONG *out_size);
CKR_RESULT cipher_end(struct session *session, enum module_operation kind, CK_BYTE *out,
                      CK_ULONG *out_size);

#endif
