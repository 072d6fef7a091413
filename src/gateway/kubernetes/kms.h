/* Answers the three methods of the KMS interface of Kubernetes, version 2, with a named AES key of
 * the cluster. It logs in at the first call, so it can start while no node runs.
 * Thread: any, also several at once. */
#ifndef QH_GATEWAY_KUBERNETES_KMS_H
#define QH_GATEWAY_KUBERNETES_KMS_H

#include "client/quadhsm.h"
#include "gateway/kubernetes/grpc.h"

/* The API server sends 32 bytes, and takes ciphertexts of less than 1 kB. */
#define KMS_PLAINTEXT_SIZE_MAX 512u

enum kms_method { KMS_STATUS, KMS_ENCRYPT, KMS_DECRYPT, KMS_METHODS };
extern const char *const kms_paths[KMS_METHODS + 1]; /* for grpc_new() */

struct kms_settings {
    struct quadhsm *handle;
    const char *partition, *user, *key;
};

struct kms;

/* The handle and the texts are borrowed. Errors: QH_ENOMEM. Owns: kms_free(), which accepts NULL.
 */
QH_RESULT kms_new(const struct kms_settings *settings, struct kms **ret_kms);
void kms_free(struct kms *kms);

/* Replace the request in @call with its answer. This blocks while it asks the cluster. */
void kms_serve(struct kms *kms, struct grpc_call *call);

#endif
