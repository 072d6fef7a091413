/* Checks the certificates that a gateway's caller has sent in TLS. They come from any authority,
 * not from the cluster's. Revocation lists are not read. Thread: any; one at a time for a chain. */
#ifndef QH_CRYPTO_PKI_CALLER_CHAIN_H
#define QH_CRYPTO_PKI_CALLER_CHAIN_H

#include "crypto/pki/pki.h"

struct caller_chain;

/* Parse @count certificates in DER, at least one. The caller's own is the first.
 * Errors: QH_EMALFORMED, QH_ENOMEM. Owns: caller_chain_free(). */
QH_RESULT caller_chain_new(const struct bytes *certificates, size_t count,
                           struct caller_chain **ret_chain);
void caller_chain_free(struct caller_chain *chain); /* NULL is allowed */

/* Has the first certificate exactly one common name, and is that @name, byte for byte in UTF-8? */
bool caller_chain_is_named(const struct caller_chain *chain, const char *name);

/* Does the chain lead to @authority, which may be an intermediate one? Each certificate must be
 * valid at @now_unix_s, be allowed for TLS clients, and have the strength of 112 bits.
 * *ret_until_unix_s is the time at which the first of them expires. */
bool caller_chain_verify(const struct caller_chain *chain, struct bytes authority,
                         uint64_t now_unix_s, uint64_t *ret_until_unix_s);

/* May this certificate issue others? */
bool caller_chain_is_authority(struct bytes certificate);

#endif
