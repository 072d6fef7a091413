/* Proves to members that a request at the client port comes from a certain node. The node signs
 * with the key of its certificate, which also a witness and a locked node can do. The signature
 * covers the TLS connection and the whole request. */
#ifndef QH_NODE_ADMIN_WITNESS_SIGNATURE_H
#define QH_NODE_ADMIN_WITNESS_SIGNATURE_H

#include "base/limits.h"
#include "base/secret.h"
#include "node/control/control.h"

struct witness_signature {
    uint64_t raft_id; /* The certificate must have the pin of this node, if it has one. */
    const char *node; /* the name that the certificate must have */
    ProtobufCBinaryData certificate, signature;
    bool may_have_ended; /* an expired certificate is accepted */
    /* The sender has shown a MAC with the cluster's key. That is enough for a node without a pin,
     * because older builds send no more. */
    bool has_cluster_key;
};

/* The member's side. Errors: QH_EPERM. Thread: control, inside view_enter(). */
QH_RESULT witness_signature_check(const struct node *node, const struct witness_signature *proof,
                                  const uint8_t hash[FINGERPRINT_SIZE]);

/* Hash what the signature of a NodeRenew covers. @exporter is the connection's.
 * Errors: QH_ENOMEM. Thread: any. */
QH_RESULT witness_signature_hash(const Quadhsm__NodeRenew *renew, const uint8_t exporter[32],
                                 uint8_t ret_hash[FINGERPRINT_SIZE]);

/* The witness's side. @key: PKCS#8 DER.
 * Errors: QH_ESYSTEM, QH_ENOMEM. Owns: free(ret_signature->data). Thread: any. */
QH_RESULT witness_signature_sign(const struct secret *key, const uint8_t hash[FINGERPRINT_SIZE],
                                 ProtobufCBinaryData *ret_signature);

#endif
