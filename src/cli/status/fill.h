/* Turns the answers of nodes and the command's measurements into facts about the cluster. It does
 * not use the network. Thread: one. */
#ifndef QH_CLI_STATUS_FILL_H
#define QH_CLI_STATUS_FILL_H

#include <stddef.h>

#include "client/quadhsm.h"
#include "health/facts.h"
#include "proto/quadhsm.pb-c.h"

/* @state is the leader's, if it can be asked. @endpoints has the measurements, and @count is 0 if
 * there are none. Nodes are sorted by region and name, and partitions by name. Entries beyond the
 * limits are left out. */
void fill_facts(const Quadhsm__ClusterState *state, const struct quadhsm_endpoint *endpoints,
                size_t count, struct facts *ret_facts);

/* @state may be NULL. */
struct facts_copy fill_copy(const Quadhsm__CopyState *state);
struct facts_master_key fill_master_key(const Quadhsm__MasterKeyState *state);

/* Returns facts_node.majority_age_ms. An older node tells only when it last knew a leader. */
uint64_t fill_majority_age_ms(const Quadhsm__Pong *pong);

/* Add the condition of the node @index. Names that @facts does not have are left out. */
void fill_condition(const Quadhsm__NodeCondition *from, struct facts *facts, int index);

/* Add what the node @index says about itself and its links. @state is that node's own answer. */
void fill_own_words(const Quadhsm__ClusterState *state, struct facts *facts, int index);

#endif
