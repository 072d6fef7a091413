/* Keeps the node's own X25519 key, the box key, and a spare of its TLS key under it. Only the
 * node's passphrase or key file opens them, and the master key does not. A node with the method
 * member has no box. These files are in the data directory:
 *
 *   box                  the box key, sealed with the key that also seals the file cmk, and then
 *                        the TLS key, sealed with the box key; both as in sealed_key.h
 *   box.next             the same for the file cmk of a rekey; each rekey makes a new box key
 *   cmk.check            the master key, sealed with itself, to recognize it when shares give it
 *   tls/node.key.spare   the TLS key, sealed with the master key. Older builds have it in place of
 *                        the other files, so it stays while the node can go back to them.
 *
 * In the functions, @derived is the key of cmk_seal(). Thread: any, one at a time. */
#ifndef QH_NODE_DISK_BOX_H
#define QH_NODE_DISK_BOX_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "base/secret.h"
#include "config/node_config.h"

#define BOX_FILE "box"
#define BOX_NEXT "box.next"
#define BOX_CHECK "cmk.check"
#define BOX_OLD_SPARE "tls/node.key.spare"

/* Make a box key, and the content of its file. Errors: QH_ENOMEM, QH_ESYSTEM.
 * Owns: buffer_free(). */
QH_RESULT box_make(const struct secret *derived, const uint8_t cluster[16],
                   const struct secret *tls_key, struct buffer *ret_file);

/* Make sure that the file box opens with @derived, or else make a new box. That is needed after an
 * older build or an interrupted rekey. A failure is logged. */
void box_tend(const struct node_config *config, const uint8_t cluster[16],
              const struct secret *derived);

/* Get the TLS key from whichever spare the node has.
 * Errors: QH_ENOTFOUND, QH_EPIN, QH_ECORRUPT, QH_EIO, ... Owns: secret_free(). */
QH_RESULT box_open_spare(const char *dir, const uint8_t cluster[16], const struct secret *derived,
                         const struct secret *cmk, struct secret **ret_tls_key);

/* Is @cmk the master key of this node?
 * Errors: QH_EPIN (it is another key), QH_ENOTFOUND (there is nothing to compare with), ... */
QH_RESULT box_check_cmk(const char *dir, const uint8_t cluster[16], const struct secret *cmk);

/* With @for_older, give a node with a passphrase the spare of older builds. Otherwise destroy that
 * spare. @cmk is NULL on a witness. A failure is logged. */
void box_settle(const struct node_config *config, const uint8_t cluster[16],
                const struct secret *cmk, bool for_older);

#endif
