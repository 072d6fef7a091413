/* Tells a client's partitions and the roles that it may log in as there, for answers. */
#ifndef QH_NODE_ACCESS_H
#define QH_NODE_ACCESS_H

#include "base/err.h"
#include "hsm/directory.h"
#include "proto/quadhsm.pb-c.h"

/* The partition id that the record of a client without any access holds, because an empty list
 * means all partitions. No partition has this id. Builds of every version understand it. */
extern const uint8_t access_nowhere[PARTITION_ID_SIZE];

/* Append the client with its partitions and roles to @list, which must have room. Deleted
 * partitions are left out. A client without any access gets "(none)" as its partition, with the
 * number 1 as its roles, because an empty list would mean all partitions. Errors: QH_ENOMEM.
 * Thread: any, inside view_enter(). */
QH_RESULT access_add_client(const struct directory *directory,
                            const struct directory_client *client, Quadhsm__ClientInfoList *list);

#endif
