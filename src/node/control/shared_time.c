/* Compares this node's time with the clocks of the other members. */
#include "node/control/shared_time.h"

#include <stdlib.h>

#include "base/clocks.h"
#include "node/control/control.h"

bool shared_time_now(const struct node *node, uint64_t *ret_unix_ms)
{
    int64_t error_ms = atomic_load(&node->clock_error_ms);
    uint64_t unix_ms = node_unix_ms(node);
    unsigned voters = 0, agreeing = 0;
    struct replica_status status;

    control_status(node->control, &status);
    for (unsigned i = 0; i < status.peer_count; i++) {
        const struct replica_peer_status *peer = &status.peers[i];

        voters += peer->voter;
        agreeing += peer->voter && peer->clock_known && clocks_agree(peer->clock_ms - error_ms);
    }
    /* The clock may have stepped during the comparison. */
    if (agreeing <= voters / 2 || !clocks_agree((int64_t)(node_unix_ms(node) - unix_ms))) {
        return false;
    }
    *ret_unix_ms = unix_ms;
    return true;
}

QH_RESULT shared_time_check(const struct node *node, uint64_t period_s, const char **ret_detail)
{
    int64_t error_ms = atomic_load(&node->clock_error_ms);
    struct replica_status status;
    uint64_t unix_ms;
    bool near = true;

    control_status(node->control, &status);
    for (unsigned i = 0; i < status.peer_count; i++) {
        int64_t off_ms = status.peers[i].clock_ms - error_ms;

        near = near && (!status.peers[i].voter || clocks_agree(off_ms) ||
                        (uint64_t)llabs(off_ms) <= period_s * 100u);
    }
    if (period_s == 0 || near || shared_time_now(node, &unix_ms)) {
        return QH_OK;
    }
    *ret_detail = "the voters' clocks differ, so no end is computed: set them, as with NTP";
    return QH_EREFUSED;
}

uint64_t shared_time_estimate_unix_ms(const struct node *node)
{
    int64_t error_ms = atomic_load(&node->clock_error_ms), off_ms;
    int64_t ahead[NODES_MAX];
    unsigned count = 0;
    struct replica_status status;

    control_status(node->control, &status);
    for (unsigned i = 0; i < status.peer_count; i++) {
        if (status.peers[i].clock_known || status.peers[i].clock_ms != 0) {
            ahead[count++] = status.peers[i].clock_ms;
        }
    }
    off_ms = count > 0 ? clocks_median(ahead, count) - error_ms : 0;
    /* The readings jitter, and the times of successive changes should not. */
    return node_unix_ms(node) + (clocks_agree(off_ms) ? 0 : (uint64_t)off_ms);
}
