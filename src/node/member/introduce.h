/* Introduces the leader to a data node that was off while the leader joined or moved. Such a node
 * refuses the leader's connections or answers to an old address, and may know no present member
 * that it could ask. The leader therefore calls the node's client port.
 *
 * The introduction is an Announce whose MAC has a purpose of its own. Only a leader makes this MAC,
 * and a witness cannot. The leader also signs with its TLS key, whose pin the receiver checks or
 * learns. The receiver writes no record. Thread: control. */
#ifndef QH_NODE_ADMIN_INTRODUCE_H
#define QH_NODE_ADMIN_INTRODUCE_H

#include "node/request/request.h"

/* Send @self to the member @raft_id, and answer @request with the result.
 * Owns: copies @self, whose strings must outlive the request. */
void introduce_send(struct request *request, uint64_t raft_id, const Quadhsm__Announce *self);

/* Returns false if the Announce of @request is no introduction. Otherwise answers the request: with
 * QH_EPERM if this node's records forbid the sender to lead, with QH_EGENERATION, or with the
 * result of replica_admit_leader(). The node must be unlocked. */
bool introduce_receive(struct request *request);

#endif
