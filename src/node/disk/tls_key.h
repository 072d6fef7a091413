/* Keeps the private key of the node's TLS certificate in the data directory, sealed like all other
 * keys there (doc/decisions/0010-tls-keys-on-disk.md). These files are in DIR/tls:
 *
 *   node.key.sealed   sealed with a key file outside the data directory (key_file.h), which is the
 *                     file of unlock.file, or else NODE.tls-key (path_in_state())
 *   node.key.next     sealed for the configuration that the node gets after `quadhsm node rekey`
 *   node.key          the key in clear, as PEM, for builds that read only format version 1
 *
 * If node.key exists, the node uses it. box.h keeps a spare, in case NODE.tls-key is lost.
 *
 * Thread: any, one at a time. */
#ifndef QH_NODE_DISK_TLS_KEY_H
#define QH_NODE_DISK_TLS_KEY_H

#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"
#include "config/node_config.h"

#define TLS_KEY_PLAIN "node.key"
#define TLS_KEY_SEALED "node.key.sealed"
#define TLS_KEY_NEXT "node.key.next"

/* The key file outside the data directory. Errors: QH_ENOMEM. Owns: free(). */
QH_RESULT tls_key_path(const struct node_config *config, char **ret_path);

/* Create and read NODE.tls-key, for a node without unlock.file. Errors: as tls_key_seal(). */
QH_RESULT tls_key_prepare(const struct node_config *config);

/* Seal @key, which is PKCS#8 DER. NODE.tls-key is created if it does not exist, but unlock.file
 * must exist.
 * Errors: those of key_file_obtain(); logged with what to do.
 * Owns:   buffer_free(). */
QH_RESULT tls_key_seal(const struct node_config *config, const uint8_t cluster[16],
                       const struct secret *key, struct buffer *ret_file);
/* Seal @key, and write node.key.sealed. Errors: those of tls_key_seal() and folder_replace(). */
QH_RESULT tls_key_store(const struct node_config *config, const uint8_t cluster[16],
                        const struct secret *key);

/* While the node's unlock method changes (rekey.h), its key is sealed twice, and tls_key_load()
 * opens it with the old configuration and with the new one.
 *
 * tls_key_drop_next() keeps the old configuration, and tls_key_take_next() the new one. Both do
 * nothing if the key is sealed only once. Errors: QH_EIO, QH_EPERM, ... */
QH_RESULT tls_key_drop_next(const struct node_config *config);
QH_RESULT tls_key_take_next(const struct node_config *config);

/* The node's private key as PKCS#8 DER.
 * Errors: QH_ENOTFOUND, QH_EPERM, QH_EPIN (the key file is another one), QH_ECORRUPT,
 *         QH_EMALFORMED, QH_EVERSION, QH_EIO, ...; logged with what to do.
 * Owns:   secret_free(). */
QH_RESULT tls_key_load(const struct node_config *config, const uint8_t cluster[16],
                       struct secret **ret_key);

/* Remove the key in clear, because no older build can use this directory any more. If the key is
 * not sealed yet, seal it first. A crash at any moment leaves a key that tls_key_load() finds.
 * After a failure, which is logged with what to do, the node continues with the key in clear. */
void tls_key_hide(const struct node_config *config, const uint8_t cluster[16]);
/* This node has just joined a cluster that an older build can still use. Write the key in clear
 * too, so that the node can go back to that build. A failure is logged. */
void tls_key_show(const struct node_config *config, const uint8_t cluster[16]);

#endif
