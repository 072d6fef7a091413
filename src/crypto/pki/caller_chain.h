/* Checks the certificates that a gateway's caller has sent in TLS. They come from any authority,
 * not from the cluster's. Revocation lists are not read. Thread: any; one at a time for a chain. */
#ifndef QH_CRYPTO_PKI_CALLER_CHAIN_H
#define QH_CRYPTO_PKI_CALLER_CHAIN_H

#include "crypto/pki/pki.h"

struct caller_chain;

/* Parse 1 to CREDENTIAL_CERTIFICATES_MAX certificates in DER. The caller's own is the first.
 * Errors: QH_EMALFORMED, QH_ENOMEM. Owns: caller_chain_free(). */
QH_RESULT caller_chain_new(const struct bytes *certificates, size_t count,
                           struct caller_chain **ret_chain);
/* The same for certificates that follow each other in @path. */
QH_RESULT caller_chain_of_path(struct bytes path, struct caller_chain **ret_chain);
void caller_chain_free(struct caller_chain *chain); /* NULL is allowed */

/* The common name of the first certificate in UTF-8. It is empty unless there is exactly one. */
struct bytes caller_chain_name(const struct caller_chain *chain);
/* Has the key of the first certificate less than the strength of 112 bits, or none? */
bool caller_chain_is_weak(const struct caller_chain *chain);
/* Can this OpenSSL read that key, and is it of a kind that signs? */
bool caller_chain_can_sign(const struct caller_chain *chain);
/* May the first certificate issue others? */
bool caller_chain_is_authority(const struct caller_chain *chain);

/* Check that the chain leads to @authority, which may be an intermediate one. Each certificate must
 * be valid at @now_unix_s, be allowed for TLS clients, and have the strength of 112 bits. Returns
 * NULL, or a static text that says what is wrong. *ret_until_unix_s is the time at which the first
 * of them expires. Here and below, any certificates after the first in @authority are ignored. */
const char *caller_chain_verify(const struct caller_chain *chain, struct bytes authority,
                                uint64_t now_unix_s, uint64_t *ret_until_unix_s);
/* Has the first certificate the key, subject and extensions of @authority? */
bool caller_chain_is_same_issuer(const struct caller_chain *chain, struct bytes authority);
/* Does the chain lead to @authority, or begin with its key, whatever else is wrong with it? */
bool caller_chain_leads_to(const struct caller_chain *chain, struct bytes authority);
/* Does the chain lead to its last certificate, and is that one self-signed? */
bool caller_chain_is_whole(const struct caller_chain *chain);

#endif
