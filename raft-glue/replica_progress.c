/* Says which members make progress. */
#include "raft-glue/replica_private.h"

uint32_t replica_progress_faults(const struct replica *replica, uint64_t peer)
{
    return peer == replica->guard.role.leader &&
                   !transport_connected(replica->transport, TRANSPORT_RPC, peer)
               ? PEER_FAULT_BIT(PEER_FAULT_STUCK)
               : 0;
}

bool replica_makes_progress(const struct replica *replica, uint64_t id)
{
    if (replica->guard.role.leader == 0) {
        return false;
    }
    return id == replica->raft.id ? replica->condition.disk_wait_ms == 0 && !replica->lag.behind
                                  : replica_hears_serving(replica, id);
}
