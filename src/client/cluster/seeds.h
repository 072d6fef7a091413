/* Identifies the configured endpoints (seeds), so that a list of nodes can say from which ones it
 * was learnt. Their order, repetitions and the spelling of a host do not matter.
 *
 * Pure. Thread: any. */
#ifndef QH_CLIENT_CLUSTER_SEEDS_H
#define QH_CLIENT_CLUSTER_SEEDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "config/client_config.h"

#define SEEDS_DIGEST_SIZE 8u

/* Digests are stored in the cache, where whole host names would come close to the size that
 * released clients read. */
struct seeds {
    size_t count; /* 0: the seeds are not known */
    uint8_t digests[CLIENT_CONFIG_ENDPOINTS_MAX][SEEDS_DIGEST_SIZE];
};

struct seeds seeds_of(const struct client_config *config);
bool seeds_equal(const struct seeds *left, const struct seeds *right);
/* Returns true if both sets are known, and have no seed in common. */
bool seeds_are_disjoint(const struct seeds *left, const struct seeds *right);

#endif
