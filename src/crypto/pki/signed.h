/* Checks texts that the cluster's authority has signed. This needs only its certificate, so a node
 * without the cluster's key can do it. The first line of such a text says what it is for. Pure.
 * Thread: any. */
#ifndef QH_CRYPTO_PKI_SIGNED_H
#define QH_CRYPTO_PKI_SIGNED_H

#include "base/bytes.h"
#include "base/err.h"

/* Did the holder of the private key of @cert (DER) sign @text, with signer_sign()?
 * Errors: QH_EMALFORMED (the certificate), and those of signer_verify(). */
QH_RESULT pki_signed_check(struct bytes cert, struct bytes text, struct bytes signature);

#endif
