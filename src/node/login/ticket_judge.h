/* Decides whether this node accepts a ticket. If it does not, this also decides whether the login
 * has ended, or whether another node must judge the ticket.
 *
 * Applications log in once, so a wrong refusal stops them until they are restarted. A node whose
 * records may be older than the ticket therefore checks again when it has everything that the
 * majority has committed. It sends the client to another node if there is no leader, or if its
 * clock contradicts the client's. */
#ifndef QH_NODE_TICKET_JUDGE_H
#define QH_NODE_TICKET_JUDGE_H

#include "node/request/request.h"

/* Clients of the first release treat QH_ETICKET from one node as final, and do not say how long
 * their ticket is valid. When their ticket has expired by this node's clock, they are first sent to
 * the other nodes. If they come back within this time, no other node has accepted the ticket, and
 * the login has ended. These clients pause for half a second at most, and avoid a node that sent
 * them away for two seconds. */
#define TICKET_JUDGE_RETURN_MS 1000u

/* Open @sealed, a ticket that came with @request. Inside view_enter(). While two PINs are valid, a
 * ticket of the old PIN gets the epoch of the new one, and expires with the old one.
 * Errors (with a detail): QH_ETICKET: the login has ended.
 *         QH_ESTALE: newer records or another node must judge the ticket.
 *         QH_ECLOCK: the ticket has expired by this node's clock, but not by the client's. */
QH_RESULT ticket_judge(struct request *request, struct bytes sealed, uint64_t now_unix_ms,
                       struct ticket *ret_ticket, const char **ret_detail);

/* The same for a ticket that is renewed. Epoch and expiry stay as they were sealed, because a login
 * with the old PIN must not become one with the new PIN. */
QH_RESULT ticket_judge_as_is(struct request *request, struct bytes sealed, uint64_t now_unix_ms,
                             struct ticket *ret_ticket, const char **ret_detail);

/* Check that no change has ended the login that was accepted as request->ticket. Its expiry does
 * not count again. Inside view_enter(), on any thread. Errors (with a detail): QH_ETICKET. */
QH_RESULT ticket_judge_again(const struct request *request, const char **ret_detail);

/* A revoked client, an old PIN or a destroyed key must not work for longer than the partition's
 * owner allows. Returns the detail for QH_ESTALE, as explain_text() does, or NULL. */
const char *ticket_judge_staleness(const struct node *node,
                                   const struct directory_partition *partition);

#endif
