/* Authenticates log entries. From format version 2 on, every entry with transactions ends with a
 * MAC. The leader makes it with a key that only nodes with the cluster's master key have. A
 * witness passes entries on, but it cannot make, change or move one. Entries of version 1 have no
 * MAC.
 *
 * A MAC contains the place of its entry (index and term), the place of the command before it, and
 * a hash of the entries between the two, which are membership changes. Therefore a log is right as
 * a whole if its last entry is right.
 *
 *   u64 index   u64 term   u64 index and u64 term of the command before
 *   32 bytes BLAKE2b of the entries between, zeroes if there are none
 *   32 bytes keyed BLAKE2b of the whole entry up to here
 *
 * guard/mac.c describes how a node uses MACs. Pure functions.
 * Thread: any. */
#ifndef QH_GLUE_ENTRY_MAC_H
#define QH_GLUE_ENTRY_MAC_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"

#define ENTRY_MAC_HASH_SIZE 32u
#define ENTRY_MAC_SIZE \
    (4u * 8u + 2u * ENTRY_MAC_HASH_SIZE) /* bytes; a multiple of 8 like all entries */

struct entry_mac {
    uint64_t index, term;
    uint64_t previous_index, previous_term; /* term 0: the leader's log begins after that entry */
    uint8_t between[ENTRY_MAC_HASH_SIZE];
};

/* Write a MAC into the last ENTRY_MAC_SIZE bytes of @entry. @size is the size of the whole entry.
 */
void entry_mac_write(const struct secret *key, const struct entry_mac *entry_mac, uint8_t *entry,
                     size_t size);

/* Errors: QH_EMALFORMED (too short), QH_ECORRUPT (not made with @key, or changed). */
QH_RESULT entry_mac_read(const struct secret *key, struct bytes entry,
                         struct entry_mac *ret_entry_mac);

#endif
