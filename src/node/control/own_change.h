/* Builds transactions for changes that a node makes by itself, without a request. The caller
 * proposes them, and tries again later if one was refused.
 *
 *   own_change_begin()  own_change_compare()...  own_change_put()
 *
 * Thread: control. */
#ifndef QH_NODE_OWN_CHANGE_H
#define QH_NODE_OWN_CHANGE_H

#include "hsm/record.h"
#include "store/txn.h"

#define OWN_CHANGE_TIMEOUT_MS 10000u

void own_change_begin(struct txn_builder *builder, const struct store *store);
/* Refuse the transaction if the record @key is changed before it. */
void own_change_compare(struct txn_builder *builder, const struct store *store,
                        const struct record_key *key);
/* Put the new value of @key and end the transaction.
 * Errors: those of record_seal() and txn_build_end(). Owns: buffer_free(). */
QH_RESULT own_change_put(struct txn_builder *builder, const struct keyring *keyring,
                         const struct store *store, const struct record_key *key,
                         const ProtobufCMessage *message, struct buffer *ret_transaction);

#endif
