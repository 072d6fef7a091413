/* Destroys the objects of a partition that is being initialized (C_InitToken), except those whose
 * CKA_DESTROYABLE is false. They can be restored like other destroyed objects (control/trash.h).
 * Thread: control. */
#ifndef QH_NODE_WIPE_H
#define QH_NODE_WIPE_H

#include "node/request/request.h"

#define WIPE_DELETES_MAX 30u        /* objects per transaction without the trash */
#define WIPE_TRASH_MAX 20u          /* objects per transaction with the trash */
#define WIPE_TRASH_SIZE_MAX 110000u /* bytes of their values; the last object may exceed it */
#define WIPE_IN_FLIGHT_MAX 8u       /* transactions at once: they share entries of the log */
#define WIPE_VISITS_MAX 512u        /* objects looked at for one transaction */
#define WIPE_TIMEOUT_MS 10000u      /* of a transaction */

/* Finish an initialization. The request has already put its id into the partition's record. Destroy
 * the objects, remove the id from the record, and answer the request with the response that it has.
 * If the record has another id or none, this was done before. On QH_ENOTFOUND (no such partition),
 * QH_ENOQUORUM or QH_EUNKNOWN, some objects may be left. The same request, or another one, then
 * continues. */
void wipe_run(struct request *request);

#endif
