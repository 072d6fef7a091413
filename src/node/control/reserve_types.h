/* The state of reserve.h, which struct control contains. */
#ifndef QH_NODE_CONTROL_RESERVE_TYPES_H
#define QH_NODE_CONTROL_RESERVE_TYPES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#define RESERVE_CONNECTIONS_MAX 256u /* that are told apart */

enum reserve_account {
    RESERVE_OFFICERS,
    RESERVE_PROGRAMS,
    RESERVE_UPKEEP,
    RESERVE_TRASH,
    RESERVE_ACCOUNTS
};

/* All zero for sound disks with enough space. */
struct reserve {
    _Atomic int level;      /* replica_cluster_space() */
    _Atomic int own_fault;  /* enum disk_fault */
    _Atomic bool no_writes; /* A majority answers, but too many of its disks have a fault. */
    uint64_t spent_size[RESERVE_ACCOUNTS];
    struct reserve_connection {
        uint32_t hash; /* of its address */
        unsigned barriers;
    } connections[RESERVE_CONNECTIONS_MAX];
};

#endif
