/* The slots that the module shows while no node has answered since C_Initialize. They are the first
 * of these that exist:
 *
 *   1. The slots that the process had before C_Finalize, with their tokens.
 *   2. The slots that client.yaml numbers. Those that are not removable have a token, of which only
 *      the label is known. The others are empty.
 *   3. One empty slot, OFFLINE_SPARE_ID.
 *
 * Such a slot only describes a token. A session needs the real slot, and waits for the cluster.
 * Thread: any that holds the module's lock. */
#ifndef QH_PKCS11_OFFLINE_H
#define QH_PKCS11_OFFLINE_H

#include "config/client_config.h"
#include "pkcs11/module.h"

#define OFFLINE_SLOTS_MAX CLIENT_CONFIG_SLOTS_MAX
/* Once it has been listed, the first partition has this number until the process ends, because
 * p11-kit's proxy ends the sessions of a slot that leaves the list. */
#define OFFLINE_SPARE_ID 0x7fffffffu

/* Call this after each list of partitions. */
void offline_remember(void);

/* Returns the number of slots. */
unsigned offline_list(CK_SLOT_ID ret_ids[OFFLINE_SLOTS_MAX]);
/* Returns NULL unless the slot @id has a token. The result has no struct quadhsm_token. */
struct slot *offline_token(CK_SLOT_ID id);
/* Has offline_list() returned @id as an empty slot? */
bool offline_was_empty(CK_SLOT_ID id);
/* Has it returned any slot that way? */
bool offline_has_listed_empty(void);

#endif
