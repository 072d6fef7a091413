/* Loads failed logins from the store, and adds their change to a list. Thread: control. */
#ifndef QH_NODE_CONTROL_LOGINS_RECORD_H
#define QH_NODE_CONTROL_LOGINS_RECORD_H

#include "hsm/logins.h"
#include "node/control/change_list.h"

/* The record l/<partition>/<role>, or l/<user id>/<role>. Functions that take a partition also take
 * a user's id. */
struct logins_record {
    struct record_key key;
    bool exists;
    struct store_record record;
    struct directory_logins logins;
};

/* Errors: those of record_load() except QH_ENOTFOUND, and QH_ECORRUPT. */
QH_RESULT logins_record_load(const struct keyring *keyring, const struct store *store,
                             const uint8_t partition[PARTITION_ID_SIZE], enum hsm_role role,
                             struct logins_record *ret_record);
/* Put record->logins as it is now. Errors: those of record_seal(). */
QH_RESULT logins_record_put(const struct keyring *keyring, const struct logins_record *record,
                            struct change_list *list);
/* Remove all failures, whatever the record holds. Does nothing if there is no record. */
void logins_record_delete(const struct store *store, const uint8_t partition[PARTITION_ID_SIZE],
                          enum hsm_role role, struct change_list *list);

#endif
