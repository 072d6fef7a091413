/* Writes and renews the node's TLS certificate. The key stays the same, so the new certificate
 * takes effect with the replacement of one file, which running connections do not notice
 * (raft-glue/net/tls.h).
 *
 * Thread: any, one at a time. */
#ifndef QH_NODE_DISK_TLS_CERT_H
#define QH_NODE_DISK_TLS_CERT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "base/secret.h"
#include "config/node_config.h"
#include "crypto/pki/pki.h"
#include "crypto/pki/rollover.h"

#define TLS_CERT_FORMER_FILE "tls/former.crt"

/* If the authority has had other keys, write @dir/tls/former.crt with their roots, and cross.crt,
 * which becomes a part of each later node.crt. These files never change, because every node joins
 * again after a rollover. Errors: those of folder_replace(). */
QH_RESULT tls_cert_write_former(const char *dir, const struct rollover_former *former);

/* Write @dir/tls/ca.crt, and then node.crt with the node's certificate and its authority's. Both
 * arguments are DER.
 * Errors: those of folder_replace(), QH_ENOMEM. */
QH_RESULT tls_cert_write(const char *dir, struct bytes cert, struct bytes ca_cert);

/* The node's certificate, as DER, and when it is valid. @ret_cert may be NULL.
 * Errors: QH_EMALFORMED, those of folder_read(). Owns: buffer_free(). */
QH_RESULT tls_cert_read(const struct node_config *config, struct buffer *ret_cert,
                        struct pki_life *ret_life);

/* Has the certificate used two thirds of its life, or is it not valid now? *ret_days_left is 0 if
 * it is not valid. Errors: QH_EMALFORMED, those of folder_read(). */
QH_RESULT tls_cert_check(const struct node_config *config, uint64_t now_unix_s, bool *ret_due,
                         unsigned *ret_days_left);

/* The authority's newest certificate, as DER.
 * Errors: QH_EMALFORMED, those of folder_read(). Owns: buffer_free(). */
QH_RESULT tls_cert_read_authority(const struct node_config *config, struct buffer *ret_cert);

/* Is @ca_cert the newest certificate of the authority that this node has? */
bool tls_cert_trusts(const struct node_config *config, struct bytes ca_cert);

/* The fingerprint of that certificate, by which a node without a valid certificate knows members.
 * Errors: QH_EMALFORMED, those of folder_read(). */
QH_RESULT tls_cert_authority(const struct node_config *config,
                             uint8_t ret_fingerprint[FINGERPRINT_SIZE]);

/* A request for a certificate of the node's key. Errors: those of tls_key_load() and
 * pki_request_for(). Owns: buffer_free(). */
QH_RESULT tls_cert_request(const struct node_config *config, const uint8_t cluster[16],
                           struct buffer *ret_csr);

/* Replace the node's certificate. A new certificate of the authority is added to those that the
 * node has. The node trusts it from its next start; until then the old one verifies the same peers.
 * Errors: QH_EMALFORMED, QH_ENOMEM, those of folder_read() and folder_replace(). */
QH_RESULT tls_cert_install(const struct node_config *config, struct bytes cert,
                           struct bytes ca_cert);

/* Issue a new certificate for the node's key and replace the old one.
 * Errors: QH_ECLOCK (it is earlier than the cluster), those of tls_cert_request(),
 * pki_issue_node() and tls_cert_install(). */
QH_RESULT tls_cert_renew(const struct node_config *config, const uint8_t cluster[16],
                         struct bytes ca_cert, const struct secret *ca_key, uint64_t now_unix_s);

#endif
