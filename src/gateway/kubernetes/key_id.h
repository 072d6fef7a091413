/* The id by which Kubernetes knows a version of a key: NAME:VERSION:OBJECT:CREATED. Kubernetes
 * requires that an id never names another key. The object's id and the time of its creation ensure
 * this also if the name is deleted and made again, or a backup is restored. etcd stores these ids,
 * so their form must stay readable. Pure. Thread: any. */
#ifndef QH_GATEWAY_KUBERNETES_KEY_ID_H
#define QH_GATEWAY_KUBERNETES_KEY_ID_H

#include "client/quadhsm.h"

#define KEY_ID_ROOM (QUADHSM_NAME_SIZE_MAX + 2u * QUADHSM_OBJECT_ID_SIZE + 40u)

void key_id_format(const char *name, const struct quadhsm_used *used, char ret_id[KEY_ID_ROOM]);

/* Returns false unless key_id_format() can have made @id for the key @name. */
bool key_id_version(const char *id, const char *name, uint32_t *ret_version);

#endif
