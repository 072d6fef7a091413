/* What the node and the command share about restores (proto/backup.proto). */
#ifndef QH_WIRE_KEPT_H
#define QH_WIRE_KEPT_H

/* The detail of QH_EEXIST if the partition has the very key of the first item. The other items can
 * be sent again. Nodes before format version 12 also give that error for another key with the
 * item's id, and for any item, so their refusal ends the command.
 *
 * It advises no purge, because the same argument may stand for keys that are only in the trash. */
#define KEPT_IN_USE \
    "the same key is there already: undelete others by their objects from `quadhsm key deleted`"

/* Objects in KeptRestore.listed. The text of an approval has room for these. */
#define KEPT_LISTED_MAX 128u
#define KEPT_FOLDERS_MAX 8u /* in RecordRestore.folders */

#endif
