/* Simulates the network for Raft messages, proposals between nodes and notices of closed
 * connections. It delays, reorders, loses and duplicates messages, limits the bandwidth, and has
 * partitions that may be one-way. Messages are deep copies. */
#ifndef QH_SIM_NET_H
#define QH_SIM_NET_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"

struct node;
struct world_event;

void net_setup(void);

/* Fill in send() of @node->process->io. */
void net_attach(struct node *node);

/* Send a message between the propose modules of two nodes. net_send_forward() returns false if
 * there is no connection. */
bool net_send_forward(struct node *from, raft_id to, struct bytes transaction);
void net_send_reject(struct node *from, raft_id to, const uint8_t id[ONCE_ID_SIZE]);

/* Send a report of raft-glue/base/report.h. */
void net_send_report(struct node *from, raft_id to, struct bytes body);

/* Send a frame of raft-glue/net/doubt_frame.h. */
void net_send_doubt(struct node *from, raft_id to, struct bytes frame);

/* The guard's callbacks for snapshots in parts. @data is the node. In most scenarios, some nodes
 * are of a release that reads no parts. */
bool net_reads_parts(void *data, raft_id server);
bool net_send_part(void *data, raft_id server, struct bytes frame);
enum qh_err net_assembled(void *data, raft_id server, struct bytes body);

/* Return the bytes that @from has sent to @to while they were connected. */
uint64_t net_sent_size(raft_id from, raft_id to);
/* Lose all messages that are on their way from @from to @to. */
void net_reset(raft_id from, raft_id to);

/* Return the node to which @event delivers a message, or NULL if it delivers none. */
struct node *net_receiver(const struct world_event *event);

/* Return whether a message can get from @from to @to. */
bool net_is_connected(raft_id from, raft_id to);

/* Since when the link between two servers is blocked in either direction; 0: it is not. */
uint64_t net_cut_since_ms(raft_id a, raft_id b);

/* The delay between two servers beyond that of the scenario's network. */
unsigned net_far_ms(raft_id from, raft_id to);

/* Open and close the links of a standby to other standbys. Call this regularly. */
void net_sync_links(const struct node *node);

/* Block or unblock one direction between two servers. */
void net_block(raft_id from, raft_id to, bool blocked);
/* Drop the messages above @size_max bytes in one direction; 0: none. */
void net_narrow(raft_id from, raft_id to, size_t size_max);
void net_heal(void);

/* Let the peers of @node notice that its process died or started. */
void net_process_died(struct node *node);
void net_process_started(struct node *node);
/* Break all connections of @node while its process keeps running. */
void net_break_connections(struct node *node);

#endif
