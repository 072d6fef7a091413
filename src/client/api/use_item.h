/* Translates between a struct quadhsm_item and the messages of one Use. Thread: any. */
#ifndef QH_CLIENT_API_USE_ITEM_H
#define QH_CLIENT_API_USE_ITEM_H

#include <stdbool.h>

#include "base/err.h"
#include "base/limits.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

/* The fields point to each other and borrow from the item, so do not copy it. */
struct use_item {
    Quadhsm__Use use;
    Quadhsm__Mechanism mechanism;
    Quadhsm__ObjectRef ref;
};

/* Check the fields that the caller has set.
 * Errors: QH_EINVAL and QH_ESIGNATURESIZE, with a detail. */
QH_RESULT use_item_check(const struct quadhsm_item *item);
/* Make the Use of an item that has passed this check.
 * Errors: QH_EDATASIZE, with a detail, if its data does not fit into one request. */
QH_RESULT use_item_fill(const struct quadhsm_item *item, struct use_item *ret_message);
/* The revision that a node needs for the item. */
uint64_t use_item_revision(const struct quadhsm_token *token, const struct quadhsm_item *item);
/* Make the request id of an item from the random @base, and a @number that no other item has. */
void use_item_id(const uint8_t base[ONCE_ID_SIZE], uint64_t number, uint8_t ret_id[ONCE_ID_SIZE]);
/* Copy a node's output, which may be NULL, to item->out and item->used.
 * Errors: QH_EMALFORMED, QH_EROOM (item->used.size is the size that is needed). */
QH_RESULT use_item_take(const Quadhsm__Output *output, struct quadhsm_item *item);
/* Copy only the version that a use by name has got. Errors: QH_EMALFORMED. */
QH_RESULT use_item_take_version(const Quadhsm__Output *output, struct quadhsm_used *used);
/* Set this thread's detail and reason for an item that a node has refused. */
void use_item_explain(struct quadhsm *handle, const Quadhsm__UseResult *result);

/* An AES or RSA key as it was when it encrypted or decrypted. */
struct use_item_key {
    unsigned bits; /* 0: another key or use, or the node is too old to tell */
    bool wraps;    /* it has CKA_WRAP or CKA_UNWRAP */
};
/* quadhsm_use_name(), which also describes the key. */
int use_item_call(struct quadhsm_token *token, const struct quadhsm_use *use, void *out,
                  size_t room, struct quadhsm_used *ret_used, struct use_item_key *ret_key);

#endif
