/* Tells where a key from the trash or a backup belongs in its name (named.h), and with which
 * restrictions. Two keys can claim one place: an import takes any free number, and older builds
 * gave numbers and ids again. Pure. Thread: any. */
#ifndef QH_HSM_NAMED_RETURN_H
#define QH_HSM_NAMED_RETURN_H

#include "hsm/named.h"

#define NAMED_SPARES_SEARCHED 20u    /* spare names; a search for further ones ends at a free one */
#define NAMED_RETURN_SIZE_MAX 63488u /* bytes of a key's values, which leaves a reserve */
/* In a public half and an HMAC key: the id of their version's key. Older builds did not set it. */
#define NAMED_RETURN_OWNER (CKA_VENDOR_DEFINED | 0x51480025UL)
/* In a key without a name: it came from a backup, so it may have had a name and versions since. */
#define NAMED_RETURN_FROM_BACKUP (CKA_VENDOR_DEFINED | 0x51480026UL)
/* In a name object: the last backup that was restored has the name disabled, so its versions come
 * back disabled. They can arrive in later requests than its name object. */
#define NAMED_RETURN_DISABLES (CKA_VENDOR_DEFINED | 0x51480027UL)
/* In the name object of a spare name that has got no version of its own: its keys may move back. */
#define NAMED_RETURN_MOVES (CKA_VENDOR_DEFINED | 0x51480028UL)
/* In a name object: the label that each new version gets (node/object/labels.h). */
#define NAMED_RETURN_LABEL (CKA_VENDOR_DEFINED | 0x51480029UL)
#define NAMED_RETURN_PUBLIC_LABEL (CKA_VENDOR_DEFINED | 0x5148002bUL) /* and its public half */
/* In a part of version 1: it has joined its name for a later version's sake, and its own record
 * from the backup has not arrived yet. */
#define NAMED_RETURN_EARLY (CKA_VENDOR_DEFINED | 0x5148002aUL)

/* The label for a newest version that finds no other one to take it from. */
struct bytes named_return_label(const struct object *head);
/* Has @key that label? This is assumed if @head states none. */
bool named_return_has_label(const struct object *head, const struct object *key);
/* The label for the public half of such a version, whose key gets @label. */
struct bytes named_return_public_label(const struct object *head, struct bytes label);
/* @type is one of the two attributes. */
void named_return_forget_label(struct amendment *amendment, CK_ATTRIBUTE_TYPE type);

/* Number 0 is @name itself, 1 is NAME.restored, 2 is NAME.restored-2, and so on. A long name is
 * shortened. */
struct bytes named_return_spare(struct bytes name, unsigned number,
                                char room[KEY_NAME_SIZE_MAX + 1]);
unsigned named_return_number(struct bytes spare, struct bytes name); /* 0: it is no spare name */
bool named_return_is_spare(struct bytes spare, struct bytes name);

/* A key keeps room for a spare name and for all flags, numbers and dates, so that it can always
 * return and be stopped. @before is the key before a change, or NULL. Errors: QH_ELIMIT. */
QH_RESULT named_return_check_room(const struct object *key, const struct object *before);

/* The id that @key gets if another key has its own. It is the same for the same id and value, and
 * tells nothing about the value. @key has its key material. */
void named_return_id(const struct secret *partition_key, const struct object *key,
                     uint8_t ret_id[OBJECT_ID_SIZE]);
/* Are two records with one id of the same key or name? Both have their key material. */
bool named_return_is_same(const struct secret *partition_key, const struct object *one,
                          const struct object *other);

/* Give the key of @amendment the restrictions of another @record of it: its state, its dates, and
 * the flags that can be changed only in one direction, such as CKA_EXTRACTABLE. */
void named_return_restrict(struct amendment *amendment, const struct object *record);
/* A key that comes back takes the state of its public half. One person may end a public key that
 * has no name, so such a half must not join a key that officers would have to end. */
bool named_return_would_end(const struct object *public, const struct object *key);

/* Can @key, as this @part, be of one version with @other, which is a different part? */
bool named_return_fits(const struct object *key, enum key_name_part part,
                       const struct object *other);

/* A name remembers the restrictions of a version whose parts are removed, because a part can
 * come back with an older record. CKA_QUADHSM_REMOVED of the name object has an entry for each such
 * version that was deactivated, compromised, disabled or marked, the oldest entry first:
 *
 *   u32 version, the first 8 bytes of the id of its key, u8 state, u8 1 if disabled, u8 1 if marked
 * for approvals
 */
#define NAMED_REMOVED_MAX 1000u /* entries; a further one replaces the oldest */
#define NAMED_REMOVED_ENTRY_SIZE 15u
#define NAMED_REMOVED_ROOM (NAMED_REMOVED_MAX * NAMED_REMOVED_ENTRY_SIZE)

/* Make the name object of @amendment remember a @part that is removed. @amendment borrows @room. */
void named_return_note(struct amendment *amendment, const struct object *part,
                       uint8_t room[NAMED_REMOVED_ROOM]);
/* Give the part of @amendment what @head remembers of its version. Unless the part @is_alone, the
 * other parts know better, and it only gets the mark, which a public half cannot have. */
void named_return_apply(struct amendment *amendment, const struct object *head, bool is_alone);
/* Was a key with the number of the newest version of @head marked when it was removed? */
bool named_return_was_marked(const struct object *head);

#endif
