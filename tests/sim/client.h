/* Generates client requests and keeps a ledger of the outcomes promised to the clients. A request
 * goes to any node. If its outcome is unknown, it is resubmitted elsewhere under the same id. */
#ifndef QH_SIM_CLIENT_H
#define QH_SIM_CLIENT_H

#include "base/bytes.h"
#include "store/store.h"

struct node;

void client_setup(void);
/* Check that all promises to clients were kept. */
void client_end(void);

/* A transaction has been applied for the first time in the cluster. */
void client_applied(struct bytes transaction, const struct store_answer *answer);

/* Call this when @node dies. Its pending submissions get no answer. */
void client_node_died(const struct node *node);
/* For struct propose_ops. Some leaders get bare transactions, like those of an older build. */
bool client_reads_offers(void *data, uint64_t peer);

#endif
