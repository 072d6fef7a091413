/* Unlocks a node with shares of the owner's unlock secret (crypto/recovery/shamir.h). The record
 * c/unlock has the cluster's key, sealed to the public half of that secret. Each node can therefore
 * be unlocked without any other node.
 *
 * While more shares are needed, the given ones stay in secret memory for a limited time.
 *
 * Thread: control. */
#ifndef QH_NODE_JOBS_UNLOCK_SHARES_H
#define QH_NODE_JOBS_UNLOCK_SHARES_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/secret.h"
#include "crypto/recovery/shamir.h"
#include "node/control/job.h"

#define UNLOCK_SHARES_KEEP_MS 600000u /* from the last share */
#define UNLOCK_SHARES_DETAIL_ROOM 256u

/* Fill in the record c/unlock: the cluster's key, sealed to the public key @share_key. The caller
 * sets the numbers of the record. Errors: QH_EINVAL (it is not a public key), QH_ENOMEM. */
QH_RESULT unlock_shares_seal(const struct secret *cmk, struct bytes share_key,
                             Quadhsm__UnlockShares *record);

/* Add a share. While shares are missing, *ret_cmk is NULL and *ret_missing is their number.
 * Errors: QH_ENOTFOUND (the cluster has no shares), QH_EMALFORMED, QH_EINVAL, QH_EREFUSED and
 *         QH_EEXIST as in shamir_set_add(), QH_EPIN (a share was wrong; all must be given again),
 *         QH_ENOMEM, QH_ESYSTEM. @ret_detail says what to do; it may be "".
 * Owns:   secret_free(*ret_cmk). */
QH_RESULT unlock_shares_add(struct control *control, struct bytes share, uint64_t now_ms,
                            unsigned *ret_missing, struct secret **ret_cmk,
                            char ret_detail[UNLOCK_SHARES_DETAIL_ROOM]);

/* The job forgets expired shares, and all shares once the node is unlocked. */
extern const struct job_type unlock_shares_job;
struct unlock_shares {
    struct shamir_set set; /* the shares that were given so far */
    uint64_t until_ms;     /* when they are forgotten */
};

#endif
