/* Code that encryption and decryption of messages share. The mechanism is AES-GCM. Each message has
 * its own IV, which the application gives or the module makes (message.h), and a tag that is
 * separate from the ciphertext (PKCS#11 v3.0, 5.9 and 5.11, and 2.12.3 of the mechanisms).
 *
 * A message can be encrypted in parts, and each part of the plaintext gives its ciphertext at once.
 * For this the module gets the key stream of the message from a node. It asks for twice as much as
 * it needs each time, so that few requests are enough. At the end another request gets the tag. The
 * module keeps the key stream until the message ends. It reveals nothing to an application that
 * knows plaintext and ciphertext. A decryption returns the plaintext only at the end, after the tag
 * was verified. */
#ifndef QH_PKCS11_MESSAGE_CIPHER_H
#define QH_PKCS11_MESSAGE_CIPHER_H

#include "pkcs11/operation.h"

/* The minimum size of key stream to ask for, in bytes. */
#define MESSAGE_STREAM_SIZE_MIN 4096u

/* The application's arguments. */
struct message_call {
    struct session *session;
    enum module_operation kind; /* OPERATION_MESSAGE_ENCRYPT, OPERATION_MESSAGE_DECRYPT */
    const void *parameter;      /* CK_GCM_MESSAGE_PARAMS */
    CK_ULONG parameter_size;
    struct bytes aad, data;
    CK_BYTE *out;
    CK_ULONG *out_size;
};

/* Process a message in one piece; begin one; process a part, which is the last one if @flags says
 * so. */
CK_RV message_all(const struct message_call *call);
CK_RV message_begin(const struct message_call *call);
CK_RV message_next(const struct message_call *call, CK_FLAGS flags);

#endif
