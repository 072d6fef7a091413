/* Helpers that several changes of the cluster share. Thread: control, unless a function names
 * another. */
#ifndef QH_NODE_ADMIN_H
#define QH_NODE_ADMIN_H

#include "base/buffer.h"
#include "crypto/core/seal.h"
#include "hsm/logins.h"
#include "hsm/object.h"
#include "node/change/change.h"

/* May a partition have this name? admin_name_rule is the rule as text for the user. */
bool admin_name_valid(const char *name);
extern const char admin_name_rule[];

/* Load the record of the authority that issues the cluster's certificates.
 * Errors: those of loading. Owns: wire_message_free(&(*ret_authority)->base). */
QH_RESULT admin_load_authority(const struct keyring *keyring, const struct store *store,
                               Qhrec__Authority **ret_authority, const char **ret_detail);

/* A certificate to be issued. */
struct admin_order {
    /* pki_issue_client(), pki_issue_node() or pki_issue_witness() */
    enum qh_err (*issue)(struct bytes ca_cert, const struct secret *ca_key, struct bytes csr,
                         const char *name, uint64_t now_unix_s, struct buffer *ret_cert);
    const char *name;
    struct bytes csr;
    uint64_t now_unix_s;
};

/* Put the new certificate and the authority's into two fields of an answer.
 * Errors: those of admin_load_authority() and of order->issue. */
QH_RESULT admin_issue(const struct keyring *keyring, const struct store *store,
                      const struct admin_order *order, ProtobufCBinaryData *ret_certificate,
                      ProtobufCBinaryData *ret_ca, const char **ret_detail);

/* Issue a certificate for the client @name and fill @answer, except for the client's id.
 * Errors: those of loading and of pki_issue_client(), with a detail. */
QH_RESULT admin_issue_client(const struct keyring *keyring, const struct store *store,
                             const char *name, struct bytes csr, uint64_t now_unix_s,
                             Quadhsm__ClientCertificate *answer, const char **ret_detail);

/* Put the master key into @done, sealed to the one-time key of the node that asked for it.
 * Errors: QH_EINVAL, QH_ENOMEM. */
QH_RESULT admin_seal_cmk(const struct control *control, ProtobufCBinaryData box_public,
                         Quadhsm__JoinDone *done);
/* Open it again. Errors: QH_EMALFORMED, QH_ECORRUPT, those of secret_new(). Thread: any. */
QH_RESULT admin_open_cmk(const Quadhsm__JoinDone *done, const uint8_t *box_public,
                         const struct secret *box_secret, struct secret **ret_cmk);

/* Build the answer that names partitions, users or objects which are in the trash, restored or
 * destroyed. @partition may be NULL. The first two return NULL without memory. */
Quadhsm__KeptInfoList *admin_items_begin(struct request *request, size_t room);
Quadhsm__KeptInfo *admin_items_add(Quadhsm__KeptInfoList *list, const uint8_t *partition);
/* Add the class, the id and the label of @object. Errors: QH_ENOMEM. */
QH_RESULT admin_item_describe(Quadhsm__KeptInfo *info, const struct object *object);

/* SHA-256 of what a proof covers: its purpose, the TLS exporter and the message. Errors: QH_ENOMEM.
 * Thread: any. */
QH_RESULT admin_hash(const char *purpose, const ProtobufCMessage *message,
                     const uint8_t exporter[32], uint8_t ret_hash[FINGERPRINT_SIZE]);

/* What the proofs of an announcement cover: the TLS exporter, and the node with its addresses.
 * Errors: QH_ENOMEM. Thread: any. */
QH_RESULT admin_announce_hash(const Quadhsm__Announce *announce, const uint8_t exporter[32],
                              uint8_t ret_hash[FINGERPRINT_SIZE]);
/* The MAC by which a member that answers an Announce shows that it has the cluster's key. */
void admin_member_proof(const struct keyring *keyring, const uint8_t exporter[32],
                        uint8_t ret_proof[SEAL_MAC_SIZE]);
/* Does the node's record have these addresses? */
bool admin_address_known(const struct directory_node *node, const Quadhsm__Announce *announce);
/* Put the addresses into the node's record. Errors: those of loading and sealing, QH_ENOMEM. */
QH_RESULT admin_put_address(const struct keyring *keyring, const struct store *store,
                            const Quadhsm__Announce *announce, struct change_list *list);

/* Delete the node's record, and record that its raft id was removed. The leader then takes the node
 * out of the membership (node/jobs/membership.c), even if the leader changes meanwhile.
 * Errors: QH_ENOTFOUND, those of change_put_record(). */
QH_RESULT admin_remove_node(const struct keyring *keyring, const struct store *store,
                            const struct directory_node *node, struct change_list *list);

/* An init or a join is about to write the data directory. Tell the command, which gets no further
 * answer if the disk hangs, and call boot_watch_begin(). Thread: control. */
struct boot_watch;
void admin_begin_writing(struct request *request, struct boot_watch *watch);

#endif
