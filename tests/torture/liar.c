/* Simulates root on a locked data node. Linked into the daemon, it keeps forwarding a transaction
 * that deletes all partitions to the leader. A delete does not need the master key. */
#include <sodium.h>

#include "base/log.h"
#include "raft-glue/replica_private.h"
#include "store/txn.h"

#define LIE_EVERY_MS 200u

__typeof__(replica_reports_tick) __real_replica_reports_tick, __wrap_replica_reports_tick;

static bool delete_record(void *data, const struct store_record *record)
{
    txn_build_delete(data, record->key);
    return true;
}

static void lie(struct replica *replica)
{
    uint8_t id[ONCE_ID_SIZE];
    struct txn_builder builder;
    struct buffer transaction;

    randombytes_buf(id, sizeof id);
    txn_build_plain(&builder, id, 0);
    store_scan(replica_store(replica), (struct bytes){(const uint8_t *)"p/", 2}, (struct bytes){0},
               delete_record, &builder);
    if (txn_build_end(&builder, &transaction) != QH_OK) {
        return;
    }
    if (replica_net_forward(replica, replica->guard.role.leader, buffer_bytes(transaction)) ==
        QH_OK) {
        log_info("a lie was forwarded");
    }
    buffer_free(&transaction);
}

void __wrap_replica_reports_tick(struct replica *replica, uint64_t now_ms)
{
    static uint64_t due_ms;

    __real_replica_reports_tick(replica, now_ms);
    if (now_ms >= due_ms && replica->guard.key == NULL) {
        due_ms = now_ms + LIE_EVERY_MS;
        lie(replica);
    }
}
