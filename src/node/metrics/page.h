/* Makes the status page of a node for people. It shows what the cluster can still lose, its nodes
 * and gateways, the node's performance in the last hours, and the last events. The page is one HTML
 * file without scripts or external resources.
 *
 * Thread: any that is registered with view_thread_begin(). */
#ifndef QH_NODE_PAGE_H
#define QH_NODE_PAGE_H

#include "node/control/sample.h"
#include "node/metrics/trend.h"
#include "node/request/node.h"

#define PAGE_TYPE "text/html; charset=utf-8" /* for the HTTP header */
/* The browser loads and runs nothing except the page itself. */
#define PAGE_POLICY                                                                        \
    "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; " \
    "frame-ancestors 'none'"

/* Errors: QH_ENOMEM. Owns: free() of *ret_base, which has *ret_size bytes. */
QH_RESULT page_make(const struct node *node, const struct sample *sample, const struct trend *trend,
                    char **ret_base, size_t *ret_size);

#endif
