/* Slots. There is one for each partition that this client may use. Its number is derived from the
 * partition's id, so it never changes.
 *
 * p11-kit's proxy, libp11 and NSS list the slots of all modules with C_GetSlotList(CK_FALSE), and
 * give up at the first error. That call and the descriptions of its slots therefore wait only
 * briefly, and then use the last list of partitions. If there is none, they use offline.h. A
 * program may keep such a number, and finds a token behind it when a node has answered. */
#ifndef QH_PKCS11_SLOT_H
#define QH_PKCS11_SLOT_H

#include "pkcs11/module.h"

/* Find a slot. This asks the cluster if the number is not known yet. Only during a call. *ret_slot
 * stays valid until C_Finalize.
 * Errors: CKR_SLOT_ID_INVALID, CKR_TOKEN_NOT_PRESENT (the partition was deleted),
 *   CKR_DEVICE_REMOVED (no node answers). */
CKR_RESULT slot_find(CK_SLOT_ID id, struct slot **ret_slot);

/* The same for a call that opens nothing. After a brief wait, an empty slot gives
 * CKR_TOKEN_NOT_PRESENT, and *ret_slot may be that of offline_token(). */
CKR_RESULT slot_find_briefly(CK_SLOT_ID id, struct slot **ret_slot);

/* The list of partitions may be outdated. It is read again when it is needed. */
void slot_list_changed(void);

/* Note the library's answer to a PIN of @role, for CKF_USER_PIN_COUNT_LOW and CKF_SO_PIN_COUNT_LOW.
 * The counts in the list of partitions lack the wrong PINs of named users, and those that a node
 * without a majority has seen. */
void slot_note_pin(struct slot *slot, enum quadhsm_role role, int error);

/* The role that CKU_USER logs in as. This is CO, or CU if the configuration says so or if the
 * client may not log in as CO. */
enum quadhsm_role slot_user_role(struct slot *slot);
/* The same, after asking the cluster, which may have changed it. */
enum quadhsm_role slot_user_role_now(struct slot *slot);

/* As of the last list of partitions. Takes the lock itself. */
bool slot_has_rule_fips(const struct slot *slot);

#endif
