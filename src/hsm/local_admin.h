/* Gives a connection to a node's control socket an identity, so that an officer can log in there as
 * on an administrator's client. The identity takes the place of a client's id and of its
 * certificate's fingerprint. Challenges and tickets are bound to both, so they are valid only on
 * the connection that got them. Pure. Thread: any. */
#ifndef QH_HSM_LOCAL_ADMIN_H
#define QH_HSM_LOCAL_ADMIN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"

/* Make the fingerprint of the connection with the random id @id. */
void local_admin_fingerprint(const uint8_t id[CLIENT_ID_SIZE],
                             uint8_t ret_fingerprint[FINGERPRINT_SIZE]);
/* Was @fingerprint made by local_admin_fingerprint()? */
bool local_admin_is(const uint8_t fingerprint[FINGERPRINT_SIZE]);

#endif
