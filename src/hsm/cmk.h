/* Seals the cluster master key (CMK) for one node's disk, and opens it. The node reads and writes
 * the file. Its format, little-endian:
 *
 *   8 bytes "QHCMK\0\0\0", u8 version (1), u8 method, u8 zero x 6
 *   16 bytes cluster, 16 bytes salt
 *   the key, sealed (crypto/core/seal.h) for the place that all of the above names
 *   16 bytes BLAKE2b of everything before, which tells damage from a wrong key
 *
 * Pure. Thread: any. With a passphrase, sealing and opening are slow (crypto/core/password.h). */
#ifndef QH_HSM_CMK_H
#define QH_HSM_CMK_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "base/secret.h"

#define CMK_SEALED_SIZE 152u
#define CMK_FILE_KEY_SIZE 32u /* bytes, of the key for CMK_FILE */

enum cmk_method {
    CMK_FILE = 1,       /* @unlock is a random key of CMK_FILE_KEY_SIZE bytes */
    CMK_PASSPHRASE = 2, /* @unlock is an operator's passphrase */
    /* @unlock is the cluster master key itself. The file therefore cannot unlock the node. It only
     * serves to check a key that another member sends. */
    CMK_MEMBER = 3
};

/* Both functions also return the key that they have derived from @unlock for this one file. It can
 * seal more without another slow derivation.
 * Errors: QH_EINVAL (size of @cmk, or of @unlock except for CMK_PASSPHRASE), QH_ENOMEM, QH_ESYSTEM.
 * Owns: buffer_free(), secret_free(). */
QH_RESULT cmk_seal(enum cmk_method method, const struct secret *unlock, const uint8_t cluster[16],
                   const struct secret *cmk, struct buffer *ret_sealed,
                   struct secret **ret_derived);

/* Errors: QH_EPIN (wrong passphrase or key), QH_EMALFORMED, QH_EVERSION, QH_ECORRUPT (damaged, or
 * another cluster's), QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT cmk_open(const struct secret *unlock, const uint8_t cluster[16], struct bytes sealed,
                   struct secret **ret_cmk, struct secret **ret_derived);

/* Was @sealed made with @method? False if @sealed is malformed. */
bool cmk_has_method(struct bytes sealed, enum cmk_method method);

#endif
