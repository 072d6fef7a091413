/* Identifies the client and the user who ask for an approval. Only they can use it.
 *
 * A client keeps its id when its certificate is renewed. The control socket counts as a client of
 * its node. Thread: any, inside view_enter(). */
#ifndef QH_NODE_APPROVAL_ASKER_H
#define QH_NODE_APPROVAL_ASKER_H

#include "node/approval/text.h"
#include "node/request/request.h"

#define ASKER_ID_SIZE (1u + CLIENT_ID_SIZE + 1u + USER_ID_SIZE)

/* The ids of the client and the user, and the role of the login. */
void asker_id(const struct request *request, uint8_t ret_id[ASKER_ID_SIZE]);
/* The same for officers: client admin (id ...), user anna (id ...) as so */
void asker_describe(const struct request *request, struct approval_text *text);

#endif
