/* Proposes the node's own changes, unless a freeze forbids them. */
#include <sodium.h>

#include "base/scoped.h"
#include "node/control/change_list_private.h"
#include "node/control/freeze.h"

QH_RESULT change_list_propose(struct change_list *list, struct replica *replica,
                              unsigned timeout_ms, propose_cb cb, void *data)
{
    static const uint8_t answer = 1; /* an empty answer would mark a fenced id */
    /* An empty change is a barrier. The others have no partition, and so overtake an import. */
    const struct propose_terms terms = {.timeout_ms = timeout_ms, .urgent = list->count == 0};
    SCOPED(buffer_free) struct buffer transaction = {0};
    uint8_t id[ONCE_ID_SIZE];
    const char *detail;
    enum qh_err err = freeze_gate(NULL, replica_store(replica), list, &detail);

    if (err != QH_OK) {
        return err;
    }
    randombytes_buf(id, sizeof id);
    err = change_list_encode(list, id, replica_store(replica),
                             (struct bytes){&answer, sizeof answer}, &transaction);
    return err == QH_OK ? replica_propose(replica, buffer_bytes(transaction), &terms, cb, data)
                        : err;
}
