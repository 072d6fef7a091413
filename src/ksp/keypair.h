/* What the handle of a key stands for. A created key is a draft, whose properties can be set, until
 * it is finalized. An opened key is final from the start.
 *
 * Thread: the lock in @base guards all fields. The fields of a final key that operations read do
 *   not change any more, so operations run without the lock. */
#ifndef QH_KSP_KEYPAIR_H
#define QH_KSP_KEYPAIR_H

#include "ksp/keystore.h"
#include "ksp/provider.h"

struct keypair {
    struct provider_base base;
    uintptr_t provider;
    char *label; /* NULL for an ephemeral key */
    struct keystore_plan plan;
    bool final;
    bool machine;          /* the caller gave CNG_MACHINE_KEY_FLAG */
    bool any_curve;        /* the draft is of ALGORITHM_ANY_CURVE */
    bool marked_ephemeral; /* by .NET */
    struct local_key local;
    /* NULL in a draft and an imported public key, and until first use if there was no PIN. */
    struct quadhsm_object *private;
    struct verdict verdicts[VERDICT_KINDS]; /* These need no lock. */
};

/* A key stays usable after its provider was freed.
 * Errors: CNG_INVALID_HANDLE. Owns: keypair_release(). */
CNG_RESULT keypair_take(uintptr_t provider, uintptr_t handle, struct keypair **ret_key);
/* Errors: also CNG_BAD_KEY_STATE for a draft. */
CNG_RESULT keypair_take_final(uintptr_t provider, uintptr_t handle, struct keypair **ret_key);
void keypair_release(struct keypair **key);
#define KEYPAIR_SCOPED __attribute__((cleanup(keypair_release)))

/* Get the private half of a final key. Errors: CNG_NO_KEY, those of keystore_find().
 * Owns: @key. */
CNG_RESULT keypair_private(struct keypair *key, const struct quadhsm_object **ret_private);

/* Give a draft the private key in a blob. The caller holds the lock.
 * Errors: those of local_from_blob(), and CNG_BAD_TYPE for a key of another algorithm. */
CNG_RESULT keypair_fill(struct keypair *key, const uint16_t *type, struct bytes blob);

#endif
