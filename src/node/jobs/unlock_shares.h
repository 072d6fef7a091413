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

/* Add a share. While shares are missing, *ret_cmk is NULL and *ret_missing is their number.
 * Errors: QH_ENOTFOUND (the cluster has no shares), QH_EMALFORMED, QH_EINVAL, QH_EREFUSED and
 *         QH_EEXIST as in shamir_set_add(), QH_EPIN (a share was wrong; all must be given again),
 *         QH_ENOMEM, QH_ESYSTEM. *ret_detail may say what to do (base/explain.h).
 * Owns:   secret_free(*ret_cmk). */
QH_RESULT unlock_shares_add(struct control *control, struct bytes share, uint64_t now_ms,
                            unsigned *ret_missing, struct secret **ret_cmk,
                            const char **ret_detail);

/* Get the name of the set that unlocks this node, or "" if there is none. */
void unlock_shares_name(const struct control *control, char ret_name[RECOVERY_ID_ROOM]);

/* The job forgets expired shares, and all shares once the node is unlocked. */
extern const struct job_type unlock_shares_job;
struct unlock_shares {
    struct shamir_set set; /* the shares that were given so far */
    uint64_t until_ms;     /* when they are forgotten */
};

#endif
