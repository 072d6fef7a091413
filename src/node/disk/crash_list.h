/* Counts a node's recent crashes by their cause, and decides which requests are in quarantine.
 *
 * One crash may be chance, so the quarantine begins with the second one of a cause. It doubles with
 * each further crash, because a program that repeats its call ends the node whenever a quarantine
 * is over. The control socket is never in quarantine, because it is the way to lift one.
 *
 *   an entry: u8 version (1), the crash (base/crash.h), u32 recorded, u8 cleared
 *
 * Pure. Thread: the caller's lock. */
#ifndef QH_NODE_DISK_CRASH_LIST_H
#define QH_NODE_DISK_CRASH_LIST_H

#include "base/crash.h"

#define CRASH_LIST_MAX 255u          /* causes; a further one replaces the oldest */
#define CRASH_LIST_KEEP_S 86400u     /* after the last crash of a cause; the longest quarantine */
#define CRASH_LIST_QUARANTINE_S 600u /* after the second crash */
#define CRASH_LIST_ENTRY_SIZE (6u + CRASH_SIZE) /* bytes, encoded */

struct crash_entry {
    struct crash crash;
    uint32_t recorded; /* the count that the audit trail has */
    bool cleared;      /* by an operator; the entry stays only until the trail has it */
};

/* All zeros is an empty list. */
struct crash_list {
    unsigned count;
    struct crash_entry entries[CRASH_LIST_MAX]; /* by their last crash, the oldest first */
};

/* Count @crash, which a note has reported. A quarantine begins at @now_unix_s. Returns the entry.
 */
const struct crash_entry *crash_list_add(struct crash_list *list, const struct crash *crash,
                                         uint64_t now_unix_s);

/* End the quarantines that are over, and drop old entries that the trail has. A quarantine does not
 * run out while the node is @locked, because it could be over before the node serves again. A clock
 * that is set back prolongs nothing. Returns true if a quarantine has ended or an entry is gone. */
bool crash_list_expire(struct crash_list *list, uint64_t now_unix_s, bool locked);

/* Lift all quarantines, and count from 0 again. Returns the number of causes. */
unsigned crash_list_clear(struct crash_list *list);

/* The crash that keeps requests of @cause in quarantine, or NULL. */
const struct crash *crash_list_quarantine(const struct crash_list *list,
                                          const struct crash_cause *cause);

/* The crash that a status shows: the last one with a quarantine, or else the last one. Its count is
 * 0 if there is none. *ret_others is the number of other causes. */
struct crash crash_list_worst(const struct crash_list *list, unsigned *ret_others);

/* The oldest entry with a crash that the trail lacks, or NULL. */
const struct crash_entry *crash_list_unrecorded(const struct crash_list *list);
void crash_list_note_recorded(struct crash_list *list, const struct crash *crash);

void crash_list_encode_entry(const struct crash_entry *entry, struct bytes_writer *writer);
/* Read the entries in @bytes. Damaged ones, and those of another version, are left out. */
void crash_list_decode(struct bytes bytes, struct crash_list *ret_list);

#endif
