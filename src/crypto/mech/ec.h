/* Parses ECDSA signatures in DER. This has its own header so that tests can call it. */
#ifndef QH_CRYPTO_MECH_EC_H
#define QH_CRYPTO_MECH_EC_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* Convert a SEQUENCE of two INTEGERs to r||s, with @half bytes each. Errors: QH_EMALFORMED. */
QH_RESULT mech_ec_from_der(struct bytes der, size_t half, uint8_t *ret_signature);

#endif
