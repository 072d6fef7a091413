/* Creates and opens a node's directory. Beside the replica's own files it has:
 *
 *   DIR/boot          exists during init or join; the node refuses to start while it exists
 *   DIR/tls/ca.crt  node.crt (with the authority's certificate), and the node's key (tls_key.h)
 *   DIR/tls/former.crt  cross.crt, only after a reseal (tls_cert.h)
 *   DIR/cmk           the cluster key, sealed (hsm/cmk.h); not on a witness
 *   DIR/cmk.next      the same, sealed for the configuration after a rekey (rekey.h)
 *   DIR/box  box.next  cmk.check   the node's own key, and a spare of the TLS key (box.h)
 *   DIR/nodes         the last known addresses of the nodes
 *
 * Thread: any, one at a time. Functions marked as slow run on a worker. */
#ifndef QH_NODE_DISK_BOOT_H
#define QH_NODE_DISK_BOOT_H

#include <stdbool.h>

#include "base/err.h"
#include "base/secret.h"
#include "config/node_config.h"
#include "crypto/pki/rollover.h"
#include "hsm/directory.h"
#include "node/disk/tls_key.h"

/* The path of the file of raft-glue/disk/counters.h, which is outside the data directory. Errors:
 * QH_ENOMEM. Owns: free(). */
QH_RESULT boot_counters_path(const struct node_config *config, char **ret_path);

/* Check the folder of `state`, and make or read the key file of the node. A join calls this before
 * it spends its token. Errors: QH_ECONFIG, and those of key_file_obtain(); logged, and with a
 * detail. */
QH_RESULT boot_prepare_state(const struct node_config *config, const char **ret_detail);

/* The certificates and the key that identify the node to peers and clients. */
struct boot_tls {
    char *ca_file, *cert_file; /* PEM */
    char *former_file;         /* PEM; it exists only after a reseal */
    struct secret *key;        /* PKCS#8 DER */
};
/* Errors: QH_ENOMEM, and those of tls_key_load(), which are logged. Owns: boot_tls_close(). */
QH_RESULT boot_tls_open(const struct node_config *config, const uint8_t cluster[16],
                        struct boot_tls *ret_tls);
void boot_tls_close(struct boot_tls *tls);

/* Does the data directory hold a complete node?
 * Errors: QH_ENOTFOUND (there is none: init or join), QH_EINVAL (an init or join was interrupted),
 *         QH_EVERSION (the data needs a newer build), QH_ECORRUPT (the identity file is missing),
 *         those of identity_load(). All except QH_ENOTFOUND are logged with what to do. */
QH_RESULT boot_inspect(const struct node_config *config, uint8_t ret_cluster[16]);

/* Open the cluster key with the key file. *ret_cmk is NULL if the method is passphrase or member.
 * Errors: logged. */
QH_RESULT boot_load_cmk(const struct node_config *config, const uint8_t cluster[16],
                        struct secret **ret_cmk);
/* The same with a passphrase. Slow. Errors: QH_EPIN, and those of reading. */
QH_RESULT boot_open_cmk(const struct node_config *config, const uint8_t cluster[16],
                        const struct secret *passphrase, struct secret **ret_cmk);
/* Get the TLS key with the passphrase, after NODE.tls-key was lost. Slow.
 * Errors: those of boot_open_cmk() and box_open_spare(). Owns: secret_free(). */
QH_RESULT boot_open_spare(const struct node_config *config, const uint8_t cluster[16],
                          const struct secret *passphrase, struct secret **ret_tls_key);

/* Does the key @cmk, which came from shares or from a running member, belong to this node? With the
 * method member, this also removes a copy of the key that an earlier method can still open. Slow.
 * Errors: QH_EPIN (it is another key, or the method was changed without a rekey), QH_ENOTFOUND
 *         (there is nothing here to compare with), and those of reading. */
QH_RESULT boot_accept_cmk(const struct node_config *config, const uint8_t cluster[16],
                          const struct secret *cmk);
