/* Makes and checks challenges, which a user signs to log in with a key. Every node accepts the
 * challenges of the others, for a short time and only from the same client. At a control socket, a
 * challenge is valid only on the connection that got it. No node stores challenges. Thread: any. */
#ifndef QH_NODE_CHALLENGE_H
#define QH_NODE_CHALLENGE_H

#include "node/request/request.h"

#define CHALLENGE_SIZE 56u   /* u64 end, 16 random bytes, MAC */
#define CHALLENGE_MS 300000u /* long enough to type the PIN of a token */

/* Inside view_enter(). The node must be unlocked. */
void challenge_make(const struct request *request, uint8_t ret_challenge[CHALLENGE_SIZE]);
/* Is the challenge of the UserLogin one of this cluster's, for this client, and not expired? Errors
 * (with a detail): QH_EINVAL, QH_ELOCKED. */
QH_RESULT challenge_valid(const struct request *request, const char **ret_detail);
/* Has this user of @role signed the challenge, for the partition that the request names? Errors:
 * QH_EPIN (no), QH_ENOMEM, those of signer_mechanism(). */
QH_RESULT challenge_check(const struct request *request, enum hsm_role role,
                          const uint8_t user[USER_ID_SIZE]);

#endif
