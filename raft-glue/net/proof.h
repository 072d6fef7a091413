/* Proves on a connection that its dialler has the master key. The proof is a frame that the dialler
 * sends as soon as it has the key, on both channels:
 *
 *   u16 0x200, which begins no other frame   64 bytes Ed25519 signature of the TLS exporter
 *
 * The signing key is derived from the key of the log's MACs. The proof is a signature and not a
 * MAC, so that a locked node can check it with the public half, the verifier (disk/pins.h). */
#ifndef QH_GLUE_NET_PROOF_H
#define QH_GLUE_NET_PROOF_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"
#include "raft-glue/disk/pins.h"

#define PROOF_FORMAT 12u /* Peers of older format versions get no proof. */
#define PROOF_SIZE 66u

/* Derive the key pair from @key.
 * Errors: QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT proof_derive(const struct secret *key, struct secret **ret_signer,
                       uint8_t ret_verifier[PINS_VERIFIER_SIZE]);

/* Errors: QH_ETLS. */
QH_RESULT proof_make(const struct secret *signer, SSL *ssl, uint8_t ret_proof[PROOF_SIZE]);

/* Returns true if the frame @body is a proof, which may be wrong. */
bool proof_is(struct bytes body);
bool proof_holds(const uint8_t verifier[PINS_VERIFIER_SIZE], SSL *ssl,
                 const uint8_t proof[PROOF_SIZE]);

#endif
