/* Runs the items of a UseMany. Each item is an ordinary Use, and takes the whole way of a request
 * from dispatch.c to the usage log. So nothing that checks or counts a use knows about items.
 *
 *   handle_use_many() --> request_submit() for each item --+--> answered ---------+--> the answer
 *                                                          +--> waits its turn ---+
 *
 * The items end on any thread. The thread that ends the last one answers the whole request. */
#ifndef QH_NODE_OBJECT_USE_MANY_H
#define QH_NODE_OBJECT_USE_MANY_H

#include "node/request/request.h"

/* Call @run for a request that is about to spend an approval. A single request runs at once. Items
 * run after all others have ended, one at a time and in their order. They would otherwise compete
 * for one record, and chance would decide which of them get the last approved uses.
 * Thread: any that owns the request; @run is called on any. */
void use_many_in_turn(struct request *request, void (*run)(struct request *request));

#endif
