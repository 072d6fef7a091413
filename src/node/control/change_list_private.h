/* The list of a change's compares and writes, for the code that makes a transaction of it and for
 * the gates, which read its writes. A zeroed list is empty, and change_list_clear() releases it. */
#ifndef QH_NODE_CHANGE_LIST_PRIVATE_H
#define QH_NODE_CHANGE_LIST_PRIVATE_H

#include "node/control/change_list.h"

enum change_step { CHANGE_COMPARE, CHANGE_PUT, CHANGE_DELETE };

struct change_item {
    enum change_step step;
    enum txn_compare_kind kind;
    uint64_t argument;
    struct buffer key, value;
    bool same_content; /* the transaction leaves the record's plaintext as it is */
};

struct change_list {
    struct change_item *items;
    unsigned count;
    enum qh_err err; /* the first failure to add an item */
};

/* Make the transaction, which also stores @answer under r/<@id> (txn_build_once()).
 * Errors: the list's own, those of txn_build_end(). Owns: buffer_free(ret_transaction). */
QH_RESULT change_list_encode(const struct change_list *list, const uint8_t id[ONCE_ID_SIZE],
                             const struct store *store, struct bytes answer,
                             struct buffer *ret_transaction);

/* Propose a change for which no client needs a stored answer. It gets a random id.
 * Errors: those of freeze_gate(), change_list_encode() and replica_propose(); @cb is not called
 * then. */
#define CHANGE_LIST_TIMEOUT_MS 10000u /* if no request has a deadline for it */
QH_RESULT change_list_propose(struct change_list *list, struct replica *replica,
                              unsigned timeout_ms, propose_cb cb, void *data);

#endif
