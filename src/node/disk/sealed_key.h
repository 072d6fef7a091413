/* Seals the private key of a node's TLS certificate for the node's disk. tls_key.h reads and
 * writes the files. They are little-endian:
 *
 *   8 bytes "QHTLSKEY", u8 version (1), u8 zero x 7, 16 bytes cluster
 *   the key as PKCS#8 DER, sealed (crypto/core/seal.h) with all fields above as its place
 *   16 bytes BLAKE2b of all before, which distinguishes damage from a wrong key
 *
 * Pure. Thread: any. */
#ifndef QH_NODE_DISK_SEALED_KEY_H
#define QH_NODE_DISK_SEALED_KEY_H

#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "base/secret.h"
#include "crypto/core/seal.h"

#define SEALED_KEY_OVERHEAD (48u + SEAL_OVERHEAD) /* bytes, in addition to the key */

/* @with has SEAL_KEY_SIZE bytes. A key derived from it seals @key.
 * Errors: QH_ENOMEM, QH_ESYSTEM. Owns: buffer_free(). */
QH_RESULT sealed_key_write(const struct secret *with, const uint8_t cluster[16],
                           const struct secret *key, struct buffer *ret_file);

/* Is @file complete, and of this cluster? Errors: QH_EMALFORMED, QH_EVERSION, QH_ECORRUPT. */
QH_RESULT sealed_key_check(struct bytes file, const uint8_t cluster[16]);

/* Errors: those of sealed_key_check(), QH_EPIN (sealed with another key), QH_ENOMEM, QH_ESYSTEM.
 * Owns:   secret_free(). */
QH_RESULT sealed_key_open(const struct secret *with, const uint8_t cluster[16], struct bytes file,
                          struct secret **ret_key);

#endif
