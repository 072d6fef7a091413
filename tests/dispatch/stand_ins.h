/* What the rig lacks for requests of all operations: the rest of the replica, batches, and a node
 * in trouble. It also notes how far requests get. */
#ifndef QH_TESTS_DISPATCH_STAND_INS_H
#define QH_TESTS_DISPATCH_STAND_INS_H

#include <stdbool.h>

enum trouble {
    TROUBLE_NONE,
    TROUBLE_WORKERS, /* their queues are full */
    TROUBLE_CONTROL, /* so is that of the control thread */
    TROUBLE_USAGE,   /* the disk of the usage log has stalled */
    TROUBLE_DRAINING,
    TROUBLES
};

/* Call this once, after rig_open(). */
void stand_ins_open(void);
void stand_ins_trouble(enum trouble trouble);

/* Has the node authorized a request since the last call? */
bool stand_ins_authorized(void);

#endif
