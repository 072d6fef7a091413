/* Remembers revoked gateways for their successors (hsm/succession.h), and lists them.
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_ACCESS_REVOKED_H
#define QH_NODE_ACCESS_REVOKED_H

#include "hsm/succession.h"
#include "node/control/change_list.h"

/* Keep the record of @client, which @list revokes, if it is a gateway.
 * Errors: those of record_load() and record_seal(). */
QH_RESULT revoked_keep(const struct node *node, const struct directory_client *client,
                       struct change_list *list);

/* Limit the new @gateway to the roles that its predecessor had in the same partitions. If it names
 * no partition while users wait for it, it also gets only the predecessor's partitions. Its lists
 * of partitions and roles must have room for PARTITIONS_MAX. */
void revoked_limit_successor(const struct directory *directory, Qhrec__Client *gateway);

/* Add the revoked gateways and all waits to @list. Errors: QH_ENOMEM. */
QH_RESULT revoked_list(const struct directory *directory, Quadhsm__ClientInfoList *list);
/* Add one wait to the ClientInfoList @list. Returns false if memory runs out. */
bool revoked_list_wait(const struct succession_wait *wait, void *list);

#endif
