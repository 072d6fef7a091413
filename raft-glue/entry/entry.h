/* Encodes log entries. Each entry has many transactions, and its length is a multiple of 8, because
 * libraft 0.15 loses acknowledged entries of other lengths at a restart.
 *
 *   u32 magic "QHE1"   u32 transaction count
 *   transactions: u32 size, bytes
 *   zeroes up to a multiple of 8
 *
 * From format version 2 on, the magic is "QHE2" and a MAC follows (mac.h). Such an entry may
 * have no transactions at all. */
#ifndef QH_GLUE_ENTRY_ENTRY_H
#define QH_GLUE_ENTRY_ENTRY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "raft-glue/entry/mac.h"

#define ENTRY_HEADER_SIZE 8u   /* bytes */
#define ENTRY_ITEM_OVERHEAD 4u /* bytes before each transaction */

/* The maximum size of an entry of version 1, which leaves room for a MAC. */
#define ENTRY_PLAIN_SIZE_MAX (ENTRY_SIZE_MAX - ENTRY_MAC_SIZE)

/* The size of an entry of version 1 with transactions of @payload bytes in all. */
size_t entry_size(unsigned transaction_count, size_t payload);

/* Encode @count transactions into the @room bytes at @base. @room must be the result of
 * entry_size(), which is asserted. */
void entry_encode(const struct bytes *transactions, unsigned count, void *base, size_t room);

/* Turn an entry of version 1 with @size bytes into one of version 2. The caller then adds the
 * MAC, which is ENTRY_MAC_SIZE bytes longer, with entry_mac_write(). */
void entry_expect_mac(uint8_t *base, size_t size);
bool entry_has_mac(struct bytes entry);

/* Visit the transactions of an entry in order. The whole entry is checked before the first call of
 * @visit.
 * Errors: QH_EMALFORMED; nothing was visited then. */
typedef void (*entry_visit)(void *data, struct bytes transaction);
QH_RESULT entry_each(struct bytes entry, entry_visit visit, void *data);

#endif
