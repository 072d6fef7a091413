/* Answers the three methods of the KMS interface of Kubernetes, version 2, with a named AES key of
 * the cluster. It logs in at the first call, so it can start while no node runs.
 * Thread: any, also several at once. */
#ifndef QH_GATEWAY_KUBERNETES_KMS_H
#define QH_GATEWAY_KUBERNETES_KMS_H

#include "base/os/thread.h"
#include "client/quadhsm.h"
#include "gateway/kubernetes/grpc.h"

/* The API server sends 32 bytes, and takes ciphertexts of less than 1 kB. */
#define KMS_PLAINTEXT_SIZE_MAX 512u

enum kms_method { KMS_STATUS, KMS_ENCRYPT, KMS_DECRYPT, KMS_METHODS };
extern const char *const kms_paths[KMS_METHODS + 1]; /* for grpc_new() */

/* Set the handle and the texts, which are borrowed, zero the rest, and call mutex_init(). The login
 * lives as long as the process. */
struct kms {
    struct quadhsm *handle;
    const char *partition, *user, *key;
    struct mutex lock; /* for the fields below, and for the holders of all logins */
    struct kms_login *login;
    int health; /* the result of the last Status */
};

/* Replace the request in @call with its answer. This blocks while it asks the cluster. */
void kms_serve(struct kms *kms, struct grpc_call *call);

#endif
