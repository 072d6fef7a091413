/* Collects the compares and writes of one transaction, in order, while a change is built for a
 * request (change.h) or a job (job.h).
 * Thread: control. */
#ifndef QH_NODE_CHANGE_LIST_H
#define QH_NODE_CHANGE_LIST_H

#include "hsm/record.h"
#include "node/control/control.h"
#include "store/txn.h"

struct change_list;

/* Keys and values are copied. If the list becomes too long, the change fails with QH_ELIMIT. */
void change_compare(struct change_list *list, enum txn_compare_kind kind, struct bytes key,
                    uint64_t argument);
void change_put(struct change_list *list, struct bytes key, struct bytes value);
void change_delete(struct change_list *list, struct bytes key);
/* Delete @record and put it again unchanged, so that it counts as new. */
void change_recreate(struct change_list *list, const struct store_record *record);
/* Refuse the change if the record @key is no longer as it is in @store. */
void change_compare_unchanged(struct change_list *list, const struct store *store,
                              const struct record_key *key);
/* Remove all items. The list can then be filled again. */
void change_list_clear(struct change_list *list);

/* Seal @message and put it, on condition that the record is still @old, or does not exist if @old
 * is NULL.
 * Errors: those of record_seal(). */
QH_RESULT change_put_record(struct change_list *list, const struct keyring *keyring,
                            const struct record_key *key, const struct store_record *old,
                            const ProtobufCMessage *message);
/* The same, on condition that the record is still as it is in this node's store. */
QH_RESULT change_update_record(struct change_list *list, const struct control *control,
                               const struct record_key *key, const ProtobufCMessage *message);
/* The same without a condition. The value follows the one that @store has, if any. */
QH_RESULT change_put_sealed(struct change_list *list, const struct keyring *keyring,
                            const struct store *store, const struct record_key *key,
                            const ProtobufCMessage *message);
/* Write the record @key again with its content, so that concurrent changes which compare it are
 * refused. Errors: also those of record_load(). */
QH_RESULT change_touch_record(struct change_list *list, const struct keyring *keyring,
                              const struct store *store, const struct record_key *key,
                              const ProtobufCMessageDescriptor *type);

#endif
