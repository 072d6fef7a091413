/* Lets a renewed certificate name the certificates that it succeeds, so that a cluster that has
 * lost the renewal can still tell whose it is.
 *
 * The subjectAltName has the URI "urn:quadhsm:succeeds:" with hexadecimal digits: a MAC, and the
 * fingerprints, the newest first. The MAC covers them and the certificate's public key. Its key is
 * the cluster's, because the owner of an adopted authority can also issue certificates.
 * Thread: any. */
#ifndef QH_CRYPTO_PKI_LINEAGE_H
#define QH_CRYPTO_PKI_LINEAGE_H

#include "crypto/pki/pki.h"

#define LINEAGE_MAX 4u /* certificates */

struct lineage {
    unsigned count;
    uint8_t fingerprints[LINEAGE_MAX][FINGERPRINT_SIZE];
};

/* Issue @cert again with @lineage. It must have no subjectAltName.
 * Errors: QH_ENOMEM, QH_ESYSTEM. Owns: buffer_free(). */
QH_RESULT lineage_add(struct bytes cert, const struct secret *ca_key, const struct secret *mac_key,
                      const struct lineage *lineage, struct buffer *ret_cert);
/* The count is 0 if @cert has no lineage, or its MAC is wrong. */
struct lineage lineage_read(struct bytes cert, const struct secret *mac_key);
/* Returns true if both certificates are for the same key. */
bool lineage_same_key(struct bytes left, struct bytes right);

#endif
