/* Reports which data remains after a zeroization, and where, in sentences for people.
 *
 * Thread: control. */
#ifndef QH_NODE_LIFE_ZEROIZE_REPORT_H
#define QH_NODE_LIFE_ZEROIZE_REPORT_H

#include "hsm/directory.h"
#include "hsm/keyring.h"
#include "proto/quadhsm.pb-c.h"
#include "raft-glue/replica.h"
#include "store/store.h"

/* Add a sentence. Without memory it is left out. */
void zeroize_report_add(Quadhsm__ZeroizeReport *report, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Add the members whose disks may still have data that was removed from the records at
 * @revision. */
void zeroize_report_nodes(Quadhsm__ZeroizeReport *report, const struct replica_status *status,
                          uint64_t revision);

/* Name the nodes that have a record but are not in the membership, and so get no order. */
void zeroize_report_outsiders(Quadhsm__ZeroizeReport *report, const struct directory *directory,
                              const struct replica_status *status);

/* Add the backups, with the newest one that the audit trail knows. */
void zeroize_report_backups(Quadhsm__ZeroizeReport *report, const struct keyring *keyring,
                            const struct store *store);

#endif
