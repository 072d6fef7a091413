/* Tells the running process of a member from a copy of its machine, by the nonce that each start
 * draws for its hello. Thread: the replica's loop. */
#ifndef QH_GLUE_REPLICA_HELLO_H
#define QH_GLUE_REPLICA_HELLO_H

#include <stdbool.h>
#include <stdint.h>

struct replica;

/* An Announce has its sender's nonce as the Request's id. Older builds send this value there. */
#define REPLICA_NONCE_UNKNOWN 1u

uint64_t replica_hello_nonce(const struct replica *replica);

/* Does this node hear the member @id, but not as the start @nonce? It must then believe neither a
 * new address nor a newer generation from that start, because a member stops before it moves or is
 * recovered. A standby does not know the starts of other standbys, so it leaves them to the voters
 * while they are heard. */
bool replica_hello_hears_other(const struct replica *replica, uint64_t id, uint64_t nonce);

/* A data node keeps hearing another start of this node. Mark the directory as a copy and end the
 * process, unless a peer has admitted this start. */
void replica_end_copy(struct replica *replica);

#endif