/* Is the method member, or will it be after the current rekey? */
bool boot_awaits_member(const struct node_config *config);

/* The files with a node's keys. Those that the node does not have are empty. */
struct boot_keys {
    struct buffer cmk, box, check, tls_key;
};
/* Seal the keys with the configured method. Creates the key file if there is none. @cmk is NULL on
 * a witness. Slow.
 * Errors: QH_EPINRANGE (a passphrase is needed), QH_EIO, ... *ret_detail says what to do.
 * Owns:   boot_keys_close(), also after an error. @keys must be empty. */
QH_RESULT boot_seal(const struct node_config *config, const uint8_t cluster[16],
                    const struct secret *cmk, const struct secret *tls_key,
                    const struct secret *passphrase, struct boot_keys *keys,
                    const char **ret_detail);
void boot_keys_close(struct boot_keys *keys);

/* While the node's unlock method changes, the cluster key is sealed twice. The functions above open
 * it with the old secret or with the new one. When the new secret is first used with its
 * configuration, the old one becomes invalid, also for the TLS key.
 *
 * boot_put_next() stores @keys, which are sealed with the new secret.
 * boot_replace() stores the cluster key and the box in place of the old ones, at once.
 * boot_drop_next() removes the new one and keeps the old one.
 * boot_take_next() replaces the old one by the new one, which must exist.
 *
 * They overwrite the files that they discard.
 * A crash in any of them leaves a key that can be opened. Errors: those of folder_replace(). */
QH_RESULT boot_put_next(const struct node_config *config, const struct boot_keys *keys);
QH_RESULT boot_replace(const struct node_config *config, const struct boot_keys *keys);
QH_RESULT boot_drop_next(const struct node_config *config);
QH_RESULT boot_take_next(const struct node_config *config);
/* Has the node started with the files of a rekey that is unfinished? That happens if shares
 * unlocked it, or if the disk failed. */
bool boot_runs_on_next(const struct node_config *config);
/* Is a rekey unfinished? A start does not end it, because the configuration may still change. */
bool boot_has_next(const struct node_config *config);

/* Would unlock.file or NODE.tls-key, as it is now, open the node at its next start? It changes
 * nothing. */
bool boot_file_opens(const struct node_config *config, const uint8_t cluster[16]);
#define BOOT_KEY_FILE "a key file must have 64 hex digits, and be readable by the node's user only"
#define BOOT_KEY_FOLDER                                                                \
    "a new key file needs a folder that the node's user may write to and, outside of " \
    "/etc/quadhsm, a line ReadWritePaths=FOLDER from `systemctl edit quadhsmd`"

/* Remove what an interrupted init, join or restore has left, unless another process is still at
 * work there. */
void boot_tidy(const struct node_config *config);
/* Create the data directory if necessary, tidy it, and keep other processes from tidying it.
 * Errors: QH_EBUSY (another process has claimed it), QH_EIO, QH_EPERM, ...
 * Owns:   close(*ret_fd) ends the claim. */
QH_RESULT boot_claim(const struct node_config *config, int *ret_fd);

/* Begin a node's directory with the marker and the replica's identity. On an error it undoes its
 * own work and leaves existing files alone. Errors: QH_EEXIST, QH_EIO, QH_EPERM, ... */
QH_RESULT boot_begin(const struct node_config *config, const uint8_t cluster[16],
                     uint64_t *ret_raft_id);
/* Write the other files, except the addresses (addresses_save()). The certificates are DER. */
struct boot_files {
    struct bytes ca_cert, node_cert;
    struct rollover_former former;
    const struct boot_keys *keys;
};
QH_RESULT boot_finish(const struct node_config *config, const struct boot_files *files);
/* The node is complete: remove the marker. */
QH_RESULT boot_commit(const struct node_config *config);
/* Describe this node according to its configuration. */
void boot_describe_self(const struct node_config *config, uint64_t raft_id,
                        struct directory_node *ret_node);
/* Undo everything since boot_begin(). Allowed only while no replica was started. */
void boot_undo(const struct node_config *config);

#endif
