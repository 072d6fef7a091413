/* Keeps a client away from nodes that its owner no longer trusts. A stolen node has a valid
 * certificate until the cluster is resealed, and would get an officer's password like any other.
 * Thread: any. */
#ifndef QH_CLIENT_CLUSTER_AVOID_H
#define QH_CLIENT_CLUSTER_AVOID_H

#include <stdbool.h>

/* @list has names and hosts of nodes, with commas or blanks between them. Is @node or @host among
 * them? @list may be NULL, and @node may be empty. */
bool avoid_has(const char *list, const char *node, const char *host);

#endif
