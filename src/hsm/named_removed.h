/* Lets a name remember the restrictions of a version whose parts are removed, because a part can
 * come back with an older record. CKA_QUADHSM_REMOVED of the name object has an entry for each such
 * version that was deactivated, compromised, disabled or marked, the oldest entry first:
 *
 *   u32 version, the first 8 bytes of the id of its key, u8 state, u8 1 if disabled, u8 1 if marked
 * for approvals
 *
 * Pure. Thread: any. */
#ifndef QH_HSM_NAMED_REMOVED_H
#define QH_HSM_NAMED_REMOVED_H

#include "hsm/named.h"

#define NAMED_REMOVED_MAX 1000u /* entries; a further one replaces the oldest */
#define NAMED_REMOVED_ENTRY_SIZE 15u
#define NAMED_REMOVED_ROOM (NAMED_REMOVED_MAX * NAMED_REMOVED_ENTRY_SIZE)

/* Make the name object of @amendment remember a @part that is removed. @amendment borrows @room. */
void named_removed_note(struct amendment *amendment, const struct object *part,
                        uint8_t room[NAMED_REMOVED_ROOM]);
/* Give the part of @amendment what @head remembers of its version. Unless the part @is_alone, the
 * other parts know better, and it only gets the mark, which a public half cannot have. */
void named_removed_apply(struct amendment *amendment, const struct object *head, bool is_alone);
/* Was a key with the number of the newest version of @head marked when it was removed? */
bool named_removed_was_marked(const struct object *head);

#endif
